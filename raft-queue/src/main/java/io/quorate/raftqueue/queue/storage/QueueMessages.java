package io.quorate.raftqueue.queue.storage;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.digest.Digest;
import java.util.List;
import java.util.Objects;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The messages of one queue by position, in chunks that may be paged out. Positions rise from 1 and
 * are never used twice.
 *
 * <p>For one thread. {@link MessageStore} creates, pages and restores it.
 */
public final class QueueMessages {

  private final long queueId;
  private final MessageStore store;
  private final ResidentQueues residentQueues;
  private final Totals totals;
  private final MessageIndex index = new MessageIndex();
  private final long digestOfPosition;
  private long nextPosition;
  private long count;
  private long bytes;
  private long bodyBytes;
  private long unmeasuredBytes;
  private long bytesInParts;

  /** Bytes of its buffer, and of the chunks in memory that are not being written. */
  private long evictableBytes;

  /** Its list in {@link ResidentQueues}, with its neighbours there; -1 if it is in none. */
  int loadRank = -1;

  @Nullable QueueMessages nextResident;
  @Nullable QueueMessages previousResident;

  /** Null while none of its paged messages is in memory or being read. */
  @Nullable ReadBuffer buffer;

  /** First position of the chunk whose message was taken last. */
  long lastTakenChunk = -1;

  /** The window of the {@link PageReader}, and the sweep in which it had that size. */
  int windowBytes;

  int windowSweep;

  /** When so many more bytes are taken, the {@link PageReader} fills the window again. */
  int bytesUntilPlan;

  /** See {@link #setOrigin}. */
  KeptMessages.@Nullable Range origin;

  QueueMessages(
      long queueId, MessageStore store, long nextPosition, ResidentQueues residentQueues) {
    this.residentQueues = residentQueues;
    this.queueId = queueId;
    this.store = store;
    this.totals = store.totals();
    this.nextPosition = nextPosition;
    this.digestOfPosition = Digest.position(queueId);
    totals.digest.add(nextPosition * digestOfPosition);
  }

  public long queueId() {
    return queueId;
  }

  MessageStore store() {
    return store;
  }

  /** These messages have come from a range of another queue. See {@link KeptMessages}. */
  public void setOrigin(long originId, long from, long to) {
    origin = from < to ? new KeptMessages.Range(originId, from, to) : null;
  }

  /** The position of the next message. */
  public long nextPosition() {
    return nextPosition;
  }

  /** All messages, ready or unacknowledged. */
  public long count() {
    return count;
  }

  /** Bytes of all messages, in memory or not. */
  public long bytes() {
    return bytes;
  }

  /** As {@link #bytes}, with the large bodies that the messages refer to. */
  public long storedBytes() {
    return bytes + bytesInParts;
  }

  /** Bytes of bodies and properties of all messages. */
  public long payload() {
    return Totals.payload(storedBytes(), count);
  }

  /** The sum of {@link #bodySize}. */
  public long bodyBytes() {
    return bodyBytes;
  }

  /** Bytes of bodies and properties of the messages that {@link #bodyBytes} leaves out. */
  public long unmeasuredBytes() {
    return unmeasuredBytes;
  }

  /** Estimates what the messages take on disk. */
  public long diskBytes() {
    return payload() + Totals.RECORD_OVERHEAD * count;
  }

  /** Estimates the memory that it keeps when all is paged out. Looks at each chunk. */
  public long indexBytes() {
    return index.all().stream()
        .mapToLong(chunk -> Totals.CHUNK_OVERHEAD + Totals.PAGE_OVERHEAD + chunk.keptBytes())
        .sum();
  }

  /** As {@link #indexBytes}, more roughly and in constant time. */
  public long roughIndexBytes() {
    return index.size() * (Totals.CHUNK_OVERHEAD + 2 * Totals.PAGE_OVERHEAD) + 2 * count;
  }

  public boolean has(long position) {
    return chunkWith(position) != null;
  }

  /** The position of the first message at or after a position; -1 if there is none. */
  public long firstFrom(long position) {
    Chunk chunk = index.fromOn(position);
    int from = chunk == null ? 0 : Math.max(0, chunk.slot(position));
    while (chunk != null) {
      int slot = chunk.next(from);
      if (slot >= 0) {
        return chunk.first + slot;
      }
      chunk = index.after(chunk.first);
      from = 0;
    }
    return -1;
  }

