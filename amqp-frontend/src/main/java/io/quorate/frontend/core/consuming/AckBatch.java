package io.quorate.frontend.core.consuming;

import io.quorate.message.v1.Feedback;
import io.quorate.raftqueue.api.catalog.QueueRef;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

  /** Rejected or requeued messages of which a client has said the same. */
  record Returned(Kind kind, @Nullable Feedback feedback, long[] positions) {}

  private final QueueRef queue;
  private final long consumerId;
  private final @Nullable Subscription consumer;
  private final Positions[] kinds = ofEachKind();
  private final Map<Feedback, Positions[]> remarks = new HashMap<>();

  /**
   * @param consumerId identifies the consumer, or the {@code basic.get}, to the broker
   * @param consumer null for a {@code basic.get}
   */
  public AckBatch(QueueRef queue, long consumerId, @Nullable Subscription consumer) {
    this.queue = queue;
    this.consumerId = consumerId;
    this.consumer = consumer;
  }

  public QueueRef queue() {
    return queue;
  }

  public long consumerId() {
    return consumerId;
  }

  public @Nullable Subscription consumer() {
    return consumer;
  }

  /** Acks of a stream remove nothing: they return credit, and may store an offset. */
  public boolean isOfStream() {
    return consumer != null && consumer.isOfStream();
  }

  /** Null unless its acks store an offset in a stream. */
  public @Nullable NamedConsumer named() {
    StreamConsumer stream = consumer == null ? null : consumer.stream();
    return stream == null ? null : stream.named();
  }

  boolean isEmpty() {
    return kinds[0].count + kinds[1].count + kinds[2].count == 0 && remarks.isEmpty();
  }

  /** The feedback of an ack is ignored, because no message is left that it could describe. */
  void add(Kind kind, long position, @Nullable Feedback feedback) {
    Positions[] alike =
        feedback == null || kind == Kind.ACK
            ? kinds
            : remarks.computeIfAbsent(feedback, key -> ofEachKind());
    alike[kind.ordinal()].add(position);
  }

  private static Positions[] ofEachKind() {
    return new Positions[] {new Positions(), new Positions(), new Positions()};
  }

  /** All but the acks, the oldest messages first; the batch forgets them. */
  List<Returned> takeReturned() {
    if (kinds[Kind.REJECT.ordinal()].count + kinds[Kind.REQUEUE.ordinal()].count == 0
        && remarks.isEmpty()) {
      return List.of();
    }
    List<Returned> all = new ArrayList<>();
    for (Kind kind : List.of(Kind.REJECT, Kind.REQUEUE)) {
      all.add(new Returned(kind, null, take(kind)));
      remarks.forEach(
          (feedback, alike) -> all.add(new Returned(kind, feedback, alike[kind.ordinal()].take())));
    }
    remarks.clear();
    all.removeIf(some -> some.positions().length == 0);
    all.stream()
        .filter(some -> some.kind() == Kind.REQUEUE)
        .forEach(some -> Arrays.sort(some.positions()));
    all.sort(Comparator.comparingLong(some -> some.positions()[0]));
    return all;
  }

  /** The positions of one kind, in the order in which they were added; the batch forgets them. */
  long[] take(Kind kind) {
    return kinds[kind.ordinal()].take();
  }
}
