package io.quorate.raftqueue.raft.ratis;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;

/** The votes that a replica requests for itself. Thread-safe. */
final class Voting {
  private static final String LEASE_HOLDS = "no election before the leader's lease has expired";

  private final RatisGroup group;
  private final VoteGuard guard;

  /** Latest term in which this replica voted for itself. */
  private long votedTerm = -1;

  Voting(RatisGroup group, RatisConfig.Limits limits) {
    this.group = group;
    long uptimeMs = ManagementFactory.getRuntimeMXBean().getUptime();
    long boundMs = Promise.longest(limits.electionTimeoutMinMs()) - uptimeMs;
    this.guard = new VoteGuard(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(boundMs));
  }

  VoteGuard guard() {
    return guard;
  }

  /**
   * Prepares a vote request to another member. Except for pre-votes, this replica's vote for itself
   * is made durable.
   *
   * @return whether the leader asked this replica to start the election
   * @throws IOException if the {@link VoteGuard} does not permit the vote, or the vote cannot be
   *     made durable
   */
  boolean prepareRequest(boolean preVote, long term) throws IOException {
    if (group.isSittingOut()) {
      throw new IOException(RatisGroup.SITS_OUT);
    }
    if (group.installer().isRestoring()) {
      throw new IOException(SnapshotInstaller.RESTORES);
    }
    if (preVote) {
      if (guard.isBound(System.nanoTime())) {
        throw new IOException(LEASE_HOLDS);
      }
      group.timeouts().beforeCandidacy(term + 1);
      return false;
    }
    boolean isTransfer = group.handoff().isTarget(term);
    synchronized (this) {
      if (term > votedTerm) {
        if (!guard.mayVote(term, isTransfer, System.nanoTime())) {
          throw new IOException(LEASE_HOLDS);
        }
        group.timeouts().onElection(term);
        group.forceLogDirectory();
        votedTerm = term;
      }
    }
    // The request may have expired during the write.
    return isTransfer && group.handoff().isTarget(term);
  }

  /** A member has replied to a vote request. Once there is a leader, that says nothing new. */
  void onReply(long waitedMs, boolean isRefusal) {
    RaftServer.Division division = group.machine().division();
    if (division.getInfo().getLeaderId() == null) {
      int rank = group.members().all().indexOf(RatisGroup.nodeOf(division.getId()));
      group.timeouts().onVoteReply(waitedMs, isRefusal, rank);
    }
  }
}
