package io.quorate.raftqueue.simulation.liveness;

import static io.quorate.raftqueue.raft.ratis.TimeoutParts.MIN_MS;

import io.quorate.raftqueue.raft.ratis.TimeoutParts;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** A model of one replica's elections: those of Ratis, and {@code ElectionCandidate}. */
final class Election {
  private static final int TRANSFER_VALID_MS = 1_000;

  /** Ratis ignores a timer that fires later than this. */
  private static final int LATE_TIMER_MS = 300;

  private record Request(
      int candidate,
      long term,
      boolean isPreVote,
      boolean isTransfer,
      long lastTerm,
      int lastIndex) {}

  /** A call fails if the product holds a reply back. */
  private enum Vote {
    GRANTED,
    REFUSED,
    FAILED
  }

  private record Reply(Vote vote, long term) {}

  boolean isCandidate;

  private final Replica replica;
  private final Cluster cluster;
  private final TimeoutParts.Group timeouts;
  private final int majority;

  /** Rises with each role and round, and ends the timers and counts of the one before. */
  private int round;

  private long nextCheckMs;
  private long transferTerm;
  private long transferMs;

  Election(Replica replica) {
    this.replica = replica;
    this.cluster = replica.node.cluster;
    this.timeouts = replica.timeouts;
    this.majority = replica.members.size() / 2 + 1;
  }

  /** Starts the timer of Ratis. */
  void follow() {
    isCandidate = false;
    replica.heardMs = cluster.nowMs();
    sleep(++round);
  }

  private void sleep(int current) {
    int timeoutMs = drawTimeoutMs();
    long dueMs = cluster.nowMs() + timeoutMs;
    replica.node.host.after(
        timeoutMs,
        () ->
            replica.locked(
                () -> {
                  if (round != current) {
                    return;
                  }
                  if (cluster.nowMs() - dueMs <= LATE_TIMER_MS
                      && replica.writingAppends == 0
                      && silentMs() >= timeoutMs) {
                    stand(false);
                  } else {
                    sleep(current);
                  }
                }));
  }

  private int drawTimeoutMs() {
    return cluster.time.between(timeouts.minMs(), timeouts.maxMs() + 1);
  }

  private long silentMs() {
    return cluster.nowMs() - replica.heardMs;
  }

  /** The product's own timer. */
  void checkLeader() {
    int leader = replica.leaderId;
    if (leader == 0) {
      return;
    }
    timeouts.onLeader(
        replica.term,
        !replica.node.links.isUp(leader)
            || replica.node.report(leader).groupsSatOut().contains(replica.shard));
    if (silentMs() < MIN_MS
        || cluster.nowMs() < nextCheckMs
        || leader == replica.id
        || replica.sitsOut
        || replica.writingAppends > 0) {
      return;
    }
    List<Integer> followers = replica.members.stream().filter(id -> id != leader).sorted().toList();
    if (silentMs() < timeouts.candidateMs(followers.indexOf(replica.id), followers.size())) {
      return;
    }
    long askedMs = cluster.nowMs();
    nextCheckMs = askedMs + MIN_MS;
    Request request = request(true, false);
    int[] granted = {1};
    for (int member : followers) {
      if (member != replica.id && request.lastTerm() == request.term()) {
        ask(
            member,
            request,
            reply -> {
              if (reply.vote() == Vote.GRANTED
                  && reply.term() <= request.term()
                  && cluster.nowMs() - askedMs < timeouts.maxMs()
                  && ++granted[0] == majority
                  && !timeouts.yields()) {
                standAtOnce(request.term());
              }
            });
      }
    }
  }

  void onTransfer(long leaderTerm) {
    if (!replica.sitsOut) {
      transferTerm = leaderTerm + 1;
      transferMs = cluster.nowMs();
      standAtOnce(leaderTerm);
    }
  }

  private void standAtOnce(long term) {
    timeouts.beforeCandidacy(term + 1);
    replica.locked(
        () -> {
          if (replica.term == term && !isCandidate && replica.leader == null) {
            stand(true);
          }
        });
  }

  /** As in Ratis, a candidate that has skipped the pre-votes skips them in all further rounds. */
  void stand(boolean skipsPreVotes) {
    isCandidate = true;
    startRound(!skipsPreVotes, skipsPreVotes);
  }

  private void startRound(boolean isPreVote, boolean skipsPreVotes) {
    int current = ++round;
    replica.leaderId = 0;
    if (isPreVote) {
      if (replica.sitsOut || timeouts.isBound()) {
        replica.follow(replica.term);
      } else {
        replica.trace("asks for pre-votes");
        startRatisTimer(current, skipsPreVotes);
        timeouts.beforeCandidacy(replica.term + 1);
        collect(current, request(true, false));
      }
      return;
    }
    replica.term++;
    replica.votedFor = replica.id;
    replica.trace(skipsPreVotes ? "stands at once" : "stands");
    replica.persist(
        () -> {
          startRatisTimer(current, skipsPreVotes);
          boolean isTransfer =
              transferTerm == replica.term && cluster.nowMs() - transferMs < TRANSFER_VALID_MS;
          if (replica.sitsOut || !timeouts.mayVote(replica.term, isTransfer)) {
            replica.follow(replica.term);
            return;
          }
          cluster.checks.onVote(replica, replica.term);
          timeouts.onElection(replica.term);
          Request request = request(false, isTransfer);
          replica.node.host.write(() -> collect(current, request)); // the directory
        });
  }

