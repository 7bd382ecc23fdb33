package io.quorate.bridge.migration;

import io.quorate.raftqueue.api.failure.RefusedException;
import java.io.IOException;

/**
 * A durable queue in RabbitMQ that holds the bindings of an auto-delete queue. If a bridge is the
 * last consumer of that queue, a failed connection deletes it, but the reserve goes on collecting.
 * The reserve has a bridge of its own. For one thread.
 */
final class Reserve {
  /** Clients and the {@link Mirror} can add bindings to the queue at any time. */
  private static final long CHECK_MS = 2_000;

  final Traffic traffic = new Traffic();

  private boolean exists;
  private boolean wasNeeded;

  /** Whether all bindings are known to be back at the queue. */
  private boolean isUnbound;

  private long dueMs;
  private long boundMs = -Polls.LAG_MS;

  /** When the queue's bridge has moved so many, it has all that is older than the reserve. */
  private long olderMessages;

  /** The list of RabbitMQ's queues can be older than the reserve. */
  void observeListed(boolean isListed, long nowMs) {
    exists = isListed || nowMs - boundMs < Polls.LAG_MS;
  }

  /**
   * @param ready the messages in RabbitMQ's queue itself
   * @param moved how many the bridge of that queue has moved
   */
  void observeBacklog(long ready, long moved) {
    olderMessages = ready == 0 ? 0 : Math.min(olderMessages, moved + ready + Crossing.PREFETCH);
  }

  boolean canPull(long moved) {
    return exists && (!wasNeeded || moved >= olderMessages);
  }

  boolean isDue(boolean isNeeded, long nowMs) {
    return (isNeeded || (exists && !isUnbound)) && (isNeeded != wasNeeded || nowMs >= dueMs);
  }

  long dueMs() {
    return dueMs;
  }

  void placeBindings(Rebinding rebinding, boolean isNeeded, long nowMs) throws IOException {
    olderMessages = isNeeded && !wasNeeded ? Long.MAX_VALUE : olderMessages;
    wasNeeded = isNeeded;
    dueMs = nowMs + CHECK_MS;
    isUnbound = false;
    try {
      if (!isNeeded) {
        rebinding.fromReserve();
        isUnbound = true;
      } else if (rebinding.toReserve()) {
        exists = true;
        boundMs = nowMs;
      }
    } catch (RefusedException e) {
      if (e.reason() != RefusedException.Reason.NOT_FOUND) { // the mirror declares the queue again
        throw e;
      }
    }
  }
}
