package io.quorate.admin.definitions;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.definitions.Definitions.Options;
import io.quorate.admin.definitions.ImportReport.Counts;
import io.quorate.raftqueue.api.cluster.Release;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An import understands what people and templates write, or says that it does not. */
class TypedFilesTest {

  private static final Options APPLY = new Options(null, false, false);

  private final CatalogBroker cluster = new CatalogBroker();

  private static Definitions of(CatalogBroker cluster) {
    return new Definitions(cluster.broker, AcceptingBridges.INSTANCE, Runnable::run);
  }

  private static ImportReport read(CatalogBroker cluster, String file, Options options) {
    return of(cluster).importFrom(new StringReader(file), options).join();
  }

  /** The sections begin in line 2. */
  private static String file(String sections) {
    return "{\n%s}".formatted(sections).replace('\'', '"');
  }

  private ImportReport read(String sections) {
    return read(cluster, file(sections), APPLY);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'policies': [{'vhost': '/', 'name': 'p', 'pattern': '', 'apply_to': 'queues'}] | apply_to | apply-to
          'bindings': [{'vhost': '/', 'routing-key': 'k'}] | routing-key | routing_key
          'queues': [{'vhost': '/', 'name': 'q', 'args': {}}] | args | arguments
          'queues': [{'Vhost': '/', 'name': 'q'}] | Vhost | vhost
          'exchanges': [{'vhost': '/', 'name': 'x', 'type': 'topic', 'autoDelete': true}] | autoDelete | auto_delete
          'users': [{'name': 'u', 'tag': 'management'}] | tag | tags
          'vhosts': [{'name': 'v', 'limit': {}}] | limit | limits
          'vhosts': [{'name': 'v', 'metadata': {'default-queue-type': 'quorum'}}] | default-queue-type | default_queue_type
          'permissions': [{'config': '.*'}] | config | configure
          'topic_permissions': [{'exchanges': 'x'}] | exchanges | exchange
          'global_parameters': [{'name': 'g', 'values': 1}] | values | value
          'parameters': [{'vhost': '/', 'pause': true}] | pause | paused
          'parameters': [{'vhost': '/', 'component': 'operator_policy', 'value': {'applyTo': 'all'}}] | applyTo | apply-to
          'policy': [] | policy | policies
          'Queues': [{'vhost': '/', 'name': 'q'}] | Queues | queues
          'topic-permissions': [] | topic-permissions | topic_permissions
          """)
  void aNearMissIsRefusedWithItsLineAndTheFieldThatWasMeant(
      String sections, String given, String meant) {
    ImportReport report = read(sections + ", 'rabbit_version': '4.2.4'");

    assertThat(report.isApplied()).isFalse();
    assertThat(report.refused().get(0))
        .endsWith("unknown field '%s': did you mean '%s'? (line 2)".formatted(given, meant));
  }

  @Test
  void anotherUnknownFieldGetsOneWarning() {
    ImportReport report =
        read(
            """
            'comment': 'ours',
            'vhosts': [{'name': '/', 'tracing': false}],
            'queues': [{'vhost': '/', 'name': 'a', 'node': 'n'}, {'vhost': '/', 'name': 'b', 'node': 'n'}]
            """);

    assertThat(report.isApplied()).isTrue();
    assertThat(report.warnings())
        .map(text -> text.replaceFirst(": expected .*]", ""))
        .containsExactly(
            "field 'comment' is left out (line 2)",
            "the field 'node' of queues has no effect (line 4)");
  }

  @ParameterizedTest
  @ValueSource(strings = {"rabbitmq-3.10", "rabbitmq-4.2", "rabbitmq-4.2-shop"})
  void anExportOfRabbitMqHasNoUnknownFieldAndNoSlip(String name) throws IOException {
    try (InputStream in = getClass().getResourceAsStream("/definitions/" + name + ".json")) {
      String file = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      Options options = new Options(name.endsWith("shop") ? "/" : null, false, false);
      for (int run = 0; run < 2; run++) {
        ImportReport report = read(cluster, file, options);

        assertThat(report.isApplied()).isTrue();
        assertThat(report.omitted()).isEmpty();
        assertThat(report.warnings()).noneMatch(text -> text.matches(".*(field|tag |space).*"));
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'users': [{'name': 'u', 'tags': 'MANAGEMENT'}] | the tag 'MANAGEMENT' gives no right: did you mean 'management'?
          'users': [{'name': 'u', 'tags': ['management.']}] | did you mean 'management'?
          'users': [{'name': 'u', 'tags': 'admin'}] | did you mean 'administrator'?
          'users': [{'name': 'u '}] | the name of the user begins or ends with a space: expected 'u', got 'u '
          'vhosts': [{'name': ' v'}] | expected 'v', got ' v'
          'queues': [{'vhost': '/', 'name': 'q\u00a0'}] | the name of the queue begins or ends with a space
          'exchanges': [{'vhost': '/', 'name': 'x ', 'type': 'topic'}] | expected 'x', got 'x '
          'policies': [{'vhost': '/', 'name': 'p ', 'pattern': '', 'definition': {'expires': 9}}] | expected 'p', got 'p '
          'policies': [{'vhost': '/', 'name': 'p', 'pattern': '^a ', 'definition': {'expires': 9}}] | expected '^a', got '^a '
          'users': [{'name': 'u'}], 'permissions': [{'user': 'u', 'vhost': '/', 'configure': '', 'write': '', 'read': '.* '}] | the pattern 'read' begins or ends
          'users': [{'name': 'u'}], 'topic_permissions': [{'user': 'u', 'vhost': '/', 'exchange': 'amq.topic ', 'write': '', 'read': ''}] | expected 'amq.topic', got
          'queues': [{'vhost': '/', 'name': 'q', 'arguments': {'dead-letter-exchange': 'amq.fanout'}}] | did you mean 'x-dead-letter-exchange'?
          'exchanges': [{'vhost': '/', 'name': 'x', 'type': 'topic', 'arguments': {'x-alternate-exchange': 'y'}}] | did you mean 'alternate-exchange'?
          """)
  void aSlipIsRefusedUnlessABrokerHasIt(String sections, String problem) throws IOException {
    ImportReport typed = read(sections);
    assertThat(typed.isApplied()).isFalse();
    assertThat(typed.refused().get(0)).contains(problem).endsWith("(line 2)");

    ImportReport exported = read(sections + ", 'rabbit_version': '3.13.7'");
    assertThat(exported.isApplied()).isTrue();
    assertThat(exported.warnings()).singleElement().asString().contains(problem);

    ImportReport stored = read(sections);
    assertThat(stored.isApplied()).isTrue();
    assertThat(stored.warnings()).isEmpty();

    StringWriter own = new StringWriter();
    of(cluster).exportTo(null, own);
    assertThat(read(new CatalogBroker(), own.toString(), APPLY).isApplied()).isTrue();
  }

