package io.quorate.raftqueue.queue.leader.limits;

import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.Enqueue;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.turns.QueueContext;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A queue that keeps only the last message of each routing key ({@code x-last-value}). The hash of
 * the routing key is the {@link Column#KEY} of a message. A delayed message replaces none until its
 * delay has passed, because it can still be cancelled.
 *
 * <p>A replaced message that is not ready can outlast the later value, and this leader. So it gets
 * {@link Column#REPLACED} before that value is delivered.
 */
public final class LastValues {

  private record Value(long key, long position) {
    static final Comparator<Value> ORDER =
        Comparator.comparingLong(Value::key).thenComparingLong(Value::position);
  }

  private static final class Keys {
    /** The last position of each key. */
    final Map<Long, Long> last = new HashMap<>();

    /** Messages that await their first delay, and that nothing has replaced. */
    final SortedSet<Value> delayed = new TreeSet<>(Value.ORDER);
  }

  /** How long an empty message stays that removes another one with its routing key. */
  private static final long REMOVAL_MS = TimeUnit.DAYS.toMillis(1);

  /** Removed messages that are remembered, beyond a quarter of those that the queue has. */
  private static final int MAX_STALE_VALUES = 1_000;

  private final QueueContext queue;

  /** Null in other queues, and while the settings are unknown. */
  private @Nullable Keys keys;

  /** Messages that later ones replace. */
  private final List<Long> replaced = new ArrayList<>();

  public LastValues(QueueContext queue) {
    this.queue = queue;
  }

  public static long key(Enqueue enqueue) {
    return PublishOptions.group(enqueue.getMessage().getRoutingKey());
  }

  public static long ttl(QueueSettings settings, Enqueue enqueue) {
    return settings.lastValue() && enqueue.getMessage().getBody().isEmpty()
        ? REMOVAL_MS
        : QueueSettings.UNLIMITED;
  }

  public void onEnqueued(QueueMessages messages, long position) {
    Keys known = keys;
    if (known != null && queue.messages().awaitsFirstDelay(messages, position)) {
      known.delayed.add(new Value(messages.value(Column.KEY, position), position));
    } else {
      onReady(messages, position);
    }
  }

  /** A message is ready, or ready again: drops it or others with its routing key. */
  public void onReady(QueueMessages messages, long position) {
    Keys known = keys;
    long key = known == null ? 0 : messages.value(Column.KEY, position);
    if (known == null || key == 0) {
      return;
    }
    if (!known.delayed.isEmpty()) {
      Value own = new Value(key, position);
      if (known.delayed.remove(own) && !messages.has(known.last.getOrDefault(key, position))) {
        known.last.remove(
            key); // only a restored value can have come later without replacing this one
      }
      SortedSet<Value> earlier = known.delayed.subSet(new Value(key, 0), own);
      List<Value> outdated =
          earlier.stream().filter(value -> !isOlder(messages, position, value.position())).toList();
      outdated.forEach(value -> replaced.add(value.position()));
      outdated.forEach(earlier::remove);
    }
    if (isReplaced(messages, position)) {
      replaced.add(position);
      return;
    }
    Long other = known.last.put(key, position);
    if (other != null && other != position) {
      replaced.add(other);
    }
  }

  /**
   * A restored value is older than each other one that the queue still has, whatever its position.
   */
  private static boolean isOlder(QueueMessages messages, long position, long other) {
    boolean isRestored = messages.value(Column.REPLACED, position) < 0;
    return messages.has(other) && isRestored != (messages.value(Column.REPLACED, other) < 0)
        ? isRestored
        : position < other;
  }

  /** Whether the queue has a message with the same routing key. */
  boolean hasValueFor(Enqueue enqueue) {
    Long last = keys == null ? null : keys.last.get(key(enqueue));
    QueueState state = queue.state();
    return last != null && state != null && state.messages().has(last);
  }

  public boolean isReplaced(QueueMessages messages, long position) {
    Keys known = keys;
    return messages.value(Column.REPLACED, position) > 0
        || (known != null
            && isOlder(
                messages,
                position,
                known.last.getOrDefault(messages.value(Column.KEY, position), position)));
  }

  /** Begins or ends to follow the keys, as the settings say. */
  public void follow(QueueMessages messages, QueueSettings settings) {
    if (!settings.lastValue()) {
      keys = null;
      replaced.clear();
    } else if (keys == null
        || keys.last.size() + keys.delayed.size() > messages.count() * 5 / 4 + MAX_STALE_VALUES) {
      keys = new Keys();
      for (long chunk : messages.chunksWith(Column.KEY)) {
        messages.forEachValue(chunk, Column.KEY, (at, key) -> onEnqueued(messages, at));
      }
    }
  }

  /** Writes down which of the replaced messages cannot be dropped yet. */
  public void markReplaced(QueueMessages messages) {
    follow(messages, queue.settings());
    if (replaced.isEmpty()) {
      return;
    }
    List<Long> away =
        replaced.stream()
            .filter(at -> messages.has(at) && !queue.messages().isReady(at))
            .filter(at -> messages.value(Column.REPLACED, at) <= 0)
            .toList();
    replaced.removeIf(at -> !queue.messages().isReady(at));
    for (int from = 0; from < away.size(); from += MessageSize.MAX_POSITIONS) {
      int to = Math.min(away.size(), from + MessageSize.MAX_POSITIONS);
      queue.proposeReplaced(DeliveredMessages.newBuilder().addAllPositions(away.subList(from, to)));
    }
  }

  public boolean anyReplaced() {
    return !replaced.isEmpty();
  }

  public List<Long> takeReplaced(QueueSettings settings) {
    return settings.lastValue() ? queue.messages().takeReady(replaced) : List.of();
  }
}
