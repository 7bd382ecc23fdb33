package io.quorate.amqp;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.amqp.CompatibilityTable.Line;
import io.quorate.amqp.channel.KnownArguments;
import io.quorate.amqp.protocol.MethodType;
import io.quorate.amqp.protocol.ReplyCode;
import io.quorate.amqp.protocol.method.BasicConsume;
import io.quorate.amqp.protocol.method.BasicConsumeOk;
import io.quorate.amqp.protocol.method.BasicQos;
import io.quorate.amqp.protocol.method.BasicQosOk;
import io.quorate.amqp.protocol.method.ChannelClose;
import io.quorate.amqp.protocol.method.ChannelCloseOk;
import io.quorate.amqp.protocol.method.ConnectionStart;
import io.quorate.amqp.protocol.method.ExchangeDeclare;
import io.quorate.amqp.protocol.method.ExchangeDeclareOk;
import io.quorate.amqp.protocol.method.ExchangeDelete;
import io.quorate.amqp.protocol.method.ExchangeDeleteOk;
import io.quorate.amqp.protocol.method.QueueDeclare;
import io.quorate.amqp.protocol.method.QueueDeclareOk;
import io.quorate.amqp.protocol.method.QueueDelete;
import io.quorate.amqp.protocol.method.QueueDeleteOk;
import io.quorate.frontend.server.RawClient;
import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.catalog.routing.ExchangeType;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The page on compatibility says all there is to say, and what it says is tested. */
@ExtendWith(SharedBroker.class)
class CompatibilityTest {

  /** Properties that have a meaning in RabbitMQ and none here. */
  private static final Set<String> ONLY_PASSED_ON = Set.of("delivery-mode", "priority");

  private final TestBroker broker;

  CompatibilityTest(TestBroker broker) {
    this.broker = broker;
  }

