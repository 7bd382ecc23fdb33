package io.quorate.raftqueue.cluster.stream;

import io.quorate.link.v1.CopyReply;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The pace and the progress of a copy to this node. One thread copies, and any thread answers the
 * questions of the leader that waits for the copy.
 */
public abstract class PacedCopy {

  /** Files are forced in small steps, so that the logs on the same disk wait little. */
  public static final long FORCE_BYTES = 4 << 20;

  /** The leader gets the progress after this time, and asks again. */
  protected static final long REPLY_MS = 500;

  private static final long ABANDON_NANOS = TimeUnit.SECONDS.toNanos(10);

  public final CompletableFuture<Void> done = new CompletableFuture<>();

  private volatile long askedNanos = System.nanoTime();
  private volatile boolean isUrgent;
  private long nextNanos = System.nanoTime();

  protected abstract CopyReply.Builder progress();

  /** Answers a question of the leader when the copy is done, or after a moment. */
  public CompletableFuture<CopyReply.Builder> report(boolean isUrgentNow) {
    askedNanos = System.nanoTime();
    isUrgent = isUrgentNow;
    return done.thenApply(ended -> true)
        .completeOnTimeout(false, REPLY_MS, TimeUnit.MILLISECONDS)
        .thenApply(isDone -> progress().setIsDone(isDone));
  }

  /** Whether the leader has stopped asking, which ends the copy. */
  protected boolean isAbandoned() {
    return System.nanoTime() - askedNanos >= ABANDON_NANOS;
  }

  protected boolean isUrgent() {
    return isUrgent;
  }

  /** Waits until the rate allows so many more bytes. An urgent copy has no limit. */
  protected void pace(long bytes, long bytesPerSecond) {
    long now = System.nanoTime();
    long nanos = isUrgent ? 0 : TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond;
    nextNanos = nextNanos + nanos - now < 0 ? now : nextNanos + nanos;
    LockSupport.parkNanos(nextNanos - now);
  }
}
