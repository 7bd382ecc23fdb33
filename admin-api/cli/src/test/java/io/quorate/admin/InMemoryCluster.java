package io.quorate.admin;

import com.google.protobuf.ByteString;
import io.quorate.admin.definitions.CatalogBroker;
import io.quorate.admin.v1.Node;
import io.quorate.admin.v1.Replica;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.Backup;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.DiskForecast;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.admin.RecoveryOutlook;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.ChangedPolicies;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueMove;
import io.quorate.raftqueue.api.catalog.QueuePlace;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.RoutedMessage;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.login.Login;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.GetResult;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PeekOptions;
import io.quorate.raftqueue.api.message.PeekResult;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.stats.LocalConsumers;
import io.quorate.raftqueue.api.stats.MessageCounts;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.api.trash.Trash;
import io.quorate.raftqueue.catalog.LocalCatalog;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Three nodes' worth of queues and groups in memory, seen from any of the nodes: queues hold
 * messages, leaders move, nodes stop and freeze. Not Raft: just enough state for the admin services
 * to look at.
 */
public final class InMemoryCluster {

  static final int SHARDS = 3;
  static final List<Integer> NODES = List.of(1, 2, 3);

  private static final class QueueState {
    final QueueDefinition definition;
    final Deque<Message> ready = new ArrayDeque<>();
    final Map<Long, Message> unacked = new HashMap<>();
    long next;

    QueueState(QueueDefinition definition) {
      this.definition = definition;
    }
  }

  private static final class GroupState {
    @Nullable Integer leader;
    long term = 1;
    long index = 10;
    final Map<Integer, Long> applied = new TreeMap<>();
  }

  private final TreeMap<Long, QueueState> queues = new TreeMap<>();
  private final TreeMap<Integer, GroupState> groups = new TreeMap<>();
  private final TreeSet<String> vhosts = new TreeSet<>(List.of("/"));
  private final TreeSet<Integer> down = new TreeSet<>();
  private final Map<Integer, List<String>> shortOf = new HashMap<>();
  private final TreeSet<Integer> frozen = new TreeSet<>();
  private final List<Problem> reported = new ArrayList<>();
  volatile List<DiskForecast> disks = List.of();
  private long lastId;
  private int statsAsked;

  public InMemoryCluster() {
    for (int id = -1; id < SHARDS; id++) {
      GroupState group = new GroupState();
      group.leader = NODES.get(Math.floorMod(id, NODES.size()));
      NODES.forEach(node -> group.applied.put(node, group.index));
      groups.put(id, group);
    }
  }

  /** The broker of a node. */
  public Broker store(int node) {
    return new Store(node);
  }

  /** The cluster status of a node. */
  public ClusterStatus status(int node) {
    return new Status(node);
  }

  public synchronized void addVhost(String vhost) {
    vhosts.add(vhost);
  }

  public synchronized QueueRef declare(String vhost, String name, int shard) {
    QueueRef ref = new QueueRef(++lastId, shard);
    queues.put(
        ref.id(),
        new QueueState(new QueueDefinition(ref, vhost, name, true, false, false, null, Map.of())));
    return ref;
  }

  public synchronized void publish(QueueRef ref, String body) {
    state(ref)
        .ready
        .add(
            Message.newBuilder()
                .setRoutingKey("key")
                .setBody(ByteString.copyFromUtf8(body))
                .build());
    GroupState group = groups.get(ref.shard());
    if (group != null) {
      group.index++;
      group.applied.replaceAll((node, at) -> down.contains(node) ? at : group.index);
    }
  }

  synchronized void isShortOf(int node, String... what) {
    shortOf.put(node, List.of(what));
  }

  synchronized void report(Problem problem) {
    reported.add(problem);
  }

  /** Stops a node. Its groups have no leader until {@link #elect}. */
  public synchronized void stop(int node) {
    down.add(node);
    groups.values().stream()
        .filter(group -> Integer.valueOf(node).equals(group.leader))
        .forEach(group -> group.leader = null);
  }

  /** The node remains connected and leading, but does not reply. */
  public synchronized void freeze(int node) {
    frozen.add(node);
  }

