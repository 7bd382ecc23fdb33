package io.quorate.admin;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.gson.JsonParser;
import io.quorate.admin.cli.Quorate;
import io.quorate.admin.cli.text.Terminal;
import io.quorate.admin.definitions.AcceptingBridges;
import io.quorate.admin.definitions.CatalogBroker;
import io.quorate.admin.grpc.AdminServer;
import io.quorate.admin.service.AdminSettings;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** {@code quorate definitions}, with a catalog and an admin server. */
@Tag("commands")
class DefinitionsCommandTest {

  private static final Path EXPORT = Path.of("../src/test/resources/definitions/rabbitmq-4.2.json");

  @TempDir Path directory;
  private final CatalogBroker cluster = new CatalogBroker();
  private Services services;
  private AdminServer server;

  @BeforeEach
  void start() throws Exception {
    Path key = Files.writeString(directory.resolve("operator.key"), "secret");
    services =
        Services.create(
            TestCluster.ANY_PORT.with(AdminSettings.DEFINITIONS_BYTES, 100_000L),
            cluster.broker,
            new InMemoryCluster().status(1),
            TestCluster.NO_MESSAGES,
            AcceptingBridges.INSTANCE,
            OperatorKey.read(key),
            () -> true);
    server = AdminServer.start("127.0.0.1", null, services);
  }

  @AfterEach
  void stop() {
    server.close();
    services.close();
  }

  private TestCluster.Result quorate(String... args) {
    return quorate(Terminal.NONE, args);
  }

  private TestCluster.Result quorate(Terminal terminal, String... args) {
    return TestCluster.run(
        terminal,
        Map.of(
            Quorate.ENVIRONMENT_VARIABLE,
            "127.0.0.1:" + server.port(),
            "QUORATE_KEY",
            directory.resolve("operator.key").toString()),
        args);
  }

  /** A user who does something else before the answer yes. */
  private record SlowUser(Runnable meanwhile) implements Terminal {
    @Override
    public boolean isPresent() {
      return true;
    }

    @Override
    public Size size() {
      return Size.UNKNOWN;
    }

    @Override
    public String ask(String question, boolean isSecret) {
      meanwhile.run();
      return "y";
    }
  }

  /** A file with a queue, and a binding to it for each key. */
  private String withBindings(String... keys) throws Exception {
    String binding =
        "{'vhost': '/', 'source': 'amq.topic', 'destination': 'q', 'routing_key': '%s'}";
    String text =
        "{'vhosts': [{'name': '/'}], 'queues': [{'vhost': '/', 'name': 'q'}], 'bindings': %s}"
            .formatted(Stream.of(keys).map(binding::formatted).toList());
    return Files.writeString(Files.createTempFile(directory, "", ".json"), text.replace('\'', '"'))
        .toString();
  }

  @Test
  void whatIsDeclaredWhileTheQuestionWaitsIsNotRemoved() throws Exception {
    quorate("definitions", "apply", withBindings("old"));
    String further = withBindings("unseen");
    String[] prune = {"definitions", "apply", withBindings(), "--prune"};

    TestCluster.Result refused =
        quorate(new SlowUser(() -> quorate("definitions", "apply", further)), prune);

    assertThat(refused.code()).isEqualTo(1);
    assertThat(refused.out()).contains("no longer those that were confirmed");
    assertThat(cluster.catalog.bindings("/")).hasSize(2);
    assertThat(quorate(new SlowUser(() -> {}), prune).out()).contains("2 removed.");
    assertThat(cluster.catalog.bindings("/")).isEmpty();
  }

  @Test
  void aFileThatBecomesThePatternIsNamed() {
    assertThat(quorate("definitions", "apply", "--plan", "--prune", "v1.json").err())
        .contains("--prune has taken 'v1.json' as its PATTERN, so write FILE before --prune");
    assertThat(quorate("definitions", "apply", "--prune").err())
        .contains("'FILE'")
        .doesNotContain("has taken");
  }

  @Test
  void aNodeThatEndsDuringAnApplyLeavesItIncomplete() throws Exception {
    cluster.isLost =
        request -> {
          server.close();
          return true;
        };

    assertThat(quorate("definitions", "apply", withBindings()).err())
        .contains("the apply may be incomplete; repeat the command")
        .doesNotContain("--ca", "--endpoint");
    assertThat(quorate("definitions", "apply", withBindings()).err())
        .contains("no node replied")
        .doesNotContain("incomplete");
  }

