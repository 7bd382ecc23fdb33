package io.quorate.bridge.migration;

import io.quorate.bridge.migration.Lane.Direction;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** What the bridges of one queue tell its {@link Lane}. They write on their own thread. */
final class Traffic {

  /** Deliveries to the bridges, in both directions. */
  final AtomicLong moved = new AtomicLong();

  /** Pulled messages for which this cluster has not answered yet. */
  final AtomicLong unanswered = new AtomicLong();

  /** Confirmed by this cluster, and not in the {@link Account} yet. */
  final AtomicLong stored = new AtomicLong();

  /** Confirmed by RabbitMQ, and not in the {@link Account} yet. */
  final AtomicLong returned = new AtomicLong();

  /** The directions of the bridges that have started, and have not ended. */
  final Queue<Direction> running = new ConcurrentLinkedQueue<>();

  /** What {@link #moved} may reach. Whoever took all of a backlog would have to give it back. */
  volatile long limit = Long.MAX_VALUE;

  /** Whether a destination has refused a message for good. */
  volatile boolean hasInvalid;

  /** Whether a request has crossed whose reply cannot. */
  volatile boolean hasLostReply;

  /** Set when a bridge has lost its consumer of an auto-delete queue in RabbitMQ. */
  final AtomicBoolean hasLostConsumer = new AtomicBoolean();

  /**
   * Whether the bridge that pulls does so without a consumer. It sets this, and the lane ends it.
   */
  volatile boolean isPolling;

  /** What RabbitMQ's management API last said about the queue. */
  volatile RabbitSide.Use listed = RabbitSide.Use.NONE;

  /** Only for the thread of the bridges. */
  final Headroom headroom = new Headroom();

  volatile Protocol protocol = Protocol.BASIC_SO_FAR;

  /** Whether the bridge may take more. */
  boolean hasRoom() {
    return moved.get() < limit;
  }
}
