package io.quorate.raftqueue.raft.election;

import io.quorate.raftqueue.raft.Checksums.Position;

/**
 * Decides the votes of a {@linkplain Floor#isBlank blank} replica. It cannot tell a new group from
 * the loss of its disk, so it votes only as long as the group looks new. Thread-safe.
 */
public final class FoundingVotes {

  /** The first leader writes the members there. No client waits for this entry. */
  private static final long FIRST_ENTRY = 0;

  /** Whether a majority was as empty as this replica: the group is new, and nothing is lost. */
  private boolean isFounder;

  /** Whether a candidate had entries, which shows that the group is not new. */
  private boolean hasSeenLog;

  /**
   * Returns whether the replica may answer a candidate, or be the candidate itself.
   *
   * @param hasVoted whether its disk has a vote. A founder that restarts before it gets the first
   *     entry has one, and an emptied member has none
   */
  public synchronized boolean admit(Position candidateLast, boolean isPreVote, boolean hasVoted) {
    hasSeenLog |= candidateLast.index() > (hasVoted ? FIRST_ENTRY : Floor.NO_ENTRY.index());
    // An empty candidate is refused too, because two emptied members would found the group anew.
    if (hasSeenLog && !isFounder) {
      return false;
    }
    // An empty candidate gets past the pre-vote only if a majority is empty.
    isFounder |= candidateLast.equals(Floor.NO_ENTRY) && !isPreVote;
    return true;
  }
}
