package io.quorate.raftqueue.link;

import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.Reply;
import io.quorate.link.v1.ToNode;

/**
 * Counts the bytes that wait in one direction of a link. The owner guards all changes.
 *
 * <pre>
 *   has room --more than the limit queued--> full --at most half of the limit queued--> has room
 * </pre>
 *
 * Senders of operations and deliveries wait for room, so their messages are <em>paced</em> and
 * never overflow the link: a delivery without an ack exists nowhere else. Confirms and replies
 * cannot wait. The link overflows when they take {@value #OVERFLOW_FACTOR} times the limit.
 */
public final class LinkBudget {

  static final int OVERFLOW_FACTOR = 4;

  private final long limitBytes;
  private long queuedBytes;

  /** Each message counts as the limit at most, so that one large reply is no overflow. */
  private long unpacedBytes;

  private volatile boolean full;

  public LinkBudget(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /** Whether the sender of a message has waited for room. */
  public static boolean isPaced(ToNode message) {
    return message.getToShard().hasWork();
  }

  /** Whether the sender of a message has waited for room. */
  public static boolean isPaced(FromNode message) {
    // The other node bounds the blocks that it asks for.
    if (message.getFromShard().getDeliveriesCount() > 0 || message.hasBlocks()) {
      return true;
    }
    for (Reply reply : message.getFromShard().getRepliesList()) {
      if (reply.hasPeek() || reply.getGet().hasDelivery()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Thread-safe.
   *
   * @param reservedBytes that the caller is going to send without asking again
   */
  public boolean hasRoom(long reservedBytes) {
    return !full && reservedBytes <= limitBytes;
  }

  public long queuedBytes() {
    return queuedBytes;
  }

  /** Counts a queued message; false if the link overflows. */
  public boolean add(long bytes, boolean paced) {
    count(bytes, paced, 1);
    full = full || queuedBytes > limitBytes;
    return unpacedBytes <= OVERFLOW_FACTOR * limitBytes;
  }

  /** A message has left the queue. */
  public void remove(long bytes, boolean paced) {
    count(bytes, paced, -1);
  }

  private void count(long bytes, boolean paced, int sign) {
    queuedBytes += sign * bytes;
    unpacedBytes += paced ? 0 : sign * Math.min(bytes, limitBytes);
  }

  /** True once when a full link has room again. */
  public boolean reopen() {
    if (!full || queuedBytes > limitBytes / 2) {
      return false;
    }
    full = false;
    return true;
  }

  /** The queue was discarded. */
  void clear() {
    queuedBytes = 0;
    unpacedBytes = 0;
    full = false;
  }
}
