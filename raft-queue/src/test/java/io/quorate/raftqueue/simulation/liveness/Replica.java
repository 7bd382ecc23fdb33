package io.quorate.raftqueue.simulation.liveness;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.raft.ratis.TimeoutParts;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A model of a replica in Ratis: its term, its log, and its side of appends. */
final class Replica {
  record Entry(long term, long bytes) {}

  /**
   * @param previous the index before the entries
   */
  record Append(
      long term,
      int leader,
      int previous,
      long previousTerm,
      List<Entry> entries,
      int commit,
      int askedMs) {}

  /**
   * @param index the last one that matches, or before which the leader should try again
   * @param promiseMs 0 if the replica has a later term
   */
  record Reply(long term, boolean isSuccess, int index, int promiseMs) {}

  final Node node;
  final int id;
  final int shard;
  final List<Integer> members;
  final TimeoutParts.Group timeouts;
  final Election election;
  final List<Entry> log = new ArrayList<>(List.of(new Entry(0, 0)));
  long term;
  int votedFor;

  /** 0 if none is known. */
  int leaderId;

  /** Null unless this replica leads. */
  @Nullable Leader leader;

  int commit;
  long heardMs;
  int writingAppends;
  boolean sitsOut;

  private final Cluster cluster;
  private final Queue<Runnable> waitingForLock = new ArrayDeque<>();
  private boolean isLocked;
  private int askedMs;
  private int grantedMs;

  Replica(Node node, int shard) {
    this.node = node;
    this.cluster = node.cluster;
    this.id = node.id;
    this.shard = shard;
    this.members = cluster.plan.members(shard);
    this.timeouts =
        node.timeouts
        .new Group(() -> leader != null, this::isCandidate, () -> leaderId != 0, () -> term);
    this.election = new Election(this);
  }

  private boolean isCandidate() {
    return election.isCandidate;
  }

  int lastIndex() {
    return log.size() - 1;
  }

  long lastTerm() {
    return log.get(lastIndex()).term();
  }

  Replica on(int member) {
    return cluster.node(member).replicas.get(shard);
  }

  boolean hasLease() {
    return leader != null && leader.hasLease();
  }

  void setSittingOut(boolean now) {
    if (now != sitsOut) {
      sitsOut = now;
      trace(now ? "sits out" : "takes part");
      if (now) {
        timeouts.onSittingOut();
      }
    }
  }

  /** Runs a task with the lock of Ratis. */
  void locked(Runnable task) {
    if (isLocked) {
      waitingForLock.add(task);
    } else {
      task.run();
    }
  }

  /** Forces the term and the vote, with the lock. */
  void persist(Runnable then) {
    isLocked = true;
    node.host.write(
        () -> {
          isLocked = false;
          then.run();
          while (!isLocked && !waitingForLock.isEmpty()) {
            waitingForLock.remove().run();
          }
        });
  }

  void follow(long newTerm) {
    if (leader != null) {
      trace("steps down");
      leader.end();
      leader = null;
      leaderId = 0;
    }
    if (newTerm > term) {
      term = newTerm;
      votedFor = 0;
      leaderId = 0;
    }
    election.follow();
  }

  /**
   * @param reply gets null if the stream is closed instead
   */
  void onAppend(Append append, Consumer<@Nullable Reply> reply) {
    if (sitsOut) {
      reply.accept(null);
      return;
    }
    if (append.askedMs() != askedMs) {
      askedMs = append.askedMs();
      grantedMs = TimeoutParts.grantedPromiseMs(askedMs);
    }
    int statedMs = grantedMs;
    int keptMs = cluster.mutation == Mutation.SHORTENED_PROMISE ? TimeoutParts.MIN_MS : statedMs;
    timeouts.onAppend(append.term(), keptMs);
    Acknowledger acknowledger =
        (isSuccess, index) ->
            reply.accept(
                timeouts.mayAcknowledge(append.term(), keptMs)
                    ? new Reply(append.term(), isSuccess, index, statedMs)
                    : null);
    locked(
        () -> {
          if (append.term() < term) {
            reply.accept(new Reply(term, false, 0, 0));
          } else if (append.term() > term) {
            follow(append.term());
            persist(() -> accept(append, acknowledger));
          } else {
            if (election.isCandidate) {
              follow(term);
            }
            accept(append, acknowledger);
          }
        });
  }

  private interface Acknowledger {
    void send(boolean isSuccess, int index);
  }

  private void accept(Append append, Acknowledger acknowledger) {
    leaderId = append.leader();
    heardMs = cluster.nowMs();
    if (append.previous() > lastIndex()
        || log.get(append.previous()).term() != append.previousTerm()) {
      acknowledger.send(false, commit);
      return;
    }
    int index = append.previous();
    for (Entry entry : append.entries()) {
      if (++index <= lastIndex() && log.get(index).term() != entry.term()) {
        if (index <= commit) {
          throw new IllegalStateException("the model has lost the committed entry " + index);
        }
        log.subList(index, log.size()).clear();
      }
      if (index > lastIndex()) {
        log.add(entry);
      }
    }
    int last = index;
    if (append.entries().isEmpty()) { // a heartbeat needs no disk
      commit = writingAppends > 0 ? commit : Math.max(commit, Math.min(append.commit(), last));
      acknowledger.send(true, 0);
      return;
    }
    writingAppends++;
    node.host.write(
        () -> {
          writingAppends--;
          heardMs = cluster.nowMs();
          if (term == append.term()) {
            commit = Math.max(commit, Math.min(append.commit(), last));
          }
          acknowledger.send(true, last);
        });
  }

  CompletableFuture<Void> transfer(int to) {
    return leader == null
        ? CompletableFuture.failedFuture(new IllegalStateException("no leader"))
        : leader.transfer(to);
  }

  ClusterStatus.Group status() {
    return new ClusterStatus.Group(
        shard,
        leaderId == 0 ? null : leaderId,
        leader == null ? "FOLLOWER" : "LEADER",
        term,
        commit,
        commit,
        members);
  }

  void trace(String text) {
    cluster.trace(
        id,
        "shard "
            + shard
            + " term "
            + term
            + ": "
            + text
            + " (patience "
            + node.timeouts.patienceMs()
            + ")");
  }
}
