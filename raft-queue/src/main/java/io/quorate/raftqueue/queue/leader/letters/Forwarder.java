package io.quorate.raftqueue.queue.leader.letters;

import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.DeliveredMessages.Cause;
import io.quorate.log.v1.Operation;
import io.quorate.raftqueue.queue.DeadLetter;
import io.quorate.raftqueue.queue.DeadLetter.Fate;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.messages.DueMessages;
import io.quorate.raftqueue.queue.leader.turns.ScheduledQueue;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.queue.storage.QueuedMessage;
import io.quorate.raftqueue.queue.storage.ReadOrder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the letters of a queue in the order of their numbers: its {@link DeadLetters}, or the
 * operations in an {@link OutboxLeader}. A new leader begins with all that are still there: those
 * that an earlier one had forwarded have no effect at their targets.
 *
 * <p>A letter that its target does not take is tried again, in turn with the others. When one that
 * no queue wants holds back too many later ones, it is parked: see {@link ParkedLetters}.
 */
public abstract class Forwarder implements ReadOrder {

  private enum State {
    WAITING,
    /** Its targets have not answered. */
    SENT,
    /** Its targets have answered, and its removal is in the log. */
    SETTLED,
    /** It waits for its next attempt. */
    FAILED,
    /** Its parking is in the log. */
    PARKING,
    /** It is not listed, or no longer. */
    UNLISTED
  }

  private static final class Letter {
    /** The value of its column: number and reason. */
    final long key;

    final long position;

    /** Of body and properties. */
    final long bytes;

    /** When it was dropped, or when this leader began. */
    final long sinceNanos;

    final boolean wasParked;
    State state = State.UNLISTED;
    long sentNanos;

    /** Whether no queue has wanted it at its last attempt. */
    boolean isUnwanted;

    Letter(QueueMessages messages, long position, long sinceNanos, boolean wasParked) {
      this.key = messages.value(Column.DEAD_LETTER, position);
      this.position = position;
      this.bytes = messages.payload(position);
      this.sinceNanos = sinceNanos;
      this.wasParked = wasParked;
    }

    boolean isInFlight() {
      return state == State.SENT || state == State.SETTLED;
    }
  }

  private record Awaited(long number, Runnable task) {}

  /** Maximum bytes of a queue's letters in flight; a larger one goes alone. */
  private static final long MAX_BYTES_IN_FLIGHT = 1 << 20;

  /** A letter in flight counts so many bytes more, so that the number of small ones is bounded. */
  private static final long OVERHEAD_BYTES = 256;

  /** So many failed letters are tried again in a second, and so many parked ones. */
  private static final int MAX_RETRIES = 256;

  /** About so many letters are listed ahead of those that were sent; the queue has the others. */
  private static final int MAX_WAITING = 1_024;

  /** Pause before letters are forwarded again that no queue has taken. */
  private static final long RETRY_MS = 1_000;

  final ScheduledQueue queue;
  final LeaderContext context;
  private final ParkedLetters parked;

  /** Those with the lowest numbers that are not parked, by their keys. */
  private final TreeMap<Long, Letter> listed = new TreeMap<>();

  /** Finds the letters that are not listed yet. Their numbers take the place of times. */
  private final DueMessages later = new DueMessages(Column.DEAD_LETTER);

  // Indexes of the listed ones, which only the method change keeps.
  private final Map<Long, Letter> byPosition = new HashMap<>();
  private final TreeMap<Long, Letter> waiting = new TreeMap<>();
  private final TreeMap<Long, Letter> failed = new TreeMap<>();

  /** False only if no listed letter is unwanted. */
  private boolean mayHaveUnwanted;

  private long bytesInFlight;

  private long lastRetried;
  private boolean retryScheduled;

  /**
   * The bytes that retries may still send in this second. A target writes a letter to its log even
   * if it refuses it. A letter that leaves adds its bytes, so retries go on while they succeed.
   */
  private long retryBytes = MAX_BYTES_IN_FLIGHT;

  /** Whether the next parked ones have their turn. */
  private boolean isResumeDue;

  /** Whether a parked letter has got a new number since there were no letters. */
  private boolean mayHaveResumed;

  /** All letters in the queue, and their bytes. */
  private long count;

  private long bytes;
  private boolean loading;

