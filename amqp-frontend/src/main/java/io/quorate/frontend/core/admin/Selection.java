package io.quorate.frontend.core.admin;

import io.quorate.frontend.message.BasicFormat;
import io.quorate.frontend.message.DeathOrigin;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.message.Selector;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a {@link Selector} chooses a message of a queue, for reading and for repairs. It
 * sees a message as consumers of AMQP 0-9-1 do, and needs no body.
 */
record Selection(Selector selector, QueueDefinition queue) {

  boolean has(PeekedMessage peeked) {
    Message message = peeked.getDelivery().getMessage();
    String key = selector.routingKey();
    String header = selector.header();
    String source = selector.source();
    return (key == null || key.equals(BasicFormat.routingKey(message)))
        && (header == null || isWanted(BasicFormat.header(message, header)))
        && (source == null || source.equals(sourceOf(peeked)));
  }

  /** The number 7 and the text "7" are one tenant or group, so they are one value here too. */
  private boolean isWanted(@Nullable Object value) {
    String wanted = String.valueOf(selector.headerValue());
    return value instanceof byte[] octets
        ? Arrays.equals(octets, wanted.getBytes(StandardCharsets.UTF_8))
        : value != null && wanted.equals(value.toString());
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
