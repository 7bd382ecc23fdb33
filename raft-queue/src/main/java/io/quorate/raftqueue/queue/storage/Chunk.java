package io.quorate.raftqueue.queue.storage;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.Pages.Extent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Messages of a queue in a span of up to 256 positions; the unit of paging and of snapshots.
 *
 * <pre>
 *   resident --written, unless it has a page--> paged --read--> resident
 * </pre>
 *
 * Invariants: a resident chunk has every message in {@link #slots}. A paged one has only its shared
 * messages there, which may be paged themselves. A page has all messages of its chunk that are not
 * shared. Positions, sizes and delivery counts are always in memory: 200 bytes for each chunk, and
 * 1 KiB more for each of different sizes, requeued messages and shared messages.
 */
final class Chunk {

  /** Maximum span of positions. */
  static final int SIZE = 256;

  /** A chunk with this size accepts no further messages. */
  static final long FULL_BYTES = 384 << 10;

  private static final int INITIAL_CAPACITY = 8;
  private static final int COLUMNS = Column.values().length;
  private static final @Nullable Object[] EMPTY = new Object[0];

  final QueueMessages queue;
  final long first;

  /** A bit for each slot that has a message. */
  private final long[] live;

  private @Nullable Object[] slots;

  /** Size of each message while {@link #sizes} is null. */
  private int size;

  private int @Nullable [] sizes;
  private int @Nullable [] deliveryCounts;

  /** By {@link Column}; null without a value. */
  private final long[] @Nullable [] columns = new long[COLUMNS][];

  /** The record with the messages that are not shared; null if it was never written. */
  @Nullable Extent page;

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

  /** Whether it has ever had a {@link SharedMessage}. */
  boolean hadShared;

  boolean writing;
  boolean reading;

  /** Whether its page cannot be read. */
  boolean damaged;

  /** Whether a snapshot refers to it: {@link MessageIndex#writable} copies it before a change. */
  boolean captured;

  Chunk(QueueMessages queue, long first) {
    this.queue = queue;
    this.first = first;
    this.live = new long[SIZE / Long.SIZE];
    this.slots = new Object[INITIAL_CAPACITY];
  }

  private Chunk(Chunk other) {
    queue = other.queue;
    first = other.first;
    live = other.live.clone();
    slots = other.slots.clone();
    size = other.size;
    sizes = other.sizes == null ? null : other.sizes.clone();
    deliveryCounts = other.deliveryCounts == null ? null : other.deliveryCounts.clone();
    for (int column = 0; column < COLUMNS; column++) {
      long[] values = other.columns[column];
      columns[column] = values == null ? null : values.clone();
    }
    page = other.page;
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
  }

  /** A copy that replaces it. */
  Chunk copy() {
    Chunk copy = new Chunk(this);
    if (page != null) {
      page.owner = copy;
    }
    return copy;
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
    return sizes == null ? size : sizes[slot];
  }

  boolean sizesDiffer() {
    return sizes != null;
  }

  int deliveryCount(int slot) {
    return deliveryCounts == null || slot >= deliveryCounts.length ? 0 : deliveryCounts[slot];
  }

  boolean has(Column column) {
    return columns[column.ordinal()] != null;
  }

  /** The value of a message in a column; 0 without one. */
  long value(Column column, int slot) {
    long[] values = columns[column.ordinal()];
    return values == null || slot >= values.length ? 0 : values[slot];
  }

  void setValue(Column column, int slot, long value) {
    digest -= digest(slot);
    long[] values = columns[column.ordinal()];
    if (values == null) {
      values = new long[capacity(Math.max(slot, end - 1))];
    } else if (slot >= values.length) {
      values = Arrays.copyOf(values, capacity(slot));
    }
    values[slot] = value;
    columns[column.ordinal()] = values;
    digest += digest(slot);
  }

  long[] live() {
    return live;
  }

  /** Number of slots that it keeps in memory while it is paged. */
  int keptSlots() {
    return resident ? 0 : slots.length;
  }

  /** Bytes of {@link #keptSlots} and of the columns. */
  long keptBytes() {
    if (resident) {
      return 0;
    }
    long bytes = (long) Integer.BYTES * slots.length;
    for (long[] values : columns) {
      bytes += values == null ? 0 : (long) Long.BYTES * values.length;
    }
    return bytes;
  }

  /**
   * Adds a message after the last.
   *
   * @param content a {@link Message} or {@link SharedMessage}; null if it is in the page
   */
  void add(int slot, @Nullable Object content, int messageSize, int deliveryCount) {
    end = slot + 1;
    live[slot >> 6] |= 1L << slot;
    if (content != null) {
      put(slot, content);
    }
    putSize(slot, messageSize);
    count++;
    bytes += messageSize;
    digest += digest(slot);
    if (deliveryCount != 0) {
      setDeliveryCount(slot, deliveryCount);
    }
  }

  private void putSize(int slot, int messageSize) {
    if (count == 0 && sizes == null) {
      size = messageSize;
    } else if (sizes == null && messageSize != size) {
      sizes = new int[capacity(slot)];
      Arrays.fill(sizes, size);
    }
    if (sizes != null) {
      if (slot >= sizes.length) {
        sizes = Arrays.copyOf(sizes, capacity(slot));
      }
      sizes[slot] = messageSize;
    }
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
      deliveryCounts = new int[capacity(end - 1)];
    }
    if (slot >= deliveryCounts.length) {
      deliveryCounts = Arrays.copyOf(deliveryCounts, capacity(slot));
    }
    deliveryCounts[slot] = deliveryCount;
    digest += digest(slot);
  }

  void remove(int slot) {
    live[slot >> 6] &= ~(1L << slot);
    if (slot < slots.length) {
      slots[slot] = null;
    }
    count--;
    bytes -= size(slot);
    digest -= digest(slot);
  }

  private long digest(int slot) {
    long hash = Digest.message(queue.queueId(), first + slot, size(slot), deliveryCount(slot));
    for (int column = 0; column < COLUMNS; column++) {
      long[] values = columns[column];
      if (values != null && slot < values.length && values[slot] != 0) {
        hash += Digest.value(queue.queueId(), first + slot, column, values[slot]);
      }
    }
    return hash;
  }

  /** The messages in it that other queues may have too; usually none. */
  List<SharedMessage> sharedMessages() {
    List<SharedMessage> found = List.of();
    for (int slot = next(0); slot >= 0; slot = next(slot + 1)) {
      if (content(slot) instanceof SharedMessage shared) {
        if (found.isEmpty()) {
          found = new ArrayList<>();
        }
        found.add(shared);
      }
    }
    return found;
  }

  /** Removes from memory the messages that the page has. */
  void unloadMessages() {
    boolean anyShared = false;
    for (int slot = 0; slot < slots.length; slot++) {
      if (slots[slot] instanceof SharedMessage) {
        anyShared = true;
      } else {
        slots[slot] = null;
      }
    }
    if (!anyShared) {
      slots = EMPTY;
    }
  }
}
