package io.quorate.raftqueue.api.message;

import io.quorate.message.v1.PeekedMessage;
import java.util.List;

/**
 * A page of messages.
 *
 * @param messages in the order in which they were read
 * @param next the position at which the next page begins; 0 after the last one
 * @param searched how many messages were read, of which a {@link Selector} has chosen these
 */
public record PeekResult(List<PeekedMessage> messages, long next, int searched) {

  public PeekResult(List<PeekedMessage> messages, long next) {
    this(messages, next, messages.size());
  }

  /** The bytes of all bodies and properties. */
  public long payload() {
    return messages.stream()
        .mapToLong(one -> MessageSize.payload(one.getDelivery().getMessage()))
        .sum();
  }
}
