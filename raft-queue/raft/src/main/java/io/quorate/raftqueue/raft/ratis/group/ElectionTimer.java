package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.raft.election.Election;
import io.quorate.raftqueue.raft.election.ElectionClock;
import io.quorate.raftqueue.raft.ratis.internals.KeptSignal;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.raftqueue.thread.Activity;
import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.thread.PeriodicTask;
import io.quorate.raftqueue.thread.Saturation;
import java.util.Collection;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The only election timer of a node: it ticks the {@link Election} of each replica, and keeps the
 * {@link ElectionClock} running. It sleeps for as long as no leader can be late.
 */
public final class ElectionTimer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ElectionTimer.class);

  /** Milliseconds between two checks. */
  static final int TICK_MS = Election.TICK_MS;

  private static final int IDLE_SLEEP_MS = 1_000;

  private final long minTimeoutMs;
  private final ElectionClock clock;
  private final Collection<ElectionCandidate> candidates;
  private final KeptSignal alarm = new KeptSignal();
  private volatile boolean closed;

  /** The timer's thread only. */
  private long sleepMs = TICK_MS;

  /**
   * @param candidates this node's replica of each group
   */
  public ElectionTimer(
      RatisConfig.Limits limits, ElectionClock clock, Collection<ElectionCandidate> candidates) {
    this.clock = clock;
    this.minTimeoutMs = limits.electionTimeoutMinMs();
    this.candidates = candidates;
  }

  public static long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  public void start() {
    DaemonThreads.of(this::run, "raft-election-timer").start();
  }

  /** Ends the timer's sleep, because a leader can be late earlier than it was planned for. */
  public void wake() {
    alarm.signal();
  }

  private void run() {

    Runnable tick = PeriodicTask.guarded("the election timer", this::tick);
    try {
      alarm.await(sleepMs, TimeUnit.MILLISECONDS);
      while (!closed) {
        tick.run();
        alarm.await(sleepMs, TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void tick() {
    candidates.forEach(ElectionTimer::check);
    sleepMs = idleMs();
    clock.onTick(sleepMs, Saturation.MACHINE.isSaturated());
  }

  private static void check(ElectionCandidate candidate) {
    try {
      candidate.checkLeader(System.nanoTime());
    } catch (RuntimeException e) {
      LOG.warn("{}: failed to check the leader: {}", candidate, e.toString());
    }
  }

  /** A long sleep hides part of a pause, so a node whose processors are busy does not take it. */
  private long idleMs() {
    long busyMs = Saturation.MACHINE.isSaturated() ? 0 : minTimeoutMs / 2;
    long idleMs = Activity.PROCESS.isIdle() ? IDLE_SLEEP_MS : busyMs;
    for (ElectionCandidate candidate : candidates) {
      idleMs = Math.min(idleMs, candidate.group().election().idleMs());
    }
    return Math.max(TICK_MS, idleMs);
  }

  @Override
  public void close() {
    closed = true;
    wake();
  }
}