  @Test
  void every_method_and_argument_has_one_line() {
    assertThat(CompatibilityTable.names("Methods"))
        .containsExactlyInAnyOrderElementsOf(
            Arrays.stream(MethodType.values()).map(MethodType::protocolName).toList());
    assertThat(CompatibilityTable.names("Queue arguments"))
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(QueueArgument.values()).map(QueueArgument::label).toList());
    assertThat(CompatibilityTable.names("Exchange arguments"))
        .containsExactlyInAnyOrderElementsOf(KnownArguments.ofExchanges());
    assertThat(CompatibilityTable.names("Consumer arguments"))
        .containsExactlyInAnyOrderElementsOf(KnownArguments.ofConsumers());
    Set<String> ofMessages = new HashSet<>(KnownArguments.ofMessages());
    ofMessages.addAll(ONLY_PASSED_ON);
    assertThat(CompatibilityTable.names("Message properties"))
        .containsExactlyInAnyOrderElementsOf(ofMessages);
    assertThat(CompatibilityTable.working("Exchange types"))
        .containsExactlyInAnyOrderElementsOf(ExchangeType.descriptions().keySet());
  }

  /** A table in a section that no test knows would be compared with nothing. */
  @Test
  void every_table_is_one_that_these_tests_know() {
    assertThat(CompatibilityTable.lines().stream().map(Line::section).distinct())
        .containsExactly(
            "Methods",
            "Exchange types",
            "Exchange arguments",
            "Queue arguments",
            "Consumer arguments",
            "Message properties",
            "Capabilities");
    assertThat(CompatibilityTable.lines().stream().map(line -> line.section() + line.name()))
        .doesNotHaveDuplicates();
  }

  @Test
  void every_capability_has_a_line() throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      client.sendHeader();
      ConnectionStart start = client.expect(0, ConnectionStart.class);
      Map<?, ?> capabilities = (Map<?, ?>) start.serverProperties().get("capabilities");
      assertThat(capabilities).isNotNull();
      assertThat(CompatibilityTable.names("Capabilities"))
          .containsExactlyInAnyOrderElementsOf(
              capabilities.keySet().stream().map(String.class::cast).toList());
      assertThat(capabilities.values()).allMatch(Boolean.TRUE::equals);
    }
  }

  @Test
  void every_line_has_a_status_and_a_reason() {
    assertThat(CompatibilityTable.read()).doesNotContainIgnoringCase("untested");
    for (Line line : CompatibilityTable.lines()) {
      assertThat(line.status()).as(line.name()).isIn("same", "different", "refused");
      if (!line.status().equals("same")) {
        assertThat(line.how()).as("how %s is %s", line.name(), line.status()).isNotEmpty();
      }
      if (line.status().equals("refused")) {
        assertThat(error(line)).isNotNull();
      }
    }
  }

  // ---- what works

  /** Values of an argument that are right, and some that are not. */
  private record Values(List<?> right, List<? extends @Nullable Object> wrong) {}

  private static final List<?> ONES = List.of((byte) 1, (short) 1, 1, 1L);

  private static final List<?> INTEGERS =
      List.of((byte) -1, (short) 0, 1, -1L, Long.MIN_VALUE, Long.MAX_VALUE);

  private static final List<? extends @Nullable Object> NO_TEXTS =
      Arrays.asList(1, 1L, true, 1.0, null, List.of(), Map.of(), new byte[] {1}, "else");

  private static final List<? extends @Nullable Object> NO_SIZES =
      Arrays.asList(0, -1, "1", true, 1.0, null, List.of(), Map.of());

  private static final List<? extends @Nullable Object> NO_LIMITS =
      Arrays.asList(-1, "1", true, 1.0, null, List.of(), Map.of());

  private static final List<? extends @Nullable Object> NO_NAMES =
      Arrays.asList(1, true, 1.0, null, List.of(), Map.of());

  private static final Map<String, Values> QUEUE_ARGUMENTS =
      Map.ofEntries(
          entry("x-queue-type", List.of("classic", "quorum", "stream"), NO_TEXTS),
          entry("x-max-age", List.of("7D", "1s"), NO_TEXTS),
          entry("x-initial-cluster-size", ONES, NO_SIZES),
          entry("x-stream-max-segment-size-bytes", ONES, NO_LIMITS),
          entry("x-queue-mode", List.of("default", "lazy"), NO_TEXTS),
          entry("x-queue-leader-locator", List.of("client-local", "balanced", "random"), NO_TEXTS),
          entry("x-queue-master-locator", List.of("min-masters", "else", 1), List.of()),
          entry("x-queue-version", ONES, NO_SIZES),
          entry("x-quorum-initial-group-size", ONES, NO_SIZES),
          entry("x-quorum-target-group-size", List.of(1, -1, "1"), List.of()),
          entry("x-message-ttl", ONES, NO_LIMITS),
          entry("x-expires", List.of(60_000, 60_000L), NO_SIZES),
          entry("x-consumer-timeout", List.of(1, -1, "1"), List.of()),
          entry("x-delayed-retry-type", List.of("disabled", "all", "failed", "returned"), NO_TEXTS),
          entry("x-delayed-retry-min", ONES, NO_LIMITS),
          entry("x-delayed-retry-max", ONES, NO_LIMITS),
          entry(
              "x-delayed-retry-multiplier",
              List.of(1, 2L, 1.5, 1.5f, new BigDecimal("1.5"), "1.5"),
              List.of(0, 0.99, 1_001, "twice", true)),
          entry(
              "x-delayed-retry-jitter", List.of(0, 1, 0.2, "0.2"), List.of(-0.1, 1.1, "20%", true)),
          entry("x-max-length", ONES, NO_LIMITS),
          entry("x-max-length-bytes", ONES, NO_LIMITS),
          entry("x-max-in-memory-length", ONES, NO_LIMITS),
          entry("x-max-in-memory-bytes", ONES, NO_LIMITS),
          entry(
              "x-overflow", List.of("drop-head", "reject-publish", "reject-publish-dlx"), NO_TEXTS),
          entry("x-dead-letter-exchange", List.of("", "some"), NO_NAMES),
          entry("x-dead-letter-routing-key", List.of(), NO_NAMES), // needs the exchange
          entry("x-max-priority", ONES, Arrays.asList(-1, 256, "1", true, 1.0, null)),
          entry("x-dead-letter-strategy", List.of("at-most-once", "at-least-once"), NO_TEXTS),
          entry("x-delivery-limit", INTEGERS, Arrays.asList("1", true, 1.0, null, List.of())),
          entry("x-single-active-consumer", List.of(true, false), Arrays.asList(1, "true", null)),
          entry("x-message-groups", List.of(true, false), Arrays.asList(1, "true", null)),
          entry(
              "x-max-delivery-rate",
              List.of(1, 1L, 0.5, "0.5", "10/m"),
              Arrays.asList(0, -1, Double.NaN, "0/s", "10/d", true, null)),
          entry("x-max-unacked", ONES, NO_SIZES),
          entry(
              "x-tenant-key",
              List.of("routing-key", "header:customer"),
              Arrays.asList("customer", "header:", "header: customer", 1, null)),
          entry("x-tenant-max-unacked", ONES, NO_SIZES),
          entry("x-tenant-max-length", ONES, NO_SIZES),
          entry(
              "x-tenant-max-delivery-rate",
              List.of(1, "10/m"),
              Arrays.asList(0, "10/d", true, null)),
          entry("x-message-deduplication", List.of(true, false), Arrays.asList(1, "true", null)),
          entry("x-deduplication-header", List.of("some"), NO_NAMES),
          entry("x-cache-size", ONES, Arrays.asList(0, 1_000_001, "1", 1.0, null)),
          entry("x-cache-ttl", ONES, NO_SIZES),
          entry("x-last-value", List.of(true, false), Arrays.asList(1, "true", null)),
          entry("x-transform", List.of("remove body.a"), Arrays.asList("remove it", "", 1, null)));

  private static Map.Entry<String, Values> entry(
      String name, List<?> right, List<? extends @Nullable Object> wrong) {
    return Map.entry(name, new Values(right, wrong));
  }

  private static final Map<String, Values> CONSUMER_ARGUMENTS =
      Map.of(
          "x-consumer-timeout",
          new Values(List.of(60_000, 60_000L, -1, "1", true), List.of()),
          "x-stream-offset",
          new Values(List.of("first", "7D", 1, 1L), Arrays.asList("1", true, 1.0, null)),
          "x-stream-filter",
          new Values(List.of("red", List.of("red"), 1), List.of()),
          "x-stream-match-unfiltered",
          new Values(List.of(true, 1), List.of()),
          "x-stream-consumer",
          new Values(List.of("billing"), Arrays.asList("", 1, null)),
          "x-priority",
          new Values(INTEGERS, Arrays.asList("1", true, 1.0, null, List.of())));

  private static final Map<String, Values> EXCHANGE_ARGUMENTS =
      Map.of(
          "alternate-exchange", new Values(List.of("some"), Arrays.asList(1, true, List.of())),
          "x-deduplication-header", new Values(List.of("some"), NO_NAMES),
          "x-cache-size", new Values(List.of(1, "1"), Arrays.asList(0, 1_000_001, "many", null)),
          "x-cache-ttl", new Values(List.of(1L, "1"), Arrays.asList(-1, 1.0, true, null)),
          "hash-header", new Values(List.of("some"), Arrays.asList(1, true, List.of())),
          "x-delayed-type",
              new Values(List.of("direct", "topic"), Arrays.asList(1, true, "heap", null)),
          "hash-property",
              new Values(
                  List.of("message_id", "correlation_id", "timestamp"),
                  Arrays.asList(1, true, "app_id")));

  @Test
  void queue_arguments_that_are_not_refused_work_with_right_values_only() throws Exception {
    values(
        "Queue arguments",
        QUEUE_ARGUMENTS,
        (client, name, value) -> {
          Map<String, @Nullable Object> arguments = table(name, value);
          if (QueueArgument.find(name).use() == QueueArgument.Use.OF_STREAMS) {
            arguments.put("x-queue-type", "stream");
          }
          client.send(1, new QueueDeclare("values", false, true, false, false, false, arguments));
          return QueueDeclareOk.class;
        },
        client -> {
          client.send(1, new QueueDelete("values", false, false, false));
          client.expect(1, QueueDeleteOk.class);
        });
  }

  @Test
  void consumer_arguments_that_are_not_refused_work_with_right_values_only() throws Exception {
    values(
        "Consumer arguments",
        CONSUMER_ARGUMENTS,
        (client, name, value) -> {
          String type = name.startsWith("x-stream-") ? "stream" : "classic";
          Map<String, @Nullable Object> arguments = table("x-queue-type", type);
          client.send(
              1, new QueueDeclare("values-" + type, false, true, false, false, false, arguments));
          client.expect(1, QueueDeclareOk.class);
          client.send(1, new BasicQos(0, 1, false));
          client.expect(1, BasicQosOk.class);
          client.send(1, new BasicConsume("", "", false, false, false, false, table(name, value)));
          return BasicConsumeOk.class;
        },
        client -> {});
  }

  @Test
  void exchange_arguments_that_are_not_refused_work_with_right_values_only() throws Exception {
    values(
        "Exchange arguments",
        EXCHANGE_ARGUMENTS,
        (client, name, value) -> {
          String type =
              name.startsWith("hash-")
                  ? "x-consistent-hash"
                  : name.startsWith("x-delayed")
                      ? "x-delayed-message"
                      : name.startsWith("x-") ? "x-message-deduplication" : "direct";
          client.send(
              1,
              new ExchangeDeclare(
                  "values", type, false, false, false, false, false, table(name, value)));
          return ExchangeDeclareOk.class;
        },
        client -> {
          client.send(1, new ExchangeDelete("values", false, false));
          client.expect(1, ExchangeDeleteOk.class);
        });
  }

  private static Map<String, @Nullable Object> table(String name, @Nullable Object value) {
    Map<String, @Nullable Object> table = new HashMap<>();
    table.put(name, value);
    return table;
  }

  interface Trial {
    /** Sends the argument; returns the answer if it is right. */
    Class<? extends io.quorate.amqp.protocol.Method> make(
        RawClient client, String argument, @Nullable Object value) throws IOException;
  }

  interface CleanUp {
    void after(RawClient client) throws IOException;
  }

  private void values(String section, Map<String, Values> values, Trial trial, CleanUp cleanUp)
      throws Exception {
    assertThat(CompatibilityTable.working(section))
        .as("arguments with values to try")
        .containsExactlyInAnyOrderElementsOf(values.keySet());
    try (RawClient client = RawClient.open(broker.port())) {
      for (Map.Entry<String, Values> argument : values.entrySet()) {
        for (Object value : argument.getValue().right()) {
          client.openChannel(1);
          client.expect(1, trial.make(client, argument.getKey(), value));
          cleanUp.after(client);
          client.send(1, new ChannelClose(200, "", 0, 0));
          client.expect(1, ChannelCloseOk.class);
        }
        for (Object value : argument.getValue().wrong()) {
          client.openChannel(1);
          trial.make(client, argument.getKey(), value);
          ChannelClose close = client.expect(1, ChannelClose.class);
          assertThat(close.replyCode())
              .as("%s: %s", argument.getKey(), value)
              .isEqualTo(ReplyCode.PRECONDITION_FAILED.code());
          client.send(1, new ChannelCloseOk());
        }
      }
    }
  }

  // ---- refusals

  @Test
  void refused_exchange_types_are_refused_as_the_table_says() throws Exception {
    List<Line> refused = CompatibilityTable.refused("Exchange types");
    assertThat(refused).isNotEmpty();
    for (Line line : refused) {
      try (RawClient client = RawClient.open(broker.port()).openChannel(1)) {
        client.send(
            1,
            new ExchangeDeclare(
                "refused", line.name(), false, false, true, false, false, Map.of()));
        ChannelClose close = client.expect(1, ChannelClose.class);
        assertThat(close.replyCode()).isEqualTo(error(line).code());
        assertThat(close.replyText()).contains(line.name());
      }
    }
  }

  /** The first reply code that a line names. */
  private static ReplyCode error(Line line) {
    Set<String> codes = Set.copyOf(Arrays.stream(ReplyCode.values()).map(ReplyCode::name).toList());
    return CompatibilityTable.quoted(line.how()).stream()
        .filter(codes::contains)
        .findFirst()
        .map(ReplyCode::valueOf)
        .orElseThrow(() -> new AssertionError(line.name() + " is refused with no error named"));
  }
}
