package io.quorate.raftqueue.queue.leader.turns;

import java.util.HashSet;
import java.util.Set;

/** What {@code ShardMoves} demands of the rest of the leader. Nearly always nothing. */
public final class MovingQueues {

  /** They deliver nothing and their requests wait: a seal is in the log, or they have arrived. */
  public final Set<Long> halted = new HashSet<>();

  /** The halted ones that deliver when the timeout of their handover ends, if not before. */
  public final Set<Long> handingOver = new HashSet<>();

  /** A node may not have handed over its consumers from the source yet. */
  public final Set<Long> awaitingConsumers = new HashSet<>();

  public boolean isHalted(long queueId) {
    return !halted.isEmpty() && halted.contains(queueId);
  }

  public boolean awaitsConsumers(long queueId) {
    return !awaitingConsumers.isEmpty() && awaitingConsumers.contains(queueId);
  }
}
