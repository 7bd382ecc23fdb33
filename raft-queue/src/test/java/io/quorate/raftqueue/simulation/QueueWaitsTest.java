package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Enqueue;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.api.stats.QueueWaits;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a leader tells of the reasons why messages stay. */
class QueueWaitsTest {
  private static final QueueRef QUEUE = new QueueRef(1, SimRaft.SHARD);
  private static final long HOUR_MS = 3_600_000;

  private final SteppedShard shard = new SteppedShard(Set.of(1), false, event -> {});
  private final ArrayDeque<Long> delivered = new ArrayDeque<>();

  @BeforeEach
  void connect() {
    shard.setTime(1_000);
    shard.frontend(1).connect();
  }

  private <T> T await(CompletableFuture<T> reply) {
    shard.settle();
    assertThat(reply).isCompleted();
    return reply.join();
  }

  private ConsumerHandle consume(int credit, long timeoutMs) {
    DeliveryListener listener =
        new DeliveryListener() {
          @Override
          public void onDeliveries(List<Delivery> deliveries) {
            deliveries.forEach(delivery -> delivered.add(delivery.getPosition()));
          }

          @Override
          public void onQueueDeleted() {}
        };
    ConsumerOptions options =
        new ConsumerOptions(false, false, 0, credit, Long.MAX_VALUE, false, timeoutMs);
    return await(shard.frontend(1).client.consume(QUEUE, options, listener));
  }

  private void publish(int count, long delayMs) {
    Message message = Message.newBuilder().setBody(ByteString.copyFromUtf8("job")).build();
    for (int i = 0; i < count; i++) {
      Enqueue.Builder enqueue = Enqueue.newBuilder().setMessage(message).setDelayMs(delayMs);
      shard.frontend(1).client.publish(enqueue.addQueueIds(1), 0, outcome -> {});
    }
    shard.settle();
  }

  private void requeue(ConsumerHandle consumer, int count) {
    for (int i = 0; i < count; i++) {
      long[] positions = {delivered.remove()};
      shard.frontend(1).client.requeue(QUEUE, consumer.id(), positions, outcome -> {});
      shard.settle();
    }
  }

  private QueueStats statsAfter(long seconds) {
    shard.pass(seconds);
    return await(shard.frontend(1).client.requests().stats(QUEUE));
  }

  private void checkTimeoutsAfter(long seconds, long timeoutMs) {
    shard.pass(seconds);
    shard.endTimeout(timeoutMs / 10);
    shard.settle();
  }

  @Test
  void onlyAConsumerWithoutATimeoutIsIdle() {
    consume(1, 2 * HOUR_MS);
    publish(2, 0);
    assertThat(statsAfter(3_000).idleMs()).isZero();
    assertThat(statsAfter(0).waits().allowedMs()).isEqualTo(2 * HOUR_MS);

    consume(1, 0);
    assertThat(statsAfter(35).idleMs()).isEqualTo(35_000);

    shard.useSettings(QueueSettings.of(Map.of(), Map.of("consumer-timeout", HOUR_MS), Map.of()));
    assertThat(statsAfter(0).idleMs()).isZero();
    assertThat(statsAfter(0).waits().allowedMs()).isEqualTo(HOUR_MS);
  }

  @Test
  void aConsumerThatRequeuesWithPausesIsNeitherIdleNorInALoop() {
    shard.declareWith(Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 60_000));
    ConsumerHandle consumer = consume(100, 0);
    publish(11, 0);
    assertThat(statsAfter(2_000).idleMs()).isEqualTo(2_000_000);

    requeue(consumer, 10);

    QueueStats stats = statsAfter(5);
    assertThat(stats.idleMs()).isEqualTo(5_000);
    assertThat(stats.waits().retried()).isEqualTo(2);
    assertThat(stats.waits().looping()).isZero();
  }

  @Test
  void aRequeueWithoutAPauseIsALoop() {
    ConsumerHandle consumer = consume(100, 0);
    publish(1, 0);

    requeue(consumer, 10);

    QueueWaits waits = statsAfter(5).waits();
    assertThat(waits.looping()).isEqualTo(2);
    assertThat(waits.retried()).isZero();
  }

  @Test
  void timeoutsAreCountedAndTheirRequeuesAreNoLoop() {
    consume(10, 1_000);
    publish(10, 0);
    checkTimeoutsAfter(2, 1_000);
    QueueStats stats = statsAfter(3);
    assertThat(stats.waits().timeouts()).isEqualTo(new QueueWaits.Timeouts(1, 1_000, 3_000));
    assertThat(stats.requeued()).isEqualTo(2);
    assertThat(stats.waits().looping()).isZero();

    consume(10, 1_000);
    checkTimeoutsAfter(2, 1_000);

    assertThat(statsAfter(1).waits().timeouts())
        .isEqualTo(new QueueWaits.Timeouts(2, 1_000, 1_000));
  }

  @Test
  void aTimeoutCountsOnceWhileItsRequeueIsInTheLog() {
    consume(1, 1_000);
    publish(1, 0);
    shard.pass(2);
    for (int check = 0; check < 3; check++) {
      shard.endTimeout(100);
      shard.run();
    }

    assertThat(statsAfter(0).waits().timeouts().count()).isOne();
  }

  @Test
  void delayedMessagesAreToldFromReadyOnes() {
    consume(0, 0);
    publish(40, HOUR_MS);
    publish(10, 0);

    QueueStats stats = statsAfter(5);

    assertThat(stats.published().perSecond()).isEqualTo(10);
    assertThat(stats.waits().delayedPerSecond()).isEqualTo(8);
    assertThat(stats.waits().oldestDelayMs()).isBetween(HOUR_MS - 1_000, HOUR_MS + 1_000);
  }

  @Test
  void deadLettersAreHeldUpOnlyAfterAFailoverWouldHaveEnded() {
    shard.keepDeadLetters();
    shard.setOrphans(List.of("job"));
    ConsumerHandle consumer = consume(1, 0);
    publish(1, 0);
    long[] positions = {delivered.remove()};
    shard.frontend(1).client.reject(QUEUE, consumer.id(), positions, outcome -> {});
    shard.settle();

    assertThat(statsAfter(14).waits().lateness().areLettersHeldUp()).isFalse();
    assertThat(statsAfter(1).waits().lateness().areLettersHeldUp()).isTrue();

    shard.setOrphans(List.of());
    shard.endTimeout(1_000);
    shard.settle();
    assertThat(statsAfter(0).waits().lateness().areLettersHeldUp()).isFalse();
  }
}