  public synchronized void elect(int group, int node) {
    groups.get(group).leader = node;
    groups.get(group).term++;
  }

  public synchronized int statsAsked() {
    return statsAsked;
  }

  private synchronized QueueState state(QueueRef ref) {
    QueueState state = queues.get(ref.id());
    if (state == null) {
      throw new RefusedException(Reason.NOT_FOUND, "queue " + ref.id() + " is gone");
    }
    return state;
  }

  private boolean silent(int node) {
    return down.contains(node) || frozen.contains(node);
  }

  /** A node runs another release than this one. */
  public synchronized void runs(int node, Release release) {
    releases.put(node, release);
  }

  private final class Status implements ClusterStatus {

    @Override
    public CompletableFuture<List<Integer>> quarantine(QueueRef queue) {
      return CompletableFuture.completedFuture(List.of(1, 3));
    }

    private final int self;

    Status(int self) {
      this.self = self;
    }

    @Override
    public int nodeId() {
      return self;
    }

    @Override
    public List<Node> nodes() {
      synchronized (InMemoryCluster.this) {
        return NODES.stream()
            .map(
                id ->
                    new Node(
                        id,
                        "127.0.0.1",
                        6670 + id,
                        membership.nodes().get(id).state(),
                        !down.contains(id),
                        down.contains(id) ? null : releases.getOrDefault(id, OF_LEVEL_1),
                        shortOf.getOrDefault(id, List.of())))
            .toList();
      }
    }

    @Override
    public List<DiskForecast> disks() {
      return disks;
    }

    @Override
    public List<Problem> problems() {
      synchronized (InMemoryCluster.this) {
        List<Problem> all = new ArrayList<>(ClusterStatus.super.problems());
        all.addAll(reported);
        return all;
      }
    }

    @Override
    public List<Group> groups() {
      synchronized (InMemoryCluster.this) {
        List<Group> list = new ArrayList<>();
        groups.forEach(
            (id, g) ->
                list.add(
                    new Group(
                        id, g.leader, role(g, self), g.term, g.index, g.applied.get(self), NODES)));
        return list;
      }
    }

    @Override
    public CompletableFuture<Void> transferLeadership(int group, int toNode) {
      synchronized (InMemoryCluster.this) {
        if (frozen.contains(toNode)) {
          return CompletableFuture.failedFuture(
              new RefusedException(Reason.UNAVAILABLE, "node " + toNode + " did not catch up"));
        }
        elect(group, toNode);
        return CompletableFuture.completedFuture(null);
      }
    }

    @Override
    public CompletableFuture<@Nullable List<Integer>> raftMembers(int group) {
      return CompletableFuture.completedFuture(NODES);
    }

    @Override
    public String balance() {
      return balance;
    }

    @Override
    public Membership outcome(Membership changed) {
      return changed;
    }

    @Override
    public CompletableFuture<ByteString> ask(int node, ByteString request) {
      return CompletableFuture.failedFuture(new UnsupportedOperationException());
    }

    @Override
    public void onAsked(Function<ByteString, CompletableFuture<ByteString>> handler) {}

    @Override
    public List<Integer> found() {
      return List.of(3);
    }

    @Override
    public CompletableFuture<RecoveryOutlook> recover(Set<Integer> accepted) {
      return CompletableFuture.completedFuture(
          new RecoveryOutlook(
              List.of(1, 4),
              List.of(2, 3),
              true,
              List.of(
                  new RecoveryOutlook.Group(-1, 4, false, true, 0),
                  new RecoveryOutlook.Group(0, 1, false, false, 86_400_000),
                  new RecoveryOutlook.Group(1, null, false, false, 0),
                  new RecoveryOutlook.Group(2, 4, true, true, 0))));
    }

    @Override
    public Backup backup(ByteString holdings) {
      throw new UnsupportedOperationException("only a real node has the files of a backup");
    }

    @Override
    public List<StateDigest> digests() {
      return List.of();
    }

