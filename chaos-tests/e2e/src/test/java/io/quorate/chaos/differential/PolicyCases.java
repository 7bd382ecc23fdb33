package io.quorate.chaos.differential;

import static io.quorate.chaos.differential.Values.LONG_MILLIS;
import static io.quorate.chaos.differential.Values.key;

import io.quorate.chaos.differential.AmqpSteps.QueueFlags;
import io.quorate.chaos.differential.Values.Key;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Which policies are accepted, and which of them applies. */
final class PolicyCases {

  private static final List<Key> KEYS =
      List.of(
          key("message-ttl", 0, LONG_MILLIS),
          key("expires", LONG_MILLIS),
          key("consumer-timeout", LONG_MILLIS),
          key("max-length", 0, 10),
          key("max-length-bytes", 1000),
          key("overflow", "drop-head", "reject-publish", "reject-publish-dlx"),
          key("delivery-limit", -1, 5),
          key("dead-letter-exchange", "", "dead"),
          key("dead-letter-routing-key", "dead"),
          key("dead-letter-strategy", "at-most-once", "at-least-once"),
          key("alternate-exchange", "other"),
          key("max-in-memory-length", 1000),
          key("max-in-memory-bytes", 1000),
          key("queue-mode", "default", "lazy"),
          key("queue-version", 1, 2),
          key("queue-leader-locator", "balanced", "least-leaders"),
          key("queue-master-locator", "min-masters"),
          key("target-group-size", 3),
          key("ha-mode", "all"),
          key("ha-sync-mode", "automatic"),
          key("federation-upstream-set", "all"),
          key("max-age", "7D"),
          key("stream-max-segment-size-bytes", 1_000_000),
          key("stream-filter-size-bytes", 32),
          key("initial-cluster-size", 3),
          key("delayed-retry-min", 1000),
          key("max-priority", 5),
          key("x-max-length", 10));

  /** Keys that decide whether a policy applies to a type of queue, and do nothing else here. */
  private static final List<Key> OF_SOME_TYPES =
      List.of(
          key("max-age", "7D"),
          key("initial-cluster-size", 3),
          key("stream-max-segment-size-bytes", 1_000_000),
          key("stream-filter-size-bytes", 32),
          key("queue-mode", "lazy"),
          key("queue-version", 2),
          key("delivery-limit", 5),
          key("target-group-size", 3),
          key("max-in-memory-length", 1000));

  private static final List<String> TARGETS =
      List.of("all", "queues", "classic_queues", "quorum_queues", "streams", "exchanges");

  private PolicyCases() {}

  /** No pattern here matches a queue, since cases share some queues. */
  static void definitions(Case c) {
    Map<String, @Nullable Object> definition = Values.table(c, KEYS, 1, 40);
    Key key = c.pick(KEYS);
    if (c.isChosen(97)) {
      definition.put(key.name(), Values.of(c, key, 40));
    }
    definition.replaceAll((name, value) -> value instanceof Date ? "time" : value);
    Map<String, @Nullable Object> policy =
        Values.table("pattern", "^none$", "definition", definition);
    if (c.isChosen(25)) {
      policy.put(
          "pattern",
          "^none"
              + c.oneOf(
                  "(?!amq\\.)",
                  "(?<=e)x",
                  "(?<!a)b",
                  "(?=.*a)b",
                  "(a|b)\\1",
                  "(?i)A",
                  "a++",
                  "(?>a)",
                  "[[:alpha:]]",
                  "\\Qa.\\E",
                  "(?<n>a)",
                  "(?P<n>a)",
                  "\\d{2,}\\Z",
                  "\\h",
                  "a{,2}",
                  "(",
                  "[a",
                  "**",
                  "\\"));
    }
    if (c.isChosen(40)) {
      policy.put("apply-to", c.isChosen(90) ? c.pick(TARGETS) : "queue");
    }
    if (c.isChosen(30)) {
      policy.put("priority", c.<Object>oneOf(0, 1, -1, 1000, "1", 1.5));
    }
    new AmqpSteps(c).putPolicy(collection(c), c.name("p"), policy);
  }

  private static String collection(Case c) {
    return c.isChosen(25) ? "operator-policies" : "policies";
  }

  /** The policies come first: RabbitMQ gives a later one to a queue in the background. */
  static void effects(Case c) {
    AmqpSteps steps = new AmqpSteps(c);
    String name = c.name("q");
    String quoted = name.replace(".", "\\.");
    for (int priority = 1 + c.random.nextInt(2); priority > 0; priority--) {
      String collection = collection(c);
      Map<String, @Nullable Object> definition = Values.table();
      if (collection.equals("policies")) {
        definition = Values.table(c, OF_SOME_TYPES, 1, 0);
        definition.put("alternate-exchange", c.name("other"));
      }
      definition.put("max-length", c.oneOf(1, 2, 3));
      if (c.isChosen(20)) {
        definition.put("overflow", c.oneOf("drop-head", "reject-publish"));
      }
      if (c.isChosen(15)) {
        // A far longer time would crash RabbitMQ's quorum queue.
        definition.put("message-ttl", Values.TEN_YEARS + 1);
      }
      String pattern =
          c.oneOf(
              quoted,
              "^(?!amq\\.)" + quoted,
              "(?<=^)" + quoted + "$",
              quoted + "(?!$)",
              Pattern.quote(name));
      steps.putPolicy(
          collection,
          c.name("p" + priority),
          Values.table(
              "pattern", pattern,
              "definition", definition,
              "priority", priority,
              "apply-to",
                  c.isChosen(60)
                      ? "queues"
                      : c.pick(TARGETS.subList(collection.equals("policies") ? 0 : 1, 5))));
    }
    Map<String, @Nullable Object> arguments =
        Values.table(
            c,
            List.of(key("x-max-length", 1, 3), key("x-overflow", "drop-head", "reject-publish")),
            1,
            0);
    arguments.put("x-queue-type", DeliveryCases.queueType(c));
    steps.declareQueue(name, QueueFlags.DURABLE, arguments);
    for (int i = 0; i < 4; i++) {
      steps.publish("", name, AmqpSteps.PLAIN, "m" + i);
    }
    steps.get(name, true);
    if (c.isChosen(30)) {
      String other = steps.sharedQueue("classic", 0);
      steps.declareExchange(c.name("other"), "fanout", Values.table());
      steps.bind(other, c.name("other"), "");
      steps.declareExchange(name, "direct", Values.table());
      steps.publish(name, "", AmqpSteps.PLAIN, "m");
    }
  }
}
