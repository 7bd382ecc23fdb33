package io.quorate.raftqueue.queue.storage;

import io.quorate.raftqueue.queue.storage.Pages.Extent;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Where the messages of a chunk are on disk. Immutable. */
final class ChunkPages {
  /** For a chunk whose messages are nowhere: see {@link MessageStore#shed}. */
  static final ChunkPages SHED = new ChunkPages(List.of(), new byte[0]);

  private static final int ARRAY_HEADER = 16;

  private final List<Page> pages;

  /** See {@link Places}. Null if the chunk has only its own page. */
  private final byte @Nullable [] encoded;

  ChunkPages(List<Page> pages, byte @Nullable [] encoded) {
    this.pages = List.copyOf(pages);
    this.encoded = encoded;
  }

  static ChunkPages of(Places<Page> places) {
    List<Page> pages = places.pages();
    return new ChunkPages(
        pages, pages.size() == 1 && !pages.get(0).isShared ? null : places.encode());
  }

  List<Page> all() {
    return pages;
  }

  boolean isAnyDamaged() {
    for (int i = 0; i < pages.size(); i++) {
      if (pages.get(i).isDamaged) {
        return true;
      }
    }
    return false;
  }

  List<Extent> extents() {
    return pages.stream().map(Page::extent).toList();
  }

  byte @Nullable [] encoded() {
    return encoded;
  }

  /** A message that has left the chunk may still have a place. */
  Places<Page> places() {
    if (encoded != null) {
      return Places.decode(pages, encoded);
    }
    Places<Page> places = new Places<>();
    for (int slot = 0; slot < Chunk.SIZE; slot++) {
      places.put(slot, pages.get(0), slot);
    }
    return places;
  }

  /** Returns what it takes beyond the usual size of a chunk. */
  long heapBytes() {
    return encoded == null
        ? 0
        : ARRAY_HEADER + encoded.length + (long) Integer.BYTES * pages.size();
  }

  void retain(Totals totals) {
    pages.forEach(page -> page.retain(totals));
  }

  void release(Totals totals, Pages files) {
    pages.forEach(page -> page.release(totals, files));
  }
}
