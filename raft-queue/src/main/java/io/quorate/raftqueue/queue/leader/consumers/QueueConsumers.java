package io.quorate.raftqueue.queue.leader.consumers;

import io.quorate.link.v1.SlotGrant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The consumers of one queue, and which of them receives the next message. */
public final class QueueConsumers {

  private static final Comparator<Consumer> ORDER =
      Comparator.comparingLong(Consumer::priority).reversed().thenComparingLong(one -> one.rank);

  /** In their {@link #ORDER}. */
  private final List<Consumer> consumers = new ArrayList<>();

  /** Where the search for the next consumer begins. */
  private int turn;

  /** Without it, each new consumer would cost a search through all others. */
  private boolean hadExclusive;

  /** False if a search has found no credit, and none was granted since. */
  private boolean mayHaveCredit;

  /** Where the last search has found a consumer that can receive. */
  private int lastFound;

  private long ranks;

  /** Null until a consumer shares its prefetch. */
  private @Nullable QueueSlots slots;

  private boolean anyYields;

  public void add(Consumer consumer) {
    insert(consumer, ++ranks);
    hadExclusive |= consumer.isExclusive();
    mayHaveCredit |= consumer.credit > 0;
    sharePrefetch(consumer, consumer.sharedPrefetch());
  }

  /** Lets each delivery to a consumer need a slot, unless the size is 0. */
  public void sharePrefetch(Consumer consumer, int size) {
    if (size == 0 || !consumer.isActive()) {
      return;
    }
    Slots own = consumer.slots;
    if (own == null) {
      own = new Slots();
      consumer.slots = own;
      slots = slots == null ? new QueueSlots() : slots;
      slots.add(consumer, own);
    }
    own.size = size;
  }

  public void onGrant(Consumer consumer, SlotGrant grant, long nowNanos) {
    if (slots != null) {
      slots.onGrant(consumer, grant, nowNanos);
    }
  }

  /** Null if no consumer has shared its prefetch. */
  public @Nullable QueueSlots slots() {
    return slots;
  }

  /**
   * Lets the consumers of drained nodes yield while another node has one, even a busy one.
   *
   * @param anyNodeDrained false spares the search
   */
  public void followDrains(boolean anyNodeDrained) {
    if (!anyNodeDrained && !anyYields) {
      return;
    }
    anyYields =
        anyNodeDrained
            && consumers.stream()
                .anyMatch(one -> one.isActive() && one.isWorking && !one.frontend().isDrained);
    consumers.forEach(one -> one.yields = anyYields && one.frontend().isDrained);
  }

  /** How many get no messages because their nodes are drained. */
  public int countYielding() {
    return anyYields
        ? (int) consumers.stream().filter(one -> one.yields && one.isActive()).count()
        : 0;
  }

  private void insert(Consumer consumer, long rank) {
    consumer.rank = rank;
    consumers.add(-Collections.binarySearch(consumers, consumer, ORDER) - 1, consumer);
  }

  /** Negative if it is not among them. */
  private int indexOf(Consumer consumer) {
    int index = Collections.binarySearch(consumers, consumer, ORDER);
    return index >= 0 && consumers.get(index) == consumer ? index : -1;
  }

  /** Before the others of its priority. */
  public void putFirst(Consumer consumer) {
    int index = indexOf(consumer);
    if (index >= 0) {
      consumers.remove(index);
      ranks++;
      insert(consumer, -ranks);
    }
  }

  public void remove(Consumer consumer) {
    int index = indexOf(consumer);
    if (index >= 0) {
      consumers.remove(index);
    }
    if (slots != null) {
      slots.remove(consumer);
    }
  }

  public void addCredit(Consumer consumer, long credit) {
    consumer.credit += credit;
    consumer.isWorking |= credit > 0;
    mayHaveCredit = true;
  }

  /** A delivery uses the consumer's credit, and its slot if it needs one. */
  public void onDelivered(Consumer consumer) {
    consumer.credit--;
    if (slots != null) {
      slots.onDelivered(consumer);
    }
  }

