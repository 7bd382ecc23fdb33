package io.quorate.frontend.core.admin;

import io.quorate.frontend.message.BasicFormat;
import io.quorate.frontend.message.DeathOrigin;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.TenantSettings;
import io.quorate.raftqueue.api.message.Selector;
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
