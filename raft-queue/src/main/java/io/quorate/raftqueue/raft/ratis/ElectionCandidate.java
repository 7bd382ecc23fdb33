package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.FollowerInfoProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.LeaderElectionManagementRequest;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.RaftServerProtocol;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's replica of a group as a candidate in elections. Requests pre-votes when the leader is
 * silent, and starts an election when a majority grants them. Methods run on the thread of the
 * {@link ElectionTimer} unless noted otherwise.
 */
final class ElectionCandidate {
  private static final Logger LOG = LoggerFactory.getLogger(ElectionCandidate.class);

  /** Timeouts of a request for which a new leader may make no progress. */
  private static final int STALLED_REQUESTS = 3;

  private final RatisGroup group;
  private final RaftServer.Division division;
  private final RaftServer server;
  private final int minTimeoutMs;
  private final GroupTimeouts timeouts;
  private final PeerPings pings;
  private final int self;

  private boolean paused;
  private long appliedIndex;
  private long progressNanos = System.nanoTime();

  /** The leader cannot have timed out before this time. */
  private long nextCheckNanos = System.nanoTime();

  ElectionCandidate(
      RatisGroup group, RaftServer.Division division, RatisConfig config, PeerPings pings) {
    this.pings = pings;
    this.group = group;
    this.division = division;
    this.server = division.getRaftServer();
    this.minTimeoutMs = config.limits().electionTimeoutMinMs();
    this.timeouts = group.timeouts();
    this.self = config.node();
  }

  RatisGroup group() {
    return group;
  }

  /**
   * Lets a replica vote that has restarted while it was being added. Ratis would wait for a leader,
   * whose election may need this vote. Called before the timer knows this candidate.
   */
  void start() throws IOException {
    synchronized (division) {
      if (division.getInfo().getLifeCycleState() == LifeCycle.State.STARTING) {
        RatisInternals.startAsFollower(division);
        pauseElections(!group.members().includeSelf());
      }
    }
  }

  /** Requests pre-votes if the leader has been silent for its election timeout. */
  void checkLeader(long nowNanos) {
    pauseElections(!group.members().includeSelf());
    group.detectFailedElection(division.getInfo().isCandidate() && !paused);
    if (division.getInfo().isLeader() && pings.isAnyLate(minTimeoutMs / 4)) {
      group.sleep().use(); // this node's pings may be late too
    }
    checkReadiness(nowNanos);
    Integer leader = RatisGroup.nodeOf(division.getInfo().getLeaderId());
    if (leader != null) {
      timeouts.setLeaderPingDue(pings.dueMs(leader));
      timeouts.setLeaderUnreachable(pings.isUnreachable(leader) || group.isAbsent(leader));
      timeouts.onLeader(division.getInfo().getCurrentTerm());
    }
    if (nowNanos - nextCheckNanos < 0
        || (timeouts.isNapping() && timeouts.untilSilenceMs() > 0)
        || !division.getInfo().isFollower()
        || !division.getInfo().getLifeCycleState().isRunning()) {
      return;
    }
    if (leader == null
        || leader == self
        || !group.members().includeSelf()
        || group.isSittingOut()) {
      return; // An election is in progress, or this replica has no vote yet.
    }
    FollowerInfoProto follower = division.getInfo().getRoleInfoProto().getFollowerInfo();
    long silentMs = follower.getLeaderInfo().getLastRpcElapsedTimeMs();
    nextCheckNanos = nowNanos + nanos(Math.max(0, minTimeoutMs - silentMs));
    // While this replica writes an append, the leader is not silent, even if the disk is slow.
    if (follower.getOutstandingOp() == 0 && silentMs >= timeoutMs(leader)) {
      nextCheckNanos = nowNanos + nanos(minTimeoutMs);
      requestPreVotes(leader, silentMs);
    }
  }

  /** A new leader that applies nothing still sends heartbeats, so nobody else would replace it. */
  private void checkReadiness(long nowNanos) {
    DivisionInfo info = division.getInfo();
    long applied = group.machine().updaterIndex();
    if (!info.isLeader()
        || info.isLeaderReady()
        || applied != appliedIndex
        || applied >= division.getRaftLog().getLastCommittedIndex()) {
      appliedIndex = applied;
      progressNanos = nowNanos;
    } else if (nowNanos - progressNanos > nanos((long) STALLED_REQUESTS * timeouts.requestMs())
        && group.members().all().size() > 1) {
      LOG.warn("{}: the new leader applies nothing after entry {}, and steps down", this, applied);
      progressNanos = nowNanos;
      group.handoff().stepDown();
    }
  }

