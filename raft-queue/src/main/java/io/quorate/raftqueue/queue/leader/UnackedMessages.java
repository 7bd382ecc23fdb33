package io.quorate.raftqueue.queue.leader;

import io.quorate.log.v1.DeliveredMessages;
import io.quorate.raftqueue.api.MessageSize;
import io.quorate.raftqueue.queue.storage.QueuedMessage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The unacknowledged messages of one queue, by position. */
final class UnackedMessages {

  /**
   * An unacknowledged message.
   *
   * @param fromHandover whether the consumer had it before its frontend attached to this leader
   * @param autoAcked with auto-ack, the message: it is sent when its ack is applied
   * @param get the get that it answers, else null
   * @param sinceNanos when it was delivered or handed over
   * @param bytes of body and properties
   */
  record Unacked(
      Consumer consumer,
      boolean fromHandover,
      @Nullable QueuedMessage autoAcked,
      @Nullable PendingGet get,
      long sinceNanos,
      long bytes) {

    /** A message with auto-ack has room on the link of its consumer while it is listed here. */
    private void reserve(int sign) {
      if (autoAcked != null) {
        consumer.frontend().reservedBytes += sign * MessageSize.inFlight(autoAcked.message());
      }
    }
  }

  /** A {@code basic.get} that waits for its reply. */
  record PendingGet(FrontendSession frontend, long requestId, long consumer, boolean autoAck) {}

  private final Map<Long, Unacked> messages = new HashMap<>();

  /** Positions whose requeue is in the log and not applied. */
  private final Set<Long> requeuing = new HashSet<>();

  /** Those of {@link #requeuing} that were to be requeued once more. */
  private final Set<Long> requeuedAgain = new HashSet<>();

  /** See {@link #isGivenBack}. */
  private Set<Long> givenBack = Set.of();

  /** The messages whose ack is in the log and not applied, or held, in a queue that has keys. */
  private Set<Long> acking = Set.of();

  /** Ready messages whose removal is in the log and not applied: their bytes by position. */
  private final Map<Long, Long> leaving = new HashMap<>();

  /** Messages that a transaction of another shard holds; they are in {@link #leaving} too. */
  private final Set<Long> held = new HashSet<>();

  private long bytes;

  private final LongConsumer onReleased;

  /**
   * @param onReleased receives the position of a message that no consumer has any more, and no
   *     transaction
   */
  UnackedMessages(LongConsumer onReleased) {
    this.onReleased = onReleased;
  }

  int count() {
    return messages.size() + held.size();
  }

  /** Whether a message is not ready: it is with a consumer, or about to be removed. */
  boolean has(long position) {
    return messages.containsKey(position) || (!leaving.isEmpty() && leaving.containsKey(position));
  }

  /** A ready message is going to be dropped. */
  void leave(long position, long messageBytes) {
    if (leaving.put(position, messageBytes) == null) {
      bytes += messageBytes;
    }
  }

  /** A transaction of another shard takes a message from its consumer. */
  void hold(long position, long messageBytes) {
    take(position);
    leave(position, messageBytes);
    held.add(position);
  }

  /** Whether the removal of a message is in the log, or a transaction holds it. */
  boolean isLeaving(long position) {
    return leaving.containsKey(position);
  }

  boolean isHeld(long position) {
    return !held.isEmpty() && held.contains(position);
  }

  /** Bytes of bodies and properties of the messages that are not ready. */
  long bytes() {
    return bytes;
  }

  /** How many messages of the queue are not ready. */
  int notReady() {
    return messages.size() + leaving.size();
  }

  /** The positions of the messages that are not ready. */
  Stream<Long> allPositions() {
    return Stream.concat(messages.keySet().stream(), leaving.keySet().stream());
  }

  @Nullable Unacked get(long position) {
    return messages.get(position);
  }

  /** The positions of the messages that a consumer has, or a transaction of another shard. */
  Stream<Long> positions() {
    return Stream.concat(messages.keySet().stream(), held.stream());
  }

  Collection<Unacked> all() {
    return messages.values();
  }

  void forEach(BiConsumer<Long, Unacked> action) {
    messages.forEach(action);
  }

  void add(long position, Unacked message) {
    Unacked before = messages.put(position, message);
    if (before != null) {
      before.consumer().onReleased();
      bytes -= before.bytes();
      before.reserve(-1);
    }
    bytes += message.bytes();
    message.reserve(1);
    message.consumer().frontend().unackedLimit.onAdded();
    if (message.consumer().unacked++ == 0) {
      message.consumer().idleSinceNanos = message.sinceNanos();
    }
  }

  /** The message was acked, requeued or purged. */
  @Nullable Unacked remove(long position) {
    forgetGivenBack(position);
    boolean wasHeld = held.remove(position);
    Unacked removed = take(position);
    if (removed != null || wasHeld) {
      onReleased.accept(position);
    }
    return removed;
  }

  /** The queue is deleted. */
  void clear() {
    List.copyOf(messages.keySet()).forEach(this::take);
  }

