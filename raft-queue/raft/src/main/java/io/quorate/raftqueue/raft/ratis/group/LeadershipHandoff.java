package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.raft.NotProposedException;
import io.quorate.raftqueue.raft.ratis.internals.RatisCalls;
import io.quorate.raftqueue.raft.ratis.storage.PeerIds;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Both ends of a transfer of the leadership of one group. Clients wait during a transfer, so it
 * begins only when the target replies and is level. Then it gets as long as any other request,
 * because the target's election needs the disks of a majority. Thread-safe.
 */
public final class LeadershipHandoff {
  private static final Logger LOG = LoggerFactory.getLogger(LeadershipHandoff.class);

  private static final int POLL_MS = 20;

  /** For how long a request of the leader exempts the target's election from the promises. */
  private static final int REQUEST_VALID_MS = 1_000;

  /**
   * The leader's request that this replica starts an election.
   *
   * @param term term of the election
   */
  private record Request(long term, long receivedNanos) {}

  private final RatisGroup group;
  private final RaftServer server;
  private final AtomicInteger transfers = new AtomicInteger();
  private volatile @Nullable Request request;

  /** The last term in which this replica has asked another one to stand. */
  private volatile long askedTerm = -1;

  LeadershipHandoff(RatisGroup group, RaftServer server) {
    this.group = group;
    this.server = server;
  }

  /**
   * Returns whether another member may act on a request of this leader, which has no lease then.
   */
  boolean isTransferring() {
    return transfers.get() > 0 || askedTerm >= group.currentTerm();
  }

  /**
   * Returns whether this leader may ask the target to stand. If so, it never has a lease in its
   * term again: the target may get the request at any later time.
   */
  synchronized boolean mayAsk(long term) {
    if (transfers.get() == 0) {
      return false;
    }
    askedTerm = Math.max(askedTerm, term);
    return true;
  }

  /** Transfers the leadership to another member. */
  CompletableFuture<Void> transfer(RaftServer.Division division, int toNode) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    awaitTarget(division, toNode, division.getRaftLog().getLastCommittedIndex(), 0, result);
    return result;
  }

  private void awaitTarget(
      RaftServer.Division division,
      int toNode,
      long index,
      int waitedMs,
      CompletableFuture<Void> result) {
    if (group.followers().isLevel(PeerIds.peerId(toNode), index)) {
      start(toNode, result);
    } else if (waitedMs >= group.election().requestTimeoutMs()
        || !division.getInfo().isLeader()
        || !group.runLater(
            () -> awaitTarget(division, toNode, index, waitedMs + POLL_MS, result), POLL_MS)) {
      result.completeExceptionally(
          new NotProposedException(
              "Failed to transfer leadership of group %d: node %d is silent or behind"
                  .formatted(group.id(), toNode)));
    }
  }

  private void start(int toNode, CompletableFuture<Void> result) {
    transfers.incrementAndGet();
    submit(PeerIds.peerId(toNode))
        .whenComplete(
            (reply, failure) -> {
              onEnd();
              if (failure == null && reply.isSuccess()) {
                result.complete(null);
              } else {
                result.completeExceptionally(
                    new NotProposedException(RatisCalls.failureReason(reply, failure)));
              }
            });
  }

  private synchronized void onEnd() {
    if (transfers.decrementAndGet() == 0) {
      group.runLater(this::leaveAskedTerm, 0);
    }
  }

  /** After a failed transfer, this leader gets a lease only in a new term. */
  private void leaveAskedTerm() {
    long term = askedTerm;
    if (!group.isClosed()
        && group.machine().division().getInfo().isLeader()
        && group.currentTerm() == term) {
      stepDown()
          .whenComplete(
              (reply, failure) -> {
                if (failure == null && reply.isSuccess()) {
                  DaemonThreads.of(
                          () -> group.voting().stand(() -> standAgain(term)), "raft-new-term")
                      .start();
                } else {
                  group.runLater(this::leaveAskedTerm, POLL_MS);
                }
              });
    }
  }

  /** Makes this replica the target of its own transfer. Waits for the disk. */
  private void standAgain(long term) {
    if (group.isSittingOut()) {
      return;
    }
    try {
      TermIndex last = group.lastEntry();
      if (last.getTerm() == term) {
        recordRequest(term);
        server.startLeaderElection(
            StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(group.header(server.getId(), server.getId()))
                .setLeaderLastEntry(last.toProto())
                .build());
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug("group {}: the election is left to the timer: {}", group.id(), e.toString());
    }
  }

  /** Makes this leader a follower, without a successor. */
  CompletableFuture<RaftClientReply> stepDown() {
    return submit(null);
  }

  private CompletableFuture<RaftClientReply> submit(@Nullable RaftPeerId target) {
    return RatisCalls.send(
        () ->
            server.transferLeadershipAsync(
                new TransferLeadershipRequest(
                    group.calls().clientId(),
                    server.getId(),
                    group.groupId(),
                    group.calls().next(),
                    target,
                    group.election().requestTimeoutMs())));
  }

  /**
   * Records that the leader asked this replica to start an election.
   *
   * @param leaderTerm term of the leader
   */
  public void recordRequest(long leaderTerm) {
    request = new Request(leaderTerm + 1, System.nanoTime());
  }

  /**
   * Returns whether the leader of the previous term has recently asked this replica to start an
   * election. That leader has given up its lease.
   */
  public boolean isTarget(long term) {
    Request latest = request;
    return latest != null
        && latest.term() == term
        && System.nanoTime() - latest.receivedNanos()
            < TimeUnit.MILLISECONDS.toNanos(REQUEST_VALID_MS);
  }
}
