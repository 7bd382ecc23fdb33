package io.quorate.frontend.core.publishing;

import io.quorate.frontend.core.consuming.AckBatch;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The unacknowledged deliveries of a channel, by delivery tag. Tags only rise, so they are kept in
 * sorted arrays: an ack is found in one step when acks arrive in order, else by binary search.
 *
 * <p>Invariant: memory is at most twice the number of unacknowledged deliveries, whatever their
 * tags.
 */
public final class UnackedDeliveries {

  /** Receives a removed delivery. */
  @FunctionalInterface
  public interface Receiver {

    /**
     * @param batch sends the ack or the requeue to the queue
     * @param position of the message in its queue
     */
    void accept(long tag, AckBatch batch, long position);
  }

  private static final int INITIAL_CAPACITY = 16;

  private long[] tags = new long[INITIAL_CAPACITY];
  private long[] positions = new long[INITIAL_CAPACITY];
  // null marks an acked delivery between unacknowledged ones
  private @Nullable AckBatch[] batches = new @Nullable AckBatch[INITIAL_CAPACITY];
  private int head;
  private int tail;
  private int count;

  public int count() {
    return count;
  }

  /** Those of one consumer; for administration. */
  public int count(AckBatch batch) {
    return (int) Arrays.stream(batches, head, tail).filter(one -> one == batch).count();
  }

  /** Number of deliveries that fit without more memory. */
  int capacity() {
    return tags.length;
  }

  /**
   * @param tag greater than all tags added before
   */
  public void add(long tag, AckBatch batch, long position) {
    if (tail == tags.length) {
      makeRoom();
    }
    tags[tail] = tag;
    positions[tail] = position;
    batches[tail] = batch;
    tail++;
    count++;
  }

  /** Removes one; false if the tag is unknown or already acked. */
  public boolean remove(long tag, Receiver receiver) {
    int index = find(tag);
    if (index < 0) {
      return false;
    }
    take(index, receiver);
    skipAckedHead();
    return true;
  }

  /**
   * Removes all up to and including {@code tag}, oldest first; false if {@code tag} itself is
   * unknown or already acked, nothing is removed then.
   */
  public boolean removeUpTo(long tag, Receiver receiver) {
    int last = find(tag);
    if (last < 0) {
      return false;
    }
    for (int index = head; index <= last; index++) {
      take(index, receiver);
    }
    skipAckedHead();
    return true;
  }

  /** Removes all, oldest first. */
  public void removeAll(Receiver receiver) {
    for (int index = head; index < tail; index++) {
      take(index, receiver);
    }
    skipAckedHead();
  }

  /** Removes those with tags from {@code first} to {@code last}, oldest first. */
  public void removeRange(long first, long last, Receiver receiver) {
    int found = Arrays.binarySearch(tags, head, tail, first);
    for (int index = found < 0 ? -found - 1 : found; index < tail && tags[index] <= last; index++) {
      take(index, receiver);
    }
    skipAckedHead();
  }

  /** Removes those of one consumer, oldest first. */
  public void removeAll(AckBatch batch, Receiver receiver) {
    for (int index = head; index < tail; index++) {
      if (batches[index] == batch) {
        take(index, receiver);
      }
    }
    skipAckedHead();
  }

  /** Passes on those of one consumer, oldest first, and keeps them. */
  public void forEach(AckBatch batch, Receiver receiver) {
    for (int index = head; index < tail; index++) {
      if (batches[index] == batch) {
        receiver.accept(tags[index], batch, positions[index]);
      }
    }
  }

  /** Adds removed deliveries again, each at the place of its tag. */
  public void restore(List<Transaction.HeldAck> removed) {
    if (removed.isEmpty()) {
      return;
    }
    TreeMap<Long, Transaction.HeldAck> byTag = new TreeMap<>();
    removeAll(
        (tag, batch, at) ->
            byTag.put(tag, new Transaction.HeldAck(tag, batch, at, AckBatch.Kind.ACK)));
    removed.forEach(ack -> byTag.put(ack.tag(), ack));
    byTag.values().forEach(ack -> add(ack.tag(), ack.batch(), ack.position()));
  }

  private void take(int index, Receiver receiver) {
    AckBatch batch = batches[index];
    if (batch != null) {
      batches[index] = null;
      count--;
      receiver.accept(tags[index], batch, positions[index]);
    }
  }

  private int find(long tag) {
    if (head == tail) {
      return -1;
    }
    long dense = head + (tag - tags[head]);
    int index =
        dense >= head && dense < tail && tags[(int) dense] == tag
            ? (int) dense
            : Arrays.binarySearch(tags, head, tail, tag);
    return index >= 0 && batches[index] != null ? index : -1;
  }

  private void skipAckedHead() {
    while (head < tail && batches[head] == null) {
      head++;
    }
    if (head == tail) {
      head = 0;
      tail = 0;
      if (tags.length > 4096) {
        resize(INITIAL_CAPACITY);
      }
    }
  }

  private void makeRoom() {
    int kept = 0;
    for (int index = head; index < tail; index++) {
      if (batches[index] != null) {
        tags[kept] = tags[index];
        positions[kept] = positions[index];
        batches[kept] = batches[index];
        kept++;
      }
    }
    Arrays.fill(batches, kept, tail, null);
    head = 0;
    tail = kept;
    if (kept > tags.length / 2) {
      resize(tags.length * 2);
    }
  }

  private void resize(int capacity) {
    tags = Arrays.copyOf(tags, capacity);
    positions = Arrays.copyOf(positions, capacity);
    batches = Arrays.copyOf(batches, capacity);
  }
}
