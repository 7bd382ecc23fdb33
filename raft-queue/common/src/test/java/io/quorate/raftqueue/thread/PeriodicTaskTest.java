package io.quorate.raftqueue.thread;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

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

  @Test
  void aRunThatMeetsAStoppedExecutorIsNoDefect() {
    ScheduledExecutorService stopped = Executors.newSingleThreadScheduledExecutor();
    stopped.shutdown();
    Logger logger = (Logger) LoggerFactory.getLogger(PeriodicTask.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    try {
      PeriodicTask.guarded("late", () -> stopped.execute(() -> {})).run();
      PeriodicTask.guarded("wrong", () -> Integer.parseInt("x")).run();
    } finally {
      logger.detachAppender(log);
    }
    synchronized (log) {
      assertThat(log.list)
          .filteredOn(event -> event.getLevel().isGreaterOrEqual(Level.WARN))
          .extracting(event -> event.getArgumentArray()[0])
          .contains("wrong")
          .doesNotContain("late");
    }
  }
}
