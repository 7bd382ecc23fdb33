package io.quorate.raftqueue.queue.storage;

import io.quorate.log.v1.ChunkRecord;
import io.quorate.log.v1.ColumnRecord;
import io.quorate.log.v1.EntriesRecord;
import io.quorate.log.v1.PageLocation;
import io.quorate.log.v1.PageRecord;
import io.quorate.log.v1.SnapshotRecord;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.Pages.Extent;
import io.quorate.raftqueue.queue.storage.Pages.PageFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Restores the messages of a snapshot. Those in page files stay there. */
public final class SnapshotReader {

  /** A shared message in a record of its own, as the levels below 4 write it. */
  private record PagedMessage(Page page, int size, int extra) {}

  private final MessageStore store;
  private final List<PageFile> files = new ArrayList<>();

  /** Each shared message, and each {@link Message} until its entry follows, by number. */
  private final Map<Long, Object> messages = new HashMap<>();

  private long messageCount;

  /** A chunk that is being filled with shared messages in pages. */
  private @Nullable Chunk paged;

  private Places<Page> pagedPlaces = new Places<>();
  private final Map<PageLocation, Page> sharedPages = new HashMap<>();

  private @Nullable QueueMessages trashEntry;

  public SnapshotReader(MessageStore store) {
    this.store = store;
  }

  /**
   * The following messages belong to an entry of the trash, and not to the queue that they name.
   */
  public void beginTrashEntry(QueueMessages entry) {
    trashEntry = entry;
  }

  /**
   * Restores a record that {@link SnapshotWriter#writeMessages} wrote.
   *
   * @throws IOException if it contradicts the records before it
   */
  public void read(SnapshotRecord record) throws IOException {
    switch (record.getKindCase()) {
      case MESSAGE ->
          messages.put(
              messageCount++,
              record.getShared() ? new SharedMessage(record.getMessage()) : record.getMessage());
      case SHARED_PAGE ->
          messages.put(
              messageCount++,
              new PagedMessage(
                  page(record.getSharedPage().getPage().toBuilder().setMessages(1).build(), true),
                  record.getSharedPage().getSize(),
                  record.getSharedPage().getExtra()));
      case PAGE_FILE -> files.add(store.pages().openSnapshotFile(record.getPageFile().getName()));
      case ENTRIES -> readEntries(record.getEntries());
      case CHUNK -> readChunk(record.getChunk());
      case HEADER, SESSION, QUEUE, HOLD, MOVE, END, KIND_NOT_SET ->
          throw new IOException("unexpected snapshot record " + record.getKindCase());
    }
  }

  private Page page(PageLocation location, boolean isShared) throws IOException {
    if (location.getFile() < 0
        || location.getFile() >= files.size()
        || location.getOffset() < 0
        || location.getLength() <= 0) {
      throw new IOException("invalid page location in a snapshot: " + location);
    }
    Page page = new Page(isShared);
    page.messages = (short) location.getMessages();
    page.moveTo(
        store
            .pages()
            .useExtent(files.get(location.getFile()), location.getOffset(), location.getLength()));
    return page;
  }

  private QueueMessages queue(long id) throws IOException {
    QueueMessages queue = trashEntry == null ? store.queue(id) : trashEntry;
    if (queue == null) {
      throw new IOException("invalid snapshot: messages of queue " + id + " precede the queue");
    }
    return queue;
  }

  private static long lastPosition(QueueMessages queue) {
    Chunk last = queue.index().last();
    return last == null ? 0 : last.first + last.last();
  }

  private static void checkPosition(QueueMessages queue, long position, long last)
      throws IOException {
    if (position <= last || position >= queue.nextPosition()) {
      throw new IOException(
          "invalid position in queue %d of a snapshot: expected %d to %d, got %d"
              .formatted(queue.queueId(), last + 1, queue.nextPosition() - 1, position));
    }
  }

  private static void check(boolean holds, QueueMessages queue, String problem) throws IOException {
    if (!holds) {
      throw new IOException("queue " + queue.queueId() + " of a snapshot: " + problem);
    }
  }

  // ---- entries

  private void readEntries(EntriesRecord entries) throws IOException {
    QueueMessages queue = queue(entries.getQueueId());
    int count = entries.getPositionsCount();
    check(
        entries.getMessageNumbersCount() == count && entries.getDeliveryCountsCount() == count,
        queue,
        "lists of unequal length");
    long last = lastPosition(queue);
    for (int i = 0; i < count; i++) {
      long position = entries.getPositions(i);
      checkPosition(queue, position, last);
      addEntry(
          queue, position, message(entries.getMessageNumbers(i)), entries.getDeliveryCounts(i));
      last = position;
    }
    addPaged();
    for (int column = 0; column < checkedColumns(entries.getColumnsList(), queue); column++) {
      ColumnRecord values = entries.getColumns(column);
      for (int i = 0; i < values.getIndexesCount(); i++) {
        int index = values.getIndexes(i);
        check(index >= 0 && index < count, queue, "a value without its message");
        queue.setValue(Column.values()[column], entries.getPositions(index), values.getValues(i));
      }
    }
  }

  private static int checkedColumns(List<ColumnRecord> columns, QueueMessages queue)
      throws IOException {
    check(columns.size() <= Column.values().length, queue, "an unknown column");
    for (ColumnRecord column : columns) {
      check(column.getIndexesCount() == column.getValuesCount(), queue, "lists of unequal length");
    }
    return columns.size();
  }

