package io.quorate.raftqueue.queue;

import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Hold;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Producer;
import io.quorate.log.v1.TransactionId;
import io.quorate.message.v1.Feedback;
import io.quorate.raftqueue.digest.Digest;
import io.quorate.raftqueue.operation.NamedQueues;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * What a shard holds for transactions that other shards decide: deliveries, which are neither ready
 * nor with a consumer, the epochs and numbers of messages, and reserved queues. Only {@link
 * ShardState} changes them.
 */
public final class Holds {

  /** A queue, and a producer that has messages for it in a transaction. */
  private record Target(long queueId, String producer) {}

  private final Map<TransactionId, Hold> holds = new LinkedHashMap<>();

  /** The epochs of those messages, each with their number. */
  private final Map<Target, NavigableMap<Long, Integer>> epochs = new HashMap<>();

  /** Their sequence numbers, in the same way. */
  private final Map<Target, NavigableMap<Long, Integer>> sequences = new HashMap<>();

  void add(Hold hold) {
    Hold before = holds.put(hold.getId(), hold);
    if (before != null) {
      countNumbered(before, -1);
    }
    countNumbered(hold, 1);
  }

  /** As {@link #add}, and keeps what the transaction holds already. */
  void join(Hold hold) {
    Hold before = holds.get(hold.getId());
    add(
        before == null
            ? hold
            : before.toBuilder()
                .addAllOperations(hold.getOperationsList())
                .addAllNumbered(hold.getNumberedList())
                .addAllReservedQueueIds(hold.getReservedQueueIdsList())
                .build());
  }

  /** Whether a transaction may still bring messages that need a queue. */
  public boolean isReserved(long queueId) {
    return holds.values().stream()
        .anyMatch(hold -> hold.getReservedQueueIdsList().contains(queueId));
  }

  /** Whether a transaction holds a delivery of a queue, an epoch in it, or its reservation. */
  public boolean hasAnyOf(long queueId) {
    return holds.values().stream().anyMatch(hold -> NamedQueues.any(hold, id -> id == queueId));
  }

  @Nullable Hold remove(TransactionId id) {
    Hold removed = holds.remove(id);
    if (removed != null) {
      countNumbered(removed, -1);
    }
    return removed;
  }

  private void countNumbered(Hold hold, int change) {
    for (Enqueue message : hold.getNumberedList()) {
      Producer producer = message.getProducer();
      for (long queueId : message.getQueueIdsList()) {
        Target target = new Target(queueId, producer.getName());
        count(epochs, target, producer.getEpoch(), change);
        count(sequences, target, producer.getSequence(), change);
      }
    }
  }

  private static void count(
      Map<Target, NavigableMap<Long, Integer>> all, Target target, long value, int change) {
    NavigableMap<Long, Integer> counts = all.computeIfAbsent(target, key -> new TreeMap<>());
    int count = counts.getOrDefault(value, 0) + change;
    if (count > 0) {
      counts.put(value, count);
    } else {
      counts.remove(value);
    }
    if (counts.isEmpty()) {
      all.remove(target);
    }
  }

  /** The lowest number of a producer that a queue is going to get, or {@code Long.MAX_VALUE}. */
  long lowestSequence(long queueId, String producer) {
    NavigableMap<Long, Integer> counts =
        sequences.isEmpty() ? null : sequences.get(new Target(queueId, producer));
    return counts == null ? Long.MAX_VALUE : counts.firstKey();
  }

  /** Whether a queue is going to get messages of an earlier epoch of a producer. */
  boolean hasEarlierEpoch(long queueId, Producer producer) {
    NavigableMap<Long, Integer> counts = epochs.get(new Target(queueId, producer.getName()));
    return counts != null && counts.firstKey() < producer.getEpoch();
  }

  /** As {@link #hasEarlierEpoch}. */
  boolean hasLaterEpoch(long queueId, Producer producer) {
    NavigableMap<Long, Integer> counts = epochs.get(new Target(queueId, producer.getName()));
    return counts != null && counts.lastKey() > producer.getEpoch();
  }

  /** Oldest first. */
  public Collection<Hold> all() {
    return Collections.unmodifiableCollection(holds.values());
  }

  public boolean has(TransactionId id) {
    return holds.containsKey(id);
  }

  /** Passes the queue and the positions of each operation. */
  public static void forEach(Hold hold, BiConsumer<Long, List<Long>> action) {
    for (Operation operation : hold.getOperationsList()) {
      action.accept(queueId(operation), positions(operation));
    }
  }

  /** Whether an operator removes the messages, which no consumer has. */
  public static boolean isWithdrawal(DeliveredMessages ack) {
    return ack.getCause() == DeliveredMessages.Cause.DELETED
        || ack.getCause() == DeliveredMessages.Cause.MOVED;
  }

  /** The queue of an ack, a requeue or a drop. */
  public static long queueId(Operation operation) {
    return switch (operation.getKindCase()) {
      case ACK -> operation.getAck().getQueueId();
      case REQUEUE -> operation.getRequeue().getQueueId();
      default -> operation.getDrop().getQueueId();
    };
  }

  /** The messages of an ack, a requeue or a drop. */
  public static List<Long> positions(Operation operation) {
    return switch (operation.getKindCase()) {
      case ACK -> operation.getAck().getPositionsList();
      case REQUEUE -> operation.getRequeue().getPositionsList();
      default -> operation.getDrop().getPositionsList();
    };
  }

  /** The feedback of an ack, a requeue or a drop. */
  static Feedback feedback(Operation operation) {
    return switch (operation.getKindCase()) {
      case ACK -> operation.getAck().getFeedback();
      case REQUEUE -> operation.getRequeue().getFeedback();
      default -> operation.getDrop().getFeedback();
    };
  }

  /** Adds the held messages of a queue to a collection. */
  void addPositions(long queueId, Collection<Long> positions) {
    for (Hold hold : holds.values()) {
      forEach(
          hold,
          (queue, held) -> {
            if (queue == queueId) {
              positions.addAll(held);
            }
          });
    }
  }

  long digest() {
    long digest = 0;
    for (Hold hold : holds.values()) {
      long messages = 0;
      for (Operation operation : hold.getOperationsList()) {
        messages += operation.getKindCase().getNumber() + 31L * positions(operation).hashCode();
      }
      digest +=
          Digest.transaction(
              hold.getId().getSession().getNode(),
              hold.getId().getSession().getIncarnation(),
              hold.getId().getNumber(),
              messages);
    }
    return digest;
  }
}
