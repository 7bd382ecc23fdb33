package io.quorate.amqp.channel;

import io.quorate.amqp.Errors;
import io.quorate.amqp.connection.Connection;
import io.quorate.amqp.protocol.ProtocolException;
import io.quorate.frontend.core.consuming.Timeouts;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Makes the client of a channel recover from a consumer timeout. RabbitMQ 4.2 closes the channel,
 * and 4.3 sends {@code basic.cancel}, which some clients ignore. So a client that has got the
 * cancel keeps its channel only if it reacts.
 *
 * <p>Invariant: after a timeout, the client consumes again or cancels, or its channel is closed.
 */
final class AckTimeouts {
  /** A worker that has finished its job and handles the cancel has done so within this time. */
  private static final long REACTION_AFTER_ACK_MS = 5_000;

  private final Connection connection;
  private final int channel;
  private final ConsumerCredit credit;
  private final java.util.function.Consumer<ProtocolException> close;

  /** The cancelled consumers whose client has not reacted, with their timeouts. */
  private final Map<Consumer, Long> awaited = new HashMap<>(0);

  /**
   * @param close closes the channel, unless it is closing
   */
  AckTimeouts(
      Connection connection,
      int channel,
      ConsumerCredit credit,
      java.util.function.Consumer<ProtocolException> close) {
    this.connection = connection;
    this.channel = channel;
    this.credit = credit;
    this.close = close;
  }

  /** For a client that cannot be told in another way. */
  void closeChannel(QueueDefinition queue, long timeoutMs) {
    close.accept(Errors.ackTimedOut(channel, queue, timeoutMs));
  }

  /** A message of {@code basic.get} was not acknowledged in time. */
  void onGetTimedOut(QueueDefinition queue, long timeoutMs) {
    Timeouts.log(connection, "basic.get on channel " + channel, queue, timeoutMs);
    closeChannel(queue, timeoutMs);
  }

  /** The client was sent {@code basic.cancel}. */
  void awaitReaction(Consumer consumer, long timeoutMs) {
    consumer.hasTimedOut = true;
    awaited.put(consumer, timeoutMs);
    closeWithoutReaction(consumer, Timeouts.REACTION_MS);
  }

  /** The client acknowledges a message of a consumer that {@link Consumer#hasTimedOut}. */
  void onLateAck(Consumer consumer) {
    consumer.hasTimedOut = false;
    closeWithoutReaction(consumer, REACTION_AFTER_ACK_MS);
  }

  private void closeWithoutReaction(Consumer consumer, long delayMs) {
    Runnable check =
        () -> {
          Long timeoutMs = awaited.remove(consumer);
          if (timeoutMs != null) {
            closeChannel(consumer.queue(), timeoutMs);
          }
        };
    connection.transport().schedule(delayMs, () -> connection.events().post(check));
  }

  void onConsume(QueueDefinition queue) {
    onReaction(consumer -> consumer.queue().name().equals(queue.name()));
  }

  void onCancel(String tag) {
    onReaction(consumer -> consumer.tag.equals(tag));
  }

  private void onReaction(Predicate<Consumer> isMeant) {
    for (Consumer consumer : List.copyOf(awaited.keySet())) {
      if (isMeant.test(consumer)) {
        awaited.remove(consumer);
        credit.stopCounting(consumer);
      }
    }
  }
}
