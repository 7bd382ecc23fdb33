package io.quorate.raftqueue.queue.storage;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.storage.Pages.Extent;
import org.jspecify.annotations.Nullable;

/**
 * A message that one publish appended to several queues; stored once, with a count of its
 * references. It is in memory while a resident chunk refers to it, else in a page record of its
 * own.
 *
 * <p>For the thread that owns the state; {@link #location} is for any thread.
 */
final class SharedMessage {

  private final int size;
  private @Nullable Message message;
  private @Nullable Extent page;
  private int references;

  /** References from chunks that are resident or being read. */
  private int residentReferences;

  SharedMessage(Message message) {
    this.message = message;
    this.size = Totals.sizeOf(message);
  }

  /** A message that is paged out. */
  SharedMessage(Extent page, int size) {
    this.page = page;
    this.size = size;
    page.owner = this;
  }

  /** Bytes that it takes when it is in memory. */
  int size() {
    return size;
  }

  /** Null if it is paged out. */
  @Nullable Message message() {
    return message;
  }

  /** Null if it was never written. */
  @Nullable Extent page() {
    return page;
  }

  boolean isReferenced() {
    return references > 0;
  }

  /** The {@link Extent} of its page, or the {@link Message} if it has none. */
  synchronized Object location() {
    Object location = page == null ? message : page;
    if (location == null) {
      throw new IllegalStateException("a shared message is neither in memory nor in a page");
    }
    return location;
  }

  void addReference(Totals totals) {
    if (references++ == 0) {
      totals.sharedMessages++;
      if (message != null) {
        totals.pageableBytes += size;
      }
    }
  }

  /** Snapshots may still read the message and its page after the last reference. */
  void removeReference(Totals totals, Pages pages) {
    if (--references == 0) {
      totals.sharedMessages--;
      if (message != null) {
        totals.pageableBytes -= size;
      }
      Extent released = page;
      if (released != null) {
        released.owner = null;
        pages.release(released);
      }
    }
  }

  void addResidentReference() {
    residentReferences++;
  }

  /** Unloads the message with the last one, if it has a page. */
  void removeResidentReference(Totals totals) {
    if (--residentReferences == 0 && page != null && message != null) {
      if (references > 0) {
        totals.pageableBytes -= size;
      }
      setMessage(null);
    }
  }

  /** The message was read from its page; kept if a resident chunk still refers to it. */
  void onRead(Message read, Totals totals) {
    if (message == null && references > 0 && residentReferences > 0) {
      setMessage(read);
      totals.pageableBytes += size;
    }
  }

  /** Takes the message of another replica instead of its damaged page. */
  void repair(Message received, Totals totals, Pages pages) {
    if (message != null) {
      return;
    }
    onRead(received, totals);
    dropPage(pages);
  }

  /** Gives up its damaged page. The message must be in memory. */
  void dropPage(Pages pages) {
    Extent damaged = page;
    setPage(null);
    if (damaged != null) {
      damaged.owner = null;
      pages.release(damaged);
    }
  }

  /** The message was written to a page; false if it has one already or is no longer referenced. */
  boolean onWritten(Extent written) {
    if (page != null || references == 0) {
      return false;
    }
    moveTo(written);
    return true;
  }

  /** Its page was copied. */
  void moveTo(Extent copy) {
    copy.owner = this;
    setPage(copy);
  }

  private synchronized void setPage(@Nullable Extent to) {
    page = to;
  }

  private synchronized void setMessage(@Nullable Message to) {
    message = to;
  }
}
