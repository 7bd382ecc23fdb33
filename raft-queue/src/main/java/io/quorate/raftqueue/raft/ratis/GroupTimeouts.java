package io.quorate.raftqueue.raft.ratis;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;

/**
 * The current timeouts of one replica, for {@link ElectionCandidate} and for Ratis, which reads
 * them at each use (decision 0072). Thread-safe.
 */
final class GroupTimeouts implements DivisionProperties {

  /** A leader without a lease does no harm, so it waits longer for its majority than followers. */
  private static final int LEADER_FACTOR = 3;

  /**
   * Minimum timeouts that an election may take once a majority has agreed to hold it. It needs two
   * forced writes, one after the other, and giving up costs a further term.
   */
  private static final int ELECTION_FACTOR = 5;

  /** The head start of the first founder in a group's first election. */
  private static final int HEAD_START_MS = 600;

  private final int minMs;
  private final int spreadMs;
  private final Patience patience;
  private final LongSupplier clockMs;

  /** Ratis draws from the range of two calls, which must not be empty if the patience falls. */
  private final ThreadLocal<int[]> lastMinMs = ThreadLocal.withInitial(() -> new int[1]);

  private volatile @Nullable DivisionInfo info;
  private volatile boolean isLaterFounder;
  private volatile boolean isLeaderUnreachable;
  private volatile int promiseMs;
  private volatile long electionTerm = -1;
  private volatile long candidateTerm = -1;
  private volatile long afterSplitMs;
  private volatile long yieldsUntilMs = Long.MIN_VALUE;
  private volatile long leaderTerm = -1;
  private volatile boolean expectsHeartbeat;
  private volatile long heardMs;

  /** Whether the leader may wait {@link GroupSleep#NAP_MS} with its next heartbeat. */
  private volatile boolean isNapping;

  /** How long the nap had lasted that a closed link has ended; 0 after the next append. */
  private volatile int endedNapMs;

  private volatile long leaderPingDueMs = PeerPings.NEVER;
  private volatile long napGrantedMs = PeerPings.NEVER;

  GroupTimeouts(RatisConfig.Limits limits, Patience patience) {
    this(limits, patience, GroupTimeouts::nowMs);
  }

  GroupTimeouts(RatisConfig.Limits limits, Patience patience, LongSupplier clockMs) {
    this.clockMs = clockMs;
    this.minMs = limits.electionTimeoutMinMs();
    this.spreadMs = limits.electionTimeoutMaxMs() - minMs;
    this.patience = patience;
  }

  /** Names the source of the replica's role and leader. */
  void observe(DivisionInfo replica) {
    info = replica;
  }

  /**
   * Leaves the first election to another founder if that one is there. The votes are then not
   * split, and the leadership need not be transferred soon afterwards.
   */
  void setLaterFounder(boolean isLater) {
    isLaterFounder = isLater;
  }

  static long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  /** An append or a heartbeat has arrived, for which this replica makes a promise. */
  void onAppend(long term, int promisedMs) {
    onAppend(term, promisedMs, PeerPings.NEVER);
  }

  /**
   * @param pingDueMs if the leader asks for a nap, when the next ping of its node is due. A nap is
   *     granted only while pings arrive
   */
  void onAppend(long term, int promisedMs, long pingDueMs) {
    long now = clockMs.getAsLong();
    if (term < leaderTerm) {
      return;
    }
    if (term == leaderTerm && expectsHeartbeat && !isNapping) {
      patience.recordDelay(now - heardMs - minMs / 2, now);
    }
    if (term > leaderTerm) {
      yieldsUntilMs = Long.MIN_VALUE; // that election has ended
    }
    endedNapMs = 0;
    leaderPingDueMs = pingDueMs;
    isNapping = pingDueMs + minMs / 2 > now;
    heardMs = now;
    leaderTerm = term;
    promiseMs = promisedMs;
    expectsHeartbeat = true;
  }

  /** Returns the time after which the leader will have been silent for the minimum timeout. */
  long untilSilenceMs() {
    return leaderTerm < 0 ? 0 : heardMs + napMs() + minMs - clockMs.getAsLong();
  }

