package io.quorate.admin.definitions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What an import leaves out or changes does not change what the rest of the file means. */
class OmissionsTest {

  private static final String QUEUE = "'queues': [{'vhost': '/', 'name': 'orders'}]";
  private static final String LOW =
      "{'vhost': '/', 'name': 'low', 'pattern': '.*', 'definition': {'max-length': 1}}";

  private CatalogBroker cluster = new CatalogBroker();

  /**
   * @param sections with single quotes for double ones
   */
  private ImportReport read(String sections, boolean skipsRefused) {
    return new Definitions(cluster.broker, AcceptingBridges.INSTANCE, Runnable::run)
        .importFrom(
            new StringReader("{" + sections.replace('\'', '"') + "}"),
            new Definitions.Options(null, false, skipsRefused))
        .join();
  }

  private static String withHigherPolicy(String fields) {
    return QUEUE
        + ", 'policies': ["
        + LOW
        + ", {'vhost': '/', 'name': 'high', 'priority': 5, "
        + fields
        + "}]";
  }

  @Test
  void anExportThatLacksAnInternalExchangeSaysSoOnce() {
    String queue = "{'vhost': '/', 'name': '%s', 'arguments': {'x-dead-letter-exchange': '%s'}}";
    String queues =
        String.join(
            ", ",
            queue.formatted("a", "internal"),
            queue.formatted("b", "internal"),
            queue.formatted("c", "dead"),
            queue.formatted("d", ""));

    ImportReport report =
        read(
            "'rabbitmq_version': '4.2.9', 'queues': [%s], 'exchanges': [{'vhost': '/', 'name': 'dead', 'type': 'fanout'}]"
                .formatted(queues),
            false);

    assertThat(report.warnings())
        .singleElement()
        .asString()
        .contains("lacks exchange 'internal'", "x-dead-letter-exchange of queue 'a'");
  }

  @Test
  void aPolicyForFederationKeepsItsPlace() {
    String key = "federation-upstream-set";

    ImportReport report =
        read(
            withHigherPolicy("'pattern': '^orders$', 'definition': {'" + key + "': 'all'}"), false);

    assertThat(report.isApplied()).isTrue();
    assertThat(report.warnings()).isEmpty();
    assertThat(cluster.catalog.settings(cluster.catalog.queue("/", "orders")))
        .isEqualTo(QueueSettings.NONE);
  }

  @Test
  void aPolicyForStreamsLeavesQueuesToTheLowerOne() {
    String definition = "{'max-age': '7D', 'max-length-bytes': 9}";

    ImportReport report =
        read(withHigherPolicy("'pattern': '.*', 'definition': " + definition), false);

    assertThat(report.warnings()).isEmpty();
    QueueSettings settings = cluster.catalog.settings(cluster.catalog.queue("/", "orders"));
    assertThat(settings.maxBytes()).isEqualTo(QueueSettings.UNLIMITED);
    assertThat(settings).isNotEqualTo(QueueSettings.NONE);
  }

  @Test
  void aLowerPolicyNeverAppliesBeforeTheHigherOneIsThere() {
    read(QUEUE, false);
    int last = cluster.requests + 1;
    cluster.isLost = request -> request > last;

    assertThatThrownBy(
            () ->
                read(withHigherPolicy("'pattern': '.*', 'definition': {'ha-mode': 'all'}"), false))
        .hasMessageContaining("the import stopped");

    assertThat(cluster.catalog.policies())
        .extracting(PolicyDefinition::name)
        .containsExactly("high");
  }

  static Stream<String> filesWithANeededPart() {
    return Stream.of(
        withHigherPolicy("'pattern': '.*', 'definition': {'unknown': 1}"),
        withHigherPolicy("'pattern': '(', 'definition': {'max-length': 9}"),
        withHigherPolicy("'definition': {'max-length': 9}"),
        QUEUE + ", 'policies': {'name': 'high'}",
        QUEUE + ", 'vhosts': [{'name': '/', 'limits': {'max-other': 1}}]",
        QUEUE + ", 'parameters': [{'vhost': '/', 'component': 'vhost-limits', 'name': 'limits'}]",
        "'users': [{'name': 'u'}], 'topic_permissions': [{'user': 'u', 'vhost': '/', 'exchange': 'amq.topic', 'write': 'a'}]",
        "'exchanges': [{'vhost': '/', 'name': 'dead', 'type': 'x-other'}], 'queues': [{'vhost': '/', 'name': 'q', 'arguments': {'x-dead-letter-exchange': 'dead'}}]",
        "'exchanges': [{'vhost': '/', 'name': 'rest'}, {'vhost': '/', 'name': 'e', 'type': 'topic', 'arguments': {'alternate-exchange': 'rest'}}]");
  }

  @ParameterizedTest
  @MethodSource("filesWithANeededPart")
  void aRefusedPartThatTheRestNeedsIsNotSkipped(String file) {
    ImportReport report = read(file, true);

    assertThat(report.isApplied()).isFalse();
    assertThat(report.refused()).last().asString().contains("cannot be left out");
    assertThat(cluster.requests).isZero();
  }

  @Test
  void theLowestPolicyCanBeSkipped() {
    assertThat(
            read("'policies': [" + LOW + ", {'vhost': '/', 'name': 'z', 'pattern': '('}]", true)
                .isApplied())
        .isTrue();
  }

  @Test
  void aMisspeltBindingAndASectionOfAnotherTypeAreRefused() {
    assertThat(
            read(
                    QUEUE
                        + ", 'bindings': [{'vhost': '/', 'source': 'amq.topic', 'destination': 'order'}]",
                    false)
                .refused())
        .singleElement()
        .asString()
        .contains("no queue 'order'");
    assertThat(read("'queues': {'name': 'orders'}", false).refused())
        .singleElement()
        .asString()
        .startsWith("'queues' is not a list");
    assertThat(read("'polices': [" + LOW + "]", false).refused())
        .first()
        .isEqualTo("unknown field 'polices': did you mean 'policies'?");
  }