  @Test
  void whatMayBeMeantGetsAWarning() {
    ImportReport report =
        read(
            """
            'users': [{'name': 'u', 'tags': 'billing'}],
            'queues': [{'vhost': '/', 'name': 'q', 'arguments': {'x-dead-letter-exchange': 'x '}}],
            'bindings': [{'vhost': '/', 'source': 'amq.topic', 'destination': 'q', 'routing_key': 'a.* '}]
            """);

    assertThat(report.isApplied()).isTrue();
    assertThat(report.warnings())
        .satisfiesExactly(
            text -> assertThat(text).endsWith("expected 'x', got 'x ' (line 3)"),
            text -> assertThat(text).endsWith("expected 'a.*', got 'a.* ' (line 4)"),
            text -> assertThat(text).startsWith("user 'u': the tag 'billing' gives no right"));
  }

  private static String withNumber(String number) {
    return """
    'vhosts': [{'name': '/', 'limits': {'max-queues': N}}],
    'policies': [{'vhost': '/', 'name': 'p', 'pattern': '', 'definition': {'message-ttl': N}}],
    'queues': [{'vhost': '/', 'name': 'q', 'arguments': {'x-expires': N}}]
    """
        .replace("N", number);
  }

  @ParameterizedTest
  @ValueSource(strings = {"60000", "60000.0", "60000.00", "6e4"})
  void aWholeNumberIsTakenInEachForm(String number) {
    assertThat(read(withNumber(number)).refused()).isEmpty();

    assertThat(cluster.catalog.vhost("/").limits()).isEqualTo(Map.of("max-queues", 60_000L));
    assertThat(cluster.catalog.policyNamed("/", "p", false).settings())
        .isEqualTo(Map.of("message-ttl", 60_000L));
    assertThat(cluster.catalog.queue("/", "q").arguments()).containsEntry("x-expires", 60_000L);
  }

