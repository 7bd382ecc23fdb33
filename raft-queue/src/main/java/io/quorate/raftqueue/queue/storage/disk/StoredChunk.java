package io.quorate.raftqueue.queue.storage.disk;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.ChunkRecord;
import io.quorate.log.v1.PageLocation;
import io.quorate.raftqueue.queue.storage.KeptMessages;
import io.quorate.raftqueue.queue.storage.Places;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Where the files on a disk have messages of one chunk. Immutable. */
final class StoredChunk {
  /** A record in a page file; {@code messages} is as in {@link PageLocation}. */
  record Location(Path file, long offset, int length, int messages) {
    static Location of(PageLocation page, Path file) {
      return new Location(file, page.getOffset(), page.getLength(), page.getMessages());
    }

    PageLocation toRecord(int fileNumber) {
      return PageLocation.newBuilder()
          .setFile(fileNumber)
          .setOffset(offset)
          .setLength(length)
          .setMessages(messages)
          .build();
    }
  }

  final long queueId;
  final long first;

  /** The position after its last message. */
  final long limit;

  final List<Location> pages;
  private final byte[] encoded;

  StoredChunk(long queueId, long first, Places<Location> places) {
    this.queueId = queueId;
    this.first = first;
    this.limit = first + places.end();
    this.pages = List.copyOf(places.pages());
    this.encoded = places.encode();
  }

  /** Returns the places of the messages of a chunk in a snapshot of level 4. */
  static Places<Location> placesOf(ChunkRecord chunk, Function<PageLocation, Location> locate) {
    Places<Location> all = decode(chunk, locate);
    Location own = chunk.hasPage() ? locate.apply(chunk.getPage()) : null;
    Places<Location> live = new Places<>();
    for (int slot = 0; slot < chunk.getLiveCount() * Long.SIZE; slot++) {
      Location page = own == null ? all.page(slot) : own;
      if (page != null && ((chunk.getLive(slot >> 6) >>> slot) & 1) != 0) {
        live.put(slot, page, own == null ? all.recordSlot(slot) : slot);
      }
    }
    return live;
  }

  static Places<Location> decode(ChunkRecord chunk, Function<PageLocation, Location> locate) {
    return Places.decode(
        chunk.getPagesList().stream().map(locate).toList(), chunk.getPlaces().toByteArray());
  }

  Places<Location> places() {
    return Places.decode(pages, encoded);
  }

  /** Returns the part of it whose pages have a new location. */
  StoredChunk movedTo(Map<Location, Location> moved) {
    Places<Location> from = places();
    Places<Location> to = new Places<>();
    for (int slot = 0; slot < from.end(); slot++) {
      Location page = moved.get(from.page(slot));
      if (page != null) {
        to.put(slot, page, from.recordSlot(slot));
      }
    }
    return new StoredChunk(queueId, first, to);
  }

  boolean isIn(KeptMessages kept) {
    return kept.mayHaveAny(queueId, first, limit);
  }

  /** Returns an entry of a {@code FetchedList}. */
  ChunkRecord toRecord() {
    ChunkRecord.Builder record =
        ChunkRecord.newBuilder()
            .setQueueId(queueId)
            .setFirstPosition(first)
            .setPlaces(ByteString.copyFrom(encoded));
    pages.forEach(page -> record.addPages(page.toRecord(0)));
    return record.build();
  }
}
