package io.quorate.raftqueue.cluster.health;

import io.quorate.raftqueue.cluster.health.DiskForecaster.Sample;
import io.quorate.raftqueue.cluster.health.DiskForecaster.Space;
import io.quorate.raftqueue.cluster.replica.ShardReplicas;
import io.quorate.raftqueue.limits.DiskAlarm;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.RaftGroup.Standing;
import io.quorate.raftqueue.shard.QueueSizes;
import io.quorate.raftqueue.shard.ShardReplica;
import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.thread.PeriodicTask;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures the disk and the queues of this node for its {@link DiskForecaster}. It has a thread of
 * its own, because it waits for the disk and for the shards. It measures only what has changed, so
 * an idle node reads no directory and wakes no shard.
 */
public final class DiskSampler implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(DiskSampler.class);
  private static final long TICK_MS = 2_000;

  // A node with many files or queues measures less often.
  private static final int FILES_PER_TICK = 500;
  private static final int QUEUES_PER_TICK = 10_000;
  private static final int MAX_SKIPPED_TICKS = 6;

  /** The files are counted again when the free space has changed by this much. */
  private static final long RESOLUTION_BYTES = 1 << 20;

  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("quorate-disk-forecast"));
  private final DiskForecaster forecaster = new DiskForecaster();
  private final Path directory;
  private final LongSupplier usableBytes;
  private final LongSupplier yieldingBytes;
  private final DiskAlarm alarm;
  private final ShardReplicas replicas;
  private final Map<Integer, RaftGroup> groups;
  private final DiskReports reports;

  // Only the thread uses these.
  private Map<Integer, QueueSizes> shards = Map.of();
  private Space space = new Space(0, 0, 0);
  private int files;
  private long ticksToSkip;

  public DiskSampler(
      Path directory,
      LongSupplier usableBytes,
      LongSupplier yieldingBytes,
      DiskAlarm alarm,
      ShardReplicas replicas,
      Map<Integer, RaftGroup> groups,
      DiskReports reports) {
    this.directory = directory;
    this.usableBytes = usableBytes;
    this.yieldingBytes = yieldingBytes;
    this.alarm = alarm;
    this.replicas = replicas;
    this.groups = groups;
    this.reports = reports;
  }

  public void start() {
    PeriodicTask.schedule(thread, TICK_MS, "disk forecast", this::tick);
  }

  private void tick() {
    if (ticksToSkip-- > 0) {
      return;
    }
    try {
      Sample sample = takeSample();
      reports.setOwn(forecaster.forecast(sample));
      long cost = files / FILES_PER_TICK + sample.sum(QueueSizes::queues) / QUEUES_PER_TICK;
      ticksToSkip = Math.min(MAX_SKIPPED_TICKS, cost);
    } catch (IOException | UncheckedIOException e) {
      LOG.debug("cannot measure the disk: {}", e.toString());
    }
  }

  private Sample takeSample() throws IOException {
    Map<Integer, QueueSizes> measured = new HashMap<>();
    Set<Integer> caughtUp = new HashSet<>();
    replicas.forEach(
        replica -> {
          int shard = replica.shard();
          boolean isCaughtUp = isCaughtUp(shard);
          QueueSizes sizes = awaitSizes(replica);
          measured.put(shard, sizes == null ? shards.getOrDefault(shard, QueueSizes.EMPTY) : sizes);
          if (isCaughtUp && sizes != null) {
            caughtUp.add(shard);
          }
        });
    if (!measured.equals(shards)
        || Math.abs(alarm.freeBytes() - space.free()) >= RESOLUTION_BYTES) {
      measureSpace();
    }
    shards = measured;
    long nowMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    // The trash and the records of messages yield before the alarm. Entries that share a message
    // each count it, so their sum can exceed the files.
    long yielding = alarm.isOn() ? 0 : Math.min(yieldingBytes.getAsLong(), space.own());
    long roomBytes = alarm.bytesUntilAlarm() + yielding;
    return new Sample(nowMs, roomBytes, alarm.isOn(), space, shards, caughtUp);
  }

  private boolean isCaughtUp(int shard) {
    RaftGroup group = groups.get(shard);
    // The shard of the unreplicated queues has a negative number and no group.
    return shard < 0 || (group != null && group.standing() == Standing.CAUGHT_UP);
  }

  /** Returns null for a replica that is stuck or has stopped. */
  private static @Nullable QueueSizes awaitSizes(ShardReplica replica) {
    CompletableFuture<QueueSizes> sizes = replica.measureQueues();
    try {
      return sizes.get(TICK_MS, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      sizes.cancel(false);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException e) {
      throw new IllegalStateException("cannot measure shard " + replica.shard(), e);
    }
    return null;
  }

  private void measureSpace() throws IOException {
    long freeBefore = usableBytes.getAsLong();
    DirectorySize own = DirectorySize.of(directory);
    // What the node writes or deletes during the walk must not count as the files of others.
    long free = Math.max(freeBefore, usableBytes.getAsLong());
    File disk = directory.toFile();
    space = new Space(free, disk.getTotalSpace() - disk.getFreeSpace(), own.bytes());
    files = own.files();
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
