package io.quorate.raftqueue.queue.storage;

import io.quorate.log.v1.PageRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Decides where the messages of a resident chunk go: which pages of other chunks it uses, and which
 * records it writes. The caller retains the pages before it lays out another chunk.
 */
final class PageLayout {
  /** Bounds the memory of a paged chunk, and the reads that load it. */
  static final int MAX_BORROWED_PAGES = 16;

  /** A chunk keeps pages of others on disk that have at most so many times its size. */
  private static final int MAX_READ_FACTOR = 4;

  private final Chunk chunk;
  private final Places<Page> places = new Places<>();
  private final Map<Page, PageRecord> records = new LinkedHashMap<>();

  /**
   * @param sharesRecords see {@link MessageStore#shareRecords}
   */
  PageLayout(Chunk chunk, boolean sharesRecords) {
    this.chunk = chunk;
    if (chunk.hadShared) {
      Map<Page, Long> written = writtenBytes();
      borrow(sharesRecords ? worthBorrowing(written) : written.keySet());
      if (sharesRecords) {
        addSharedRecord();
      } else {
        addSingleRecords();
      }
    }
    addOwnRecord();
  }

  ChunkPages pages() {
    return ChunkPages.of(places);
  }

  /** Returns the new pages, in the order in which they are to be written. */
  Map<Page, PageRecord> records() {
    return records;
  }

  /** Returns how much of the chunk each existing page has. */
  private Map<Page, Long> writtenBytes() {
    Map<Page, Long> written = new LinkedHashMap<>();
    for (int slot = chunk.next(0); slot >= 0; slot = chunk.next(slot + 1)) {
      if (chunk.content(slot) instanceof SharedMessage shared) {
        Page page = shared.page();
        if (page != null && page.generation == generation()) {
          written.merge(page, (long) shared.size(), Long::sum);
        }
      }
    }
    return written;
  }

  private short generation() {
    return chunk.queue.store().totals().pageGeneration;
  }

  /** A queue that gets only a few messages of each page is better off with its own copy. */
  private Set<Page> worthBorrowing(Map<Page, Long> written) {
    List<Map.Entry<Page, Long>> best = new ArrayList<>(written.entrySet());
    best.sort(Comparator.comparingDouble(one -> (double) one.getKey().bytes / one.getValue()));
    Set<Page> chosen = new HashSet<>();
    long left = MAX_READ_FACTOR * chunk.bytes + Chunk.FULL_BYTES;
    for (Map.Entry<Page, Long> one : best) {
      if (chosen.size() < MAX_BORROWED_PAGES && one.getKey().bytes <= left) {
        chosen.add(one.getKey());
        left -= one.getKey().bytes;
      }
    }
    return chosen;
  }

  private void borrow(Set<Page> pages) {
    for (int slot = chunk.next(0); slot >= 0; slot = chunk.next(slot + 1)) {
      if (chunk.content(slot) instanceof SharedMessage shared) {
        Page page = shared.page();
        if (page != null && pages.contains(page)) {
          places.put(slot, page, shared.recordSlot());
        }
      }
    }
  }

  private void addSharedRecord() {
    Page page = new Page(true);
    PageRecord.Builder record = PageRecord.newBuilder();
    long bytes = 0;
    for (int slot = unplaced(0); slot >= 0; slot = unplaced(slot + 1)) {
      if (chunk.content(slot) instanceof SharedMessage shared) {
        places.put(slot, page, append(shared, page, record));
        bytes += shared.size();
      }
    }
    if (bytes > 0) {
      fillUp(page, record, Chunk.FULL_BYTES - bytes);
      add(page, record);
    }
  }

  /**
   * Adds messages of the next chunk. The chunks of different queues begin at different messages,
   * and each would otherwise write a small record of those that no other has written yet.
   */
  private void fillUp(Page page, PageRecord.Builder record, long roomBytes) {
    Chunk next = chunk.queue.index().after(chunk.first);
    if (next == null || next.pages != null || next.writing || places.pages().size() == 1) {
      return;
    }
    long left = roomBytes;
    for (int slot = next.next(0);
        slot >= 0 && record.getSlotsCount() < Chunk.SIZE && next.size(slot) <= left;
        slot = next.next(slot + 1)) {
      if (next.content(slot) instanceof SharedMessage shared && shared.page() == null) {
        append(shared, page, record);
        left -= shared.size();
      }
    }
  }

  private void addSingleRecords() {
    for (int slot = unplaced(0); slot >= 0; slot = unplaced(slot + 1)) {
      if (chunk.content(slot) instanceof SharedMessage shared) {
        Page page = new Page(true);
        PageRecord.Builder record = PageRecord.newBuilder();
        places.put(slot, page, append(shared, page, record));
        add(page, record);
      }
    }
  }

  /** Returns the message's slot in the record. */
  private static int append(SharedMessage shared, Page page, PageRecord.Builder record) {
    int slot = record.getSlotsCount();
    record.addSlots(slot).addMessages(shared.message());
    shared.setPlace(page, slot);
    return slot;
  }

  private void addOwnRecord() {
    Page page = new Page(false);
    PageRecord.Builder record =
        PageRecord.newBuilder().setQueueId(chunk.queue.queueId()).setFirstPosition(chunk.first);
    for (int slot = unplaced(0); slot >= 0; slot = unplaced(slot + 1)) {
      record.addSlots(slot).addMessages(Objects.requireNonNull(chunk.message(slot)));
      places.put(slot, page, slot);
    }
    if (record.getSlotsCount() > 0) {
      add(page, record);
    }
  }

  private int unplaced(int from) {
    int slot = chunk.next(from);
    while (slot >= 0 && places.page(slot) != null) {
      slot = chunk.next(slot + 1);
    }
    return slot;
  }

  private void add(Page page, PageRecord.Builder builder) {
    PageRecord record = builder.setVersion(Pages.FORMAT_VERSION).build();
    page.bytes = record.getSerializedSize();
    page.messages = (short) record.getMessagesCount();
    page.generation = generation();
    records.put(page, record);
  }
}
