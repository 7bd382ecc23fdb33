package io.quorate.amqp.channel;

import io.quorate.amqp.connection.Connection;
import io.quorate.frontend.core.consuming.Subscription;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConsumer;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.ArrayList;
import java.util.List;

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
final class Consumer extends Subscription {

  enum State {
    STARTING,
    ACTIVE,
    ENDING,
    ENDED
  }

  final String tag;

  private final ClientConsumer description;

  final boolean autoAck;
  private final int maxUnacked;
  State state = State.STARTING;
  // deliveries that the broker counts as unacknowledged by this consumer
  int unacked;
  // those of them that wait for room in the channel
  int parked;
  boolean isCreditRequested;

  /** Its queue has taken its messages back, and the client has acknowledged none of them since. */
  boolean hasTimedOut;

  /** Whether its deliveries count against the prefetch of the channel. */
  boolean isCounted = true;

  /** Later deliveries are requeued: the user may not read the queue any more. */
  boolean isRevoked;

  // arrived before consume-ok, or after the channel was closed
  final List<Delivery> unsent = new ArrayList<>();

  /**
   * @param description as the client has asked for it
   */
  Consumer(Connection connection, int channel, ClientConsumer description, QueueDefinition queue) {
    super(connection, queue, channel, description);
    this.tag = description.tag();
    this.description = description;
    this.autoAck = description.autoAck();
    this.maxUnacked = maxUnacked(description.prefetch());
  }

  /** For administration. */
  ClientConsumer describe() {
    return new ClientConsumer(
        isAccepted() ? handle().id() : 0,
        tag,
        description.queue(),
        autoAck,
        description.exclusive(),
        description.prefetch(),
        unacked,
        describe(description.arguments()));
  }

  /** Deliveries that its own prefetch allows, those in flight included. */
  long room() {
    return autoAck ? Integer.MAX_VALUE : Math.max(0, maxUnacked - unacked);
  }
}