  @Test
  void aNumberInQuotesIsCalledSo() {
    assertThat(read(withNumber("'60000'")).refused())
        .contains(
            "policies[0]: invalid 'message-ttl': expected 60000, got a number in quotes (line 3)",
            "queues[0]: invalid 'x-expires': expected 60000, got a number in quotes (line 4)",
            "vhosts[0]: invalid 'limits': expected integers without quotes, got \"60000\" (line 2)");
    assertThat(read(withNumber("60000.5")).isApplied()).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          queues | 'arguments': {'x-max-length': 1} | 'arguments': {'x-max-length': 2}
          queues | 'type': 'quorum' | 'type': 'classic'
          queues | 'durable': true | 'durable': false
          queues | 'arguments': {'x-consumer-timeout': 1000} | 'arguments': {}
          queues | 'arguments': {} | 'arguments': {'x-message-deduplication': true}
          exchanges | 'type': 'topic' | 'type': 'direct'
          exchanges | 'type': 'topic' | 'type': 'topic', 'arguments': {'owner': 'billing'}
          """)
  void whatDiffersIsNotCountedAsUnchanged(String kind, String stored, String wanted) {
    String item = "'%s': [{'vhost': '/', 'name': 'n', %s}]";
    read(item.formatted(kind, stored));
    assertThat(read(item.formatted(kind, stored)).counts())
        .containsEntry(kind, new Counts(0, 0, 1, 0));

    ImportReport report = read(item.formatted(kind, wanted) + ", 'users': [{'name': 'u'}]");

    assertThat(report.counts()).containsEntry(kind, new Counts(0, 0, 0, 1));
    assertThat(report.omitted()).singleElement().asString().contains("'n' in vhost '/'");
    assertThat(report.warnings()).isEqualTo(report.omitted());
    assertThat(cluster.catalog.user("u")).isNotNull();
  }

  @Test
  void anExportThatLacksAnExchangeIsImportedOnlyInPart() {
    ImportReport report =
        read(
            """
            'rabbit_version': '4.2.9', 'queues': [{'vhost': '/', 'name': 'q'}],
            'bindings': [{'vhost': '/', 'source': 'internal', 'destination': 'q'},
                         {'vhost': '/', 'source': 'amq.topic', 'destination': 'exclusive'}]
            """);

    assertThat(report.warnings()).hasSize(2);
    assertThat(report.omitted()).singleElement().asString().contains("no exchange 'internal'");
  }

  @Test
  void anExportNamesTheUsersWhosePasswordsRabbitMqCannotRead() throws IOException {
    read("'users': [{'name': 'none'}]");
    assertThat(of(cluster).exportTo(null, new StringWriter())).isEmpty();
    read("'users': [{'name': 'a', 'password': 'x'}, {'name': 'b', 'password': 'y'}]");

    assertThat(of(cluster).exportTo(null, new StringWriter()))
        .singleElement()
        .asString()
        .endsWith("into RabbitMQ: 'a', 'b'");
    assertThat(of(cluster).exportTo("/", new StringWriter())).isEmpty();
  }

  @Test
  void theTimeoutOfRabbitMq43IsTakenFromLevel5On() {
    String policy =
        "'policies': [{'vhost': '/', 'name': 'p', 'pattern': '', 'definition': {'consumer-disconnected-timeout': 30000}}]";

    ImportReport report = read(policy);
    assertThat(report.isApplied()).isTrue();
    assertThat(report.warnings()).singleElement().asString().contains("have no effect");
    assertThat(read(new CatalogBroker(Release.LEVEL_4), file(policy), APPLY).refused().get(0))
        .contains("run 'quorate cluster upgrade'");
  }
}
