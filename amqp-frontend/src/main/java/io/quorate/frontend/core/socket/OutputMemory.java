package io.quorate.frontend.core.socket;

import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.quorate.raftqueue.api.memory.MemoryPool;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.MessageSize;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;

/**
 * Counts what the node holds for one client against its {@link MemoryBudget}: messages from their
 * arrival at this node, and then the buffers of the socket. The leaders of queues ask that budget
 * before they send; readers of streams ask {@link #admits}. For the connection's thread.
 */
public final class OutputMemory {
  /** Smaller deliveries count only when their connection has them, which spares them a lock. */
  private static final int COUNTED_AT_ONCE_BYTES = 4 << 10;

  /** A turn that is not used ends after this time. It has to cover a read from a stream. */
  private static final long TURN_MS = 10_000;

  /** So many bytes between two looks may be heartbeats, which show no progress. */
  private static final int HEARTBEAT_BYTES = 32;

  /** The patience is this part of {@code amqp.send-timeout}. */
  private static final int PATIENCES_IN_SEND_TIMEOUT = 3;

  private final long sendTimeoutMs;
  private final MemoryPool pool;
  private final MemoryPool.Account account;
  private final MemoryPool.Account turn;
  private final ClientSocket socket;
  private final EventQueue events;
  private final StallWatch watch;
  private final List<Runnable> awaitingTurn = new ArrayList<>(0);
  private final List<Runnable> awaitingClient = new ArrayList<>(0);
  private long waitingBytes;
  private long countedBytes;
  private long turns;
  private long sentAtLook;
  private long idleMs;
  private boolean holdsAutoAcked;
  private boolean hasTurn;
  private boolean isClosed;

  public OutputMemory(MemoryPool pool, ClientSocket socket, EventQueue events, long patienceMs) {
    this.pool = pool;
    this.sendTimeoutMs = PATIENCES_IN_SEND_TIMEOUT * patienceMs;
    this.account = pool.newAccount();
    this.turn = pool.newAccount();
    this.socket = socket;
    this.events = events;
    this.watch = new StallWatch(account, socket, patienceMs, this::look);
  }

  /** Calls a listener on the connection's thread, and counts the deliveries on their way there. */
  public DeliveryListener listener(DeliveryListener onThread) {
    return new DeliveryListener() {
      @Override
      public void onDeliveries(List<Delivery> deliveries) {
        long bytes = MessageSize.payload(deliveries);
        onArriving(bytes);
        events.post(
            new EventQueue.Event() {
              @Override
              protected void handle() {
                onArrived(bytes);
                onThread.onDeliveries(deliveries);
              }
            });
      }

      @Override
      public void onQueueDeleted() {
        events.post(onThread::onQueueDeleted);
      }

      @Override
      public void onTimedOut(long timeoutMs) {
        events.post(() -> onThread.onTimedOut(timeoutMs));
      }

      @Override
      public void onSlotRequest(int asked, int returned, boolean hasBacklog) {
        events.post(() -> onThread.onSlotRequest(asked, returned, hasBacklog));
      }
    };
  }

  /** On a thread of the broker; {@link #onArrived} follows. */
  private void onArriving(long bytes) {
    if (bytes >= COUNTED_AT_ONCE_BYTES) {
      account.add(bytes);
    }
  }

  /** They stay counted to the end of this burst, by which they are written, held or dropped. */
  private void onArrived(long bytes) {
    if (bytes >= COUNTED_AT_ONCE_BYTES) {
      countedBytes += bytes;
    }
  }

  /** Counts the messages in an answer of the broker on their way to the connection's thread. */
  public <T> CompletableFuture<T> counting(CompletableFuture<T> answer, ToLongFunction<T> size) {
    CompletableFuture<T> counted = new CompletableFuture<>();
    answer.whenComplete(
        (value, error) -> {
          if (error != null) {
            counted.completeExceptionally(error);
            return;
          }
          long bytes = size.applyAsLong(value);
          onArriving(bytes);
          counted.complete(value);
          if (bytes >= COUNTED_AT_ONCE_BYTES) {
            events.post(() -> onArrived(bytes));
          }
        });
    return counted;
  }

