package io.quorate.frontend.message;

import io.quorate.message.v1.Message;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Where a dead letter was last, by the headers of {@link DeathHeaders}. A client can have written
 * anything into them.
 */
public record DeathOrigin(String queue, String exchange, String routingKey) {

  /** Null unless the headers name a queue. */
  public static @Nullable DeathOrigin of(Message letter, Map<String, @Nullable Object> headers) {
    Map<?, ?> death =
        headers.get(PublishHeaders.DEATHS) instanceof List<?> deaths
                && !deaths.isEmpty()
                && deaths.get(0) instanceof Map<?, ?> latest
            ? latest
            : Map.of();
    String queue = name(headers.get("x-last-death-queue"), name(death.get("queue"), ""));
    Object key =
        death.get("routing-keys") instanceof List<?> keys && !keys.isEmpty() ? keys.get(0) : null;
    return queue.isEmpty()
        ? null
        : new DeathOrigin(
            queue,
            name(death.get("exchange"), letter.getExchange()),
            name(key, letter.getRoutingKey()));
  }

  /** A longer text would not fit into a delivery. */
  private static String name(@Nullable Object value, String otherwise) {
    return value instanceof String text
        ? Objects.requireNonNullElse(BasicFormat.shortText(text), otherwise)
        : otherwise;
  }
}
