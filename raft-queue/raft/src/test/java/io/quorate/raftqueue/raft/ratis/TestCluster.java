package io.quorate.raftqueue.raft.ratis;

import static io.quorate.testing.Polling.within;

import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.raftqueue.system.FreePort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/** Nodes 1..n in this process, each with the given groups, on ephemeral ports and real files. */
public final class TestCluster implements AutoCloseable {
  public static final int GROUP = 0;
  public static final RatisConfig.Limits LIMITS =
      new RatisConfig.Limits(300, 600, 8 << 20, 1 << 30);

  /**
   * For a test that needs one leader throughout. Followers wait 4 s for it, and it waits 8 s for
   * them. Heartbeats and leases are as with {@link #LIMITS}.
   */
  public static final RatisConfig.Limits STEADY =
      new RatisConfig.Limits(300, 4_000, 8 << 20, 1 << 30);

  /** For a node that votes but must not lead: its turn comes after more than a day. */
  public static final RatisConfig.Limits NEVER_A_CANDIDATE =
      new RatisConfig.Limits(300, 2_000_000_000, 8 << 20, 1 << 30);

  public final class Member {
    public final RatisNode node;
    final Map<Integer, RaftGroup> groups = new HashMap<>();
    public final Map<Integer, ListState> states = new HashMap<>();

    Member(RatisNode node) {
      this.node = node;
    }

    public RaftGroup group() {
      return groups.get(GROUP);
    }

    public ListState state() {
      return states.get(GROUP);
    }
  }

  private final Path directory;
  private final List<RatisConfig.Peer> peers = new ArrayList<>();
  private final List<Integer> groupIds;
  private final RatisConfig.Limits limits;
  public final Map<Integer, Member> running = new HashMap<>();

  /** The cluster ids of the nodes that do not have the id "one". */
  public final Map<Integer, String> clusterIds = new ConcurrentHashMap<>();

  /** The limits of the nodes that differ from the others. */
  public final Map<Integer, RatisConfig.Limits> ownLimits = new HashMap<>();

  /** What stands before the port of a node, for the other nodes. Fill it before they start. */
  public final Map<Integer, SlowPort> slowPorts = new HashMap<>();

  public TestCluster(Path directory, int nodes) throws IOException {
    this(directory, nodes, List.of(GROUP), LIMITS);
  }

  public TestCluster(Path directory, int nodes, List<Integer> groupIds, RatisConfig.Limits limits)
      throws IOException {
    this.directory = directory;
    this.groupIds = groupIds;
    this.limits = limits;
    for (int node = 1; node <= nodes; node++) {
      peers.add(new RatisConfig.Peer(node, "127.0.0.1", FreePort.reserve()));
    }
  }

  public static TestCluster started(Path directory, int nodes) throws IOException {
    TestCluster cluster = new TestCluster(directory, nodes);
    cluster.startAll();
    cluster.awaitCaughtUp();
    return cluster;
  }

  /** Starts three nodes whose leader outlasts a stall of the machine, and waits for all of them. */
  public static TestCluster steady(Path directory) throws IOException {
    TestCluster cluster = new TestCluster(directory, 3, List.of(GROUP), STEADY);
    cluster.startAll();
    cluster.awaitCaughtUp();
    return cluster;
  }

  /** A founder that started late has an empty replica, which elects nobody if the leader fails. */
  public void awaitCaughtUp() {
    leader();
    for (Member member : running.values()) {
      await(() -> member.group().standing() == RaftGroup.Standing.CAUGHT_UP);
    }
  }

  public void startAll() throws IOException {
    for (RatisConfig.Peer peer : peers) {
      start(peer.node());
    }
  }

  public RatisConfig config(int node) {
    return new RatisConfig(
        "test",
        () -> clusterIds.getOrDefault(node, "one"),
        node,
        "",
        peers.stream().map(peer -> peer.node() == node ? peer : seenFromOthers(peer)).toList(),
        directory.resolve("n" + node),
        null,
        ownLimits.getOrDefault(node, limits));
  }

  private RatisConfig.Peer seenFromOthers(RatisConfig.Peer peer) {
    SlowPort slow = slowPorts.get(peer.node());
    return slow == null ? peer : new RatisConfig.Peer(peer.node(), peer.host(), slow.port());
  }

  public int port(int node) {
    return config(node).self().port();
  }

  public Member start(int node) throws IOException {
    return start(node, peers.stream().map(RatisConfig.Peer::node).toList());
  }

  public Member start(int node, List<Integer> founders) throws IOException {
    Member member = new Member(RatisNode.create(config(node), List.of(), Map.of()));
    try {
      for (int id : groupIds) {
        ListState state = new ListState();
        member.states.put(id, state);
        RaftGroup group = member.node.addGroup(id, state);
        member.groups.put(id, group);
        member.node.startGroup(group, founders);
      }
      member.node.start();
    } catch (IOException e) {
      member.node.close();
      throw e;
    }
    running.put(node, member);
    return member;
  }

  public void stop(int node) {
    running.remove(node).node.close();
  }

  public Path directory(int node) {
    Member member = running.get(node);
    return member.node.directory(member.group());
  }

  /** Waits until one of the running members leads and may propose. */
  public int leader() {
    AtomicInteger found = new AtomicInteger(); // a second look may find no leader any more
    await(() -> found.updateAndGet(none -> leaderOrZero()) != 0);
    return found.get();
  }

  public int leaderOrZero() {
    for (Map.Entry<Integer, Member> entry : running.entrySet()) {
      List<String> events = entry.getValue().state().events();
      if (events.lastIndexOf("ready") > events.lastIndexOf("lost")) {
        return entry.getKey();
      }
    }
    return 0;
  }

  public Member leading() {
    return running.get(leader());
  }

  public int follower() {
    int leader = leader();
    return running.keySet().stream().filter(node -> node != leader).findFirst().orElseThrow();
  }

  public void propose(String text, Object context) throws Exception {
    leading()
        .group()
        .propose(text.getBytes(StandardCharsets.UTF_8), context)
        .get(10, TimeUnit.SECONDS);
  }

  /** Returns whether an entry was committed. If not, it may be committed later. */
  public boolean tryPropose(String text) {
    return leading()
        .group()
        .propose(text.getBytes(StandardCharsets.UTF_8), null)
        .handle((done, failure) -> failure == null)
        .orTimeout(10, TimeUnit.SECONDS)
        .join();
  }

  public void awaitSizeEverywhere(int size) {
    running.values().forEach(member -> await(() -> member.state().size() == size));
  }

  public static void await(BooleanSupplier condition) {
    await(Duration.ofSeconds(20), condition);
  }

  public static void await(Duration limit, BooleanSupplier condition) {
    within(limit).pollInterval(Duration.ofMillis(2)).until(condition::getAsBoolean);
  }

  @Override
  public void close() {
    List<Thread> closers =
        running.values().stream().map(member -> new Thread(member.node::close)).toList();
    closers.forEach(Thread::start);
    try {
      for (Thread closer : closers) {
        closer.join();
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
    running.clear();
  }
}
