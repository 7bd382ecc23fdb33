package io.quorate.raftqueue.client;

import io.quorate.link.v1.Empty;
import io.quorate.link.v1.QueueHandover;
import io.quorate.link.v1.Request;
import io.quorate.link.v1.Work;
import io.quorate.log.v1.ForgetMoved;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.RefusedOperation;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.operation.NamedQueues;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * What one {@link ShardClient} has of the queues that leave its shard or enter it. {@link
 * MovedQueues} carries it from one client to another.
 *
 * <p>Invariant: what the shard turns away is here in the same step in which it ceases to be
 * pending. So a later operation cannot overtake it unseen.
 *
 * <p>Guarded by the lock of the client, which the methods for {@link MovedQueues} take.
 */
final class ClientMoves {

  /**
   * @param hasConsumers false if an attachment has handed them over meanwhile
   */
  private record Arrival(long move, boolean hasConsumers) {}

  private final ShardClient client;
  private final ConsumerTable consumers;

  /** By queue, in the order in which the shard has turned them away. */
  private final Map<Long, List<Detained>> turnedAway = new LinkedHashMap<>();

  /** The queues for which {@link MovedQueues} waits for the leader's next message. */
  private final Set<Long> awaited = new TreeSet<>();

  /** The queues whose consumers the leader has not been sent. */
  private final Map<Long, Arrival> arrivals = new LinkedHashMap<>();

  ClientMoves(ShardClient client, ConsumerTable consumers) {
    this.client = client;
    this.consumers = consumers;
  }

  // ---- what the shard turns away

  void onTurnedAway(
      Operation operation, RefusedOperation refusal, Completion done, List<Runnable> callbacks) {
    if (NamedQueues.isAtomic(operation)) {
      callbacks.add(() -> CommitCompletion.reportMoved(done));
      return;
    }
    Completion joined = new JoinedCompletion(done, refusal.getMovedQueueIdsCount() + 1);
    for (long id : refusal.getMovedQueueIdsList()) {
      add(id, new Detained.Change(NamedQueues.only(operation, one -> one == id), joined, true));
    }
    Outcome ofOthers =
        refusal.getIsRestAccepted()
            ? Outcome.ACCEPTED
            : refusal.getUnrouted() ? Outcome.UNROUTED : Outcome.REJECTED;
    callbacks.add(() -> joined.done(ofOthers));
  }

  void onTurnedAway(PendingRequests.Pending pending) {
    add(
        pending.request().getQueueId(),
        new Detained.Question(pending.request(), pending.future(), pending.consumer()));
  }

  private void add(long queueId, Detained detained) {
    turnedAway.computeIfAbsent(queueId, key -> new ArrayList<>()).add(detained);
    awaited.add(queueId);
  }

  boolean hasTurnedAway(long queueId) {
    synchronized (client.lock) {
      return turnedAway.containsKey(queueId);
    }
  }

  /**
   * Passes on what the shard has turned away. Only while nothing for the queue can enter the
   * client.
   *
   * @param hasLeft true once, when the catalog has the queue in another shard
   * @return whether anything is still pending; then the client reports its next event
   */
  boolean drain(long queueId, boolean hasLeft, Consumer<Detained> taker) {
    synchronized (client.lock) {
      if (hasLeft && client.connection.isAttached()) {
        askForLastDeliveries(queueId);
      }
      List<Detained> taken = turnedAway.remove(queueId);
      if (taken != null) {
        taken.forEach(taker);
        ForgetMoved.Builder forget = ForgetMoved.newBuilder().setQueueId(queueId);
        client.send(Operation.newBuilder().setForgetMoved(forget).build(), outcome -> {});
      }
      boolean isPending =
          client.lines.has(queueId)
              || client.operations.anyFor(queueId)
              || client.requests.anyFor(queueId);
      if (isPending) {
        awaited.add(queueId);
      }
      return isPending;
    }
  }

  /** After an event of the client, and after its other callbacks. */
  void notifyAwaited(MovedQueues moved, List<Runnable> callbacks) {
    if (!awaited.isEmpty()) {
      awaited.forEach(id -> callbacks.add(() -> moved.onProgress(this, id)));
      awaited.clear();
    }
  }

  void close(List<Runnable> callbacks) {
    turnedAway.values().forEach(all -> all.forEach(one -> callbacks.add(one::endAsStopping)));
    turnedAway.clear();
  }

  // ---- consumers

  /** A message without an ack has left its queue when it is sent: it must find its consumer. */
  private void askForLastDeliveries(long queueId) {
    if (!consumers.allOf(queueId).isEmpty()) {
      client.request(
          Request.newBuilder().setQueueId(queueId).setLastDeliveries(Empty.getDefaultInstance()),
          null,
          new CompletableFuture<>());
    }
  }

  /**
   * The queue is in this shard: takes its consumers from the other clients, and sends what has
   * waited. Only one thread may do so at a time, since it holds two locks.
   *
   * @param move that has brought it here; 0 if the leader has the consumers
   */
  void takeOver(
      long queueId,
      long move,
      List<ClientMoves> all,
      List<Detained> waiting,
      List<Runnable> callbacks) {
    synchronized (client.lock) {
      for (ClientMoves other : all) {
        if (other != this) {
          takeConsumers(queueId, other, callbacks);
        }
      }
      if (move != 0) { // the leader waits for each node, also for one without consumers
        arrivals.put(queueId, new Arrival(move, true));
        client.connection.scheduleSender();
      }
      waiting.forEach(work -> work.sendTo(client));
    }
  }

  private void takeConsumers(long queueId, ClientMoves other, List<Runnable> callbacks) {
    synchronized (other.client.lock) {
      other.arrivals.remove(queueId);
      client.receptions = Math.max(client.receptions, other.client.receptions);
      for (ClientConsumer consumer : other.consumers.allOf(queueId)) {
        other.consumers.giveUp(consumer);
        consumer.takeSlotsBack(callbacks);
        consumer.client = client;
        consumers.takeOver(consumer);
      }
    }
  }

  /** The queue is deleted, and may have had no leader that would say so. */
  void endConsumers(long queueId, List<Runnable> callbacks) {
    synchronized (client.lock) {
      for (ClientConsumer consumer : consumers.allOf(queueId)) {
        if (consumer.active && !consumer.cancelled) {
          consumers.ended(consumer.id(), callbacks);
        }
        consumers.giveUp(consumer);
      }
    }
  }

  boolean anyArrived() {
    return !arrivals.isEmpty();
  }

  void onAttaching() {
    arrivals.replaceAll((id, arrival) -> new Arrival(arrival.move(), false));
  }

  /** Before the credits are added: these follow the handover. */
  void addHandovers(Work.Builder work) {
    if (arrivals.isEmpty()) {
      return;
    }
    arrivals.forEach(
        (id, arrival) -> {
          QueueHandover.Builder handover =
              work.addHandoversBuilder().setQueueId(id).setMove(arrival.move());
          if (arrival.hasConsumers()) {
            consumers.addStates(id, handover);
          }
        });
    arrivals.clear();
  }
}
