package io.quorate.bridge.local;

import io.quorate.bridge.Context;
import io.quorate.bridge.Destination;
import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.quorate.raftqueue.api.memory.MemoryPool;
import java.util.concurrent.Executor;

/**
 * What a bridge has reserved from the node's {@link MemoryBudget} for the messages that it has
 * published and that are not answered yet. For the loop.
 */
final class SentMemory {
  private final Executor loop;
  private final MemoryPool.Account account;
  private final Runnable onRoom;
  private long sentBytes;
  private boolean isWaiting;
  private boolean isReserving;

  SentMemory(Context context, Destination.Listener listener) {
    this(context.broker().memory().input(), context::post, listener::onRoom);
  }

  SentMemory(MemoryPool pool, Executor loop, Runnable onRoom) {
    this.account = pool.newAccount();
    this.loop = loop;
    this.onRoom = onRoom;
  }

  /** The last check before a message is sent. After false, the listener is told of room. */
  boolean reserve(long bytes) {
    long needed = sentBytes + bytes - MemoryBudget.SMALL_BYTES;
    if (needed > 0) {
      isReserving = true;
      long missing = needed - account.bytes();
      if (missing > 0
          && !account.reserve(missing, sentBytes == 0, () -> loop.execute(this::onGranted))) {
        isWaiting = true;
        return false;
      }
      account.endTurn();
    }
    isWaiting = false;
    sentBytes += bytes;
    return true;
  }

  /** A grant that the bridge does not use would stop the large publishers of the node. */
  private void onGranted() {
    onRoom.run();
    loop.execute(
        () -> {
          isWaiting = false;
          isReserving = true;
          release(0);
        });
  }

  void release(long bytes) {
    sentBytes -= bytes;
    if (isReserving) {
      long surplus = account.bytes() - Math.max(0, sentBytes - MemoryBudget.SMALL_BYTES);
      // While it waits, the rest of the surplus is its grant.
      account.release(isWaiting ? Math.min(bytes, surplus) : surplus);
      isReserving = isWaiting || sentBytes > MemoryBudget.SMALL_BYTES;
    }
  }
}