  private @Nullable Unacked take(long position) {
    forgetAcking(position);
    if (!requeuing.isEmpty()) {
      requeuing.remove(position);
      requeuedAgain.remove(position);
    }
    if (!leaving.isEmpty()) {
      Long left = leaving.remove(position);
      bytes -= left == null ? 0 : left;
    }
    Unacked removed = messages.remove(position);
    if (removed != null) {
      removed.consumer().onReleased();
      bytes -= removed.bytes();
      removed.reserve(-1);
    }
    return removed;
  }

  /** True the first time, until the message is removed: so it is not requeued twice. */
  boolean beginRequeue(long position) {
    boolean begins = requeuing.add(position);
    if (!begins) {
      requeuedAgain.add(position);
    }
    return begins;
  }

  /**
   * What released a message had no effect. Returns whether it was to be requeued meanwhile, which
   * {@link #beginRequeue} had refused.
   */
  boolean endRequeue(long position) {
    forgetAcking(position);
    requeuing.remove(position);
    forgetGivenBack(position);
    return requeuedAgain.remove(position);
  }

  /** The consumer of a message has asked for a requeue that counts. A bridge is no client. */
  void onGivenBack(long position) {
    Unacked message = messages.get(position);
    if (message != null && !message.consumer().isBridge()) {
      if (givenBack.isEmpty()) {
        givenBack = new HashSet<>(); // most queues never need one
      }
      givenBack.add(position);
    }
  }

  /** Whether a client has asked this leader for a requeue that is not applied yet. */
  boolean isGivenBack(long position) {
    return !givenBack.isEmpty() && givenBack.contains(position);
  }

  int givenBackCount() {
    return givenBack.size();
  }

  private void forgetGivenBack(long position) {
    if (!givenBack.isEmpty()) {
      givenBack.remove(position);
    }
  }

  void onAcking(List<Long> positions) {
    if (acking.isEmpty()) {
      acking = new HashSet<>(); // most queues never need one
    }
    acking.addAll(positions);
  }

  /** Whether an ack may be in the log and not applied. Known only in a queue that has keys. */
  boolean mayBeAcked(long position) {
    Unacked message = messages.get(position);
    return acking.contains(position) || message == null || message.autoAcked() != null;
  }

  /** Whether another shard may have committed the ack. Known only in a queue that has keys. */
  boolean isAckHeld(long position) {
    return isHeld(position) && acking.contains(position);
  }

  private void forgetAcking(long position) {
    if (!acking.isEmpty()) {
      acking.remove(position);
    }
  }

  boolean anyRequeuing() {
    return !requeuing.isEmpty();
  }

  /** Whether the consumer of an ack or a requeue has a message, from the delivery that is meant. */
  private boolean has(
      FrontendSession frontend,
      DeliveredMessages released,
      Predicate<Unacked> meant,
      long position) {
    Unacked message = messages.get(position);
    return message != null
        && message.consumer().frontend() == frontend
        && message.consumer().id() == released.getConsumer()
        && meant.test(message);
  }

  /**
   * The positions of an ack or a requeue that its consumer has. A message that was taken from it,
   * since its node was away, may be with another consumer when the operation is applied.
   *
   * @param meant whether the operation can be about this delivery of a message
   */
  List<Long> decideRelease(
      FrontendSession frontend,
      DeliveredMessages released,
      Predicate<Unacked> meant,
      boolean requeue) {
    return released.getPositionsList().stream()
        .filter(
            position ->
                has(frontend, released, meant, position)
                    && (requeue ? beginRequeue(position) : !isRequeuing(position)))
        .toList();
  }

  /** Whether a consumer has all messages that a transaction acks or requeues, each once. */
  boolean hasAll(FrontendSession frontend, DeliveredMessages released, Predicate<Unacked> meant) {
    Set<Long> positions = new HashSet<>();
    return released.getPositionsList().stream()
        .allMatch(
            position ->
                has(frontend, released, meant, position)
                    && !isRequeuing(position)
                    && positions.add(position));
  }

  boolean isRequeuing(long position) {
    return !requeuing.isEmpty() && requeuing.contains(position);
  }

  /** Whether a message waits for its ack before it is sent to a consumer with auto-ack. */
  boolean anyAutoAcked(Consumer consumer) {
    return consumer.autoAck()
        && messages.values().stream().anyMatch(message -> message.consumer() == consumer);
  }

  /** For each consumer with messages, when it got the oldest of them. */
  Map<Consumer, Long> oldestNanos() {
    Map<Consumer, Long> oldest = new HashMap<>();
    messages
        .values()
        .forEach(
            message ->
                oldest.merge(
                    message.consumer(),
                    message.sinceNanos(),
                    (a, b) -> a - b < 0 ? a : b)); // the clock can overflow
    return oldest;
  }

  /** Positions of the messages that some consumers have, in order. */
  List<Long> positionsOf(Predicate<Consumer> consumers) {
    List<Long> positions = new ArrayList<>();
    messages.forEach(
        (position, message) -> {
          if (message.autoAcked() == null && consumers.test(message.consumer())) {
            positions.add(position);
          }
        });
    positions.sort(null);
    return positions;
  }

  int heldCount() {
    return held.size();
  }
}