  private void startRatisTimer(int current, boolean skipsPreVotes) {
    replica.node.host.after(
        drawTimeoutMs(),
        () ->
            replica.locked(
                () -> {
                  if (round == current) {
                    stand(skipsPreVotes);
                  }
                }));
  }

  private void collect(int current, Request request) {
    long askedMs = cluster.nowMs();
    int[] votes = new int[Vote.values().length];
    replica.node.host.after(
        Math.min(TimeoutParts.REQUEST_MS, timeouts.voteMs(request.isTransfer())),
        () ->
            replica.locked(
                () -> {
                  if (round == current) {
                    replica.trace("gives up");
                    replica.follow(replica.term);
                  }
                }));
    for (int member : replica.members) {
      if (member == replica.id) {
        continue;
      }
      ask(
          member,
          request,
          reply ->
              replica.locked(
                  () -> {
                    long waitedMs = cluster.nowMs() - askedMs;
                    if (replica.leaderId == 0
                        && reply.vote() != Vote.FAILED
                        && waitedMs < TimeoutParts.REQUEST_MS) {
                      timeouts.onVoteReply(
                          waitedMs,
                          !request.isPreVote() && reply.vote() == Vote.REFUSED,
                          replica.members.stream().sorted().toList().indexOf(replica.id));
                    }
                    if (round != current) {
                      return;
                    }
                    votes[reply.vote().ordinal()]++;
                    if (reply.term() > request.term()) {
                      replica.follow(reply.term());
                    } else if (votes[Vote.GRANTED.ordinal()] + 1 == majority) {
                      onMajority(request.isPreVote());
                    } else if (votes[Vote.REFUSED.ordinal()] == majority
                        || IntStream.of(votes).sum() == replica.members.size() - 1) {
                      replica.follow(replica.term);
                    }
                  }));
    }
  }

  private void onMajority(boolean isPreVote) {
    if (isPreVote) {
      startRound(false, false);
    } else {
      round++;
      isCandidate = false;
      replica.trace("leads");
      replica.leaderId = replica.id;
      replica.leader = new Leader(replica);
      replica.leader.start();
    }
  }

  private Request request(boolean isPreVote, boolean isTransfer) {
    return new Request(
        replica.id, replica.term, isPreVote, isTransfer, replica.lastTerm(), replica.lastIndex());
  }

  private void ask(int member, Request request, Consumer<Reply> replied) {
    Connection connection = replica.node.links.votes(member);
    connection.out.send(
        0,
        () ->
            replica
                .on(member)
                .election
                .onRequest(request, reply -> connection.back.send(0, () -> replied.accept(reply))));
  }

  private void onRequest(Request request, Consumer<Reply> reply) {
    if (replica.sitsOut) {
      reply.accept(new Reply(Vote.FAILED, 0));
      return;
    }
    if (!request.isPreVote()) {
      timeouts.onElection(request.term());
    }
    replica.locked(
        () -> {
          boolean isRecognized = recognizes(request);
          boolean isGranted =
              isRecognized
                  && (request.lastTerm() == replica.lastTerm()
                      ? request.lastIndex() >= replica.lastIndex()
                      : request.lastTerm() > replica.lastTerm());
          if (isGranted) {
            replica.heardMs = cluster.nowMs();
          }
          if (request.isPreVote() || !isRecognized) {
            if (isGranted && !timeouts.isBound()) {
              timeouts.onPreVoteGranted(request.candidate(), replica.id);
            }
            reply.accept(
                isGranted && timeouts.isBound()
                    ? new Reply(Vote.FAILED, 0)
                    : new Reply(isGranted ? Vote.GRANTED : Vote.REFUSED, replica.term));
            return;
          }
          replica.follow(request.term());
          replica.votedFor = isGranted ? request.candidate() : replica.votedFor;
          replica.persist(
              () -> replica.node.host.write(() -> reply.accept(release(request, isGranted))));
        });
  }

  private boolean recognizes(Request request) {
    if (!request.isPreVote() && request.term() != replica.term) {
      return request.term() > replica.term;
    }
    if (!request.isPreVote() && replica.votedFor != 0 && replica.votedFor != request.candidate()) {
      return false;
    }
    if (replica.leader != null) {
      return !replica.leader.keepsLeading();
    }
    return replica.leaderId == 0
        || replica.leaderId == request.candidate()
        || silentMs() >= timeouts.electionMs();
  }

  private Reply release(Request request, boolean isGranted) {
    if (!isGranted) {
      return new Reply(Vote.REFUSED, request.term());
    }
    if (!timeouts.mayVote(request.term(), request.isTransfer())) {
      return new Reply(Vote.FAILED, 0);
    }
    cluster.checks.onVote(replica, request.term());
    return new Reply(Vote.GRANTED, request.term());
  }
}
