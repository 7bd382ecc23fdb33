package io.quorate.raftqueue.catalog.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.link.v1.CatalogRequest;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.raft.RaftGroup;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Three replicas declare and delete a queue. Messages are late, lost and repeated, replicas lag,
 * and a leader learns late that it was replaced.
 */
class CatalogSimulationTest {

  private static final int SEEDS = 300;
  private static final int STEPS = 600;
  private static final String QUEUE = "q";

  @Test
  void noDeclarationIsAnsweredFromAStaleCatalog() {
    int withoutEntry = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      Cluster cluster = new Cluster(seed);
      cluster.run();
      assertThat(cluster.violations).as("seed %d", seed).isEmpty();
      withoutEntry += cluster.withoutEntry;
    }
    assertThat(withoutEntry).as("declarations without an entry").isGreaterThan(SEEDS);
  }

  @Test
  void aNodeWithALeaseHasEveryAnsweredChange() {
    int reliedOn = 0;
    int answeredWithoutANode = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      Cluster cluster = new Cluster(seed, true);
      cluster.run();
      assertThat(cluster.violations).as("seed %d", seed).isEmpty();
      reliedOn += cluster.reliedOn;
      answeredWithoutANode += cluster.answeredWithoutANode;
    }
    assertThat(reliedOn).isGreaterThan(SEEDS);
    assertThat(answeredWithoutANode).isGreaterThan(SEEDS);
  }

  @Test
  void aLeaseInUseNeverEndsAndAnUnusedOneCostsNothing() {
    Cluster cluster = new Cluster(0, true);
    cluster.isHealed = true;
    CatalogLease lease = cluster.nodes.get(1).replica.lease();
    assertThat(lease.isHeld()).isFalse();

    for (int use = 0; use < 10; use++) {
      cluster.settleFor(3_000);
      assertThat(lease.isHeld()).isTrue();
    }
    assertThat(cluster.requests).as("questions in 30 seconds").isLessThan(160);

    cluster.settleFor(6_000);
    assertThat(cluster.timers).isEmpty();
  }

  @Test
  void aNodeThatAppliesNothingDelaysChangesForOneLeaseOnly() {
    Cluster cluster = new Cluster(0, true);
    cluster.isHealed = true;
    Node hanging = cluster.nodes.get(2);
    hanging.replica.lease().isHeld();
    cluster.settleFor(2_000);
    hanging.isHanging = true;

    cluster.declare(cluster.leader);
    cluster.settleFor(700);
    assertThat(cluster.unanswered).isOne();
    cluster.settleFor(320);
    assertThat(cluster.unanswered).isZero();

    CompletableFuture<Void> current = hanging.replica.lease().await();
    cluster.settleFor(500);
    var deleted = cluster.leader.replica.changeCatalog(new CatalogChange.DeleteQueue(1));
    cluster.settle();
    assertThat(deleted).isCompleted();
    assertThat(current).isNotDone();

    hanging.isHanging = false;
    cluster.settleFor(100);
    assertThat(current).isCompleted();
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "1, 0", "1, 1", "1, 2"})
  void aDeclarationDoesNotOvertakeADeletionOnItsWay(int deleting, int declaring) {
    Cluster cluster = new Cluster(0);
    cluster.isHealed = true;
    cluster.declare(cluster.leader);
    cluster.settle();
    cluster.commits = false;

    cluster.nodes.get(deleting).replica.changeCatalog(new CatalogChange.DeleteQueue(1));
    if (deleting != declaring) {
      cluster.settle(); // the leader has it
    }
    cluster.declare(cluster.nodes.get(declaring));
    cluster.settle();

    assertThat(cluster.unanswered).isOne();
  }

  private record Entry(
      byte[] bytes, Node proposer, long term, Object context, CompletableFuture<Void> applied) {}

  private record Due(long nanos, Runnable task) {}

  private final class Cluster implements CatalogLease.Timer {
    final PriorityQueue<Due> timers = new PriorityQueue<>(Comparator.comparingLong(Due::nanos));
    final Random random;
    final List<Node> nodes = new ArrayList<>();
    final List<Entry> log = new ArrayList<>();
    final List<Runnable> events = new ArrayList<>();
    final List<String> violations = new ArrayList<>();

    /** Applies each entry when it is committed. */
    final Node committed;

    /** Whether time passes, and nodes hang or are cut off. */
    final boolean hasLeases;

    long nanos;
    long answeredQueueId;
    int requests;
    int reliedOn;
    int answeredWithoutANode;

    Node leader;
    long term;
    boolean isHealed;
    boolean commits = true;
    int unanswered;
    int created;
    int withoutEntry;

    Cluster(int seed) {
      this(seed, false);
    }

    Cluster(int seed, boolean hasLeases) {
      this.hasLeases = hasLeases;
      committed = new Node(this, 0);
      random = new Random(seed);
      for (int id = 1; id <= 3; id++) {
        nodes.add(new Node(this, id));
      }
      elect(nodes.get(0));
      nodes.forEach(Node::findLeader);
    }

    @Override
    public long nanos() {
      return nanos;
    }

    @Override
    public void schedule(Runnable task, long delayMs) {
      timers.add(new Due(nanos + delayMs * 1_000_000, task));
    }

    void pass(long ms) {
      nanos += ms * 1_000_000;
      while (!timers.isEmpty() && timers.peek().nanos() <= nanos) {
        events.add(timers.remove().task());
      }
    }

    void settleFor(long ms) {
      for (long passed = 0; passed < ms; passed += 10) {
        pass(10);
        settle();
      }
    }

    void stepOfLeases(Node node, int choice) {
      if (choice < 2) {
        node.isCut = !node.isCut && node != leader;
      } else if (choice < 4) {
        node.isHanging = !node.isHanging && node != leader;
      } else if (choice < 30) {
        pass(random.nextInt(120));
      } else if (choice < 50) {
        long answered = answeredQueueId;
        node.replica
            .lease()
            .whenHeld(
                () -> {
                  reliedOn++;
                  check(
                      node.catalog.lastQueueId() >= answered, "a lease without queue " + answered);
                });
      } else if (choice < 65) {
        settle();
      }
    }

    void run() {
      for (int step = 0; step < STEPS; step++) {
        step(nodes.get(random.nextInt(nodes.size())), random.nextInt(100));
        if (hasLeases) {
          stepOfLeases(nodes.get(random.nextInt(nodes.size())), random.nextInt(100));
        }
      }
      isHealed = true;
      nodes.forEach(Node::recover);
      for (int round = 0; round < 100 && unanswered > 0; round++) {
        nodes.forEach(Node::findLeader);
        settle();
      }
      check(unanswered == 0, unanswered + " declarations have no answer");
      check(committed.catalog.lastQueueId() == created, "a late request has created a queue");
    }

    void settle() {
      while (!events.isEmpty() || nodes.stream().anyMatch(Node::canApply)) {
        nodes.forEach(Node::applyNext);
        runEvent();
      }
    }

    void step(Node node, int choice) {
      if (choice < 5) {
        declare(node);
      } else if (choice < 7) {
        QueueDefinition queue = node.catalog.queue("/", QUEUE);
        if (queue != null) {
          node.replica.changeCatalog(new CatalogChange.DeleteQueue(queue.ref().id()));
        }
      } else if (choice < 8) {
        elect(node);
      } else if (choice < 11) {
        node.findLeader();
      } else if (choice < 35) {
        node.applyNext();
      } else {
        runEvent();
      }
    }

    void declare(Node node) {
      QueueDefinition existing = committed.catalog.queue("/", QUEUE);
      long oldest = existing == null ? committed.catalog.lastQueueId() + 1 : existing.ref().id();
      int entries = log.size();
      unanswered++;
      node.replica
          .changeCatalog(
              new CatalogChange.DeclareQueue("/", QUEUE, true, false, false, null, 0, Map.of()))
          .thenAccept(
              result -> {
                CatalogResult.Queue declared = (CatalogResult.Queue) result;
                long id = declared.queue().ref().id();
                check(id >= oldest, "queue " + id + " was deleted before its declaration");
                boolean isKnownToAll =
                    nodes.stream().allMatch(each -> each.catalog.lastQueueId() >= id);
                check(isKnownToAll || hasLeases, "a node does not know queue " + id);
                answeredWithoutANode += isKnownToAll ? 0 : 1;
                answeredQueueId = Math.max(answeredQueueId, id);
                created += declared.created() ? 1 : 0;
                withoutEntry += log.size() == entries ? 1 : 0;
                unanswered--;
              });
    }

    /** The earlier leader only loses its lease. */
    void elect(Node node) {
      node.recover();
      node.replica.onLeadershipLost();
      term++;
      while (node.applied < log.size()) {
        node.applyNext();
      }
      leader = node;
      node.replica.onLeaderReady(term);
    }

    void send(Runnable delivery) {
      int fate = isHealed ? 2 : random.nextInt(20);
      for (int copies = fate == 0 ? 0 : fate == 1 ? 2 : 1; copies > 0; copies--) {
        events.add(delivery);
      }
    }

    void runEvent() {
      if (!events.isEmpty()) {
        events.remove(random.nextInt(events.size())).run();
      }
    }

    /** A future would swallow the error of an assertion. */
    void check(boolean condition, String violation) {
      if (!condition) {
        violations.add(violation);
      }
    }
  }

  private final class Node implements CatalogReplica.Callbacks {
    final Cluster cluster;
    final int id;
    final LocalCatalog catalog = new LocalCatalog(queue -> {});
    final PropagationTracker propagation;
    final CatalogReplica replica;
    Node knownLeader;
    int applied;
    boolean isCut;
    boolean isHanging;

    Node(Cluster cluster, int id) {
      this.cluster = cluster;
      this.id = id;
      propagation = new PropagationTracker(() -> Set.of(1, 2, 3), cluster, 100);
      Membership members = Membership.NONE.withLevel(Release.LOWEST_SERVED_LEVEL);
      List<CatalogChange> founding =
          new ArrayList<>(List.of(new CatalogChange.PutMembership(members)));
      for (int member = 1; member <= 3; member++) {
        members = members.with(new Membership.Node(member, "host", member, ""));
        founding.add(new CatalogChange.PutMembership(members));
      }
      catalog.apply(0, founding);
      replica =
          new CatalogReplica(
              catalog,
              id,
              1,
              () -> this,
              propagation,
              task -> cluster.events.add(task),
              Long.MAX_VALUE);
      replica.join(
          (RaftGroup)
              Proxy.newProxyInstance(
                  RaftGroup.class.getClassLoader(),
                  new Class<?>[] {RaftGroup.class},
                  (proxy, method, arguments) ->
                      switch (method.getName()) {
                        case "propose" -> propose((byte[]) arguments[0], arguments[1]);
                        case "leaseValid" -> cluster.leader == this;
                        case "awaken" -> CompletableFuture.completedFuture(null);
                        case "status" -> status();
                        case "bytesSinceSnapshot" -> 0L;
                        case "hasLongLog" -> false;
                        default -> null;
                      }));
    }

    CompletableFuture<Void> propose(byte[] bytes, Object context) {
      Entry entry = new Entry(bytes, this, cluster.term, context, new CompletableFuture<>());
      if (cluster.leader == this && cluster.commits) {
        cluster.log.add(entry);
        cluster.committed.applyNext();
      }
      return entry.applied();
    }

    ClusterStatus.Group status() {
      long commit = cluster.leader == this ? cluster.log.size() : applied;
      return new ClusterStatus.Group(
          RaftGroup.CATALOG, id, "LEADER", 1, commit, applied, List.of());
    }

    void recover() {
      isCut = false;
      isHanging = false;
    }

    boolean canApply() {
      return applied < cluster.log.size() && !isCut && !isHanging;
    }

    void applyNext() {
      if (canApply()) {
        Entry entry = cluster.log.get(applied);
        boolean isOwn = entry.proposer() == this && entry.term() == cluster.term;
        replica.apply(
            entry.term(),
            applied + 1,
            ByteBuffer.wrap(entry.bytes()),
            isOwn ? entry.context() : null);
        applied++;
        if (isOwn) {
          entry.applied().complete(null);
        }
      }
    }

    void findLeader() {
      knownLeader = cluster.leader;
      if (knownLeader != this) {
        replica.onLeadershipLost();
      }
      onApplied(applied);
      replica.resendRequests();
    }

    @Override
    public void sendToLeader(CatalogRequest request) {
      if (isCut) {
        return;
      }
      cluster.requests++;
      Node to = knownLeader;
      cluster.send(
          () ->
              to.replica.handleRequest(
                  request, reply -> cluster.send(() -> replica.handleReply(reply))));
    }

    @Override
    public void onApplied(long index) {
      Node to = knownLeader;
      if (to != null) {
        cluster.send(() -> to.propagation.setApplied(id, index));
      }
    }

    @Override
    public void onRestored() {}

    @Override
    public void onLeading(long epoch) {}

    @Override
    public void onNotLeading(long epoch) {}

    @Override
    public void onLogFailed(Throwable cause) {}
  }
}
