package io.quorate.raftqueue.simulation;

import io.quorate.log.v1.Enqueue;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.catalog.QueueSettings.Overflow;
import io.quorate.raftqueue.api.message.Outcome;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongPredicate;

/** Checks the deliveries and confirms that clients receive. */
final class ClientChecker {

  private final Simulation sim;
  private final TrackedMessages messages;
  private final FrontendPresence presence;
  private final LongPredicate closed;
  private final PublisherOrder firstReceived;
  private final Set<Object> ended = new HashSet<>();
  private int confirms;

  /**
   * @param closed whether a queue accepts no messages any more
   */
  ClientChecker(
      Simulation sim, TrackedMessages messages, FrontendPresence presence, LongPredicate closed) {
    this.sim = sim;
    this.messages = messages;
    this.presence = presence;
    this.closed = closed;
    this.firstReceived = new PublisherOrder(sim, "first received");
  }

  int confirms() {
    return confirms;
  }

  void published(Enqueue enqueue, Outcome outcome) {
    String payload = SimMessages.name(enqueue.getMessage());
    List<Long> queues = enqueue.getQueueIdsList();
    // the session adds a number, and the leader what it has decided for each queue
    boolean mayBeTooLarge =
        enqueue.getSerializedSize() + (enqueue.hasKeys() ? 160 : 80)
            > sim.features().bounds().operationBytes();
    boolean queued = queues.stream().anyMatch(queue -> hasTaken(queue, payload));
    if (outcome != Outcome.ACCEPTED) {
      sim.check(
          outcome != Outcome.REJECTED
              || mayBeTooLarge
              || sim.hasQuota()
              || queues.stream().anyMatch(q -> TenantChecker.capsLength(sim.queueSettings(q)))
              || queues.stream()
                  .anyMatch(q -> sim.queueSettings(q).overflow() != Overflow.DROP_HEAD),
          "",
          "%s was rejected",
          payload);
      sim.check(
          outcome != Outcome.UNROUTED || !queued, "", "%s is unrouted, but in a queue", payload);
      return;
    }
    confirms++;
    for (long queue : queues) {
      sim.check(
          sim.isDeleted(queue) || closed.test(queue) || hasTaken(queue, payload),
          "q" + queue,
          "%s is confirmed and not in queue %d",
          payload,
          queue);
    }
    sim.check(queued, "", "%s is confirmed, but no queue has taken it", payload);
  }

  private boolean hasTaken(long queue, String payload) {
    return messages.wasQueued(payload, queue)
        || sim.oracle().features().wasDuplicate(payload, queue);
  }

  // ---- deliveries

  /**
   * @param receiver a consumer or a get
   */
  void received(
      Object receiver, SimProcess process, long queue, boolean autoAck, Delivery delivery) {
    TrackedMessage message = messages.find(queue, delivery.getPosition());
    String tag = TrackedMessages.tag(queue, delivery.getPosition());
    sim.log(tag, "%s receives it", receiver);
    if (message != null
        && !delivery.getRedelivered()
        && receiver instanceof SimConsumer
        && !message.payload.startsWith("dead/")
        && !SimTransaction.isResult(message.payload)
        && sim.queueSettings(queue).maxPriority() == 0
        && sim.queueSettings(queue).tenants() == null
        && !sim.queueSettings(queue).messageGroups()) {
      firstReceived.check(receiver.toString(), message.payload, tag);
    }
    if (message != null) {
      message.arrived = true;
      message.timesReceived++;
    }
    if (message == null || autoAck) {
      return;
    }
    String key = UnackedDelivery.key(receiver, process);
    String epoch = message.sentBy.getOrDefault(key, "");
    message.contested |=
        !message.unconfirmedRequeues.isEmpty() || message.isAckedByAnother(receiver);
    for (UnackedDelivery other : List.copyOf(message.unacked)) {
      sim.check(
          sim.isDeleted(queue) || !other.epoch.equals(epoch) || mayHaveLost(receiver, other),
          tag,
          "unacknowledged by %s and delivered to %s",
          other.receiver,
          receiver);
      if (other.receiver == receiver) {
        message.unacked.remove(other);
      } else {
        message.contested = true;
      }
    }
    checkSingle(receiver, queue, epoch, tag);
    if (sim.queueSettings(queue).messageGroups() && message.group != 0) {
      checkGroup(receiver, message, epoch);
    }
    int moves = message.movesWhenSent.getOrDefault(key, 0);
    // its own requeue of an earlier delivery may take it from a client
    String since = message.unconfirmedRequeues.contains(receiver) ? "" : epoch;
    message.unacked.add(new UnackedDelivery(receiver, process, sim.time().now(), since, moves));
  }

