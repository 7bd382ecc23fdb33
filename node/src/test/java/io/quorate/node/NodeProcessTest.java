package io.quorate.node;

import static java.time.ZoneOffset.UTC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.quorate.admin.cli.Quorate;
import io.quorate.node.lifecycle.DataDirectory;
import io.quorate.node.lifecycle.ExitCode;
import io.quorate.raftqueue.system.FreePort;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.RandomAccessFile;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The output and the exit codes of the main class in its own process. */
@Tag("lifecycle")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD) // reads ignore interrupts
class NodeProcessTest {

  @TempDir Path directory;

  private final List<Process> processes = new ArrayList<>();

  @AfterEach
  void killProcesses() {
    processes.forEach(Process::destroyForcibly);
  }

  @Test
  void sigtermStopsCleanlyWithExitCodeZeroAndNoStackTrace() throws Exception {
    Process node = start("--data-dir", directory.toString(), "--raft-port", freePort());
    StringBuilder output = new StringBuilder();
    BufferedReader reader = node.inputReader(StandardCharsets.UTF_8);
    readUntil(reader, " is ready: ", output);

    Process second = start("--data-dir", directory.toString(), "--raft-port", freePort());
    assertThat(rest(second.inputReader())).contains("in use by process " + node.pid());
    assertThat(exitCode(second)).isEqualTo(ExitCode.DATA_DIRECTORY.number());

    node.toHandle().destroy(); // SIGTERM; Process.destroy would close the output too
    output.append(rest(reader));
    assertThat(exitCode(node)).isEqualTo(ExitCode.STOPPED.number());
    assertThat(output.toString())
        .contains("stopped: " + ExitCode.STOPPED.description())
        .doesNotContain("\tat ")
        .doesNotContain("WARN")
        .doesNotContain("ERROR");
  }

  @Test
  void aBackupThatCannotBeReadIsNotBlamedOnTheDataDirectory(@TempDir Path empty) throws Exception {
    Process node =
        start(
            "--data-dir",
            directory.toString(),
            "--raft-port",
            freePort(),
            "--cluster-restore",
            empty.toString());

    assertThat(rest(node.inputReader()))
        .contains("cannot restore the backup " + empty + ": no backup is there")
        .endsWith("stopped: exit code 4, because of the error above");
    assertThat(exitCode(node)).isEqualTo(ExitCode.DATA_DIRECTORY.number());
  }

  @Test
  void aStopThatTakesTooLongShowsWhatItWaitsFor() throws Exception {
    String amqpPort = freePort();
    Process node =
        start(
            "--data-dir",
            directory.toString(),
            "--raft-port",
            freePort(),
            "--amqp-port",
            amqpPort,
            "--amqp-close-timeout",
            "1m",
            "--stop-timeout",
            "5s");
    BufferedReader reader = node.inputReader(StandardCharsets.UTF_8);
    readUntil(reader, " is ready: ", new StringBuilder());
    Channel channel = connect(amqpPort, "guest", "guest").createChannel();
    CompletableFuture<Void> isStuck = new CompletableFuture<>();
    channel.addReturnListener( // on the thread that would answer connection.close
        returned -> {
          isStuck.complete(null);
          node.onExit().join();
        });
    channel.basicPublish("", "nowhere", true, null, new byte[0]);
    isStuck.get();

    node.toHandle().destroy();

    assertThat(rest(reader)).contains("within stop.timeout", "FrontendServer.close");
    assertThat(exitCode(node)).isEqualTo(ExitCode.STOP_TIMEOUT.number());
  }

  @Test
  void sigtermWhileWaitingForTheClusterStopsCleanly() throws Exception {
    String nodes = "1@127.0.0.1:%s,2@127.0.0.1:%s".formatted(freePort(), freePort());
    Process node = start("--data-dir", directory.toString(), "--cluster-nodes", nodes);
    BufferedReader reader = node.inputReader(StandardCharsets.UTF_8);
    StringBuilder output = new StringBuilder();
    readUntil(reader, "waiting: ", output);

    node.toHandle().destroy();
    output.append(rest(reader));
    assertThat(exitCode(node)).isEqualTo(ExitCode.STOPPED.number());
    assertThat(output.toString()).contains("waits for the nodes [2]").doesNotContain("\tat ");
  }

