package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Enqueue;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.MessageSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A backlog of many chunks whose times to live or delays end together. */
class DueBacklogTest {
  private static final String LETTER = "dead letter ";
  private static final long NONE = 0;

  private final List<String> events = new ArrayList<>();
  private final List<Integer> received = new ArrayList<>();
  private final SteppedShard shard = new SteppedShard(Set.of(1), false, events::add);
  private int published;

  DueBacklogTest() {
    shard.declareWith(Map.of("x-message-ttl", 50_000, "x-dead-letter-exchange", "dead"));
    shard.setTime(1);
    shard.frontend(1).connect();
    shard.settle();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5})
  void expiredMessagesAreForwardedInOrderThroughFailovers(long seed) {
    Random random = new Random(seed);
    for (int time = 1; time <= 6; time++) {
      shard.setTime(time);
      publish(random.nextInt(1_500), i -> NONE, NONE);
    }
    for (long time = 50_000; time <= 50_006; time += random.nextInt(3)) {
      endTimersAt(time);
      for (int entries = random.nextInt(4); entries > 0; entries--) {
        shard.commitOne(true);
        shard.run();
      }
      if (random.nextBoolean()) {
        failOver();
      }
    }
    settleAt(60_000);
    assertAllInOrder(letters());
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void theOrderHoldsIfSomeMessagesHaveTheirOwnTimeToLive(long seed) {
    Random random = new Random(seed);
    publish(MessageSize.MAX_POSITIONS + 2_000, i -> random.nextInt(9) == 0 ? 50_000 : NONE, NONE);
    settleAt(60_000);
    assertAllInOrder(letters());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void delayedMessagesKeepTheirOrder(boolean isConsumed) {
    publish(6_000, i -> NONE, 1_000);
    if (isConsumed) {
      consume();
    }
    failOver();
    settleAt(60_000);
    assertAllInOrder(isConsumed ? received : letters());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void dropsWaitForASlowLog(boolean isConsumed) {
    shard.declareWith(Map.of("x-message-ttl", 50_000));
    publish(4 * MessageSize.MAX_POSITIONS, i -> NONE, NONE);
    shard.setTime(60_000);
    if (isConsumed) {
      consume();
    }
    for (int turn = 0; turn < 12; turn++) {
      endTimersAt(60_000);
    }
    shard.lagCatalog(); // the leader decides no further drop
    shard.settle();
    assertThat(dropped()).isBetween(1, 3 * MessageSize.MAX_POSITIONS);
    shard.refresh();
    settleAt(60_000);
    assertThat(dropped()).isEqualTo(published);
  }

  private int dropped() {
    return shard.committed().stream().mapToInt(one -> one.getDrop().getPositionsCount()).sum();
  }

  private void publish(int count, IntToLongFunction ownTtl, long delayMs) {
    for (int i = 0; i < count; i++) {
      Enqueue.Builder enqueue = Enqueue.newBuilder().addQueueIds(1).setDelayMs(delayMs);
      enqueue.getMessageBuilder().setBody(ByteString.copyFromUtf8(Integer.toString(published++)));
      long ttlMs = ownTtl.applyAsLong(i);
      shard
          .frontend(1)
          .client
          .publish(ttlMs == NONE ? enqueue : enqueue.setTtlMs(ttlMs), 1, outcome -> {});
    }
    shard.settle();
  }

  private void consume() {
    DeliveryListener listener =
        new DeliveryListener() {
          @Override
          public void onDeliveries(List<Delivery> deliveries) {
            deliveries.forEach(
                one -> received.add(Integer.valueOf(one.getMessage().getBody().toStringUtf8())));
          }

          @Override
          public void onQueueDeleted() {
            throw new AssertionError("the queue is deleted");
          }
        };
    ConsumerOptions options = new ConsumerOptions(false, false, 0, published);
    shard.frontend(1).client.consume(new QueueRef(1, SimRaft.SHARD), options, listener);
    shard.run();
  }

  private void endTimersAt(long timeMs) {
    shard.setTime(timeMs);
    shard.timeouts().stream().sorted().forEach(shard::endTimeout);
    shard.run();
  }

  private void settleAt(long timeMs) {
    for (int turn = 0; turn < 12; turn++) {
      endTimersAt(timeMs);
      shard.settle();
    }
  }

  private void failOver() {
    shard.loseProposals();
    shard.loseLeadership();
    shard.becomeLeader(shard.term() + 1);
    shard.commit();
    shard.frontend(1).connect();
    shard.settle();
  }

  /** A target takes a letter only the first time that it arrives. */
  private List<Integer> letters() {
    return events.stream()
        .filter(event -> event.startsWith(LETTER))
        .map(event -> Integer.valueOf(event.substring(LETTER.length())))
        .distinct()
        .toList();
  }

  private void assertAllInOrder(List<Integer> numbers) {
    assertThat(IntStream.range(0, numbers.size()).filter(i -> numbers.get(i) != i).findFirst())
        .as("the first message that is out of place")
        .isEmpty();
    assertThat(numbers.size()).isEqualTo(published);
  }
}