  private void addEntry(QueueMessages queue, long position, Object message, int deliveryCount) {
    if (message instanceof PagedMessage stored) {
      if (paged == null || !paged.accepts(position)) {
        addPaged();
        paged = new Chunk(queue, position);
        pagedPlaces = new Places<>();
      }
      paged.add(paged.slot(position), null, stored.size(), stored.extra(), deliveryCount);
      pagedPlaces.put(paged.slot(position), stored.page(), 0);
    } else {
      addPaged();
      int size =
          message instanceof SharedMessage shared
              ? shared.size()
              : Totals.sizeOf((Message) message);
      queue.add(position, message, size, deliveryCount);
    }
  }

  private void addPaged() {
    Chunk chunk = paged;
    if (chunk != null) {
      paged = null;
      chunk.unload();
      chunk.pages = ChunkPages.of(pagedPlaces);
      chunk.queue.add(chunk);
    }
  }

  private Object message(long number) throws IOException {
    Object message = messages.get(number);
    if (message == null) {
      throw new IOException("missing message " + number + " in a snapshot");
    }
    if (message instanceof Message) {
      messages.remove(number);
    }
    return message;
  }

  // ---- chunks in pages

  private void readChunk(ChunkRecord record) throws IOException {
    QueueMessages queue = queue(record.getQueueId());
    long first = record.getFirstPosition();
    checkPosition(queue, first, lastPosition(queue));
    check(
        record.getSharedSlotsCount() == record.getMessageNumbersCount()
            && record.getRequeuedSlotsCount() == record.getDeliveryCountsCount()
            && record.getLiveCount() <= Chunk.SIZE / Long.SIZE,
        queue,
        "lists of unequal length");
    Chunk chunk = new Chunk(queue, first);
    int index = 0;
    for (int slot = 0; slot < record.getLiveCount() * Long.SIZE; slot++) {
      if ((record.getLive(slot >> 6) >>> slot & 1) != 0) {
        check(
            record.getSizesCount() == 1 || index < record.getSizesCount(), queue, "missing sizes");
        int size = record.getSizes(record.getSizesCount() == 1 ? 0 : index);
        int extras = record.getExtrasCount();
        check(extras <= 1 || index < extras, queue, "missing sizes");
        int extra = extras == 0 ? Chunk.UNKNOWN : record.getExtras(extras == 1 ? 0 : index);
        chunk.add(slot, null, size, extra, 0);
        index++;
      }
    }
    check(chunk.count() > 0, queue, "a chunk without messages");
    checkPosition(queue, first + chunk.last(), first - 1);
    for (int i = 0; i < record.getRequeuedSlotsCount(); i++) {
      check(chunk.has(record.getRequeuedSlots(i)), queue, "a delivery count without its message");
      chunk.setDeliveryCount(record.getRequeuedSlots(i), record.getDeliveryCounts(i));
    }
    for (int column = 0; column < checkedColumns(record.getColumnsList(), queue); column++) {
      ColumnRecord values = record.getColumns(column);
      for (int i = 0; i < values.getIndexesCount(); i++) {
        check(chunk.has(values.getIndexes(i)), queue, "a value without its message");
        chunk.setValue(Column.values()[column], values.getIndexes(i), values.getValues(i));
      }
    }
    chunk.unload();
    chunk.pages = pages(record, chunk);
    queue.add(chunk);
  }

  private ChunkPages pages(ChunkRecord record, Chunk chunk) throws IOException {
    if (record.getIsShed()) {
      return ChunkPages.SHED;
    }
    if (record.getPagesCount() > 0) {
      List<Page> pages = new ArrayList<>();
      for (PageLocation location : record.getPagesList()) {
        if (!sharedPages.containsKey(location)) {
          sharedPages.put(location, page(location, true));
        }
        pages.add(sharedPages.get(location));
      }
      return new ChunkPages(pages, record.getPlaces().toByteArray());
    }
    Page own = page(record.getPage(), false);
    if (record.getSharedSlotsCount() == 0) {
      return new ChunkPages(List.of(own), null);
    }
    Places<Page> places = new Places<>();
    for (int i = 0; i < record.getSharedSlotsCount(); i++) {
      check(chunk.has(record.getSharedSlots(i)), chunk.queue, "a shared slot without its message");
      places.put(record.getSharedSlots(i), singlePage(record.getMessageNumbers(i)), 0);
    }
    for (int slot = chunk.next(0); slot >= 0; slot = chunk.next(slot + 1)) {
      if (places.page(slot) == null) {
        places.put(slot, own, slot);
      }
    }
    List<Page> pages = new ArrayList<>(places.pages());
    if (!pages.contains(own)) {
      pages.add(own); // to release it now could delete a file that later chunks name
    }
    return new ChunkPages(pages, places.encode());
  }

  /** After a repair, an earlier release could have a paged chunk's shared message in no page. */
  private Page singlePage(long number) throws IOException {
    Object message = message(number);
    if (message instanceof PagedMessage stored) {
      return stored.page();
    }
    if (!(message instanceof SharedMessage shared)) {
      throw new IOException("message " + number + " of a snapshot: expected a shared message");
    }
    PageRecord record =
        PageRecord.newBuilder()
            .setVersion(Pages.FORMAT_VERSION)
            .addSlots(0)
            .addMessages(shared.message())
            .build();
    List<Extent> written = store.pages().writeNow(List.of(record));
    if (written == null) {
      throw new IOException("cannot write message " + number + " of a snapshot to a page file");
    }
    Page page = new Page(true);
    page.moveTo(written.get(0));
    messages.put(
        number,
        new PagedMessage(page, shared.size(), shared.size() - shared.message().getBody().size()));
    return page;
  }
}
