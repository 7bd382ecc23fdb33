package io.quorate.raftqueue.queue.leader.messages;

import io.quorate.raftqueue.queue.leader.consumers.Consumer;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The message groups of one queue ({@code x-message-groups}). While a consumer has a message of a
 * group, it alone receives the next ones. While a message waits for its retry, its group is paused:
 * nobody receives the later ones.
 *
 * <p>A message that has to wait for its group is listed here. So the search for the next message
 * passes it once, not at each delivery. Each takes 8 bytes, as in a {@link Column}.
 *
 * <p>Invariant: a group with waiting messages is in {@code receivers}, under those who may receive
 * the first of them.
 */
public final class MessageGroups {

  private static final class Group {
    final long id;
    final Positions waiting = new Positions();

    /** The consumer that has all its unacknowledged messages; null if there is none. */
    @Nullable Consumer consumer;

    int unacked;

    /** Its messages that wait for their retries; null if there is none. */
    @Nullable Positions retries;

    /** Where it is in {@link #receivers}; null: nowhere. */
    @Nullable Object receiver;

    long first;

    Group(long id) {
      this.id = id;
    }
  }

  /**
   * @param consumer null if the message is on its way to a retry or held by a transaction, and
   *     nobody may receive its group meanwhile
   */
  private record Unacked(Group group, @Nullable Consumer consumer) {}

  /** See {@link #first}. */
  public static final long PAUSED = -2;

  /** How many messages are passed in a row: other queues of the shard have their turn. */
  static final int MAX_PASSED = 10_000;

  /** Each paused group takes memory, so no further group begins while so many are paused. */
  static final int MAX_PAUSED_GROUPS = 10_000;

  /** Receives the next message of a group that no consumer has. */
  private static final Object ANY = new Object();

  /**
   * No consumer for now: some that are not handed over yet may have messages of the group, or
   * several have some, or a transaction holds one, or one is on its way to a retry.
   */
  private static final Object UNKNOWN = new Object();

  /** No consumer, because an earlier message of the group waits for its retry. */
  private static final Object NOBODY = new Object();

  private final LongPredicate mayBeUnacked;

  /** Those with unacknowledged or waiting messages or with retries, by the value of the column. */
  private final Map<Long, Group> groups = new HashMap<>();

  /** The unacknowledged messages with a group, by position. */
  private final Map<Long, Unacked> unacked = new HashMap<>();

  /** Groups with waiting messages, by their first one, for each {@link Group#receiver}. */
  private final Map<Object, TreeMap<Long, Group>> receivers = new HashMap<>();

  private int pausedGroups;

  /**
   * @param mayBeUnacked whether a consumer may have a message without the leader's knowledge: an
   *     earlier leader may have delivered it, and some frontends are not attached yet
   */
  MessageGroups(LongPredicate mayBeUnacked) {
    this.mayBeUnacked = mayBeUnacked;
  }

  static boolean hasGroup(QueueMessages messages, long position) {
    return messages.value(Column.KEY, position) != 0;
  }

  // ---- unacknowledged messages

  /**
   * A transaction holds a message. Its consumer keeps the group, if this leader knows it. But
   * nobody receives the group during a requeue, which its client may already have committed.
   */
  void onHeld(QueueMessages messages, long position, boolean isRemoval) {
    Unacked known = isRemoval ? unacked.get(position) : null;
    onDelivered(messages, position, known == null ? null : known.consumer());
  }

  /** A message is delivered to a consumer, or handed over with it. */
  void onDelivered(QueueMessages messages, long position, @Nullable Consumer consumer) {
    long id = messages.value(Column.KEY, position);
    if (id == 0) {
      return;
    }
    Group group = groups.computeIfAbsent(id, Group::new);
    if (unacked.put(position, new Unacked(group, consumer)) == null) {
      group.unacked++;
    }
    group.waiting.remove(position);
    // Several have messages if a consumer of a lost node comes back.
    group.consumer =
        group.unacked == 1 || isSame(group.consumer, consumer) ? consumer : onlyConsumer(group);
    list(group);
  }

  /** A link that breaks and returns brings the same consumer as another object. */
  private static boolean isSame(@Nullable Consumer one, @Nullable Consumer other) {
    return one == other
        || (one != null
            && other != null
            && one.id() == other.id()
            && one.frontend().node() == other.frontend().node());
  }

  /** The consumer that has all unacknowledged messages of a group; null if there is none. */
  private @Nullable Consumer onlyConsumer(Group group) {
    Consumer only = null;
    for (Unacked message : unacked.values()) {
      if (message.group() == group) {
        if (message.consumer() == null || (only != null && !isSame(only, message.consumer()))) {
          return null;
        }
        only = message.consumer();
      }
    }
    return only;
  }

