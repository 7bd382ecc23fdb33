package io.quorate.chaos.differential;

import static io.quorate.chaos.differential.Values.LONG_MILLIS;
import static io.quorate.chaos.differential.Values.key;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.impl.AMQImpl.Basic;
import io.quorate.chaos.differential.AmqpSteps.QueueFlags;
import io.quorate.chaos.differential.Values.Key;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Publishes a message with odd properties and headers, and fetches it. */
final class MessageCases {

  private static final List<Key> HEADERS =
      List.of(
          key("CC", List.of("missing"), List.of("missing", 1)),
          key("BCC", List.of("missing"), List.of("missing", 1)),
          key("x-delay", LONG_MILLIS, "" + LONG_MILLIS, -1000, 0),
          key("x-producer", "shop"),
          key("x-sequence", 1, "1"),
          key("x-producer-epoch", 1),
          key("x-sequence-floor", 1),
          key("x-group", "customer"),
          key("x-transform-error", "none"),
          key("x-delivery-count", 3, 3L),
          key("x-acquired-count", 3L),
          key("x-death", List.of(Map.of("queue", "old", "reason", "rejected", "count", 3L))),
          key("x-first-death-reason", "rejected"),
          key("x-last-death-queue", "old"),
          key("x-stream-offset", 7L),
          key("x-stream-filter-value", "red"),
          key("x-match", "any"),
          key("x-received-from", List.of(Map.of("uri", "amqp://a"))),
          key("x-reply-to-topic", "replies"),
          key("x-correlation-id", "17"),
          key("x-mqtt-publish-qos", (byte) 1),
          key("x-opt-jms-dest", (byte) 0),
          key("timestamp_in_ms", 1000L),
          key("traceparent", "00-1-2-01"),
          key("", "no name"),
          key("größe " + "n".repeat(130), "long name"));

  private MessageCases() {}

  static void generate(Case c) {
    AmqpSteps steps = new AmqpSteps(c);
    String type = c.oneOf("classic", "classic", "quorum");
    Map<String, @Nullable Object> headers = Values.table(c, HEADERS, 3, 50);
    if (c.isChosen(3)) {
      headers.put("x-producer", Values.of(c, key("", "shop"), 30));
      headers.put("x-sequence", Values.of(c, key("", 1), 50));
    }
    if (headers.get("x-delay") instanceof Number delay
        && delay.longValue() > 0
        && delay.longValue() < LONG_MILLIS) {
      headers.put("x-delay", LONG_MILLIS);
    }
    String queue;
    if (headers.containsKey("x-producer") && headers.containsKey("x-sequence")) {
      queue = c.name("q"); // a queue remembers its producers
      steps.declareQueue(queue, QueueFlags.DURABLE, Values.table());
    } else {
      queue = steps.sharedQueue(type, 0);
    }
    steps.publish(
        new Basic.Publish(
            0,
            c.isChosen(98) ? "" : "missing",
            c.isChosen(90) ? queue : "missing",
            c.isChosen(70),
            c.isChosen(1)),
        properties(c).headers(headers.isEmpty() && c.isChosen(50) ? null : headers).build(),
        c.isChosen(1) ? "b".repeat(200_000) : c.oneOf("", "body"));
    steps.get(queue, true);
  }

  private static BasicProperties.Builder properties(Case c) {
    BasicProperties.Builder properties = new BasicProperties.Builder();
    for (int left = c.random.nextInt(4); left > 0; left--) {
      String text = c.oneOf("", "text", "ü\n", "t".repeat(255));
      switch (c.random.nextInt(10)) {
        case 0, 1 ->
            properties.expiration(
                c.oneOf(
                    "3600000",
                    "+3600000",
                    "03600000",
                    "315360000000",
                    "315360000001",
                    "-1",
                    "",
                    "3600000.0",
                    " 3600000",
                    "3600000 ",
                    "1e7",
                    "soon",
                    "9".repeat(30)));
        case 2 -> properties.priority(c.oneOf(0, 1, 9, 255));
        case 3 -> properties.deliveryMode(c.oneOf(0, 1, 2, 3, 255));
        case 4 -> properties.userId(c.oneOf("guest", "guest", "other", ""));
        case 5 -> properties.replyTo(c.oneOf(text, "amq.rabbitmq.reply-to", "amq.gen-a"));
        case 6 -> properties.contentType(text).contentEncoding(text);
        case 7 -> properties.messageId(text).correlationId(text);
        case 8 -> properties.type(text).appId(text).clusterId(text);
        default -> properties.timestamp(Date.from(Instant.ofEpochSecond(c.oneOf(0, 1000, -1))));
      }
    }
    return properties;
  }
}
