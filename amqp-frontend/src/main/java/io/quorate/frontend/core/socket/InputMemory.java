package io.quorate.frontend.core.socket;

import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.quorate.raftqueue.api.memory.MemoryPool;
import java.util.function.BooleanSupplier;

/**
 * What one connection has reserved for its input. It reserves step by step as the bytes arrive, so
 * no protocol has to know the size of a message, and a size that is only announced takes nothing.
 * For the connection's thread.
 */
public final class InputMemory {
  private static final long MIN_STEP_BYTES = 128 << 10;
  private static final long MAX_STEP_BYTES = 2 << 20;

  private final MemoryPool.Account account;
  private final ClientSocket socket;
  private final StallWatch watch;
  private final Runnable onGranted;
  private final BooleanSupplier isRead;
  private final Runnable onStalled;
  private long incompleteBytes;
  private long unconfirmedBytes;
  private boolean isReserving;
  private boolean hasChanged;

  /**
   * @param onGranted runs on any thread, and has {@link #update} called again
   * @param isRead whether the node reads from the client now
   */
  public InputMemory(
      MemoryPool pool,
      ClientSocket socket,
      long patienceMs,
      Runnable onGranted,
      BooleanSupplier isRead,
      Runnable onStalled) {
    this.account = pool.newAccount();
    this.socket = socket;
    this.onGranted = onGranted;
    this.isRead = isRead;
    this.onStalled = onStalled;
    this.watch = new StallWatch(account, socket, patienceMs, this::look);
  }

  /**
   * Returns whether the connection may read on.
   *
   * @param incomplete bytes that only the client can free, by going on
   * @param unconfirmed bytes that the broker frees
   */
  public boolean update(long incomplete, long unconfirmed) {
    boolean hasPublished = unconfirmed > unconfirmedBytes;
    boolean hasFreed = incomplete + unconfirmed < incompleteBytes + unconfirmedBytes;
    hasChanged |= incomplete != incompleteBytes || hasPublished;
    incompleteBytes = incomplete;
    unconfirmedBytes = unconfirmed;
    long needed = needed();
    if (needed < 0) {
      if (isReserving) {
        isReserving = false;
        account.clear();
        watch.reset();
      }
      return true;
    }
    isReserving = true;
    watch.onPosition(incomplete, incomplete);
    if (hasPublished) {
      account.endTurn();
    }
    if (hasPublished || hasFreed) {
      keep(needed);
    }
    long missing = needed - account.bytes();
    long step = Math.max(MIN_STEP_BYTES, Math.min(MAX_STEP_BYTES, incomplete));
    boolean mayRead = missing < 0 || account.reserve(missing + step, unconfirmed == 0, onGranted);
    if (mayRead) {
      watch.lookLater();
    }
    return mayRead;
  }

  private long needed() {
    return incompleteBytes + unconfirmedBytes - MemoryBudget.SMALL_BYTES;
  }

  private void keep(long bytes) {
    account.release(account.bytes() - bytes);
  }

  private void look() {
    if (!isReserving) {
      return;
    }
    if (!hasChanged) {
      keep(needed() + 1); // just enough to notice when the client goes on
    }
    hasChanged = false;
    if (incompleteBytes >= MemoryBudget.SMALL_BYTES && isRead.getAsBoolean() && watch.isOverdue()) {
      onStalled.run();
    } else if (account.bytes() > needed()) {
      watch.lookLater();
    }
  }

  /**
   * The connection has ended. Its unconfirmed messages are still in memory, so they count until
   * {@link #updateAfterEnd}, or for a time if their answers never reach the connection.
   */
  public void end(long unconfirmed, long timeoutMs) {
    if (isReserving) {
      isReserving = false;
      account.endTurn();
      account.setStalled(false);
      keep(unconfirmed);
      if (account.bytes() > 0) {
        socket.scheduleBeyondClose(timeoutMs, account::clear);
      }
    }
  }

  public void updateAfterEnd(long unconfirmed) {
    keep(unconfirmed);
  }
}
