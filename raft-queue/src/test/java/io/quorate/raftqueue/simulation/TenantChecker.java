package io.quorate.raftqueue.simulation;

import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.TenantSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** The runs with tenants and caps, and their checks. The tenant of a message is its routing key. */
final class TenantChecker {
  static final QueueSettings WITHOUT_CAPS =
      Simulation.declared(Map.of("x-tenant-key", "routing-key"));

  private static final long SLACK_US = 50_000;

  private static final List<Map<String, Object>> RULES =
      List.of(
          Map.of("x-tenant-max-unacked", 1),
          Map.of("x-tenant-max-length", 4),
          Map.of(
              "x-tenant-max-unacked",
              2,
              "x-max-priority",
              9,
              "x-delayed-retry-type",
              "all",
              "x-delayed-retry-min",
              15,
              "x-delayed-retry-max",
              40),
          Map.of("x-tenant-max-delivery-rate", 60),
          Map.of("x-max-unacked", 3, "x-delivery-limit", 2),
          Map.of(),
          Map.of("x-tenant-max-unacked", 2, "x-message-ttl", 150, "x-max-length", 20));

  private final Simulation sim;
  private final TrackedMessages messages;
  private final FrontendPresence presence;
  private final Map<String, Long> usedUpToUs = new HashMap<>();

  TenantChecker(Simulation sim, TrackedMessages messages, FrontendPresence presence) {
    this.sim = sim;
    this.messages = messages;
    this.presence = presence;
  }

  static QueueSettings settings(long number) {
    Map<String, Object> arguments = new HashMap<>(RULES.get((int) (number % RULES.size())));
    arguments.put("x-tenant-key", "routing-key");
    return Simulation.declared(arguments);
  }

  /** Whether a message may wait although a consumer is free. */
  static boolean capsUnacked(QueueSettings settings) {
    return settings.maxUnacked() != QueueSettings.UNLIMITED
        || (settings.tenants() != null
            && settings.tenants().maxUnacked() != QueueSettings.UNLIMITED);
  }

  static boolean capsLength(QueueSettings settings) {
    return settings.tenants() != null && settings.tenants().maxLength() != QueueSettings.UNLIMITED;
  }

  /**
   * A message that needs an ack is sent.
   *
   * @param isHandingOver whether nodes still have time to hand over their messages to this leader
   */
  void onSent(TrackedMessage message, String epoch, boolean isHandingOver) {
    QueueSettings settings = sim.queueSettings(message.queue);
    TenantSettings caps = settings.tenants();
    if (caps == null || sim.isDeleted(message.queue)) {
      return;
    }
    Predicate<UnackedDelivery> counts =
        delivery ->
            isHandingOver || (delivery.epoch.equals(epoch) && !presence.mayHaveLost(delivery));
    List<TrackedMessage> unacked =
        messages.of(message.queue).stream()
            .filter(other -> !other.equals(message) && !other.removed && !other.contested)
            .filter(other -> other.unacked.stream().anyMatch(counts))
            .toList();
    long ofTenant =
        unacked.stream().filter(other -> other.routingKey.equals(message.routingKey)).count();
    sim.check(
        unacked.size() < settings.maxUnacked() && ofTenant < caps.maxUnacked(),
        message.tag(),
        "sent beyond a cap: consumers have %d messages, %d of its tenant",
        unacked.size(),
        ofTenant);
    checkRate(message, caps.deliveryIntervalNanos() / 1_000);
  }

  /** The rate holds over all leaders together. */
  private void checkRate(TrackedMessage message, long intervalUs) {
    if (intervalUs > 0) {
      String tenant = message.queue + "/" + message.routingKey;
      long now = sim.time().now();
      long next = usedUpToUs.getOrDefault(tenant, -intervalUs) + intervalUs;
      sim.check(next <= now, message.tag(), "sent %d µs sooner than its tenant's rate", next - now);
      usedUpToUs.put(tenant, Math.max(next, now - SLACK_US));
    }
  }

  /**
   * The messages of one turn reach several nodes in any order. So a later message counts only if it
   * went to the same consumer, or if the tenant has one message at a time. One without an ack is
   * sent when it has left, and so in the same turn as the next.
   */
  void onFirstSent(TrackedMessage message, String to, boolean isAutoAck) {
    QueueSettings settings = sim.queueSettings(message.queue);
    TenantSettings caps = settings.tenants();
    if (caps == null || settings.maxPriority() > 0 || message.readyAtMs != 0) {
      return;
    }
    boolean isAlone = caps.maxUnacked() == 1 && !isAutoAck;
    for (TrackedMessage other : messages.of(message.queue)) {
      // All gets of a node share a name, but one with an ack and one without are two receivers.
      boolean isSameReceiver = to.equals(other.lastSentTo) && isAutoAck == other.wasSentWithoutAck;
      sim.check(
          !other.routingKey.equals(message.routingKey)
              || other.position < message.position
              || other.timesSent == 0
              || (!isAlone && (!isSameReceiver || other.timesSent > 1)),
          message.tag(),
          "sent after %s of the same tenant",
          other.payload);
    }
  }

  /**
   * A message without an ack leaves before it is sent, so it would seem to wait. The operator's
   * copies can be committed before they arrive, and no limit refuses them then.
   */
  void onEnqueued(TrackedMessage message) {
    TenantSettings caps = sim.queueSettings(message.queue).tenants();
    if (caps != null
        && !sim.isDeleted(message.queue)
        && !sim.oracle().leaders().everAutoAck(message.queue)
        && !message.payload.startsWith(SimOperator.COPY)) {
      long waiting =
          messages.of(message.queue).stream()
              .filter(
                  other ->
                      other.routingKey.equals(message.routingKey)
                          && !other.removed
                          && other.timesSent == 0)
              .count();
      sim.check(
          waiting <= caps.maxLength(),
          message.tag(),
          "its tenant has %d waiting messages",
          waiting);
    }
  }
}
