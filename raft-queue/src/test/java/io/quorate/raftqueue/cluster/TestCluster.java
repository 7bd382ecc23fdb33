package io.quorate.raftqueue.cluster;

import static io.quorate.testing.Polling.within;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.login.LoginBackends;
import io.quorate.raftqueue.api.message.DeadLetterFormat;
import io.quorate.raftqueue.cluster.backup.BackupRestore;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.membership.ClusterJoin;
import io.quorate.raftqueue.link.LinkSettings;
import io.quorate.raftqueue.queue.storage.PagingSettings;
import io.quorate.raftqueue.raft.ratis.RatisNode;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.shard.ShardSettings;
import io.quorate.raftqueue.system.FreePort;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionTimeoutException;

/** Cluster members in one JVM, with real sockets and disks. */
final class TestCluster implements AutoCloseable {

  private final Path directory;
  private final List<ClusterConfig.Node> nodes = new ArrayList<>();
  private final Map<Integer, ClusterMember> members = new HashMap<>();
  private long snapshotBytes = SettingValues.DEFAULTS.get(ShardSettings.SNAPSHOT_BYTES);
  private String keyFile = "";
  private int requestTimeoutMs =
      (int) SettingValues.DEFAULTS.millis(ClusterSettings.REQUEST_TIMEOUT);

  /** Off, so that the damage that a test makes is found by the reader that it tests. */
  private long scrubRate;

  private long snapshotRate = SettingValues.DEFAULTS.get(ClusterSettings.SNAPSHOT_RATE);
  private boolean isSteady;
  private int replication = SettingValues.DEFAULTS.get(ClusterSettings.REPLICATION);
  private Duration replaceAfter = SettingValues.DEFAULTS.get(ClusterSettings.REPLACE_AFTER);

  /** The default is a quarter of the heap, which the nodes share. */
  private long pageOutBytes = 64L << 20;

  private final Map<Integer, AtomicLong> freeSpace = new ConcurrentHashMap<>();
  private final Map<Integer, SimpleMeterRegistry> registries = new HashMap<>();

  TestCluster(Path directory, int size) throws IOException {
    this.directory = directory;
    for (int id = 1; id <= size; id++) {
      nodes.add(new ClusterConfig.Node(id, "127.0.0.1", FreePort.reserve()));
    }
  }

  /** Addresses that the nodes that joined have asked. */
  private final Map<Integer, String> asked = new HashMap<>();

  /** The backups from which nodes are restored. */
  private final Map<Integer, Path> backups = new HashMap<>();

  private List<Integer> lost = List.of();
  private UnaryOperator<ClusterConfig> configure = config -> config;

  /** Changes the configuration of the nodes that start from now on. */
  TestCluster configure(UnaryOperator<ClusterConfig> change) {
    configure = change;
    return this;
  }

  /** Sets {@code cluster.lost} for the nodes that start from now on. */
  void lose(Integer... gone) {
    lost = List.of(gone);
  }

  Path directory(int id) {
    return directory.resolve("node" + id);
  }

  /** Starts a further node, which joins the cluster. Returns its number. */
  int join() throws IOException {
    return join("127.0.0.1", FreePort.reserve(), Duration.ofSeconds(30));
  }

  /** As {@link #join()}, with a given address and with a given time to ask the members. */
  int join(String host, int port, Duration limit) throws IOException {
    return join(host, "127.0.0.1", port, limit, false);
  }

  /** As {@link #join()}, for a standby that listens on 127.0.0.1 and is reached at a host. */
  int joinAsStandby(String host, int port) throws IOException {
    return join(host, host, port, Duration.ofSeconds(30), true);
  }

  private int join(String host, String laterHost, int port, Duration limit, boolean isStandby)
      throws IOException {
    String seeds =
        nodes.stream().map(node -> "127.0.0.1:" + node.raftPort()).collect(Collectors.joining(","));
    int id = nodes.size() + 1;
    ClusterJoin join = new ClusterJoin("test", "directory" + id, 0, host, port);
    SettingValues settings =
        SettingValues.DEFAULTS
            .with(ClusterSettings.KEY, keyFile)
            .with(ClusterSettings.JOIN, seeds)
            .with(ClusterSettings.STANDBY, "" + isStandby);
    Path data = directory.resolve("node" + id);
    assertThat(join.run(settings, data, limit)).isEqualTo(id);
    assertThat(join.run(settings, data, limit)).isEqualTo(id);
    nodes.add(new ClusterConfig.Node(id, laterHost, port));
    asked.put(id, seeds);
    start(id);
    return id;
  }

