package io.quorate.raftqueue.simulation.scale;

import io.quorate.link.v1.FromShard;
import io.quorate.link.v1.ToShard;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Session;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.client.LeaderRoute;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.queue.DeadLetter;
import io.quorate.raftqueue.queue.leader.consumers.FrontendRoute;
import io.quorate.raftqueue.queue.leader.context.QueueDefinitions;
import io.quorate.raftqueue.queue.storage.NoPages;
import io.quorate.raftqueue.queue.storage.Pages;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.shard.EventLoop;
import io.quorate.raftqueue.shard.PageBudget;
import io.quorate.raftqueue.shard.ReplicaServices;
import io.quorate.raftqueue.shard.ShardReplica;
import io.quorate.raftqueue.simulation.SimTime;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One node of a {@link LargeCluster}: its replicas, and its clients of all shards. */
final class LargeNode implements ReplicaServices {

  private static final int LINK_US = 100;

  final int id;
  final Map<Integer, ShardReplica> replicas = new HashMap<>();
  final Map<Integer, ShardClient> clients = new HashMap<>();

  private final LargeCluster cluster;
  private final SimTime time;
  private final Map<Integer, Link> links = new HashMap<>();
  private boolean isKilled;

  LargeNode(int id, LargeCluster cluster, int shards) {
    this.id = id;
    this.cluster = cluster;
    this.time = cluster.time;
    Session session = Session.newBuilder().setNode(id).setIncarnation(1).build();
    AtomicLong ids = new AtomicLong();
    for (int shard = 0; shard < shards; shard++) {
      clients.put(shard, new ShardClient(shard, session, ids, bytes -> {}, null));
    }
    wakeEachSecond();
  }

  void addReplica(InstantRaft group) {
    ShardReplica replica = new ShardReplica(group.id(), new Loop(), this, SettingValues.DEFAULTS);
    replica.join(group);
    replicas.put(group.id(), replica);
    group.add(id, replica);
  }

  /** As the maintenance tasks do. */
  private void wakeEachSecond() {
    later(
        1_000_000,
        () -> {
          replicas.values().forEach(ShardReplica::wake);
          wakeEachSecond();
        });
  }

  void kill() {
    isKilled = true;
    links.values().forEach(link -> link.leader.routeClosed(link));
  }

  private void later(long delayUs, Runnable task) {
    time.after(
        delayUs,
        () -> {
          if (!isKilled) {
            task.run();
          }
        });
  }

  private void attach(ShardReplica leader) {
    Link link = new Link(leader);
    links.put(leader.shard(), link);
    clients.get(leader.shard()).leaderFound(link);
  }

  private final class Link implements LeaderRoute, FrontendRoute {
    final ShardReplica leader;

    Link(ShardReplica leader) {
      this.leader = leader;
    }

    @Override
    public void schedule(Runnable sender) {
      later(0, sender);
    }

    @Override
    public void send(ToShard message) {
      later(LINK_US, () -> leader.receive(message, this));
    }

    @Override
    public void send(FromShard message) {
      later(LINK_US, () -> clients.get(leader.shard()).receive(message));
    }
  }

  private final class Loop implements EventLoop {
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private Runnable afterBurst = () -> {};
    private boolean isScheduled;

    @Override
    public void execute(Runnable task) {
      tasks.add(task);
      if (!isScheduled) {
        isScheduled = true;
        later(10, this::runBurst);
      }
    }

    private void runBurst() {
      while (!tasks.isEmpty()) {
        tasks.remove().run();
      }
      isScheduled = false;
      afterBurst.run();
    }

    @Override
    public void schedule(Runnable task, long delayMs) {
      later(delayMs * 1_000, () -> execute(task));
    }

    @Override
    public long nanoTime() {
      return time.now() * 1_000;
    }

    @Override
    public void afterBurst(Runnable hook) {
      afterBurst = hook;
    }
  }

  @Override
  public void onLeading(int shard, long epoch) {
    cluster.nodes().forEach(node -> node.later(LINK_US, () -> node.attach(replicas.get(shard))));
  }

  @Override
  public void onNotLeading(int shard, long epoch) {}

  @Override
  public QueueDefinitions definitions() {
    return cluster.definitions;
  }

  @Override
  public CompletableFuture<Void> refreshCatalog() {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletableFuture<Void> catalogReplayed() {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public int departedNodes() {
    return 0;
  }

  @Override
  public long clusterTimeMs() {
    return 1_000_000 + time.now() / 1_000;
  }

  @Override
  public void forward(DeadLetter letter, Consumer<DeadLetter.Fate> done) {
    done.accept(cluster.letterFate);
  }

  @Override
  public void send(int shard, Operation operation, Consumer<Boolean> done) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Set<Integer> connectedFrontends() {
    return cluster.nodeIds();
  }

  @Override
  public PageBudget pageBudget() {
    return PageBudget.unlimited();
  }

  @Override
  public Executor snapshotWriter() {
    return Runnable::run;
  }

  @Override
  public Pages openPages(int shard, @Nullable Path snapshotFiles, Executor owner) {
    return new NoPages();
  }

  @Override
  public CompletableFuture<Map<Long, Message>> fetchMessages(
      int shard, long queueId, List<Long> positions, int attempt) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void onUndelivered(int messages) {}

  @Override
  public void onDefect(int shard, String finding) {
    throw new AssertionError(finding);
  }

  @Override
  public void onLeaderFailed(int shard, List<Long> queueIds, RuntimeException cause) {
    throw new AssertionError(cause);
  }

  @Override
  public void onReplicaStopped(int shard, long index, List<Long> queueIds, RuntimeException cause) {
    throw new AssertionError(cause);
  }

  @Override
  public void onFailed(Throwable cause) {
    throw new AssertionError(cause);
  }
}
