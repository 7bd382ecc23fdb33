package io.quorate.frontend.message;

import io.quorate.message.v1.Message;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Where a dead letter was last, by the headers of {@link DeathHeaders}. They count only if the
 * broker has written them: a publisher must not choose where an operator's retry leads.
 */
public record DeathOrigin(String queue, String exchange, String routingKey) {

  /** Whether a header {@code x-death} of a message in a queue would be the broker's own. */
  public static boolean isTrusted(Message stored) {
    return !stored.getHasPublishedDeaths() || stored.getIsMovedLetter();
  }

  /** A changed message, whose origin counts only if the change has left it alone. */
  @SuppressWarnings("ReferenceEquality") // an unchanged message is not decoded
  public static Message afterChange(Message stored, Message changed) {
    return changed == stored || Objects.equals(of(stored), of(changed))
        ? changed
        : changed.toBuilder().setHasPublishedDeaths(true).clearIsMovedLetter().build();
  }

  /** Null unless a queue of its virtual host has dropped the message. */
  public static @Nullable DeathOrigin of(Message letter) {
    Map<String, @Nullable Object> headers =
        BasicFormat.properties(BasicFormat.convert(letter)).headers();
    Map<?, ?> death =
        isTrusted(letter)
                && headers != null
                && headers.get(PublishHeaders.DEATHS) instanceof List<?> deaths
                && !deaths.isEmpty()
                && deaths.get(0) instanceof Map<?, ?> latest
            ? latest
            : Map.of();
    String queue = name(death.get("queue"), "");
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
