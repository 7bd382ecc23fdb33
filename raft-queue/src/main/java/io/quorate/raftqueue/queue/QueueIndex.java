package io.quorate.raftqueue.queue;

import io.quorate.raftqueue.stream.StreamState;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds some queues of a {@link ShardState} without a look at all others. It is no part of the
 * replicated state: each replica settles its changed queues at its own times. For one thread.
 */
public final class QueueIndex {

  /** Those that entries have changed, created or deleted since they were settled. */
  private final Set<QueueState> changed = new LinkedHashSet<>();

  /** Those that had messages when they were settled, the longest first. */
  private final NavigableSet<QueueState> byLength =
      new TreeSet<>(
          Comparator.<QueueState>comparingLong(queue -> -queue.settledLength)
              .thenComparingLong(QueueState::id));

  private final Set<StreamState> streams = new LinkedHashSet<>();

  void add(QueueState queue) {
    StreamState stream = queue.stream();
    if (stream != null) {
      streams.add(stream);
    }
    onChanged(queue);
  }

  void remove(QueueState queue) {
    streams.remove(queue.stream());
    byLength.remove(queue);
    queue.isDeleted = true;
    onChanged(queue);
  }

  /** Called for each operation, so a busy queue costs only the test of a flag. */
  public void onChanged(QueueState queue) {
    if (!queue.hasJustChanged) {
      queue.hasJustChanged = true;
      changed.add(queue);
    }
  }

  public Collection<QueueState> changed() {
    return Collections.unmodifiableCollection(changed);
  }

  /**
   * Takes the changed queue whose turn it is. One that has changed since its last turn stays for
   * another round.
   *
   * @return the queue if it is settled now; it may be deleted
   */
  public @Nullable QueueState settleNext() {
    if (changed.isEmpty()) {
      return null;
    }
    QueueState queue = changed.iterator().next();
    changed.remove(queue);
    if (queue.hasJustChanged) {
      queue.hasJustChanged = false;
      changed.add(queue);
      return null;
    }
    if (!queue.isDeleted && !Outbox.isOutbox(queue.id()) && queue.settledLength != queue.length()) {
      byLength.remove(queue);
      queue.settledLength = queue.length();
      if (queue.settledLength > 0) {
        byLength.add(queue);
      }
    }
    return queue;
  }

  /** By their length when they were settled last. */
  public Collection<QueueState> longestFirst() {
    return Collections.unmodifiableCollection(byLength);
  }

  public Collection<StreamState> streams() {
    return Collections.unmodifiableCollection(streams);
  }
}
