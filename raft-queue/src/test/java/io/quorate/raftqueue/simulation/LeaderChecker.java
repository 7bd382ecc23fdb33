package io.quorate.raftqueue.simulation;

import io.quorate.link.v1.FromShard;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.shard.ShardSettings;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;

/** Checks what leaders send. */
final class LeaderChecker {

  private record Receiver(long queue, boolean autoAck) {}

  private final Simulation sim;
  private final TrackedMessages messages;
  private final FrontendPresence presence;
  private final Map<String, Receiver> consumers = new HashMap<>();
  private final Map<String, Receiver> gets = new HashMap<>();
  private final Set<Long> autoAckQueues = new HashSet<>();
  private final Map<String, Long> startIndex = new HashMap<>();
  final TenantChecker tenants;
  private String epoch = "";
  private Set<Integer> expectedFrontends = Set.of();
  private long leadingSince;
  private long epochNumber = -1;
  private int deliveries;

  LeaderChecker(Simulation sim, TrackedMessages messages, FrontendPresence presence) {
    this.sim = sim;
    this.messages = messages;
    this.presence = presence;
    this.tenants = new TenantChecker(sim, messages, presence);
  }

  /** The latest leadership. */
  String epoch() {
    return epoch;
  }

  /** Whether a queue ever had a consumer or a get with auto-ack. */
  boolean everAutoAck(long queue) {
    return autoAckQueues.contains(queue);
  }

  int deliveries() {
    return deliveries;
  }

  void leading(SimProcess process, long number, long appliedIndex) {
    sim.log("", "node %s leads, epoch %d, applied %d", process, number, appliedIndex);
    startIndex.put(process + ":" + number, appliedIndex);
    if (number > epochNumber) {
      epochNumber = number;
      epoch = process + ":" + number;
      expectedFrontends = process.connectedFrontends();
      leadingSince = sim.time().now();
      presence.leaderChanged();
    }
    if (sim.deadLetters()
        && messages.all().anyMatch(message -> isExpiredWithoutQueue(message, process))) {
      sim.note(Situation.NEW_LEADER_HAS_EXPIRED_MESSAGE_OF_DELETED_QUEUE);
    }
  }

  private boolean isExpiredWithoutQueue(TrackedMessage message, SimProcess leader) {
    return !message.removed
        && message.expiresAtMs != 0
        && message.expiresAtMs < sim.timeMs()
        && leader.isDeleted(message.queue);
  }

  void consumeSent(SimProcess process, long id, long queue, boolean autoAck) {
    addReceiver(consumers, process + "/" + id, queue, autoAck);
  }

  void getSent(SimProcess process, long request, long queue, boolean autoAck) {
    addReceiver(gets, process + "/" + request, queue, autoAck);
  }

  private void addReceiver(Map<String, Receiver> to, String key, long queue, boolean autoAck) {
    to.put(key, new Receiver(queue, autoAck));
    if (autoAck) {
      autoAckQueues.add(queue);
    }
  }

  // ---- messages to frontends

  void sent(SimProcess leader, SimProcess to, Object port, FromShard message) {
    String sender = leader + ":" + leader.ledEpoch();
    if (message.hasAttached()) {
      sim.log("", "node %s attached at %s", to, sender);
      if (sender.equals(epoch)) {
        attached(to, port);
      }
    }
    message
        .getDeliveriesList()
        .forEach(
            list -> {
              String key = to + "/" + list.getConsumer();
              Receiver receiver = consumers.get(key);
              for (Delivery delivery : list.getDeliveriesList()) {
                sim.check(receiver != null, "", "a delivery for an unknown consumer %s", key);
                sentDelivery(leader, sender, key, Objects.requireNonNull(receiver), delivery);
              }
            });
    message.getRepliesList().stream()
        .filter(reply -> reply.hasGet() && reply.getGet().hasDelivery())
        .forEach(
            reply -> {
              Receiver receiver = Objects.requireNonNull(gets.get(to + "/" + reply.getId()));
              sentDelivery(leader, sender, to + "/get", receiver, reply.getGet().getDelivery());
            });
  }

  private void attached(SimProcess to, Object port) {
    presence.attached(to, port);
    if (!expectedFrontends.contains(to.id())
        || sim.time().now() - leadingSince
            > Simulation.SETTINGS.millis(ShardSettings.HANDOVER_TIMEOUT) * 900L) {
      return; // too late to hand over its unacknowledged messages
    }
    messages.all().filter(this::canBeHandedOver).forEach(message -> handOver(message, to));
  }

  private boolean canBeHandedOver(TrackedMessage message) {
    return !message.removed
        && !message.contested
        && !message.lastSentBy.equals(epoch)
        && !autoAckQueues.contains(message.queue);
  }

  private void handOver(TrackedMessage message, SimProcess from) {
    for (UnackedDelivery delivery : message.unacked) {
      if (delivery.process == from && delivery.key().equals(message.lastSentTo)) {
        delivery.epoch = epoch;
      }
    }
  }

