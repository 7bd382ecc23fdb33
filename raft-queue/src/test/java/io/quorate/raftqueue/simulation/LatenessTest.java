package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Enqueue;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.stats.Lateness;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** How late a leader finds the work of a queue when it is asked every second. */
class LatenessTest {
  private static final Map<String, Object> DEAD_LETTERS =
      Map.of("x-dead-letter-exchange", "", "x-max-length", 0);

  private final SteppedShard shard = new SteppedShard(Set.of(1), false, event -> {});
  private long timeMs = 1_000_000;

  private void declare(Map<String, Object> arguments) {
    shard.setTime(timeMs);
    shard.declareWith(arguments);
    shard.frontend(1).connect();
  }

  private void consume(int credit) {
    shard
        .frontend(1)
        .client
        .consume(
            new QueueRef(1, SimRaft.SHARD),
            new ConsumerOptions(false, false, 0, credit),
            new DeliveryListener() {
              @Override
              public void onDeliveries(List<Delivery> deliveries) {}

              @Override
              public void onQueueDeleted() {}
            });
    shard.settle();
  }

  private void publish(int count, Enqueue.Builder enqueue) {
    for (int i = 0; i < count; i++) {
      shard
          .frontend(1)
          .client
          .publish(
              enqueue.clone().setMessage(Message.getDefaultInstance()).addQueueIds(1),
              0,
              outcome -> {});
      if (i % 100 == 0) {
        shard.settle();
      }
    }
    shard.settle();
  }

  private void passOneSecond() {
    timeMs += 1_000;
    shard.setTime(timeMs);
    shard.pass(1);
  }

  /** Looks now, and after each of so many seconds. */
  private Lateness after(int seconds, Runnable inEach) {
    for (int i = 0; i < seconds; i++) {
      shard.look();
      passOneSecond();
      inEach.run();
    }
    return shard.look().lateness().getOrDefault(1L, Lateness.NONE);
  }

  /** What a client learns. Nothing is committed meanwhile. */
  private Lateness reported() {
    CompletableFuture<QueueStats> stats =
        shard.frontend(1).client.requests().stats(new QueueRef(1, SimRaft.SHARD));
    shard.run();
    shard.frontend(1).receive();
    assertThat(stats).isDone();
    return stats.join().waits().lateness();
  }

  /** Messages fall due, and the leader cannot deliver them because it has lost its lease. */
  private void holdBack(int count, long delayMs) {
    shard.hasLease = false;
    publish(count, Enqueue.newBuilder().setDelayMs(delayMs));
    passOneSecond();
    shard.endTimeout(delayMs + 1);
    shard.settle();
  }

  @Test
  void dueMessagesAreLateWhileAConsumerHasRoomForThem() {
    declare(Map.of());
    consume(10);
    holdBack(3, 100);
    assertThat(after(20, () -> {}))
        .isEqualTo(new Lateness(20_000, 0, 0, false))
        .isEqualTo(reported());

    shard.hasLease = true;
    publish(1, Enqueue.newBuilder());
    assertThat(after(0, () -> {})).isEqualTo(Lateness.NONE);
  }

  @Test
  void releasedMessagesAreLateFromWhenAConsumerHasRoomForThem() {
    declare(Map.of());
    publish(3, Enqueue.newBuilder().setDelayMs(100));
    passOneSecond();
    shard.endTimeout(101);
    shard.settle();
    assertThat(after(20, () -> {})).isEqualTo(Lateness.NONE);

    shard.hasLease = false;
    consume(10);
    assertThat(after(16, () -> {})).isEqualTo(new Lateness(16_000, 0, 0, false));
    assertThat(shard.lookForStuckQueues()).as("they are ready").containsOnlyKeys(1L);
  }

  @Test
  void dueMessagesThatWaitForTheirConsumerAreNotLate() {
    declare(Map.of());
    consume(1);
    publish(1, Enqueue.newBuilder());
    holdBack(3, 100);
    assertThat(after(20, () -> {})).isEqualTo(Lateness.NONE);
  }

  @Test
  void aBacklogWithoutDelaysIsNeverLate() {
    declare(Map.of());
    consume(10);
    holdBack(3, 0);
    assertThat(after(20, () -> {})).isEqualTo(Lateness.NONE);
  }

  @Test
  void expiredMessagesAreLateUntilTheirRemovalIsInTheLog() {
    declare(Map.of());
    publish(30_000, Enqueue.newBuilder().setTtlMs(100));
    assertThat(after(0, () -> {})).isEqualTo(Lateness.NONE);

    passOneSecond();
    shard.endTimeout(100);
    shard.run();
    // The leader waits for its first removals, which are not committed.
    Runnable turn =
        () -> {
          shard.endTimeout(1);
          shard.run();
        };
    assertThat(after(20, turn)).isEqualTo(new Lateness(0, 20_000, 0, false)).isEqualTo(reported());

    shard.commit();
    assertThat(after(0, () -> {})).isEqualTo(Lateness.NONE);
  }

  private void forward(int count) {
    for (int i = 0; i < count; i++) {
      shard.answerLetter();
      shard.settle();
    }
  }

  @Test
  void deadLettersAreLateAlthoughTheirTargetTakesSomeInEachSecond() {
    declare(DEAD_LETTERS);
    shard.areLettersSlow = true;
    publish(6_000, Enqueue.newBuilder());
    assertThat(after(20, () -> forward(250)))
        .isEqualTo(new Lateness(0, 0, 20_000, false))
        .isEqualTo(reported());
    assertThat(after(4, () -> forward(250))).isEqualTo(Lateness.NONE);
  }

  @Test
  void aSteadyFlowOfDeadLettersIsNotLateAlthoughSomeAreAlwaysWaiting() {
    declare(DEAD_LETTERS);
    shard.areLettersSlow = true;
    publish(10, Enqueue.newBuilder());
    Runnable flow =
        () -> {
          publish(10, Enqueue.newBuilder());
          forward(10);
        };
    assertThat(after(20, flow)).isEqualTo(Lateness.NONE);
  }
}
