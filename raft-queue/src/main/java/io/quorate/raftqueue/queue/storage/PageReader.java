package io.quorate.raftqueue.queue.storage;

import io.quorate.log.v1.PageRecord;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.Pages.Extent;
import io.quorate.raftqueue.queue.storage.Pages.PageRead;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads paged chunks back into memory, verifies them and repairs damaged ones. {@link Pages} reads
 * the disk. A chunk is looked up again when its records arrive: it may have changed or be gone.
 *
 * <p>Invariant: a chunk becomes resident only when all its messages were read and verified. Until
 * then its waiting tasks wait. A chunk that cannot be read is damaged until it is repaired with the
 * messages of another replica. For one thread.
 */
final class PageReader {

  /** Bounds the memory of repairs that begin together. The scrubber finds the other chunks. */
  private static final long MAX_REPLACED_BYTES = 16 << 20;

  private final Pages pages;
  private final Totals totals;
  private final Map<ChunkKey, List<Runnable>> waiting = new LinkedHashMap<>();
  private MessageStore.DamageListener listener = (queue, first, positions, failure) -> {};
  private long maxAheadBytes = 1 << 20;
  private long maxReadingBytes = 8 << 20;
  private long largestRead;

  PageReader(Pages pages, Totals totals) {
    this.pages = pages;
    this.totals = totals;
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
    waiting.computeIfAbsent(new ChunkKey(queue, chunk.first), key -> new ArrayList<>(1)).add(then);
    read(queue, chunk);
  }

  long pollLargestRead() {
    long bytes = largestRead;
    largestRead = 0;
    return bytes;
  }

  /** As {@link MessageStore#limitReadAhead}. */
  void limitReadAhead(long bytesPerQueue, long bytesInFlight) {
    maxAheadBytes = bytesPerQueue;
    maxReadingBytes = bytesInFlight;
  }

  /** As {@link MessageStore#readAhead}; does the work once for each chunk. */
  void readAhead(QueueMessages queue, long position) {
    Chunk current = queue.index().find(position);
    if (current == null || queue.readAheadFrom == current.first || totals.pagedMessages == 0) {
      return;
    }
    queue.readAheadFrom = current.first;
    long left = maxAheadBytes;
    Chunk chunk = queue.index().after(current.first);
    while (chunk != null && left > 0 && totals.readingBytes < maxReadingBytes) {
      left -= chunk.bytes;
      // A larger message is read when its consumer has room for it.
      if (!chunk.resident && chunk.bytes <= maxReadingBytes + Chunk.FULL_BYTES) {
        read(queue, chunk);
      }
      chunk = queue.index().after(chunk.first);
    }
  }

  /**
   * Records of a chunk that are being read.
   *
   * @param own the chunk's page, which is the first record; null if it has none
   * @param extents all records
   * @param shared the shared messages that the other records have, in order
   */
  private record Read(
      ChunkKey key, @Nullable Extent own, List<Extent> extents, List<SharedMessage> shared) {}

  private void read(QueueMessages queue, Chunk chunk) {
    if (chunk.reading || chunk.damaged) {
      return;
    }
    chunk.reading = true;
    totals.readingBytes += chunk.bytes;
    largestRead = Math.max(largestRead, chunk.bytes);
    List<Extent> extents = new ArrayList<>();
    List<SharedMessage> shared = new ArrayList<>();
    Extent own = chunk.page;
    if (own != null) {
      extents.add(own);
    }
    for (SharedMessage message : chunk.sharedMessages()) {
      message.addResidentReference();
      Extent page = message.page();
      if (message.message() == null && page != null) {
        extents.add(page);
        shared.add(message);
      }
    }
    Read read = new Read(new ChunkKey(queue, chunk.first), own, extents, shared);
    pages.read(extents, results -> onRead(read, results));
  }

  private void onRead(Read read, List<PageRead> results) {
    ChunkKey key = read.key();
    Chunk chunk = key.queue().index().at(key.first());
    if (chunk == null) {
      runWaiting(key);
      return;
    }
    chunk.reading = false;
    totals.readingBytes -= chunk.bytes;
    Extent own = read.own();
    int shift = own == null ? 0 : 1;
    boolean moved = own != null && chunk.page != own;
    String failure = null;
    for (int i = 0; i < read.shared().size(); i++) {
      SharedMessage message = read.shared().get(i);
      PageRead result = results.get(i + shift);
      PageRecord record = result.record();
      if (message.message() != null || !message.isReferenced()) {
        continue;
      }
      if (record != null && matches(message, record)) {
        message.onRead(record.getMessages(0), totals);
      } else if (message.page() != read.extents().get(i + shift)) {
        moved = true;
      } else {
        failure = record == null ? result.failure() : "unexpected record";
      }
    }
    PageRecord record = own == null ? null : results.get(0).record();
    if (failure == null && own != null && !moved) {
      failure = record == null ? results.get(0).failure() : mismatch(key.queue(), chunk, record);
    }
    if (failure != null || moved) {
      chunk.sharedMessages().forEach(message -> message.removeResidentReference(totals));
      if (failure == null) {
        read(key.queue(), chunk); // from its new place
      } else {
        chunk.damaged = true;
        listener.onDamage(key.queue().queueId(), chunk.first, positions(chunk), failure);
      }
      return;
    }
    Chunk target = key.queue().index().writable(chunk);
    totals.countPaged(target, -1);
    if (record != null) {
      fill(target, record);
    }
    makeResident(key, target);
  }

