package io.quorate.raftqueue.raft.election;

import io.quorate.raftqueue.raft.Checksums.Position;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides whom a replica may vote for when it may have acknowledged entries that it no longer has.
 * It votes, also for itself, only for a candidate whose last entry reaches both entries of its
 * floor. The model in docs/contributing/model.md has a counterexample for each rule here.
 *
 * @param firm an entry that a leader, a snapshot or a recovery has named
 * @param inDoubt the last entry that the log may have had before a start cut it
 * @param formerVoters the voters before that cut, since the rest of the log may name others
 */
public record Floor(Position firm, Position inDoubt, Set<Integer> formerVoters) {

  /** Stands for the end of an empty log, and for an entry of the floor that is not set. */
  public static final Position NO_ENTRY = new Position(0, -1);

  public static final Floor NONE = new Floor(NO_ENTRY, NO_ENTRY, Set.of());

  public Floor {
    formerVoters =
        inDoubt.equals(NO_ENTRY)
            ? Set.of()
            : Collections.unmodifiableSet(new TreeSet<>(formerVoters));
  }

  /** Returns a position. Ratis names the end of an empty log in several ways, all with term 0. */
  public static Position entry(long term, long index) {
    return term <= 0 || index < 0 ? NO_ENTRY : new Position(term, index);
  }

  /**
   * Returns whether a replica knows nothing of what it may have acknowledged. Such a replica votes
   * only by the rules of {@link FoundingVotes}, and a leader fills it only together with a floor.
   */
  public boolean isBlank(Position ownLast) {
    return ownLast.equals(NO_ENTRY) && equals(NONE);
  }

  public boolean admits(Position candidateLast) {
    return !isAbove(firm, candidateLast) && !isAbove(inDoubt, candidateLast);
  }

  /** A replica that has forgotten its term must not follow a leader that it helped to replace. */
  public boolean admitsLeader(long term) {
    return term >= firm.term();
  }

  /** Returns whether a replica has yet to get what its leader has named. */
  public boolean isPartial(Position ownLast) {
    return isAbove(firm, ownLast);
  }

  public boolean isInDoubt() {
    return !inDoubt.equals(NO_ENTRY);
  }

  /** A leader has named an entry, or has sent a snapshot that ends with it. */
  public Floor raisedTo(Position named) {
    return isAbove(named, firm) ? new Floor(named, inDoubt, formerVoters) : this;
  }

  /** A start is about to cut entries off the log. */
  public Floor afterCut(Position lastInDoubt, Set<Integer> voters) {
    Set<Integer> all = new TreeSet<>(formerVoters);
    all.addAll(voters);
    return new Floor(firm, isAbove(lastInDoubt, inDoubt) ? lastInDoubt : inDoubt, all);
  }

  /**
   * All other voters, or the leader of the replica's term, have reported their last entries. No
   * later entry was ever committed. The firm entry stays, because a log that is filled halfway can
   * name the voters of long ago.
   */
  public Floor afterReports(Position latest) {
    return isAbove(inDoubt, latest) ? new Floor(firm, latest, formerVoters) : this;
  }

  /** A recovery has given up all entries after the last one that a remaining node has. */
  public static Floor afterRecovery(Position latest) {
    return NONE.raisedTo(latest);
  }

  /** The replica has forced an entry, so its own log refuses the candidates before that one. */
  public Floor afterForce(Position forced) {
    return new Floor(
        isAbove(firm, forced) ? firm : NO_ENTRY,
        isAbove(inDoubt, forced) ? inDoubt : NO_ENTRY,
        formerVoters);
  }

  private static boolean isAbove(Position one, Position other) {
    return one.compareTo(other) > 0;
  }
}
