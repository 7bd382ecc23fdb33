package io.quorate.raftqueue.raft.ratis.group;

import static io.quorate.raftqueue.raft.ratis.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.Checksums;
import io.quorate.raftqueue.raft.ratis.FaultyDisk;
import io.quorate.raftqueue.raft.ratis.GroupFounder;
import io.quorate.raftqueue.raft.ratis.ListState;
import io.quorate.raftqueue.raft.ratis.LogDamage;
import io.quorate.raftqueue.raft.ratis.TestCluster;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.awaitility.core.ConditionTimeoutException;

/**
 * One group on real nodes, with the steps that schedules are made of. By default the nodes 1 to 3
 * found it. It remembers what was confirmed, and what each replica has applied in each of its
 * lives.
 */
final class CheckedGroup implements AutoCloseable {
  static final List<Integer> FOUNDERS = List.of(1, 2, 3);
  private static final Set<Integer> NODES = Set.of(1, 2, 3, 4, 5);
  static final String APPEND = "RaftServerImpl.appendEntries";
  static final String INSTALL = "RaftServerImpl.installSnapshot";
  private static final RatisConfig.Limits LIMITS =
      new RatisConfig.Limits(200, 400, 8 << 20, 1 << 30, 64 << 10);
  private static final Duration LIMIT = Duration.ofSeconds(40);

  final TestCluster cluster;
  private final List<Integer> founders;
  private final Set<String> confirmed = ConcurrentHashMap.newKeySet();
  private final List<ListState> lives = new ArrayList<>();
  private final Map<Long, Long> checksums = new HashMap<>();
  private int proposals;

  CheckedGroup(Path directory) throws IOException {
    this(directory, FOUNDERS);
  }

  CheckedGroup(Path directory, List<Integer> founders) throws IOException {
    this.founders = founders;
    cluster = new TestCluster(directory, NODES.size(), List.of(TestCluster.GROUP), LIMITS);
  }

  /** Starts the founders. Node 1 leads, and all have an entry. */
  void found() throws IOException {
    for (int node : founders) {
      start(node);
    }
    check();
    lead(1);
    check();
  }

  void start(int... nodes) throws IOException {
    for (int node : nodes) {
      lives.add(cluster.start(node, founders.contains(node) ? founders : List.of()).state());
    }
  }

  void stop(int... nodes) {
    Arrays.stream(nodes).forEach(cluster::stop);
  }

  List<Integer> running() {
    return cluster.running.keySet().stream().sorted().toList();
  }

  RatisGroup replica(int node) {
    return (RatisGroup) cluster.running.get(node).group();
  }

  ListState state(int node) {
    return cluster.running.get(node).state();
  }

  RaftLog log(int node) {
    return replica(node).machine().division().getRaftLog();
  }

  Path files(int node) {
    return cluster
        .config(node)
        .dataDirectory()
        .resolve(GroupFounder.directoryName("test", TestCluster.GROUP));
  }

  void isolate(int node) {
    cutOff(Set.of(node));
  }

  /** Divides the running nodes into these and all others. */
  void cutOff(Set<Integer> side) {
    Set<Integer> others = new HashSet<>(NODES);
    others.removeAll(side);
    cluster.running.forEach(
        (node, member) -> member.node.refuse(side.contains(node) ? others : side));
  }

  void heal() {
    cluster.running.values().forEach(member -> member.node.refuse(Set.of()));
  }

  /** Returns the node with the lease, or 0. */
  int leader() {
    return running().stream().filter(node -> replica(node).leaseValid()).findAny().orElse(0);
  }

  void lead(int node) {
    until(
        () -> {
          int leader = leader();
          if (leader != 0 && leader != node) {
            succeeds(replica(leader).transferLeadership(node));
          }
          return leader == node;
        });
  }

  /** Proposes an entry that differs from all others. */
  CompletableFuture<Void> propose(int node) {
    String text = "entry " + proposals++;
    return replica(node)
        .propose(text.getBytes(StandardCharsets.UTF_8), null)
        .thenRun(() -> confirmed.add(text));
  }

  void confirm() {
    atLeader(this::propose);
  }

  /** Makes the log larger than a snapshot, so that it is not kept for an absent member. */
  void fill() {
    atLeader(node -> replica(node).propose(new byte[150_000], null));
  }

  void changeMembers(List<Integer> members) {
    changeMembers(members, List.of());
  }

  void changeMembers(List<Integer> members, List<Integer> listeners) {
    atLeader(
        node -> replica(node).changeMembers(replica(node).members().all(), members, listeners));
  }

  /** For a change that another leader might not be able to make, because it loses its vote. */
  void changeMembersAt(int leader, List<Integer> members, List<Integer> listeners) {
    RatisGroup replica = replica(leader);
    until(
        () -> {
          lead(leader);
          return succeeds(replica.changeMembers(replica.members().all(), members, listeners));
        });
  }

