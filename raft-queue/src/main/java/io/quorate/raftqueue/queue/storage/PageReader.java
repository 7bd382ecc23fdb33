package io.quorate.raftqueue.queue.storage;

import io.quorate.log.v1.PageRecord;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.Pages.Extent;
import io.quorate.raftqueue.queue.storage.Pages.PageRead;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads paged chunks back into memory, verifies them and repairs damaged ones. {@link Pages} reads
 * the disk. A chunk is looked up again when its records arrive: it may have changed or be gone.
 *
 * <p>Invariant: a chunk becomes resident only when all its messages were read and verified. Until
 * then its waiting tasks wait. A chunk that cannot be read is damaged until it is repaired with the
 * messages of another replica.
 *
 * <p>Invariant: a load begins only while the reads in flight are within their limit. The consumers
 * of thousands of queues can wait at once, and their chunks together would not fit into the heap.
 * For one thread.
 */
final class PageReader {

  /** Bounds the memory of repairs that begin together. The scrubber finds the other chunks. */
  private static final long MAX_REPLACED_BYTES = 16 << 20;

  private final Pages pages;
  private final Totals totals;
  private final IdleChunks idle;
  private final Map<ChunkKey, List<Runnable>> waiting = new LinkedHashMap<>();

  /** The chunks that tasks wait for, and whose reads have not begun. */
  private final Set<ChunkKey> line = new LinkedHashSet<>();

  private MessageStore.DamageListener listener = (queue, first, positions, failure) -> {};
  private long maxAheadBytes = 1 << 20;
  private long maxReadingBytes = 8 << 20;
  private long largestRead;

  PageReader(Pages pages, Totals totals, IdleChunks idle) {
    this.pages = pages;
    this.totals = totals;
    this.idle = idle;
  }

  void setDamageListener(MessageStore.DamageListener damageListener) {
    listener = damageListener;
  }

  // ---- loading

  /** As {@link MessageStore#load}. */
  void load(QueueMessages queue, long position, Runnable then) {
    Chunk chunk = queue.index().find(position);
    if (chunk == null || chunk.resident) {
      then.run();
      return;
    }
    ChunkKey key = new ChunkKey(queue, chunk.first);
    waiting.computeIfAbsent(key, any -> new ArrayList<>(1)).add(then);
    if (hasRoom()) {
      read(chunk);
    } else if (!chunk.reading) {
      line.add(key);
    }
  }

  /** Whether a further read would begin at once. */
  boolean hasRoom() {
    return line.isEmpty() && isWithinLimit();
  }

  private boolean isWithinLimit() {
    return totals.readingBytes < maxReadingBytes;
  }

  long pollLargestRead() {
    long bytes = largestRead;
    largestRead = 0;
    return bytes;
  }

  /** As {@link MessageStore#allowReads}. */
  void allow(long aheadBytes, long bytesInFlight) {
    maxAheadBytes = aheadBytes;
    maxReadingBytes = bytesInFlight;
    while (!line.isEmpty() && isWithinLimit()) {
      ChunkKey key = line.iterator().next();
      line.remove(key);
      Chunk chunk = key.queue().index().at(key.first());
      if (chunk == null) {
        runWaiting(key);
      } else {
        read(chunk);
      }
    }
  }

  /** As {@link MessageStore#readAhead}; does the work once for each chunk. */
  void readAhead(QueueMessages queue, long position) {
    Chunk current = queue.index().find(position);
    if (current == null) {
      return;
    }
    idle.onUsed(current);
    if (queue.readAheadFrom == current.first || totals.pagedMessages == 0) {
      return;
    }
    queue.readAheadFrom = current.first;
    long left = idle.beginChunk(queue) ? maxAheadBytes : 0;
    Chunk chunk = queue.index().after(current.first);
    while (chunk != null && left > 0 && hasRoom()) {
      left -= chunk.bytes;
      // A larger message is read when its consumer has room for it.
      if (!chunk.resident && chunk.bytes <= maxReadingBytes + Chunk.FULL_BYTES) {
        read(chunk);
      }
      chunk = queue.index().after(chunk.first);
    }
  }

