package io.quorate.admin.service.diagnosis;

import io.quorate.raftqueue.api.access.AuditLog;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the latest audit lines of this node, wherever its log goes. Only its own thread waits for
 * the disk. Thread-safe.
 */
public final class AuditFiles implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(AuditFiles.class);

  /** Its name in the data directory. */
  public static final String DIRECTORY = "recent-audit";

  private static final int FILE_BYTES = 2 << 20;
  private static final long CLOSE_MS = 1_000;

  /** What a waiting search counts as, so that few of them wait for a disk that hangs. */
  private static final int SEARCH_CHARS = FILE_BYTES / 32;

  /**
   * @param completeSinceMs older lines may have been overwritten; 0 if none was
   * @param unwritten the lines that the node could not write since its last one
   */
  public record Found(List<AuditLine> lines, long completeSinceMs, long unwritten) {}

  private final int node;
  private final Map<AuditLog.Topic, LineRing> rings = new EnumMap<>(AuditLog.Topic.class);
  private final ExecutorService thread = DaemonThreads.onDemand("quorate-audit", 1);

  /** A permit for each character that may still wait. */
  private final Semaphore room = new Semaphore(FILE_BYTES);

  private final AtomicLong unwritten = new AtomicLong();
  private final Runnable stopKeeping;

  public AuditFiles(Path dataDirectory, int node) {
    this.node = node;
    for (AuditLog.Topic topic : AuditLog.Topic.values()) {
      rings.put(
          topic,
          new LineRing(
              dataDirectory.resolve(DIRECTORY).resolve(topic.name().toLowerCase(Locale.ROOT)),
              FILE_BYTES));
    }
    thread.execute(this::open);
    this.stopKeeping = AuditLog.keepWith(this::add);
  }

  private void open() {
    try {
      for (LineRing ring : rings.values()) {
        ring.open();
      }
    } catch (IOException e) {
      warn(e);
    }
  }

  private void add(AuditLog.Topic topic, String line) {
    if (room.tryAcquire(line.length())) {
      thread.execute(() -> write(Objects.requireNonNull(rings.get(topic)), line));
    } else {
      unwritten.incrementAndGet();
    }
  }

  private void write(LineRing ring, String line) {
    try {
      long missing = unwritten.get();
      if (missing > 0) {
        ring.add(AuditLog.gap("lines", missing));
        unwritten.addAndGet(-missing);
      }
      ring.add(line);
    } catch (IOException e) {
      if (unwritten.getAndIncrement() == 0) {
        warn(e);
      }
    } finally {
      room.release(line.length());
    }
  }

  private static void warn(IOException failure) {
    LOG.warn("cannot keep lines for 'quorate audit': {}", failure.toString());
  }

  CompletableFuture<Found> find(String text, long sinceMs, int limit) {
    AuditLog.flush();
    if (!room.tryAcquire(SEARCH_CHARS)) {
      return RefusedException.future(
          RefusedException.Reason.UNAVAILABLE, "the audit files are busy");
    }
    return CompletableFuture.supplyAsync(() -> search(text, sinceMs, limit), thread)
        .whenComplete((found, failure) -> room.release(SEARCH_CHARS));
  }

  private Found search(String text, long sinceMs, int limit) {
    List<AuditLine> found = new ArrayList<>();
    long completeSinceMs = 0;
    for (LineRing ring : rings.values()) {
      LineRing.Contents contents;
      try {
        contents = ring.read();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      List<AuditLine> lines =
          contents.lines().stream().flatMap(line -> AuditLine.parse(line, node).stream()).toList();
      if (!contents.isComplete() && !lines.isEmpty()) {
        completeSinceMs = Math.max(completeSinceMs, lines.get(0).timeMs());
      }
      found.addAll(
          AuditLine.latest(
              lines.stream().filter(line -> line.timeMs() >= sinceMs && line.mayHave(text)),
              limit));
    }
    return new Found(AuditLine.latest(found.stream(), limit), completeSinceMs, unwritten.get());
  }

  @Override
  public void close() {
    stopKeeping.run();
    thread.shutdown();
    try {
      if (!thread.awaitTermination(CLOSE_MS, TimeUnit.MILLISECONDS)) {
        thread.shutdownNow();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
