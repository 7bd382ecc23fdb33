package io.quorate.raftqueue.api.stats;

/**
 * The consumers that one node has at one queue, of all protocols.
 *
 * @param isAnyActive whether one of them still takes messages
 * @param unacked also the messages of gets and of cancelled consumers. A message counts until the
 *     queue has confirmed its ack
 */
public record LocalConsumers(boolean isAnyActive, long unacked) {

  public LocalConsumers plus(LocalConsumers other) {
    return new LocalConsumers(isAnyActive || other.isAnyActive, unacked + other.unacked);
  }
}
