package io.quorate.raftqueue.queue.leader.messages;

import io.quorate.raftqueue.queue.leader.consumers.Consumer;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The queues within a queue, which take turns. The next message is the first of the lane with the
 * highest priority, then with the fewest messages at work, and then of the one that has waited
 * longest. {@link Tenants} and {@link MessageGroups} say who may receive from a lane.
 *
 * <p>Invariant: each ready message before {@code cursor} is in its lane, and each lane with such a
 * message is in {@code receivers}. A lane can also have a message that has gone without notice, or
 * one that the cursor has moved back before. It drops such a message when that is next.
 */
abstract class QueueLanes {

  /** A message that a consumer has, or a transaction. */
  static final class Taken {
    final Lane lane;

    /** Null if the message is on its way to a retry, or if no known consumer has it. */
    @Nullable Consumer consumer;

    boolean isWorking;

    Taken(Lane lane) {
      this.lane = lane;
    }
  }

  /** How many messages or lanes one search passes: other queues of the shard have their turn. */
  static final int MAX_STEPS = 10_000;

  /** Receives from a lane whose next message any consumer may have. */
  static final Object ANY = new Object();

  /** Receives from a lane that goes on after an ack or a short time. */
  static final Object LATER = new Object();

  /** Receives from the one lane that has no turn: it takes the turns of younger messages. */
  static final Object IN_ORDER = new Object();

  final QueueMessages messages;
  final Map<Long, Lane> lanes = new HashMap<>();
  final Map<Long, Taken> taken = new HashMap<>();

  private final Column column;
  private final LongPredicate isReady;
  private final boolean takesTurns;

  /** A key is {@link #ANY}, a consumer, or a reason to wait. Only the first can have no lane. */
  private final Map<Object, TreeSet<Lane>> receivers = new LinkedHashMap<>();

  private long cursor;
  private long turns;
  private int stepsLeft;
  private boolean isIndexing;

  /**
   * @param column names the lane of a message
   * @param takesTurns if false, the lane with the oldest message is next
   */
  QueueLanes(QueueMessages messages, Column column, LongPredicate isReady, boolean takesTurns) {
    this.messages = messages;
    this.column = column;
    this.isReady = isReady;
    this.takesTurns = takesTurns;
    receivers.put(ANY, new TreeSet<>(Lane.ORDER));
  }

  /** Who may receive the next message of a lane that has one. */
  abstract Object receiver(Lane lane);

  /** Whether further messages are sorted into their lanes, each of which takes memory. */
  boolean hasRoom() {
    return true;
  }

  /** Whether a message that is ready again makes no lane. Then {@link #hasRoom} is false too. */
  boolean isCrowded() {
    return false;
  }

  /** Lists lanes again whose wait has ended by itself. Returns how many. */
  abstract int endWaits();

  /** Whether the next lane may go. Otherwise this has listed it under another receiver. */
  boolean confirm(Lane lane) {
    return true;
  }

  final boolean takesTurns() {
    return takesTurns;
  }

  final Lane laneOf(long position) {
    return lanes.computeIfAbsent(messages.value(column, position), id -> new Lane(id, ++turns));
  }

  final @Nullable Lane find(long position) {
    return lanes.get(messages.value(column, position));
  }

  private long entryOf(long position) {
    return ReadyPositions.entry(messages.value(Column.PRIORITY, position), position);
  }

  // ---- ready messages

  /** Sorts further messages into their lanes. Returns false if it has to continue later. */
  final boolean index() {
    stepsLeft = MAX_STEPS;
    isIndexing = !indexWithinSteps();
    return !isIndexing;
  }

  private boolean indexWithinSteps() {
    while (cursor < messages.nextPosition() && hasRoom()) {
      if (stepsLeft-- <= 0) {
        return false;
      }
      long position = messages.firstFrom(cursor);
      cursor = position < 0 ? messages.nextPosition() : position + 1;
      if (position >= 0 && isReady.test(position)) {
        onReady(position);
      }
    }
    return true;
  }

