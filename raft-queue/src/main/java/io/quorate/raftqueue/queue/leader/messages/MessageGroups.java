package io.quorate.raftqueue.queue.leader.messages;

import io.quorate.raftqueue.queue.leader.consumers.Consumer;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.Collection;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The message groups of one queue ({@code x-message-groups}). While a consumer has a message of a
 * group, it alone receives the next ones. While a message waits for its retry, its group is paused:
 * nobody receives the later ones. The messages without a group share a lane that is always free,
 * and no later message overtakes them.
 */
final class MessageGroups extends QueueLanes {

  /** Each paused group takes memory, so no further group begins while so many are paused. */
  static final int MAX_PAUSED_GROUPS = 10_000;

  /** So many free groups take turns in a queue of any length. */
  static final int MIN_FREE_GROUPS = 64;

  /** Each message may have a group of its own, so one more takes part only for so many messages. */
  private static final int MESSAGES_PER_FREE_GROUP = 64;

  /** A new leader looks for groups that can go on behind at most so many that have to wait. */
  private static final int MAX_UNKNOWN_GROUPS = 10_000;

  /** No consumer for now: some that are not handed over yet may have messages of the group. */
  private static final Object UNKNOWN = new Object();

  /**
   * No consumer: several have messages of the group, or a transaction holds one, or an earlier one
   * waits for its retry or is on its way there.
   */
  private static final Object NOBODY = new Object();

  private final LongPredicate mayBeUnacked;
  private int pausedGroups;

  /**
   * @param mayBeUnacked whether a consumer may have this message or a later one without the
   *     leader's knowledge, because some frontends are not attached yet
   */
  MessageGroups(
      QueueMessages messages,
      LongPredicate isReady,
      boolean takesTurns,
      LongPredicate mayBeUnacked) {
    super(messages, Column.KEY, isReady, takesTurns);
    this.mayBeUnacked = mayBeUnacked;
  }

  @Override
  Object receiver(Lane group) {
    if (group.id == 0) {
      return IN_ORDER;
    } else if (group.retries != null && group.retries.oldest() < group.next()) {
      return NOBODY;
    } else if (group.consumer != null) {
      return group.consumer;
    } else if (group.unacked > 0) {
      return NOBODY;
    }
    return mayBeUnacked.test(group.next()) ? UNKNOWN : ANY;
  }

  @Override
  boolean hasRoom() {
    return !hasTimesTheBounds(1);
  }

  /** Twice the bound, so that a search begins again only after many messages have returned. */
  @Override
  boolean isCrowded() {
    return hasTimesTheBounds(2);
  }

  private boolean hasTimesTheBounds(int times) {
    long maxFree = MIN_FREE_GROUPS + messages.count() / MESSAGES_PER_FREE_GROUP;
    return listedFor(ANY).size() >= times * maxFree
        || listedFor(UNKNOWN).size() >= times * MAX_UNKNOWN_GROUPS;
  }

  @Override
  int endWaits() {
    return listedFor(UNKNOWN).isEmpty() || awaitsHandover() ? 0 : relist(UNKNOWN);
  }

  /** Whether a message waits because a consumer of an earlier leader may have its group. */
  boolean awaitsHandover() {
    Collection<Lane> unknown = listedFor(UNKNOWN);
    return !unknown.isEmpty() && mayBeUnacked.test(unknown.iterator().next().next());
  }

  @Override
  long first() {
    long first = super.first();
    return first >= 0 && exceedsPausedGroups(first) ? -1 : first;
  }

  // ---- consumers

  @Override
  void onHolderAdded(Lane group, @Nullable Consumer consumer) {
    if (group.id != 0) {
      // Several have messages if a consumer of a lost node comes back.
      boolean isPlain = consumer == null || group.unacked == 1 || isSame(group.consumer, consumer);
      group.consumer = isPlain ? consumer : onlyConsumer(group);
    }
  }

  @Override
  void onHolderRemoved(Lane group) {
    if (group.unacked == 0) {
      group.consumer = null;
    } else if (group.id != 0 && group.consumer == null) {
      group.consumer = onlyConsumer(group);
    }
  }

  /** A link that breaks and returns brings the same consumer as another object. */
  private static boolean isSame(@Nullable Consumer one, Consumer other) {
    return one == other
        || (one != null
            && one.id() == other.id()
            && one.frontend().node() == other.frontend().node());
  }

  /** The consumer that has all unacknowledged messages of a group; null if there is none. */
  private @Nullable Consumer onlyConsumer(Lane group) {
    Consumer only = null;
    for (Taken message : taken.values()) {
      if (message.lane == group) {
        if (message.consumer == null || (only != null && !isSame(only, message.consumer))) {
          return null;
        }
        only = message.consumer;
      }
    }
    return only;
  }

  /** The only consumer that may receive a message; null if any may. */
  @Nullable Consumer consumer(long position) {
    Lane group = find(position);
    return group == null ? null : group.consumer;
  }

  // ---- retries

  /** The delay of a message has begun. Only that of a retry pauses its group. */
  void onDelayBegun(long position) {
    if (!isRetry(position) || !hasGroup(position)) {
      return;
    }
    Lane group = laneOf(position);
    if (group.retries == null) {
      group.retries = new ReadyPositions();
      pausedGroups++;
    }
    group.retries.add(ReadyPositions.entry(0, position));
    list(group);
  }

  /** A message is delayed no longer, whatever has become of it. It is still stored. */
  void onDelayEnded(long position) {
    Lane group = pausedGroups == 0 ? null : find(position);
    if (group != null && group.retries != null) {
      group.retries.remove(ReadyPositions.entry(0, position));
      if (group.retries.count() == 0) {
        group.retries = null;
        pausedGroups--;
      }
      list(group);
    }
  }

  private boolean hasGroup(long position) {
    return messages.value(Column.KEY, position) != 0;
  }

  private boolean isRetry(long position) {
    return messages.value(Column.RETRY_FROM, position) != 0;
  }

  /** Whether the delivery of a message could pause one group too many. */
  private boolean exceedsPausedGroups(long position) {
    return pausedGroups >= MAX_PAUSED_GROUPS && hasGroup(position) && !isRetry(position);
  }
}
