package io.quorate.raftqueue.catalog.routing;

import io.quorate.raftqueue.api.catalog.RoutedMessage;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A message during routing. Reads the headers and the random number at most once. Not thread-safe.
 */
final class MessageView {

  private final RoutedMessage message;
  private @Nullable Map<String, Object> headers;
  private @Nullable Long chance;

  MessageView(RoutedMessage message) {
    this.message = message;
  }

  Map<String, Object> headers() {
    Map<String, Object> known = headers;
    if (known == null) {
      known = message.headers();
      headers = known;
    }
    return known;
  }

  /**
   * @param routingKey the current routing key
   */
  String publishedKey(String routingKey) {
    String published = message.publishedKey();
    return published == null ? routingKey : published;
  }

  @Nullable Object property(String name) {
    return message.property(name);
  }

  /** The same for all routing keys: the message takes one way only. */
  long chance() {
    Long known = chance;
    if (known == null) {
      known = message.chance();
      chance = known;
    }
    return known;
  }

  void onForwarded(ExchangeNode to) {
    message.onForwarded(to.definition());
  }

  void onSteps(long steps) {
    message.onSteps(steps);
  }
}