  /** By number, since each waits for all letters of its time. */
  private final ArrayDeque<Awaited> awaited = new ArrayDeque<>(1);

  Forwarder(ScheduledQueue queue) {
    this.queue = queue;
    this.context = queue.context;
    this.parked = new ParkedLetters(queue.id(), context);
  }

  /**
   * Whether another letter may be sent now. If not, the queue is touched when it may.
   *
   * @param anyFailed whether an earlier letter waits for its next attempt
   */
  abstract boolean maySend(boolean anyFailed);

  /** How many times the usual bytes may be in flight. */
  int windows() {
    return 1;
  }

  /** The bytes in flight have changed by so many. */
  void onInFlight(long change) {}

  /** Whether a letter must not be sent, since an operator is taking it. */
  boolean isWithdrawn(long position) {
    return false;
  }

  /** Since how long a letter is with its targets; -1 if it is not. */
  public long nanosInFlight(long position) {
    Letter letter = byPosition.get(position);
    return letter == null || !letter.isInFlight() ? -1 : context.nanoTime() - letter.sentNanos;
  }

  /** Letters in the queue. */
  public long count() {
    return count;
  }

  /** Bytes of the bodies of all letters. */
  public long bytes() {
    return bytes;
  }

  /** Since when the first one has waited at this leader; now if there is none. */
  public long oldestNanos() {
    return listed.isEmpty() ? context.nanoTime() : listed.firstEntry().getValue().sinceNanos;
  }

  /** Whether a letter has waited for so long, or is parked because no queue wants it. */
  public boolean isHeldUpFor(long nanos) {
    return parked.count() > 0 || context.nanoTime() - oldestNanos() >= nanos;
  }

  /** Counts the letters again, and lists the first ones; at the beginning and after a purge. */
  public void list(QueueMessages messages) {
    count = 0;
    bytes = 0;
    parked.add(-parked.count());
    List.copyOf(byPosition.keySet()).stream().filter(at -> !messages.has(at)).forEach(this::unlist);
    for (long chunk : messages.chunksWith(Column.DEAD_LETTER)) {
      messages.forEachValue(
          chunk,
          Column.DEAD_LETTER,
          (position, key) -> {
            count++;
            bytes += messages.bodySize(position);
            if (DeadLetter.isParked(key)) {
              parked.add(1);
            }
          });
    }
    later.addAll(messages);
    listMore(messages);
  }

  /** Lists the letters with the next numbers, unless a listed one waits. */
  private void listMore(QueueMessages messages) {
    while (waiting.isEmpty() && unlisted() > 0 && later.next() != Long.MAX_VALUE) {
      long upTo = DeadLetter.advance(later.next(), MAX_WAITING);
      for (long position :
          later.take(messages, upTo, at -> !byPosition.containsKey(at), Integer.MAX_VALUE)) {
        if (!DeadLetter.isParked(messages.value(Column.DEAD_LETTER, position))) {
          listOne(messages, position, false);
        }
      }
    }
  }

  private Map.@Nullable Entry<Long, Letter> firstWaiting(QueueMessages messages) {
    listMore(messages);
    return waiting.firstEntry();
  }

  /** Letters that are neither parked nor listed. */
  private long unlisted() {
    return count - parked.count() - listed.size();
  }

  public void add(QueueMessages messages, long position) {
    mayHaveResumed &= count > 0;
    listLast(messages, position, false);
    count++;
    bytes += messages.bodySize(position);
  }

  /** Lists the letter with the highest number, if all before it are listed. */
  private void listLast(QueueMessages messages, long position, boolean wasParked) {
    if (unlisted() == 0 && waiting.size() < MAX_WAITING) {
      listOne(messages, position, wasParked);
    } else {
      later.addMessage(messages, position);
    }
  }

  private void listOne(QueueMessages messages, long position, boolean wasParked) {
    change(new Letter(messages, position, context.burstNanos(), wasParked), State.WAITING);
  }

  /** Keeps the indexes through a transition. */
  private void change(Letter letter, State next) {
    index(letter, false);
    letter.state = next;
    index(letter, true);
  }

