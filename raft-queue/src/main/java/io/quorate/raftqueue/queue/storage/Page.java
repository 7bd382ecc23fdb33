package io.quorate.raftqueue.queue.storage;

import io.quorate.log.v1.PageRecord;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.Pages.Extent;
import java.util.Collections;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A record in a page file, with a count of the chunks and writes that use it. For the thread that
 * owns the state; {@link #extent} is for any thread.
 */
final class Page {
  /** Whether several chunks may use it. Otherwise its record names its chunk, and has its slots. */
  final boolean isShared;

  /**
   * The length of its record in the file. Until it is written, this is an estimate that lacks the
   * header and the index.
   */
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

  /**
   * Returns the message of a chunk's slot from this page's record, or null if the record lacks it
   * or is not the expected one. A shared record does not name its chunks, so only the size can be
   * compared.
   */
  @Nullable Message find(@Nullable PageRecord record, int recordSlot, Chunk chunk, int slot) {
    if (record == null) {
      return null;
    }
    boolean isOwn =
        record.getQueueId() == chunk.queue.queueId() && record.getFirstPosition() == chunk.first;
    boolean isBorrowed = isShared || MessageStore.isCollection(chunk.queue);
    int index = indexOf(record, recordSlot);
    if (!(isBorrowed || isOwn) || index < 0 || index >= record.getMessagesCount()) {
      return null;
    }
    Message message = record.getMessages(index);
    return Totals.sizeOf(message) == chunk.size(slot) ? message : null;
  }

  /** The slots of most records have no gaps. */
  private static int indexOf(PageRecord record, int recordSlot) {
    int count = record.getSlotsCount();
    int guess = count == 0 ? -1 : recordSlot - record.getSlots(0);
    return guess >= 0 && guess < count && record.getSlots(guess) == recordSlot
        ? guess
        : Collections.binarySearch(record.getSlotsList(), recordSlot);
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
