package io.quorate.chaos.differential;

import static io.quorate.chaos.differential.Values.LONG_MILLIS;
import static io.quorate.chaos.differential.Values.key;

import com.rabbitmq.client.impl.AMQImpl.Exchange;
import com.rabbitmq.client.impl.AMQImpl.Queue;
import io.quorate.chaos.differential.AmqpSteps.QueueFlags;
import io.quorate.chaos.differential.Values.Key;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Declares, declares again and deletes queues and exchanges. */
final class DeclarationCases {

  /** The arguments of all releases of RabbitMQ, of its plugins, and of Quorate. */
  private static final List<Key> OF_QUEUES =
      List.of(
          key("x-queue-type", "classic", "quorum", "stream", "undefined", "Quorum"),
          key("x-message-ttl", 0, LONG_MILLIS),
          key("x-expires", LONG_MILLIS, 2 * LONG_MILLIS),
          key("x-consumer-timeout", LONG_MILLIS, 2 * LONG_MILLIS),
          key("x-max-length", 0, 10),
          key("x-max-length-bytes", 0, 1000),
          key("x-overflow", "drop-head", "reject-publish", "reject-publish-dlx"),
          key("x-delivery-limit", -1, 0, 5),
          key("x-dead-letter-exchange", "", "amq.direct", "missing"),
          key("x-dead-letter-routing-key", "", "dead"),
          key("x-dead-letter-strategy", "at-most-once", "at-least-once"),
          key("x-max-priority", 0, 1, 10),
          key("x-single-active-consumer", true, false),
          key("x-queue-mode", "default", "lazy"),
          key("x-queue-version", 1, 2),
          key("x-max-in-memory-length", 0, 1000),
          key("x-max-in-memory-bytes", 0, 1000),
          key(
              "x-queue-leader-locator",
              "client-local",
              "balanced",
              "random",
              "least-leaders",
              "min-masters"),
          key("x-queue-master-locator", "client-local", "min-masters", "random", "balanced"),
          key("x-quorum-initial-group-size", 1, 3),
          key("x-quorum-target-group-size", 1, 3),
          key("x-ha-policy", "all", "nodes"),
          key("x-ha-policy-params", List.of("rabbit@a"), 2),
          key("x-cancel-on-ha-failover", true),
          key("x-unknown-plugin", true),
          key("x-max-age", "7D"),
          key("x-stream-max-segment-size-bytes", 1_000_000),
          key("x-stream-filter-size-bytes", 32),
          key("x-initial-cluster-size", 1),
          key("x-delayed-retry-type", "all", "disabled"),
          key("x-delayed-retry-min", 1000),
          key("x-delayed-retry-max", 5000),
          key("x-message-groups", true, false),
          key("x-last-value", true, false),
          key("x-transform", "remove body.a"),
          key("owner", "shop"));

  private static final List<Key> OF_EXCHANGES =
      List.of(
          key("alternate-exchange", "amq.fanout", "missing", ""),
          key("hash-header", "customer", "order"),
          key("hash-property", "message_id", "correlation_id", "timestamp", "app_id"),
          key("x-delayed-type", "direct", "topic"),
          key("x-message-ttl", 1000),
          key("owner", "shop"));

  private static final List<String> EXCHANGE_TYPES =
      List.of("direct", "fanout", "topic", "headers", "x-consistent-hash", "x-local-random");

  private static final List<String> ODD_EXCHANGE_TYPES =
      List.of("", "Direct", "x-unknown", "x-random", "x-modulus-hash", "x-delayed-message");

  private DeclarationCases() {}