  private void index(Letter letter, boolean isEntering) {
    switch (letter.state) {
      case WAITING -> index(waiting, letter.key, letter, isEntering);
      case FAILED -> index(failed, letter.key, letter, isEntering);
      case UNLISTED -> {
        index(listed, letter.key, letter, !isEntering);
        index(byPosition, letter.position, letter, !isEntering);
      }
      case SENT, SETTLED ->
          setBytesInFlight(bytesInFlight + (isEntering ? 1 : -1) * (letter.bytes + OVERHEAD_BYTES));
      case PARKING -> {}
    }
  }

  private static void index(Map<Long, Letter> map, long key, Letter letter, boolean isAdded) {
    if (isAdded) {
      map.put(key, letter);
    } else {
      map.remove(key);
    }
  }

  /** A letter is about to be removed. */
  void onLeaving(QueueMessages messages, long position) {
    count--;
    bytes -= messages.bodySize(position);
    if (DeadLetter.isParked(messages.value(Column.DEAD_LETTER, position))) {
      parked.add(-1);
    }
    unlist(position);
    runAwaited();
  }

  public void onParked(QueueMessages messages, long position, boolean isParked) {
    if (isParked) {
      unlist(position);
      parked.add(1);
    } else {
      mayHaveResumed = true;
      listLast(messages, position, true);
      parked.add(-1);
      queue.touch();
    }
  }

  private void unlist(long position) {
    Letter letter = byPosition.get(position);
    if (letter != null) {
      change(letter, State.UNLISTED);
    }
    queue.touch();
  }

  private void setBytesInFlight(long now) {
    onInFlight(now - bytesInFlight);
    bytesInFlight = now;
  }

  /** The queue is deleted. */
  public void clear() {
    setBytesInFlight(0);
  }

  /** Whether no letter is about to leave the queue. */
  public boolean isIdle() {
    return waiting.isEmpty() && bytesInFlight == 0 && unlisted() == 0;
  }

  /**
   * Forwards what is waiting, as far as the limits and the disk allow.
   *
   * @param sender tells the fate of a letter later, on the leader's thread
   */
  void forward(QueueMessages messages, BiConsumer<DeadLetter, Consumer<Fate>> sender) {
    listMore(messages);
    rotateParked(messages);
    int windows = waiting.isEmpty() ? 1 : windows();
    Map.Entry<Long, Letter> next;
    while (!loading
        && bytesInFlight < windows * MAX_BYTES_IN_FLIGHT
        && (next = firstWaiting(messages)) != null
        && maySend(!failed.isEmpty())) {
      if (DeadLetter.distance(listed.firstKey(), next.getKey()) >= context.bounds().letterSpan()) {
        parkUnwanted();
        return;
      }
      long key = next.getKey();
      Letter letter = next.getValue();
      if (isWithdrawn(letter.position)) {
        keep(letter);
        continue;
      }
      QueuedMessage message = messages.get(letter.position);
      if (message == null) {
        loading = true;
        queue.load(messages, letter.position, this, () -> loading = false);
        return;
      }
      letter.isUnwanted = false;
      letter.sentNanos = context.burstNanos();
      change(letter, State.SENT);
      context.state().store().onTaken(messages, letter.position, this);
      QueueState state = Objects.requireNonNull(queue.state());
      DeadLetter forwarded =
          new DeadLetter(
              queue.id(),
              DeadLetter.number(key),
              DeadLetter.number(listed.firstKey()),
              state.letterReason(letter.position),
              state.withFeedback(letter.position, message.message()),
              state.routeOfLetter(letter.position),
              messages.value(Column.BY_NEW_LIMIT, letter.position) != 0);
      sender.accept(forwarded, fate -> onForwarded(key, fate));
    }
  }

  @Override
  public LongSupplier upcoming(QueueMessages messages) {
    Iterator<Letter> letters = waiting.values().iterator();
    return () -> letters.hasNext() ? letters.next().position : -1;
  }

  /** Parked dead letters take the place of those that have just been tried. */
  private void rotateParked(QueueMessages messages) {
    if (parked.count() > 0) {
      scheduleRetry();
      if (isResumeDue && waiting.size() < MAX_RETRIES && unlisted() == 0) {
        isResumeDue = false;
        parkUnwanted();
        parked.resume(messages, MAX_RETRIES, MAX_BYTES_IN_FLIGHT);
      }
    }
  }

