package io.quorate.raftqueue.records;

import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.records.MessageRecord;
import io.quorate.raftqueue.api.records.MessageRecords;
import io.quorate.raftqueue.api.records.RecordSearch;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Records the messages of a node. One thread writes the files and another searches them, so that
 * neither a client nor a replica ever waits for the disk. Both end when they are idle. Thread-safe.
 */
public final class Recorder implements MessageRecords, AutoCloseable {

  /** The disk that has the files. Its methods may wait for it. */
  public interface Disk {
    /** 0 if it is unknown. */
    long totalBytes();

    /** Negative during the alarm. */
    long bytesUntilAlarm();
  }

  /** Its name in the directory of the cluster member. */
  public static final String DIRECTORY = "records";

  /** A crash loses the records of about this time. */
  private static final long FLUSH_MS = 1_000;

  private static final long CLOSE_MS = 1_000;
  private static final long SEARCH_NANOS = TimeUnit.SECONDS.toNanos(4);
  private static final long ARRIVALS_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MAX_SEARCHES = 16;

  private final boolean isOn;
  private final LongSupplier clockMs;
  private final Function<String, List<MessageRecord>> livingQueues;
  private final RecordFiles files;
  private final Lanes lanes = new Lanes(this::flushSoon, this::writeSoon);
  private final ScheduledThreadPoolExecutor writer =
      new ScheduledThreadPoolExecutor(
          1, DaemonThreads.named("quorate-records"), new ThreadPoolExecutor.DiscardPolicy());
  private final ExecutorService searcher = DaemonThreads.onDemand("quorate-record-search", 1);
  private final Semaphore searches = new Semaphore(MAX_SEARCHES);
  private final AtomicBoolean isFlushDue = new AtomicBoolean();
  private final AtomicBoolean isWriteDue = new AtomicBoolean();
  private final AtomicBoolean isTendingDue = new AtomicBoolean();

  /**
   * Touches no file before {@link #start} or the first record.
   *
   * @param maxBytes 0 turns the records off
   * @param livingQueues supplies a record as for a deleted queue for each present one of a name
   */
  public Recorder(
      Path directory,
      long maxBytes,
      Disk disk,
      LongSupplier clockMs,
      Function<String, List<MessageRecord>> livingQueues) {
    this.isOn = maxBytes > 0;
    this.clockMs = clockMs;
    this.livingQueues = livingQueues;
    this.files = new RecordFiles(directory, maxBytes, disk, clockMs);
    writer.setKeepAliveTime(30, TimeUnit.SECONDS);
    writer.allowCoreThreadTimeOut(true);
    writer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  /** Begins the records of this run. If they are off, it deletes those of earlier runs. */
  public void start() {
    writer.execute(files::tend);
  }

  @Override
  public boolean isOn() {
    return isOn;
  }

  @Override
  public long timeMs() {
    return clockMs.getAsLong();
  }

  /** What the files take. They yield before a disk alarm. */
  public long bytes() {
    return files.bytes();
  }

  /** Tells of each measurement of the disk, which others can fill while this node is idle. */
  public void onDiskChecked(long bytesUntilAlarm) {
    if (isOn && files.isOutOfStep(bytesUntilAlarm)) {
      once(isTendingDue, 0, files::tend);
    }
  }

  /**
   * A removed node takes its records along, so searches cover only the time since the last removal.
   *
   * @param removedNodes how many nodes the cluster has ever removed
   */
  public void onMembershipChanged(int removedNodes) {
    writer.execute(() -> files.noteRemovedNodes(removedNodes));
  }

  @Override
  public void add(MessageRecord record) {
    if (isOn) {
      lanes.add(record);
    }
  }

  private void flushSoon() {
    once(isFlushDue, FLUSH_MS, this::writeAll);
  }

  private void writeSoon() {
    once(isWriteDue, 0, this::writeSealed);
  }

  /** Keeps the tasks bounded while the disk hangs. */
  private void once(AtomicBoolean isDue, long delayMs, Runnable task) {
    if (!isDue.get() && !isDue.getAndSet(true)) {
      writer.schedule(
          () -> {
            isDue.set(false);
            task.run();
          },
          delayMs,
          TimeUnit.MILLISECONDS);
    }
  }

  private void writeSealed() {
    for (int left = lanes.sealedCount(); left > 0; left--) {
      Block block = lanes.takeSealed();
      files.add(block);
      lanes.giveBack(block);
    }
  }

  private void writeAll() {
    long completeMs = clockMs.getAsLong();
    lanes.sealAll();
    writeSealed();
    files.noteComplete(completeMs, lanes.takeDropped());
  }

  /** Completes when the files have all records so far that they have room for. */
  public CompletableFuture<Void> flush() {
    return CompletableFuture.runAsync(
        () -> {
          writeAll();
          files.tend();
        },
        writer);
  }

  @Override
  public CompletableFuture<Findings> search(RecordSearch search) {
    if (!isOn) {
      return NONE.search(search);
    } else if (!searches.tryAcquire()) {
      return RefusedException.future(
          RefusedException.Reason.UNAVAILABLE, "too many searches of the records wait");
    }
    long deadlineNanos = System.nanoTime() + SEARCH_NANOS;
    return flush()
        .thenApplyAsync(written -> files.view(), writer)
        .thenApplyAsync(
            view -> new Searcher(view, deadlineNanos, livingQueues).find(search), searcher)
        .whenComplete((found, failure) -> searches.release());
  }

  /** See {@link ArrivalSearch}. */
  public CompletableFuture<ArrivalSearch.Found> findArrivals(
      Map<Long, ArrivalSearch.Places> places, long from) {
    return flush()
        .thenApplyAsync(written -> files.view(), writer)
        .thenApplyAsync(
            view -> {
              try {
                return new ArrivalSearch(places, from, System.nanoTime() + ARRIVALS_NANOS)
                    .run(view.segments());
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            },
            searcher);
  }

  /** Completes when no file has the routing keys and the ids of these publications. */
  public CompletableFuture<Void> redact(Redaction redaction) {
    return flush()
        .thenApplyAsync(written -> files.view(), writer)
        .thenCompose(
            view -> {
              CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
              for (Segment segment : view.segments()) {
                done = done.thenRunAsync(() -> redactBetweenSearches(segment, redaction), searcher);
              }
              return done;
            });
  }

  /** A search would take a segment for damaged if its two files were replaced meanwhile. */
  private void redactBetweenSearches(Segment segment, Redaction redaction) {
    try {
      writer
          .submit(
              () -> {
                files.redact(segment, redaction);
                return segment;
              })
          .get();
    } catch (ExecutionException e) {
      throw new CompletionException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CompletionException(e);
    }
  }

  @Override
  public void close() {
    writer.execute(
        () -> {
          writeAll();
          files.close();
        });
    writer.shutdown();
    searcher.shutdownNow();
    if (DaemonThreads.isRunningAfter(writer, CLOSE_MS)) {
      writer.shutdownNow();
    }
  }
}
