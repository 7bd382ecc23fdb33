package io.quorate.raftqueue.api.problems;

import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.stats.QueueDetails;
import io.quorate.raftqueue.api.stats.QueueStats;

/** What keeps the ready messages of a queue from leaving it faster. */
enum Bottleneck {
  /** Each consumer has as many of the queue's messages as it takes, or the queue has none. */
  CONSUMERS,
  DELIVERY_RATE,
  RETRY_PAUSES,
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
    if (settings.deliveryIntervalNanos() > 0 && isRateUsedUp(stats, settings, isAnyFree)) {
      return DELIVERY_RATE;
    } else if (stats.consumers() == 0) {
      return CONSUMERS;
    } else if (stats.waits().retried() > stats.acked().perSecond()) {
      return RETRY_PAUSES;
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

  /** A slow rate shows in no sample, but in a free consumer that nothing else keeps waiting. */
  private static boolean isRateUsedUp(QueueStats stats, QueueSettings settings, boolean isAnyFree) {
    boolean mayWaitForOthers =
        (settings.singleActiveConsumer() || settings.messageGroups()) && stats.unacked() > 0;
    return stats.delivered().perSecond() >= MOST_OF_RATE * rateOf(settings)
        || (isAnyFree && !mayWaitForOthers);
  }

  /** The messages a second of a queue that has a delivery rate. */
  static double rateOf(QueueSettings settings) {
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
