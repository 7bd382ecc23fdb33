package io.quorate.amqp.channel;

import io.quorate.frontend.core.AckBatch;
import io.quorate.frontend.core.CreditWindow;
import io.quorate.frontend.core.QueueTransformation;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.ClientConnections.ClientConsumer;
import io.quorate.raftqueue.api.ConsumerHandle;
import io.quorate.raftqueue.api.QueueDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state of one consumer of a channel.
 *
 * <pre>
 * STARTING  -> ACTIVE   the broker has accepted the consumer, consume-ok is written
 * STARTING  -> ENDING   the channel is closed
 * ACTIVE    -> ENDING   cancelled by the client, or the channel is closed
 * any       -> ENDED    the broker has ended or refused the consumer, or deleted the queue
 * </pre>
 */
final class Consumer {

  enum State {
    STARTING,
    ACTIVE,
    ENDING,
    ENDED
  }

  final String tag;

  /** For administration. */
  final ClientConsumer description;

  final QueueDefinition queue;
  final boolean autoAck;
  final int prefetch;
  final CreditWindow window;
  final QueueTransformation transformation;
  State state = State.STARTING;
  // deliveries that the broker counts as unacknowledged by this consumer
  int unacked;
  boolean isCreditRequested;

  /** Later deliveries are requeued: the user may not read the queue any more. */
  boolean isRevoked;

  boolean isQueueDeleted;
  // arrived before consume-ok, or after the channel was closed
  final List<Delivery> unsent = new ArrayList<>();
  private @Nullable ConsumerHandle handle;
  private @Nullable AckBatch acks;

  /**
   * @param description as the client has asked for it
   * @param prefetch maximum unacknowledged deliveries
   */
  Consumer(
      ClientConsumer description,
      QueueDefinition queue,
      int prefetch,
      CreditWindow window,
      QueueTransformation transformation) {
    this.tag = description.tag();
    this.description = description;
    this.queue = queue;
    this.autoAck = description.autoAck();
    this.prefetch = prefetch;
    this.window = window;
    this.transformation = transformation;
  }

  /** The broker has accepted the consumer. */
  void onAccepted(ConsumerHandle accepted) {
    handle = accepted;
    acks = new AckBatch(accepted.queue(), accepted.id(), this);
  }

  boolean isAccepted() {
    return handle != null;
  }

  ConsumerHandle handle() {
    return Objects.requireNonNull(handle, "not accepted yet");
  }

  /** Takes the acks of this consumer's deliveries. */
  AckBatch acks() {
    return Objects.requireNonNull(acks, "not accepted yet");
  }

  /** Deliveries that its own prefetch allows, those in flight included. */
  long room() {
    return autoAck ? Integer.MAX_VALUE : Math.max(0, prefetch - unacked);
  }
}