  /**
   * Node 1, the only member, adds node 2 with an empty replica. Both stop when that replica has got
   * a number of appends with entries and chunks of a snapshot. Then only node 2 starts again.
   */
  void interruptCopy(int requests) throws IOException {
    stop(2);
    LogDamage.EMPTY_DISK.apply(files(2));
    cluster.start(2, List.of());
    AtomicInteger left = new AtomicInteger(requests);
    CodeInjectionForTesting.Code count =
        (local, remote, arguments) -> {
          boolean isHeartbeat =
              arguments[arguments.length - 1] instanceof AppendEntriesRequestProto append
                  && append.getEntriesCount() == 0;
          if (!isHeartbeat && left.decrementAndGet() < 0) {
            throw new IllegalStateException("the copy is interrupted");
          }
          return true;
        };
    List.of(APPEND, INSTALL).forEach(point -> CodeInjectionForTesting.put(point, count));
    try {
      CompletableFuture<Void> added =
          replica(1).changeMembers(List.of(1), List.of(1, 2), List.of());
      until(() -> left.get() < 0 || added.isDone());
      until(() -> log(2).getFlushIndex() >= log(2).getNextIndex() - 1);
      stop(1, 2);
    } finally {
      List.of(APPEND, INSTALL).forEach(CodeInjectionForTesting::remove);
    }
    cluster.start(2, List.of());
  }

  /** Node 3 was removed without knowing it, and now reaches only node 2. */
  void checkReturnOfRemovedMember() throws IOException, InterruptedException {
    start(3);
    assertNever(() -> leader() != 0);
    stop(3);
    start(1);
    changeMembers(List.of(1, 2));
    check();
  }

  private void atLeader(IntFunction<CompletableFuture<Void>> step) {
    until(
        () -> {
          int leader = leader();
          return leader != 0 && succeeds(step.apply(leader));
        });
  }

  private static boolean succeeds(CompletableFuture<Void> step) {
    return step.orTimeout(15, TimeUnit.SECONDS).handle((done, failure) -> failure == null).join();
  }

  void snapshot(int node) {
    until(
        () -> {
          replica(node).takeSnapshot();
          return replica(node).bytesSinceSnapshot() == 0;
        });
  }

  /** Gives time to something that must not happen. On a slow machine it may miss, but not fail. */
  void assertNever(BooleanSupplier wrong) throws InterruptedException {
    for (int look = 0; look < 100; look++) {
      assertThat(wrong.getAsBoolean()).as("%s", this).isFalse();
      Thread.sleep(15);
    }
  }

  /** Commits an entry, and checks that all running replicas agree and have lost nothing. */
  void check() {
    confirm();
    String last = "entry " + (proposals - 1);
    running().forEach(node -> replica(node).announceCommit());
    until(() -> running().stream().allMatch(node -> state(node).entries().contains(last)));
    List<String> history = state(running().get(0)).entries();
    assertThat(history).containsAll(confirmed);
    for (ListState life : lives) {
      List<String> applied = life.entries();
      assertThat(applied).isEqualTo(history.stream().limit(applied.size()).toList());
    }
    until(
        () ->
            running().stream().map(node -> replica(node).members().all()).distinct().count() == 1);
    until(this::compareChecksums);
  }

  /** Checks each sum against all that were ever seen. Returns whether the replicas are level. */
  private boolean compareChecksums() {
    Set<Checksums.Position> ends = new HashSet<>();
    for (int node : running()) {
      Checksums own = replica(node).checksums();
      if (own == null) {
        return false;
      }
      own.sums()
          .forEach(
              (index, sum) ->
                  assertThat(sum)
                      .as("checksum of node %d at %d", node, index)
                      .isEqualTo(checksums.computeIfAbsent(index, first -> sum)));
      assertThat(own.sums()).containsKey(own.applied().index());
      ends.add(own.applied());
    }
    return ends.size() == 1;
  }

  /** Waits for a condition. No replica may fail meanwhile, unless its disk was made to. */
  void until(BooleanSupplier condition) {
    try {
      await(
          LIMIT,
          () -> {
            for (ListState life : lives) {
              assertThat(life.events())
                  .noneMatch(
                      event -> event.startsWith("failed") && !event.contains(FaultyDisk.FAILURE));
            }
            return condition.getAsBoolean();
          });
    } catch (AssertionError | ConditionTimeoutException e) {
      throw new AssertionError(e.getMessage() + " with " + this, e);
    }
  }

  @Override
  public String toString() {
    return running().stream().map(node -> node + ": " + replica(node).status()).toList().toString();
  }

  @Override
  public void close() {
    cluster.close();
  }
}
