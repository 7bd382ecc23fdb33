package io.quorate.chaos.differential;

import com.rabbitmq.client.AMQP.BasicProperties;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Messages that are published with one protocol and read with another. */
final class ConvertedMessages {

  private static final List<Object> VALUES =
      List.of(
          "",
          "text",
          "Größe",
          "x".repeat(200),
          "ü".repeat(200),
          true,
          false,
          (byte) -1,
          (short) 300,
          0,
          -128,
          128,
          7L,
          1L << 40,
          1.5f,
          2.5,
          new Date(1_000_000),
          new byte[] {1, 2},
          List.of("a", 1),
          Map.of("inner", 1));
  private static final List<String> STOMP_HEADERS =
      List.of(
          "persistent:true",
          "priority:3",
          "content-type:text/plain",
          "content-encoding:gzip",
          "correlation-id:17",
          "reply-to:/topic/answers",
          "expiration:600000",
          "amqp-message-id:m",
          "timestamp:1700000000",
          "type:order",
          "user-id:guest",
          "app-id:shop",
          "own:a\\cb\\nc",
          "x-own:Größe",
          "empty:");

  private ConvertedMessages() {}

  static String body(Case c) {
    return c.oneOf("", "hello", "Größe", "x".repeat(254), "x".repeat(256));
  }

  static BasicProperties properties(Case c) {
    Map<String, Object> headers = new TreeMap<>();
    for (int i = c.random.nextInt(4); i > 0; i--) {
      headers.put(c.oneOf("own", "x-own") + i, c.pick(VALUES));
    }
    return new BasicProperties.Builder()
        .headers(headers.isEmpty() ? null : headers)
        .deliveryMode(maybe(c, c.oneOf(1, 2)))
        .priority(maybe(c, c.oneOf(0, 4, 200)))
        .expiration(maybe(c, "600000"))
        .messageId(maybe(c, id(c)))
        .correlationId(maybe(c, id(c)))
        .userId(maybe(c, "guest"))
        .appId(maybe(c, "shop"))
        .type(maybe(c, "order"))
        .replyTo(maybe(c, c.oneOf("answers", "a b/c")))
        .contentType(maybe(c, "text/plain"))
        .contentEncoding(maybe(c, "gzip"))
        .timestamp(maybe(c, new Date(1_000_000)))
        .build();
  }

  private static String id(Case c) {
    return c.oneOf("17", "i".repeat(200), "urn:uuid:550e8400-e29b-41d4-a716-446655440000");
  }

  private static <T> @Nullable T maybe(Case c, T value) {
    return c.isChosen(30) ? value : null;
  }

  /** Each begins with {@code |}. */
  static String stompHeaders(Case c) {
    StringBuilder headers = new StringBuilder();
    STOMP_HEADERS.stream()
        .filter(any -> c.isChosen(25))
        .forEach(one -> headers.append('|').append(one));
    return headers.toString();
  }
}