  /** Records of shared messages have no identity; the size has to match. */
  static boolean matches(SharedMessage message, PageRecord record) {
    return record.getQueueId() == 0
        && record.getMessagesCount() == 1
        && Totals.sizeOf(record.getMessages(0)) == message.size();
  }

  /** Why a record does not belong to a chunk; null if it does. */
  private static @Nullable String mismatch(QueueMessages queue, Chunk chunk, PageRecord record) {
    if (record.getQueueId() != queue.queueId()
        || record.getFirstPosition() != chunk.first
        || record.getSlotsCount() != record.getMessagesCount()) {
      return "unexpected record";
    }
    int at = 0;
    for (int slot = chunk.next(0); slot >= 0; slot = chunk.next(slot + 1)) {
      if (!(chunk.content(slot) instanceof SharedMessage)) {
        while (at < record.getSlotsCount() && record.getSlots(at) < slot) {
          at++;
        }
        if (at == record.getSlotsCount()
            || record.getSlots(at) != slot
            || Totals.sizeOf(record.getMessages(at)) != chunk.size(slot)) {
          return "message " + (chunk.first + slot) + " is missing";
        }
      }
    }
    return null;
  }

  private void fill(Chunk chunk, PageRecord record) {
    for (int i = 0; i < record.getSlotsCount(); i++) {
      int slot = record.getSlots(i);
      if (chunk.has(slot) && chunk.content(slot) == null) {
        chunk.put(slot, record.getMessages(i));
        totals.pageableBytes += chunk.size(slot);
      }
    }
  }

  private void makeResident(ChunkKey key, Chunk chunk) {
    chunk.resident = true;
    chunk.damaged = false;
    QueueMessages queue = key.queue();
    queue.index().residencyChanged(chunk);
    queue.addEvictable(chunk.bytes);
    runWaiting(key);
  }

  private void runWaiting(ChunkKey key) {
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
    if (chunk.resident || chunk.reading || chunk.damaged) {
      return 0;
    }
    List<Extent> extents = new ArrayList<>();
    if (chunk.page != null) {
      extents.add(chunk.page);
    }
    for (SharedMessage message : chunk.sharedMessages()) {
      Extent page = message.page();
      if (message.message() == null && page != null) {
        extents.add(page);
      }
    }
    ChunkKey key = new ChunkKey(queue, chunk.first);
    pages.read(
        extents,
        results -> {
          Chunk current = key.queue().index().at(key.first());
          if (results.stream().anyMatch(result -> result.record() == null)
              && current != null
              && !current.resident) {
            read(key.queue(), current);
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
          read(queue, chunk);
        }
      }
    }
  }

  /** False if a damaged page remains whose messages are not in memory. */
  private boolean dropDamagedPages(QueueMessages queue, Chunk chunk, Predicate<Extent> isDamaged) {
    boolean remains = chunk.page != null && isDamaged.test(chunk.page);
    // A write that has begun unloads the chunk, and relies on its page.
    if (remains && chunk.resident && !chunk.writing) {
      queue.releasePage(queue.index().writable(chunk));
    }
    for (SharedMessage shared : chunk.sharedMessages()) {
      Extent page = shared.page();
      if (page != null && isDamaged.test(page)) {
        if (shared.message() == null) {
          remains = true;
        } else {
          shared.dropPage(pages);
        }
      }
    }
    return chunk.resident || !remains;
  }

  /** As {@link MessageStore#retryDamaged}. */
  void retry(QueueMessages queue, long first) {
    Chunk chunk = queue.index().at(first);
    if (chunk != null && !chunk.resident) {
      chunk.damaged = false;
      read(queue, chunk);
    }
  }

  private static List<Long> positions(Chunk chunk) {
    List<Long> positions = new ArrayList<>(chunk.count());
    for (int slot = chunk.next(0); slot >= 0; slot = chunk.next(slot + 1)) {
      positions.add(chunk.first + slot);
    }
    return positions;
  }

  /** As {@link MessageStore#repair}. */
  List<Long> repair(QueueMessages queue, long first, Map<Long, Message> messages) {
    Chunk damaged = queue.index().at(first);
    if (damaged == null || damaged.resident || !damaged.damaged) {
      return List.of();
    }
    List<Long> missing = new ArrayList<>();
    for (long position : positions(damaged)) {
      Message message = messages.get(position);
      if (message == null || Totals.sizeOf(message) != damaged.size(damaged.slot(position))) {
        missing.add(position);
      }
    }
    if (missing.isEmpty()) {
      replaceMessages(queue, damaged, messages);
    }
    return missing;
  }

  private void replaceMessages(QueueMessages queue, Chunk damaged, Map<Long, Message> messages) {
    Chunk chunk = queue.index().writable(damaged);
    totals.countPaged(chunk, -1);
    for (int slot = chunk.next(0); slot >= 0; slot = chunk.next(slot + 1)) {
      Message message = Objects.requireNonNull(messages.get(chunk.first + slot));
      if (chunk.content(slot) instanceof SharedMessage shared) {
        shared.addResidentReference();
        shared.repair(message, totals, pages);
      } else {
        chunk.put(slot, message);
        totals.pageableBytes += chunk.size(slot);
      }
    }
    queue.releasePage(chunk);
    makeResident(new ChunkKey(queue, chunk.first), chunk);
  }
}
