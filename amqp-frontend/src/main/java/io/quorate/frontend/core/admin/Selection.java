package io.quorate.frontend.core.admin;

import io.quorate.frontend.message.BasicFormat;
import io.quorate.frontend.message.DeathOrigin;
import io.quorate.frontend.message.PropertyNames;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.TenantSettings;
import io.quorate.raftqueue.api.message.Selector;
import java.nio.charset.StandardCharsets;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a {@link Selector} chooses a message of a queue, for reading and for repairs. It
 * sees a message as consumers of AMQP 0-9-1 do.
 */
final class Selection {
  private final Selector selector;
  private final QueueDefinition queue;
  private final @Nullable TextSearch search;

  Selection(Selector selector, QueueDefinition queue) {
    this.selector = selector;
    this.queue = queue;
    String text = selector.text();
    this.search = text == null ? null : new TextSearch(text);
  }

  /** Whether {@link #has} needs messages with their whole bodies. */
  boolean needsBody() {
    return search != null;
  }

  boolean has(PeekedMessage peeked) {
    Message message = peeked.getDelivery().getMessage();
    String key = selector.routingKey();
    String header = selector.header();
    String source = selector.source();
    return (key == null || key.equals(BasicFormat.routingKey(message)))
        && (header == null || isWanted(BasicFormat.header(message, header)))
        && (source == null || source.equals(sourceOf(peeked)))
        && (search == null || hasText(message, search));
  }

  private static boolean hasText(Message message, TextSearch search) {
    return search.isIn(BasicFormat.routingKey(message))
        || search.isIn(show(PropertyNames.decode(BasicFormat.properties(message))))
        || search.isIn(message.getBody());
  }

  /**
   * Properties look as in the HTTP API, so that a name can be searched for with its value. This is
   * no JSON: with escapes, a search would miss a value with a quotation mark or a backslash.
   */
  private static String show(@Nullable Object value) {
    if (value instanceof Map<?, ?> table) {
      return table.entrySet().stream()
          .map(field -> show(field.getKey()) + ":" + show(field.getValue()))
          .collect(Collectors.joining(",", "{", "}"));
    } else if (value instanceof List<?> items) {
      return items.stream().map(Selection::show).collect(Collectors.joining(",", "[", "]"));
    } else if (value instanceof Date time) {
      return Long.toString(time.toInstant().getEpochSecond());
    } else if (value == null || value instanceof Number || value instanceof Boolean) {
      return String.valueOf(value);
    }
    return "\""
        + (value instanceof byte[] octets ? new String(octets, StandardCharsets.UTF_8) : value)
        + "\"";
  }

  /**
   * A value counts as the list of tenants shows it, so that a name from there finds its messages.
   */
  private boolean isWanted(@Nullable Object value) {
    return value != null && TenantSettings.show(value).equals(selector.headerValue());
  }

  /** The queue to which a retry would return the message. */
  private @Nullable String sourceOf(PeekedMessage peeked) {
    if (peeked.getState() == PeekedMessage.State.DEAD_LETTER) {
      return queue.declaredName();
    }
    DeathOrigin origin = DeathOrigin.of(peeked.getDelivery().getMessage());
    return origin == null ? null : origin.queue();
  }
}
