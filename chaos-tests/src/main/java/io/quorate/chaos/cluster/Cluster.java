package io.quorate.chaos.cluster;

import io.quorate.chaos.cluster.Nodes.Signal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of real nodes on this machine, which tests start, break and repair. Each node has an
 * address of its own: on the loopback device, or in a network namespace if it runs in a container
 * or {@link Capability#NETWORK} is wanted. Nodes have numbers from 1, which are not used again. Any
 * thread may call any method; methods that take nodes do nothing for a node that is in the wanted
 * state already.
 */
public final class Cluster implements AutoCloseable {

  /** What a node returns whose disk can no longer be used. */
  public static final int EXIT_DISK_FAILED = 6;

  /** The exit code of a node that cannot use its data directory when it starts. */
  public static final int EXIT_DATA_DIRECTORY = 4;

  private static final Duration READY_LIMIT = Duration.ofMinutes(3);

  private static final Duration LEADER_LIMIT = Duration.ofSeconds(30);
  private static final Duration KILL_LIMIT = Duration.ofSeconds(20);
  private static final Duration STOP_LIMIT = Duration.ofMinutes(1);

  // Other brokers of this machine may listen on all addresses, so not the usual ports. Nodes have
  // different ones, by which clients can tell them apart.
  static final int AMQP_PORT = 20_000;
  static final int RAFT_PORT = 21_000;
  private static final int ADMIN_PORT = 22_000;
  private static final int HTTP_PORT = 23_000;
  private static final int API_PORT = 24_000;

  /** The default is a quarter of the machine, which these nodes share. */
  private static final String HEAP = "512m";

  private static final Set<Cluster> OPEN = ConcurrentHashMap.newKeySet();

  static {
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> OPEN.forEach(Cluster::close), "close-clusters"));
  }

  private final ClusterOptions options;
  private final ClusterDirectory directory;
  private final Path distribution;
  private final @Nullable Path earlierDistribution;
  private final Subnet subnet;
  private final Nodes runner;
  private final @Nullable Network network;

  /** Also those of nodes that have left. */
  private final Map<Integer, LoopDisk> disks = new ConcurrentSkipListMap<>();

  /** The highest number that a node has had. */
  private volatile int lastNode;

  private volatile boolean isFounded;

  /** The nodes that take part, in the order of their numbers. */
  private final List<Integer> nodes;

  private Cluster(ClusterOptions options, ClusterDirectory directory) {
    this.options = options;
    this.directory = directory;
    Map<String, String> variables = variables(options.settings());
    this.distribution = Repository.prepare(Repository.distribution(), directory.path(), variables);
    Path earlier = options.earlierRelease();
    this.earlierDistribution =
        earlier == null
            ? null
            : Repository.prepare(earlier, directory.path().resolve("earlier"), variables);
    boolean hasNetworkFaults = options.capabilities().contains(Capability.NETWORK);
    this.subnet =
        Subnet.of(directory, hasNetworkFaults || options.provider() == Provider.CONTAINERS);
    this.network = hasNetworkFaults ? new Network(subnet) : null;
    this.runner =
        switch (options.provider()) {
          case PROCESSES -> new ProcessNodes(directory, subnet, this::command);
          case RABBITMQ ->
              new ProcessNodes(directory, subnet, new RabbitMqProgram(subnet, options.nodes()));
          case CONTAINERS -> new ContainerNodes(directory, subnet);
        };
    this.nodes =
        new CopyOnWriteArrayList<>(IntStream.rangeClosed(1, options.nodes()).boxed().toList());
  }

  private List<String> command(int node) {
    boolean isEarlier = isMixed() && (node == 1 || !isFounded);
    Path program = isEarlier ? Objects.requireNonNull(earlierDistribution) : distribution;
    return List.of(program.resolve("bin/quorate-node").toString());
  }

  /** The new release would found the cluster at a level that the earlier one does not support. */
  private void upgradeAllButFirst() {
    isFounded = true;
    for (int node : nodesExcept(1)) {
      stop(node);
      start(node);
      awaitReady();
    }
  }

  /** A cluster is founded with one shard for each node, and then adds the others. */
  private void awaitShards(int ofEachNode) {
    int expected = ofEachNode * nodes.size();
    Await.until(
        expected + " shards have leaders",
        READY_LIMIT,
        () ->
            admin(1).shards().stream().filter(shard -> shard.id() >= 0 && shard.isSettled()).count()
                == expected,
        () -> "" + admin(1).shards());
  }

  /** Whether a node runs an earlier release, which keeps the cluster at its feature level. */
  private boolean isMixed() {
    return options.earlierRelease() != null;
  }

  /** Starts a cluster and returns when all its nodes are ready. */
  public static Cluster start(ClusterOptions options) {
    return start(options, cluster -> {});
  }

  /**
   * As {@link #start(ClusterOptions)}.
   *
   * @param beforeNodes is called when the disks and the network exist, before any node runs
   */
  public static Cluster start(ClusterOptions options, Consumer<Cluster> beforeNodes) {
    ClusterDirectory directory = ClusterDirectory.create(options.name());
    Cluster cluster;
    try {
      cluster = new Cluster(options, directory);
    } catch (RuntimeException | Error e) {
      directory.close();
      throw e;
    }
    OPEN.add(cluster);
    try {
      cluster.nodes.forEach(node -> cluster.prepare(node, Map.of()));
      beforeNodes.accept(cluster);
      cluster.heal();
      if (cluster.isMixed()) {
        cluster.upgradeAllButFirst();
      } else if (options.settings().containsKey(NodeSettings.LEADS)) {
        cluster.awaitShards(Integer.parseInt(options.settings().get(NodeSettings.LEADS)));
      }
      return cluster;
    } catch (RuntimeException | Error e) {
      cluster.keepLogs("start");
      cluster.close();
      throw e;
    }
  }

  /**
   * @param more settings beyond those of all nodes
   */
  private void prepare(int node, Map<String, String> more) {
    lastNode = node;
    Path disk = directory(node).resolve("disk");
    try {
      Files.createDirectories(disk);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (options.capabilities().contains(Capability.DISK)) {
      disks.put(node, LoopDisk.create(directory(node).resolve("disk.img"), disk));
    }
    Map<String, String> environment = environment(node);
    environment.putAll(variables(more));
    runner.add(node, new Nodes.Launch(directory(node), data(node), log(node), environment));
    if (network != null) {
      network.add(node, runner.namespace(node));
    }
  }

  /**
   * Starts a new node, which asks the others to become a member.
   *
   * @return its number
   */
  public int join() {
    int node;
    synchronized (this) {
      node = lastNode + 1;
      prepare(
          node,
          Map.of(
              NodeSettings.CLUSTER_NODES,
              "",
              NodeSettings.CLUSTER_ADDRESS,
              address(node),
              NodeSettings.CLUSTER_JOIN,
              nodes().stream().map(this::address).collect(Collectors.joining(","))));
      nodes.add(node);
    }
    start(node);
    return node;
  }

  /** Counts a node no longer, which the others have removed. Its process may still run. */
  public void forget(int node) {
    nodes.remove((Integer) node);
  }

  /** Those of some nodes that still take part, then all that have joined since the start. */
  public List<Integer> successors(List<Integer> of) {
    List<Integer> present = new ArrayList<>(of);
    present.retainAll(nodes);
    nodes.stream()
        .filter(node -> node > options.nodes() && !present.contains(node))
        .forEach(present::add);
    return present;
  }

  /** Where the other nodes reach one. */
  private String address(int node) {
    return host(node) + ":" + (RAFT_PORT + node);
  }

  private Map<String, String> environment(int node) {
    Map<String, String> settings = new TreeMap<>();
    settings.put(NodeSettings.CLUSTER_NAME, options.name());
    settings.put(
        NodeSettings.CLUSTER_NODES,
        nodes().stream().map(each -> each + "@" + address(each)).collect(Collectors.joining(",")));
    settings.put(NodeSettings.NODE_ID, "" + node);
    settings.put(NodeSettings.BIND_HOST, subnet.isPrivate() ? "0.0.0.0" : host(node));
    settings.put(NodeSettings.AMQP_PORT, "" + amqpPort(node));
    settings.put(NodeSettings.RAFT_PORT, "" + (RAFT_PORT + node));
    settings.put(NodeSettings.ADMIN_PORT, "" + (ADMIN_PORT + node));
    settings.put(NodeSettings.HTTP_PORT, "" + (HTTP_PORT + node));
    settings.put(NodeSettings.API_PORT, "" + (API_PORT + node));
    if (subnet.isPrivate()) { // clients come from another namespace
      settings.put(NodeSettings.LOOPBACK_USERS, "");
      settings.put(NodeSettings.ADMIN_LOOPBACK_USERS, "");
      settings.put(NodeSettings.DEFAULT_PASSWORD, "guest");
    }
    if (subnet.isPrivate() || options.nodes() == 1) { // a single node without a key refuses others
      settings.put(NodeSettings.CLUSTER_KEY, keyFile().toString());
    }
    if (!disks.isEmpty()) {
      // The disks are small, and tests want them full: publishers are not to wait before that.
      settings.put(NodeSettings.DISK_FREE_LIMIT, "0");
    }
    if (options.settings().containsKey(NodeSettings.CLUSTER_RESTORE)) {
      settings.remove(NodeSettings.CLUSTER_NODES);
      settings.put(NodeSettings.CLUSTER_ADDRESS, address(node));
    }
    settings.putAll(options.settings());
    Map<String, String> environment = variables(settings);
    environment.put("QUORATE_HEAP", HEAP);
    environment.put("QUORATE_JAVA_OPTS", options.javaOptions());
    if (options.capabilities().contains(Capability.CLOCK)) {
      environment.putAll(WallClock.environment(directory.path(), clock(node)));
    }
    return environment;
  }

  private static Map<String, String> variables(Map<String, String> settings) {
    Map<String, String> variables = new TreeMap<>();
    settings.forEach((name, value) -> variables.put(NodeSettings.variable(name), value));
    return variables;
  }

  /** The key that the nodes share, made as users make it. */
  private Path keyFile() {
    Path file = directory.path().resolve("cluster.pem");
    if (!Files.exists(file)) {
      try {
        Files.writeString(
            file,
            Command.of(distribution.resolve("bin/quorate").toString(), "cluster", "key")
                .run()
                .out());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return file;
  }

  private Path directory(int node) {
    return directory.path().resolve("node-" + node);
  }

  private Path clock(int node) {
    return directory(node).resolve("clock");
  }

  /** All that a node has printed, in all its runs; the file may not exist yet. */
  public Path log(int node) {
    return directory(node).resolve("node.log");
  }

  /** The data directory of a node. */
  public Path data(int node) {
    return directory(node).resolve("disk/data");
  }

  /** The directory with {@code bin} and {@code lib}. */
  public Path distribution() {
    return distribution;
  }

  /** The numbers of its nodes: those that it began with or that joined, and have not left. */
  public List<Integer> nodes() {
    return List.copyOf(nodes);
  }

  /** The other nodes. */
  public List<Integer> nodesExcept(int node) {
    return nodes().stream().filter(other -> other != node).toList();
  }

  /** The address of a node. */
  public String host(int node) {
    return subnet.host(node);
  }

  /** The port for AMQP clients. */
  public int amqpPort(int node) {
    return AMQP_PORT + node;
  }

  /** The URI that AMQP clients connect to. */
  public String amqpUri(int node) {
    return "amqp://guest:guest@" + host(node) + ":" + amqpPort(node) + "/%2f";
  }

  /** The address of the HTTP API and of the web console. */
  public String apiUri(int node) {
    return "http://" + host(node) + ":" + (API_PORT + node);
  }

  /** The admin API of a node. */
  public AdminApi admin(int node) {
    return new AdminApi(host(node) + ":" + (ADMIN_PORT + node));
  }

  /** Where Prometheus finds a node. */
  public String metricsAddress(int node) {
    return host(node) + ":" + (HTTP_PORT + node);
  }

  /** The metrics of a node; empty if it does not answer. */
  public NodeMetrics metrics(int node) {
    return NodeMetrics.read(metricsAddress(node));
  }

  /** The sum of all series of a metric at a node; 0 if it does not answer. */
  public double metric(int node, String name) {
    return NodeMetrics.sum(metricsAddress(node), name);
  }

  public Replicas replicas() {
    return new Replicas(this);
  }

  /** Whether a node answers that clients may connect to it. */
  public boolean isReady(int node) {
    return options.provider() == Provider.RABBITMQ
        ? RabbitMqProgram.isReady(host(node), amqpPort(node))
        : NodeMetrics.isReady(host(node) + ":" + (HTTP_PORT + node));
  }

  /** Waits until all nodes are ready. */
  public void awaitReady() {
    for (int node : nodes()) {
      Await.until(
          "node " + node + " is ready",
          READY_LIMIT,
          () -> isReady(node),
          () -> (isRunning(node) ? "it runs; " : "it has ended; ") + "its log ends:\n" + end(node));
    }
  }

  private String end(int node) throws IOException {
    String log = Files.readString(log(node), StandardCharsets.ISO_8859_1);
    return log.substring(Math.max(0, log.length() - 2000));
  }

  /** The node that leads the shard of a queue; waits for one. */
  public int leaderOf(String queue) {
    return leaderOf(queue, LEADER_LIMIT, nodes());
  }

  /** As {@link #leaderOf(String)}, as some of the nodes say. */
  public int leaderOf(String queue, Duration limit, List<Integer> asked) {
    int[] leader = new int[1];
    Await.until(
        "a leader of " + queue,
        limit,
        () -> (leader[0] = AdminApi.askAny(this, asked, node -> node.queue(queue)).leader()) != 0);
    return leader[0];
  }

  /** Whether the process of a node is there, frozen or not. */
  public boolean isRunning(int node) {
    return runner.isRunning(node);
  }

  /** What a node returned; empty if it runs. */
  public OptionalInt exitCode(int node) {
    return runner.exitCode(node);
  }

  public long pid(int node) {
    return runner.pid(node);
  }

  /** Starts nodes; they need not be ready, nor even stay, on return. */
  public void start(Integer... nodes) {
    for (int node : nodes) {
      runner.start(node);
    }
  }

  /** Ends nodes with SIGKILL, all at once. */
  public void kill(Integer... nodes) {
    runner.signal(Signal.KILL, List.of(nodes));
    Stream.of(nodes).forEach(node -> awaitEnd(node, KILL_LIMIT));
  }

  /**
   * Ends nodes in good order, with SIGTERM.
   *
   * @throws AssertionError if they have not ended after a minute
   */
  public void stop(Integer... nodes) {
    runner.signal(Signal.TERM, List.of(nodes));
    Stream.of(nodes).forEach(node -> awaitEnd(node, STOP_LIMIT));
  }

  /** Freezes nodes. */
  public void pause(Integer... nodes) {
    runner.signal(Signal.STOP, List.of(nodes));
  }

  /** Lets frozen nodes go on. */
  public void resume(Integer... nodes) {
    runner.signal(Signal.CONT, List.of(nodes));
  }

  private void awaitEnd(int node, Duration limit) {
    Await.until("node " + node + " has ended", limit, () -> !isRunning(node));
  }

  /** The network between the nodes, with {@link Capability#NETWORK}. */
  public Network network() {
    if (network == null) {
      throw new IllegalStateException("this cluster was started without Capability.NETWORK");
    }
    return network;
  }

  /** The disk of a node, with {@link Capability#DISK}. */
  public LoopDisk disk(int node) {
    return get(disks, node);
  }

  private static <T> T get(Map<Integer, T> parts, int node) {
    T part = parts.get(node);
    if (part == null) {
      throw new IllegalStateException("not in this cluster: that of node " + node);
    }
    return part;
  }

  /**
   * Nodes lose power, all at the same moment: what they had not forced to disk is gone, and their
   * processes are. With {@link Capability#DISK}.
   */
  public void cutPower(Integer... nodes) {
    pause(nodes); // or they would see errors of their disks, which power takes along
    Stream.of(nodes).forEach(node -> disk(node).fail());
    kill(nodes);
    Stream.of(nodes).forEach(node -> disk(node).remount());
  }

  /**
   * Makes the disk of a node work again and gives it its space back; a failed one ends the node.
   */
  public void repairDisk(int node) {
    LoopDisk disk = disk(node);
    disk.thaw();
    if (disk.hasFailed()) {
      kill(node);
      disk.remount();
    }
    disk.release();
  }

  /** Moves the wall clock of a node, with {@link Capability#CLOCK}; monotonic clocks go on. */
  public void setClock(int node, Duration ahead) {
    WallClock.set(clock(node), ahead);
  }

  /** Takes back everything that was done to the cluster, and waits until all nodes are ready. */
  public void heal() {
    Integer[] all = nodes().toArray(Integer[]::new);
    if (network != null) {
      network.heal();
    }
    resume(all);
    nodes().stream().filter(disks::containsKey).forEach(this::repairDisk);
    if (options.capabilities().contains(Capability.CLOCK)) {
      nodes().forEach(node -> setClock(node, Duration.ZERO));
    }
    start(all);
    awaitReady();
  }

  /** Copies the logs of all nodes, as {@code node-1.log} and so on. */
  public void copyLogs(Path target) {
    try {
      Files.createDirectories(target);
      for (int node = 1; node <= lastNode; node++) {
        if (Files.exists(log(node))) {
          Path copy = target.resolve("node-" + node + ".log");
          Files.copy(log(node), copy, StandardCopyOption.REPLACE_EXISTING);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Copies the logs to {@code target/e2e-logs}. */
  public Path keepLogs(String test) {
    Path kept = Repository.module().resolve("target/e2e-logs").resolve(options.name() + "-" + test);
    copyLogs(kept);
    return kept;
  }

  /** Ends the nodes and deletes everything, logs included. */
  @Override
  public void close() {
    if (OPEN.remove(this)) {
      try (directory) {
        runner.close();
      }
    }
  }
}
