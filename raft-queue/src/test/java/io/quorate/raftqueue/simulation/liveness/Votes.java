package io.quorate.raftqueue.simulation.liveness;

import io.quorate.raftqueue.raft.election.Election;
import io.quorate.raftqueue.raft.election.Election.Answer;
import io.quorate.raftqueue.raft.ratis.appends.LeaseParts;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A model of how Ratis and {@code Voting} request, grant and count votes for the real {@link
 * Election}.
 */
final class Votes {
  private static final int TRANSFER_VALID_MS = 1_000;

  private record Request(
      int candidate,
      long term,
      boolean isPreVote,
      boolean isTransfer,
      long lastTerm,
      int lastIndex) {}

  private record Reply(Answer answer, long term) {}

  private static final Reply NO_REPLY = new Reply(Answer.NONE, 0);

  boolean isCandidate;

  private final Replica replica;
  private final Cluster cluster;
  private final Election election;
  private final LeaseParts.Guard guard;
  private final int majority;

  /** Rises with each role and round, and ends the counts of the one before. */
  private int round;

  /** Null unless Ratis waits for answers. */
  private Election.@Nullable Request question;

  private long forcedTerm;
  private long transferTerm;
  private long transferMs;

  Votes(Replica replica) {
    this.replica = replica;
    this.cluster = replica.node.cluster;
    this.election = replica.election;
    this.guard = replica.guard;
    this.majority = replica.members.size() / 2 + 1;
  }

  void end() {
    isCandidate = false;
    question = null;
    round++;
  }

  void tick() {
    if (election.tick()) {
      replica.locked(
          () -> {
            if (election.state() == Election.State.STARTING
                && replica.role() == Election.Role.FOLLOWER) {
              startRound(true);
            }
          });
    }
    if (question != null && !question.isOpen()) {
      giveUp();
    }
  }

  private void giveUp() {
    int current = ++round;
    question = null;
    replica.locked(
        () -> {
          if (round == current) {
            replica.follow(replica.term);
          }
        });
  }

  void onTransfer(long leaderTerm) {
    if (!replica.sitsOut) {
      transferTerm = leaderTerm + 1;
      transferMs = cluster.nowMs();
      replica.locked(
          () -> {
            if (replica.term == leaderTerm && replica.role() == Election.Role.FOLLOWER) {
              startRound(false);
            }
          });
    }
  }

  private void startRound(boolean isPreVote) {
    end();
    isCandidate = true;
    replica.leaderId = 0;
    if (isPreVote) {
      collect(true);
    } else {
      replica.term++;
      replica.votedFor = replica.id;
      replica.persist(() -> collect(false));
    }
  }

  private void collect(boolean isPreVote) {
    int current = round;
    int[] answers = new int[Answer.values().length];
    question = election.request(isPreVote, replica.term);
    if (!replica.sitsOut) {
      replica.trace(isPreVote ? "asks for pre-votes" : "stands");
    }
    Consumer<Reply> count =
        reply -> {
          answers[reply.answer().ordinal()]++;
          if (reply.answer() == Answer.LATER_TERM) {
            replica.follow(reply.term());
          } else if (answers[Answer.GRANTED.ordinal()] + 1 == majority) {
            onMajority(isPreVote);
          } else if (answers[Answer.REFUSED.ordinal()] == majority
              || IntStream.of(answers).sum() == replica.members.size() - 1) {
            giveUp();
          }
        };
    for (int member : replica.members) {
      if (member != replica.id) {
        new Call(current, member, isPreVote, count).send();
      }
    }
  }

  /** The question to one member. */
  private final class Call {
    private final int itsRound;
    private final int member;
    private final boolean isPreVote;
    private final Consumer<Reply> count;

    Call(int itsRound, int member, boolean isPreVote, Consumer<Reply> count) {
      this.itsRound = itsRound;
      this.member = member;
      this.isPreVote = isPreVote;
      this.count = count;
    }

    private boolean isOpen() {
      return round == itsRound && question.isOpen();
    }

    void send() {
      if (!isOpen()) {
        return;
      }
      long term = replica.term;
      boolean isTransfer =
          !isPreVote && transferTerm == term && cluster.nowMs() - transferMs < TRANSFER_VALID_MS;
      if (isPreVote && replica.sitsOut) {
        count.accept(NO_REPLY);
      } else if (replica.sitsOut) {
        onReply(NO_REPLY);
      } else if (isPreVote || forcedTerm == term) {
        ask(member, request(isPreVote, isTransfer), this::onReply);
      } else if (guard.mayVote(term, isTransfer)) {
        cluster.checks.onVote(replica, term);
        replica.node.host.write(
            () -> {
              forcedTerm = term;
              send();
            });
      } else {
        onReply(NO_REPLY);
      }
    }

    private void onReply(Reply received) {
      if (!isOpen()) {
        return;
      }
      Reply reply =
          received.term() > replica.term ? new Reply(Answer.LATER_TERM, received.term()) : received;
      long delayMs = question.onAnswer(reply.answer());
      if (delayMs == Election.Request.FINAL || cluster.mutation == Mutation.VOTERS_ARE_ASKED_ONCE) {
        count.accept(reply);
      } else {
        replica.node.host.after(delayMs, this::send);
      }
    }
  }

  private void onMajority(boolean isPreVote) {
    if (isPreVote) {
      startRound(false);
    } else {
      end();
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
    Runnable failed = () -> replied.accept(NO_REPLY);
    connection.calls.add(failed);
    Consumer<Reply> answer =
        reply ->
            connection.back.send(
                0,
                () -> {
                  connection.calls.remove(failed);
                  replied.accept(reply);
                });
    connection.out.send(0, () -> replica.on(member).votes.onRequest(request, answer));
  }

  private void onRequest(Request request, Consumer<Reply> reply) {
    if (replica.sitsOut) {
      reply.accept(NO_REPLY);
      return;
    }
    if (!request.isPreVote()) {
      election.onVoteRequest(request.candidate(), request.term());
    }
    replica.locked(
        () -> {
          boolean isRecognized = recognizes(request);
          boolean isGranted =
              isRecognized
                  && (request.lastTerm() == replica.lastTerm()
                      ? request.lastIndex() >= replica.lastIndex()
                      : request.lastTerm() > replica.lastTerm());
          if (request.isPreVote() && isGranted) {
            boolean isLonger =
                request.lastTerm() != replica.lastTerm()
                    || request.lastIndex() > replica.lastIndex();
            reply.accept(
                election.grantPreVote(request.candidate(), isLonger)
                    ? new Reply(Answer.GRANTED, replica.term)
                    : NO_REPLY);
            return;
          }
          if (request.isPreVote() || !isRecognized) {
            if (!request.isPreVote()) {
              election.onVote(request.candidate(), request.term(), false);
            }
            reply.accept(new Reply(Answer.REFUSED, replica.term));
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
    return replica.leader == null || !replica.leader.keepsLeading();
  }

  private Reply release(Request request, boolean isGranted) {
    election.onVote(request.candidate(), request.term(), isGranted);
    if (!isGranted) {
      return new Reply(Answer.REFUSED, request.term());
    }
    if (!guard.mayVote(request.term(), request.isTransfer())) {
      return NO_REPLY;
    }
    cluster.checks.onVote(replica, request.term());
    return new Reply(Answer.GRANTED, request.term());
  }
}
