package io.quorate.raftqueue.queue.storage;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.ChunkRecord;
import io.quorate.log.v1.ColumnRecord;
import io.quorate.log.v1.EntriesRecord;
import io.quorate.log.v1.PageFileRecord;
import io.quorate.log.v1.PageLocation;
import io.quorate.log.v1.SharedPageRecord;
import io.quorate.log.v1.SnapshotEnd;
import io.quorate.log.v1.SnapshotRecord;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.Pages.Extent;
import io.quorate.raftqueue.queue.storage.Pages.PageFile;
import java.io.IOException;
import java.io.OutputStream;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes a snapshot as length-delimited records; the last has their number. Records in page files
 * are named, not copied, and their files become part of the snapshot. For one thread.
 */
public final class SnapshotWriter {

  private static final int ENTRIES_PER_RECORD = 1024;

  /** Approximate bytes of messages between two records of entries. */
  private static final long MESSAGE_BYTES_PER_RECORD = 1 << 20;

  private final OutputStream out;

  /** Numbers of the page files named so far. */
  private final Map<PageFile, Integer> files = new IdentityHashMap<>();

  private final boolean sharesRecords;

  /** Numbers of each {@link SharedMessage}, and each {@link Page} of one, written so far. */
  private final Map<Object, Long> numbers = new HashMap<>();

  private final Map<Page, Extent> extents = new IdentityHashMap<>();
  private long messages;
  private long records;

  /** Bytes of messages since the last record of entries. */
  private long messageBytes;

  /**
   * @param sharesRecords see {@link MessageStore#shareRecords}
   */
  public SnapshotWriter(OutputStream out, boolean sharesRecords) {
    this.sharesRecords = sharesRecords;
    this.out = out;
  }

  public void write(SnapshotRecord.Builder record) throws IOException {
    record.build().writeDelimitedTo(out);
    records++;
  }

  /** Ends the snapshot. */
  public void end() throws IOException {
    SnapshotRecord.newBuilder()
        .setEnd(SnapshotEnd.newBuilder().setRecords(records))
        .build()
        .writeDelimitedTo(out);
  }

  /** The page files that the snapshot names. */
  public Set<PageFile> files() {
    return files.keySet();
  }

  public void writeMessages(QueueMessages.Capture queue) throws IOException {
    EntriesRecord.Builder entries = EntriesRecord.newBuilder().setQueueId(queue.queueId);
    messageBytes = 0;
    for (Chunk chunk : queue.chunks) {
      ChunkPages pages = chunk.pages;
      if (pages != null && (sharesRecords || chunk.isShed() || ownPage(pages) != null)) {
        flush(entries);
        write(SnapshotRecord.newBuilder().setChunk(chunk(queue.queueId, chunk, pages)));
      } else {
        Places<Page> places = pages == null ? null : pages.places();
        for (int slot = chunk.next(0); slot >= 0; slot = chunk.next(slot + 1)) {
          entries.addPositions(chunk.first + slot);
          entries.addMessageNumbers(
              number(places == null ? chunk.content(slot) : places.page(slot), chunk, slot));
          entries.addDeliveryCounts(chunk.deliveryCount(slot));
          addValues(
              chunk,
              slot,
              entries.getPositionsCount() - 1,
              entries.getColumnsBuilderList(),
              entries::addColumns);
          if (entries.getPositionsCount() == ENTRIES_PER_RECORD
              || messageBytes >= MESSAGE_BYTES_PER_RECORD) {
            flush(entries);
          }
        }
      }
    }
    flush(entries);
  }

  /** Writes the chunks that are in pages, unless they are known to be damaged. */
  public void writeChunks(QueueMessages.Capture queue) throws IOException {
    for (Chunk chunk : queue.chunks) {
      if (chunk.pages != null && !chunk.damaged) {
        write(
            SnapshotRecord.newBuilder()
                .setChunk(chunk(queue.queueId, chunk, chunk.pages).clearColumns()));
      }
    }
  }

  private void flush(EntriesRecord.Builder entries) throws IOException {
    if (entries.getPositionsCount() > 0) {
      write(SnapshotRecord.newBuilder().setEntries(entries));
      entries.clearPositions().clearMessageNumbers().clearDeliveryCounts().clearColumns();
      messageBytes = 0;
    }
  }