  /** The first position without a message from one on, or a position after {@code last}. */
  public long firstMissingFrom(long position, long last) {
    long at = position;
    for (Chunk chunk = index.find(at); at <= last && chunk != null; chunk = index.find(at)) {
      if (!chunk.has(chunk.slot(at))) {
        break;
      }
      at = chunk.count() == chunk.limit() - chunk.first ? chunk.limit() : at + 1;
    }
    return at;
  }

  /** The position of the last message at or before a position; -1 if there is none. */
  public long lastUpTo(long position) {
    Chunk chunk = index.upTo(position);
    while (chunk != null) {
      int slot = chunk.previous(chunk.slot(Math.min(position, chunk.limit() - 1)));
      if (slot >= 0) {
        return chunk.first + slot;
      }
      chunk = index.upTo(chunk.first - 1);
    }
    return -1;
  }

  /** The message at a position; null if it is gone, or only on disk. */
  public @Nullable QueuedMessage get(long position) {
    Chunk chunk = chunkWith(position);
    Message message = chunk == null ? null : message(chunk, position);
    return chunk == null || message == null
        ? null
        : new QueuedMessage(position, message, chunk.deliveryCount(chunk.slot(position)));
  }

  /** Returns null if the message is gone. */
  @Nullable Chunk chunkWith(long position) {
    Chunk chunk = index.find(position);
    return chunk != null && chunk.has(chunk.slot(position)) ? chunk : null;
  }

  /** Returns a message of this chunk, or null if it is only on disk. */
  @Nullable Message message(Chunk chunk, long position) {
    if (chunk.resident) {
      return chunk.message(chunk.slot(position));
    }
    return buffer == null ? null : buffer.get(position);
  }

  long bufferedBytes() {
    return buffer == null ? 0 : buffer.bytes();
  }

  /** Bytes of body and properties of a message. */
  public long payload(long position) {
    Chunk chunk = index.find(position);
    return chunk == null ? 0 : Totals.payload(chunk.size(chunk.slot(position)), 1);
  }

  /**
   * Bytes of the body of a message, as {@code x-max-length-bytes} counts them. An earlier release
   * has not noted them for what it paged out. Such a message counts as empty, so that the limit
   * never drops more than it should.
   */
  public long bodySize(long position) {
    Chunk chunk = index.find(position);
    return chunk == null ? 0 : chunk.bodySize(chunk.slot(position));
  }

  /** A message's part of {@link #storedBytes}; 0 if it is gone. */
  public long size(long position) {
    Chunk chunk = chunkWith(position);
    return chunk == null
        ? 0
        : (long) chunk.size(chunk.slot(position)) + chunk.bytesInParts(chunk.slot(position));
  }

  /** How often a message was requeued. */
  public int deliveryCount(long position) {
    Chunk chunk = index.find(position);
    return chunk == null ? 0 : chunk.deliveryCount(chunk.slot(position));
  }

  /** The value of a message in a column; 0 without one, or if the message is gone. */
  public long value(Column column, long position) {
    Chunk chunk = index.find(position);
    // A chunk keeps the values of removed messages.
    return chunk == null || !chunk.has(chunk.slot(position))
        ? 0
        : chunk.value(column, chunk.slot(position));
  }

  public boolean isDeadLetter(long position) {
    return value(Column.DEAD_LETTER, position) != 0;
  }

  /** Sets the value of a message in a column; the message must exist. */
  public void setValue(Column column, long position, long value) {
    Chunk chunk = index.writable(Objects.requireNonNull(index.find(position)));
    long before = chunk.digest;
    totals.keptBytes -= chunk.keptBytes();
    chunk.setValue(column, chunk.slot(position), value);
    totals.keptBytes += chunk.keptBytes();
    totals.digest.add(chunk.digest - before);
  }

  /** The first position of each chunk with values in a column. */
  public List<Long> chunksWith(Column column) {
    return index.all().stream()
        .filter(chunk -> chunk.has(column))
        .map(chunk -> chunk.first)
        .toList();
  }

  /** Whether a message has a value in a column, or one that has left its chunk had. */
  public boolean anyChunkHas(Column column) {
    return count > 0 && index.all().stream().anyMatch(chunk -> chunk.has(column));
  }

  /** The first position of the chunk of a message. */
  public long chunkOf(long position) {
    Chunk chunk = index.find(position);
    return chunk == null ? position : chunk.first;
  }

  /** Whether a chunk begins at a position. */
  public boolean hasChunk(long first) {
    return index.at(first) != null;
  }