  @Test
  void aNodeWithoutACollectorLoadsNothingOfOpenTelemetry() throws Exception {
    Path classes = directory.resolve("classes");
    Process node =
        start(
            List.of("env", "JDK_JAVA_OPTIONS=-Xlog:class+load:file=" + classes),
            "--data-dir",
            directory.resolve("data").toString(),
            "--raft-port",
            freePort());

    readUntil(node.inputReader(), " is ready: ", new StringBuilder());

    assertThat(Files.readAllLines(classes))
        .anyMatch(line -> line.contains("FrontendServer"))
        .noneMatch(line -> line.contains("io.opentelemetry."));
  }

  @Test
  void aClassPathWithRatisFirstStopsTheStart() throws Exception {
    URL ratis =
        Class.forName("org.apache.ratis.server.impl.ServerImplUtils")
            .getProtectionDomain()
            .getCodeSource()
            .getLocation();
    Process node =
        start(
            List.of(),
            Path.of(ratis.toURI()) + File.pathSeparator + System.getProperty("java.class.path"),
            List.of("--data-dir", directory.toString(), "--raft-port", freePort()));

    assertThat(rest(node.inputReader()))
        .contains("the class path has the wrong order", "Ratis's own SegmentedRaftLogOutputStream")
        .doesNotContain("\tat ");
    assertThat(exitCode(node)).isEqualTo(ExitCode.CONFIGURATION.number());
  }

  @Test
  void invalidSettingsHaveTheirExitCodeAndOneLineEach() throws Exception {
    Process node = start("--amqp-port", "x", "--log-level", "loud");
    String output = rest(node.inputReader());
    assertThat(exitCode(node)).isEqualTo(ExitCode.CONFIGURATION.number());
    assertThat(output.lines())
        .hasSize(3)
        .anyMatch(line -> line.contains("amqp.port = x: not a whole number"))
        .anyMatch(line -> line.contains("log.level = loud: not one of"))
        .anyMatch(line -> line.contains("--help-config"));
  }

