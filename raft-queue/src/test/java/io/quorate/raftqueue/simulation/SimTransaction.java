package io.quorate.raftqueue.simulation;

import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Hold;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Producer;
import io.quorate.log.v1.Transaction;
import io.quorate.log.v1.TransactionId;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.queue.Outbox;
import java.util.Arrays;

/**
 * Acks messages of a consumer and publishes a result for each. The shard plays three parts: it
 * decides the transaction, has its acks, and receives its results, sometimes as if it were another
 * one. All results have numbers of one producer, which begins a new epoch again and again.
 */
final class SimTransaction {

  private static final String PREFIX = "result/";

  private static final long EPOCH_US = 300_000;

  private static final QueueRef OUTBOX =
      new QueueRef(Outbox.id(SimRaft.SHARD, SimRaft.SHARD), SimRaft.SHARD);

  private final Simulation sim;
  private final SimConsumer consumer;
  private final SimProcess process;
  private final QueueRef queue;
  private final long[] positions;
  private final boolean holdsAcks;
  private final boolean forwards;
  private final long epoch;
  private final TransactionId id;
  private boolean held;

  SimTransaction(Simulation sim, SimConsumer consumer, long[] positions) {
    this.sim = sim;
    this.consumer = consumer;
    this.process = consumer.process();
    this.queue = new QueueRef(consumer.queueId(), SimRaft.SHARD);
    this.positions = positions;
    this.holdsAcks = sim.time().oneIn(2);
    this.forwards = sim.time().oneIn(2);
    // one in eight comes from an earlier run of the producer
    this.epoch = Math.max(0, sim.time().now() / EPOCH_US - (sim.time().oneIn(8) ? 1 : 0));
    this.id =
        TransactionId.newBuilder()
            .setSession(process.session())
            .setNumber(process.nextTransaction())
            .build();
  }

  static boolean isResult(String payload) {
    return payload.startsWith(PREFIX);
  }

  /** The epoch of a result. */
  static long epoch(Message result) {
    return Long.parseLong(result.getRoutingKey());
  }

  /** The tag of the message that a result is of. */
  static String source(String payload) {
    return payload.substring(PREFIX.length());
  }

  /**
   * @param confirmed notified when the acks are applied; not if the transaction is refused
   */
  void commit(long consumerId, Completion confirmed) {
    Operation ack =
        Operation.newBuilder()
            .setAck(
                DeliveredMessages.newBuilder()
                    .setQueueId(queue.id())
                    .setConsumer(consumerId)
                    .addAllPositions(Arrays.stream(positions).boxed().toList()))
            .build();
    Transaction.Builder transaction = Transaction.newBuilder();
    Hold.Builder hold = Hold.newBuilder().setId(id).setHome(SimRaft.SHARD);
    for (long position : positions) {
      Operation result = result(position);
      if (forwards) {
        transaction.addOutgoing(Outbox.outgoing(SimRaft.SHARD, SimRaft.SHARD, result));
        hold.addNumbered(result.getEnqueue().toBuilder().clearMessage());
      } else {
        transaction.addOperations(result);
      }
    }
    if (holdsAcks) {
      hold.addOperations(ack);
    } else {
      transaction.addOperations(ack);
    }
    log(
        "commits it in epoch %d%s%s",
        epoch, holdsAcks ? ", after a hold" : "", forwards ? ", and forwards the result" : "");
    if (!holdsAcks && !forwards) {
      commit(transaction.build(), consumerId, confirmed);
      return;
    }
    transaction
        .setId(id)
        .addOutgoing(Outbox.outgoing(SimRaft.SHARD, SimRaft.SHARD, Outbox.endHold(id, true)));
    process
        .client()
        .hold(
            hold.build(),
            outcome -> {
              log("hold: %s", outcome);
              if (outcome == Outcome.REJECTED) {
                refused(consumerId);
              } else if (outcome == Outcome.ACCEPTED) { // sometimes too late
                held = true;
                process.later(
                    sim.time().oneIn(4) ? sim.time().between(50_000, 500_000) : 1,
                    () -> commit(transaction.build(), consumerId, confirmed));
              }
            });
  }

  private Operation result(long position) {
    String payload = PREFIX + TrackedMessages.tag(queue.id(), position);
    return Operation.newBuilder()
        .setEnqueue(
            Enqueue.newBuilder()
                .addQueueIds(Simulation.RESULTS)
                .setProducer(
                    Producer.newBuilder()
                        .setName("results")
                        .setEpoch(epoch)
                        .setSequence(sim.nextNumber()))
                .setMessage(SimMessages.named(payload).setRoutingKey(Long.toString(epoch))))
        .build();
  }

  private void commit(Transaction transaction, long consumerId, Completion confirmed) {
    process
        .client()
        .commit(
            transaction,
            positions.length,
            outcome -> {
              log("commit: %s", outcome);
              if (outcome == Outcome.REJECTED) {
                refused(consumerId);
              } else if (outcome == Outcome.ACCEPTED) {
                process
                    .client()
                    .requests()
                    .awaitForwarded(OUTBOX)
                    .thenRun(() -> sim.runCallback(() -> confirmed.done(outcome)));
              }
            });
  }

  private void log(String text, Object... values) {
    for (long position : positions) {
      sim.log(TrackedMessages.tag(queue.id(), position), process + ": " + text, values);
    }
  }

  /**
   * Nothing has happened: requeues the messages, but for those that the consumer has received again
   * and is going to release.
   */
  private void refused(long consumerId) {
    if (held) {
      process.client().send(Outbox.endHold(id, false), outcome -> {});
    }
    if (held && holdsAcks) {
      return; // the consumer may have them again
    }
    ClientChecker clients = sim.oracle().clients();
    long[] requeued =
        Arrays.stream(positions)
            .filter(position -> !clients.has(consumer, queue.id(), position))
            .toArray();
    if (requeued.length > 0) {
      clients.requeueRequested(consumer, queue.id(), requeued);
      process
          .client()
          .requeue(
              queue,
              consumerId,
              requeued,
              outcome -> clients.requeueConfirmed(consumer, queue.id(), requeued));
    }
  }
}
