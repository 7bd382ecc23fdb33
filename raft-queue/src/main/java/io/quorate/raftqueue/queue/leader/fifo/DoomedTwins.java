package io.quorate.raftqueue.queue.leader.fifo;

import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.KeyRule;
import io.quorate.log.v1.Placement;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.queue.DeduplicationKeys;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.fifo.Displacement.Arrival;
import io.quorate.raftqueue.queue.leader.fifo.Displacement.Key;
import io.quorate.raftqueue.queue.leader.limits.Expiry;
import io.quorate.raftqueue.queue.leader.turns.Phase;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a message from being the duplicate of a twin that is about to be dropped. A drop is decided
 * when its cause has been applied, so it can follow the copy in the log. So can a held ack, whose
 * transaction has committed in another shard and may even have caused the copy.
 *
 * <p>Invariant: a twin counts only if it stays whatever becomes of the operations before the copy.
 * A copy that {@link #isInDoubt} waits for their outcome if it can, and is stored otherwise.
 */
final class DoomedTwins {

  private final FifoLeader queue;
  private final LongPredicate mayBeUnfit;

  /** The latest of the messages that {@code LengthLimit.proposed} counts. */
  private final Deque<Arrival> arrivals = new ArrayDeque<>(0);

  /** How many of them have each key. */
  private final Map<Key, Integer> proposedKeys = new HashMap<>();

  private @Nullable Displacement displacement;

  /**
   * @param mayBeUnfit whether a stored message may be dropped for a reason of its own
   */
  DoomedTwins(FifoLeader queue, LongPredicate mayBeUnfit) {
    this.queue = queue;
    this.mayBeUnfit = mayBeUnfit;
  }

  /** Whether a stored or proposed message may hold a key for as long as it is in the queue. */
  boolean hasTwin(Key key) {
    return proposedKeys.containsKey(key) || storedTwin(key) != 0;
  }

  private long storedTwin(Key key) {
    DeduplicationKeys keys = storedKeys();
    return keys == null ? 0 : keys.holderOf(key.high(), key.low());
  }

  private @Nullable DeduplicationKeys storedKeys() {
    QueueState state = queue.state();
    return state == null ? null : state.keys();
  }

  /** Whether the twin of a message may be dropped when all proposed operations are applied. */
  boolean isInDoubt(KeyRule rule, QueueSettings settings) {
    Key key = Key.of(rule);
    return key != null
        && !rule.getIsDeadLetter()
        && hasTwin(key)
        && (mayLoseProposed(key, settings) || mayLoseStored(key, displacement(settings)));
  }

  /**
   * Returns a rule by which a twin in doubt does not count.
   *
   * @param cannotWait as in {@code QueueLeader.place}. Else it has waited for its own node, and may
   *     as well have come before what other nodes have proposed.
   */
  KeyRule excuse(KeyRule rule, QueueSettings settings, boolean cannotWait) {
    Key key = Key.of(rule);
    if (key == null || !isInDoubt(rule, settings)) {
      return rule;
    }
    if (cannotWait && mayLoseProposed(key, settings)) {
      return rule.toBuilder().setIsDeadLetter(true).build(); // the twin has no position to name
    }
    Displacement before =
        cannotWait ? displacement(settings) : new Displacement(queue, settings, null);
    return mayLoseStored(key, before)
        ? rule.toBuilder().setDoomedPosition(storedTwin(key)).build()
        : rule;
  }

  private boolean mayLoseProposed(Key key, QueueSettings settings) {
    return proposedKeys.containsKey(key) && displacement(settings).mayRemoveProposed(key);
  }

  private boolean mayLoseStored(Key key, Displacement before) {
    long twin = storedTwin(key);
    QueueMessages messages = queue.stored();
    return twin != 0
        && messages != null
        && (queue.states.unacked().isAckHeld(twin)
            || mayBeUnfit.test(twin)
            || before.mayRemoveStored(key, messages, twin));
  }

  private Displacement displacement(QueueSettings settings) {
    Displacement known = displacement;
    if (known == null || !known.isValid(settings)) {
      known = new Displacement(queue, settings, List.copyOf(arrivals));
      displacement = known;
    }
    return known;
  }

  /** After {@code LengthLimit.onProposed}. */
  void onProposed(
      Enqueue enqueue,
      @Nullable Placement placement,
      @Nullable KeyRule rule,
      QueueSettings settings) {
    boolean canRemoveTwin =
        (rule != null || settings.deduplicationHeader() != null || storedKeys() != null)
            && settings.cacheSize() == 0
            && settings.cacheTtl() == 0
            && (settings.lastValue()
                || (settings.limitsLength() && !settings.refusesWhenFull())
                || Expiry.ownTtl(enqueue) == 0);
    if (!canRemoveTwin && arrivals.isEmpty()) {
      return;
    }
    Arrival arrival =
        new Arrival(
            enqueue.getMessage(),
            placement == null ? Placement.getDefaultInstance() : placement,
            rule == null ? null : Key.of(rule),
            rule == null ? Arrival.Kind.ORDINARY : kindOf(rule),
            Expiry.ownTtl(enqueue) == 0);
    arrivals.add(arrival);
    count(arrival, 1);
    if (displacement != null) {
      displacement.add(arrival);
    }
  }

  private Arrival.Kind kindOf(KeyRule rule) {
    if (rule.getIsDeadLetter()) {
      return Arrival.Kind.TAKES_KEY_OVER;
    }
    Key key = Key.of(rule);
    QueueState state = queue.state();
    boolean isDuplicate =
        key != null && state != null && state.isDuplicate(rule) && stays(storedTwin(key));
    return isDuplicate ? Arrival.Kind.DUPLICATE : Arrival.Kind.ORDINARY;
  }

  /** Whether the removal of a message is yet to be proposed, and so comes after the copy. */
  private boolean stays(long position) {
    return switch (queue.states.of(position)) {
      case READY -> !queue.isIn(Phase.PURGING);
      case UNACKED -> !queue.states.unacked().mayBeAcked(position);
      case DELAYED, LEAVING, HELD, LETTER, GONE -> false;
    };
  }

  /** The latest decision is undone, or else the oldest message was applied without effect. */
  @SuppressWarnings("ReferenceEquality") // equal messages are different arrivals
  void onUnplaced(Message message) {
    if (!arrivals.isEmpty() && arrivals.getLast().message() == message) {
      count(arrivals.removeLast(), -1);
    }
    onChanged();
  }

  /** A message was applied, or may have become ready. */
  void onChanged() {
    displacement = null;
    while (!arrivals.isEmpty() && arrivals.size() > queue.rules.length.proposed()) {
      count(arrivals.removeFirst(), -1);
    }
  }

  private void count(Arrival arrival, int sign) {
    Key key = arrival.key();
    if (key != null && proposedKeys.merge(key, sign, Integer::sum) == 0) {
      proposedKeys.remove(key);
    }
  }
}
