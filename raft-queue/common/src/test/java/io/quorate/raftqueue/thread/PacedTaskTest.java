package io.quorate.raftqueue.thread;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PacedTaskTest {
  private static final long NEVER_MS = Long.MAX_VALUE / 4_000_000;

  @Test
  void aTaskRestsWhileNothingIsUsedAndGoesOnAtTheNextUse() throws Exception {
    AtomicLong nanos = new AtomicLong();
    Activity activity = new Activity(nanos::get);
    Semaphore runs = new Semaphore(0);
    ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
    try {
      PacedTask task = new PacedTask(executor, activity, 1, NEVER_MS, runs::release).start();
      for (int round = 0; round < 3; round++) {
        assertThat(runs.tryAcquire(5, 30, TimeUnit.SECONDS)).isTrue();

        // Between two runs, so that the next one is due before the question below.
        long idleNanos = TimeUnit.MILLISECONDS.toNanos(Activity.IDLE_MS + 1);
        executor.submit(() -> nanos.addAndGet(idleNanos)).get();
        assertThat(executor.schedule(task::periodMs, 20, TimeUnit.MILLISECONDS).get())
            .isEqualTo(NEVER_MS);
        runs.drainPermits();
        assertThat(executor.schedule(runs::availablePermits, 20, TimeUnit.MILLISECONDS).get())
            .isZero();

        activity.record();
      }
    } finally {
      executor.shutdownNow();
    }
  }
}
