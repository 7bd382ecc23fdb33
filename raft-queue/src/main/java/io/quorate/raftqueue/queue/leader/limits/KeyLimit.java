package io.quorate.raftqueue.queue.leader.limits;

import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.KeyRule;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.queue.DeadLetter;
import io.quorate.raftqueue.queue.DeduplicationKeys;
import io.quorate.raftqueue.queue.KeyedMessages;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.turns.QueueContext;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses the messages whose keys a queue has no memory for. Keys cannot be paged out, so they
 * would otherwise raise the memory alarm, which blocks the publishers of all queues.
 */
public final class KeyLimit {
  private static final Logger LOG = LoggerFactory.getLogger(KeyLimit.class);
  private static final long LOG_INTERVAL_MS = 60_000;

  private final QueueContext queue;
  private final LastValues lastValues;
  private final LengthLimit length;
  private final LaneLengths lanes;
  private final LongPredicate hasRoom;

  /** What the keys of the last message needed if it was refused; else 0. */
  private long refusedBytes;

  private long nextLogMs;

  /**
   * @param hasRoom whether the queue may have so many more bytes of keys
   */
  public KeyLimit(
      QueueContext queue,
      LastValues lastValues,
      LengthLimit length,
      LaneLengths lanes,
      LongPredicate hasRoom) {
    this.lanes = lanes;
    this.length = length;
    this.queue = queue;
    this.lastValues = lastValues;
    this.hasRoom = hasRoom;
  }

  /**
   * Decides on a message that is no duplicate.
   *
   * @param tenant 0 without one
   */
  public boolean admits(
      Enqueue enqueue, long tenant, @Nullable KeyRule rule, QueueSettings settings) {
    long proposed = length.proposed(); // they are taken to be like this one
    long own = bytesOfColumns(enqueue, settings);
    boolean replacesOldest =
        (own > 0 || tenant != 0)
            && length.wouldDrop(settings, MessageSize.body(enqueue.getMessage()))
            && enqueue.getDelayMs() == 0;
    if (own > 0 && replacesOldest) {
      if (hasRetainedMessages() && !isLostIfRefused(enqueue)) {
        logRefusal("it has as many retained MQTT messages as it may: remove some");
        return false;
      }
      own = 0; // it takes the place of the oldest message
    }
    long ofTenant = tenant == 0 ? 0 : lanes.bytesFor(tenant, replacesOldest);
    long bytes = (proposed + 1) * own + ofTenant + bytesOfDeduplication(rule, proposed + 1);
    if (bytes == 0 || isLostIfRefused(enqueue)) {
      return true;
    }
    boolean isAdmitted = hasRoom.test(bytes);
    refusedBytes = isAdmitted ? 0 : own + ofTenant + bytesOfDeduplication(rule, 1);
    if (!isAdmitted) {
      logRefusal(
          "its memory for keys is used up: consume its messages, make its deduplication window smaller, or give the nodes a larger heap");
    }
    return isAdmitted;
  }

  public boolean isRefusing() {
    return refusedBytes > 0 && !hasRoom.test(refusedBytes);
  }

  /** No publisher has chosen the length limit of that queue, so it must push out no topic. */
  private boolean hasRetainedMessages() {
    QueueDefinition definition = queue.definition();
    return definition != null && definition.role() == QueueRole.RETAINED;
  }

  /** Nobody would send a committed message again, or a dead letter that its queue does not keep. */
  private static boolean isLostIfRefused(Enqueue enqueue) {
    return enqueue.hasForwarder()
        || (DeadLetter.isProducer(enqueue.getProducer().getName())
            && !enqueue.getIsKeptIfRefused());
  }

  private long bytesOfColumns(Enqueue enqueue, QueueSettings settings) {
    boolean isDelayed = enqueue.getDelayMs() > 0;
    long bytes = isDelayed && enqueue.getKeys().getDelayKey() != 0 ? KeyedMessages.KEY_BYTES : 0;
    if (settings.lastValue()) {
      bytes += !isDelayed && lastValues.hasValueFor(enqueue) ? 0 : KeyedMessages.LAST_VALUE_BYTES;
    } else if (settings.messageGroups() && enqueue.getGroup() != 0) {
      bytes += KeyedMessages.KEY_BYTES;
    }
    return bytes;
  }

  private long bytesOfDeduplication(@Nullable KeyRule rule, long messages) {
    if (rule == null) {
      return 0;
    }
    QueueState state = queue.state();
    DeduplicationKeys keys = state == null ? null : state.keys();
    return Math.min(messages, DeduplicationKeys.freePlaces(keys, rule))
        * DeduplicationKeys.KEY_BYTES;
  }

  private void logRefusal(String why) {
    QueueDefinition definition = queue.clusterTimeMs() < nextLogMs ? null : queue.definition();
    if (definition != null) {
      nextLogMs = queue.clusterTimeMs() + LOG_INTERVAL_MS;
      LOG.warn(
          "queue '{}' in virtual host '{}' refuses messages with new keys, since {}",
          definition.name(),
          definition.vhost(),
          why);
    }
  }
}
