package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.raft.election.Election;
import io.quorate.raftqueue.raft.ratis.internals.RatisInternals;
import io.quorate.raftqueue.raft.ratis.lease.Promise;
import io.quorate.raftqueue.raft.ratis.lease.TransferFlag;
import io.quorate.raftqueue.raft.ratis.lease.VoteGuard;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;

/** The votes that a replica requests for itself. Thread-safe. */
public final class Voting {
  private static final String LEASE_HOLDS = "no election before the leader's lease has expired";

  private static final String NO_VOTE = "no vote in this round";
  private static final RequestVoteReplyProto NO_REPLY = RequestVoteReplyProto.getDefaultInstance();

  private final RatisGroup group;
  private final VoteGuard guard;
  private final Candidacies candidacies = new Candidacies();

  /** Latest term in which this replica voted for itself. */
  private long votedTerm = -1;

  Voting(RatisGroup group, RatisConfig.Limits limits) {
    this.group = group;
    long uptimeMs = ManagementFactory.getRuntimeMXBean().getUptime();
    long boundMs = Promise.longest(limits.electionTimeoutMinMs()) - uptimeMs;
    this.guard = new VoteGuard(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(boundMs));
  }

  public VoteGuard guard() {
    return guard;
  }

  /**
   * Each call that can make this replica a candidate goes through here. See {@link Candidacies}.
   */
  public void stand(Runnable call) {
    candidacies.begin(group.machine().division(), call);
  }

  /** Returns whether this replica's disk has a vote for its current term. */
  boolean hasVoted() {
    try {
      return !group
          .machine()
          .division()
          .getRaftLog()
          .loadMetadata()
          .getVotedFor()
          .toString()
          .isEmpty();
    } catch (IOException e) {
      group.reportLogFailure(e);
      return false;
    }
  }

  /**
   * Asks one member for its vote or pre-vote, as often and as long as the {@link Election} says.
   *
   * @throws IOException if there is no answer that Ratis should count
   */
  RequestVoteReplyProto request(RequestVoteRequestProto request, VoteChannels channels)
      throws IOException {
    // Each candidate of a joint configuration passes here, and keeps its members until it leads.
    RatisInternals.dropVotersFromListeners(group.machine().division().getRaftConf());
    Election.Request question =
        group.election().request(request.getPreVote(), request.getCandidateTerm());
    while (question.isOpen()) {
      RequestVoteReplyProto reply =
          await(question, send(request, channels).exceptionally(failure -> NO_REPLY));
      Election.Answer answer = classify(request, reply);
      long delayMs = question.onAnswer(answer);
      if (delayMs != Election.Request.FINAL) {
        await(
            question,
            new CompletableFuture<RequestVoteReplyProto>()
                .completeOnTimeout(NO_REPLY, delayMs, TimeUnit.MILLISECONDS));
      } else if (answer == Election.Answer.NONE) {
        break;
      } else {
        return reply;
      }
    }
    throw new IOException(NO_VOTE);
  }

  private CompletableFuture<RequestVoteReplyProto> send(
      RequestVoteRequestProto request, VoteChannels channels) throws IOException {
    try {
      String refusal = group.admission().ofOwnVote(request);
      if (refusal != null) {
        throw new IOException(refusal);
      }
      boolean isTransfer = !request.getPreVote() && voteForSelf(request.getCandidateTerm());
      return channels.requestVote(isTransfer ? TransferFlag.set(request) : request);
    } catch (IOException e) {
      if (request.getPreVote()) {
        throw e;
      }
      return CompletableFuture.failedFuture(
          e); // the term has begun, so waiting is cheaper than giving up
    }
  }

  private static Election.Answer classify(
      RequestVoteRequestProto request, RequestVoteReplyProto reply) {
    if (!reply.hasServerReply()) {
      return Election.Answer.NONE;
    }
    if (reply.getTerm() > request.getCandidateTerm()) {
      return Election.Answer.LATER_TERM;
    }
    return reply.getServerReply().getSuccess() ? Election.Answer.GRANTED : Election.Answer.REFUSED;
  }

  /**
   * Ends soon after the round: Ratis answers a new leader or a rival only when a request has ended.
   */
  private RequestVoteReplyProto await(
      Election.Request question, CompletableFuture<RequestVoteReplyProto> reply)
      throws IOException {
    Thread thread = Thread.currentThread();
    reply.thenRun(() -> LockSupport.unpark(thread));
    while (question.isOpen() && !thread.isInterrupted() && !group.isClosed()) {
      if (reply.isDone()) {
        return reply.join();
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(Election.TICK_MS));
    }
    throw new IOException(NO_VOTE);
  }

  /**
   * Makes this replica's vote for itself durable, before it asks another member.
   *
   * @return whether the leader asked this replica to start the election
   * @throws IOException if the {@link VoteGuard} does not permit the vote, or the vote cannot be
   *     made durable
   */
  private boolean voteForSelf(long term) throws IOException {
    boolean isTransfer = group.handoff().isTarget(term);
    synchronized (this) {
      if (term > votedTerm) {
        if (!guard.mayVote(term, isTransfer, System.nanoTime())) {
          throw new IOException(LEASE_HOLDS);
        }
        group.forceLogDirectory();
        votedTerm = term;
      }
    }
    // The request may have expired during the write.
    return isTransfer && group.handoff().isTarget(term);
  }
}
