package io.quorate.frontend.core.socket;

import io.quorate.frontend.core.Refusals;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What a connection keeps of its input for as long as its client likes, such as links and topic
 * aliases. Waiting would free none of it, so more is refused. For the connection's thread.
 */
public final class KeptMemory {

  /** So much is never refused, so that other clients cannot keep an ordinary one out. */
  private static final int FREE_BYTES = 8 << 10;

  private final AtomicLong ofNode;
  private final long limitBytes;
  private long bytes;
  private boolean isClosed;

  /**
   * @param ofNode what all connections keep beyond their free bytes
   */
  public KeptMemory(AtomicLong ofNode, long limitBytes) {
    this.ofNode = ofNode;
    this.limitBytes = limitBytes;
  }

  /**
   * Counts what the connection keeps.
   *
   * @param more bytes than before, or fewer if negative
   * @throws RefusedException if the node has no room for them; they do not count then
   */
  public void add(long more) {
    if (isClosed) {
      return;
    }
    long shared = Math.max(0, bytes + more - FREE_BYTES) - Math.max(0, bytes - FREE_BYTES);
    if (ofNode.addAndGet(shared) > limitBytes && shared > 0) {
      ofNode.addAndGet(-shared);
      throw Refusals.refusal(
          RefusedException.Reason.RESOURCE_EXHAUSTED,
          "the links, topic aliases and wills of clients are too large for the heap of this node: expected at most %d bytes in all",
          limitBytes);
    }
    bytes += more;
  }

  /** The connection has ended: gives back everything. */
  public void close() {
    add(-bytes);
    isClosed = true;
  }
}
