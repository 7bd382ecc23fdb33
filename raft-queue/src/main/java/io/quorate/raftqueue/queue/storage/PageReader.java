package io.quorate.raftqueue.queue.storage;

import io.quorate.message.v1.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Reads single messages from their pages into the {@link ReadBuffer} of their queue, in any order.
 * With a message that is wanted now, it reads those that the {@link ReadOrder} names next.
 *
 * <p>The <em>window</em> of a queue says how far. It grows by what the queue takes, shrinks by what
 * was read in vain, and halves with each sweep. So a slow queue keeps little in memory, and wrong
 * guesses cost about as much as the messages that were taken.
 *
 * <p>Invariant: a task waits until its message is in memory or removed. If the message cannot be
 * read, the {@link ChunkLoader} reports the damage, and the task waits for the repair.
 *
 * <p>Invariant: a message is read only while the reads in flight are within their limit. The
 * consumers of thousands of queues can wait at once, and their messages together may not fit into
 * the heap. For one thread.
 */
final class PageReader {

  private static final long MIN_WINDOW_BYTES = 8 << 10;

  /** A plan between two regular ones ends when it meets mostly messages that are read already. */
  private static final int MAX_KNOWN = 32;

  private static final int KNOWN_FOR_EACH_NEW = 4;

  private static final class Load {
    final QueueMessages queue;
    final long position;
    final ReadOrder order;
    final Runnable then;
    boolean isInLine;
    boolean hasEnded;

    Load(QueueMessages queue, long position, ReadOrder order, Runnable then) {
      this.queue = queue;
      this.position = position;
      this.order = order;
      this.then = then;
    }
  }

  private final Pages pages;
  private final Totals totals;
  private final IdleChunks idle;
  private final ChunkLoader chunks;
  private final Map<QueueMessages, List<Load>> waiting = new HashMap<>();

  /** The loads that wait for room to begin their reads. */
  private final ArrayDeque<Load> line = new ArrayDeque<>();

  /** The queues whose buffer has been used since a sweep has emptied it. */
  private final Set<QueueMessages> buffering = new LinkedHashSet<>();

  private long maxWindowBytes = 1 << 20;
  private long maxReadingBytes = 8 << 20;

  PageReader(Pages pages, Totals totals, IdleChunks idle) {
    this.pages = pages;
    this.totals = totals;
    this.idle = idle;
    this.chunks = new ChunkLoader(pages, totals, idle, this::resume);
  }

  ChunkLoader chunks() {
    return chunks;
  }

  // ---- loads that wait

  /** As {@link MessageStore#load}. */
  void load(QueueMessages queue, long position, ReadOrder order, Runnable then) {
    Load load = new Load(queue, position, order, then);
    waiting.computeIfAbsent(queue, any -> new ArrayList<>(1)).add(load);
    advance(load, hasRoom());
  }

  /** Messages of a queue have arrived in memory, or could not be read, or were removed. */
  void resume(QueueMessages queue) {
    List<Load> loads = waiting.isEmpty() ? null : waiting.get(queue);
    if (loads != null) {
      List.copyOf(loads).forEach(load -> advance(load, !load.isInLine && hasRoom()));
    }
    ReadBuffer buffer = queue.buffer;
    if (buffer != null && buffer.isEmpty()) {
      queue.buffer = null;
      buffering.remove(queue);
    }
  }

  private void advance(Load load, boolean mayRead) {
    QueueMessages queue = load.queue;
    Chunk chunk = queue.chunkWith(load.position);
    if (chunk == null || queue.message(chunk, load.position) != null) {
      end(load);
    } else if (load.hasEnded || isOnItsWay(chunk, load.position)) {
      return;
    } else if (!mayRead) {
      if (!load.isInLine) {
        load.isInLine = true;
        line.add(load);
      }
    } else if (chunk.isReadable()) {
      plan(queue, load.position, load.order);
    } else {
      chunks.load(chunk);
    }
  }

  private static boolean isOnItsWay(Chunk paged, long position) {
    ReadBuffer buffer = paged.queue.buffer;
    return paged.reading || paged.damaged || (buffer != null && buffer.expects(position));
  }

  private void end(Load load) {
    if (!load.hasEnded) {
      load.hasEnded = true;
      waiting.computeIfPresent(
          load.queue, (queue, loads) -> loads.remove(load) && loads.isEmpty() ? null : loads);
      load.then.run();
    }
  }

  /** Whether a further read would begin at once. */
  boolean hasRoom() {
    return line.isEmpty() && isWithinLimit();
  }

  private boolean isWithinLimit() {
    return totals.readingBytes < maxReadingBytes;
  }

  /** As {@link MessageStore#allowReads}. */
  void allow(long aheadBytes, long bytesInFlight) {
    maxWindowBytes = aheadBytes;
    maxReadingBytes = bytesInFlight;
    while (!line.isEmpty() && isWithinLimit()) {
      Load load = line.remove();
      load.isInLine = false;
      advance(load, true);
    }
  }

  // ---- reading ahead

  /** As {@link MessageStore#onTaken}. */
  void onTaken(QueueMessages queue, long position, ReadOrder order) {
    Chunk chunk = queue.chunkWith(position);
    if (chunk == null) {
      return;
    }
    if (chunk.resident && queue.lastTakenChunk == chunk.first) {
      idle.onUsed(chunk); // one message now and then is no reason to keep all of them
    }
    queue.lastTakenChunk = chunk.first;
    ReadBuffer buffer = queue.buffer;
    if (buffer != null) {
      buffer.onTaken(position);
      onUsed(queue);
    }
    if (queue.index().hasPaged()) {
      int size = chunk.size(chunk.slot(position));
      resizeWindow(queue, size);
      queue.bytesUntilPlan = Math.max(0, queue.bytesUntilPlan - size);
      if (queue.bytesUntilPlan == 0 && hasRoom()) {
        plan(queue, -1, order);
      }
    }
  }

