package io.quorate.raftqueue.api.catalog;

import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * The properties of a message that routing may need, read on demand. Methods are called under a
 * lock: they must not block or use the catalog.
 */
@FunctionalInterface
public interface RoutedMessage {

  /** The headers; read at most once. */
  Map<String, Object> headers();

  /**
   * The routing key that it was published with, if it is routed by another one (header CC); else
   * null. A hash exchange uses it for all keys of a message.
   */
  default @Nullable String publishedKey() {
    return null;
  }

  /**
   * A property that {@code x-consistent-hash} hashes if its arguments say so.
   *
   * @param name {@code message_id}, {@code correlation_id} or {@code timestamp}
   * @return a string, for a timestamp an integer; null without such a property
   */
  default @Nullable Object property(String name) {
    return null;
  }

  /** A random number, read at most once: {@code x-random} routes by it. */
  default long chance() {
    return ThreadLocalRandom.current().nextLong();
  }

  /** The message goes on to a further exchange. Called while the catalog is locked. */
  default void onForwarded(ExchangeDefinition to) {}

  /** Routing takes so many further steps. This may throw, which ends the routing. */
  default void onSteps(long steps) {}
}
