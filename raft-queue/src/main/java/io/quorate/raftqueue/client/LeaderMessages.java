package io.quorate.raftqueue.client;

import io.quorate.link.v1.Attached;
import io.quorate.link.v1.Deliveries;
import io.quorate.link.v1.FromShard;
import io.quorate.link.v1.Reply;
import io.quorate.link.v1.Request;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.Feedbacks;
import io.quorate.raftqueue.api.message.MessageSize;
import java.util.List;

/**
 * Handles the messages of the leader: confirms, replies, deliveries, ended consumers.
 *
 * <p>Invariant: a message that nothing waits for any more is requeued. One without an ack has left
 * its queue, so it is counted instead.
 *
 * <p>Guarded by the lock of the {@link ShardClient}. Callbacks are added to a list, for the caller
 * to run without the lock and before the next message.
 */
final class LeaderMessages {

  private final ShardClient client;
  private final ConsumerTable consumers;
  private final PendingOperations operations;
  private final PendingRequests requests;
  private final LeaderConnection connection;
  private long undelivered;

  LeaderMessages(
      ShardClient client,
      ConsumerTable consumers,
      PendingOperations operations,
      PendingRequests requests,
      LeaderConnection connection) {
    this.client = client;
    this.consumers = consumers;
    this.operations = operations;
    this.requests = requests;
    this.connection = connection;
  }

  long undelivered() {
    return undelivered;
  }

  void receive(FromShard message, List<Runnable> callbacks) {
    if (!connection.isFor(message)) {
      return;
    }
    if (message.hasAttached()) {
      attached(message.getAttached(), callbacks);
    }
    if (message.getAppliedSequence() > 0) {
      operations.confirm(message.getAppliedSequence(), message.getRefusedList(), callbacks);
      if (operations.anyUnsent(requests.lastBeforePurge())) {
        connection.scheduleSender(); // they may have waited for this confirm
      }
    }
    message.getRepliesList().forEach(reply -> replied(reply, callbacks));
    message.getDeliveriesList().forEach(deliveries -> delivered(deliveries, callbacks));
    message.getSlotRequestsList().forEach(request -> consumers.onSlotRequest(request, callbacks));
    message.getTimeoutsList().forEach(notice -> consumers.onTimedOut(notice, callbacks));
    message.getTurnsList().forEach(turn -> consumers.onTurn(turn, callbacks));
    message.getEndedConsumersList().forEach(id -> consumers.ended(id, callbacks));
    DeliveryGrants grants = connection.grants;
    if (grants != null) {
      callbacks.add(() -> grants.onReceived(message));
    }
    if (message.getNotLeader()) {
      connection.leaderLost();
      consumers.onDetached(callbacks);
    } else if (message.getAttachAgain()) {
      consumers.onDetached(callbacks);
      connection.attachAgain();
    }
  }

  private void attached(Attached attached, List<Runnable> callbacks) {
    if (!connection.attached()) {
      return;
    }
    long lastSequence = attached.getLastSequence();
    if (operations.isForgottenBy(lastSequence)) {
      // The local shard of a node that was restarted: its queues are gone. The leader was sent
      // consumers of theirs, so attach once more without them.
      client.lines.endSession();
      operations.restart(lastSequence, callbacks);
      requests.restart(Refusals.restarted(), callbacks);
      connection.attachAgain();
      return;
    }
    operations.resend(lastSequence, attached.getRefusedList(), callbacks);
    requests.resend();
    operations.markAttached();
    connection.scheduleSender();
  }

  // ---- replies

  private void replied(Reply reply, List<Runnable> callbacks) {
    PendingRequests.Pending pending = requests.remove(reply.getId());
    if (pending == null) {
      PendingRequests.Pending expired = requests.removeExpired(reply.getId());
      if (expired != null) {
        undo(expired, reply);
      }
      return;
    }
    if (pending.request().hasPurge()) {
      connection.scheduleSender(); // operations that waited for the purge
    }
    if (reply.hasMoved()) {
      client.moves.onTurnedAway(pending);
      return;
    }
    if (reply.hasRefusal()) {
      RefusedException refusal = Refusals.of(reply.getRefusal());
      callbacks.add(() -> pending.future().completeExceptionally(refusal));
      return;
    }
    Request request = pending.request();
    if (request.hasStepDown() || request.hasCancel()) { // under the lock: an attachment may follow
      consumers.onTurnEnded(request.hasCancel() ? request.getCancel() : request.getStepDown());
    }
    ClientConsumer consumer = pending.consumer();
    if (consumer != null) {
      consumer.onAccepted(reply);
      if (reply.hasGet()) {
        ClientConsumer forGets = consumers.forGets(consumer);
        if (hasUnackedMessage(pending, reply) && pending.future() instanceof PendingGet get) {
          forGets.addGotten(reply.getGet().getDelivery().getPosition(), get.timeout);
        } else {
          consumers.removeIfIdle(forGets);
        }
      }
    }
    callbacks.add(() -> pending.future().complete(reply));
  }

  /** A reply came after its request had expired: undoes what it brought. */
  private void undo(PendingRequests.Pending pending, Reply reply) {
    ClientConsumer consumer = pending.consumer();
    if (consumer == null || reply.hasRefusal() || reply.hasMoved()) {
      return;
    }
    if (hasUnackedMessage(pending, reply)) {
      requeue(consumers.forGets(consumer), List.of(reply.getGet().getDelivery()));
    } else if (reply.getGet().hasDelivery()) {
      undelivered++;
    } else if (pending.request().hasConsume()) {
      consumer.onAccepted(reply);
      consumer.orphaned = true;
      consumers.add(consumer);
      consumer.cancel();
    }
  }

  private static boolean hasUnackedMessage(PendingRequests.Pending pending, Reply reply) {
    return reply.hasGet()
        && reply.getGet().hasDelivery()
        && !pending.request().getGet().getAutoAck();
  }

  /** No client has seen these messages. */
  private void requeue(ClientConsumer consumer, List<Delivery> deliveries) {
    long[] positions = deliveries.stream().mapToLong(Delivery::getPosition).toArray();
    for (long position : positions) {
      consumer.addUnacked(position);
    }
    client.giveBack(
        consumer.queue(), consumer.id(), positions, false, Feedbacks.UNSENT, outcome -> {});
  }

  // ---- deliveries

  private void delivered(Deliveries message, List<Runnable> callbacks) {
    ClientConsumer consumer = consumers.find(message.getConsumer());
    DeliveryListener listener = consumer == null ? null : consumer.listener();
    if (consumer == null || listener == null || consumer.ended) {
      // Its queue is deleted, or another consumer has taken over and gets what needs an ack.
      undelivered += consumer != null && consumer.autoAck() ? message.getDeliveriesCount() : 0;
      return;
    }
    List<Delivery> deliveries = message.getDeliveriesList();
    if (consumer.orphaned) {
      if (consumer.autoAck()) {
        undelivered += deliveries.size();
      } else {
        requeue(consumer, deliveries);
      }
      return;
    }
    for (Delivery delivery : deliveries) {
      consumer.inFlightBytes += MessageSize.payload(delivery.getMessage());
      if (!consumer.autoAck()) {
        consumer.addUnacked(delivery.getPosition());
      }
    }
    consumer.credit -= deliveries.size();
    consumer.slots.onBack(deliveries.size());
    callbacks.add(() -> listener.onDeliveries(deliveries));
  }
}