  static void queues(Case c) {
    AmqpSteps steps = new AmqpSteps(c);
    String name = c.isChosen(90) ? c.name("q") : oddName(c);
    QueueFlags flags = flags(c);
    Map<String, @Nullable Object> arguments = Values.table(c, OF_QUEUES, 3, 35);
    if (c.isChosen(25)) {
      arguments.put("x-queue-type", c.oneOf("quorum", "quorum", "classic"));
    }
    if (arguments.containsKey("x-dead-letter-routing-key") && c.isChosen(70)) {
      arguments.put("x-dead-letter-exchange", "");
    }
    steps.declareQueue(name, flags, withoutEarlyExpiry(arguments));
    if (name.isEmpty()) {
      steps.call(AmqpSteps.passiveQueue(""));
      steps.call(new Queue.Delete(0, "", false, false, false));
      return;
    }
    for (int left = c.random.nextInt(4); left > 0; left--) {
      steps.useOtherConnection(c.isChosen(15));
      if (c.isChosen(15)) {
        steps.call(AmqpSteps.passiveQueue(name));
      } else {
        steps.declareQueue(
            name,
            c.isChosen(15) ? flags(c) : flags,
            withoutEarlyExpiry(Values.varied(c, arguments, OF_QUEUES)));
      }
    }
    if (c.isChosen(20)) {
      steps.call(new Queue.Delete(0, name, c.isChosen(20), c.isChosen(20), false));
      steps.call(AmqpSteps.passiveQueue(name));
    }
  }

  static void streams(Case c) {
    AmqpSteps steps = new AmqpSteps(c);
    String name = c.isChosen(95) ? c.name("s") : "";
    List<Key> keys =
        c.isChosen(50)
            ? OF_QUEUES
            : OF_QUEUES.stream()
                .filter(
                    key -> key.name().matches("x-(stream-.*|initial-.*|max-(age|length-bytes))"))
                .toList();
    Map<String, @Nullable Object> arguments = Values.table(c, keys, 2, 35);
    arguments.put("x-queue-type", "stream");
    steps.declareQueue(name, flags(c), arguments);
    steps.endWithChannel();
    steps.declareQueue(name, QueueFlags.DURABLE, Values.varied(c, arguments, keys));
    steps.call(new Queue.Delete(0, name, c.isChosen(20), c.isChosen(20), false));
  }

  private static QueueFlags flags(Case c) {
    return new QueueFlags(c.isChosen(85), c.isChosen(12), c.isChosen(12));
  }

  private static Map<String, @Nullable Object> withoutEarlyExpiry(
      Map<String, @Nullable Object> arguments) {
    if (arguments.get("x-expires") instanceof Number millis
        && millis.longValue() > 0
        && millis.longValue() < LONG_MILLIS) {
      arguments.put("x-expires", LONG_MILLIS);
    }
    return arguments;
  }

  private static String oddName(Case c) {
    return c.oneOf(
        "",
        "amq." + c.name("q"),
        "amq.gen-" + c.name("q"),
        c.name("q\r\n"),
        c.name("ü /%*#'\""),
        c.name("q".repeat(100)));
  }

  static void exchanges(Case c) {
    AmqpSteps steps = new AmqpSteps(c);
    String name =
        c.isChosen(85)
            ? c.name("x")
            : c.oneOf(oddName(c), oddName(c), "amq.direct", "amq.match", "amq.rabbitmq.trace");
    String type =
        c.pick(c.isChosen(92) || !name.equals(c.name("x")) ? EXCHANGE_TYPES : ODD_EXCHANGE_TYPES);
    Map<String, @Nullable Object> arguments = Values.table(c, OF_EXCHANGES, 2, 30);
    boolean durable = c.isChosen(70);
    boolean autoDelete = c.isChosen(20);
    boolean internal = c.isChosen(20);
    steps.declareExchange(
        new Exchange.Declare(
            0, name, type, false, durable, autoDelete, internal, false, arguments));
    for (int left = c.random.nextInt(3); left > 0; left--) {
      steps.declareExchange(
          new Exchange.Declare(
              0,
              name,
              c.isChosen(10) ? c.pick(EXCHANGE_TYPES) : type,
              c.isChosen(15),
              durable ^ c.isChosen(8),
              autoDelete ^ c.isChosen(8),
              internal ^ c.isChosen(8),
              false,
              Values.varied(c, arguments, OF_EXCHANGES)));
    }
    if (c.isChosen(25)) {
      steps.publish(name, "key", AmqpSteps.PLAIN, "m");
    }
    if (c.isChosen(25)) {
      steps.call(new Exchange.Delete(0, name, c.isChosen(50), false));
      steps.call(AmqpSteps.passiveExchange(name));
    }
  }
}
