package io.quorate.raftqueue.api.catalog;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** What the catalog knows of the moves of queues. Thread-safe. */
public interface QueuePlaces {

  /** Those under way, by the id of the queue. */
  List<QueueMove> moves();

  /** Null if the queue is deleted, or not known here yet. */
  @Nullable QueuePlace place(long queueId);

  boolean isDeleted(long queueId);

  /** The queues that have moved or are moving. */
  List<Long> movedQueueIds();
}