  @Test
  void aLogOrAuditFileThatCannotBeWrittenEndsTheStart() throws Exception {
    Path file = Files.createFile(directory.resolve("no-directory")).resolve("file");
    for (String kind : List.of("log", "audit")) {
      Process node =
          start(
              "--data-dir",
              directory.resolve("data").toString(),
              "--" + kind + "-file",
              file.toString());
      assertThat(rest(node.inputReader()).lines())
          .singleElement()
          .asString()
          .contains(kind + ".file " + file + " cannot be written");
      assertThat(exitCode(node)).isEqualTo(ExitCode.CONFIGURATION.number());
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aLogFileOnAFullDiskIsReported() throws Exception {
    // Not a link to /dev/full: if the device is older than today, the log is rolled over and works.
    Path file = directory.resolve("full.log");
    try (RandomAccessFile log = new RandomAccessFile(file.toFile(), "rw")) {
      log.setLength(80 << 20);
    }
    Process node =
        start(
            List.of("sh", "-c", "ulimit -f 65536 && exec \"$@\"", "sh"),
            "--data-dir",
            directory.resolve("data").toString(),
            "--raft-port",
            freePort(),
            "--log-file",
            file.toString());
    StringBuilder output = new StringBuilder();
    readUntil(node.inputReader(), "log or audit events may be lost", output);
    assertThat(output).contains("full.log");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void moreClientsThanFileHandlesAreRefusedAndStorageGoesOn() throws Exception {
    List<String> ports = Stream.generate(NodeProcessTest::freePort).limit(4).toList();
    Process node =
        start(
            List.of("sh", "-c", "ulimit -n 1024 && exec \"$@\"", "sh"),
            "--data-dir",
            directory.toString(),
            "--raft-port",
            freePort(),
            "--amqp-port",
            ports.get(0),
            "--admin-port",
            ports.get(1),
            "--api-port",
            ports.get(2),
            "--http-port",
            ports.get(3));
    StringBuilder output = new StringBuilder();
    readUntil(node.inputReader(), " is ready: ", output);
    assertThat(output).contains("may open 1024 files", "amqp.max-connections = ");
    new Thread(new FutureTask<>(() -> rest(node.inputReader()))).start(); // or the log blocks
    List<Socket> crowd = new ArrayList<>();
    try (Connection connection = connect(ports.get(0), "guest", "guest")) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("events", true, false, false, Map.of("x-queue-type", "stream"));
      while (logsIn(ports.get(0), crowd)) {
        assertThat(crowd.size()).isLessThan(600);
      }
      assertThat(crowd.size()).isGreaterThan(30);
      for (int i = 0; i < 600; i++) {
        crowd.add(new Socket("127.0.0.1", Integer.parseInt(ports.get(1 + i % 3))));
      }
      NodeFixture.callApi(Integer.parseInt(ports.get(2)), "PUT", "vhosts/shop", "{}");

      channel.basicPublish("", "events", null, new byte[1]);

      NodeFixture.awaitAsserted(
          () -> {
            try (Stream<Path> files = Files.walk(directory.resolve("cluster/streams"))) {
              return assertThat(files).anyMatch(Files::isRegularFile);
            } catch (NoSuchFileException e) {
              throw new AssertionError("no segment is written yet", e);
            }
          });
      assertThat(Path.of("/proc/" + node.pid() + "/fd").toFile().list()).hasSizeLessThan(850);
      assertThat(channel.messageCount("events")).isEqualTo(1);
    } finally {
      for (Socket socket : crowd) {
        socket.close();
      }
    }
  }

  private static boolean logsIn(String port, List<Socket> crowd) throws IOException {
    Socket socket = new Socket("127.0.0.1", Integer.parseInt(port));
    crowd.add(socket);
    try {
      socket
          .getOutputStream()
          .write("CONNECT\nlogin:guest\npasscode:guest\n\n\0".getBytes(StandardCharsets.UTF_8));
      return socket.getInputStream().read() == 'C';
    } catch (SocketException reset) {
      return false;
    }
  }

  @Test
  void aPortInUseHasItsExitCodeAndOneLine() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      String port = Integer.toString(taken.getLocalPort());
      Process node =
          start("--data-dir", directory.toString(), "--raft-port", freePort(), "--http-port", port);
      String output = rest(node.inputReader());
      assertThat(exitCode(node)).isEqualTo(ExitCode.PORT.number());
      assertThat(output)
          .containsOnlyOnce("cannot listen on 127.0.0.1:" + port + " (http.port)")
          .doesNotContain("\tat ");
    }
  }

  @Test
  void aDirectoryOfALaterReleaseIsLeftAsItIs() throws Exception {
    Path level = directory.resolve("cluster/level");
    Files.createDirectories(level.getParent());
    Files.writeString(level, "99 9.0.0\n");
    Path membership = Files.writeString(level.resolveSibling("membership"), "level: 99\n");
    Files.writeString(directory.resolve(DataDirectory.IDENTITY_FILE), "");
    Process node = start("--data-dir", directory.toString(), "--raft-port", freePort());
    String output = rest(node.inputReader());
    assertThat(exitCode(node)).isEqualTo(ExitCode.RELEASE.number());
    assertThat(output)
        .contains("expected support of level 99")
        .contains("Start release 9.0.0")
        .doesNotContain("\tat ");
    try (Stream<Path> files = Files.list(level.getParent())) {
      assertThat(files).containsExactlyInAnyOrder(level, membership);
    }
  }

