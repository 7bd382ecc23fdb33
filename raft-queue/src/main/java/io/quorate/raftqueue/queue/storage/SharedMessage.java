package io.quorate.raftqueue.queue.storage;

import io.quorate.message.v1.Message;
import org.jspecify.annotations.Nullable;

/**
 * A message that one publish appended to several queues, for as long as one of their chunks has it
 * in memory. The first chunk that writes it notes the place here, so that the others need not write
 * it again.
 *
 * <p>For the thread that owns the state; {@link #message} is for any thread.
 */
final class SharedMessage {
  private final Message message;
  private final int size;
  private int references;
  private @Nullable Page page;
  private int recordSlot;

  SharedMessage(Message message) {
    this.message = message;
    this.size = Totals.sizeOf(message);
  }

  /** Bytes that it takes in memory. */
  int size() {
    return size;
  }

  Message message() {
    return message;
  }

  /** Returns a usable page that has it, or is being written with it. */
  @Nullable Page page() {
    return page != null && page.isUsable() ? page : null;
  }

  int recordSlot() {
    return recordSlot;
  }

  void setPlace(Page in, int slot) {
    page = in;
    recordSlot = slot;
  }

  int references() {
    return references;
  }

  void addReference(Totals totals) {
    if (references++ == 0) {
      totals.pageableBytes += size;
    }
  }

  void removeReference(Totals totals) {
    if (--references == 0) {
      totals.pageableBytes -= size;
    }
  }
}
