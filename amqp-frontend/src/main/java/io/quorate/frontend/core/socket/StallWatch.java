package io.quorate.frontend.core.socket;

import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.quorate.raftqueue.api.memory.MemoryPool;

/**
 * Closes a connection whose client keeps memory that others wait for. A client is stalled if it
 * does not move a sixteenth of what it holds within a time, so trickling does not help it. For the
 * connection's thread.
 */
public final class StallWatch {
  public static final int LOOK_MS = 250;
  private static final int SHARE = 16;

  /** So many times the patience bound a client that never ends all its messages at once. */
  private static final int LONGEST_OVERDRAFT = 12;

  private final MemoryPool.Account account;
  private final ClientSocket socket;
  private final long patienceMs;
  private final Runnable look;
  private boolean isScheduled;
  private long mark;
  private long slowMs;
  private long overdrawnMs;

  StallWatch(MemoryPool.Account account, ClientSocket socket, long patienceMs, Runnable look) {
    this.account = account;
    this.socket = socket;
    this.patienceMs = Math.max(4L * LOOK_MS, patienceMs);
    this.look = look;
  }

  void lookLater() {
    if (!isScheduled) {
      isScheduled = true;
      socket.schedule(
          LOOK_MS,
          () -> {
            isScheduled = false;
            look.run();
          });
    }
  }

  /**
   * @param position changes by the bytes that the client moves
   */
  void onPosition(long position, long heldBytes) {
    if (heldBytes < MemoryBudget.SMALL_BYTES || Math.abs(position - mark) >= heldBytes / SHARE) {
      if (slowMs >= patienceMs) {
        account.setStalled(false);
      }
      mark = position;
      slowMs = 0;
    }
  }

  /** Counts the time of one look against the client. Returns whether it has to go. */
  boolean isOverdue() {
    slowMs += LOOK_MS;
    overdrawnMs = account.isAheadOfOthers() ? overdrawnMs + LOOK_MS : 0;
    account.setStalled(slowMs >= patienceMs);
    return account.isInTheWay() || overdrawnMs > LONGEST_OVERDRAFT * patienceMs;
  }

  /** The connection holds nothing any more. */
  void reset() {
    onPosition(mark, 0);
    overdrawnMs = 0;
  }
}