  /** Returns what this replica has promised its leader; 0 if no leader has asked lately. */
  int recentPromiseMs() {
    return clockMs.getAsLong() - heardMs <= (long) GroupSleep.NAP_MS + promiseMs ? promiseMs : 0;
  }

  boolean isNapping() {
    return isNapping;
  }

  /** The next ping of the leader's node is due at this time. */
  void setLeaderPingDue(long dueMs) {
    leaderPingDueMs = dueMs;
  }

  /** A follower of this leader has granted a nap. */
  void onNapGranted() {
    napGrantedMs = clockMs.getAsLong();
  }

  /**
   * Returns by how much a nap puts off the next heartbeat: until its end, or until a ping fails.
   */
  private int napMs() {
    long untilPingMs = leaderPingDueMs - heardMs - minMs / 2;
    return isNapping ? (int) Math.max(0, Math.min(GroupSleep.NAP_MS, untilPingMs)) : endedNapMs;
  }

  /** The next gap between two appends has another cause than a slow cluster. */
  void ignoreNextGap() {
    expectsHeartbeat = false;
  }

  /** This replica has granted a pre-vote to another. */
  void onPreVoteGranted(int candidate, int self) {
    if (candidate < self) {
      yieldsUntilMs = clockMs.getAsLong() + electionMs();
    }
  }

  /**
   * Returns whether this replica leaves the election to a rival. Two followers that have granted
   * each other a pre-vote would split the votes, so only the one with the lower number stands.
   */
  boolean yields() {
    return clockMs.getAsLong() < yieldsUntilMs;
  }

  /** This replica requests binding votes, is asked for one, or has asked another to stand. */
  void onElection(long term) {
    electionTerm = Math.max(electionTerm, term);
    isNapping = false;
    endedNapMs = 0;
    isLeaderUnreachable = false;
  }

  /**
   * This replica may soon request binding votes. Ratis may read its timeout before the first one.
   */
  void beforeCandidacy(long term) {
    candidateTerm = term;
  }

  /**
   * Returns how long a candidate waits for a vote. The target of a transfer has no rival, and would
   * gain nothing from a further term.
   */
  int voteMs(boolean isTransfer) {
    return isTransfer ? requestMs() : Math.max(electionMs(), ELECTION_FACTOR * minMs);
  }

  /**
   * This replica has waited for a reply to a vote request, and still knows no leader.
   *
   * <p>After a refusal the votes may be split, and then there is no election to wait for. The
   * rivals stand again a round trip apart, or distant ones would split the votes again.
   *
   * @param rank of this replica among the members, from 0
   */
  void onVoteReply(long waitedMs, boolean isRefusal, int rank) {
    patience.recordDelay(waitedMs, clockMs.getAsLong());
    isLeaderUnreachable = false;
    if (isRefusal) {
      electionTerm = -1;
      afterSplitMs = Math.max(0, rank) * Math.min(waitedMs, patience.millis());
    }
  }

  /** The leader of this term is known, or is this replica. */
  void onLeader(long term) {
    afterSplitMs = 0;
    if (term >= electionTerm) {
      electionTerm = -1;
    }
  }

  /** Delays do not speak for a leader that sits out, or whose connection has closed. */
  void setLeaderUnreachable(boolean isUnreachable) {
    isLeaderUnreachable = isUnreachable;
    if (isUnreachable && isNapping) {
      endedNapMs = (int) Math.min(GroupSleep.NAP_MS, clockMs.getAsLong() - heardMs);
      ignoreNextGap();
      isNapping = false; // the node may return as a process that does not lead
    }
  }

  /** Returns the silence of the leader before which this replica grants no pre-vote. */
  int electionMs() {
    int waitMs = Math.max(promiseMs, isLeaderUnreachable ? minMs : patience.forLeaderMs());
    return electionTerm > leaderTerm ? Math.max(waitMs, ELECTION_FACTOR * minMs) : waitMs + napMs();
  }

  /**
   * Returns the silence of the leader after which a follower requests pre-votes.
   *
   * <p>If the leader is unreachable, the timeout starts at the minimum, before which the other
   * members refuse pre-votes. If it is reachable, it may only be slow. The timeout then starts at
   * the maximum, to avoid an unnecessary election. Each follower adds its part of a range, so that
   * two of them do not start an election at the same time.
   *
   * @param rank of this replica among the followers, from 0
   */
  long candidateMs(int rank, int followers) {
    return electionMs()
        + (isLeaderUnreachable ? 0L : spreadMs)
        + rangeMs() * rank / Math.max(1, followers);
  }

