package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.BrokerObserver.Change;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Counts the changes of the catalog and collects the deleted and the redefined queues. */
final class Changes {

  private List<QueueDefinition> deletedQueues = new ArrayList<>();
  private final List<QueueDefinition> redefinedQueues = new ArrayList<>();
  private long count;
  private @Nullable List<Change> collected;

  /** Sets the list that {@link #note} adds to; null if nobody wants to know. */
  void collectInto(@Nullable List<Change> list) {
    collected = list;
  }

  boolean isCollecting() {
    return collected != null;
  }

  /** Only tells of a change: it does not count it. */
  void note(@Nullable Object before, @Nullable Object after) {
    if (collected != null && (before != null || after != null)) {
      collected.add(new Change(before, after));
    }
  }

  void notePolicies(Policies before, Policies after) {
    if (isCollecting()) {
      after.forEachChange(
          before, (old, now) -> note(Policies.definitionOf(old), Policies.definitionOf(now)));
    }
  }

  void add() {
    count++;
  }

  void addDeletedQueue(QueueDefinition queue) {
    count++;
    deletedQueues.add(queue);
    note(queue, null);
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
