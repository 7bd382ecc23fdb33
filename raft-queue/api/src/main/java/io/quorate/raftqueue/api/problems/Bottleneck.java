package io.quorate.raftqueue.api.problems;

import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.TenantSettings;
import io.quorate.raftqueue.api.stats.MessageEvent;
import io.quorate.raftqueue.api.stats.QueueDetails;
import io.quorate.raftqueue.api.stats.QueueStats;
import org.jspecify.annotations.Nullable;

/** What keeps the ready messages of a queue from leaving it faster. */
enum Bottleneck {
  /** Each consumer has as many of the queue's messages as it takes, or the queue has none. */
  CONSUMERS,
  DELIVERY_RATE,
  RETRY_PAUSES,
  UNACKED_CAP,
  TENANT_CAPS,
  /** The consumers neither have a message of the queue nor take one. */
  NO_CREDIT,
  SINGLE_ACTIVE_CONSUMER,
  MESSAGE_GROUPS,
  DRAINED_NODE;

  /** A sample of a few seconds can miss some deliveries of a queue that uses its whole rate. */
  private static final double MOST_OF_RATE = 0.8;

  static Bottleneck of(QueueStats stats, QueueSettings settings) {
    if (stats.ready() == 0) {
      return CONSUMERS;
    }
    QueueDetails details = stats.details();
    boolean isAnyFree = details != null && details.freeCredit() > 0;
    Bottleneck cap = reachedCap(stats, settings, isAnyFree);
    if (settings.deliveryIntervalNanos() > 0
        && isRateUsedUp(stats, settings, isAnyFree && cap == null)) {
      return DELIVERY_RATE;
    } else if (stats.consumers() == 0 && cap == null) {
      return CONSUMERS;
    } else if (stats.waits().retried() > stats.acked().perSecond()) {
      return RETRY_PAUSES;
    } else if (cap != null) {
      return cap;
    } else if (!isAnyFree
        && !settings.singleActiveConsumer()
        && stats.waits().drainedConsumers() > 0) {
      return DRAINED_NODE;
    } else if (!isAnyFree && stats.unacked() == 0 && stats.delivered().perSecond() == 0) {
      return NO_CREDIT;
    } else if (settings.singleActiveConsumer()) {
      return SINGLE_ACTIVE_CONSUMER;
    }
    return settings.messageGroups() && isAnyFree ? MESSAGE_GROUPS : CONSUMERS;
  }

  /** The caps of tenants show in a reader that gets nothing although messages are ready. */
  private static @Nullable Bottleneck reachedCap(
      QueueStats stats, QueueSettings settings, boolean isAnyFree) {
    if (stats.unacked() >= settings.maxUnacked()) {
      return UNACKED_CAP;
    }
    QueueDetails details = stats.details();
    boolean isPolledInVain =
        details != null && details.count(MessageEvent.GET_EMPTY).perSecond() > 0;
    boolean mayWaitForActive = settings.singleActiveConsumer() && stats.unacked() > 0;
    TenantSettings tenants = settings.tenants();
    if (tenants == null || mayWaitForActive || !(isAnyFree || isPolledInVain)) {
      return null;
    }
    return tenants.deliveryIntervalNanos() > 0 || stats.unacked() >= tenants.maxUnacked()
        ? TENANT_CAPS
        : null;
  }

  /** Whether a setting is meant to keep the backlog, whose messages then grow old. */
  boolean isIntended() {
    return this == DELIVERY_RATE || this == UNACKED_CAP || this == TENANT_CAPS;
  }

  /** How long the ready messages need at the present pace; infinite if none leaves. */
  double secondsToDrain(QueueStats stats, QueueSettings settings) {
    return stats.ready()
        / (this == DELIVERY_RATE ? rateOf(settings) : stats.delivered().perSecond());
  }

  /** A slow rate shows in no sample, but in a free consumer that nothing else keeps waiting. */
  private static boolean isRateUsedUp(QueueStats stats, QueueSettings settings, boolean isAnyFree) {
    boolean mayWaitForOthers =
        (settings.singleActiveConsumer() || settings.messageGroups()) && stats.unacked() > 0;
    return stats.delivered().perSecond() >= MOST_OF_RATE * rateOf(settings)
        || (isAnyFree && !mayWaitForOthers);
  }

  /** The messages a second of a queue that has a delivery rate. */
  private static double rateOf(QueueSettings settings) {
    return 1e9 / settings.deliveryIntervalNanos();
  }

  /** Names the cause, and says what to do. */
  String explain(QueueStats stats, QueueSettings settings) {
    return switch (this) {
      case CONSUMERS ->
          stats.acked().perSecond() == 0 && stats.unacked() > 0
              ? "The consumers have messages, and are busy with long jobs of this queue or of others:"
                  + " add consumers, or see in 'quorate consumer list' whether one hangs."
              : "Publishers are faster than consumers: add consumers, or make them faster.";
      case DELIVERY_RATE ->
          "Its delivery rate of %s holds the messages back: raise max-delivery-rate, or publish less."
              .formatted(Numbers.rate(rateOf(settings)));
      case RETRY_PAUSES ->
          "Most deliveries end in a retry with a pause (%s): find out why the consumers fail."
              .formatted(Numbers.perSecond(stats.waits().retried()));
      case UNACKED_CAP ->
          "Its cap of %s on unacknowledged messages holds the others back, so more consumers do not help: raise max-unacked, or publish less."
              .formatted(Numbers.count(settings.maxUnacked()));
      case TENANT_CAPS ->
          "The caps of its tenants hold the messages back while a consumer is free, so more"
              + " consumers do not help: 'quorate queue tenants' shows the tenants and their caps.";
      case DRAINED_NODE ->
          "Drained nodes have %d of its %d consumers, which get no messages: run 'quorate node resume', or connect them to another node."
              .formatted(stats.waits().drainedConsumers(), stats.consumers());
      case NO_CREDIT ->
          "The consumers have no message of this queue, and take none. They are busy with other"
              + " queues behind a shared prefetch, grant no credit, or do not read their"
              + " connections: give the queue a consumer of its own.";
      case SINGLE_ACTIVE_CONSUMER ->
          "Only the single active consumer gets messages, so more consumers do not help: make it"
              + " faster, or use message groups.";
      case MESSAGE_GROUPS ->
          "The messages wait for earlier ones of their message groups while a consumer is free, so"
              + " more consumers do not help: use more groups.";
    };
  }
}