  /** Passes the messages of a chunk that have a value in a column. */
  public void forEachValue(long chunkFirst, Column column, ValueConsumer consumer) {
    Chunk chunk = index.at(chunkFirst);
    if (chunk == null || !chunk.has(column)) {
      return;
    }
    for (int slot = chunk.next(0); slot >= 0; slot = chunk.next(slot + 1)) {
      long value = chunk.value(column, slot);
      if (value != 0) {
        consumer.accept(chunk.first + slot, value);
      }
    }
  }

  /** The least value that a message of a chunk has in a column; {@code Long.MAX_VALUE} if none. */
  public long leastValue(long chunkFirst, Column column) {
    Chunk chunk = index.at(chunkFirst);
    long least = Long.MAX_VALUE;
    for (int slot = 0; chunk != null && slot < Chunk.SIZE; slot++) {
      long value = chunk.value(column, slot);
      if (value != 0 && value < least && chunk.has(slot)) {
        least = value;
      }
    }
    return least;
  }

  /** See {@link #forEachValue}. */
  public interface ValueConsumer {
    void accept(long position, long value);
  }

  MessageIndex index() {
    return index;
  }

  long evictableBytes() {
    return evictableBytes;
  }

  void addEvictable(long difference) {
    evictableBytes += difference;
    residentQueues.update(this);
  }

  // ---- changes by operations

  /**
   * Appends a message.
   *
   * @return its position
   */
  public long append(MessageStore.Content content) {
    long position = nextPosition++;
    totals.digest.add(digestOfPosition);
    add(position, content.message(), content.size(), 0);
    Message message = messageOf(content.message());
    if (message.hasLargeBody()) {
      setValue(Column.LARGE_BODY, position, message.getLargeBody().getId());
      store.bodyReferences().onArrived(message.getLargeBody().getId());
    }
    return position;
  }

  private static Message messageOf(Object content) {
    return content instanceof SharedMessage shared ? shared.message() : (Message) content;
  }

  /** The next message gets this position, unless it would get a higher one. */
  public void skipTo(long position) {
    long skipped = Math.max(0, position - nextPosition);
    nextPosition += skipped;
    totals.digest.add(skipped * digestOfPosition);
  }

  /**
   * Adds a message after the last.
   *
   * @param content a {@link Message} or a {@link SharedMessage}
   */
  void add(long position, Object content, int size, int deliveryCount) {
    Chunk chunk = index.last();
    if (chunk == null || !chunk.accepts(position)) {
      chunk = new Chunk(this, position);
      index.add(chunk);
      totals.chunks++;
    } else {
      chunk = index.writable(chunk);
    }
    long before = chunk.digest;
    int bodySize = (int) MessageSize.body(messageOf(content));
    chunk.add(chunk.slot(position), content, size, size - bodySize, deliveryCount);
    bodyBytes += bodySize;
    bytesInParts += Totals.bytesInParts(size, bodySize);
    totals.digest.add(chunk.digest - before);
    count++;
    totals.messages++;
    bytes += size;
    totals.bytes += size;
    retainMemory(chunk, chunk.slot(position));
    addEvictable(size);
    chunk.closed = index.size() == 1 && chunk.bytes >= IdleChunks.HEAD_BYTES;
    store.idle().onAdded(chunk);
  }

  /** Adds a chunk of a snapshot, or the copy of a chunk, after the last. */
  void add(Chunk chunk) {
    index.add(chunk);
    totals.chunks++;
    count += chunk.count();
    totals.messages += chunk.count();
    bytes += chunk.bytes;
    bodyBytes += chunk.bodyBytes();
    bytesInParts += chunk.bytesInParts();
    unmeasuredBytes += chunk.unmeasuredBytes();
    totals.bytes += chunk.bytes;
    totals.digest.add(chunk.digest);
    if (chunk.pages != null) {
      chunk.pages.retain(totals);
    }
    if (!chunk.resident) {
      totals.countPaged(chunk, 1);
      return;
    }
    for (int slot = chunk.next(0); slot >= 0; slot = chunk.next(slot + 1)) {
      retainMemory(chunk, slot);
    }
    totals.countSaved(chunk, 1);
    addEvictable(chunk.bytes);
    store.idle().onAdded(chunk);
  }

  /**
   * Takes what a {@link #purge} is about to remove from a queue. It shares the pages and the
   * bodies, so it reads and writes nothing.
   *
   * @param leftOut messages with a value in this column are not taken
   */
  public void addPurgedOf(QueueMessages source, long upTo, SparedPositions except, Column leftOut) {
    for (Chunk original : source.index.all()) {
      Chunk chunk = original.copyFor(this);
      add(chunk);
      if (!isWithin(chunk, upTo, except) || chunk.has(leftOut)) {
        removeEach(
            chunk,
            Long.MAX_VALUE,
            at -> at <= upTo && !except.contains(at) && value(leftOut, at) == 0);
      }
    }
    endRemoval();
  }