    @Override
    public CompletableFuture<List<Replica>> replicas(int group) {
      synchronized (InMemoryCluster.this) {
        GroupState g = groups.get(group);
        return CompletableFuture.completedFuture(
            NODES.stream()
                .filter(node -> !silent(node))
                .map(
                    n ->
                        new Replica(
                            n, role(g, n), g.term, g.index, g.applied.get(n), NODES, List.of()))
                .toList());
      }
    }

    private static String role(GroupState group, int node) {
      return Integer.valueOf(node).equals(group.leader) ? "LEADER" : "FOLLOWER";
    }
  }

  /**
   * The cluster has level 1, and no upgrade is pending until a test lets a node run another
   * release.
   */
  private static final Release OF_LEVEL_1 = new Release(Release.THIS.version(), 1, 1);

  private final Map<Integer, Release> releases = new HashMap<>();

  private volatile Membership membership = threeNodes();

  /** So many changes of the membership will each find that another one came first. */
  volatile int overtakingChanges;

  private volatile List<QueueMove> moves = List.of();
  private volatile String balance = "";

  void setBalance(String remark, QueueMove move) {
    balance = remark;
    moves = List.of(move);
  }

  void setVoters(Integer... nodes) {
    membership = membership.withVoters(List.of(nodes));
  }

  private static Membership threeNodes() {
    Membership nodes = Membership.NONE;
    for (int id : NODES) {
      nodes = nodes.with(new Membership.Node(id, "127.0.0.1", 6670 + id, ""));
    }
    return nodes;
  }

  private final List<PolicyDefinition> policies = new CopyOnWriteArrayList<>();

  /** The password of each is its name. */
  final Map<String, UserDefinition> users =
      new ConcurrentSkipListMap<>(
          Map.of(
              "guest",
              new UserDefinition(
                  "guest",
                  null,
                  Set.of(UserDefinition.ADMINISTRATOR),
                  Map.of("/", Permissions.ALL),
                  Map.of(),
                  1)));

  /** What the nodes learn only when they wait for the catalog, as after a freeze. */
  final AtomicReference<@Nullable Runnable> missedChange = new AtomicReference<>();

  private final class Store implements Broker {
    private final int self;

    Store(int self) {
      this.self = self;
    }

    @Override
    public Trash trash() {
      return CatalogBroker.emptyTrash();
    }

    @Override
    public MessageCounts messageCounts() {
      return new MessageCounts(catalog());
    }

    @Override
    public Catalog catalog() {
      return new Copy();
    }

    @Override
    public boolean isCatalogCurrent() {
      return missedChange.get() == null;
    }

    @Override
    public CompletableFuture<Void> refreshCatalog() {
      Runnable missed = missedChange.getAndSet(null);
      if (missed != null) {
        missed.run();
      }
      synchronized (InMemoryCluster.this) {
        return groups.get(-1).leader == null
            ? CompletableFuture.failedFuture(
                new RefusedException(Reason.UNAVAILABLE, "the catalog group has no leader"))
            : CompletableFuture.completedFuture(null);
      }
    }

    @Override
    public CompletableFuture<Login> authenticate(String user, String password, String address) {
      return CompletableFuture.completedFuture(
          user.equals(password) ? new Login(users.get(user), Login.NEVER) : Login.REFUSED);
    }

    @Override
    public CompletableFuture<GetResult> get(QueueRef queue, boolean autoAck) {
      synchronized (InMemoryCluster.this) {
        QueueState state = state(queue);
        Message message = state.ready.remove();
        long position = ++state.next;
        if (!autoAck) {
          state.unacked.put(position, message);
        }
        return CompletableFuture.completedFuture(
            new GetResult(
                Delivery.newBuilder().setPosition(position).setMessage(message).build(),
                1,
                state.ready.size(),
                new CompletableFuture<>()));
      }
    }

    @Override
    public void hurryAcks(int shard) {}

    @Override
    public void ack(
        QueueRef queue, long consumer, long[] positions, boolean awaited, Completion completion) {
      synchronized (InMemoryCluster.this) {
        for (long position : positions) {
          state(queue).unacked.remove(position);
        }
      }
      completion.done(Outcome.ACCEPTED);
    }

