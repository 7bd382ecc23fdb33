package io.quorate.frontend.core.consuming;

import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;

/**
 * Which records of a stream a consumer wants next, and up to which it has acked all. Its sets are
 * bounded by the prefetch, since requeued records are delivered before new ones.
 */
final class StreamProgress {

  private final TreeSet<Long> unacked = new TreeSet<>();
  private final TreeSet<Long> requeued = new TreeSet<>();

  /** All records before it were delivered or passed over. */
  private long next;

  /** Forgets all deliveries. */
  void restartAt(long offset) {
    unacked.clear();
    requeued.clear();
    next = offset;
  }

  long next() {
    return next;
  }

  /** The first offset that the consumer wants. */
  long wanted() {
    return requeued.isEmpty() ? next : requeued.first();
  }

  /**
   * The reader has reached a record, at {@link #wanted} or later. Returns whether it is wanted.
   * Requeued records before it are not in the stream any more.
   */
  boolean reach(long offset) {
    if (!requeued.isEmpty()) {
      requeued.headSet(offset).clear();
    }
    if (offset < next) {
      return requeued.remove(offset);
    }
    next = offset + 1;
    return true;
  }

  /** Only for a consumer whose acks count. */
  void onDelivered(long offset) {
    unacked.add(offset);
  }

  void ack(long offset) {
    unacked.remove(offset);
  }

  /** False if the record is not unacknowledged. */
  boolean requeue(long offset) {
    return unacked.remove(offset) && requeued.add(offset);
  }

  /** The oldest record that is delivered and not acked, or {@code none}. */
  long firstUnackedOr(long none) {
    return unacked.isEmpty() ? none : unacked.first();
  }

  boolean areUnacked(Collection<Long> offsets) {
    return unacked.containsAll(offsets);
  }

  /** The offset up to which all records are acked or passed over, if these are acked too. */
  long ackedWith(Set<Long> acked) {
    for (long offset : unacked) {
      if (!acked.contains(offset)) {
        return Math.min(offset, wanted()) - 1;
      }
    }
    return wanted() - 1;
  }
}