  private static boolean isWithin(Chunk chunk, long upTo, SparedPositions except) {
    return chunk.limit() - 1 <= upTo && !except.anyIn(chunk.first, chunk.limit());
  }

  /** Removes a message; false if it is gone. {@link #endRemoval} has to follow. */
  public boolean remove(long position) {
    Chunk chunk = index.find(position);
    int slot = chunk == null ? 0 : chunk.slot(position);
    if (chunk == null || !chunk.has(slot)) {
      return false;
    }
    chunk = index.writable(chunk);
    remove(chunk, slot);
    if (chunk.count() == 0) {
      removeEmpty(chunk);
    }
    return true;
  }

  /** Ends an operation that removed messages. */
  public void endRemoval() {
    residentQueues.update(this);
    store.endRemoval(this);
  }

  private void remove(Chunk chunk, int slot) {
    int size = chunk.size(slot);
    count--;
    totals.messages--;
    bytes -= size;
    bodyBytes -= chunk.bodySize(slot);
    bytesInParts -= chunk.bytesInParts(slot);
    unmeasuredBytes -= chunk.unmeasuredSize(slot);
    totals.bytes -= size;
    if (!chunk.resident) {
      totals.pagedMessages--;
      totals.pagedBytes -= size - Totals.MESSAGE_OVERHEAD;
      totals.shedBytes -= chunk.isShed() ? size : 0;
    } else if (chunk.writing) {
      totals.writingBytes -= size;
    } else {
      evictableBytes -= size;
    }
    if (chunk.reading) {
      totals.readingBytes -= size;
    }
    if (chunk.resident) {
      totals.savedBytes -= chunk.isSaved() ? size : 0;
      releaseMemory(chunk, slot);
    }
    if (buffer != null) {
      buffer.remove(chunk.first + slot);
    }
    long before = chunk.digest;
    chunk.remove(slot);
    totals.digest.add(chunk.digest - before);
  }

  private void removeEmpty(Chunk chunk) {
    index.remove(chunk);
    totals.chunks--;
    totals.keptBytes -= chunk.keptBytes();
    releasePages(chunk);
  }

  private void retainMemory(Chunk resident, int slot) {
    if (resident.content(slot) instanceof SharedMessage shared) {
      shared.addReference(totals);
    } else {
      totals.pageableBytes += resident.size(slot);
    }
  }

  private void releaseMemory(Chunk resident, int slot) {
    if (resident.content(slot) instanceof SharedMessage shared) {
      shared.removeReference(totals);
    } else {
      totals.pageableBytes -= resident.size(slot);
    }
  }

  private void releasePages(Chunk chunk) {
    if (chunk.pages != null) {
      chunk.pages.release(totals, store.pages());
    }
  }

  /** Gives a resident chunk its pages, which the caller has retained. */
  Chunk setPages(Chunk captured, ChunkPages pages) {
    Chunk chunk = index.writable(captured);
    chunk.pages = pages;
    totals.countSaved(chunk, 1);
    return chunk;
  }

  /** Lets a chunk give up its pages. It must have all its messages in memory. */
  Chunk dropPages(Chunk captured) {
    Chunk chunk = index.writable(captured);
    totals.countSaved(chunk, -1);
    releasePages(chunk);
    chunk.pages = null;
    return chunk;
  }

  /** Removes the messages of a chunk from memory. It must have pages. */
  void unload(Chunk resident) {
    Chunk chunk = index.writable(resident);
    for (int slot = chunk.next(0); slot >= 0; slot = chunk.next(slot + 1)) {
      releaseMemory(chunk, slot);
    }
    totals.countSaved(chunk, -1);
    chunk.unload();
    index.residencyChanged(chunk);
    totals.countPaged(chunk, 1);
    addEvictable(-chunk.bytes);
  }

  /** See {@link MessageStore#shed}. The chunk is neither being read nor being written. */
  void shed(Chunk captured) {
    Chunk chunk = index.writable(captured);
    if (chunk.resident) {
      unload(chunk);
    }
    totals.countPaged(chunk, -1);
    releasePages(chunk);
    chunk.pages = ChunkPages.SHED;
    chunk.damaged = false;
    totals.countPaged(chunk, 1);
  }

