package io.quorate.raftqueue.queue.leader.context;

import io.quorate.log.v1.DeleteQueue;
import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.TrashLabel;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.queue.Holds;
import java.util.List;

/** Reads and narrows the operations that frontends send. */
public final class Operations {

  /** The end of a queue takes as long as so many messages, with its change of the catalog. */
  private static final int QUEUE_END_STEPS = 256;

  private Operations() {}

  /** The work of an operation that a leader may have to make for very many messages or queues. */
  public static int steps(Operation operation) {
    return switch (operation.getKindCase()) {
      case DROP ->
          operation.getDrop().getWithoutAck() ? 0 : operation.getDrop().getPositionsCount();
      case REQUEUE -> operation.getRequeue().getPositionsCount();
      case SHORTEN_DELAYS -> operation.getShortenDelays().getPositionsCount();
      case MARK_REPLACED -> operation.getMarkReplaced().getPositionsCount();
      case CLOSE_QUEUE, DELETE_QUEUE -> QUEUE_END_STEPS;
      default -> 0;
    };
  }

  /** The operations in a transaction or a hold; any other operation is its only part. */
  public static List<Operation> parts(Operation operation) {
    return switch (operation.getKindCase()) {
      case TRANSACTION -> operation.getTransaction().getOperationsList();
      case HOLD -> operation.getHold().getOperationsList();
      default -> List.of(operation);
    };
  }

  /** Of an operation that only streams have. */
  public static long streamId(Operation operation) {
    return switch (operation.getKindCase()) {
      case APPEND -> operation.getAppend().getQueueId();
      case STORE_OFFSET -> operation.getStoreOffset().getQueueId();
      default -> operation.getRetain().getQueueId();
    };
  }

  public static DeliveredMessages released(Operation operation) {
    return operation.hasAck() ? operation.getAck() : operation.getRequeue();
  }

  /** An ack or a requeue with its valid positions only, and the times of their retries. */
  public static Operation withPositions(Operation operation, List<Long> valid, List<Long> retries) {
    DeliveredMessages messages = released(operation);
    if (valid.size() == messages.getPositionsCount() && retries.isEmpty()) {
      return operation;
    }
    DeliveredMessages.Builder checked =
        messages.toBuilder().clearPositions().addAllPositions(valid).addAllReadyAtMs(retries);
    return operation.hasAck()
        ? operation.toBuilder().setAck(checked).build()
        : operation.toBuilder().setRequeue(checked).build();
  }

  /** Whether an ack lets its messages go, or keeps them for another queue. */
  public static boolean frees(DeliveredMessages ack, QueueSettings settings) {
    return Holds.isWithdrawal(ack)
        || (ack.getRejected() ? settings.deadLetterExchange() : settings.historyStream()) == null;
  }

  /** Removes a queue from the shard, after its definition. */
  public static Operation.Builder deletion(long queueId, QueueDefinitions definitions) {
    DeleteQueue.Builder delete = DeleteQueue.newBuilder().setQueueId(queueId);
    TrashLabel label = definitions.tombstone(queueId);
    return Operation.newBuilder().setDeleteQueue(label == null ? delete : delete.setLabel(label));
  }
}
