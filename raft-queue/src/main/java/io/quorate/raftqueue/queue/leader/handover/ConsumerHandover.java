package io.quorate.raftqueue.queue.leader.handover;

import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeaders;
import java.util.HashSet;
import java.util.Set;

/**
 * The beginning of a leadership: the frontends hand over their consumers and unacknowledged
 * messages.
 *
 * <pre>
 *   waiting --all expected nodes attached, or HANDOVER_TIMEOUT--> delivering
 *   delivering --all attached and RECONNECT_GRACE passed, or 11 timeouts--> consumers known
 * </pre>
 *
 * Expected are the nodes with a link when the leadership begins.
 *
 * <p>Invariant: nothing is delivered while waiting. No queue is deleted for lack of a consumer
 * before the consumers are known.
 */
public final class ConsumerHandover {

  /** How many timeouts longer than deliveries the deletion of queues waits for a slow node. */
  public static final long SLOW_NODE_FACTOR = 10;

  private final QueueLeaders queues;
  private final LeaderContext context;
  private final Set<Integer> expected;
  private boolean gracePassed;

  /**
   * @param expected nodes whose frontends are connected now
   */
  public ConsumerHandover(LeaderContext context, QueueLeaders queues, Set<Integer> expected) {
    this.context = context;
    this.queues = queues;
    this.expected = new HashSet<>(expected);
    int timeoutMs = context.options().handoverTimeoutMs();
    context.schedule(this::beginDelivery, timeoutMs);
    context.schedule(this::passGrace, context.options().reconnectGraceMs());
    context.schedule(this::endHandover, (SLOW_NODE_FACTOR + 1) * timeoutMs);
  }

  void attached(int node) {
    boolean last = expected.remove(node) && expected.isEmpty();
    if (expected.isEmpty()) {
      beginDelivery();
    }
    if (last && gracePassed) {
      // requests that the node had sent to the last leader arrive now
      context.schedule(this::endHandover, context.options().reconnectGraceMs());
    }
  }

  private void beginDelivery() {
    if (!queues.isDelivering()) {
      queues.beginDelivery();
      queues.closeAbandoned();
    }
  }

  private void passGrace() {
    gracePassed = true;
    if (expected.isEmpty()) {
      endHandover();
    }
  }

  private void endHandover() {
    if (!queues.consumersKnown()) {
      queues.endHandover();
      queues.closeAbandoned();
    }
  }
}
