package io.quorate.chaos.operate;

import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.cluster.Machine;
import io.quorate.chaos.everything.RabbitMqSource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A running RabbitMQ with its HTTP API, apart from one that the machine may have as a service. */
public final class RabbitMq implements AutoCloseable {

  /** Debian's other script changes the user. */
  private static final Path DEBIAN = Path.of("/usr/lib/rabbitmq/bin/rabbitmq-server");

  static final String LOGIN =
      "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes(StandardCharsets.UTF_8));

  private final RabbitMqSource source;
  private final Path home;
  private final int distributionPort = ReservedPort.next();
  private final String name;
  private final int epmdPort;

  /** Has the Erlang cookie, which the nodes of a cluster share. */
  private final Path cookieHome;

  private final Deque<Process> processes = new ArrayDeque<>();
  private final HttpClient client = HttpClient.newHttpClient();
  public final int amqpPort = ReservedPort.next();
  private final int httpPort = ReservedPort.next();

  private RabbitMq(RabbitMqSource source, Path home, @Nullable RabbitMq founder) {
    this.source = source;
    this.home = home;
    name = (founder == null ? "definitions" : "node" + amqpPort) + "@localhost";
    epmdPort = founder == null ? ReservedPort.next() : founder.epmdPort;
    cookieHome = founder == null ? home : founder.home;
    Runtime.getRuntime().addShutdownHook(new Thread(this::close)); // Ctrl-C does not reach it
  }

  public static Optional<String> obstacle() {
    return Machine.obstacle("rabbitmq-server");
  }

  static Optional<String> obstacle(RabbitMqSource source) {
    if (!source.isRelease3()) {
      return obstacle();
    }
    return Files.isDirectory(programs(source))
        ? Optional.empty()
        : Optional.of(
            "RabbitMQ %s is missing: '.ci/run migration' and 'chaos-tests/prove migration-from' install it"
                .formatted(source.label()));
  }

  /** Returns where the function {@code install_rabbitmq} of CI puts a release. */
  private static Path programs(RabbitMqSource source) {
    return Path.of(System.getenv("HOME"), ".cache/quorate/tools/rabbitmq-" + source.label(), "bin");
  }

  /** Runs the program {@code rabbitmqadmin} in Python, which the management plugin contains. */
  static String admin(URI api, String... arguments) {
    List<String> line =
        new ArrayList<>(
            List.of(
                "/usr/bin/python3",
                "-B",
                admin().toString(),
                "-H",
                api.getHost(),
                "-P",
                Integer.toString(api.getPort())));
    line.addAll(List.of(arguments));
    return Command.of(line).runSuccessfully().out();
  }

  private static Path admin() {
    return Stream.of(System.getenv("PATH").split(":"))
        .map(directory -> Path.of(directory).resolveSibling("lib/rabbitmq"))
        .filter(Files::isDirectory)
        .flatMap(RabbitMq::files)
        .filter(file -> file.endsWith("cli/rabbitmqadmin"))
        .findFirst()
        .orElseThrow();
  }

