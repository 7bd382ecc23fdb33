package io.quorate.raftqueue.queue.storage;

import io.quorate.raftqueue.queue.storage.Pages.Extent;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A record in a page file, with a count of the chunks and writes that use it. For the thread that
 * owns the state; {@link #extent} is for any thread.
 */
final class Page {
  /** Whether several chunks may use it. Otherwise its record names its chunk, and has its slots. */
  final boolean isShared;

  /** The length of its record, which is known before the record is written. */
  int bytes;

  /** The number of messages in its record; 0 if its snapshot does not say. */
  short messages;

  boolean isDamaged;

  /** See {@link Totals#pageGeneration}. */
  short generation;

  private volatile @Nullable Extent extent;
  private int references;

  Page(boolean isShared) {
    this.isShared = isShared;
  }

  boolean isWritten() {
    return extent != null;
  }

  Extent extent() {
    return Objects.requireNonNull(extent, "the page is written");
  }

  /** Its record was written, copied or restored. */
  void moveTo(Extent place) {
    place.owner = this;
    bytes = place.length();
    extent = place;
  }

  int references() {
    return references;
  }

  /** Whether a further chunk may rely on it. */
  boolean isUsable() {
    return references > 0 && !isDamaged;
  }

  void retain(Totals totals) {
    if (references++ == 0) {
      totals.pages++;
    }
  }

  /** A snapshot may still read its extent after the last release. */
  void release(Totals totals, Pages files) {
    if (--references == 0) {
      totals.pages--;
      if (isWritten()) {
        extent().owner = null;
        files.release(extent());
      }
    }
  }
}
