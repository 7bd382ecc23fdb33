package io.quorate.raftqueue.queue.storage;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Queues in lists by the size of their messages in memory, rounded down to a power of two. Finds
 * one of the largest in constant time. For one thread.
 */
final class ResidentQueues {

  private final @Nullable QueueMessages[] heads = new QueueMessages[Long.SIZE];

  /** To be called when {@link QueueMessages#evictableBytes} of a queue has changed. */
  void update(QueueMessages queue) {
    int rank =
        queue.evictableBytes() <= 0 ? -1 : 63 - Long.numberOfLeadingZeros(queue.evictableBytes());
    if (rank != queue.loadRank) {
      unlink(queue);
      if (rank >= 0) {
        link(queue, rank);
      }
    }
  }

  /** A queue with at least half the bytes of the largest; null if all are empty. */
  @Nullable QueueMessages largest() {
    for (int rank = Long.SIZE - 1; rank >= 0; rank--) {
      if (heads[rank] != null) {
        return heads[rank];
      }
    }
    return null;
  }

  /**
   * @param bytes a power of two; the action gets the queues that have at least so many in memory
   */
  void forEachWith(long bytes, Consumer<QueueMessages> action) {
    for (int rank = Long.numberOfTrailingZeros(bytes); rank < Long.SIZE; rank++) {
      for (QueueMessages queue = heads[rank]; queue != null; queue = queue.nextResident) {
        action.accept(queue);
      }
    }
  }

  private void link(QueueMessages queue, int rank) {
    QueueMessages head = heads[rank];
    queue.nextResident = head;
    queue.previousResident = null;
    if (head != null) {
      head.previousResident = queue;
    }
    heads[rank] = queue;
    queue.loadRank = rank;
  }

  private void unlink(QueueMessages queue) {
    if (queue.loadRank < 0) {
      return;
    }
    QueueMessages previous = queue.previousResident;
    QueueMessages next = queue.nextResident;
    if (previous == null) {
      heads[queue.loadRank] = next;
    } else {
      previous.nextResident = next;
    }
    if (next != null) {
      next.previousResident = previous;
    }
    queue.nextResident = null;
    queue.previousResident = null;
    queue.loadRank = -1;
  }
}
