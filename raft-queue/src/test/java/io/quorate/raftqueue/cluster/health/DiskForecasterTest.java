package io.quorate.raftqueue.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.quorate.link.v1.DiskReport;
import io.quorate.raftqueue.shard.QueueSizes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Each test runs on disks whose rates, sizes and intervals of sampling come from seeds. */
class DiskForecasterTest {

  private static final long MIB = 1 << 20;
  private static final long BUSY = 1;
  private static final long ARCHIVE = 2;
  private static final long ORDERS = 3;

  /** A disk with a large queue at rest, and a busy one whose consumers keep up. */
  private static final class Disk {
    final DiskForecaster forecaster = new DiskForecaster();
    final Map<Long, Long> queues = new HashMap<>();
    final Random random;
    final long rate;
    final int interval;
    long capacity;
    long logBytes;
    long otherBytes;
    long sharedBytes;
    long retentionBytes;
    boolean isCaughtUp = true;
    long second;
    DiskReport last = DiskReport.getDefaultInstance();

    Disk(long seed) {
      random = new Random(seed);
      second = random.nextInt();
      rate = (MIB / 4) << random.nextInt(8);
      interval = random.nextBoolean() ? 2 : 2 + random.nextInt(13);
      queues.put(ARCHIVE, 1000 * rate);
      capacity = (1600 + random.nextInt(1000)) * rate;
    }

    /** Runs a step in each second, and returns the reports of that time. */
    List<DiskReport> run(int seconds, Runnable step) {
      List<DiskReport> reports = new ArrayList<>();
      for (int i = 0; i < seconds; i++) {
        step.run();
        queues.put(BUSY, random.nextLong(Math.min(rate / 4, 2 * MIB)));
        logBytes = (logBytes + rate) % (150 * rate);
        if (++second % interval == 0) {
          last = forecaster.forecast(sample());
          reports.add(last);
        }
      }
      return reports;
    }

    List<DiskReport> rest(int seconds) {
      return run(seconds, () -> {});
    }

    List<DiskReport> fill(int seconds) {
      return run(seconds, () -> queues.merge(ORDERS, rate, Long::sum));
    }

    DiskForecaster.Sample sample() {
      long bytes = queues.values().stream().mapToLong(Long::longValue).sum();
      long own = bytes - sharedBytes + logBytes;
      long free = capacity - own - otherBytes;
      return new DiskForecaster.Sample(
          second * 1000,
          Math.max(0, free),
          free < 0,
          new DiskForecaster.Space(free, own + otherBytes, own),
          Map.of(0, new QueueSizes(queues.size(), bytes, retentionBytes, Map.copyOf(queues), 0)),
          isCaughtUp ? Set.of(0) : Set.of());
    }

    void assertFullAtItsRate(int percent) {
      assertThat(last.getSecondsUntilFull())
          .isCloseTo(last.getRoomBytes() / rate, withinPercentage(percent));
    }
  }

  private static void forEachSeed(Consumer<Disk> test) {
    for (long seed = 0; seed < 200; seed++) {
      try {
        Disk disk = new Disk(seed);
        assertSilent(disk.rest(20 + disk.random.nextInt(100)));
        test.accept(disk);
      } catch (AssertionError e) {
        throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
      }
    }
  }

  private static void assertSilent(List<DiskReport> reports) {
    assertThat(reports).isNotEmpty().noneMatch(DiskReport::hasSecondsUntilFull);
  }

  @Test
  void aBacklogIsNamedWithItsTimeUntilAboutAMinuteAfterItStopsGrowing() {
    forEachSeed(
        disk -> {
          disk.fill(60);
          assertThat(disk.fill(200)).allMatch(DiskReport::hasSecondsUntilFull);
          disk.assertFullAtItsRate(5);
          assertThat(disk.last.getOtherBytesPerSecond()).isZero();
          assertThat(disk.last.getQueuesList())
              .extracting(DiskReport.Queue::getId)
              .containsExactly(ORDERS);
          assertThat(disk.last.getQueues(0).getBytesPerSecond()).isEqualTo(disk.rate);
          disk.rest(60);
          assertSilent(disk.rest(300));
        });
  }