  /** Returns the new window. */
  private long resizeWindow(QueueMessages queue, long difference) {
    int sweeps = Math.min(Integer.SIZE - 1, idle.sweeps() - queue.windowSweep);
    long bytes = Math.max(MIN_WINDOW_BYTES, (queue.windowBytes >> sweeps) + difference);
    queue.windowSweep = idle.sweeps();
    queue.windowBytes = (int) Math.min(maxWindowBytes, bytes);
    return queue.windowBytes;
  }

  /**
   * Reads what is missing of the next messages.
   *
   * @param needed a readable message that a task waits for, or -1
   */
  private void plan(QueueMessages queue, long needed, ReadOrder order) {
    long window = resizeWindow(queue, 0);
    boolean isRegular = queue.bytesUntilPlan == 0;
    if (isRegular) {
      queue.bytesUntilPlan = (int) (window / 2);
      if (queue.buffer != null) {
        queue.buffer.beginPlan();
      }
    }
    ReadBatch batch = new ReadBatch(queue);
    long left = window - add(batch, queue, needed, Long.MAX_VALUE);
    // A large message is read when its consumer has room for it, unless the queue is fast.
    long maxSize = window < maxWindowBytes ? window : maxReadingBytes;
    LongSupplier upcoming = order.upcoming(queue);
    for (int seen = 0;
        left > 0
            && totals.readingBytes + batch.bytes() < maxReadingBytes
            && (isRegular || seen < MAX_KNOWN + KNOWN_FOR_EACH_NEW * batch.count());
        seen++) {
      long position = upcoming.getAsLong();
      if (position < 0) {
        break;
      }
      left -= position == needed ? 0 : add(batch, queue, position, maxSize);
    }
    if (!isRegular) {
      // No trim takes what the current plan expects, so a plan must not grow for ever.
      queue.bytesUntilPlan = (int) Math.max(0, queue.bytesUntilPlan - batch.bytes() / 2);
    }
    if (batch.count() > 0) {
      read(queue, batch);
    }
  }

  /** Adds a message to the batch if it has to be read. Returns its size in any case. */
  private int add(ReadBatch batch, QueueMessages queue, long position, long maxSize) {
    Chunk chunk = queue.chunkWith(position);
    if (chunk == null) {
      return 0;
    }
    int size = chunk.size(chunk.slot(position));
    if (size <= maxSize && chunk.isReadable() && bufferOf(queue).plan(position, size)) {
      batch.add(position, size);
      totals.largestRead = Math.max(totals.largestRead, size);
    }
    return size;
  }

  private ReadBuffer bufferOf(QueueMessages queue) {
    ReadBuffer buffer = queue.buffer;
    if (buffer == null) {
      buffer = new ReadBuffer(queue);
      queue.buffer = buffer;
    }
    return buffer;
  }

  private void read(QueueMessages queue, ReadBatch batch) {
    ReadBuffer buffer = bufferOf(queue);
    trim(queue, buffer, batch.bytes());
    totals.readingBytes += batch.bytes();
    batch.read(
        pages,
        (position, outcome, message) -> buffer.onRead(position, message),
        () -> {
          totals.readingBytes -= batch.bytes();
          onUsed(queue);
          resume(queue);
        });
  }

  // ---- memory

  /** Makes room for so many bytes. Deliveries and dead letters can fill a window each. */
  private void trim(QueueMessages queue, ReadBuffer buffer, long addedBytes) {
    resizeWindow(queue, -buffer.trimTo(2L * queue.windowBytes + Chunk.FULL_BYTES - addedBytes));
  }

  /** Keeps a small message that a client has looked up, since the next clients may do so too. */
  void keep(QueueMessages queue, long position, Message message) {
    Chunk chunk = queue.chunkWith(position);
    int size = Totals.sizeOf(message);
    if (chunk == null || size > Chunk.FULL_BYTES) {
      return;
    }
    if (chunk.resident) {
      idle.onUsed(chunk);
      return;
    }
    ReadBuffer buffer = bufferOf(queue);
    if (!buffer.expects(position)) {
      trim(queue, buffer, size);
      buffer.plan(position, size);
      buffer.onRead(position, message);
      buffer.onTaken(position);
    }
    onUsed(queue);
  }

  private void onUsed(QueueMessages queue) {
    ReadBuffer buffer = queue.buffer;
    if (buffer != null) {
      if (buffer.keptUntil < idle.sweeps()) {
        buffering.add(queue);
      }
      idle.onUsed(buffer);
    }
  }

  /** Empties the buffers that nobody uses. The statistics need the first message of a queue. */
  void sweep() {
    for (QueueMessages queue : List.copyOf(buffering)) {
      ReadBuffer buffer = queue.buffer;
      if (buffer != null && buffer.keptUntil < idle.sweeps()) {
        buffering.remove(queue);
        evict(queue, buffer, queue.firstFrom(0));
      }
    }
  }

  /**
   * Takes the messages of a buffer out of memory.
   *
   * @param spared the position of one that stays, or -1
   */
  void evict(QueueMessages queue, ReadBuffer buffer, long spared) {
    resizeWindow(queue, -buffer.dropAllBut(spared));
    queue.bytesUntilPlan = 0;
    resume(queue);
  }
}
