package io.quorate.raftqueue.queue.storage;

import io.quorate.raftqueue.queue.storage.Pages.Extent;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Moves the remaining messages out of pages and files that are partly unused, so that these can be
 * deleted. It works off one plan at a time, in small steps. For one thread.
 */
final class PageCompactor {

  /** No chunk is written again to free less. */
  private static final long MIN_GAIN_BYTES = 4 << 10;

  /** Bounds the memory of the chunks that are loaded to be written again. */
  private static final long MAX_REWRITING_BYTES = 2 << 20;

  private final Collection<QueueMessages> queues;
  private final Pages pages;
  private final Totals totals;
  private final PageReader reader;
  private final PageWriter writer;
  private final Deque<ChunkKey> thinChunks = new ArrayDeque<>();

  /** When the chunks last came a look closer to being settled. */
  private @Nullable Long lookedNanos;

  /** The latest one. */
  private @Nullable PageErasure erasure;

  PageCompactor(
      Collection<QueueMessages> queues,
      Pages pages,
      Totals totals,
      PageReader reader,
      PageWriter writer) {
    this.queues = queues;
    this.pages = pages;
    this.totals = totals;
    this.reader = reader;
    this.writer = writer;
  }

  /** As {@link MessageStore#beginErasure}. */
  void beginErasure() {
    totals.pageGeneration++;
    erasure = new PageErasure(queues, pages);
  }

  MessageStore.Erasure erasure() {
    return erasure == null ? MessageStore.Erasure.COMPLETE : erasure.progress();
  }

  /** As {@link MessageStore#planCompaction}. */
  void plan(Pages.Room room) {
    if (erasure != null && erasure.progress() == MessageStore.Erasure.UNFINISHED) {
      erasure.allow(room);
      return;
    }
    long left = room.bytes() - pages.planCompaction(room);
    thinChunks.clear();
    if (!totals.mayHaveThinChunks || totals.pages == 0) {
      return;
    }
    totals.mayHaveThinChunks = false;
    boolean isLook =
        lookedNanos == null || room.nowNanos() - lookedNanos >= Pages.Room.SETTLED_NANOS;
    if (isLook) {
      lookedNanos = room.nowNanos();
    }
    for (QueueMessages queue : queues) {
      Chunk head = queue.index().after(-1); // consumers are about to empty it
      for (Chunk chunk : queue.index().all()) {
        if (isLook && chunk.looksUntilSettled > 0) {
          chunk.looksUntilSettled--;
        }
        if (chunk != head && isThin(chunk)) {
          totals.mayHaveThinChunks = true;
          // A backlog that leaves in a scattered order would be written again after each third.
          if (chunk.looksUntilSettled > 0 && !room.isScarce()) {
            continue;
          }
          left -= chunk.bytes;
          if (left < 0) {
            return;
          }
          thinChunks.add(new ChunkKey(queue, chunk.first));
        }
      }
    }
  }

  /** Whether a record of its own would take a third less than the chunk's share of its pages. */
  private static boolean isThin(Chunk chunk) {
    if (chunk.pages == null || chunk.damaged) {
      return false;
    }
    long share = 0;
    double messages = 0;
    for (Page page : chunk.pages.all()) {
      share += page.bytes / page.references();
      messages +=
          (double) (page.messages > 0 ? page.messages : chunk.limit() - chunk.first)
              / page.references();
    }
    long needed = Totals.recordBytes(chunk.bytes, chunk.count());
    // The size of a message leaves out its routing key, so the bytes alone prove nothing.
    return share > needed * 3 / 2 + MIN_GAIN_BYTES && messages > chunk.count();
  }

  boolean isWorking() {
    return isMoving() || (erasure != null && erasure.isWorking());
  }

  private boolean isMoving() {
    return !thinChunks.isEmpty() || pages.isCompacting();
  }

  void step() {
    PageErasure current = erasure;
    if (current != null && !isMoving()) {
      current.step(thinChunks);
    }
    move();
    if (current != null && !isMoving()) {
      current.awaitDisk();
    }
  }

  private boolean needsRewrite(Chunk chunk) {
    return isThin(chunk) || (erasure != null && !chunk.damaged && erasure.hasStalePage(chunk));
  }

  private void move() {
    List<Extent> extents = pages.extentsToMove();
    if (!extents.isEmpty()) {
      pages.copy(extents, copies -> onCopied(extents, copies));
    }
    while (!thinChunks.isEmpty()
        && reader.hasRoom()
        && totals.readingBytes + totals.writingBytes < MAX_REWRITING_BYTES) {
      ChunkKey key = thinChunks.remove();
      Chunk chunk = key.queue().index().at(key.first());
      if (chunk != null && needsRewrite(chunk)) {
        reader.chunks().load(chunk, () -> rewrite(key));
      }
    }
  }

  private void rewrite(ChunkKey key) {
    Chunk chunk = key.queue().index().at(key.first());
    if (chunk != null && chunk.resident && needsRewrite(chunk)) {
      writer.pageOut(key.queue(), key.queue().dropPages(chunk), false);
    }
  }

  /** A damaged record would keep its file for as long as nobody reads it. */
  private void repairIfDamaged(Extent extent) {
    pages.read(
        List.of(extent),
        results -> {
          if (results.get(0).record() == null && extent.isUsed()) {
            reader.chunks().replace(queues, other -> other == extent);
          }
        });
  }

  private void onCopied(List<Extent> originals, List<@Nullable Extent> copies) {
    for (int i = 0; i < originals.size(); i++) {
      Extent original = originals.get(i);
      Extent copy = copies.get(i);
      Page page = original.owner;
      if (copy == null) {
        repairIfDamaged(original);
      } else if (page == null) {
        pages.release(copy);
      } else {
        page.moveTo(copy);
        original.owner = null;
        pages.release(original);
      }
    }
  }
}