  private void parkUnwanted() {
    if (!mayHaveUnwanted) {
      return;
    }
    mayHaveUnwanted = false;
    List<Long> positions = new ArrayList<>();
    for (Letter letter : listed.values()) {
      if (letter.isUnwanted) {
        letter.isUnwanted = false;
        change(letter, State.PARKING);
        positions.add(letter.position);
      }
    }
    if (!positions.isEmpty()) {
      parked.park(positions);
    }
  }

  /** Runs a task when their targets have all letters up to a number. */
  public void whenForwarded(long number, Runnable task) {
    awaited.add(new Awaited(number, task));
    runAwaited();
  }

  /** Runs the tasks of {@link #whenForwarded} although their letters are still here. */
  void endWaits() {
    while (!awaited.isEmpty()) {
      awaited.remove().task().run();
    }
  }

  private void runAwaited() {
    Awaited next;
    while ((next = awaited.peek()) != null && isForwarded(next.number())) {
      awaited.remove();
      next.task().run();
    }
  }

  /** A letter that was parked comes back under a higher number, so then no letter may be left. */
  public boolean hasForwardedAllUpTo(long number) {
    return mayHaveResumed || parked.count() > 0 ? count == 0 : isForwarded(number);
  }

  private boolean isForwarded(long number) {
    for (Letter letter : listed.values()) {
      if (DeadLetter.number(letter.key) > number) {
        return true;
      }
      if (letter.state != State.SETTLED) {
        return false;
      }
    }
    return unlisted() == 0;
  }

  private void onForwarded(long key, Fate fate) {
    Letter letter = listed.get(key);
    if (queue.isDeleted() || letter == null) {
      return; // deleted or purged, or the leadership has ended
    }
    switch (fate) {
      case TAKEN -> settle(letter, Cause.FORWARDED);
      case CYCLE -> settle(letter, Cause.CYCLE);
      case UNROUTABLE -> settle(letter, Cause.UNROUTABLE);
      case REFUSED -> settle(letter, Cause.REFUSED);
      case UNWANTED -> {
        letter.isUnwanted = true;
        mayHaveUnwanted = true;
        keep(letter);
      }
      case UNSETTLED -> keep(letter);
    }
  }

  private void settle(Letter letter, Cause cause) {
    letter.state = State.SETTLED; // it stays in flight
    runAwaited();
    if (cause != Cause.FORWARDED) {
      queue.recorded().recordLabel();
    }
    context.append(
        Operation.newBuilder()
            .setAck(
                DeliveredMessages.newBuilder()
                    .setQueueId(queue.id())
                    .addPositions(letter.position)
                    .setCause(cause)));
    // What has failed may succeed now.
    retryBytes = Math.min(MAX_BYTES_IN_FLIGHT, retryBytes + letter.bytes);
    retry(1);
    isResumeDue |= letter.wasParked;
  }

  private void keep(Letter letter) {
    change(letter, State.FAILED);
    queue.touch();
    scheduleRetry();
  }

  private void scheduleRetry() {
    if (!retryScheduled) {
      retryScheduled = true;
      queue.scheduler.schedule(
          queue,
          () -> {
            retryScheduled = false;
            if (!isBusyRetrying()) {
              retryBytes = MAX_BYTES_IN_FLIGHT;
              retry(MAX_RETRIES);
            }
            if (parked.count() > 0) {
              isResumeDue = true;
              queue.touch();
            }
            if (!failed.isEmpty() && !queue.isDeleted()) {
              scheduleRetry();
            }
          },
          RETRY_MS);
    }
  }

  /** Retries have the lowest numbers, so without a pause they would keep out all later letters. */
  private boolean isBusyRetrying() {
    Letter retried = listed.get(lastRetried);
    return (loading || bytesInFlight >= MAX_BYTES_IN_FLIGHT)
        && retried != null
        && (retried.state == State.WAITING || retried.isInFlight());
  }

  /** Some of the failed ones are waiting again, each in turn. */
  private void retry(int max) {
    for (int i = 0; i < max && retryBytes > 0 && !failed.isEmpty(); i++) {
      Map.Entry<Long, Letter> higher = failed.higherEntry(lastRetried);
      Map.Entry<Long, Letter> next = higher == null ? failed.firstEntry() : higher;
      lastRetried = next.getKey();
      retryBytes -= next.getValue().bytes;
      change(next.getValue(), State.WAITING);
      queue.touch();
    }
  }
}
