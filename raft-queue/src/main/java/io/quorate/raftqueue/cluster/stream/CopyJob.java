package io.quorate.raftqueue.cluster.stream;

import io.quorate.link.v1.CopyReply;
import io.quorate.raftqueue.fetch.Fetch;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * A copy to this node for which a leader waits. It lasts while the leader asks for its progress.
 * One thread copies, and any thread answers the leader.
 */
public final class CopyJob implements Fetch.Owner {
  /** The leader gets the progress after this time, and asks again. */
  private static final long REPLY_MS = 500;

  private static final long ABANDON_NANOS = TimeUnit.SECONDS.toNanos(10);

  public final CompletableFuture<Void> done = new CompletableFuture<>();

  private final long id;
  private final LongSupplier rate;
  private final BooleanSupplier hasRoom;
  private final Fetch fetch = new Fetch(this);
  private volatile long askedNanos = System.nanoTime();
  private volatile boolean isUrgent;

  /**
   * @param id by which the leader asks for it
   * @param rate in bytes per second, unless the leader says that the copy is urgent
   * @param hasRoom whether the disk may take more
   */
  public CopyJob(long id, LongSupplier rate, BooleanSupplier hasRoom) {
    this.id = id;
    this.rate = rate;
    this.hasRoom = hasRoom;
  }

  public long id() {
    return id;
  }

  public Fetch fetch() {
    return fetch;
  }

  public long remainingBytes() {
    return fetch.totalBytes() - fetch.copiedBytes();
  }

  /** Answers a question of the leader when the copy is done, or after a moment. */
  public CompletableFuture<CopyReply.Builder> report(boolean isUrgentNow) {
    askedNanos = System.nanoTime();
    isUrgent = isUrgentNow;
    return done.thenApply(ended -> true)
        .completeOnTimeout(false, REPLY_MS, TimeUnit.MILLISECONDS)
        .thenApply(
            isDone ->
                CopyReply.newBuilder()
                    .setCopiedBytes(fetch.copiedBytes())
                    .setTotalBytes(fetch.totalBytes())
                    .setIsDone(isDone));
  }

  boolean isUrgent() {
    return isUrgent;
  }

  public boolean isWanted() {
    return !done.isCompletedExceptionally() && System.nanoTime() - askedNanos < ABANDON_NANOS;
  }

  /** Ends the copy before its next write. */
  public void cancel() {
    done.completeExceptionally(new IOException("the node has ended the copy"));
  }

  /** Waits for a step, unless the job ends first. */
  public <T> T await(CompletableFuture<T> step) throws IOException {
    while (isWanted()) {
      if (step.handle((result, failure) -> true)
          .completeOnTimeout(false, REPLY_MS, TimeUnit.MILLISECONDS)
          .join()) {
        return step.join();
      }
    }
    throw givenUp();
  }

  @Override
  public void requireWanted() throws IOException {
    if (!isWanted()) {
      throw givenUp();
    }
    if (!hasRoom.getAsBoolean()) {
      throw new IOException("its disk has no room for what it lacks");
    }
  }

  private static IOException givenUp() {
    return new IOException("the leader has given up the copy");
  }

  @Override
  public long bytesPerSecond() {
    return isUrgent ? Fetch.UNLIMITED : rate.getAsLong();
  }
}