  @Test
  void helpExitsWithZero() throws Exception {
    Process help = start("--help-config");
    assertThat(rest(help.inputReader())).contains("amqp.port = 5672");
    assertThat(exitCode(help)).isZero();
  }

  @Test
  void namesOfClientsCannotForgeLinesOfTheLog() throws Exception {
    String amqpPort = freePort();
    Process node =
        start(
            "--data-dir", directory.toString(), "--raft-port", freePort(), "--amqp-port", amqpPort);
    BufferedReader reader = node.inputReader(StandardCharsets.UTF_8);
    StringBuilder output = new StringBuilder();
    readUntil(reader, " is ready: ", output);

    assertThatThrownBy(() -> connect(amqpPort, "eve\nFORGED\rFORGED\u001b[2K", "wrong"))
        .isInstanceOf(AuthenticationFailureException.class);
    readUntil(reader, "\"event\":\"login\"", output); // without audit.file it is in the log
    assertThat(output.toString())
        .contains("login of user 'eve\\u000aFORGED\\u000dFORGED\\u001b[2K' refused")
        .doesNotContain("\nFORGED", "\u001b");
  }

  @Test
  void theAuditFileHasRefusalsAndChangesButNoSecrets() throws Exception {
    Path audit = directory.resolve("audit.log");
    String amqpPort = freePort();
    String adminPort = freePort();
    String apiPort = freePort();
    Process node =
        start(
            "--data-dir",
            directory.resolve("data").toString(),
            "--raft-port",
            freePort(),
            "--amqp-port",
            amqpPort,
            "--admin-port",
            adminPort,
            "--api-port",
            apiPort,
            "--audit-file",
            audit.toString());
    readUntil(node.inputReader(StandardCharsets.UTF_8), " is ready: ", new StringBuilder());

    int api = Integer.parseInt(apiPort);
    NodeFixture.callApi(api, "PUT", "users/shop", "{\"password\":\"hunter-1\",\"tags\":\"\"}");
    Path password = Files.writeString(directory.resolve("password"), "hunter-2");
    StringWriter printed = new StringWriter();
    PrintWriter writer = new PrintWriter(printed);
    String[] add = {"user", "add", "billing", "--password-file", password.toString()};
    Quorate.run(
        add, writer, writer, Map.of(Quorate.ENVIRONMENT_VARIABLE, "127.0.0.1:" + adminPort));
    assertThatThrownBy(() -> connect(amqpPort, "shop", "hunter-1")).isInstanceOf(IOException.class);
    try (Connection connection = connect(amqpPort, "guest", "guest")) {
      assertThatThrownBy(
              () ->
                  connection.createChannel().queueDeclare("amq.reserved", true, false, false, null))
          .isInstanceOf(IOException.class);
    }
    assertThatThrownBy(() -> connect(amqpPort, "eve\"\n{", "hunter-3"))
        .isInstanceOf(AuthenticationFailureException.class);

    NodeFixture.awaitAsserted(
        () ->
            assertThat(Files.readAllLines(audit))
                .as("quorate has printed: %s", printed)
                .extracting(line -> JsonParser.parseString(line).getAsJsonObject())
                .extracting(
                    event -> text(event, "event"),
                    event -> text(event, "outcome"),
                    event -> text(event, "user"))
                .contains(
                    tuple("PUT /users/:user", "done", "guest"),
                    tuple("PutUser", "done", "guest"),
                    tuple("open", "refused", "shop"),
                    tuple("access", "refused", "guest"),
                    tuple("login", "refused", "eve\"\n{")));
    assertThat(Files.readString(audit))
        .contains("/api/users/shop", "billing", "127.0.0.1")
        .doesNotContain("hunter", "password");
  }