  /**
   * Counts messages that cannot be written yet.
   *
   * @param bytes more than before, or fewer if negative
   */
  public void hold(long bytes) {
    waitingBytes += bytes;
  }

  /** The connection holds or has written a message that closing it would lose. */
  public void onAutoAcked() {
    holdsAutoAcked = true;
  }

  public void schedule(long delayMs, Runnable task) {
    socket.schedule(delayMs, task);
  }

  /** Whether the client gets nothing more until it has read what it has. */
  public boolean isBehind() {
    return pool.isUsedUp() && !socket.isWritable();
  }

  /** Completes when a client that {@link #isBehind} has read. */
  public CompletableFuture<Void> caughtUp() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    awaitingClient.add(() -> done.complete(null));
    return done;
  }

  /**
   * Whether records of a stream may be written now. If not, the caller lets go of them.
   *
   * @param again runs when it is worth reading them again
   */
  public boolean admits(long bytes, Runnable again) {
    if (isBehind()) {
      endTurn();
      awaitingClient.add(again);
      return false;
    } else if (bytes <= MemoryBudget.SMALL_BYTES || isClosed) {
      return true;
    }
    if (!hasTurn
        && pool.isUsedUp()
        && (!awaitingTurn.isEmpty()
            || !turn.reserve(bytes, false, () -> events.post(this::onTurn)))) {
      awaitingTurn.add(again);
      return false;
    }
    account.add(bytes);
    countedBytes += bytes;
    endTurn();
    return true;
  }

  private void onTurn() {
    hasTurn = true;
    long number = ++turns;
    socket.schedule(
        TURN_MS,
        () -> {
          if (number == turns) {
            endTurn();
          }
        });
    runAll(awaitingTurn);
  }

  private void endTurn() {
    if (awaitingTurn.isEmpty()) {
      hasTurn = false;
      turn.clear();
    }
  }

  /** Whether a reader of a stream should keep no more than a small message on its way. */
  public boolean isShort() {
    return pool.isUsedUp();
  }

  public void onWritable() {
    runAll(awaitingClient);
  }

  private void runAll(List<Runnable> tasks) {
    tasks.forEach(events::post);
    tasks.clear();
  }

  /** At the end of each burst. */
  public void update() {
    long held = isClosed ? 0 : waitingBytes + socket.unsentBytes();
    if (held == 0) {
      holdsAutoAcked = false;
      idleMs = 0;
    }
    long needed = Math.max(0, held - MemoryBudget.SMALL_BYTES);
    if (needed == 0 && countedBytes == 0) {
      return;
    }
    long more = needed - countedBytes;
    countedBytes = needed;
    if (more > 0) {
      account.add(more);
    } else {
      account.release(-more);
    }
    if (needed == 0) {
      watch.reset();
    } else {
      watch.onPosition(socket.sentBytes(), held);
      watch.lookLater();
    }
  }

  private void look() {
    update();
    // The socket has its own timeout for unsent bytes, but not for a closed window of the protocol.
    boolean isIdle =
        socket.unsentBytes() == 0 && socket.sentBytes() - sentAtLook <= HEARTBEAT_BYTES;
    idleMs = isIdle ? idleMs + StallWatch.LOOK_MS : 0;
    sentAtLook = socket.sentBytes();
    if (countedBytes > 0 && watch.isOverdue() && (!holdsAutoAcked || idleMs >= sendTimeoutMs)) {
      socket.abort(
          "the client does not take its messages while others wait for their memory, closing the connection");
    }
  }

  /** The socket is closed. */
  public void close() {
    isClosed = true;
    awaitingTurn.clear();
    endTurn();
    update();
  }
}