  /** A message was acked, requeued or removed. */
  void onReleased(long position) {
    Unacked released = unacked.isEmpty() ? null : unacked.remove(position);
    if (released != null) {
      Group group = released.group();
      group.unacked--;
      if (group.unacked == 0 || group.consumer == null) {
        group.consumer = group.unacked == 0 ? null : onlyConsumer(group);
        list(group);
      }
    }
  }

  /** The only consumer that may receive a message; null if any may. */
  @Nullable Consumer consumer(QueueMessages messages, long position) {
    Group group = groups.isEmpty() ? null : groups.get(messages.value(Column.KEY, position));
    return group == null ? null : group.consumer;
  }

  // ---- retries

  /** The delay of a message has begun. Only that of a retry pauses its group. */
  void onDelayBegun(QueueMessages messages, long position) {
    if (!isRetry(messages, position) || !hasGroup(messages, position)) {
      return;
    }
    Group group = groups.computeIfAbsent(messages.value(Column.KEY, position), Group::new);
    if (group.retries == null) {
      group.retries = new Positions();
      pausedGroups++;
    }
    group.retries.add(position);
    list(group);
  }

  /** A message is delayed no longer, whatever has become of it. It is still stored. */
  void onDelayEnded(QueueMessages messages, long position) {
    Group group = pausedGroups == 0 ? null : groups.get(messages.value(Column.KEY, position));
    if (group != null && group.retries != null) {
      group.retries.remove(position);
      if (group.retries.isEmpty()) {
        group.retries = null;
        pausedGroups--;
      }
      list(group);
    }
  }

  /** Forgets all retries, before the delays are counted again. */
  void forgetRetries() {
    for (Group group : List.copyOf(groups.values())) {
      group.retries = null;
      list(group);
    }
    pausedGroups = 0;
  }

  private static boolean isRetry(QueueMessages messages, long position) {
    return messages.value(Column.RETRY_FROM, position) != 0;
  }

  /** Whether the delivery of a message could pause one group too many. */
  private boolean exceedsPausedGroups(QueueMessages messages, long position) {
    return pausedGroups >= MAX_PAUSED_GROUPS
        && hasGroup(messages, position)
        && !isRetry(messages, position);
  }

  // ---- waiting messages

  /**
   * Whether a message has to wait for others of its group, or for a consumer. It is listed then.
   */
  private boolean hasToWait(QueueMessages messages, long position) {
    long id = messages.value(Column.KEY, position);
    if (id == 0) {
      return false;
    }
    Group group = groups.get(id);
    boolean next = group == null || group.waiting.isEmpty() || position < group.waiting.first();
    if (next && mayReceive(receiver(group, position))) {
      return false;
    }
    if (group == null) {
      group = new Group(id);
      groups.put(id, group);
    }
    group.waiting.add(position);
    list(group);
    return true;
  }

  private Object receiver(@Nullable Group group, long position) {
    if (group != null && group.retries != null && group.retries.first() < position) {
      return NOBODY;
    }
    if (group != null && group.consumer != null) {
      return group.consumer;
    }
    boolean isHeld = group != null && group.unacked > 0;
    return isHeld || mayBeUnacked.test(position) ? UNKNOWN : ANY;
  }

  /** Whether a message waits because a consumer of an earlier leader may have its group. */
  boolean awaitsHandover() {
    TreeMap<Long, Group> unknown = receivers.get(UNKNOWN);
    return unknown != null && mayBeUnacked.test(unknown.firstKey());
  }

  private static boolean mayReceive(Object receiver) {
    return receiver == ANY || (receiver instanceof Consumer consumer && consumer.canReceive());
  }

  /** Updates the place of a group in {@link #receivers}. */
  private void list(Group group) {
    boolean waits = !group.waiting.isEmpty();
    long first = waits ? group.waiting.first() : 0;
    Object receiver = waits ? receiver(group, first) : null;
    if (receiver != group.receiver || first != group.first) {
      TreeMap<Long, Group> listed = group.receiver == null ? null : receivers.get(group.receiver);
      if (listed != null) {
        listed.remove(group.first);
        if (listed.isEmpty()) {
          receivers.remove(group.receiver);
        }
      }
      if (receiver != null) {
        receivers.computeIfAbsent(receiver, key -> new TreeMap<>()).put(first, group);
      }
      group.receiver = receiver;
      group.first = first;
    }
    if (!waits && group.unacked == 0 && group.retries == null) {
      groups.remove(group.id);
    }
  }

