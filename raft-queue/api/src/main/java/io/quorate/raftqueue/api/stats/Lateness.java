package io.quorate.raftqueue.api.stats;

/**
 * How far the leader of a queue is behind with its own work. Each time is a lower bound, and is 0
 * if there is no such work.
 *
 * @param dueMs for how long a message whose delay or retry pause has ended has waited while a
 *     consumer had room
 * @param expiredMs for how long an expired message has waited for its removal
 * @param lettersMs for how long a dead letter has waited
 * @param areLettersHeldUp whether no target has taken a dead letter for longer than a failover
 *     takes
 */
public record Lateness(long dueMs, long expiredMs, long lettersMs, boolean areLettersHeldUp) {

  public static final Lateness NONE = new Lateness(0, 0, 0, false);
}
