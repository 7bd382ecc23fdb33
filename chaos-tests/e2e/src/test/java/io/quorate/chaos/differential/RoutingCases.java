package io.quorate.chaos.differential;

import static io.quorate.chaos.differential.Values.key;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.impl.AMQImpl.Exchange;
import com.rabbitmq.client.impl.AMQImpl.Queue;
import io.quorate.chaos.differential.Values.Key;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Binds, unbinds and publishes, and counts what arrives in each queue. */
final class RoutingCases {

  private static final List<String> PATTERNS =
      List.of(
          "", "a", "a.b", "#", "*", "a.*", "a.#", "#.b", "*.*", "#.#", "a.#.b", "*.#", ".", "a.",
          "a*", "1");

  private static final List<String> KEYS =
      List.of("", "a", "a.b", "a.c.b", "b", ".", "a.", ".b", "a..b", "*", "#", "a*", "1");

  private static final List<Key> HEADERS =
      List.of(key("h", 1, 1L, 1.0, "1", true), key("i", "text", 2), key("x-h", 1, "1"));

  private static final Key MATCH = key("x-match", "all", "any", "all-with-x", "any-with-x");

  private RoutingCases() {}

  static void generate(Case c) {
    AmqpSteps steps = new AmqpSteps(c);
    String type =
        c.oneOf(
            "direct",
            "fanout",
            "topic",
            "topic",
            "headers",
            "headers",
            "headers",
            "x-consistent-hash",
            "x-local-random");
    // Of several queues, the last two types choose one in a way of their own.
    List<String> queues =
        type.startsWith("x-")
            ? List.of(steps.sharedQueue("classic", 0))
            : List.of(steps.sharedQueue("classic", 0), steps.sharedQueue("classic", 1));
    String source = c.name("x");
    String next = c.name("y");
    boolean hasNext = !type.startsWith("x-") && c.isChosen(25);
    Map<String, @Nullable Object> arguments =
        hasNext && c.isChosen(50) ? Values.table("alternate-exchange", next) : Values.table();
    steps.declareExchange(
        new Exchange.Declare(
            0, source, type, false, true, c.isChosen(20), false, false, arguments));
    if (hasNext) {
      steps.declareExchange(
          new Exchange.Declare(0, next, "topic", false, true, false, c.isChosen(30), false, null));
      steps.bind(c.pick(queues), next, c.pick(PATTERNS));
      if (c.isChosen(20)) {
        steps.call(new Exchange.Bind(0, source, next, "#", false, null));
      }
    }
    for (int left = 1 + c.random.nextInt(2); left > 0; left--) {
      bind(c, steps, type, hasNext && c.isChosen(50) ? null : c.pick(queues));
    }
    for (int left = 4; left > 0; left--) {
      Map<String, @Nullable Object> headers = Values.table(c, HEADERS, 3, 10);
      if (c.isChosen(15)) {
        headers.put(c.oneOf("CC", "BCC"), List.of(c.pick(KEYS), c.pick(KEYS)));
      }
      steps.publish(
          source, c.pick(KEYS), new BasicProperties.Builder().headers(headers).build(), "m");
    }
    queues.forEach(steps::purge);
    steps.call(new Exchange.Delete(0, source, true, false));
  }

  /**
   * @param queue null binds the case's second exchange
   */
  private static void bind(Case c, AmqpSteps steps, String type, @Nullable String queue) {
    String source = c.isChosen(96) ? c.name("x") : c.oneOf("", "missing");
    String destination =
        c.isChosen(4) ? c.oneOf("", "missing") : queue == null ? c.name("y") : queue;
    String key =
        type.startsWith("x-")
            ? c.oneOf("", "", "1", "10", "0", "-1", "+2", "1.5", "a")
            : c.pick(PATTERNS);
    Map<String, @Nullable Object> arguments = Values.table();
    if (type.equals("headers") || c.isChosen(10)) {
      arguments = Values.table(c, HEADERS, 2, 15);
      if (c.isChosen(70)) {
        arguments.put(MATCH.name(), Values.of(c, MATCH, 10));
      }
    }
    steps.call(
        queue == null
            ? new Exchange.Bind(0, destination, source, key, false, arguments)
            : new Queue.Bind(0, destination, source, key, false, arguments));
    if (c.isChosen(20)) {
      Map<String, @Nullable Object> named = Values.varied(c, arguments, HEADERS);
      steps.call(
          queue == null
              ? new Exchange.Unbind(0, destination, source, key, false, named)
              : new Queue.Unbind(0, destination, source, key, named));
    }
  }
}