  /** Whether the last search has stopped among messages that are in no lane yet. */
  final boolean isIndexing() {
    return isIndexing && cursor < messages.nextPosition();
  }

  /** Keeps up with the publishers, so that a consumer finds the lanes complete. */
  final void onEnqueued() {
    stepsLeft = 4;
    indexWithinSteps();
  }

  final void onReady(long position) {
    if (position < cursor && isCrowded() && find(position) == null) {
      cursor = position; // the search returns to it when lanes have ended
    } else if (position < cursor) {
      Lane lane = laneOf(position);
      lane.ready.add(entryOf(position));
      list(lane);
    }
  }

  /** A message that is still stored is not ready any more, and no consumer has it. */
  final void onNotReady(long position) {
    Lane lane = find(position);
    if (lane != null) {
      lane.ready.remove(entryOf(position));
      list(lane);
    }
  }

  /** Returns in about how many turns a new message of a lane is delivered. */
  final long turnsUntil(long id, long proposedOfLane, int proposedLanes) {
    if (cursor < messages.nextPosition()) {
      return Long.MAX_VALUE;
    }
    Lane lane = lanes.get(id);
    long ahead = proposedOfLane + (lane == null ? 0 : lane.ready.count());
    return (ahead + 1) * Math.max(1, Math.max(lanes.size(), proposedLanes));
  }

  // ---- unacknowledged messages

  /** A lane has had its turn. */
  void onDelivered(long position, Consumer consumer, boolean isWorking) {
    Lane lane = laneOf(position);
    endTurn(lane);
    onTaken(position, consumer, isWorking);
    Lane waiting = takesTurns && lane.receiver == IN_ORDER ? nextInTurn() : null;
    if (waiting != null && lane.ready.first() < waiting.ready.first()) {
      endTurn(waiting); // or the lanes with older messages would wait behind it
      list(waiting);
    }
  }

  private void endTurn(Lane lane) {
    unlist(lane);
    lane.turn = ++turns;
  }

  /** A consumer or a transaction has a message, which another one may have had before. */
  final void onTaken(long position, @Nullable Consumer consumer, boolean isWorking) {
    Taken message = taken.get(position);
    if (message == null) {
      message = new Taken(laneOf(position));
      taken.put(position, message);
      message.lane.unacked++;
    }
    message.consumer = consumer;
    setWorking(message, isWorking);
    message.lane.ready.remove(entryOf(position));
    onHolderAdded(message.lane, consumer);
    list(message.lane);
  }

  /**
   * A transaction holds a message. Its consumer keeps the group, if this leader knows it. But
   * nobody receives the group during a requeue, which its client may already have committed.
   */
  final void onHeld(long position, boolean isRemoval) {
    Taken known = isRemoval ? taken.get(position) : null;
    onTaken(position, known == null ? null : known.consumer, false);
  }

  /**
   * A consumer has answered. Until the log has that, the message counts towards caps, but not as
   * work: the time of an entry would else count against the lanes with short jobs.
   */
  final void onAnswered(long position) {
    Taken message = taken.get(position);
    if (message != null) {
      setWorking(message, false);
      list(message.lane);
    }
  }

  /** A message was acked, requeued or removed. */
  final void onReleased(long position) {
    Taken message = taken.remove(position);
    if (message != null) {
      setWorking(message, false);
      message.lane.unacked--;
      onHolderRemoved(message.lane);
      list(message.lane);
    }
  }

  private static void setWorking(Taken message, boolean isWorking) {
    message.lane.working += Boolean.compare(isWorking, message.isWorking);
    message.isWorking = isWorking;
  }

  void onHolderAdded(Lane lane, @Nullable Consumer consumer) {}

  void onHolderRemoved(Lane lane) {}

  /** A lane has no ready message. */
  void onEmpty(Lane lane) {}

  // ---- the order of the lanes

