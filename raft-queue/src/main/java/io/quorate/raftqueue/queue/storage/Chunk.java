package io.quorate.raftqueue.queue.storage;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.digest.Digest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Messages of a queue in a span of up to 256 positions; the unit of writes and of snapshots.
 *
 * <pre>
 *   resident --written, unless it has pages--> paged --loaded--> resident
 * </pre>
 *
 * Invariants: a resident chunk has every message in {@link #slots}. A paged one has none there. If
 * a chunk has {@link #pages}, they have all its messages. Positions, sizes, delivery counts and
 * columns are always in memory. Deliveries leave a chunk paged: see {@link ReadBuffer}.
 */
final class Chunk {

  /** Maximum span of positions. */
  static final int SIZE = 256;

  /** A chunk with this size accepts no further messages. */
  static final long FULL_BYTES = 384 << 10;

  /** See {@link #extra}. */
  static final int UNKNOWN = 0;

  private static final int INITIAL_CAPACITY = 8;
  private static final @Nullable SlotNumbers[] NO_COLUMNS = new SlotNumbers[0];
  private static final @Nullable Object[] EMPTY = new Object[0];

  final QueueMessages queue;
  final long first;

  /** A bit for each slot that has a message. */
  private final long[] live;

  private @Nullable Object[] slots;

  /** Size of each message while {@link #sizes} is null. */
  private int size;

  private @Nullable SlotNumbers sizes;

  /**
   * What each message takes beside its body while {@link #extras} is null, which varies less than
   * the body does. It is {@link #UNKNOWN} for a message that an earlier release has paged out. Only
   * a leader's decisions use it, so it is no part of the digest. It is negative for a message with
   * a large body, whose parts are elsewhere.
   */
  private int extra;

  private @Nullable SlotNumbers extras;
  private @Nullable SlotNumbers deliveryCounts;

  /** By {@link Column}, up to the last one in use; null without a value. */
  private @Nullable SlotNumbers[] columns = NO_COLUMNS;

  /** Null unless it is written. */
  @Nullable ChunkPages pages;

  private int count;

  /** The first slot after all that were ever used. */
  private int end;

  /** Bytes that its messages take when they are in memory. */
  long bytes;

  /** Checksum of its messages ({@link Digest}). */
  long digest;

  boolean resident = true;

  /** Whether it accepts no further messages. */
  boolean closed;

  /** Whether it has had a {@link SharedMessage} since it was last paged out. */
  boolean hadShared;

  boolean writing;
  boolean reading;

  /** Whether its page cannot be read. */
  boolean damaged;

  /** The last sweep of {@link IdleChunks} that leaves it in memory. */
  int keptUntil;

  /** How many looks of the {@link PageCompactor} are left until it counts as settled. */
  byte looksUntilSettled;

  /** Whether a snapshot refers to it: {@link MessageIndex#writable} copies it before a change. */
  boolean captured;

  Chunk(QueueMessages queue, long first) {
    this.queue = queue;
    this.first = first;
    this.live = new long[SIZE / Long.SIZE];
    this.slots = new Object[INITIAL_CAPACITY];
  }

  private Chunk(Chunk other, QueueMessages owner) {
    queue = owner;
    first = other.first;
    live = other.live.clone();
    slots = other.slots == EMPTY ? EMPTY : other.slots.clone();
    size = other.size;
    sizes = other.sizes == null ? null : other.sizes.copy();
    extra = other.extra;
    extras = other.extras == null ? null : other.extras.copy();
    deliveryCounts = other.deliveryCounts == null ? null : other.deliveryCounts.copy();
    columns = other.columns == NO_COLUMNS ? NO_COLUMNS : other.columns.clone();
    for (int column = 0; column < columns.length; column++) {
      SlotNumbers values = columns[column];
      columns[column] = values == null ? null : values.copy();
    }
    pages = other.pages;
    count = other.count;
    end = other.end;
    bytes = other.bytes;
    digest = other.digest;
    resident = other.resident;
    closed = other.closed;
    hadShared = other.hadShared;
    writing = other.writing;
    reading = other.reading;
    damaged = other.damaged;
    keptUntil = other.keptUntil;
    looksUntilSettled = other.looksUntilSettled;
  }

  /** A copy that replaces it. */
  Chunk copy() {
    return new Chunk(this, queue);
  }

  /**
   * A copy that exists beside it. The reads, writes and repairs of this chunk do not concern it.
   */
  Chunk copyFor(QueueMessages owner) {
    Chunk copy = new Chunk(this, owner);
    copy.writing = false;
    copy.reading = false;
    copy.damaged = false;
    return copy;
  }

  /** Returns the pages of a chunk that is known to have some. */
  ChunkPages written() {
    return Objects.requireNonNull(pages, "a paged chunk has pages");
  }

  /** Whether it is paged, and nothing speaks against reading single messages of it. */
  boolean isReadable() {
    return !resident && !reading && !damaged && !isShed() && !written().isAnyDamaged();
  }

  /** See {@link MessageStore#shed}. */
  boolean isShed() {
    return pages == ChunkPages.SHED;
  }

  /**
   * Whether its messages are both in memory and in pages. A chunk with shared messages never counts
   * as saved, because their memory is not its own.
   */
  boolean isSaved() {
    return resident && pages != null && !hadShared;
  }

  int count() {
    return count;
  }

  /** The first position after its span. */
  long limit() {
    return first + end;
  }

  boolean accepts(long position) {
    return !closed && position - first < SIZE && bytes < FULL_BYTES;
  }

  /** Whether the next message of its queue would join it. */
  boolean grows() {
    return accepts(limit()) && this == queue.index().last();
  }

  int slot(long position) {
    return (int) (position - first);
  }

  boolean has(int slot) {
    return slot >= 0 && slot < end && (live[slot >> 6] >>> slot & 1) != 0;
  }

  /** The first slot with a message, at or after {@code from}; -1 if there is none. */
  int next(int from) {
    int word = from >> 6;
    if (word >= live.length) {
      return -1;
    }
    long bits = live[word] & -1L << from;
    while (bits == 0) {
      if (++word == live.length) {
        return -1;
      }
      bits = live[word];
    }
    return (word << 6) + Long.numberOfTrailingZeros(bits);
  }

  /** The last slot with a message; -1 if there is none. */
  int last() {
    return previous(SIZE - 1);
  }

  /** The last slot with a message, at or before {@code from}; -1 if there is none. */
  int previous(int from) {
    int word = from >> 6;
    long bits = live[word] & -1L >>> 63 - from;
    while (bits == 0) {
      if (--word < 0) {
        return -1;
      }
      bits = live[word];
    }
    return (word << 6) + 63 - Long.numberOfLeadingZeros(bits);
  }

  /** A {@link Message} or {@link SharedMessage}; null if it is paged or removed. */
  @Nullable Object content(int slot) {
    return slot < slots.length ? slots[slot] : null;
  }

  /** Null if the message is not in memory. */
  @Nullable Message message(int slot) {
    Object content = content(slot);
    return content instanceof SharedMessage shared ? shared.message() : (Message) content;
  }

  int size(int slot) {
    return sizes == null ? size : (int) sizes.get(slot);
  }

  boolean sizesDiffer() {
    return sizes != null;
  }

  int extra(int slot) {
    return extras == null ? extra : (int) extras.get(slot);
  }

  boolean extrasDiffer() {
    return extras != null;
  }

  /** Bytes of the body of a message; 0 if they are unknown. */
  int bodySize(int slot) {
    int beside = extra(slot);
    return beside == UNKNOWN ? 0 : size(slot) - beside;
  }

  long bodyBytes() {
    if (extras == null) {
      return extra == UNKNOWN ? 0 : bytes - (long) count * extra;
    }
    long sum = 0;
    for (int slot = next(0); slot >= 0; slot = next(slot + 1)) {
      sum += bodySize(slot);
    }
    return sum;
  }

  /** See {@link Totals#bytesInParts}. */
  int bytesInParts(int slot) {
    return extra(slot) >= 0 ? 0 : Totals.bytesInParts(size(slot), size(slot) - extra(slot));
  }

  long bytesInParts() {
    long sum = 0;
    for (int slot = extras == null && extra >= 0 ? -1 : next(0); slot >= 0; slot = next(slot + 1)) {
      sum += bytesInParts(slot);
    }
    return sum;
  }

  /** Bytes of body and properties of a message whose body has an unknown size; else 0. */
  long unmeasuredSize(int slot) {
    return extra(slot) == UNKNOWN ? Totals.payload(size(slot), 1) : 0;
  }

  long unmeasuredBytes() {
    if (extras == null) {
      return extra == UNKNOWN ? Totals.payload(bytes, count) : 0;
    }
    long sum = 0;
    for (int slot = next(0); slot >= 0; slot = next(slot + 1)) {
      sum += unmeasuredSize(slot);
    }
    return sum;
  }

  int deliveryCount(int slot) {
    return deliveryCounts == null ? 0 : (int) deliveryCounts.get(slot);
  }

  boolean hasColumns() {
    return columns.length > 0;
  }

  boolean has(Column column) {
    return values(column) != null;
  }

  private @Nullable SlotNumbers values(Column column) {
    return column.ordinal() < columns.length ? columns[column.ordinal()] : null;
  }

  /** The value of a message in a column; 0 without one. */
  long value(Column column, int slot) {
    SlotNumbers values = values(column);
    return values == null ? 0 : values.get(slot);
  }

  void setValue(Column column, int slot, long value) {
    digest -= digest(slot);
    SlotNumbers values = values(column);
    if (values == null) {
      values = new SlotNumbers();
      columns = Arrays.copyOf(columns, Math.max(columns.length, column.ordinal() + 1));
      columns[column.ordinal()] = values;
    }
    values.set(slot, value);
    digest += digest(slot);
  }

  long[] live() {
    return live;
  }

  /** Bytes of memory that it takes beyond the usual size while it is paged. */
  long keptBytes() {
    if (resident) {
      return 0;
    }
    long bytes = pages == null ? 0 : pages.heapBytes();
    bytes += SlotNumbers.heapBytes(sizes) + SlotNumbers.heapBytes(extras);
    bytes += SlotNumbers.heapBytes(deliveryCounts);
    for (SlotNumbers values : columns) {
      bytes += Integer.BYTES + SlotNumbers.heapBytes(values);
    }
    return bytes;
  }

  /**
   * Adds a message after the last.
   *
   * @param content a {@link Message} or {@link SharedMessage}; null if it is in the page
   * @param messageExtra see {@link #extra}
   */
  void add(
      int slot, @Nullable Object content, int messageSize, int messageExtra, int deliveryCount) {
    end = slot + 1;
    live[slot >> 6] |= 1L << slot;
    if (content != null) {
      put(slot, content);
    }
    if (count == 0) {
      size = messageSize;
      extra = messageExtra;
    }
    sizes = with(sizes, size, slot, messageSize);
    extras = with(extras, extra, slot, messageExtra);
    count++;
    bytes += messageSize;
    digest += digest(slot);
    if (deliveryCount != 0) {
      setDeliveryCount(slot, deliveryCount);
    }
  }

  /** Adds the value of the last slot. Returns null for as long as all slots have the usual one. */
  private static @Nullable SlotNumbers with(
      @Nullable SlotNumbers differing, int usual, int slot, int value) {
    if (differing == null && value == usual) {
      return null;
    }
    SlotNumbers values = differing == null ? new SlotNumbers() : differing;
    for (int earlier = 0; differing == null && earlier < slot; earlier++) {
      values.set(earlier, usual);
    }
    values.set(slot, value);
    return values;
  }

  private static int capacity(int slot) {
    int capacity = INITIAL_CAPACITY;
    while (capacity <= slot) {
      capacity *= 2;
    }
    return capacity;
  }

  void put(int slot, Object content) {
    if (slot >= slots.length) {
      slots = Arrays.copyOf(slots, capacity(slot));
    }
    slots[slot] = content;
    hadShared |= content instanceof SharedMessage;
  }

  void setDeliveryCount(int slot, int deliveryCount) {
    digest -= digest(slot);
    if (deliveryCounts == null) {
      deliveryCounts = new SlotNumbers();
    }
    deliveryCounts.set(slot, deliveryCount);
    digest += digest(slot);
  }

  void remove(int slot) {
    live[slot >> 6] &= ~(1L << slot);
    if (slot < slots.length) {
      slots[slot] = null;
    }
    count--;
    looksUntilSettled = 2; // the next one may come at once
    bytes -= size(slot);
    digest -= digest(slot);
  }

  private long digest(int slot) {
    long hash = Digest.message(queue.queueId(), first + slot, size(slot), deliveryCount(slot));
    for (int column = 0; column < columns.length; column++) {
      SlotNumbers values = columns[column];
      long value = values == null ? 0 : values.get(slot);
      if (value != 0) {
        hash += Digest.value(queue.queueId(), first + slot, column, value);
      }
    }
    return hash;
  }

  /** Estimates its part of the records that the resident chunks have yet to write. */
  long unwrittenBytes() {
    if (pages != null) {
      return 0;
    }
    long sum = 0;
    for (int slot = next(0); slot >= 0; slot = next(slot + 1)) {
      long stored = Totals.recordBytes(size(slot), 1);
      sum += content(slot) instanceof SharedMessage shared ? stored / shared.references() : stored;
    }
    return sum;
  }

  List<Long> positions() {
    List<Long> positions = new ArrayList<>(count);
    for (int slot = next(0); slot >= 0; slot = next(slot + 1)) {
      positions.add(first + slot);
    }
    return positions;
  }

  /** Removes its messages from memory. */
  void unload() {
    slots = EMPTY;
    hadShared = false;
    resident = false;
    closed = true;
  }
}
