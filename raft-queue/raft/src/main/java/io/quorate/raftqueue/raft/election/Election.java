package io.quorate.raftqueue.raft.election;

import java.util.List;

/**
 * The part of one replica in the elections of its group (decision 0010). It decides when the
 * replica stands, how long it asks for votes, and who gets its pre-vote. Raft compares the logs and
 * counts the votes, so safety does not depend on this class.
 *
 * <pre>
 *   FOLLOWING, NAPPING, VOTING, VOTED --timeout--&gt; LEADERLESS
 *   LEADERLESS --its turn has come--&gt; STARTING --first request--&gt; PRE_VOTING
 *   PRE_VOTING --a majority agrees--&gt; CANDIDATE --a majority votes--&gt; LEADING
 *   STARTING, PRE_VOTING, CANDIDATE --timeout, or lost--&gt; LEADERLESS
 *   LEADERLESS, STARTING, PRE_VOTING --grants a pre-vote--&gt; SUPPORTING --timeout--&gt; LEADERLESS
 *   LEADING --steps down--&gt; LEADERLESS
 *   FOLLOWING, NAPPING, VOTED, LEADING --grants a pre-vote--&gt; SUPPORTING
 *   NAPPING --the leader is gone--&gt; FOLLOWING
 *   any --append--&gt; FOLLOWING or NAPPING
 *   any --the leader asks it to stand--&gt; CANDIDATE
 *   any --request for a vote--&gt; VOTING --granted--&gt; VOTED, or --refused--&gt; LEADERLESS
 * </pre>
 *
 * All times are milliseconds of the {@link ElectionClock}. Thread-safe.
 */
public final class Election {
  /** The time between two calls of {@link #tick}, unless {@link #idleMs} allows more. */
  public static final int TICK_MS = 20;

  /** The longest time between two heartbeats of a leader that sleeps. */
  public static final int NAP_MS = 2_000;

  /** The time for which a request between two replicas may go without progress. */
  public static final int REQUEST_MS = 3_000;

  /** The head start of the first founder in a group's first election. */
  private static final int HEAD_START_MS = 600;

  /** Minimum timeouts of silence after which a rival gets a pre-vote, whatever the maximum is. */
  private static final int LOYAL_TIMEOUTS = 5;

  /** The range between the two timeouts has room for the turns of this many replicas. */
  private static final int TURNS = 16;

  private static final int NOBODY = Integer.MIN_VALUE;

  public enum State {
    /** Expects the heartbeats of a leader. */
    FOLLOWING,
    /** Follows a leader that sleeps, and takes the pings of its node as heartbeats. */
    NAPPING,
    /** Waits for its turn to stand. */
    LEADERLESS,
    /** Has granted a pre-vote, and leaves the candidate time to ask for the vote. */
    SUPPORTING,
    /** Has told Raft to stand, which may have to wait for the disk. */
    STARTING,
    /** Asks whether a majority would vote for it. */
    PRE_VOTING,
    /** Has begun a term, and asks for votes. */
    CANDIDATE,
    /** Writes its vote for another replica. */
    VOTING,
    /** Has sent that vote, and expects the first heartbeat. */
    VOTED,
    LEADING
  }

  /** The role that Raft has given the replica. */
  public enum Role {
    FOLLOWER,
    CANDIDATE,
    LEADER
  }

  /**
   * What came back for a request. {@code NONE} is a call that failed or a vote that was withheld.
   */
  public enum Answer {
    GRANTED,
    REFUSED,
    LATER_TERM,
    NONE
  }

  /** What the election reads of its replica and its node. No method may wait. */
  public interface Replica {
    Role role();

    long term();

    /** Returns the voters; none if this replica is not among them. */
    List<Integer> voters();

    /**
     * Returns whether a promise to a leader will still keep this replica from voting after a time.
     */
    boolean isBound(long inMs);

    /** Returns whether it is writing what the leader has sent, which is not silent meanwhile. */
    boolean isWriting();

    /** Returns whether the link to a node has closed, or its replica sits out. */
    boolean isGone(int node);

    /** Returns the time until the next ping of a node is due; negative if it is late. */
    long untilPingMs(int node);
  }

  private final int self;
  private final int minMs;
  private final int maxMs;
  private final ElectionClock clock;
  private final Suspects suspects;
  private final Replica replica;
  private final Arrears arrears;

