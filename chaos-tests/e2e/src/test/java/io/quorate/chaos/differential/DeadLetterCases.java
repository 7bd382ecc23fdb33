package io.quorate.chaos.differential;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.impl.AMQImpl.Basic;
import io.quorate.chaos.differential.AmqpSteps.QueueFlags;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A message dies for one of the four reasons, and a consumer waits for its dead letter. */
final class DeadLetterCases {

  private DeadLetterCases() {}

  static void generate(Case c) {
    AmqpSteps steps = new AmqpSteps(c);
    String queue = c.name("q");
    String dead = c.name("dead");
    String reason = c.oneOf("rejected", "rejected", "ttl", "expiration", "maxlen", "limit");
    String type = reason.equals("limit") ? "quorum" : DeliveryCases.queueType(c);
    Map<String, @Nullable Object> settings = Values.table("dead-letter-exchange", c.name("x"));
    if (c.isChosen(50)) {
      settings.put("dead-letter-routing-key", c.oneOf("", "other"));
    }
    switch (reason) {
      case "ttl" -> settings.put("message-ttl", c.oneOf(0, 1));
      case "maxlen" -> settings.put("max-length", 0);
      case "limit" -> settings.put("delivery-limit", 1);
      default -> {}
    }
    Map<String, @Nullable Object> arguments = Values.table("x-queue-type", type);
    if (c.isChosen(20)) {
      steps.putPolicy(
          "policies", c.name("p"), Values.table("pattern", queue, "definition", settings));
    } else {
      settings.forEach((key, value) -> arguments.put("x-" + key, value));
    }
    steps.declareQueue(dead, QueueFlags.DURABLE, Values.table());
    Map<String, @Nullable Object> headers = headers(c, queue);
    boolean needsBlindKey =
        List.of("blind").equals(headers.get("BCC"))
            && !settings.containsKey("dead-letter-routing-key");
    steps.declareExchange(c.name("x"), needsBlindKey ? "direct" : "fanout", Values.table());
    steps.bind(dead, c.name("x"), "blind");
    steps.declareQueue(queue, QueueFlags.DURABLE, arguments);
    steps.endWithChannel();
    String expiration =
        reason.equals("expiration") ? c.oneOf("0", "1") : c.isChosen(30) ? "3600000" : null;
    steps.publish(
        "",
        queue,
        new BasicProperties.Builder().expiration(expiration).headers(headers).build(),
        "m");
    if (reason.equals("rejected") || reason.equals("limit")) {
      for (int tag = 1; tag <= (reason.equals("limit") ? 2 : 1); tag++) {
        steps.get(queue, false);
        steps.cast(new Basic.Reject(tag, reason.equals("limit")));
      }
    }
    steps.consume(dead, "dead", true, Values.table());
    steps.receive();
  }

  /** Does a message expire behind another one, or does a later one of another queue come first? */
  static void expiry(Case c) {
    AmqpSteps steps = new AmqpSteps(c);
    Map<String, @Nullable Object> arguments =
        Values.table(
            "x-queue-type",
            c.number == 0 ? "quorum" : "classic",
            "x-dead-letter-exchange",
            "",
            "x-dead-letter-routing-key",
            c.name("dead"));
    steps.declareQueue(c.name("dead"), QueueFlags.DURABLE, Values.table());
    steps.declareQueue(c.name("q"), QueueFlags.DURABLE, arguments);
    steps.declareQueue(c.name("r"), QueueFlags.DURABLE, arguments);
    steps.publish("", c.name("q"), AmqpSteps.PLAIN, "head");
    steps.publish("", c.name("q"), new BasicProperties.Builder().expiration("1").build(), "behind");
    steps.publish(
        "", c.name("r"), new BasicProperties.Builder().expiration("3000").build(), "later");
    steps.consume(c.name("dead"), "dead", true, Values.table());
    steps.receive();
  }

  /** Also those of a dead letter that a client publishes again. */
  private static Map<String, @Nullable Object> headers(Case c, String queue) {
    Map<String, Object> death =
        new TreeMap<>(Map.of("queue", c.oneOf(queue, "old"), "reason", "rejected", "count", 3L));
    return Values.table(
        c,
        List.of(
            Values.key("CC", List.of("copy")),
            Values.key("BCC", List.of("blind")),
            Values.key("x-death", List.of(death)),
            Values.key("x-first-death-queue", "old"),
            Values.key("x-last-death-reason", "expired"),
            Values.key("x-delivery-count", 7L),
            Values.key("customer", 17)),
        2,
        0);
  }
}