    @Override
    public CompletableFuture<List<QueueStats.OfConsumer>> consumerStats(QueueRef queue) {
      return CompletableFuture.completedFuture(List.of());
    }

    @Override
    public Map<Long, LocalConsumers> localConsumers() {
      return Map.of();
    }

    @Override
    public CompletableFuture<Void> commit(Commit commit) {
      throw new UnsupportedOperationException("administration has no transactions");
    }

    @Override
    public CompletableFuture<QueueStats> stats(QueueRef queue) {
      synchronized (InMemoryCluster.this) {
        statsAsked++;
        GroupState group = groups.get(queue.shard());
        Integer holder =
            group == null
                ? Integer.valueOf(QueueRef.nodeOfLocalShard(queue.shard()))
                : group.leader;
        if (holder == null || silent(holder)) {
          return new CompletableFuture<>();
        }
        if (!queues.containsKey(queue.id())) {
          return CompletableFuture.failedFuture(new RefusedException(Reason.NOT_FOUND, "gone"));
        }
        QueueState state = state(queue);
        long bytes =
            state.ready.stream().mapToLong(MessageSize::inFlight).sum()
                + state.unacked.values().stream().mapToLong(MessageSize::inFlight).sum();
        return CompletableFuture.completedFuture(
            new QueueStats(
                state.ready.size(),
                state.unacked.size(),
                0,
                0,
                0,
                bytes,
                0,
                QueueStats.Dropped.NONE));
      }
    }

    @Override
    public CompletableFuture<Map<Long, QueueStats>> busiest(int shard, int count) {
      return CompletableFuture.completedFuture(Map.of());
    }

    @Override
    public CompletableFuture<CatalogResult> changeCatalog(CatalogChange command) {
      synchronized (InMemoryCluster.this) {
        if (command instanceof CatalogChange.Creation creation) {
          return changeCatalog(creation.change());
        } else if (command instanceof CatalogChange.PutPolicy put) {
          policies.add(put.policy());
        } else if (command instanceof CatalogChange.DeletePolicy delete) {
          policies.removeIf(policy -> policy.name().equals(delete.name()));
        } else if (command instanceof CatalogChange.PutUser put) {
          users.put(put.user().name(), put.user());
        } else if (command instanceof CatalogChange.DeleteUser delete) {
          users.remove(delete.user());
        } else if (command instanceof CatalogChange.PutVhost put) {
          vhosts.add(put.vhost().name());
        } else if (command instanceof CatalogChange.DeleteVhost delete) {
          vhosts.remove(delete.vhost());
        } else if (command instanceof CatalogChange.PutMembership put) {
          if (overtakingChanges > 0) {
            overtakingChanges--;
            membership = membership.withLevel(membership.level());
          }
          if (put.membership().version() != membership.version() + 1) {
            return RefusedException.future(
                Reason.PRECONDITION_FAILED, "the membership has changed");
          }
          membership = put.membership();
        } else {
          throw new UnsupportedOperationException("use declare");
        }
      }
      return CompletableFuture.completedFuture(new CatalogResult.Done());
    }

    @Override
    public void publish(
        Message message, PublishOptions options, List<QueueRef> to, Completion completion) {
      throw new UnsupportedOperationException("use publish of the cluster");
    }

    @Override
    public void reject(QueueRef queue, long consumer, long[] positions, Completion completion) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void requeue(QueueRef queue, long consumer, long[] positions, Completion completion) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<ConsumerHandle> consume(
        QueueRef queue, ConsumerOptions spec, DeliveryListener listener) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<QueueStats> redeclare(QueueRef queue) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Long> delete(QueueRef queue, DeleteCondition condition) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<PeekResult> peek(QueueRef queue, PeekOptions options) {
      throw new UnsupportedOperationException("use a node");
    }

    @Override
    public CompletableFuture<Long> purge(QueueRef queue) {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean isLost(QueueRef queue) {
      return false;
    }

    @Override
    public int placeQueue(boolean balanced) {
      return 0;
    }

    @Override
    public int localShard() {
      return QueueRef.localShard(self);
    }

    @Override
    public String blockedReason() {
      return "is never blocked";
    }

    @Override
    public boolean isWritable() {
      return true;
    }

    @Override
    public void onWritable(Runnable task) {
      task.run();
    }
  }

