package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.QueueDefinition;
import java.util.ArrayList;
import java.util.List;

/** Counts the changes of the catalog and collects the deleted and the redefined queues. */
final class Changes {

  private List<QueueDefinition> deletedQueues = new ArrayList<>();
  private final List<QueueDefinition> redefinedQueues = new ArrayList<>();
  private long count;

  void add() {
    count++;
  }

  void addDeletedQueue(QueueDefinition queue) {
    count++;
    deletedQueues.add(queue);
  }

  /** An existing queue has this definition now. */
  void addRedefinedQueue(QueueDefinition queue) {
    count++;
    redefinedQueues.add(queue);
  }

  List<QueueDefinition> takeRedefinedQueues() {
    List<QueueDefinition> taken = List.copyOf(redefinedQueues);
    redefinedQueues.clear();
    return taken;
  }

  long count() {
    return count;
  }

  /** The queues that were deleted since the last call, in order. */
  List<QueueDefinition> takeDeletedQueues() {
    List<QueueDefinition> taken = deletedQueues;
    deletedQueues = new ArrayList<>();
    return taken;
  }
}
