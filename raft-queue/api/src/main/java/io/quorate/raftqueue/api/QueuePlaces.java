package io.quorate.raftqueue.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** What the catalog knows of the moves of queues. Thread-safe. */
public interface QueuePlaces {

  /** See {@link #handoverMark}. */
  long HANDING_OVER = -1;

  /** Those under way, by the id of the queue. */
  List<QueueMove> moves();

  /** Null if the queue is deleted, or not known here yet. */
  @Nullable QueuePlace place(long queueId);

  boolean isDeleted(long queueId);

  /** The queues that have moved or are moving. */
  List<Long> movedQueueIds();

  /**
   * Another number after each move that has taken a queue from a shard or given it one; 0 if none
   * is known. {@link #HANDING_OVER} while such a move is committed and not finished.
   */
  long handoverMark(int shard);
}