  /**
   * Removes all messages up to a position except some. {@link #endRemoval} has to follow.
   *
   * @return the number of messages removed
   */
  public long purge(long upTo, SparedPositions except) {
    return purge(upTo, except, false);
  }

  /**
   * As {@link #purge(long, SparedPositions)}, and it can spare all letters without listing them.
   */
  public long purge(long upTo, SparedPositions except, boolean keepsLetters) {
    long before = count;
    Chunk chunk = index.fromOn(0);
    while (chunk != null && chunk.first <= upTo) {
      Chunk next = index.after(chunk.first);
      boolean whole = isWithin(chunk, upTo, except);
      boolean spares = keepsLetters && chunk.has(Column.DEAD_LETTER);
      if (whole && !spares && !chunk.reading && !chunk.writing && !chunk.hadShared) {
        removeWhole(chunk);
      } else {
        removeEach(chunk, upTo, at -> except.contains(at) || (spares && isDeadLetter(at)));
      }
      chunk = next;
    }
    if (buffer != null) {
      buffer.removeGone();
    }
    return before - count;
  }

  private void removeEach(Chunk captured, long upTo, LongPredicate stays) {
    Chunk chunk = index.writable(captured);
    for (int slot = chunk.next(0);
        slot >= 0 && chunk.first + slot <= upTo;
        slot = chunk.next(slot + 1)) {
      if (!stays.test(chunk.first + slot)) {
        remove(chunk, slot);
      }
    }
    if (chunk.count() == 0) {
      removeEmpty(chunk);
    }
  }

  /** Removes a chunk without shared messages in one step, and without reading its page. */
  void removeWhole(Chunk chunk) {
    count -= chunk.count();
    totals.messages -= chunk.count();
    bytes -= chunk.bytes;
    bodyBytes -= chunk.bodyBytes();
    bytesInParts -= chunk.bytesInParts();
    unmeasuredBytes -= chunk.unmeasuredBytes();
    totals.bytes -= chunk.bytes;
    totals.digest.add(-chunk.digest);
    if (chunk.resident) {
      evictableBytes -= chunk.bytes;
      totals.pageableBytes -= chunk.bytes;
      totals.countSaved(chunk, -1);
    } else {
      totals.countPaged(chunk, -1);
    }
    index.remove(chunk);
    totals.chunks--;
    releasePages(chunk);
  }

  /** The queue is deleted. */
  void delete() {
    purge(Long.MAX_VALUE, SparedPositions.NONE);
    totals.digest.add(-nextPosition * digestOfPosition);
  }

  /** Counts one more delivery of a message; false if it is gone. */
  public boolean incrementDeliveryCount(long position) {
    Chunk chunk = index.find(position);
    int slot = chunk == null ? 0 : chunk.slot(position);
    if (chunk == null || !chunk.has(slot)) {
      return false;
    }
    setDeliveryCount(chunk, position, chunk.deliveryCount(slot) + 1);
    return true;
  }

  void setDeliveryCount(Chunk chunk, long position, int deliveryCount) {
    Chunk counted = index.writable(chunk);
    long before = counted.digest;
    totals.keptBytes -= counted.keptBytes();
    counted.setDeliveryCount(counted.slot(position), deliveryCount);
    totals.keptBytes += counted.keptBytes();
    totals.digest.add(counted.digest - before);
  }

  // ---- paging and snapshots

  /**
   * The next chunk to be paged out, or null. It is the first in memory after {@code sparedBytes};
   * if there is none, the last. As many bytes are spared where the queue delivers, which is far
   * behind the head if many messages are unacknowledged. Otherwise it would have to read these
   * messages again.
   */
  @Nullable Chunk nextToPageOut(long sparedBytes) {
    long spared = 0;
    Chunk last = null;
    for (Chunk chunk : index.resident()) {
      if (chunk.writing) {
        continue;
      }
      if (chunk.first == lastTakenChunk) {
        spared = 0;
      }
      if (spared >= sparedBytes) {
        return chunk;
      }
      spared += chunk.bytes;
      last = chunk;
    }
    return last;
  }

  /** The messages at this moment, for a snapshot that another thread writes. */
  public Capture capture() {
    return new Capture(queueId, index.capture());
  }

  /** See {@link QueueMessages#capture}. */
  public static final class Capture {
    final long queueId;
    final List<Chunk> chunks;

    Capture(long queueId, List<Chunk> chunks) {
      this.queueId = queueId;
      this.chunks = chunks;
    }
  }
}