  @Test
  void aPurgeEndsTheWarningAtOnceAndHidesNoLaterBacklog() {
    forEachSeed(
        disk -> {
          disk.fill(300);
          disk.queues.remove(ORDERS);
          assertSilent(disk.rest(15));
          disk.fill(90);
          disk.assertFullAtItsRate(5);
        });
  }

  @Test
  void theSawtoothOfTheLogIsNoGrowth() {
    forEachSeed(
        disk -> {
          disk.capacity = 1200 * disk.rate;
          assertSilent(disk.rest(1000));
        });
  }

  @Test
  void aLargeDiskWarnsOfLastingGrowthButNotOfABurst() {
    forEachSeed(
        disk -> {
          disk.capacity = 4 * 3600 * disk.rate;
          assertSilent(disk.fill(120));
          assertSilent(disk.rest(120));
          disk.fill(400);
          disk.assertFullAtItsRate(5);
        });
  }

  @Test
  void moreThanSixHoursAreNoReasonToWarn() {
    forEachSeed(
        disk -> {
          disk.capacity = 7 * 3600 * disk.rate;
          assertSilent(disk.fill(900));
        });
  }

  @Test
  void anotherProgramIsToldFromTheQueues() {
    forEachSeed(
        disk -> {
          disk.run(90, () -> disk.otherBytes += disk.rate);
          disk.assertFullAtItsRate(5);
          assertThat(disk.last.getOtherBytesPerSecond()).isEqualTo(disk.rate);
          assertThat(disk.last.getQueueBytesPerSecond()).isZero();
          disk.rest(60);
          assertSilent(disk.rest(60));
        });
  }

  @Test
  void aTrickleBeforeTheGrowthDoesNotLowerItsRate() {
    forEachSeed(
        disk -> {
          disk.run(100, () -> disk.otherBytes += 100);
          disk.run(56, () -> disk.otherBytes += 4 * disk.rate);
          assertThat(disk.last.getOtherBytesPerSecond()).isEqualTo(4 * disk.rate);
        });
  }

  @Test
  void oneLargeFileIsNoGrowth() {
    forEachSeed(
        disk -> {
          disk.otherBytes += 300 * disk.rate;
          assertSilent(disk.rest(100));
        });
  }

  @Test
  void aReplicaThatReadsItsLogDoesNotGrow() {
    forEachSeed(
        disk -> {
          disk.isCaughtUp = false;
          assertSilent(disk.fill(100));
          disk.isCaughtUp = true;
          assertSilent(disk.rest(100));
        });
  }

  @Test
  void aStreamAtItsLimitDoesNotGrow() {
    forEachSeed(
        disk -> {
          disk.retentionBytes = 200 * disk.rate;
          Runnable append =
              () -> disk.queues.merge(ORDERS, disk.rate, (a, b) -> (a + b) % (100 * b));
          disk.run(200, append);
          assertSilent(disk.run(600, append));
        });
  }

  @Test
  void aBodyThatQueuesShareCountsAboutOnce() {
    forEachSeed(
        disk -> {
          disk.queues.remove(ARCHIVE);
          disk.run(
              1000,
              () -> {
                for (long queue = 10; queue < 20; queue++) {
                  disk.queues.merge(queue, disk.rate, Long::sum);
                }
                disk.sharedBytes += 9 * disk.rate;
              });
          disk.assertFullAtItsRate(20);
          assertThat(disk.last.getQueuesList()).hasSize(5);
        });
  }

  @Test
  void theAlarmNamesTheLargestQueuesHoweverLongItLasts() {
    forEachSeed(
        disk -> {
          disk.fill(100);
          disk.otherBytes = disk.capacity;
          for (DiskReport report : disk.rest(120)) {
            assertThat(report.hasSecondsUntilFull()).isTrue();
            assertThat(report.getSecondsUntilFull()).isZero();
            assertThat(report.getOtherBytes()).isEqualTo(disk.capacity);
            assertThat(report.getQueuesList())
                .extracting(DiskReport.Queue::getId)
                .containsExactly(ARCHIVE, ORDERS, BUSY);
          }
        });
  }
}