  private void read(Chunk chunk) {
    if (chunk.reading || chunk.damaged) {
      return;
    }
    ChunkKey key = beginRead(chunk);
    List<Extent> extents = pagesOf(chunk).extents();
    pages.read(extents, results -> onRead(key, extents, results));
  }

  private ChunkKey beginRead(Chunk chunk) {
    chunk.reading = true;
    totals.readingBytes += chunk.bytes;
    largestRead = Math.max(largestRead, chunk.bytes);
    return new ChunkKey(chunk.queue, chunk.first);
  }

  /**
   * Keeps a chunk in memory in which a client has looked up a message. A paged one is loaded only
   * if that needs no further read, and if it has no large message.
   *
   * @param known the pages that were read for the client
   */
  void keep(Chunk chunk, Map<Page, PageRead> known) {
    if (chunk.resident) {
      idle.onUsed(chunk);
    } else if (!chunk.reading && !chunk.damaged && chunk.bytes <= 2 * Chunk.FULL_BYTES) {
      List<Page> needed = pagesOf(chunk).all();
      if (known.keySet().containsAll(needed)) {
        onRead(
            beginRead(chunk), pagesOf(chunk).extents(), needed.stream().map(known::get).toList());
      }
    }
  }

  static ChunkPages pagesOf(Chunk paged) {
    return Objects.requireNonNull(paged.pages, "a paged chunk has pages");
  }

  private void onRead(ChunkKey key, List<Extent> extents, List<PageRead> results) {
    Chunk chunk = key.queue().index().at(key.first());
    if (chunk == null) {
      runWaiting(key);
      return;
    }
    chunk.reading = false;
    totals.readingBytes -= chunk.bytes;
    Places<Page> places = pagesOf(chunk).places();
    List<Message> messages = new ArrayList<>(chunk.count());
    for (int slot = chunk.next(0); slot >= 0; slot = chunk.next(slot + 1)) {
      Page page = places.page(slot);
      if (page == null) {
        reportDamage(chunk, "this replica has given them up, because the others had removed them");
        return;
      }
      int number = places.pages().indexOf(page);
      PageRead result = results.get(number);
      Message message = find(chunk, slot, places, result.record());
      if (message != null) {
        messages.add(message);
      } else if (page.extent() != extents.get(number)) {
        read(chunk); // from its new place
        return;
      } else {
        page.isDamaged = true;
        reportDamage(chunk, result.record() == null ? result.failure() : "unexpected record");
        return;
      }
    }
    Chunk loaded = fill(chunk, messages);
    if (results.stream().anyMatch(result -> result.record() == null)) {
      key.queue().dropPages(loaded); // it needs nothing of that page, but snapshots would name it
    }
    runWaiting(key);
  }

  private void reportDamage(Chunk chunk, String failure) {
    chunk.damaged = true;
    listener.onDamage(chunk.queue.queueId(), chunk.first, chunk.positions(), failure);
  }

  /**
   * Returns the message of a slot from the record of its page, or null if that is not the expected
   * record. A shared record does not name its chunks, so only the size can be compared.
   */
  static @Nullable Message find(
      Chunk chunk, int slot, Places<Page> places, @Nullable PageRecord record) {
    Page page = places.page(slot);
    if (record == null || page == null) {
      return null;
    }
    boolean isOwn =
        record.getQueueId() == chunk.queue.queueId() && record.getFirstPosition() == chunk.first;
    int index = Collections.binarySearch(record.getSlotsList(), places.recordSlot(slot));
    boolean isBorrowed = page.isShared || MessageStore.isCollection(chunk.queue);
    if (!(isBorrowed || isOwn) || index < 0 || index >= record.getMessagesCount()) {
      return null;
    }
    Message message = record.getMessages(index);
    return Totals.sizeOf(message) == chunk.size(slot) ? message : null;
  }

