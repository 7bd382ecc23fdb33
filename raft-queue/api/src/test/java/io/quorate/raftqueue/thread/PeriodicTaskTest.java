package io.quorate.raftqueue.thread;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PeriodicTaskTest {

  @Test
  void idleTasksMeetOnTheClockAndRunOnceInEachPeriod() {
    assertThat(PeriodicTask.untilMultipleMs(4_000, 400)).isEqualTo(400);
    assertThat(PeriodicTask.untilMultipleMs(4_150, 400)).isEqualTo(250);
    assertThat(PeriodicTask.untilMultipleMs(4_399, 400)).isEqualTo(401);
  }

  @Test
  void aFailedTaskRunsAgain() throws Exception {
    ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
    try {
      CountDownLatch runs = new CountDownLatch(3);
      PeriodicTask.schedule(
          executor,
          1,
          "a task of a test",
          () -> {
            runs.countDown();
            throw new IllegalStateException("on purpose");
          });
      assertThat(runs.await(30, TimeUnit.SECONDS)).isTrue();
    } finally {
      executor.shutdownNow();
    }
  }
}
