package io.quorate.raftqueue.queue.storage;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.Pages.Extent;
import io.quorate.raftqueue.queue.storage.Pages.PageRead;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Reads whole chunks back into memory, so that they can be written again or repaired. It verifies
 * whole records. A chunk is looked up again when its records arrive: it may have changed or be
 * gone.
 *
 * <p>Invariant: a chunk becomes resident only when all its messages were read and verified. A chunk
 * that cannot be read is damaged until it is repaired with the messages of another replica. For one
 * thread.
 */
final class ChunkLoader {

  /** Bounds the memory of repairs that begin together. The scrubber finds the other chunks. */
  private static final long MAX_REPLACED_BYTES = 16 << 20;

  private final Pages pages;
  private final Totals totals;
  private final IdleChunks idle;
  private final Consumer<QueueMessages> onLoaded;
  private MessageStore.DamageListener listener = (queue, first, positions, failure) -> {};

  /**
   * @param onLoaded gets the queue of each chunk that has become resident
   */
  ChunkLoader(Pages pages, Totals totals, IdleChunks idle, Consumer<QueueMessages> onLoaded) {
    this.pages = pages;
    this.totals = totals;
    this.idle = idle;
    this.onLoaded = onLoaded;
  }

  void setDamageListener(MessageStore.DamageListener damageListener) {
    listener = damageListener;
  }

  // ---- loading

  /** Loads a chunk or reports its damage, unless one of the two has begun. */
  void load(Chunk chunk) {
    load(chunk, () -> {});
  }

  /**
   * @param then runs if the chunk is resident, or if this call makes it so
   */
  void load(Chunk chunk, Runnable then) {
    if (chunk.resident) {
      then.run();
    } else if (!chunk.reading && !chunk.damaged) {
      chunk.reading = true;
      totals.readingBytes += chunk.bytes;
      totals.largestRead = Math.max(totals.largestRead, chunk.bytes);
      ChunkKey key = new ChunkKey(chunk.queue, chunk.first);
      List<Extent> extents = chunk.written().extents();
      pages.read(extents, results -> onRead(key, extents, results, then));
    }
  }

  private void onRead(ChunkKey key, List<Extent> extents, List<PageRead> results, Runnable then) {
    Chunk chunk = key.queue().index().at(key.first());
    if (chunk == null) {
      return;
    }
    chunk.reading = false;
    totals.readingBytes -= chunk.bytes;
    Places<Page> places = chunk.written().places();
    List<Message> messages = new ArrayList<>(chunk.count());
    for (int slot = chunk.next(0); slot >= 0; slot = chunk.next(slot + 1)) {
      Page page = places.page(slot);
      if (page == null) {
        reportDamage(chunk, "this replica has given them up, because the others had removed them");
        return;
      }
      int number = places.pages().indexOf(page);
      PageRead result = results.get(number);
      Message message = page.find(result.record(), places.recordSlot(slot), chunk, slot);
      if (message != null) {
        messages.add(message);
      } else if (page.extent() != extents.get(number)) {
        load(chunk, then); // from its new place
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
    } else {
      places.pages().forEach(page -> page.isDamaged = false); // an earlier failure has passed
    }
    onLoaded.accept(key.queue());
    then.run();
  }

  private void reportDamage(Chunk chunk, String failure) {
    chunk.damaged = true;
    listener.onDamage(chunk.queue.queueId(), chunk.first, chunk.positions(), failure);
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
    List<Extent> extents = chunk.written().extents();
    ChunkKey key = new ChunkKey(queue, chunk.first);
    pages.read(
        extents,
        results -> {
          Chunk current = key.queue().index().at(key.first());
          if (results.stream().anyMatch(result -> result.record() == null)
              && current != null
              && !current.resident
              && !current.isShed()) {
            load(current);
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
          load(chunk);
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
      load(chunk);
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
      onLoaded.accept(queue);
    }
    return missing;
  }
}
