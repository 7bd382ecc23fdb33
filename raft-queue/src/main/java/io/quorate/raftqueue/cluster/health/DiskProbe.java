package io.quorate.raftqueue.cluster.health;

import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.thread.PacedTask;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forces a small write to the data directory again and again, on a thread of its own. It shows that
 * a disk hangs, also on an idle node, and that it works again, also on a node that sits out.
 * Thread-safe.
 */
final class DiskProbe implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(DiskProbe.class);

  private static final String FILE = "probe";

  /** Short enough that all nodes on one stalled disk report a strain before one is unfit. */
  private static final long PERIOD_MS = 300;

  /** Idle nodes probe at the same moment. */
  private static final long IDLE_PERIOD_MS = 2_000;

  private final Path file;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("quorate-disk-probe"));

  /** When the unfinished write began; null without one. */
  private volatile @Nullable Long beganNanos;

  /** Probe thread only. */
  private @Nullable FileChannel channel;

  DiskProbe(Path dataDir) {
    this.file = dataDir.resolve(FILE);
  }

  void start() {
    PacedTask.schedule(thread, PERIOD_MS, IDLE_PERIOD_MS, "disk probe", this::write);
  }

  /** The age of the unfinished write; 0 without one. */
  long waitMs() {
    Long began = beganNanos;
    return began == null ? 0 : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
  }

  private void write() {
    beganNanos = System.nanoTime();
    try {
      if (channel == null) {
        channel =
            FileChannel.open(
                file,
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
      }
      channel.write(ByteBuffer.allocate(1), 0);
      channel.force(false);
    } catch (IOException e) {
      // A disk that fails does not hang. The node ends when its log cannot be written.
      LOG.debug("cannot write {}: {}", file, e.toString());
    } finally {
      beganNanos = null;
    }
  }

  private void closeFile() {
    try {
      if (channel != null) {
        channel.close();
      }
    } catch (IOException e) {
      LOG.debug("cannot close {}: {}", file, e.toString());
    }
  }

  /** Waits only briefly for a write, which may hang. */
  @Override
  public void close() {
    thread.execute(this::closeFile);
    thread.shutdown();
    if (DaemonThreads.isRunningAfter(thread, 1_000)) {
      LOG.debug("the last write to {} has not finished", file);
    }
  }
}