  @Test
  void anInterruptedPruneLeavesItsUndoInTheOutputAndInTheLog() throws Exception {
    quorate("definitions", "apply", withBindings("a", "b"));
    int second = cluster.requests + 2;
    cluster.isLost = request -> request >= second;
    Logger logger = (Logger) LoggerFactory.getLogger("io.quorate.admin.definitions.StepSender");
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.setLevel(Level.INFO);
    logger.addAppender(log);

    TestCluster.Result cut = quorate("definitions", "apply", withBindings(), "--prune");
    logger.detachAppender(log);
    logger.setLevel(null);

    assertThat(cut.code()).isEqualTo(1);
    assertThat(cluster.catalog.bindings("/")).hasSize(1);
    assertThat(cut.err())
        .contains("  quorate binding add amq.topic q a\n", "  quorate binding add amq.topic q b\n")
        .contains("the apply stopped");
    assertThat(log.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .contains(
            "definitions: removing binding of queue 'q' to exchange 'amq.topic' in vhost '/': {\"routing_key\":\"a\"}");
  }

  @Test
  void aFileIsPlannedImportedAndExported() throws Exception {
    TestCluster.Result plan = quorate("definitions", "import", EXPORT.toString(), "--plan");
    assertThat(plan.err()).isEmpty();
    assertThat(plan.code()).isZero();
    assertThat(plan.out())
        .contains("+ queue 'events.all' in vhost '/'\n", "    arguments.x-max-priority: 10\n")
        .containsPattern("queues +5 +0 +0")
        .contains("Changed:\n- vhost '/'\n")
        .containsPattern("parameters +2 +0 +0")
        .endsWith("Nothing has changed: this is only a plan.\n");
    assertThat(cluster.catalog.queues()).isEmpty();

    assertThat(quorate("definitions", "import", EXPORT.toString()).out())
        .doesNotContain("Nothing has changed")
        .endsWith("Imported.\n");
    assertThat(cluster.catalog.queues()).hasSize(5);

    Path file = directory.resolve("export.json");
    Files.writeString(file, "old");
    assertThat(quorate("definitions", "export", file.toString()).code()).isZero();
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    assertThat(JsonParser.parseString(quorate("definitions", "export").out()))
        .isEqualTo(JsonParser.parseString(Files.readString(file)));
    assertThat(quorate("definitions", "export", "--vhost", "shop").out())
        .contains("single_virtual_host")
        .doesNotContain("events.all");
  }

  @Test
  void aRefusedFileIsExplainedAndCanBeImportedInPart() throws Exception {
    Path file = directory.resolve("file.json");
    Files.writeString(
        file,
        """
        {"queues": [{"vhost": "/", "name": "log", "type": "ring"}, {"vhost": "/", "name": "jobs"}]}
        """);
    TestCluster.Result refused = quorate("definitions", "import", file.toString());
    assertThat(refused.code()).isEqualTo(1);
    assertThat(refused.out()).contains("Refused:\n- invalid arg 'x-queue-type' for queue 'log'");
    assertThat(refused.err()).startsWith("quorate: nothing was imported");
    assertThat(cluster.catalog.queues()).isEmpty();
    TestCluster.Result part =
        quorate("definitions", "import", file.toString(), "--skip-refused", "--output", "json");
    assertThat(part.code()).isZero();
    assertThat(part.out()).contains("\"applied\": true");
    assertThat(cluster.catalog.queues()).hasSize(1);
  }

  @Test
  void otherFilesAreRefused() throws Exception {
    Path large = directory.resolve("large.json");
    Files.writeString(large, "{\"queues\": [" + " ".repeat(3_000_000) + "]}");
    assertThat(quorate("definitions", "import", large.toString()).err())
        .contains("the file is too large: expected at most 100000 bytes");
    assertThat(quorate("definitions", "import", "/etc/hostname").err())
        .contains("this is no file with definitions: expected a JSON object");
    assertThat(quorate("definitions", "import", "missing.json").err())
        .contains("cannot read the definitions");
    assertThat(quorate("definitions", "import", EXPORT.toString(), "--vhost", "none").err())
        .contains("no vhost 'none'");
    assertThat(quorate("definitions", "export", "--vhost", "none").err())
        .contains("no vhost 'none'");
    assertThat(quorate("definitions", "import", EXPORT.toString()).code()).isZero();
  }

  @Test
  void aReservedQueueNameIsRefusedAsInAmqp() {
    assertThat(quorate("queue", "declare", "amq.mine").err())
        .isEqualToIgnoringNewLines(
            "quorate: queue name 'amq.mine' contains reserved prefix 'amq.*'");
    assertThat(quorate("queue", "declare", "mine").code()).isZero();
    assertThat(cluster.catalog.queues()).extracting(QueueDefinition::name).containsExactly("mine");
  }
}
