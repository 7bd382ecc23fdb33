package io.quorate.raftqueue.queue.leader;

import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.KeyRule;
import io.quorate.log.v1.Placement;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.Release;
import io.quorate.raftqueue.queue.DeduplicationKeys;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.Forecast.Item;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a message from being the duplicate of a twin that the messages before it replace or push
 * out. That drop is decided when they are applied, so it can follow the copy in the log.
 */
final class DoomedTwins {

  private record Key(long high, long low) {
    static Key of(KeyRule rule) {
      return new Key(rule.getHigh(), rule.getLow());
    }
  }

  /**
   * A message that is in the log and not applied.
   *
   * @param key null unless it is going to hold one
   */
  private record Arrival(
      Message message, @Nullable Key key, Item item, boolean becomesReady, boolean takesRoom) {}

  private final FifoLeader queue;
  private final LastValues lastValues;

  /** The latest of the messages that {@link LengthLimit#proposed} counts. */
  private final Deque<Arrival> arrivals = new ArrayDeque<>();

  private final Map<Key, Deque<Item>> holders = new HashMap<>();

  /** Real positions are unknown before apply. These only sort behind all stored messages. */
  private long nextPosition = Long.MAX_VALUE / 2;

  private @Nullable Forecast forecast;

  DoomedTwins(FifoLeader queue, LastValues lastValues) {
    this.queue = queue;
    this.lastValues = lastValues;
  }

  /** Whether one message of a queue can end the key of another. */
  static boolean arePossible(FifoLeader queue, QueueSettings settings, boolean hasKey) {
    boolean displaces =
        settings.lastValue() || (settings.limitsLength() && !settings.refusesWhenFull());
    if (!displaces || settings.cacheSize() != 0 || settings.cacheTtl() != 0) {
      return false;
    }
    return (hasKey || settings.deduplicationHeader() != null || keysOf(queue) != null)
        && queue.level() >= Release.LEVEL_3;
  }

  private static @Nullable DeduplicationKeys keysOf(FifoLeader queue) {
    QueueState state = queue.state();
    return state == null ? null : state.keys();
  }

  /** Returns a rule by which the key of a doomed twin does not count. */
  KeyRule excuse(KeyRule rule, QueueSettings settings) {
    if (rule.getUntilMs() != DeduplicationKeys.WHILE_QUEUED
        || !(settings.lastValue() || queue.rules.length.wouldDrop(settings, 0))) {
      return rule;
    }
    Deque<Item> proposed = holders.get(Key.of(rule));
    if (proposed != null && forecast(settings).removes(proposed.getLast())) {
      return rule.toBuilder().setIsDeadLetter(true).build(); // the twin has no position to name
    }
    long twin = storedTwin(rule);
    QueueMessages messages = queue.stored();
    boolean isDoomed =
        twin != 0
            && messages != null
            && (forecast(settings).removes(Item.of(messages, twin))
                || lastValues.isReplaced(messages, twin));
    return isDoomed ? rule.toBuilder().setDoomedPosition(twin).build() : rule;
  }

  private long storedTwin(KeyRule rule) {
    DeduplicationKeys keys = keysOf(queue);
    return keys == null ? 0 : keys.holderOf(rule.getHigh(), rule.getLow());
  }

  private Forecast forecast(QueueSettings settings) {
    Forecast known = forecast;
    if (known == null) {
      known = new Forecast(queue, lastValues, settings);
      forecast = known;
      arrivals.forEach(this::foresee);
    }
    return known;
  }

  private void foresee(Arrival arrival) {
    if (forecast != null && arrival.becomesReady()) {
      forecast.add(arrival.item(), arrival.takesRoom());
    }
  }

  void onProposed(Enqueue enqueue, Placement placement, @Nullable KeyRule rule) {
    QueueState state = queue.state();
    boolean isStored =
        (state == null || !enqueue.hasProducer() || !state.hasTaken(enqueue.getProducer()))
            && (rule == null || !isDuplicate(rule));
    Key key = isStored && rule != null ? Key.of(rule) : null;
    Message message = enqueue.getMessage();
    long bytes = MessageStore.payload(message);
    Item item = new Item(nextPosition++, placement.getGroup(), placement.getPriority(), bytes);
    boolean becomesReady = isStored && placement.getReadyAtMs() == 0;
    Arrival arrival = new Arrival(message, key, item, becomesReady, Expiry.ownTtl(enqueue) > 0);
    arrivals.add(arrival);
    if (key != null) {
      holders.computeIfAbsent(key, first -> new ArrayDeque<>(1)).add(item);
    }
    foresee(arrival);
  }

  private boolean isDuplicate(KeyRule rule) {
    if (holders.containsKey(Key.of(rule))) {
      return !rule.getIsDeadLetter();
    }
    QueueState state = queue.state();
    return state != null && state.isDuplicate(rule) && !mayLeave(storedTwin(rule));
  }

  /** Whether an operation in the log may remove a message. */
  private boolean mayLeave(long position) {
    return switch (queue.states.of(position)) {
      case LEAVING -> true;
      case UNACKED -> queue.states.unacked().isAcking(position);
      case READY -> queue.purging;
      case DELAYED -> queue.purging || queue.rules.delays.isCancelling();
      case HELD, LETTER, GONE -> false;
    };
  }

  /** The latest decision is undone, or else the oldest message was applied without effect. */
  @SuppressWarnings("ReferenceEquality") // equal messages are different arrivals
  void onUnplaced(Message message) {
    if (!arrivals.isEmpty() && arrivals.getLast().message() == message) {
      forget(arrivals.removeLast());
    }
    onChanged();
  }

  /** The messages of the queue have changed, or its consumers or settings may have. */
  void onChanged() {
    forecast = null;
    while (!arrivals.isEmpty() && arrivals.size() > queue.rules.length.proposed()) {
      forget(arrivals.removeFirst());
    }
  }

  private void forget(Arrival arrival) {
    Deque<Item> items = holders.get(arrival.key());
    if (items != null && items.remove(arrival.item()) && items.isEmpty()) {
      holders.remove(arrival.key());
    }
  }

  boolean isIdle() {
    return arrivals.isEmpty();
  }
}