  private void sentDelivery(
      SimProcess leader, String sender, String to, Receiver receiver, Delivery delivery) {
    String payload = SimMessages.name(delivery.getMessage());
    String tag = TrackedMessages.tag(receiver.queue(), delivery.getPosition());
    TrackedMessage message = messages.find(receiver.queue(), delivery.getPosition());
    sim.log(
        tag,
        "%s sends %s to %s, %s, delivery count %d",
        sender,
        payload,
        to,
        delivery.getRedelivered() ? "redelivered" : "not redelivered",
        delivery.getDeliveryCount());
    sim.check(
        message != null && message.payload.equals(payload), tag, "%s was never queued", payload);
    if (message == null) {
      return;
    }
    deliveries++;
    if (!receiver.autoAck()) { // else it was decided before its ack was applied
      sim.operator().checkMayDeliver(leader, receiver.queue(), tag);
    }
    check(sender, to, receiver, delivery, message);
    sim.check(
        delivery.getDeliveryCount() <= highestLimit(leader, receiver, message),
        tag,
        "delivered again beyond the delivery limit");
    sim.oracle().features().onSent(message, receiver.autoAck());
    message.timesSent++;
    message.autoAcked = receiver.autoAck();
    message.lastSentBy = sender;
    message.lastSentTo = to;
    message.wasSentWithoutAck = receiver.autoAck();
    message.requeuesWhenSent = message.requeues;
    message.sentBy.put(to, sender);
    message.movesWhenSent.put(to, message.moves());
  }

  private void checkNoRetryIsOvertaken(TrackedMessage message) {
    if (message.group == 0 || !sim.queueSettings(message.queue).messageGroups()) {
      return;
    }
    for (TrackedMessage other : messages.of(message.queue)) {
      sim.check(
          other.group != message.group
              || other.position >= message.position
              || other.removed
              || other.requeues == 0
              || sim.timeMs() >= other.readyAtMs - 2 * Simulation.CLOCK_ERROR_MS,
          message.tag(),
          "sent while %s of the same group waits for its retry",
          other.payload);
    }
  }

  /** The highest delivery limit that a leader can have known when it decided on a delivery. */
  private long highestLimit(SimProcess leader, Receiver receiver, TrackedMessage message) {
    int oldest = leader.knownPolicies();
    if (!leader.defined().contains(message.queue)) {
      oldest = 0; // a deleted queue keeps the settings that it has read last
    } else if (receiver.autoAck()) { // it was decided before its ack was applied
      oldest = message.policiesAtRequeue.getOrDefault(leader, 0);
    }
    return IntStream.rangeClosed(oldest, leader.knownPolicies())
        .mapToLong(known -> sim.queueSettings(message.queue, known).deliveryLimit())
        .max()
        .orElseThrow();
  }

  private void check(
      String sender, String to, Receiver receiver, Delivery delivery, TrackedMessage message) {
    String tag = message.tag();
    boolean queuedSince = message.index > startIndex.getOrDefault(sender, Long.MAX_VALUE);
    boolean first = message.timesSent == 0;
    boolean redelivered = delivery.getRedelivered();
    int count = delivery.getDeliveryCount();
    if (first
        && sender.equals(epoch) // frontends ignore an earlier one
        && message.group != 0
        && sim.queueSettings(message.queue).messageGroups()) {
      for (TrackedMessage other : messages.of(message.queue)) {
        sim.check(
            other.group != message.group
                || other.position < message.position
                || other.timesSent == 0
                // one without an ack leaves its group to others before it is sent
                || (receiver.autoAck() && !to.equals(other.lastSentTo)),
            tag,
            "sent after %s of the same group",
            other.payload);
      }
    }
    if (sender.equals(epoch) && !receiver.autoAck()) { // else it was decided earlier
      checkNoRetryIsOvertaken(message);
      long graceUs = Simulation.SETTINGS.millis(ShardSettings.RECONNECT_GRACE) * 900L;
      tenants.onSent(message, epoch, sim.time().now() - leadingSince < graceUs);
    }
    if (first && sender.equals(epoch)) {
      tenants.onFirstSent(message, to, receiver.autoAck());
    }
    sim.check(first || redelivered, tag, "delivered again without the flag redelivered");
    sim.check(
        !first || !queuedSince || !redelivered, tag, "flagged redelivered at its first delivery");
    int[] fittingRequeues =
        IntStream.rangeClosed(message.requeuesWhenSent, message.requeues)
            .filter(requeues -> message.countAfter(requeues) == count)
            .toArray();
    sim.check(
        fittingRequeues.length > 0,
        tag,
        "wrong delivery count: expected %d to %d, got %d",
        message.countAfter(message.requeuesWhenSent),
        message.countAfter(message.requeues),
        count);
    sim.check(
        fittingRequeues.length == 0
            || IntStream.of(fittingRequeues)
                .anyMatch(
                    requeues ->
                        requeues == 0
                            || delivery.getMessage().equals(message.requeued.get(requeues - 1))),
        tag,
        "delivered with other failures or annotations than the log has");
    sim.check(
        receiver.autoAck() || sender.equals(epoch),
        tag,
        "delivered by %s although %s leads",
        sender,
        epoch);
    sim.check(
        first
            || receiver.autoAck() // decided before its ack was applied
            || message.expiresAtMs == 0
            || sim.timeMs() <= message.expiresAtMs + 2 * Simulation.CLOCK_ERROR_MS,
        tag,
        "delivered again after it had expired");
    sim.check(
        sim.timeMs() >= message.readyAtMs - 2 * Simulation.CLOCK_ERROR_MS,
        tag,
        "delivered %d ms before its delay has passed",
        message.readyAtMs - sim.timeMs());
    sim.check(!message.ackConfirmed, tag, "delivered after its ack was confirmed");
    sim.check(!message.autoAcked, tag, "delivered again after a delivery with auto-ack");
  }
}
