package io.quorate.admin.definitions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.quorate.admin.definitions.Definitions.Options;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.RetryCounts;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.rights.PasswordHash;
import io.quorate.raftqueue.api.rights.Permissions;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DefinitionsTest {

  private static final Options APPLY = new Options(null, false, false);
  private static final Options PLAN = new Options(null, true, false);

  private final CatalogBroker cluster = new CatalogBroker();
  private final Definitions definitions =
      new Definitions(cluster.broker, AcceptingBridges.INSTANCE, Runnable::run);

  /** An export of a running RabbitMQ. */
  private static String file(String name) {
    try (var in = DefinitionsTest.class.getResourceAsStream("/definitions/" + name + ".json")) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private ImportReport read(String file, Options options) {
    return definitions.importFrom(new StringReader(file), options).join();
  }

  private String write(@Nullable String vhost) throws IOException {
    StringWriter out = new StringWriter();
    definitions.exportTo(vhost, out);
    return out.toString();
  }

  private static String counts(ImportReport report) {
    return report.counts().entrySet().stream()
        .map(
            e ->
                "%s %d %d %d"
                    .formatted(
                        e.getKey(),
                        e.getValue().created(),
                        e.getValue().changed(),
                        e.getValue().unchanged()))
        .collect(Collectors.joining(", "));
  }

  @ParameterizedTest
  @ValueSource(strings = {"rabbitmq-3.10", "rabbitmq-4.2"})
  void anExportOfRabbitMqIsImportedUnchanged(String file) {
    ImportReport report = read(file(file), APPLY);
    assertThat(report.refused()).isEmpty();
    assertThat(report.isApplied()).isTrue();

    UserDefinition shop = cluster.catalog.user("shop");
    assertThat(shop.password().matches("shop")).isTrue();
    assertThat(shop.tags()).containsExactlyInAnyOrder("monitoring", "impersonator");
    assertThat(shop.limits()).isEqualTo(Map.of("max-connections", 50L));
    Permissions permissions = shop.permissions().get("shop");
    assertThat(permissions.configure()).hasToString("^orders");
    assertThat(permissions.write()).hasToString("^(orders|amq\\.topic)");
    assertThat(permissions.topics())
        .isEqualTo(Map.of("amq.topic", new Permissions.TopicPermissions("^{username}\\.", ".*")));
    assertThat(cluster.catalog.user("certificate").password()).isNull();
    assertThat(cluster.catalog.vhost("shop").limits()).isEqualTo(Map.of("max-queues", 100L));

    assertThat(cluster.catalog.exchange("shop", "orders"))
        .isEqualTo(
            new ExchangeDefinition(
                "shop",
                "orders",
                "topic",
                true,
                false,
                false,
                Map.of("alternate-exchange", "unrouted")));
    QueueDefinition events = cluster.catalog.queue("/", "events.all");
    assertThat(events.arguments())
        .containsEntry("x-max-priority", 10L)
        .containsEntry("x-single-active-consumer", true);
    assertThat(cluster.catalog.queue("/", "with \"quotes\" ä/b").autoDelete()).isTrue();
    assertThat(cluster.catalog.bindings("/"))
        .contains(
            new BindingDefinition(
                "/",
                "events",
                true,
                "events.all",
                "",
                Map.of(
                    "x-match", "any", "type", "audit", "level", 3L, "urgent", true, "ratio", 0.5)));
    assertThat(cluster.catalog.bindings("shop")).hasSize(5);
    assertThat(cluster.catalog.policies())
        .contains(
            new PolicyDefinition(
                "shop", "limits", true, ".*", "queues", 0, Map.of("max-length", 5_000_000L)));
    assertThat(cluster.catalog.parameters())
        .map(Object::toString)
        .containsExactlyInAnyOrder(
            "shovel 'move' in vhost '/'", "federation-upstream 'other' in vhost '/'");
    assertThat(report.warnings()).noneMatch(text -> text.matches(".*(shovel|federat).*"));
  }

  private static String withQuorumPolicy(String writer) {
    return ("{%s'policies':[{'vhost':'/','name':'p','pattern':'.*','definition':{'delivery-limit':5,'message-ttl':9,'alternate-exchange':'x'}}]}")
        .formatted(writer)
        .replace('\'', '"');
  }

  @Test
  void aPolicyOfRabbitMqSparesTheQueuesThatItSparedThere() {
    String file = withQuorumPolicy("'rabbit_version':'4.2.4',");

    assertThat(read(file, APPLY).warnings()).anyMatch(text -> text.contains("'quorum_queues'"));
    assertThat(cluster.catalog.policies())
        .map(policy -> policy.name() + ": " + policy.appliesTo())
        .containsExactlyInAnyOrder("p: quorum_queues", "p (exchanges): exchanges");
    assertThat(counts(read(file, APPLY))).contains("policies 0 0 2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "'rabbit_version':'4.2.4','product_name':'Quorate',"})
  void aPolicyOfAnotherFileAndAStoredOneKeepTheirQueues(String writer) {
    read(withQuorumPolicy(writer), APPLY);
    read(withQuorumPolicy("'rabbit_version':'4.2.4',"), APPLY);

    assertThat(cluster.catalog.policies()).map(PolicyDefinition::appliesTo).containsExactly("all");
  }

  @Test
  void propertiesOfVirtualHostsAreKept() {
    read(file("rabbitmq-4.2"), APPLY);
    assertThat(cluster.catalog.vhost("shop").withId(0).withRevision(0))
        .isEqualTo(
            new VhostDefinition(
                "shop",
                Map.of("max-queues", 100L),
                "Orders and payments",
                List.of("production", "eu"),
                "quorum",
                0));
  }

  /** Without it another policy would begin to apply. */
  @Test
  void aPolicyForMirrorsKeepsItsPlace() {
    ImportReport report = read(file("rabbitmq-3.10"), APPLY);
    assertThat(report.warnings())
        .anyMatch(
            text -> text.startsWith("policy 'ha-all' in vhost '/': ha-mode, ha-sync-mode have"));
    assertThat(cluster.catalog.policy(cluster.catalog.queue("/", "events.all"), false).name())
        .isEqualTo("ha-all");
  }

  @ParameterizedTest
  @ValueSource(strings = {"rabbitmq-3.10", "rabbitmq-4.2"})
  void anExportIsImportedWithoutAChange(String file) throws Exception {
    read(file(file), APPLY);
    cluster
        .change(
            new CatalogChange.PutUser(
                new UserDefinition(
                    "chosen",
                    PasswordHash.ofChosen("very-secret"),
                    Set.of(),
                    Map.of(),
                    Map.of(),
                    UserDefinition.NEW)))
        .join();
    String exported = write(null);
    cluster.requests = 0;
    ImportReport again = read(exported, APPLY);
    assertThat(again.warnings()).allMatch(text -> text.contains("have no effect"));
    assertThat(counts(again)).doesNotContainPattern(" [1-9]\\d* \\d+ \\d+| \\d+ [1-9]\\d* \\d+");
    assertThat(cluster.requests).isZero();

    CatalogBroker other = new CatalogBroker();
    new Definitions(other.broker, AcceptingBridges.INSTANCE, Runnable::run)
        .importFrom(new StringReader(exported), APPLY)
        .join();
    StringWriter copy = new StringWriter();
    new Definitions(other.broker, AcceptingBridges.INSTANCE, Runnable::run).exportTo(null, copy);
    assertThat(JsonParser.parseString(copy.toString())).isEqualTo(JsonParser.parseString(exported));
  }

  /** What a running RabbitMQ needs beside, {@code RabbitMqDefinitionsIT} shows. */
  @Test
  void anExportHasTheSectionsOfRabbitMq() throws Exception {
    read(file("rabbitmq-4.2"), APPLY);
    JsonObject ours = JsonParser.parseString(write(null)).getAsJsonObject();
    JsonObject theirs = JsonParser.parseString(file("rabbitmq-4.2")).getAsJsonObject();
    for (String section : theirs.keySet()) {
      if (theirs.get(section).isJsonArray() && !theirs.getAsJsonArray(section).isEmpty()) {
        assertThat(ours.get(section).isJsonArray()).as(section).isTrue();
      }
      if (Set.of("users", "permissions", "queues", "exchanges", "bindings").contains(section)) {
        assertThat(ours.getAsJsonArray(section)).hasSameSizeAs(theirs.getAsJsonArray(section));
        assertThat(ours.getAsJsonArray(section).get(0).getAsJsonObject().keySet())
            .containsAll(theirs.getAsJsonArray(section).get(0).getAsJsonObject().keySet());
      }
    }
  }

  @Test
  void aPlanChangesNothing() {
    ImportReport plan = read(file("rabbitmq-4.2"), PLAN);
    assertThat(plan.isApplied()).isFalse();
    assertThat(counts(plan))
        .isEqualTo(
            "vhosts 1 1 0, policies 4 0 0, exchanges 5 0 0, queues 5 0 0, bindings 7 0"
                + " 0, users 3 0 0, parameters 2 0 0");
    assertThat(plan.changed()).containsExactly("vhost '/'");
    assertThat(cluster.requests).isZero();
    assertThat(cluster.catalog.queues()).isEmpty();
  }

  private static final String WITH_UNKNOWN_TYPES =
      """
      {"queues": [
        {"vhost": "/", "name": "log", "durable": true, "arguments": {"x-queue-type": "ring"}},
        {"vhost": "/", "name": "jobs", "durable": true, "type": "quorum"},
        {"vhost": "/", "name": 5}],
       "exchanges": [{"vhost": "/", "name": "recent", "type": "x-recent-history"}],
       "bindings": [{"vhost": "/", "source": "amq.topic", "destination": "amq.gen-x", "routing_key": "k"}]}
      """;

  @Test
  void everythingRefusedIsReportedAndNothingChanges() {
    ImportReport report = read(WITH_UNKNOWN_TYPES, APPLY);
    assertThat(report.isApplied()).isFalse();
    assertThat(report.refused())
        .containsExactly(
            "queues[2]: invalid 'name': expected a text, got 5 (line 4)",
            "exchange 'recent' in vhost '/': unknown exchange type 'x-recent-history' (line 5)",
            "invalid arg 'x-queue-type' for queue 'log' in vhost '/': received the value 'ring'"
                + " of type 'longstr', expected 'classic', 'quorum' or 'stream' (line 2)");
    assertThat(cluster.requests).isZero();
  }

  @Test
  void theRestIsImportedOnRequest() {
    ImportReport report = read(WITH_UNKNOWN_TYPES, new Options(null, false, true));
    assertThat(report.isApplied()).isTrue();
    assertThat(report.refused()).hasSize(3);
    assertThat(report.warnings())
        .containsExactly(
            "binding of queue 'amq.gen-x' to exchange 'amq.topic' in vhost '/': no queue"
                + " 'amq.gen-x' in vhost '/'; it is left out");
    assertThat(cluster.catalog.queues()).extracting(QueueDefinition::name).containsExactly("jobs");
    assertThat(cluster.catalog.queue("/", "jobs").arguments())
        .isEqualTo(Map.of("x-queue-type", "quorum"));
  }

  @Test
  void existingQueuesStayAndUsersAreReplaced() {
    String file =
        """
        {"queues": [{"vhost": "/", "name": "q", "durable": true, "arguments": {"x-max-length": %d}}],
         "users": [{"name": "u", "password": "%s", "tags": "a, b"}],
         "permissions": [{"user": "u", "vhost": "/", "configure": "", "write": "", "read": ".*"}]}
        """;
    read(file.formatted(1, "first"), APPLY);
    assertThat(counts(read(file.formatted(1, "first"), PLAN)))
        .contains("users 0 0 1", "queues 0 0 1");
    ImportReport report = read(file.formatted(2, "second"), APPLY);
    assertThat(report.changed()).containsExactly("user 'u'");
    assertThat(report.omitted()).singleElement().asString().startsWith("the existing one stays: ");
    assertThat(cluster.catalog.queue("/", "q").arguments()).isEqualTo(Map.of("x-max-length", 1L));
    UserDefinition user = cluster.catalog.user("u");
    assertThat(user.password().matches("second")).isTrue();
    assertThat(user.tags()).containsExactlyInAnyOrder("a", "b");
    assertThat(user.permissions()).containsOnlyKeys("/");
  }

  /** RabbitMQ's format cannot show each hash, and says the same of a user without a password. */
  @Test
  void anEmptyHashKeepsThePasswordThatItStandsFor() {
    String user = "{\"users\": [{\"name\": \"%s\", %s \"tags\": \"\"}]}";
    read(user.formatted("chosen", "\"password\": \"very-secret\","), APPLY);
    String empty = "\"password_hash\": \"\",";
    ImportReport report = read(user.formatted("chosen", empty), APPLY);
    assertThat(counts(report)).endsWith("users 0 0 1");
    assertThat(report.warnings())
        .containsExactly(
            "user 'chosen' keeps its password: RabbitMQ has no such hash, so password_hash is"
                + " empty");
    assertThat(cluster.catalog.user("chosen").password().matches("very-secret")).isTrue();

    read(
        user.formatted("chosen", empty).replace("\"tags\": \"\"", "\"tags\": \"management\""),
        APPLY);
    assertThat(cluster.catalog.user("chosen").password().matches("very-secret")).isTrue();
    assertThat(cluster.catalog.user("chosen").tags()).containsExactly("management");

    read(user.formatted("chosen", ""), APPLY);
    assertThat(cluster.catalog.user("chosen").password()).as("without the key").isNull();
    read(user.formatted("other", empty), APPLY);
    assertThat(cluster.catalog.user("other").password()).isNull();
  }

  @Test
  void aSingleVirtualHostIsImportedUnderAnyName() throws Exception {
    String file = file("rabbitmq-4.2-shop");
    assertThatThrownBy(() -> read(file, APPLY))
        .hasRootCauseInstanceOf(RefusedException.class)
        .hasMessageContaining("the file is of a single virtual host");
    Options copy = new Options("copy", false, false);
    assertThatThrownBy(() -> read(file, copy)).hasMessageContaining("no vhost 'copy'");
    cluster.change(new CatalogChange.PutVhost(new VhostDefinition("copy", Map.of()))).join();
    assertThat(read(file, copy).refused()).isEmpty();
    assertThat(cluster.catalog.queues()).hasSize(3).allMatch(q -> q.vhost().equals("copy"));
    assertThat(cluster.catalog.vhost("copy").limits()).containsOnlyKeys("max-queues");

    assertThat(write("copy")).doesNotContain("\"vhost\"", "\"users\"");
    assertThat(counts(read(write("copy"), new Options("copy", true, false))))
        .isEqualTo(
            "vhosts 0 0 1, policies 0 0 2, exchanges 0 0 3, queues 0 0 3, bindings 0 0"
                + " 5, users 0 0 0");
  }

  private static String ofRelease(String version, String vhosts) {
    return "{'rabbitmq_version': '%s', 'vhosts': [%s]}"
        .formatted(version, vhosts)
        .replace('\'', '"');
  }

  @ParameterizedTest
  @CsvSource({
    "3.13.7,ALL",
    "4.2.4,ALL",
    "4.3.0,FAILURES",
    "4.10.1+2.g3,FAILURES",
    "5.0.0,FAILURES",
    "main,ALL"
  })
  void aVirtualHostWithoutQueuesGetsTheRetryRuleOfItsRelease(String version, RetryCounts rule)
      throws Exception {
    ImportReport report = read(ofRelease(version, "{'name': '/'}, {'name': 'new'}"), APPLY);

    assertThat(cluster.catalog.vhosts())
        .extracting(VhostDefinition::retryCounts)
        .containsExactly(rule, rule);
    assertThat(report.warnings()).hasSize(rule == RetryCounts.ALL ? 0 : 2);
    CatalogBroker copy = new CatalogBroker();
    new Definitions(copy.broker, AcceptingBridges.INSTANCE, Runnable::run)
        .importFrom(new StringReader(write(null)), APPLY)
        .join();
    assertThat(copy.catalog.vhost("new").retryCounts()).isEqualTo(rule);
  }

  @Test
  void aVirtualHostWithQueuesKeepsItsRetryRuleUnlessTheFileNamesOne() {
    read(file("rabbitmq-4.2"), APPLY);
    String advice = "run 'quorate vhost set shop --retry-counts failures'";

    for (Options options : List.of(APPLY, new Options("shop", false, false))) {
      assertThat(read(ofRelease("4.3.5", "{'name': 'shop'}"), options).warnings())
          .singleElement()
          .asString()
          .contains(advice);
      assertThat(cluster.catalog.vhost("shop").retryCounts()).isEqualTo(RetryCounts.ALL);
    }

    read(ofRelease("4.2.0", "{'name': 'shop', 'retry_counts': 'failures'}"), APPLY);
    read(ofRelease("4.2.0", "{'name': 'shop'}"), APPLY);
    assertThat(cluster.catalog.vhost("shop").retryCounts()).isEqualTo(RetryCounts.FAILURES);
    assertThat(read(ofRelease("4.3.5", "{'name': 'shop', 'retry_counts': 'all'}"), PLAN).warnings())
        .singleElement()
        .asString()
        .contains("will leave their queues");
  }

  @Test
  void theRetryRuleWaitsForLevel5() {
    CatalogBroker earlier = new CatalogBroker(Release.LEVEL_4);
    Definitions upgrading =
        new Definitions(earlier.broker, AcceptingBridges.INSTANCE, Runnable::run);
    String named = ofRelease("4.3.5", "{'name': '/', 'retry_counts': 'failures'}");

    assertThat(upgrading.importFrom(new StringReader(named), APPLY).join().refused())
        .first()
        .asString()
        .contains("run 'quorate cluster upgrade'");
    ImportReport report =
        upgrading.importFrom(new StringReader(ofRelease("4.3.5", "{'name': 'new'}")), APPLY).join();
    assertThat(report.warnings()).singleElement().asString().contains("--retry-counts failures");
    assertThat(earlier.catalog.vhosts())
        .extracting(VhostDefinition::retryCounts)
        .containsExactly(RetryCounts.ALL, RetryCounts.ALL);
  }

  @Test
  void oneVirtualHostIsTakenFromAFileOfACluster() {
    cluster.change(new CatalogChange.PutVhost(new VhostDefinition("shop", Map.of()))).join();
    ImportReport report = read(file("rabbitmq-4.2"), new Options("shop", false, false));
    assertThat(report.warnings())
        .containsExactly("12 definitions of other virtual hosts are left out");
    assertThat(cluster.catalog.queues()).hasSize(3);
    assertThat(cluster.catalog.users()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "[]", "{\"queues\": [", "{} {}", "no JSON"})
  void otherFilesAreRefused(String file) {
    assertThatThrownBy(() -> read(file, APPLY))
        .hasRootCauseInstanceOf(RefusedException.class)
        .hasMessageContaining("this is no file with definitions: expected a JSON object");
  }

  @Test
  void tenThousandQueuesAreImportedAndAFailedImportIsContinued() {
    String queues =
        IntStream.range(0, 10_000)
            .mapToObj("{\"vhost\": \"/\", \"name\": \"q%d\", \"durable\": true}"::formatted)
            .collect(Collectors.joining(", ", "{\"queues\": [", "]}"));
    cluster.isLost = request -> request > 2_500;
    assertThatThrownBy(() -> read(queues, APPLY))
        .isInstanceOf(CompletionException.class)
        .hasMessageContaining(
            "the import stopped after about 2500 of 10000 changes, at queue 'q2500' in vhost '/':"
                + " no majority; import the file again");
    cluster.isLost = request -> false;
    assertThat(counts(read(queues, APPLY))).contains("queues 7500 0 2500");
    assertThat(cluster.catalog.queues()).hasSize(10_000);
  }

  @Test
  void longListsAreCut() {
    String queues =
        IntStream.range(0, 1_500)
            .mapToObj("{\"vhost\": \"v\", \"name\": \"q%d\"}"::formatted)
            .collect(Collectors.joining(", ", "{\"queues\": [", "]}"));
    assertThat(read(queues, APPLY).refused())
        .hasSize(1_001)
        .contains("queue 'q0' in vhost 'v': no vhost 'v'")
        .endsWith("and 500 more");
  }
}
