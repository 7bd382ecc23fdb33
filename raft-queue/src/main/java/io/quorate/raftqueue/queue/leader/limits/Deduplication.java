package io.quorate.raftqueue.queue.leader.limits;

import io.quorate.log.v1.ForgetKeys;
import io.quorate.log.v1.KeyExchange;
import io.quorate.log.v1.KeyOrigin;
import io.quorate.log.v1.KeyRule;
import io.quorate.log.v1.KeySettings;
import io.quorate.message.v1.MessageKeys;
import io.quorate.raftqueue.api.catalog.KeyHeaders;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.queue.DeduplicationKeys;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.turns.QueueContext;
import io.quorate.raftqueue.queue.leader.turns.Turn;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides which key a message has in a queue and how long it counts ({@code
 * x-message-deduplication}), and when keys are forgotten. {@link DeduplicationKeys} has the keys.
 */
public final class Deduplication {

  /** A key that has ended counts no more, so its memory can wait for others. */
  private static final long FORGET_AFTER_MS = 1_000;

  private final QueueContext queue;

  /** Whether an operation that forgets keys is in the log and not applied. */
  private boolean isForgetting;

  // Each message and each turn needs the settings in this form, and they rarely change.
  private QueueSettings converted = QueueSettings.NONE;
  private KeySettings conversion = keySettings(QueueSettings.NONE);

  public Deduplication(QueueContext queue) {
    this.queue = queue;
  }

  /** Null if the queue does not look for duplicates of this message. */
  public MessageKeys.@Nullable Key key(MessageKeys keys, QueueSettings settings) {
    MessageKeys.Key key = find(keys, settings.deduplicationHeader());
    MessageKeys.Window exchange = key == null ? windowOfExchange(keys) : null;
    return exchange == null ? key : find(keys, exchange.getHeader());
  }

  /** Null for a message without a {@link #key}. */
  public @Nullable KeyRule rule(MessageKeys keys, QueueSettings settings) {
    MessageKeys.Key key = key(keys, settings);
    if (key == null) {
      return null;
    }
    KeySettings present = cached(settings);
    KeyOrigin origin = origin(keys, windowOfExchange(keys));
    long now = queue.clusterTimeMs();
    KeyRule.Builder rule =
        KeyRule.newBuilder()
            .setHigh(key.getHigh())
            .setLow(key.getLow())
            .setNowMs(now)
            .setUntilMs(DeduplicationKeys.endOf(present, origin, now))
            .setWindowSize(DeduplicationKeys.capacity(present, origin))
            .setIsDeadLetter(keys.getIsDeadLetter())
            .setSettings(present)
            .setOrigin(origin);
    DeduplicationKeys known = storedKeys();
    KeyExchange source = known == null ? null : known.sourceOf(key.getHigh(), key.getLow());
    if (source != null && queue.isDeleted(source)) {
      rule.setDeletedExchange(source);
    }
    return rule.build();
  }

  private @Nullable DeduplicationKeys storedKeys() {
    QueueState state = queue.state();
    return state == null ? null : state.keys();
  }

  private List<KeyExchange> deletedSources(DeduplicationKeys keys) {
    return keys.sources().isEmpty()
        ? List.of()
        : keys.sources().stream().filter(queue::isDeleted).toList();
  }

  @SuppressWarnings("ReferenceEquality") // settings that change are another object
  private KeySettings cached(QueueSettings settings) {
    if (settings != converted) {
      converted = settings;
      conversion = keySettings(settings);
    }
    return conversion;
  }

  private static KeySettings keySettings(QueueSettings settings) {
    return KeySettings.newBuilder()
        .setIsOn(settings.deduplicationHeader() != null)
        .setSize(settings.cacheSize())
        .setTtlMs(settings.cacheTtl())
        .build();
  }

  private static KeyOrigin origin(MessageKeys keys, MessageKeys.@Nullable Window exchange) {
    KeyOrigin.Builder origin = KeyOrigin.newBuilder().setTtlMs(keys.getTtlMs());
    if (exchange != null) {
      origin
          .setHasExchange(true)
          .setExchangeSize(exchange.getSize())
          .setExchangeTtlMs(exchange.getTtlMs());
      if (!exchange.getExchange().isEmpty()) {
        origin.setSource(
            KeyExchange.newBuilder()
                .setName(exchange.getExchange())
                .setId(exchange.getExchangeId()));
      }
    }
    return origin.build();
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

  /**
   * Forgets the keys that have ended, and lets the others follow a changed policy or a deleted
   * exchange.
   *
   * @return when to call it again, in milliseconds since 1970; {@code Long.MAX_VALUE} for never
   */
  public long forget(Turn turn) {
    DeduplicationKeys keys = storedKeys();
    if (keys == null || isForgetting) {
      return Long.MAX_VALUE;
    }
    long end = keys.nextEndMs();
    long dueMs = end == Long.MAX_VALUE ? end : end + FORGET_AFTER_MS;
    long now = queue.clusterTimeMs();
    KeySettings present = cached(turn.settings());
    boolean isOutdated = isBehind(keys, present) || !deletedSources(keys).isEmpty();
    boolean catchesUp = isOutdated && turn.requireLease();
    if (dueMs > now && !catchesUp) {
      return dueMs;
    }
    ForgetKeys.Builder forget =
        ForgetKeys.newBuilder().setUpToMs(now).setWindowSize(KeyHeaders.MAX_KEYS);
    if (catchesUp) {
      forget.setWindowSize(capacity(present));
      forget.addAllDeletedExchanges(deletedSources(keys));
      if (keys.isBehind(present) || forget.getDeletedExchangesCount() > 0) {
        forget.setSettings(present);
      }
    }
    isForgetting = true;
    queue.propose(forget);
    return Long.MAX_VALUE;
  }

  private static boolean isBehind(DeduplicationKeys keys, KeySettings present) {
    return keys.isBehind(present) || keys.windowSize() > capacity(present);
  }

  private static long capacity(KeySettings settings) {
    return DeduplicationKeys.capacity(settings, KeyOrigin.getDefaultInstance());
  }

  public boolean isForgetting() {
    return isForgetting;
  }

  /** Whether {@link #forget} has something to do, now or later. */
  public static boolean mayForget(@Nullable DeduplicationKeys keys, QueueSettings settings) {
    return keys != null
        && (keys.nextEndMs() != Long.MAX_VALUE || isBehind(keys, keySettings(settings)));
  }

  public void onForgotten() {
    isForgetting = false;
    queue.touch();
  }
}
