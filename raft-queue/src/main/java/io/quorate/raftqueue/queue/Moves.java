package io.quorate.raftqueue.queue;

import io.quorate.log.v1.MoveRecord;
import io.quorate.raftqueue.digest.Digest;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The queues that are entering a shard, have entered it or have left it. Only {@link ShardState}
 * changes them.
 *
 * <p>Invariant: a sealed queue and an incoming copy are here and not among the queues of the state,
 * so no other operation can change them. A record stays until its queue is deleted: an operation
 * for a queue that has left is turned away, however late it comes.
 */
public final class Moves {

  /** What an entry has done. */
  public enum Event {
    /** The queue was sealed, or dropped. */
    LEFT,
    NOT_SEALED,
    COPY_BEGUN,
    ARRIVED
  }

  private final Map<Long, MoveRecord> records = new HashMap<>();

  /** Sealed queues and incoming copies. */
  private final Map<Long, QueueState> copies = new HashMap<>();

  private final Digest digest;

  Moves(Digest digest) {
    this.digest = digest;
  }

  public boolean isEmpty() {
    return records.isEmpty();
  }

  public boolean has(long queueId) {
    return records.containsKey(queueId);
  }

  /** The empty record for a queue without one. */
  public MoveRecord of(long queueId) {
    MoveRecord record = records.get(queueId);
    return record == null ? MoveRecord.newBuilder().setQueueId(queueId).build() : record;
  }

  public Collection<MoveRecord> all() {
    return Collections.unmodifiableCollection(records.values());
  }

  /** Whether a queue has left this shard, or has not arrived yet. */
  public boolean isAway(long queueId) {
    MoveRecord record = records.isEmpty() ? null : records.get(queueId);
    return record != null
        && (record.getLeftBy() > record.getArrivedBy() || record.getIncoming() != 0);
  }

  /** The sealed queue, or the incoming copy. */
  public @Nullable QueueState copy(long queueId) {
    return copies.get(queueId);
  }

  public Collection<QueueState> copies() {
    return Collections.unmodifiableCollection(copies.values());
  }

  void putCopy(QueueState copy) {
    copies.put(copy.id(), copy);
  }

  @Nullable QueueState removeCopy(long queueId) {
    return copies.remove(queueId);
  }

  void put(MoveRecord.Builder changed) {
    MoveRecord record = changed.build();
    remove(record.getQueueId());
    records.put(record.getQueueId(), record);
    digest.add(hash(record));
  }

  void remove(long queueId) {
    MoveRecord removed = records.remove(queueId);
    if (removed != null) {
      digest.add(-hash(removed));
    }
  }

  private static long hash(MoveRecord record) {
    long id = record.getQueueId();
    return Digest.move(id, record.getIsSealed() ? 1 : 0, record.getArrivedBy(), record.getLeftBy())
        + Digest.move(
            id, 2 + record.getRecordPartsCount(), record.getIncoming(), record.getAttempt())
        + (record.getGivenUp() == 0 ? 0 : Digest.move(id, -1, record.getGivenUp(), 0));
  }
}
