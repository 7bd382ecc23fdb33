package io.quorate.raftqueue.cluster.health;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;

/**
 * Tells up to which moment a replica has everything that its group has committed. All times are
 * those of the replica's node, so no clocks have to agree. Pure and thread-safe.
 */
final class ReplicaAge {

  /** Further answers are dropped, which makes the replica look older than it is. */
  private static final int MAX_ANSWERS = 4_096;

  private record Answer(long askedNanos, long commitIndex) {}

  private final Deque<Answer> unreached = new ArrayDeque<>();
  private OptionalLong completeNanos = OptionalLong.empty();

  /** The leader has told its commit index, which was no higher when the question left. */
  synchronized void onAnswer(long askedNanos, long commitIndex) {
    if (unreached.size() < MAX_ANSWERS) {
      unreached.add(new Answer(askedNanos, commitIndex));
    }
  }

  /**
   * Returns the moment; empty if the replica has not reached any answer yet.
   *
   * @param ownIndex the last committed entry that the replica has forced
   */
  synchronized OptionalLong completeUntil(long ownIndex) {
    while (!unreached.isEmpty() && unreached.element().commitIndex <= ownIndex) {
      long asked = unreached.remove().askedNanos;
      if (completeNanos.isEmpty() || asked - completeNanos.getAsLong() > 0) {
        completeNanos = OptionalLong.of(asked);
      }
    }
    return completeNanos;
  }
}
