package io.quorate.frontend.core;

import io.quorate.raftqueue.api.QueueRef;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Gathers the acks, rejects and requeues of one consumer, or of one {@code basic.get}, during a
 * burst: the broker is called once for each kind.
 */
public final class AckBatch {

  /** What a client says of a delivery. */
  public enum Kind {
    ACK,
    /** Without requeue: the queue drops the message or dead-letters it. */
    REJECT,
    REQUEUE
  }

  private static final class Positions {
    private long[] positions = {};
    private int count;

    void add(long position) {
      if (count == positions.length) {
        positions = Arrays.copyOf(positions, Math.max(16, count * 2));
      }
      positions[count++] = position;
    }

    long[] take() {
      long[] taken = Arrays.copyOf(positions, count);
      count = 0;
      return taken;
    }
  }

  private final QueueRef queue;
  private final long consumerId;
  private final @Nullable Subscription consumer;
  private final Positions[] kinds = {new Positions(), new Positions(), new Positions()};

  /**
   * @param consumerId identifies the consumer, or the {@code basic.get}, to the broker
   * @param consumer null for a {@code basic.get}
   */
  public AckBatch(QueueRef queue, long consumerId, @Nullable Subscription consumer) {
    this.queue = queue;
    this.consumerId = consumerId;
    this.consumer = consumer;
  }

  QueueRef queue() {
    return queue;
  }

  long consumerId() {
    return consumerId;
  }

  public @Nullable Subscription consumer() {
    return consumer;
  }

  boolean isEmpty() {
    return kinds[0].count + kinds[1].count + kinds[2].count == 0;
  }

  void add(Kind kind, long position) {
    kinds[kind.ordinal()].add(position);
  }

  /** The positions of one kind, in the order in which they were added; the batch forgets them. */
  long[] take(Kind kind) {
    return kinds[kind.ordinal()].take();
  }
}
