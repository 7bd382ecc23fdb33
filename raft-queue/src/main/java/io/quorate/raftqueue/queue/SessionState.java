package io.quorate.raftqueue.queue;

import io.quorate.log.v1.RefusedOperation;
import io.quorate.log.v1.RequestResult;
import io.quorate.log.v1.Session;
import io.quorate.log.v1.SessionRecord;
import io.quorate.raftqueue.digest.Digest;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of a session: how far its operations are applied, and which of them were
 * refused. A refusal is kept until its node is known to know of it, so it stays a refusal when the
 * leader changes. The results of purges and deletions are kept for the same reason.
 */
public final class SessionState {

  /**
   * Maximum cancelled transactions that are listed until their commit comes. It never comes for
   * those that their node has given up. With more of them, all earlier transactions count as
   * cancelled too: that refuses one that could have committed, and never commits a cancelled one.
   */
  static final int MAX_CANCELLED = 10_000;

  private final long incarnation;
  private final ArrayDeque<RefusedOperation> refused = new ArrayDeque<>();
  private long lastSequence;

  /** Transactions that can no longer commit, besides those up to {@link #cancelledUpTo}. */
  private final TreeSet<Long> cancelled = new TreeSet<>();

  private long cancelledUpTo;

  /** How many messages purges and deletions have removed, by request. */
  private final TreeMap<Long, Long> results = new TreeMap<>();

  /** See {@code MoveApplier.applyNext}. */
  private final TreeSet<Long> turnedAwayBy = new TreeSet<>();

  SessionState(long incarnation) {
    this.incarnation = incarnation;
  }

  SessionState(SessionRecord record) {
    this(record.getSession().getIncarnation());
    lastSequence = record.getLastSequence();
    refused.addAll(record.getRefusedList());
    cancelled.addAll(record.getCancelledList());
    turnedAwayBy.addAll(record.getMovedQueueIdsList());
    cancelledUpTo = record.getCancelledUpTo();
    record.getResultsList().forEach(result -> results.put(result.getId(), result.getMessages()));
  }

  /** Of the node whose frontends opened the session. */
  public long incarnation() {
    return incarnation;
  }

  /** The number of the last operation applied. */
  public long lastSequence() {
    return lastSequence;
  }

  /** The refused operations after a number, in order. */
  public List<RefusedOperation> refusedAfter(long sequence) {
    return refused.isEmpty() || refused.getLast().getSequence() <= sequence
        ? List.of()
        : refused.stream().filter(operation -> operation.getSequence() > sequence).toList();
  }

  /** Whether an operation was refused, and its node may not know. */
  public boolean isRefused(long sequence) {
    return refused.stream().anyMatch(operation -> operation.getSequence() == sequence);
  }

  /** Whether an operation up to a number is still listed as refused. */
  public boolean anyRefusedUpTo(long sequence) {
    return !refused.isEmpty() && refused.getFirst().getSequence() <= sequence;
  }

  /** The next operation was applied. */
  void advance(ShardState.Outcome outcome) {
    lastSequence++;
    if (outcome != ShardState.Outcome.ACCEPTED) {
      refused.add(
          RefusedOperation.newBuilder()
              .setSequence(lastSequence)
              .setUnrouted(outcome == ShardState.Outcome.UNROUTED)
              .build());
    }
  }

  /**
   * The next operation has had no effect on queues that have moved.
   *
   * @param ofOthers its outcome in its other queues
   * @param turnsAwayLater whether these queues turn away later operations too
   */
  void advance(ShardState.Outcome ofOthers, Collection<Long> moved, boolean turnsAwayLater) {
    refused.add(
        RefusedOperation.newBuilder()
            .setSequence(++lastSequence)
            .setUnrouted(ofOthers == ShardState.Outcome.UNROUTED)
            .setIsRestAccepted(ofOthers == ShardState.Outcome.ACCEPTED)
            .addAllMovedQueueIds(moved)
            .build());
    if (turnsAwayLater) {
      turnedAwayBy.addAll(moved);
    }
  }

  boolean anyTurnedAway() {
    return !turnedAwayBy.isEmpty();
  }

  public boolean isTurnedAwayBy(long queueId) {
    return anyTurnedAway() && turnedAwayBy.contains(queueId);
  }

  void forgetTurnedAway(long queueId) {
    turnedAwayBy.remove(queueId);
  }

  void forgetRefused(long upTo) {
    while (anyRefusedUpTo(upTo)) {
      refused.remove();
    }
  }

  /** A transaction of this session can no longer commit. */
  void cancel(long transaction) {
    if (transaction > cancelledUpTo) {
      cancelled.add(transaction);
    }
    if (cancelled.size() > MAX_CANCELLED) {
      cancelledUpTo = Objects.requireNonNull(cancelled.pollFirst());
    }
  }

  /** Whether a transaction was cancelled; asked once, when its commit comes. */
  boolean takeCancelled(long transaction) {
    return transaction <= cancelledUpTo || cancelled.remove(transaction);
  }

  /** How many messages a purge or a deletion has removed; null if it was not carried out. */
  public @Nullable Long result(long request) {
    return results.get(request);
  }

  /**
   * A purge or a deletion was carried out.
   *
   * @param firstPending the results of requests before it are known to the node
   */
  void addResult(long request, long firstPending, long messages) {
    results.headMap(firstPending).clear();
    results.put(request, messages);
  }

  long digest(int node) {
    long digest = Digest.session(node, incarnation, lastSequence);
    if (cancelledUpTo > 0) {
      digest += Digest.transaction(node, incarnation, cancelledUpTo, -2);
    }
    for (long queueId : turnedAwayBy) {
      digest += Digest.move(queueId, -1, node, incarnation);
    }
    for (long transaction : cancelled) {
      digest += Digest.transaction(node, incarnation, transaction, -1);
    }
    for (RefusedOperation operation : refused) {
      digest += Digest.refused(node, operation.getSequence(), operation.getUnrouted());
    }
    for (Map.Entry<Long, Long> result : results.entrySet()) {
      digest += Digest.result(node, result.getKey(), result.getValue());
    }
    return digest;
  }

  /** For a snapshot. */
  public SessionRecord toRecord(int node) {
    SessionRecord.Builder record =
        SessionRecord.newBuilder()
            .setSession(Session.newBuilder().setNode(node).setIncarnation(incarnation))
            .setLastSequence(lastSequence)
            .addAllRefused(refused)
            .addAllCancelled(cancelled)
            .addAllMovedQueueIds(turnedAwayBy)
            .setCancelledUpTo(cancelledUpTo);
    results.forEach(
        (id, messages) ->
            record.addResults(RequestResult.newBuilder().setId(id).setMessages(messages)));
    return record.build();
  }
}