  /** Whether one of two clients may have lost a message; the deliveries can arrive in any order. */
  private boolean mayHaveLost(Object receiver, UnackedDelivery other) {
    return presence.mayHaveLost(other) || FrontendPresence.mayBeTakenOver(receiver);
  }

  /** No other client has messages of the group. */
  private void checkGroup(Object receiver, TrackedMessage message, String epoch) {
    for (TrackedMessage other : messages.of(message.queue)) {
      if (other.group != message.group || sim.isDeleted(message.queue)) {
        continue;
      }
      for (UnackedDelivery delivery : other.unacked) {
        sim.check(
            other.removed
                || delivery.receiver == receiver
                || !delivery.epoch.equals(epoch)
                || mayHaveLost(receiver, delivery),
            message.tag(),
            "delivered to %s while %s has messages of its group",
            receiver,
            delivery.receiver);
      }
    }
  }

  /** With a single active consumer, no other one has messages. */
  private void checkSingle(Object receiver, long queue, String epoch, String tag) {
    if (!sim.queueSettings(queue).singleActiveConsumer()
        || !(receiver instanceof SimConsumer one && one.isServing())) {
      return;
    }
    for (TrackedMessage other : messages.of(queue)) {
      for (UnackedDelivery delivery : other.unacked) {
        sim.check(
            other.removed
                || delivery.receiver == receiver
                || !delivery.epoch.equals(epoch)
                || !(delivery.receiver instanceof SimConsumer second && second.isServing())
                || mayHaveLost(receiver, delivery)
                || sim.isDeleted(queue),
            tag,
            "delivered to %s while %s is active",
            receiver,
            delivery.receiver);
      }
    }
  }

  /** Whether a client has received a message and not released it. */
  boolean has(Object receiver, long queue, long position) {
    TrackedMessage message = messages.find(queue, position);
    return message != null
        && message.unacked.stream().anyMatch(delivery -> delivery.receiver == receiver);
  }

  // ---- acks and requeues

  void ackRequested(Object receiver, SimProcess process, long queue, long[] positions) {
    for (TrackedMessage message : messages.find(queue, positions)) {
      message.ackRequestedBy.add(UnackedDelivery.key(receiver, process));
      message.unacked.stream()
          .filter(delivery -> delivery.receiver == receiver)
          .forEach(
              delivery ->
                  message
                      .unconfirmedAcks
                      .computeIfAbsent(receiver, one -> new ArrayDeque<>())
                      .add(delivery.moves));
    }
    release(receiver, queue, positions, "acks");
  }

  void requeueRequested(Object receiver, long queue, long[] positions) {
    release(receiver, queue, positions, "requeues");
    messages.find(queue, positions).forEach(message -> message.unconfirmedRequeues.add(receiver));
  }

  void requeueConfirmed(Object receiver, long queue, long[] positions) {
    messages
        .find(queue, positions)
        .forEach(message -> message.unconfirmedRequeues.remove(receiver));
  }

  /**
   * A node names messages to a new leader that it is still acking or requeuing, also those that a
   * late reply has brought. It may take them from a client that has them since.
   */
  void handsOver(SimProcess process, long queue, List<Long> positions) {
    long[] released = positions.stream().mapToLong(Long::longValue).toArray();
    for (TrackedMessage message : messages.find(queue, released)) {
      message.contested |=
          message.unacked.stream().anyMatch(delivery -> delivery.process != process);
    }
  }

  private void release(Object receiver, long queue, long[] positions, String verb) {
    for (TrackedMessage message : messages.find(queue, positions)) {
      sim.log(message.tag(), "%s %s it", receiver, verb);
      message.unacked.removeIf(delivery -> delivery.receiver == receiver);
    }
  }

  void ackConfirmed(Object receiver, long queue, long[] positions, Outcome outcome) {
    if (outcome != Outcome.ACCEPTED) {
      return;
    }
    for (TrackedMessage message : messages.find(queue, positions)) {
      sim.log(message.tag(), "its ack is confirmed");
      Integer moves = message.confirmAck(receiver);
      boolean lostBefore = moves == null || message.moves() > moves;
      sim.check(
          message.removed
              || sim.isDeleted(queue)
              || lostBefore
              || message.contested
              || ended.contains(receiver)
              || message.takeIgnoredAck(),
          message.tag(),
          "its ack is confirmed, but it is still in the queue; acked by %s",
          receiver);
      // the ack of a client that had lost it before is confirmed too, and removes nothing
      message.ackConfirmed |= message.removed && !message.ackedBeforeSent;
    }
  }

  // ---- the end of clients

  void consumerEnded(Object receiver) {
    ended.add(receiver);
    messages.removeUnacked(delivery -> delivery.receiver == receiver);
  }

  /** A process has ended, and all its clients with it. */
  void processEnded(SimProcess process) {
    messages.removeUnacked(delivery -> delivery.process == process);
  }
}
