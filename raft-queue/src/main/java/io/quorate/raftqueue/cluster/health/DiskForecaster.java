package io.quorate.raftqueue.cluster.health;

import io.quorate.link.v1.DiskReport;
import io.quorate.raftqueue.shard.QueueSizes;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a node warns of its disk, when the disk will be full, and which queues fill it.
 * It uses no clock and no I/O. For one thread.
 *
 * <p>The rate is that of the queues plus that of the files that are not the node's. Logs and
 * snapshots are in neither, because they grow and shrink under any load.
 */
final class DiskForecaster {

  private static final int MAX_NAMED_QUEUES = 5;
  private static final long HORIZON_SECONDS = 6 * 3600;

  /** A rise is extrapolated to at most this multiple, so a burst says nothing of a large disk. */
  private static final int MAX_EXTRAPOLATION = 50;

  /**
   * The bytes of a disk.
   *
   * @param free what the node may still write
   * @param used what all files take
   * @param own what the files of the node take
   */
  record Space(long free, long used, long own) {}

  /**
   * A measurement.
   *
   * @param roomBytes what can be stored until the alarm
   * @param shards the replicas of the node, by shard
   * @param caughtUp the shards whose replicas are up to date. The others seem to grow while they
   *     read their own snapshots and logs.
   */
  record Sample(
      long timeMs,
      long roomBytes,
      boolean hasAlarm,
      Space space,
      Map<Integer, QueueSizes> shards,
      Set<Integer> caughtUp) {

    long sum(ToLongFunction<QueueSizes> figure) {
      return shards.values().stream().mapToLong(figure).sum();
    }

    /** The sizes that a shard has grown from; its present ones if they cannot be compared. */
    QueueSizes baselineOf(int shard, Sample earlier) {
      boolean isComparable = caughtUp.contains(shard) && earlier.caughtUp.contains(shard);
      return (isComparable ? earlier.shards : shards).getOrDefault(shard, QueueSizes.EMPTY);
    }
  }

  private final Growth<Sample> queues = new Growth<>();
  private final Growth<Space> others = new Growth<>();
  private @Nullable Sample previous;

  // These count from the first sample.
  private long addedByQueues;
  private long addedByOthers;

  /** This follows {@link #addedByQueues}, except into the dips that retention causes. */
  private long levelOfQueues;

  DiskReport forecast(Sample sample) {
    recordGrowth(previous == null ? sample : previous, sample);
    previous = sample;
    Space space = sample.space();
    long messageBytes = sample.sum(QueueSizes::bytes);
    // Queues can share bodies, and unreplicated ones can keep their messages in memory.
    double storedPart = messageBytes <= space.own() ? 1 : (double) space.own() / messageBytes;
    long queueRate = (long) (queues.bytesPerSecond() * storedPart);
    long rate = queueRate + others.bytesPerSecond();
    double risenBytes = queues.risenBytes() * storedPart + others.risenBytes();
    DiskReport.Builder report =
        DiskReport.newBuilder()
            .setRoomBytes(sample.roomBytes())
            .setQueueBytes(Math.min(messageBytes, space.own()))
            .setLogBytes(Math.max(0, space.own() - messageBytes))
            .setOtherBytes(Math.max(0, space.used() - space.own()))
            .setQueueBytesPerSecond(queueRate)
            .setOtherBytesPerSecond(others.bytesPerSecond());
    if (sample.hasAlarm()) {
      report.setSecondsUntilFull(0);
    } else if (rate > 0
        && sample.roomBytes() / rate <= HORIZON_SECONDS
        && sample.roomBytes() <= risenBytes * MAX_EXTRAPOLATION) {
      report.setSecondsUntilFull(Math.max(1, sample.roomBytes() / rate));
    }
    boolean isFilledByQueues = report.getSecondsUntilFull() > 0 && queueRate > 0;
    return report
        .addAllQueues(chooseQueues(isFilledByQueues ? queues.baseline() : sample, sample))
        .build();
  }

  private void recordGrowth(Sample before, Sample now) {
    now.shards()
        .forEach(
            (shard, sizes) ->
                addedByQueues += sizes.bytes() - now.baselineOf(shard, before).bytes());
    long dip = levelOfQueues - addedByQueues;
    if (dip < 0 || dip > now.sum(QueueSizes::retentionBytes)) {
      levelOfQueues = addedByQueues;
    }
    queues.add(now.timeMs(), levelOfQueues, now);
    long taken = before.space().free() - now.space().free();
    addedByOthers += taken - (now.space().own() - before.space().own());
    others.add(now.timeMs(), addedByOthers, now.space());
  }

  /** The queues that have grown most between two samples, or the largest if none has grown. */
  private List<DiskReport.Queue> chooseQueues(Sample before, Sample now) {
    // A queue that moves is in two shards for a moment.
    Map<Long, DiskReport.Queue> all = new HashMap<>();
    for (Map.Entry<Integer, QueueSizes> shard : now.shards().entrySet()) {
      QueueSizes base = now.baselineOf(shard.getKey(), before);
      for (Map.Entry<Long, Long> queue : shard.getValue().largest().entrySet()) {
        long baseBytes = base.largest().getOrDefault(queue.getKey(), base.unlistedBytes());
        all.put(
            queue.getKey(),
            DiskReport.Queue.newBuilder()
                .setId(queue.getKey())
                .setBytes(queue.getValue())
                .setBytesPerSecond(queues.toRate(queue.getValue() - baseBytes))
                .build());
      }
    }
    long fastest =
        all.values().stream().mapToLong(DiskReport.Queue::getBytesPerSecond).max().orElse(0);
    return all.values().stream()
        // A queue whose consumers keep up also differs a little from one moment to the next.
        .filter(queue -> queue.getBytesPerSecond() * 20 >= fastest)
        .sorted(
            Comparator.comparingLong(DiskReport.Queue::getBytesPerSecond)
                .thenComparingLong(DiskReport.Queue::getBytes)
                .reversed()
                .thenComparingLong(DiskReport.Queue::getId))
        .limit(MAX_NAMED_QUEUES)
        .toList();
  }
}