  /**
   * The first message that can be delivered now; -1 if there is none, {@link #PAUSED} if the search
   * has to continue later.
   *
   * @param heldBack whether a message is not ready, for example since it is being dropped
   */
  long first(QueueMessages messages, ReadyMessages ready, LongPredicate heldBack) {
    long waiting = firstWaiting(messages, true, heldBack);
    long next = ready.first(messages, heldBack);
    for (int passed = 0; next >= 0 && (waiting < 0 || next < waiting); passed++) {
      if (!hasToWait(messages, next)) {
        return exceedsPausedGroups(messages, next) ? -1 : next;
      }
      ready.remove(next);
      if (passed == MAX_PASSED) {
        return PAUSED; // the group of a waiting message may have an earlier one that was requeued
      }
      next = ready.first(messages, heldBack);
    }
    return waiting;
  }

  /**
   * The first waiting message; -1 if there is none.
   *
   * @param deliverable only those that can be delivered now
   */
  long firstWaiting(QueueMessages messages, boolean deliverable, LongPredicate heldBack) {
    TreeMap<Long, Group> unknown = receivers.get(UNKNOWN);
    if (unknown != null && !mayBeUnacked.test(unknown.firstKey())) {
      List.copyOf(unknown.values()).forEach(this::list); // all consumers are known now
    }
    while (true) {
      Group next = null;
      for (Map.Entry<Object, TreeMap<Long, Group>> entry : receivers.entrySet()) {
        if ((!deliverable || mayReceive(entry.getKey()))
            && (next == null || entry.getValue().firstKey() < next.first)) {
          next = entry.getValue().firstEntry().getValue();
        }
      }
      if (next == null) {
        return -1;
      }
      if (messages.has(next.first) && !heldBack.test(next.first)) {
        return next.first;
      }
      next.waiting.remove(next.first);
      list(next);
    }
  }

  /**
   * Guesses the next messages. Nobody knows which consumer has room next, so it takes one in turn
   * for each receiver, and one of those that the search has not passed yet.
   */
  LongSupplier upcoming(LongSupplier ready) {
    ArrayDeque<LongSupplier> turns = new ArrayDeque<>();
    receivers.entrySet().stream()
        .filter(entry -> entry.getKey() == ANY || entry.getKey() instanceof Consumer)
        .map(Map.Entry::getValue)
        .sorted(Comparator.comparing(TreeMap::firstKey))
        .forEach(listed -> turns.add(new Waiting(listed)));
    turns.add(ready);
    return () -> {
      while (!turns.isEmpty()) {
        LongSupplier turn = turns.remove();
        long position = turn.getAsLong();
        if (position >= 0) {
          turns.add(turn);
          return position;
        }
      }
      return -1;
    };
  }

  /** Supplies the waiting messages of one receiver's groups by their positions, and then -1. */
  private static final class Waiting implements LongSupplier {

    /**
     * @param index among the waiting messages of the group
     */
    private record Next(long position, Group group, int index) {}

    private final Iterator<Group> laterGroups;
    private final PriorityQueue<Next> heads =
        new PriorityQueue<>(Comparator.comparingLong(Next::position));

    Waiting(TreeMap<Long, Group> listed) {
      laterGroups = listed.values().iterator();
      add(laterGroups.next(), 0);
    }

    private void add(Group group, int index) {
      if (index < group.waiting.size()) {
        heads.add(new Next(group.waiting.get(index), group, index));
      }
    }

    @Override
    public long getAsLong() {
      Next next = heads.poll();
      if (next == null) {
        return -1;
      }
      add(next.group(), next.index() + 1);
      if (next.index() == 0 && laterGroups.hasNext()) {
        add(laterGroups.next(), 0);
      }
      return next.position();
    }
  }

  /** Positions in order, each once. */
  static final class Positions {
    private long[] values = new long[4];
    private int from;
    private int to;

    boolean isEmpty() {
      return from == to;
    }

    long first() {
      return values[from];
    }

    int size() {
      return to - from;
    }

    long get(int index) {
      return values[from + index];
    }

    void add(long position) {
      int place = to;
      if (from < to && position <= values[to - 1]) { // rare: it was requeued
        place = Arrays.binarySearch(values, from, to, position);
        if (place >= 0) {
          return;
        }
        place = -place - 1;
      }
      if (to == values.length) {
        int count = to - from;
        long[] larger = count > values.length / 2 ? new long[2 * values.length] : values;
        System.arraycopy(values, from, larger, 0, count);
        values = larger;
        place -= from;
        from = 0;
        to = count;
      }
      if (from > 0 && place - from < to - place) {
        System.arraycopy(values, from, values, from - 1, place - from);
        values[place - 1] = position;
        from--;
      } else {
        System.arraycopy(values, place, values, place + 1, to - place);
        values[place] = position;
        to++;
      }
    }

    void remove(long position) {
      int place = from < to ? Arrays.binarySearch(values, from, to, position) : -1;
      if (place == from) {
        from++;
      } else if (place > from) {
        System.arraycopy(values, place + 1, values, place, to - place - 1);
        to--;
      }
    }
  }
}
