package io.quorate.raftqueue.shard;

import io.quorate.raftqueue.queue.leader.context.QueueDefinitions;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Retries operations on queues that this node's catalog did not know yet. A change of the catalog
 * wakes the event loop only if an operation waits for it, or if a policy has changed.
 *
 * <p>Invariant: no change is missed, since {@link #endBurst} sets {@link #waiting} before it reads
 * the catalog.
 */
final class CatalogWatcher {

  private final EventLoop loop;
  private final QueueDefinitions definitions;
  private final Runnable retry;
  private volatile boolean waiting;
  private volatile @Nullable Object settingsVersion;

  /** {@link QueueDefinitions#lastQueueId} at the last retry. */
  private long lastQueueId = -1;

  /**
   * @param retry runs on the loop
   */
  private volatile Set<Integer> drainedNodes = Set.of();

  CatalogWatcher(EventLoop loop, QueueDefinitions definitions, Runnable retry) {
    this.loop = loop;
    this.definitions = definitions;
    this.retry = retry;
  }

  /** Any thread. */
  void catalogChanged() {
    Set<Integer> drained = definitions.nodesAboutToStop();
    if (waiting
        || settingsVersion != definitions.settingsVersion()
        || !drained.equals(drainedNodes)) {
      drainedNodes = drained;
      settingsVersion = definitions.settingsVersion();
      loop.execute(retry);
    }
  }

  /**
   * On the loop.
   *
   * @param anyWaiting whether an operation waits for a queue
   */
  void endBurst(boolean anyWaiting) {
    waiting = anyWaiting;
    if (anyWaiting) {
      long current = definitions.lastQueueId();
      if (current != lastQueueId) {
        lastQueueId = current;
        loop.execute(retry);
      }
    }
  }
}