  /**
   * Returns the range over which the timers of the replicas are spread. It grows with the round
   * trip, as the promise does: candidates that start within half of one split the votes.
   */
  private long rangeMs() {
    return (long) spreadMs + Math.max(0, promiseMs - minMs);
  }

  /** Returns how long a request may go without progress. */
  int requestMs() {
    return Math.max(RatisProperties.REQUEST_TIMEOUT_MS, 2 * patience.millis());
  }

  private boolean isLeader() {
    DivisionInfo current = info;
    return current != null && current.isLeader();
  }

  /**
   * Returns the least time after which Ratis's own timer fires. While there is a leader it waits
   * for {@link ElectionCandidate}, since two timers that fire together split the votes. Ratis reads
   * the time before it waits, so the time has the whole of a nap.
   */
  private long fallbackMs() {
    DivisionInfo current = info;
    if (isLaterFounder && current != null && current.getCurrentTerm() == 0) {
      return (long) electionMs() + HEAD_START_MS;
    }
    return current != null && current.getLeaderId() != null
        ? candidateMs(1, 1) + (isNapping ? GroupSleep.NAP_MS - napMs() : 0)
        : electionMs() + afterSplitMs;
  }

  /**
   * Returns the least time for which Ratis waits. A candidate must give up by {@link #voteMs}
   * first, which makes it a follower. After a timeout of its own, Ratis would begin the next term
   * without pre-votes, and a node that is cut off would do so without end.
   */
  private long ratisMs() {
    DivisionInfo current = info;
    return current != null && current.isCandidate() && current.getCurrentTerm() == candidateTerm
        ? 2L * Math.max(voteMs(true), voteMs(false))
        : fallbackMs();
  }

  /** Returns the longest time between two rounds of an election in which replies arrive. */
  int roundMs() {
    return bounded(fallbackMs() + rangeMs());
  }

  /** At a leader, Ratis derives the heartbeat interval from this timeout. */
  @Override
  public int minRpcTimeoutMs() {
    int current = bounded(isLeader() ? minMs : ratisMs());
    lastMinMs.get()[0] = current;
    return current;
  }

  /** At a leader, this is how long it goes on without a majority. */
  @Override
  public int maxRpcTimeoutMs() {
    long current = isLeader() ? leaderMs() : ratisMs() + rangeMs();
    int[] last = lastMinMs.get();
    int atLeast = last[0];
    last[0] = 0;
    return Math.max(bounded(current), atLeast);
  }

  /** After a pause of the process, Ratis may count the replies before the timer has ticked. */
  private long leaderMs() {
    long nowMs = clockMs.getAsLong();
    long pausedMs = patience.unrecordedMs(nowMs);
    long waitMs =
        Math.max(
            (long) LEADER_FACTOR * (minMs + spreadMs),
            2L * Math.max(pausedMs, patience.forLeaderMs()));
    return nowMs - napGrantedMs < GroupSleep.NAP_MS + waitMs ? GroupSleep.NAP_MS + waitMs : waitMs;
  }

  private static int bounded(long ms) {
    return (int) Math.min(ms, Integer.MAX_VALUE - 1);
  }

  /** Ratis uses this form of the minimum to refuse pre-votes. */
  @Override
  public TimeDuration minRpcTimeout() {
    return TimeDuration.valueOf(electionMs(), TimeUnit.MILLISECONDS);
  }

  @Override
  public TimeDuration maxRpcTimeout() {
    return TimeDuration.valueOf(maxRpcTimeoutMs(), TimeUnit.MILLISECONDS);
  }

  @Override
  public TimeDuration rpcSleepTime() {
    return RaftServerConfigKeys.Rpc.SLEEP_TIME_DEFAULT;
  }

  @Override
  public TimeDuration rpcSlownessTimeout() {
    return RaftServerConfigKeys.Rpc.SLOWNESS_TIMEOUT_DEFAULT;
  }
}