  private final class Copy implements Catalog {
    @Override
    public List<QueueMove> moves() {
      return moves;
    }

    @Override
    public QueuePlace place(long queueId) {
      QueueDefinition queue = queue(queueId);
      return queue == null ? null : new QueuePlace(queue.ref().shard(), 0, null, 0);
    }

    @Override
    public boolean isDeleted(long queueId) {
      return queue(queueId) == null;
    }

    @Override
    public List<Long> movedQueueIds() {
      return List.of();
    }

    @Override
    public List<ParameterDefinition> parameters() {
      return List.of();
    }

    @Override
    public @Nullable ParameterDefinition parameter(String vhost, String component, String name) {
      return null;
    }

    @Override
    public void onChanged(Runnable listener) {}

    @Override
    public Membership membership() {
      return membership;
    }

    @Override
    public @Nullable VhostDefinition vhost(String vhost) {
      synchronized (InMemoryCluster.this) {
        return vhosts.contains(vhost) ? new VhostDefinition(vhost, Map.of()) : null;
      }
    }

    @Override
    public @Nullable UserDefinition user(String name) {
      return users.get(name);
    }

    @Override
    public List<UserDefinition> users() {
      return List.copyOf(users.values());
    }

    @Override
    public long accessVersion() {
      return users.hashCode();
    }

    @Override
    public void onAccessChanged(Runnable listener) {}

    @Override
    public List<QueueDefinition> queues() {
      synchronized (InMemoryCluster.this) {
        return queues.values().stream().map(state -> state.definition).toList();
      }
    }

    @Override
    public Object settingsVersion() {
      return this;
    }

    @Override
    public QueueSettings settings(QueueDefinition queue) {
      return QueueSettings.NONE;
    }

    @Override
    public List<PolicyDefinition> policies() {
      return List.copyOf(policies);
    }

    @Override
    public @Nullable PolicyDefinition policy(QueueDefinition queue, boolean operator) {
      return null;
    }

    @Override
    public @Nullable QueueDefinition queue(String vhost, String name) {
      return queues().stream()
          .filter(queue -> queue.vhost().equals(vhost) && queue.name().equals(name))
          .findFirst()
          .orElse(null);
    }

    @Override
    public @Nullable QueueDefinition queue(long id) {
      return queues().stream().filter(queue -> queue.ref().id() == id).findFirst().orElse(null);
    }

    @Override
    public List<VhostDefinition> vhosts() {
      synchronized (InMemoryCluster.this) {
        return vhosts.stream().map(name -> new VhostDefinition(name, Map.of())).toList();
      }
    }

    @Override
    public @Nullable ExchangeDefinition exchange(String vhost, String name) {
      return null;
    }

    @Override
    public Map<String, String> exchangeTypes() {
      return Map.of();
    }

    @Override
    public List<ExchangeDefinition> exchanges(String vhost) {
      return List.of();
    }

    @Override
    public List<BindingDefinition> bindings(String vhost) {
      return List.of();
    }

    @Override
    public List<QueueDefinition> queuesOf(PolicyDefinition policy) {
      return List.of();
    }

    /** Its queues have no policies. Tests with real nodes cover what a change removes. */
    @Override
    public ChangedPolicies policiesAfter(List<? extends CatalogChange> changes) {
      return new LocalCatalog(queue -> {}).policiesAfter(List.of());
    }

    @Override
    public List<Effect> check(List<? extends CatalogChange> changes) {
      return changes.stream().map(change -> new Effect(true, null, List.of())).toList();
    }

    @Override
    public @Nullable List<QueueRef> route(
        String vhost, String exchange, String key, RoutedMessage message) {
      return null;
    }

    @Override
    public @Nullable List<QueueRef> route(
        String vhost, String exchange, List<String> keys, RoutedMessage message) {
      return null;
    }
  }
}
