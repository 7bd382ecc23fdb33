package io.quorate.raftqueue.cluster.copy;

import io.quorate.raftqueue.limits.DiskAlarm;
import io.quorate.raftqueue.queue.storage.Pages;
import io.quorate.raftqueue.shard.ShardReplica;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the replicas of a node return the space of removed messages. They take turns, because each
 * needs room for a moment before it frees any. Thread-safe; calls block.
 */
final class DiskReclaim {
  private static final Logger LOG = LoggerFactory.getLogger(DiskReclaim.class);

  /** What one round compacts, as far as the disk allows. The minimum is the largest page file. */
  private static final long MIN_ROUND_BYTES = 32 << 20;

  private static final long MAX_ROUND_BYTES = 512 << 20;

  /** A replica that has stopped or stalls must not hold up the others. */
  private static final long ROUND_TIMEOUT_S = 30;

  private final DiskAlarm disk;
  private final Lock turn = new ReentrantLock(true);

  DiskReclaim(DiskAlarm disk) {
    this.disk = disk;
  }

  /** Returns whether a further round may free more at once. */
  boolean runRound(ShardReplica replica, boolean needsRoom) {
    turn.lock();
    try {
      long free = disk.freeBytes();
      long bytes =
          Math.max(
              Math.min(free / 2, MIN_ROUND_BYTES),
              Math.min(disk.bytesUntilAlarm() / 2, MAX_ROUND_BYTES));
      Pages.Room room = new Pages.Room(bytes, free, needsRoom || disk.isOn(), System.nanoTime());
      return replica.reclaimSpace(room).get(ROUND_TIMEOUT_S, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("shard {} frees no space now: {}", replica.shard(), e.toString());
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } finally {
      turn.unlock();
    }
  }
}