  /**
   * @param records up to the last column with a value: an earlier release may not know later ones
   */
  private static void addValues(
      Chunk chunk,
      int slot,
      int index,
      List<ColumnRecord.Builder> records,
      Consumer<ColumnRecord> add) {
    for (Column column : Column.values()) {
      long value = chunk.value(column, slot);
      if (value != 0) {
        while (records.size() <= column.ordinal()) {
          add.accept(ColumnRecord.getDefaultInstance());
        }
        records.get(column.ordinal()).addIndexes(index).addValues(value);
      }
    }
  }

  private ChunkRecord.Builder chunk(long queueId, Chunk chunk, ChunkPages pages)
      throws IOException {
    ChunkRecord.Builder record =
        ChunkRecord.newBuilder().setQueueId(queueId).setFirstPosition(chunk.first);
    for (long word : chunk.live()) {
      record.addLive(word);
    }
    for (int slot = chunk.next(0); slot >= 0; slot = chunk.next(slot + 1)) {
      if (chunk.sizesDiffer() || record.getSizesCount() == 0) {
        record.addSizes(chunk.size(slot));
      }
      if (chunk.extrasDiffer() || record.getExtrasCount() == 0) {
        record.addExtras(chunk.extra(slot));
      }
      if (chunk.deliveryCount(slot) != 0) {
        record.addRequeuedSlots(slot).addDeliveryCounts(chunk.deliveryCount(slot));
      }
      if (chunk.hasColumns()) {
        addValues(chunk, slot, slot, record.getColumnsBuilderList(), record::addColumns);
      }
    }
    return chunk.isShed() ? record.setIsShed(true) : addPages(record, chunk, pages);
  }

  private ChunkRecord.Builder addPages(ChunkRecord.Builder record, Chunk chunk, ChunkPages pages)
      throws IOException {
    byte[] encoded = pages.encoded();
    if (encoded != null && sharesRecords) {
      for (Page page : pages.all()) {
        record.addPages(location(page));
      }
      return record.setPlaces(ByteString.copyFrom(encoded));
    }
    Page own = Objects.requireNonNull(ownPage(pages));
    if (encoded != null) {
      Places<Page> places = pages.places();
      for (int slot = chunk.next(0); slot >= 0; slot = chunk.next(slot + 1)) {
        if (places.page(slot) != own) {
          record.addSharedSlots(slot).addMessageNumbers(number(places.page(slot), chunk, slot));
        }
      }
    }
    return record.setPage(location(own));
  }

  private static @Nullable Page ownPage(ChunkPages pages) {
    return pages.all().stream().filter(page -> !page.isShared).findAny().orElse(null);
  }

  private PageLocation.Builder location(Page of) throws IOException {
    // A compaction may move a shared page meanwhile, and two places would be restored as two pages.
    Extent page =
        of.isShared && sharesRecords ? extents.computeIfAbsent(of, Page::extent) : of.extent();
    Integer known = files.get(page.file());
    int file = known == null ? files.size() : known;
    if (known == null) {
      files.put(page.file(), file);
      write(
          SnapshotRecord.newBuilder()
              .setPageFile(PageFileRecord.newBuilder().setName(page.file().name())));
    }
    return PageLocation.newBuilder()
        .setFile(file)
        .setOffset(page.offset())
        .setLength(page.length())
        .setMessages(sharesRecords ? of.messages : 0);
  }

  /** The number of a message; writes the message first if it is new. */
  private long number(@Nullable Object content, Chunk chunk, int slot) throws IOException {
    Long known = content instanceof Message ? null : numbers.get(content);
    if (known != null) {
      return known;
    }
    if (content instanceof Message message) {
      write(message, false);
    } else if (content instanceof SharedMessage shared) {
      write(shared.message(), true);
      numbers.put(shared, messages);
    } else if (content instanceof Page page) {
      PageLocation.Builder place = location(page);
      write(
          SnapshotRecord.newBuilder()
              .setSharedPage(
                  SharedPageRecord.newBuilder()
                      .setPage(place)
                      .setSize(chunk.size(slot))
                      .setExtra(chunk.extra(slot))));
      numbers.put(page, messages);
    } else {
      throw new IllegalStateException("a message is neither in memory nor in a page");
    }
    return messages++;
  }

  private void write(Message message, boolean shared) throws IOException {
    messageBytes += Totals.sizeOf(message);
    write(SnapshotRecord.newBuilder().setMessage(message).setShared(shared));
  }
}