  int port(int id) {
    return nodes.get(id - 1).raftPort();
  }

  /** Gives a stopped node another port for Raft and links. */
  void move(int id) throws IOException {
    move(id, FreePort.reserve());
  }

  void move(int id, int port) {
    nodes.set(id - 1, new ClusterConfig.Node(id, "127.0.0.1", port));
  }

  /** Starts a further node, which founds a cluster from a backup. Returns its number. */
  int restore(Path backup) throws IOException {
    int id = nodes.size() + 1;
    nodes.add(new ClusterConfig.Node(id, "127.0.0.1", FreePort.reserve()));
    backups.put(id, backup);
    start(id);
    return id;
  }

  /** For a test that needs snapshots without writing 64 MiB for each. */
  TestCluster snapshotBytes(long bytes) {
    snapshotBytes = bytes;
    return this;
  }

  /** For a test that needs page files with a small backlog. */
  TestCluster pageOutBytes(long bytes) {
    pageOutBytes = bytes;
    return this;
  }

  /** The values of a gauge of all running nodes. */
  List<Double> gauges(String name) {
    return members.keySet().stream()
        .map(id -> registries.get(id).get(name).gauge().value())
        .toList();
  }

  double gauge(int node, String name) {
    return registries.get(node).get(name).gauge().value();
  }

  /** The value of a counter of a node. */
  double counter(int node, String name) {
    return registries.get(node).get(name).functionCounter().count();
  }

  /** Sets {@code paging.scrub-rate}; 0 by default. */
  TestCluster scrubRate(long bytes) {
    scrubRate = bytes;
    return this;
  }

  /** For a test that acts while a snapshot is being sent. */
  TestCluster snapshotRate(long bytes) {
    snapshotRate = bytes;
    return this;
  }

  /** Encrypts what the nodes send to each other. */
  TestCluster encrypted() throws IOException {
    Path file = directory.resolve("cluster.pem");
    Files.writeString(file, ClusterKey.create());
    keyFile = file.toString();
    return this;
  }

  /** Sets {@code cluster.replace-after}, for a test that waits for it. */
  TestCluster replaceAfter(Duration time) {
    replaceAfter = time;
    return this;
  }

  /** Sets {@code replication}, for a test that needs a shard on one node only, or on five. */
  TestCluster replication(int replicas) {
    replication = replicas;
    return this;
  }

  /** For a test that waits for this timeout. */
  TestCluster requestTimeoutMs(int timeoutMs) {
    requestTimeoutMs = timeoutMs;
    return this;
  }

  /** For a test that a stall of the machine must not cost a leader, a link or a declaration. */
  TestCluster steady() {
    isSteady = true;
    return this;
  }

  TestCluster startAll() throws IOException {
    for (ClusterConfig.Node node : nodes) {
      start(node.id());
    }
    awaitReady();
    // A founder that started late has empty replicas, which elect nobody if their leader fails.
    awaitOrTell(
        () ->
            members.entrySet().stream()
                .allMatch(member -> hasAllData(member.getKey(), member.getValue())));
    // A node is ready without its links to nodes that lead nothing.
    awaitOrTell(() -> members.values().stream().allMatch(this::reachesAll));
    return this;
  }

  private static boolean hasAllData(int node, ClusterMember member) {
    return member.status().groups().stream()
        .filter(group -> group.members().contains(node))
        .allMatch(group -> member.status().hasData(node, group.id()));
  }

  private boolean reachesAll(ClusterMember member) {
    return members.keySet().stream().allMatch(member.status()::isReachable);
  }