  /** A new set, which the caller may change. */
  public Set<Consumer> allActive() {
    return consumers.stream()
        .filter(Consumer::isActive)
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  public boolean isEmpty() {
    return consumers.isEmpty();
  }

  public int count() {
    int count = 0;
    for (Consumer consumer : consumers) { // the sums of a shard ask each of its queues
      count += consumer.isActive() ? 1 : 0;
    }
    return count;
  }

  public boolean anyActive() {
    return consumers.stream().anyMatch(Consumer::isActive);
  }

  public boolean anyConnected() {
    return consumers.stream().anyMatch(c -> c.isActive() && c.frontend().connected);
  }

  public boolean anyExclusive() {
    return hadExclusive && consumers.stream().anyMatch(c -> c.isActive() && c.isExclusive());
  }

  /** Whether a consumer of another node and this one exclude each other. */
  public boolean exclude(Consumer newcomer) {
    return (hadExclusive || newcomer.isExclusive())
        && consumers.stream()
            .anyMatch(
                c ->
                    c.isActive()
                        && c.frontend().node() != newcomer.frontend().node()
                        && (c.isExclusive() || newcomer.isExclusive()));
  }

  /** Those that have messages, also cancelled ones and the gets of a node. */
  public Stream<Consumer> withMessages() {
    return consumers.stream().filter(consumer -> consumer.unacked > 0);
  }

  /** How many messages the consumers could receive now. */
  public long credit() {
    long credit = 0;
    for (Consumer consumer : consumers) {
      credit += consumer.usableCredit();
    }
    return credit;
  }

  /** What the consumers with this priority or a higher one can receive now. */
  public long creditFrom(long priority) {
    long credit = 0;
    for (Consumer consumer : consumers) {
      credit += consumer.priority() >= priority && consumer.canReceive() ? consumer.credit : 0;
    }
    return credit;
  }

  public long heldCredit() {
    if (!mayHaveCredit) {
      return 0;
    }
    long credit = 0;
    for (Consumer consumer : consumers) {
      credit += consumer.heldCredit();
    }
    return credit;
  }

  public boolean anyCanReceive() {
    if (!mayHaveCredit) {
      return false;
    }
    boolean hasCredit = false;
    int count = consumers.size();
    for (int i = 0; i < count; i++) {
      int index = (lastFound + i) % count;
      Consumer consumer = consumers.get(index);
      if (consumer.canReceive()) {
        lastFound = index;
        return true;
      }
      hasCredit |= consumer.credit > 0;
    }
    mayHaveCredit = hasCredit;
    return false;
  }

  /**
   * The consumer that receives messages alone ({@code x-single-active-consumer}): the first of the
   * highest priority. One that has messages keeps its place among equals; a higher priority waits
   * until they are acked. So the messages are never with two active consumers.
   */
  public @Nullable Consumer active() {
    Consumer first = null;
    for (Consumer consumer : consumers) {
      if (consumer.isActive() && !consumer.yields) {
        first = first == null ? consumer : first;
        if (consumer.unacked > 0) {
          return consumer == first || consumer.priority() == first.priority() ? consumer : null;
        }
      }
    }
    return first;
  }

  /** As {@link #active}; while a higher priority waits, the consumer that it waits for. */
  public @Nullable Consumer activeOrLeaving() {
    for (Consumer consumer : consumers) {
      if (consumer.isActive() && consumer.unacked > 0) {
        return consumer;
      }
    }
    return active();
  }

  /**
   * The consumer that receives the next message: of those that can, the highest priority, and in
   * turn among equals. Null if none can.
   */
  public @Nullable Consumer next() {
    Consumer holder = slots == null ? null : slots.firstHolder();
    if (holder != null) {
      return holder;
    }
    Consumer next = null;
    int count = consumers.size();
    int nextIndex = 0;
    for (int i = 0; i < count; i++) {
      int index = (turn + i) % count;
      Consumer candidate = consumers.get(index);
      if (candidate.canReceive() && (next == null || candidate.priority() > next.priority())) {
        next = candidate;
        nextIndex = index;
        if (candidate.priority() == consumers.get(0).priority()) {
          break;
        }
      }
    }
    if (next != null) {
      turn = (nextIndex + 1) % count;
    }
    return next;
  }

  /** The message for the result of {@link #next} has to wait, which must not cost it its turn. */
  public void keepTurn(Consumer consumer) {
    if (slots == null || !slots.isHolder(consumer)) {
      turn = Math.max(0, indexOf(consumer));
    }
  }
}
