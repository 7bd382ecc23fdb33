package io.quorate.raftqueue.client;

import io.quorate.raftqueue.api.catalog.QueueRef;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Counts for how many ticks the leader of a shard has owed this node an answer and has given none.
 * Operations and requests are counted apart, so that answers to the one do not hide the other.
 *
 * <p>Some requests wait for a good reason, such as a queue that moves, and the leader lets others
 * pass them. So when no request is answered, this class asks for the totals of the shard, which
 * wait only for earlier operations. For one thread at a time.
 */
public final class Silence {
  private static final int TICKS_BEFORE_PROBE = 2;

  private final int shard;
  private final ShardClient client;
  private @Nullable Integer lastLeader;
  private long lastUnconfirmed;
  private long lastReplies;
  private int operationTicks;
  private int requestTicks;
  private @Nullable CompletableFuture<?> probe;

  /** The last operation for which the probe waits. */
  private long probedSequence;

  public Silence(int shard, ShardClient client) {
    this.shard = shard;
    this.client = client;
  }

  /**
   * Returns for how many calls in a row something has waited in vain.
   *
   * @param leader the leading node; null if this node knows none
   */
  public int tick(@Nullable Integer leader) {
    synchronized (client.lock) {
      boolean isOwed = leader != null && leader.equals(lastLeader) && !client.connection.isClosed();
      long unconfirmed = client.operations.firstUnconfirmed();
      long replies = client.requests.replies();
      boolean hasConfirmed = unconfirmed != lastUnconfirmed;
      boolean awaitsConfirm =
          !client.connection.isAttached() || unconfirmed <= client.operations.lastSequence();
      operationTicks = isOwed && awaitsConfirm && !hasConfirmed ? operationTicks + 1 : 0;

      // A probe that has timed out is repeated, so the finding outlasts the requests of clients.
      boolean awaitsReply =
          !client.requests.isEmpty()
              || (requestTicks > 0 && probe != null && probe.isCompletedExceptionally());
      boolean isProbeNearer = hasConfirmed && lastUnconfirmed <= probedSequence;
      requestTicks =
          isOwed && awaitsReply && replies == lastReplies && !isProbeNearer ? requestTicks + 1 : 0;
      if (requestTicks >= TICKS_BEFORE_PROBE && (probe == null || probe.isDone())) {
        probedSequence = client.operations.lastSequence();
        probe = client.requests().stats(new QueueRef(0, shard));
      }
      lastLeader = leader;
      lastUnconfirmed = unconfirmed;
      lastReplies = replies;
      return Math.max(operationTicks, requestTicks);
    }
  }
}
