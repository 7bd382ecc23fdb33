package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.thread.Saturation;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts elections when a leader is silent for its election timeout (decision 0010).
 *
 * <p>Ratis's own timer checks the leader once per timeout, so it can take two timeouts to detect a
 * failure. This timer differs in three ways:
 *
 * <ul>
 *   <li>It checks every {@value #TICK_MS} ms once a leader is late.
 *   <li>It has no {@link Patience} if there is no connection to the leader's node.
 *   <li>Each follower has its own timeout, so that two followers do not split the votes.
 * </ul>
 *
 * Ratis's timer remains active as a fallback.
 *
 * <p>A working leader is not disturbed: an election needs pre-votes from a majority, and a follower
 * that has heard from the leader within its own timeout refuses them. {@link VoteGuard} protects
 * the leader's lease.
 */
final class ElectionTimer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ElectionTimer.class);

  /** Milliseconds between two checks. */
  static final int TICK_MS = 20;

  private final long minTimeoutNanos;
  private final Patience patience;
  private final Collection<ElectionCandidate> candidates;
  private final Set<Integer> unreachableNodes = ConcurrentHashMap.newKeySet();
  private final ScheduledExecutorService executor;
  private long lastTickNanos;
  private long sleepMs = TICK_MS;
  private long pausedUntilNanos;

  /**
   * @param candidates this node's replica of each group
   */
  ElectionTimer(
      RatisConfig.Limits limits, Patience patience, Collection<ElectionCandidate> candidates) {
    this.patience = patience;
    this.minTimeoutNanos = TimeUnit.MILLISECONDS.toNanos(limits.electionTimeoutMinMs());
    this.candidates = candidates;
    ScheduledThreadPoolExecutor timer =
        new ScheduledThreadPoolExecutor(1, DaemonThreads.named("raft-election-timer"));
    timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    timer.setContinueExistingPeriodicTasksAfterShutdownPolicy(false);
    this.executor = timer;
  }

  void start() {
    lastTickNanos = System.nanoTime();
    pausedUntilNanos = lastTickNanos;
    executor.schedule(this::tickAndSleep, sleepMs, TimeUnit.MILLISECONDS);
  }

  private void tickAndSleep() {
    try {
      tick();
      sleepMs = idleMs();
    } catch (RuntimeException e) {
      LOG.error("the election timer failed; this is a defect", e);
      sleepMs = TICK_MS;
    }
    try {
      executor.schedule(this::tickAndSleep, sleepMs, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      LOG.debug("the election timer is closed");
    }
  }

  /** A long sleep hides part of a pause, so a node whose processors are busy does not take it. */
  private long idleMs() {
    long idleMs =
        Saturation.MACHINE.isSaturated() ? 0 : TimeUnit.NANOSECONDS.toMillis(minTimeoutNanos) / 2;
    for (ElectionCandidate candidate : candidates) {
      idleMs = Math.min(idleMs, candidate.idleMs());
    }
    return Math.max(TICK_MS, idleMs);
  }

  /** Records whether this node has a connection to another node. Thread-safe. */
  void setReachable(int node, boolean reachable) {
    if (reachable) {
      unreachableNodes.remove(node);
    } else {
      unreachableNodes.add(node);
    }
  }

  private void tick() {
    long now = System.nanoTime();
    long nowMs = TimeUnit.NANOSECONDS.toMillis(now);
    patience.recordDelay(TimeUnit.NANOSECONDS.toMillis(now - lastTickNanos) - sleepMs, nowMs);
    patience.recordLoad(Saturation.MACHINE.isSaturated(), nowMs);
    patience.advance(nowMs);
    if (now - lastTickNanos > minTimeoutNanos) {
      // The process was paused. Appends that arrived during the pause must be read first.
      pausedUntilNanos = now + minTimeoutNanos;
    }
    lastTickNanos = now;
    if (now - pausedUntilNanos < 0) {
      return;
    }
    for (ElectionCandidate candidate : candidates) {
      try {
        candidate.checkLeader(now, unreachableNodes);
      } catch (RuntimeException e) {
        LOG.warn("{}: failed to check the leader: {}", candidate, e.toString());
      }
    }
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