  private State state = State.LEADERLESS;

  /** The leader or candidate that the state is about. */
  private int other = NOBODY;

  /** When the state was entered. Each append enters its state anew. */
  private long sinceMs;

  /** When the state times out. While it is loyal, when the silence of {@link #other} began. */
  private long markMs;

  /** Rises with each transition, and so ends the {@link Request}s of the state before. */
  private long round;

  /** The last promise to a leader. It is four round trips, so it also spaces the candidates. */
  private int promiseMs;

  private boolean isLaterFounder;

  /** Whether it has supported another replica since its own last attempt. */
  private boolean hasYielded;

  /**
   * @param minMs the timeout for a leader that is gone
   * @param maxMs the timeout for a leader that is connected
   * @param suspects shared by the replicas of this node, like the clock
   */
  public Election(
      int self, int minMs, int maxMs, ElectionClock clock, Suspects suspects, Replica replica) {
    this.self = self;
    this.minMs = minMs;
    this.maxMs = maxMs;
    this.clock = clock;
    this.suspects = suspects;
    this.replica = replica;
    this.arrears = new Arrears(minMs / 2, maxMs);
    this.promiseMs = minMs;
  }

  /**
   * The replica is loaded, and takes requests from now on.
   *
   * @param isLater whether another founder should win the first election, which saves a transfer
   */
  public synchronized void start(boolean isLater) {
    isLaterFounder = isLater;
    backOff();
  }

  public synchronized State state() {
    return state;
  }

  // ---- the timer

  /**
   * Returns whether Raft must stand now, provided that the state is still {@code STARTING} then.
   */
  public synchronized boolean tick() {
    Role role = replica.role();
    if (role == Role.LEADER) {
      if (state != State.LEADING) {
        enter(State.LEADING, NOBODY, 0);
      }
      return false;
    }
    long now = clock.nowMs();
    switch (state) {
      case FOLLOWING, NAPPING, VOTED -> checkSilence(now);
      case LEADING -> backOff();
      case STARTING, VOTING, SUPPORTING -> {
        if (now >= markMs) {
          enter(State.LEADERLESS, NOBODY, 0);
        }
      }
      case PRE_VOTING, CANDIDATE -> {
        if (now >= markMs || role != Role.CANDIDATE) {
          backOff();
        }
      }
      case LEADERLESS -> {}
    }
    if (state != State.LEADERLESS || role != Role.FOLLOWER || !isItsTurn(now)) {
      return false;
    }
    hasYielded = false;
    enter(State.STARTING, NOBODY, REQUEST_MS);
    return true;
  }

  private void checkSilence(long now) {
    if (state == State.NAPPING && replica.isGone(other)) {
      enter(State.FOLLOWING, other, 0); // the node may return as a process that does not lead
    } else if (state == State.NAPPING) {
      extendNap(now);
    }
    if (now - markMs < minMs) {
      return;
    }
    if (replica.isWriting()) {
      markMs = now;
    } else if (now - markMs >= timeoutMs(suspects.contains(other, now) ? halfMs() : maxMs)) {
      suspectLeader(now);
      enter(State.LEADERLESS, other, 0);
    }
  }

  /**
   * The silence counts from a while before the missing ping was due, as it does for a heartbeat.
   */
  private void extendNap(long now) {
    long pingMs = now + replica.untilPingMs(other) - Math.max(minMs / 2, maxMs / 4);
    markMs = Math.max(markMs, Math.min(sinceMs + NAP_MS, pingMs));
  }

  /** The pings of a leader that sleeps leave a margin below this time. */
  private long halfMs() {
    return Math.max(minMs, maxMs / 2);
  }

  /** A leader that is gone may return as a new process, and a candidate may just have lost. */
  private void suspectLeader(long now) {
    if (state != State.VOTED && !replica.isGone(other) && !suspects.contains(other, now)) {
      suspects.add(other, now);
    }
  }

  /** A silence and the arrears before it may add up to the timeout. */
  private long timeoutMs(long connectedMs) {
    long fullMs = underLoad(connectedMs);
    long allowedMs = replica.isGone(other) ? minMs : Math.max(minMs, fullMs - arrearsMs());
    return Math.max(promiseMs - earlyMs(), allowedMs);
  }