  /** Makes a paged chunk resident, with one message for each of its positions. */
  private Chunk fill(Chunk paged, List<Message> messages) {
    Chunk chunk = paged.queue.index().writable(paged);
    totals.countPaged(chunk, -1);
    int slot = -1;
    for (Message message : messages) {
      slot = chunk.next(slot + 1);
      chunk.put(slot, message);
    }
    totals.pageableBytes += chunk.bytes;
    chunk.resident = true;
    totals.countSaved(chunk, 1);
    chunk.damaged = false;
    chunk.queue.index().residencyChanged(chunk);
    chunk.queue.addEvictable(chunk.bytes);
    idle.onUsed(chunk);
    return chunk;
  }

  private void runWaiting(ChunkKey key) {
    line.remove(key);
    List<Runnable> tasks = waiting.remove(key);
    if (tasks != null) {
      tasks.forEach(Runnable::run);
    }
  }

  /** Messages were removed from a queue: runs the tasks that wait for removed chunks. */
  void onRemoved(QueueMessages queue) {
    if (waiting.isEmpty()) {
      return;
    }
    for (ChunkKey key : List.copyOf(waiting.keySet())) {
      if (key.queue() == queue && queue.index().at(key.first()) == null) {
        runWaiting(key);
      }
    }
  }

  // ---- damage

  /**
   * Begins to verify a paged chunk. If it cannot be read, it is loaded, which reports the damage.
   *
   * @return bytes being verified
   */
  long verify(QueueMessages queue, Chunk chunk) {
    if (chunk.resident || chunk.reading || chunk.damaged || chunk.isShed()) {
      return 0;
    }
    List<Extent> extents = pagesOf(chunk).extents();
    ChunkKey key = new ChunkKey(queue, chunk.first);
    pages.read(
        extents,
        results -> {
          Chunk current = key.queue().index().at(key.first());
          if (results.stream().anyMatch(result -> result.record() == null)
              && current != null
              && !current.resident
              && !current.isShed()) {
            read(current);
          }
        });
    return extents.stream().mapToLong(Extent::length).sum();
  }

  /** As {@link MessageStore#onDamagedPages}. */
  void replace(Iterable<QueueMessages> queues, Predicate<Extent> isDamaged) {
    long left = MAX_REPLACED_BYTES;
    for (QueueMessages queue : queues) {
      for (Chunk chunk = queue.index().after(-1);
          chunk != null;
          chunk = queue.index().after(chunk.first)) {
        if (!dropDamagedPages(queue, chunk, isDamaged) && left > 0) {
          left -= chunk.bytes;
          read(chunk);
        }
      }
    }
  }

  /** False if a damaged page remains whose messages are not in memory. */
  private boolean dropDamagedPages(QueueMessages queue, Chunk chunk, Predicate<Extent> isDamaged) {
    List<Page> used = chunk.pages == null ? List.of() : chunk.pages.all();
    List<Page> damaged = used.stream().filter(page -> isDamaged.test(page.extent())).toList();
    damaged.forEach(page -> page.isDamaged = true);
    if (chunk.resident && !damaged.isEmpty()) {
      queue.dropPages(chunk);
    }
    return chunk.resident || damaged.isEmpty();
  }

  /** As {@link MessageStore#retryDamaged}. */
  void retry(QueueMessages queue, long first) {
    Chunk chunk = queue.index().at(first);
    if (chunk != null && chunk.damaged) {
      chunk.damaged = false;
      read(chunk);
    }
  }

  /** As {@link MessageStore#repair}. */
  List<Long> repair(QueueMessages queue, long first, Map<Long, Message> messages) {
    Chunk damaged = queue.index().at(first);
    if (damaged == null || damaged.resident || !damaged.damaged) {
      return List.of();
    }
    List<Long> missing = new ArrayList<>();
    for (long position : damaged.positions()) {
      Message message = messages.get(position);
      if (message == null || Totals.sizeOf(message) != damaged.size(damaged.slot(position))) {
        missing.add(position);
      }
    }
    if (missing.isEmpty()) {
      queue.dropPages(fill(damaged, damaged.positions().stream().map(messages::get).toList()));
      runWaiting(new ChunkKey(queue, first));
    }
    return missing;
  }
}
