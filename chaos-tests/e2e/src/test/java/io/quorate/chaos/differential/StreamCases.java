package io.quorate.chaos.differential;

import static io.quorate.chaos.differential.AmqpSteps.PLAIN;
import static io.quorate.chaos.differential.Values.key;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.impl.AMQImpl.Basic;
import com.rabbitmq.client.impl.AMQImpl.Queue;
import io.quorate.chaos.differential.AmqpSteps.QueueFlags;
import io.quorate.chaos.differential.Values.Key;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Streams: where consumers begin, what they get, and what a stream refuses. */
final class StreamCases {

  private static final Date LONG_AGO = Date.from(Instant.ofEpochSecond(1_000));

  private static final List<Key> OF_CONSUMERS =
      List.of(
          key("x-stream-offset", "first", "last", "next", 0, 5L, "7D", "5", "0s", "1d", LONG_AGO),
          key("x-stream-filter", "red", List.of("red", 1), 1),
          key("x-stream-match-unfiltered", true, "true"),
          key("x-priority", 1),
          key("owner", "shop"));

  private StreamCases() {}

  private static String declare(Case c, AmqpSteps steps) {
    String stream = c.name("s");
    steps.declareQueue(stream, QueueFlags.DURABLE, Values.table("x-queue-type", "stream"));
    steps.endWithChannel();
    return stream;
  }

  /** Each message is confirmed before the next one, so it is a chunk of its own. */
  static void deliveries(Case c) {
    AmqpSteps steps = new AmqpSteps(c);
    String stream = declare(c, steps);
    steps.bind(stream, "amq.direct", stream);
    for (int i = 0; i < 3; i++) {
      steps.publish(c.oneOf("", "amq.direct"), stream, properties(c), "m" + i);
    }
    Map<String, @Nullable Object> arguments = Values.table();
    if (c.isChosen(90)) {
      arguments.put("x-stream-offset", c.oneOf("first", "last", "next", 0, 2L, "1h", LONG_AGO));
    }
    if (c.isChosen(40)) {
      arguments.put("x-stream-filter", c.oneOf("red", List.of("red", "green")));
      arguments.put("x-stream-match-unfiltered", c.isChosen(50));
    }
    steps.call(new Basic.Qos(0, 1, false));
    steps.consume(stream, "reader", false, arguments);
    BasicProperties red =
        new BasicProperties.Builder().headers(Map.of("x-stream-filter-value", "red")).build();
    for (int tag = 1; tag <= 3; tag++) {
      steps.publish("", stream, red, "red" + tag);
      steps.receive();
      switch (c.random.nextInt(3)) {
        case 0 -> steps.cast(new Basic.Ack(tag, c.isChosen(50)));
        case 1 -> steps.cast(new Basic.Nack(tag, false, c.isChosen(50)));
        default -> steps.cast(new Basic.Reject(tag, c.isChosen(50)));
      }
    }
  }

  private static BasicProperties properties(Case c) {
    if (c.isChosen(30)) {
      return PLAIN;
    }
    Map<String, Object> headers =
        c.pick(
            List.of(
                Map.of("x-stream-filter-value", "red"),
                Map.of("x-stream-filter-value", "blue", "count", 7),
                Map.of("x-stream-offset", 9L, "text", "Größe"),
                Map.of("list", List.of("a"))));
    return new BasicProperties.Builder()
        .headers(headers)
        .deliveryMode(c.oneOf(1, 2))
        .contentType("text/plain")
        .messageId("id")
        .priority(c.isChosen(30) ? (Integer) 3 : null)
        .build();
  }

  static void refusals(Case c) {
    AmqpSteps steps = new AmqpSteps(c);
    String stream = declare(c, steps);
    if (c.isChosen(85)) {
      steps.call(new Basic.Qos(0, 1, false));
    }
    if (c.isChosen(15)) {
      steps.call(new Basic.Qos(0, 1, true));
    }
    Map<String, @Nullable Object> arguments = Values.table(c, OF_CONSUMERS, 2, 0);
    steps.call(
        new Basic.Consume(
            0, stream, "reader", false, c.isChosen(15), c.isChosen(15), false, arguments));
    switch (c.random.nextInt(4)) {
      case 0 -> steps.get(stream, c.isChosen(50));
      case 1 -> steps.purge(stream);
      case 2 -> steps.call(new Basic.Cancel("reader", false));
      default -> {
        steps.call(new Queue.Delete(0, stream, false, false, false));
        steps.receive();
      }
    }
  }
}