  private long arrearsMs() {
    return state == State.FOLLOWING ? arrears.ms(replica.term()) : 0;
  }

  /** A pre-vote binds nobody, so on a slow network it uses the last round trip of the promise. */
  private long earlyMs() {
    return Math.min(promiseMs / 4, promiseMs - minMs);
  }

  /** An overloaded leader has rare, long pauses, and an election would only add to its load. */
  private long underLoad(long timeoutMs) {
    return clock.isOverloaded() ? 2 * timeoutMs : timeoutMs;
  }

  /** The replicas stand at least a round trip apart, in the order of their numbers. */
  private boolean isItsTurn(long now) {
    List<Integer> voters = replica.voters();
    if (voters.size() == 1) {
      return true;
    }
    if (voters.isEmpty() || replica.isBound(earlyMs())) {
      markMs = Math.max(markMs, now);
      return false;
    }
    // Only a replica that has seen its leader fall silent may stand without any wait.
    long turn =
        voters.stream().filter(node -> node < self && node != other).count()
            + (other == NOBODY ? 1 : 0);
    long turnMs = Math.max(promiseMs / 4, (maxMs - minMs) / TURNS);
    return now - markMs >= turn * turnMs + (leavesFirstElection() ? HEAD_START_MS : 0);
  }

  private boolean leavesFirstElection() {
    return isLaterFounder && replica.term() == 0;
  }

  /** Returns for how long {@link #tick} has nothing to do, unless an event comes first. */
  public synchronized long idleMs() {
    return switch (state) {
      case LEADING -> NAP_MS;
      case FOLLOWING -> markMs + minMs - clock.nowMs();
      case NAPPING -> markMs + halfMs() - clock.nowMs();
      default -> 0;
    };
  }

  // ---- as a follower

  /**
   * Returns whether an append must be refused for now. If the old leader returned between pre-vote
   * and vote, it would lengthen this replica's log, and the new term would have no leader.
   */
  public synchronized boolean refusesAppend(int leader, long term) {
    return state == State.SUPPORTING && leader != other && term == replica.term();
  }

  /**
   * An append or a part of a snapshot has arrived. A nap is granted only while pings arrive.
   *
   * @return whether a nap has ended, so that the timer must not sleep on
   */
  public synchronized boolean onAppend(int leader, long term, int promisedMs, boolean asksForNap) {
    if (term < replica.term()) {
      return false;
    }
    boolean wasNapping = state == State.NAPPING;
    countGap(leader, term);
    promiseMs = promisedMs;
    hasYielded = false;
    if (asksForNap && replica.untilPingMs(leader) + minMs / 2 > 0) {
      enter(State.NAPPING, leader, 0);
      extendNap(sinceMs);
      return false;
    }
    enter(State.FOLLOWING, leader, 0);
    return wasNapping;
  }

  /** A node that pauses again and again itself would make no better leader. */
  private void countGap(int leader, long term) {
    if (state == State.NAPPING) {
      arrears.clear();
    } else if (state == State.FOLLOWING && leader == other) {
      long gapMs = clock.nowMs() - markMs;
      if (gapMs <= promiseMs || clock.repeatedPauseMs() < minMs / 2) {
        arrears.add(term, gapMs, promiseMs);
      }
    }
  }

  /** Returns what this replica has promised its leader; 0 without one. */
  public synchronized int promiseMs() {
    return state == State.FOLLOWING || state == State.NAPPING ? promiseMs : 0;
  }

  // ---- as a voter

  /**
   * Returns whether a pre-vote that Raft would grant may be sent. A replica backs one candidate at
   * a time, so that rivals fail here, where it costs no term.
   *
   * @param hasLongerLog whether the candidate's log is ahead of this replica's
   */
  public synchronized boolean grantPreVote(int candidate, boolean hasLongerLog) {
    if (replica.isBound(earlyMs())) {
      return false;
    }
    boolean isFree =
        switch (state) {
          case FOLLOWING, NAPPING, VOTED -> candidate == other || !isLoyal();
          case SUPPORTING, VOTING -> candidate == other;
          case STARTING, PRE_VOTING -> hasLongerLog || candidate < self || leavesFirstElection();
          case CANDIDATE -> false;
          case LEADERLESS, LEADING -> true;
        };
    // A candidate that asks again and again without winning must not keep this replica from
    // standing.
    if (isFree && !hasYielded) {
      hasYielded = true;
      enter(State.SUPPORTING, candidate, promiseMs);
    }
    return isFree;
  }

