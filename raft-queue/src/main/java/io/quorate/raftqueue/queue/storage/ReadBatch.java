package io.quorate.raftqueue.queue.storage;

import io.quorate.log.v1.PageRecord;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.Pages.Extent;
import io.quorate.raftqueue.queue.storage.Pages.PageRead;
import io.quorate.raftqueue.queue.storage.Pages.Part;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Paged messages of one queue that are read together. It asks for each record once, and only for
 * the wanted messages in it. For one thread.
 */
final class ReadBatch {

  enum Outcome {
    READ,
    /** Its record has been moved or replaced meanwhile, so a second read finds it. */
    MOVED,
    /** Its page is marked as damaged. */
    DAMAGED
  }

  interface Receiver {
    /**
     * @param message null unless it was read
     */
    void accept(long position, Outcome outcome, @Nullable Message message);
  }

  /** The chunk may have left its queue when the record arrives. */
  private record Wanted(Chunk chunk, int slot, int recordSlot) {}

  private final QueueMessages queue;
  private long[] positions = new long[8];
  private int count;
  private long bytes;

  ReadBatch(QueueMessages queue) {
    this.queue = queue;
  }

  /** Adds a message of a paged chunk that is not shed. */
  void add(long position, int size) {
    if (count == positions.length) {
      positions = Arrays.copyOf(positions, 2 * count);
    }
    positions[count++] = position;
    bytes += size;
  }

  int count() {
    return count;
  }

  /** Returns what its messages take in memory. */
  long bytes() {
    return bytes;
  }

  /**
   * @param then runs after the receiver has got all messages
   */
  void read(Pages pages, Receiver receiver, Runnable then) {
    Map<Page, List<Wanted>> byPage = groupByPage();
    List<Part> parts = new ArrayList<>(byPage.size());
    byPage.forEach(
        (page, wanted) -> {
          BitSet slots = new BitSet(Chunk.SIZE);
          wanted.forEach(one -> slots.set(one.recordSlot()));
          parts.add(new Part(page.extent(), slots));
        });
    pages.readParts(
        parts,
        results -> {
          int index = 0;
          for (Map.Entry<Page, List<Wanted>> page : byPage.entrySet()) {
            pass(
                page.getKey(),
                parts.get(index).extent(),
                page.getValue(),
                results.get(index),
                receiver);
            index++;
          }
          then.run();
        });
  }

  private Map<Page, List<Wanted>> groupByPage() {
    Arrays.sort(positions, 0, count);
    Map<Page, List<Wanted>> byPage = new LinkedHashMap<>();
    Chunk chunk = null;
    Places<Page> places = null;
    for (int i = 0; i < count; i++) {
      if (chunk == null || positions[i] >= chunk.limit()) {
        chunk = Objects.requireNonNull(queue.index().find(positions[i]));
        places = chunk.written().encoded() == null ? null : chunk.written().places();
      }
      int slot = chunk.slot(positions[i]);
      Page page = places == null ? chunk.written().all().get(0) : places.page(slot);
      byPage
          .computeIfAbsent(Objects.requireNonNull(page), any -> new ArrayList<>())
          .add(new Wanted(chunk, slot, places == null ? slot : places.recordSlot(slot)));
    }
    return byPage;
  }

  private static void pass(
      Page page, Extent extent, List<Wanted> wanted, PageRead result, Receiver receiver) {
    PageRecord record = result.record();
    for (Wanted one : wanted) {
      Message message = page.find(record, one.recordSlot(), one.chunk(), one.slot());
      Outcome outcome = Outcome.READ;
      if (message == null) {
        outcome = extent.isUsed() ? Outcome.DAMAGED : Outcome.MOVED;
        page.isDamaged |= outcome == Outcome.DAMAGED;
      }
      receiver.accept(one.chunk().first + one.slot(), outcome, message);
    }
  }
}