  private static Stream<Path> files(Path directory) {
    try {
      return Files.walk(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Starts a new broker.
   *
   * @param home an empty directory
   */
  public static RabbitMq start(Path home) throws IOException {
    return start(
        home,
        "rabbitmq_consistent_hash_exchange,rabbitmq_shovel,rabbitmq_shovel_management,rabbitmq_federation,rabbitmq_federation_management",
        "");
  }

  /** With other plugins beside that for management, and more lines in its configuration. */
  public static RabbitMq start(Path home, String plugins, String lines) throws IOException {
    return start(RabbitMqSource.LATEST, home, plugins, lines, null);
  }

  /** The new node joins the cluster of the founder, if there is one. */
  static RabbitMq start(
      RabbitMqSource source, Path home, String plugins, String lines, @Nullable RabbitMq founder)
      throws IOException {
    RabbitMq broker = new RabbitMq(source, home, founder);
    try {
      Files.writeString(
          home.resolve("rabbitmq.conf"),
          """
          listeners.tcp.default = 127.0.0.1:%d
          management.tcp.ip = 127.0.0.1
          management.tcp.port = %d
          """
                  .formatted(broker.amqpPort, broker.httpPort)
              + (founder == null ? "" : broker.peers(founder))
              + (source == RabbitMqSource.WITHOUT_STATISTICS
                  ? "management_agent.disable_metrics_collector = true\n"
                  : "")
              + lines);
      Files.writeString(home.resolve("plugins"), "[rabbitmq_management," + plugins + "].\n");
      if (founder == null) {
        broker.run(
            source.isRelease3() ? broker.program("epmd") : "epmd",
            "-address",
            "127.0.0.1",
            "-port",
            Integer.toString(broker.epmdPort));
      }
      broker.runServer();
      return broker;
    } catch (IOException | RuntimeException | AssertionError e) {
      broker.close();
      throw e;
    }
  }

  private String peers(RabbitMq founder) {
    return """
        cluster_formation.peer_discovery_backend = classic_config
        cluster_formation.classic_config.nodes.1 = %s
        cluster_formation.classic_config.nodes.2 = %s
        """
        .formatted(founder.name, name);
  }

  private void runServer() throws IOException {
    run(program("rabbitmq-server"));
    Await.until("RabbitMQ replies", Duration.ofSeconds(240), this::isServing);
  }

  private String program(String name) {
    if (source.isRelease3()) {
      return programs(source).resolve(name).toString();
    }
    return Files.exists(DEBIAN) ? DEBIAN.resolveSibling(name).toString() : name;
  }

  /** Runs an Erlang expression in the broker. */
  void evaluate(String expression) throws IOException, InterruptedException {
    run(program("rabbitmqctl"), "eval", expression);
    if (processes.pop().waitFor() != 0) {
      throw new AssertionError("rabbitmqctl has failed: see " + home.resolve("processes.log"));
    }
  }

  /** Returns the processor time that the broker has used. */
  Duration processorTime() {
    ProcessHandle server = processes.element().toHandle();
    return Stream.concat(Stream.of(server), server.descendants())
        .flatMap(process -> process.info().totalCpuDuration().stream())
        .reduce(Duration.ZERO, Duration::plus);
  }

  /** Ends the broker with SIGKILL, and starts it with the same data and ports. */
  void killAndRestart() throws IOException, InterruptedException {
    // RabbitMQ writes the name of a new quorum queue up to a second late. A kill before that loses
    // the queue's messages, and can leave it without a leader (rabbitmq-server, issue 15725).
    evaluate("[ok = dets:sync(Table) || Table <- dets:all()].");
    kill(processes.pop());
    runServer();
  }

  private static void kill(Process server) {
    List<ProcessHandle> all =
        Stream.concat(Stream.of(server.toHandle()), server.descendants()).toList();
    all.forEach(ProcessHandle::destroyForcibly);
    server.onExit().join();
    // An orphan that nobody reaps still counts as alive, but it has no command any more.
    Await.until(
        "RabbitMQ has ended",
        Duration.ofSeconds(60),
        () -> all.stream().allMatch(process -> process.info().command().isEmpty()));
  }

  private void run(String... command) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(Machine.inOwnSession(List.of(command)))
            .directory(home.toFile())
            .redirectErrorStream(true)
            .redirectOutput(
                ProcessBuilder.Redirect.appendTo(home.resolve("processes.log").toFile()));
    builder
        .environment()
        .putAll(
            Map.ofEntries(
                Map.entry("HOME", cookieHome.toString()),
                Map.entry("RABBITMQ_CONF_ENV_FILE", home.resolve("none").toString()),
                Map.entry("RABBITMQ_CONFIG_FILE", home.resolve("rabbitmq.conf").toString()),
                Map.entry("RABBITMQ_ENABLED_PLUGINS_FILE", home.resolve("plugins").toString()),
                Map.entry("RABBITMQ_MNESIA_BASE", home.resolve("data").toString()),
                Map.entry("RABBITMQ_LOG_BASE", home.resolve("log").toString()),
                Map.entry("RABBITMQ_NODENAME", name),
                Map.entry("RABBITMQ_DIST_PORT", Integer.toString(distributionPort)),
                // Idle schedulers would spin, and take the processors from other tests.
                Map.entry("ERL_FLAGS", "+sbwt none +sbwtdcpu none +sbwtdio none"),
                Map.entry(
                    "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS",
                    // A sweep would drop the counts of closed channels before the API has them.
                    "-start_epmd false -rabbit core_metrics_gc_interval 86400000"),
                Map.entry("ERL_EPMD_ADDRESS", "127.0.0.1"),
                Map.entry("ERL_EPMD_PORT", Integer.toString(epmdPort))));
    if (source.isRelease3()) {
      builder.environment().put("PATH", programs(source) + ":" + System.getenv("PATH"));
    }
    processes.push(builder.start());
  }

  /** RabbitMQ starts its HTTP API with the plugins, and opens its port for AMQP last. */
  private boolean isServing() throws InterruptedException {
    if (!processes.element().isAlive()) {
      throw new AssertionError("RabbitMQ has ended: see " + home.resolve("processes.log"));
    }
    try {
      return client
              .send(
                  HttpRequest.newBuilder(
                          api().resolve("/api/health/checks/port-listener/" + amqpPort))
                      .header("Authorization", LOGIN)
                      .build(),
                  HttpResponse.BodyHandlers.discarding())
              .statusCode()
          == 200;
    } catch (IOException e) {
      return false;
    }
  }

  /** The address of its HTTP API. */
  public URI api() {
    return URI.create("http://127.0.0.1:" + httpPort);
  }

  @Override
  public void close() {
    for (Process process = processes.poll(); process != null; process = processes.poll()) {
      kill(process); // An orderly stop takes seconds, and nobody reads the data again.
    }
  }
}