  private boolean isLoyal() {
    long now = clock.nowMs();
    if (state == State.NAPPING) {
      extendNap(now);
    }
    if (now - markMs >= timeoutMs(Math.min(maxMs, (long) LOYAL_TIMEOUTS * minMs))) {
      suspectLeader(now);
      return false;
    }
    // The candidate has timed out already, so smaller arrears confirm that the leader is late.
    return state == State.VOTED
        || (!suspects.contains(other, now) && arrearsMs() < underLoad(halfMs()));
  }

  /** A candidate asks for this replica's vote, and Raft has not seen the request yet. */
  public synchronized void onVoteRequest(int candidate, long term) {
    if (term > replica.term()) {
      enter(State.VOTING, candidate, REQUEST_MS);
    }
  }

  /** The answer to that request is on disk. */
  public synchronized void onVote(int candidate, long term, boolean isGranted) {
    if (isGranted && term == replica.term() && !(state == State.FOLLOWING && other == candidate)) {
      hasYielded = false;
      enter(State.VOTED, candidate, 0);
    } else if (!isGranted && state == State.VOTING && other == candidate) {
      backOff();
    }
  }

  // ---- as a candidate

  /** Raft wants to ask one member for its vote or pre-vote. */
  public synchronized Request request(boolean isPreVote, long term) {
    State asking = isPreVote ? State.PRE_VOTING : State.CANDIDATE;
    boolean isCurrent = replica.role() == Role.CANDIDATE && term == replica.term();
    if (isCurrent && state != asking && (!isPreVote || state == State.STARTING)) {
      enter(asking, NOBODY, REQUEST_MS);
    }
    return new Request(isCurrent && state == asking ? round : -1);
  }

  /**
   * The question to one member. It is repeated within the round, because Raft would wait for a
   * frozen member before it asks the others again.
   */
  public final class Request {
    /** From {@link #onAnswer}: Raft gets this answer. */
    public static final long FINAL = -1;

    private final long itsRound;

    private Request(long itsRound) {
      this.itsRound = itsRound;
    }

    /** Returns whether the answer still matters. If not, Raft must count the request as failed. */
    public boolean isOpen() {
      synchronized (Election.this) {
        return round == itsRound;
      }
    }

    /** Returns the time after which the member is asked again, or {@link #FINAL}. */
    public long onAnswer(Answer answer) {
      synchronized (Election.this) {
        if (!isOpen()
            || answer == Answer.GRANTED
            || answer == Answer.LATER_TERM
            || leavesFirstElection()) {
          return FINAL;
        }
        long now = clock.nowMs();
        if (answer == Answer.REFUSED && state == State.CANDIDATE) {
          // The votes may be split. The other members get as long again as this one took.
          markMs = Math.min(markMs, now + Math.max(now - sinceMs, promiseMs));
          return FINAL;
        }
        return Math.max(TICK_MS, Math.min(minMs, (now - sinceMs) / 2));
      }
    }
  }

  // ---- as a leader

  /** A follower has granted this leader a nap, and will be silent for as long. */
  public synchronized void onNapGranted() {
    if (state == State.LEADING) {
      markMs = clock.nowMs() + NAP_MS;
    }
  }

  /**
   * Returns the real time for which a leader goes on without a majority. It does no harm without a
   * lease, so it waits longer than its followers.
   */
  public synchronized long majorityTimeoutMs() {
    long waitMs = Math.max(2 * underLoad(maxMs), 2L * promiseMs);
    boolean hasNapped =
        state == State.LEADING && markMs > sinceMs && clock.nowMs() - markMs < waitMs;
    return clock.inRealMs(hasNapped ? NAP_MS + waitMs : waitMs);
  }

  /** Returns the real time for which a request to another replica may go without progress. */
  public long requestTimeoutMs() {
    return clock.inRealMs(Math.max(REQUEST_MS, 2L * minMs));
  }

  private void backOff() {
    enter(State.LEADERLESS, NOBODY, minMs);
  }

  private void enter(State next, int about, long forMs) {
    state = next;
    other = about;
    sinceMs = clock.nowMs();
    markMs = sinceMs + forMs;
    round++;
  }
}