  private Process startReady(String arguments) throws Exception {
    Process node = start(("--data-dir " + directory.resolve("data") + " " + arguments).split(" "));
    readUntil(node.inputReader(StandardCharsets.UTF_8), " is ready: ", new StringBuilder());
    return node;
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void theAuditFileIsLeftToItsOperator() throws Exception {
    // Logback takes the day of its rotation from the time of the file.
    Path audit = Files.writeString(directory.resolve("audit.log"), "earlier\n");
    Files.setLastModifiedTime(audit, FileTime.from(Instant.now().minus(Duration.ofDays(2))));
    Path old =
        Files.createFile(
            directory.resolve("audit.log." + LocalDate.now(UTC).minusDays(100) + ".0"));
    int admin = FreePort.reserve();
    startReady(
        "--raft-port %s --admin-port %s --audit-file %s".formatted(freePort(), admin, audit));

    CommandCalls.run(admin, "queue declare first", true);
    NodeFixture.awaitAsserted(() -> assertThat(audit).content().contains("earlier", "first"));
    assertThat(old).exists();

    Files.write(audit, new byte[0]); // as copytruncate does
    CommandCalls.run(admin, "queue declare second", true);
    NodeFixture.awaitAsserted(() -> assertThat(audit).content().startsWith("{").contains("second"));

    Files.move(audit, directory.resolve("audit.log.1"));
    CommandCalls.run(admin, "queue declare third", true);
    NodeFixture.awaitAsserted(() -> assertThat(audit).content().contains("third"));
    assertThat(Files.getPosixFilePermissions(audit))
        .doesNotContain(PosixFilePermission.OTHERS_READ);
  }

  @Test
  void theStartNamesAnExposedSecretAndAnUnusedCache() throws Exception {
    Path settings = Files.writeString(directory.resolve("quorate.conf"), "default.password = a");
    for (Path open : List.of(directory, settings)) {
      Files.setPosixFilePermissions(open, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
    Process node =
        start(
            List.of("env", "JAVA_TOOL_OPTIONS=-Xshare:off -Dquorate.aot.cache=node.aot"),
            "--config",
            settings.toString(),
            "--data-dir",
            directory.resolve("data").toString(),
            "--raft-port",
            freePort());
    StringBuilder output = new StringBuilder();
    readUntil(node.inputReader(), "cannot use the AOT cache node.aot", output);
    assertThat(output).contains("all users of this machine can read " + settings);
  }

  @Test
  void theAuditLogOutlastsARotationAndAKill() throws Exception {
    Path audit = directory.resolve("audit.log");
    Path log = directory.resolve("node.log");
    int admin = Integer.parseInt(freePort());
    String amqp = freePort();
    String arguments =
        "--raft-port %s --amqp-port %s --admin-port %s --audit-file %s --log-file %s"
            .formatted(freePort(), amqp, admin, audit, log);
    Process node = startReady(arguments);
    Files.move(audit, directory.resolve("audit.log.1"));
    Files.move(log, directory.resolve("node.log.1"));
    Files.createFile(log);

    connect(amqp, "guest", "guest").close();
    CommandCalls.run(admin, "queue declare before", true);
    NodeFixture.awaitAsserted(
        () -> assertThat(CommandCalls.run(admin, "audit", true)).contains("before"));
    assertThat(audit).content().contains("before");
    assertThat(log).content().contains("opened: user 'guest'");
    node.destroyForcibly().waitFor();
    // The reservations of the first ports may have ended by now.
    int restarted = FreePort.reserve();
    startReady("--raft-port %s --admin-port %s".formatted(freePort(), restarted));
    CommandCalls.run(restarted, "queue declare after", true);

    NodeFixture.awaitAsserted(
        () ->
            assertThat(CommandCalls.run(restarted, "audit", true))
                .containsSubsequence("before", "after"));
  }

  @Test
  void aReportHasTheLogButNoPlantedSecret() throws Exception {
    int admin = Integer.parseInt(freePort());
    String amqp = freePort();
    String apiPort = freePort();
    Path settings =
        Files.writeString(
            directory.resolve("quorate.conf"),
            "otel.headers = key=hunter1\noauth.token-parameters = assertion=hunter2\noauth.metadata-url = https://u:hunter3@127.0.0.1/x?key=hunter4\n");
    startReady(
        "--raft-port %s --amqp-port %s --admin-port %s --api-port %s --config %s"
            .formatted(freePort(), amqp, admin, apiPort, settings));
    ApiCalls api = new ApiCalls("http://127.0.0.1:" + apiPort + "/api/", "guest:guest");
    String hash = ApiCalls.quickHash("hunter5");
    api.succeed("PUT", "users/ann", "{'password_hash':'%s','tags':''}".formatted(hash));
    api.succeed("PUT", "users/bob", "{'password':'hunter6','tags':''}");
    api.succeed("PUT", "global-parameters/vault", "{'value':{'token':'hunter7'}}");
    api.succeed(
        "PUT",
        "parameters/shovel/%2F/out",
        "{'value':{'src-uri':'amqp://','src-queue':'outgoing','dest-queue':'b','dest-uri':'amqp://ann:hunter8@127.0.0.1:"
            + amqp
            + "'}}");
    CommandCalls.run(admin, "queue declare orders", true);
    CommandCalls.run(admin, "message publish orders hunter9 --header token=hunter10", true);
    assertThatThrownBy(() -> connect(amqp, "eyJhbGciOiJIUzI1NiJ9.hunter11.x", "hunter12"))
        .isInstanceOf(AuthenticationFailureException.class);

    Map<String, String> report = ReportTest.collect(admin, directory.resolve("data"));

    assertThat(report.get("node-1/log.txt")).contains(" is ready: ", "refused");
    assertThat(report.get("definitions.json"))
        .contains("\"src-queue\": \"outgoing\"", "bob")
        .doesNotContain("salt");
    String key =
        Files.readString(directory.resolve("data").resolve(NodeAssembly.OPERATOR_KEY)).strip();
    report.forEach(
        (name, text) ->
            assertThat(text.lines())
                .as(name)
                .noneMatch(line -> Stream.of("hunter", hash, key).anyMatch(line::contains)));
  }

  private static String text(JsonObject event, String field) {
    return event.get(field).getAsString();
  }

  private static Connection connect(String port, String user, String password) throws Exception {
    ConnectionFactory factory = NodeFixture.factory(Integer.parseInt(port));
    factory.setUsername(user);
    factory.setPassword(password);
    return factory.newConnection();
  }

  /** Any free ports, unless the arguments name others. */
  private Process start(String... arguments) throws IOException {
    return start(List.of(), arguments);
  }

  private Process start(List<String> wrapper, String... arguments) throws IOException {
    return start(wrapper, System.getProperty("java.class.path"), List.of(arguments));
  }

  private Process start(List<String> wrapper, String classPath, List<String> arguments)
      throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classPath,
                QuorateNode.class.getName()));
    for (String port : List.of("--amqp-port", "--admin-port", "--api-port", "--http-port")) {
      command.addAll(List.of(port, "0"));
    }
    if (Runtime.version().feature() >= 24) { // as run-java.sh does, or the JVM prints warnings
      command.addAll(
          1,
          List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"));
    }
    command.addAll(0, wrapper);
    command.addAll(arguments);
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    processes.add(process);
    return process;
  }

  private static void readUntil(BufferedReader reader, String text, StringBuilder output)
      throws IOException {
    String line;
    while ((line = reader.readLine()) != null) {
      output.append(line).append('\n');
      if (line.contains(text)) {
        return;
      }
    }
    throw new AssertionError("the process ended before it said '" + text + "':\n" + output);
  }

  private static String rest(BufferedReader reader) {
    return String.join("\n", reader.lines().toList());
  }

  private static int exitCode(Process process) throws InterruptedException {
    assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    return process.exitValue();
  }

  private static String freePort() {
    return Integer.toString(FreePort.reserve());
  }
}