  /** Returns whether a node leads this group and sleeps. Any thread. */
  boolean napsUnder(int node) {
    return timeouts.isNapping() && RatisGroup.peerId(node).equals(division.getInfo().getLeaderId());
  }

  /** Returns for how long {@link #checkLeader} has nothing to do, unless the role changes. */
  long idleMs() {
    if (division.getInfo().isLeader()) {
      return Long.MAX_VALUE;
    }
    boolean isJoining = paused && !group.members().listens();
    return division.getInfo().getLeaderId() == null || isJoining ? 0 : timeouts.untilSilenceMs();
  }

  /**
   * Keeps Ratis from closing a replica that is no member, or not yet, when the leader is silent.
   */
  private void pauseElections(boolean pause) {
    if (pause == paused || !division.getInfo().getLifeCycleState().isRunning()) {
      return;
    }
    paused = pause;
    ClientId client = group.calls().clientId();
    long call = group.calls().next();
    try {
      server.leaderElectionManagementAsync(
          pause
              ? LeaderElectionManagementRequest.newPause(
                  client, server.getId(), group.groupId(), call)
              : LeaderElectionManagementRequest.newResume(
                  client, server.getId(), group.groupId(), call));
    } catch (RuntimeException e) {
      paused = !pause; // again at the next tick
      LOG.debug("{}: elections not paused or resumed: {}", this, e.toString());
    }
  }

  /** Returns the election timeout of this replica. */
  private long timeoutMs(int leader) {
    List<Integer> followers = new ArrayList<>(group.members().all());
    followers.remove((Integer) leader);
    return timeouts.candidateMs(followers.indexOf(self), followers.size());
  }

  private void requestPreVotes(int leader, long silentMs) {
    long term = division.getInfo().getCurrentTerm();
    TermIndex last = division.getRaftLog().getLastEntryTermIndex();
    if (last == null || last.getTerm() != term) {
      return; // Ratis refuses an early election without an entry of the term. Its own timer
      // follows.
    }
    LOG.debug("{}: leader {} silent for {} ms, requesting pre-votes", this, leader, silentMs);
    long requestedNanos = System.nanoTime();
    AtomicInteger granted = new AtomicInteger(1);
    List<Integer> members = group.members().all();
    int majority = members.size() / 2 + 1;
    for (int member : members) {
      if (member != self && member != leader) {
        Runnable request =
            () -> {
              // A late reply does not reflect the current state of the leader.
              if (requestPreVote(member, term, last)
                  && System.nanoTime() - requestedNanos < nanos(timeouts.maxRpcTimeoutMs())
                  && granted.incrementAndGet() == majority) {
                startElection(leader, last, silentMs);
              }
            };
        DaemonThreads.of(request, "raft-pre-vote").start();
      }
    }
  }

  /** Returns whether a member grants a pre-vote. Blocks until it replies. Any thread. */
  private boolean requestPreVote(int member, long term, TermIndex last) {
    RequestVoteRequestProto request =
        RequestVoteRequestProto.newBuilder()
            .setServerRequest(group.header(server.getId(), RatisGroup.peerId(member)))
            .setCandidateTerm(term)
            .setPreVote(true)
            .setCandidateLastEntry(last.toProto())
            .build();
    try {
      RequestVoteReplyProto reply = group.rpcServices().requestPreVote(request).join();
      return reply.getServerReply().getSuccess() && reply.getTerm() <= term;
    } catch (RuntimeException e) {
      LOG.debug("{}: no pre-vote from node {}: {}", this, member, e.toString());
      return false;
    }
  }

  /**
   * Starts an election. Ratis checks again that this replica still follows the leader in that term.
   * Any thread.
   */
  private void startElection(int leader, TermIndex last, long silentMs) {
    if (division.getInfo().getCurrentTerm() != last.getTerm() || timeouts.yields()) {
      return;
    }
    LOG.info("{}: leader {} was silent for {} ms, starting an election", this, leader, silentMs);
    timeouts.beforeCandidacy(last.getTerm() + 1);
    try {
      ((RaftServerProtocol) server)
          .startLeaderElection(
              StartLeaderElectionRequestProto.newBuilder()
                  .setServerRequest(group.header(RatisGroup.peerId(leader), server.getId()))
                  .setLeaderLastEntry(last.toProto())
                  .build());
    } catch (IOException | RuntimeException e) {
      LOG.debug("{}: failed to start an election: {}", this, e.toString());
    }
  }

  private static long nanos(long millis) {
    return TimeUnit.MILLISECONDS.toNanos(millis);
  }

  @Override
  public String toString() {
    return division.getMemberId().toString();
  }
}
