package io.quorate.raftqueue.queue.leader;

import io.quorate.log.v1.ForgetKeys;
import io.quorate.log.v1.KeyRule;
import io.quorate.message.v1.MessageKeys;
import io.quorate.raftqueue.api.KeyHeaders;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.queue.DeduplicationKeys;
import io.quorate.raftqueue.queue.QueueState;
import java.util.Collections;
import org.jspecify.annotations.Nullable;

/**
 * Decides which key a message has in a queue and how long it counts ({@code
 * x-message-deduplication}), and when keys are forgotten. {@link DeduplicationKeys} has the keys.
 */
final class Deduplication {

  /** A key that has ended counts no more, so its memory can wait for others. */
  private static final long FORGET_AFTER_MS = 1_000;

  private final QueueContext queue;

  /** Whether an operation that forgets keys is in the log and not applied. */
  private boolean isForgetting;

  Deduplication(QueueContext queue) {
    this.queue = queue;
  }

  /** Null if the queue does not look for duplicates of this message. */
  @Nullable KeyRule rule(MessageKeys keys, CatalogProof current) {
    QueueSettings settings = queue.settings(current);
    MessageKeys.Window exchange = windowOfExchange(keys);
    MessageKeys.Key key = find(keys, settings.deduplicationHeader());
    if (key == null && exchange != null) {
      key = find(keys, exchange.getHeader());
    }
    if (key == null) {
      return null;
    }
    long size = firstSet(settings.cacheSize(), exchange == null ? 0 : exchange.getSize());
    long ttlMs = firstSet(settings.cacheTtl(), exchange == null ? 0 : exchange.getTtlMs());
    long now = queue.clusterTimeMs();
    long untilMs = DeduplicationKeys.WHILE_QUEUED;
    if (size != 0 || ttlMs != 0) {
      ttlMs = firstSet(keys.getTtlMs(), ttlMs);
      untilMs = ttlMs == 0 ? DeduplicationKeys.WITHOUT_END : now + ttlMs;
    }
    return KeyRule.newBuilder()
        .setHigh(key.getHigh())
        .setLow(key.getLow())
        .setNowMs(now)
        .setUntilMs(untilMs)
        .setWindowSize(firstSet(size, KeyHeaders.MAX_KEYS))
        .setIsDeadLetter(keys.getIsDeadLetter())
        .build();
  }

  private MessageKeys.@Nullable Window windowOfExchange(MessageKeys keys) {
    for (MessageKeys.Window window : keys.getWindowsList()) {
      boolean isReached =
          window.getQueueIdsCount() == 0
              || Collections.binarySearch(window.getQueueIdsList(), queue.id()) >= 0;
      if (isReached && find(keys, window.getHeader()) != null) {
        return window;
      }
    }
    return null;
  }

  private static MessageKeys.@Nullable Key find(MessageKeys keys, @Nullable String header) {
    for (MessageKeys.Key key : keys.getKeysList()) {
      if (key.getHeader().equals(header)) {
        return key;
      }
    }
    return null;
  }

  private static long firstSet(long first, long second) {
    return first != 0 ? first : second;
  }

  /**
   * Forgets the keys that have ended, and those beyond a size that a policy has lowered.
   *
   * @return when to call it again, in milliseconds since 1970; {@code Long.MAX_VALUE} for never
   */
  long forget() {
    QueueState state = queue.state();
    DeduplicationKeys keys = state == null ? null : state.keys();
    if (keys == null || isForgetting) {
      return Long.MAX_VALUE;
    }
    long size = firstSet(queue.settings().cacheSize(), KeyHeaders.MAX_KEYS);
    long end = keys.nextEndMs();
    long dueMs = end == Long.MAX_VALUE ? end : end + FORGET_AFTER_MS;
    long now = queue.clusterTimeMs();
    if (dueMs > now && keys.windowSize() <= size) {
      return dueMs;
    }
    isForgetting = true;
    queue.propose(ForgetKeys.newBuilder().setUpToMs(now).setWindowSize(size));
    return Long.MAX_VALUE;
  }

  boolean isForgetting() {
    return isForgetting;
  }

  /** Whether {@link #forget} has something to do, now or later. */
  static boolean mayForget(@Nullable DeduplicationKeys keys, QueueSettings settings) {
    return keys != null
        && (keys.nextEndMs() != Long.MAX_VALUE
            || keys.windowSize() > firstSet(settings.cacheSize(), KeyHeaders.MAX_KEYS));
  }

  void onForgotten() {
    isForgetting = false;
    queue.touch();
  }
}