  /** {@code rabbitmqctl export_definitions} writes the bindings of exclusive queues. */
  @Test
  void anExportIsImportedWithoutTheBindingsThatLackAnEnd() {
    ImportReport report =
        read(
            QUEUE
                + ", 'bindings': [{'vhost': '/', 'source': 'amq.topic', 'destination': 'exclusive'},"
                + " {'vhost': '/', 'source': 'internal', 'destination': 'orders'},"
                + " {'vhost': '/', 'source': 'amq.topic', 'destination': 'orders'}],"
                + " 'rabbit_version': '4.2.4'",
            false);

    assertThat(report.isApplied()).isTrue();
    assertThat(report.warnings()).hasSize(2).allMatch(text -> text.endsWith("it is left out"));
    assertThat(cluster.catalog.bindings("/")).hasSize(1);
  }

  @Test
  void aClassicQueueStaysClassicWhereQuorumIsTheDefault() {
    read(
        "'queues': [{'vhost': 'v', 'name': 'a', 'type': 'classic'}, {'vhost': 'v', 'name': 'b', 'arguments': {'x-queue-type': 'undefined', 'x-max-in-memory-length': 0}}],"
            + " 'vhosts': [{'name': 'v', 'default_queue_type': 'quorum'}]",
        false);

    assertThat(cluster.catalog.queues())
        .extracting(QueueDefinition::type)
        .containsExactly("classic", "quorum");
  }

  @Test
  void protectionAndTopicPermissionsSurviveAnExport() throws IOException {
    read(
        "'vhosts': [{'name': 'v', 'metadata': {'protected_from_deletion': true}}], 'users': [{'name': 'u'}],"
            + " 'topic_permissions': [{'user': 'u', 'vhost': 'v', 'exchange': 'amq.topic', 'write': 'a', 'read': 'b'}]",
        false);
    StringWriter file = new StringWriter();
    new Definitions(cluster.broker, AcceptingBridges.INSTANCE, Runnable::run).exportTo(null, file);
    cluster = new CatalogBroker();

    read(file.toString().substring(1, file.toString().length() - 1), false);

    assertThat(cluster.catalog.user("u").permissions()).isEmpty();
    read(
        "'permissions': [{'user': 'u', 'vhost': 'v', 'configure': '', 'write': '.*', 'read': ''}]",
        false);
    assertThat(cluster.catalog.user("u").permissions().get("v").topics())
        .containsOnlyKeys("amq.topic");
    assertThatThrownBy(() -> cluster.change(new CatalogChange.DeleteVhost("v")).join())
        .hasMessageContaining("is protected from deletion")
        .matches(failure -> RefusedException.is(failure, RefusedException.Reason.PROTECTED));
  }

  @Test
  void rightsCanBeTakenAwayBesideTopicPermissions() {
    read(
        "'users': [{'name': 'u'}], 'permissions': [{'user': 'u', 'vhost': '/', 'configure': '', 'write': '', 'read': ''}],"
            + " 'topic_permissions': [{'user': 'u', 'vhost': '/', 'exchange': 'amq.topic', 'write': 'a', 'read': 'b'}]",
        false);
    CatalogChanges changes = new CatalogChanges(cluster.broker, Runnable::run);

    changes.changeUser("u", user -> user.withPermissions("/", null), false).join();

    assertThat(cluster.catalog.user("u").permissions()).isEmpty();
  }

  @Test
  void aUserKeepsItsTagsAndAHashMayEndWithALineBreak() {
    read("'users': [{'name': 'u', 'tags': 'management'}]", false);

    read(
        "'users': [{'name': 'u', 'password_hash': 'c2FsdGnY4LsngUqZlufTSymP5j6WXHMEX4lb2GKVRSTDbO+5\\n'}]",
        false);

    assertThat(cluster.catalog.user("u").tags()).containsExactly("management");
    assertThat(cluster.catalog.user("u").password().matches("apple tree")).isTrue();
  }

  @Test
  void internalQueuesOfAnEarlierExportAreLeftOut() {
    ImportReport report =
        read(
            "'queues': [{'vhost': '/', 'name': 'mqtt.retained', 'arguments': {'x-last-value': true}}],"
                + " 'exchanges': [{'vhost': '/', 'name': 'mqtt.retained', 'type': 'fanout', 'internal': true}],"
                + " 'bindings': [{'vhost': '/', 'source': 'mqtt.retained', 'destination': 'mqtt.retained'}]",
            false);

    assertThat(report.isApplied()).isTrue();
    assertThat(report.warnings()).hasSize(3);
    assertThat(cluster.requests).isZero();
  }

  @Test
  void aFileIsDecodedExactlyOrRefused() {
    assertThat(DefinitionsText.decode("\uFEFF{ä}".getBytes(StandardCharsets.UTF_16LE)))
        .isEqualTo("{ä}");
    assertThatThrownBy(() -> DefinitionsText.decode("{ä}".getBytes(StandardCharsets.ISO_8859_1)))
        .hasMessageStartingWith("line 1: the text is not UTF-8");
    assertThatThrownBy(() -> DefinitionsText.decode(new byte[] {0, '{', (byte) 0xDC, 0, 0, '}'}))
        .hasMessageStartingWith("line 1: the text is not UTF-16BE");
    assertThatThrownBy(() -> read("'queues': [{'vhost': '/', 'name': 'q'},]", false))
        .hasMessageContaining("line 1, column")
        .hasMessageContaining("a comma before a closing bracket")
        .hasMessageNotContaining("setStrictness");
  }
}