  void start(int id) throws IOException {
    List<ClusterConfig.Node> known = asked.containsKey(id) ? List.of(nodes.get(id - 1)) : nodes;
    ClusterConfig config =
        new ClusterConfig("test", id, known, "127.0.0.1", directory(id), SettingValues.DEFAULTS)
            // Tests name the shards 0 and 1, with any number of nodes.
            .with(ClusterSettings.SHARDS, 2)
            .with(ClusterSettings.KEY, keyFile)
            .with(ClusterSettings.JOIN, asked.getOrDefault(id, ""))
            .with(
                ClusterSettings.RESTORE, backups.containsKey(id) ? backups.get(id).toString() : "")
            .with(ClusterSettings.LOST, lost)
            .with(ClusterSettings.REPLICATION, replication)
            .with(ClusterSettings.REPLACE_AFTER, replaceAfter)
            .with(ShardSettings.SNAPSHOT_BYTES, snapshotBytes)
            // The nodes share one JVM, so each pause of its collector stops all of them.
            .with(ClusterSettings.ELECTION_TIMEOUT_MIN, Duration.ofMillis(300))
            .with(ClusterSettings.REQUEST_TIMEOUT, Duration.ofMillis(requestTimeoutMs))
            .with(PagingSettings.PAGE_OUT_BYTES, pageOutBytes)
            .with(ClusterSettings.SNAPSHOT_RATE, snapshotRate)
            .with(PagingSettings.SCRUB_RATE, scrubRate);
    if (isSteady) {
      config =
          config
              .with(ClusterSettings.ELECTION_TIMEOUT_MAX, Duration.ofSeconds(4))
              .with(ClusterSettings.CATALOG_TIMEOUT, Duration.ofSeconds(10))
              .with(LinkSettings.TIMEOUT, Duration.ofSeconds(10));
    }
    config = configure.apply(config);
    BackupRestore.run(config);
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    registries.put(id, registry);
    members.put(
        id,
        ClusterMember.open(
            config,
            registry,
            DeadLetterFormat.PLAIN,
            () -> freeSpace(id).get(),
            LoginBackends.NONE));
  }

  /** Opens the replicas of a stopped node, without starting them. */
  RatisNode openReplicas(int id) throws IOException {
    return openReplicas(id, directory(id));
  }

  RatisNode openReplicas(int id, Path data) throws IOException {
    RatisConfig config =
        new RatisConfig(
            "test",
            () -> "",
            id,
            "",
            List.of(new RatisConfig.Peer(id, "127.0.0.1", port(id))),
            data.resolve("raft"),
            null,
            new RatisConfig.Limits(300, 1_000, 8 << 20, 1 << 30));
    return RatisNode.create(config, List.of(), Map.of());
  }

  /** The simulated free disk space of a node, in bytes; unlimited by default. */
  AtomicLong freeSpace(int id) {
    return freeSpace.computeIfAbsent(id, any -> new AtomicLong(Long.MAX_VALUE));
  }

  void stop(int id) {
    ClusterMember member = members.remove(id);
    if (member != null) {
      member.close();
    }
  }

  ClusterMember member(int id) {
    ClusterMember member = members.get(id);
    if (member == null) {
      throw new IllegalStateException("node " + id + " is stopped");
    }
    return member;
  }

  Broker broker(int id) {
    return member(id).broker();
  }

  /** Waits until a node knows the leader of a group. */
  int leader(int asked, int group) {
    Integer[] found = new Integer[1];
    await(
        () -> {
          for (ClusterStatus.Group g : member(asked).status().groups()) {
            if (g.id() == group) {
              found[0] = g.leader();
            }
          }
          return found[0] != null && members.containsKey(found[0]);
        });
    return found[0];
  }

  void awaitReady() {
    awaitOrTell(() -> members.values().stream().allMatch(ClusterMember::ready));
  }

  static void await(BooleanSupplier condition) {
    await(Duration.ofSeconds(30), condition);
  }

  /** As {@link #await}, and prints the state of each node after a timeout. */
  void awaitOrTell(BooleanSupplier condition) {
    try {
      await(Duration.ofSeconds(90), condition); // a busy machine starts seven nodes slowly
    } catch (AssertionError | ConditionTimeoutException e) {
      members.forEach((id, member) -> System.err.println("node " + id + ": " + member));
      throw e;
    }
  }

  static void await(Duration limit, BooleanSupplier condition) {
    within(limit).until(condition::getAsBoolean);
  }

  @Override
  public void close() {
    // Side by side, because each node spends most of its stop waiting.
    CompletableFuture<?>[] stopped =
        members.values().stream()
            .map(
                member ->
                    CompletableFuture.runAsync(member::close, task -> new Thread(task).start()))
            .toArray(CompletableFuture<?>[]::new);
    members.clear();
    CompletableFuture.allOf(stopped).join();
  }
}
