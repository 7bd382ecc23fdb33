package io.quorate.raftqueue.queue.leader.turns;

import io.quorate.raftqueue.api.catalog.QueueSettings;

/**
 * One turn of a queue, or one decision about it: first whether this node had the catalog's lease,
 * and then one reading of the settings. The catalog has its own thread, so a second reading could
 * find a policy deleted, and its dead-letter exchange with it.
 *
 * <p>The lease can end at any time, so no field and no timer may keep a turn.
 */
public final class Turn {

  private final ScheduledQueue queue;
  private final boolean hasLease;
  private final QueueSettings settings;
  private boolean isLeaseRequired;

  Turn(ScheduledQueue queue, boolean hasLease, QueueSettings settings) {
    this.queue = queue;
    this.hasLease = hasLease;
    this.settings = settings;
  }

  /** Without the lease they may be out of date, and must not remove anything. */
  public QueueSettings settings() {
    return settings;
  }

  /** Whether the settings have every change that was answered to a client. */
  public boolean hasLease() {
    return hasLease;
  }

  /**
   * As {@link #hasLease}, for a turn that has something to remove. Only this keeps the catalog's
   * group awake. After false, the queue gets another turn when the catalog has answered.
   */
  public boolean requireLease() {
    if (!isLeaseRequired) {
      isLeaseRequired = true;
      queue.onLeaseRequired(hasLease);
    }
    return hasLease;
  }
}