  /** Updates the place of a lane after a change, and forgets it if it has nothing left. */
  final void list(Lane lane) {
    if (lane.ready.count() == 0) {
      unlist(lane);
      onEmpty(lane);
      if (lane.isUnused()) {
        lanes.remove(lane.id);
      }
      return;
    }
    Object receiver = receiver(lane);
    int rank = ReadyPositions.rank(lane.ready.first());
    int load = takesTurns ? lane.working : 0;
    long turn = takesTurns ? lane.turn : lane.next();
    if (receiver != lane.receiver || rank != lane.rank || load != lane.load || turn != lane.turn) {
      unlist(lane);
      lane.receiver = receiver;
      lane.rank = rank;
      lane.load = load;
      lane.turn = turn;
      receivers.computeIfAbsent(receiver, none -> new TreeSet<>(Lane.ORDER)).add(lane);
    }
  }

  private void unlist(Lane lane) {
    TreeSet<Lane> listed = lane.receiver == null ? null : receivers.get(lane.receiver);
    if (listed != null && listed.remove(lane) && listed.isEmpty() && lane.receiver != ANY) {
      receivers.remove(lane.receiver);
    }
    lane.receiver = null;
  }

  final Collection<Lane> listedFor(Object receiver) {
    TreeSet<Lane> listed = receivers.get(receiver);
    return listed == null ? List.of() : listed;
  }

  /** Lists all lanes of a receiver again, and returns their number. */
  final int relist(Object receiver) {
    List<Lane> listed = List.copyOf(listedFor(receiver));
    listed.forEach(this::list);
    return listed.size();
  }

  /** As {@link MessageView#next}. */
  long first() {
    stepsLeft = MAX_STEPS;
    while (stepsLeft-- > 0) {
      int ended = endWaits();
      stepsLeft -= ended;
      isIndexing = !indexWithinSteps();
      if (isIndexing) {
        break; // a message that is in no lane yet may come first
      }
      Lane next = nextLane();
      if (next == null) {
        if (ended == 0) {
          return -1;
        }
      } else if (next.next() >= cursor || !isReady.test(next.next())) {
        next.ready.remove(next.ready.first());
        list(next);
      } else if (confirm(next)) {
        return next.next();
      }
    }
    return MessageView.SEARCHING;
  }

  private @Nullable Lane nextLane() {
    Lane next = nextInTurn();
    TreeSet<Lane> inOrder = receivers.get(IN_ORDER);
    return inOrder != null && (next == null || inOrder.first().ready.first() < next.ready.first())
        ? inOrder.first()
        : next;
  }

  private @Nullable Lane nextInTurn() {
    Lane next = null;
    for (Map.Entry<Object, TreeSet<Lane>> entry : receivers.entrySet()) {
      if (!entry.getValue().isEmpty() && mayReceive(entry.getKey())) {
        Lane first = entry.getValue().first();
        next = next == null || Lane.ORDER.compare(first, next) < 0 ? first : next;
      }
    }
    return next;
  }

  private static boolean mayReceive(Object receiver) {
    return receiver == ANY || (receiver instanceof Consumer consumer && consumer.canReceive());
  }

  /**
   * Guesses the next messages, also of the lanes that only wait for a consumer or a cap. All
   * consumers are taken to be equally fast, so a round of one with few lanes is short. But free
   * lanes come first, and make every round longer. A lane without a turn gets half of the guess.
   */
  final LongSupplier upcoming() {
    LaneGuess guess = new LaneGuess(takesTurns);
    double consumers = Math.max(1, receivers.size() - 1 - listedFor(IN_ORDER).size());
    double shortest = listedFor(ANY).size() / consumers;
    receivers.forEach(
        (receiver, listed) -> {
          if (receiver instanceof Consumer) {
            guess.add(listed, Math.max(shortest, listed.size()));
          } else if (receiver == ANY || receiver == LATER) {
            guess.add(listed, lanes.size() / consumers);
          } else if (receiver == IN_ORDER) {
            guess.add(listed, 1 / consumers);
          }
        });
    return guess;
  }
}
