package io.quorate.raftqueue.simulation;

import static io.quorate.raftqueue.simulation.CrowdedShard.queue;
import static java.util.function.UnaryOperator.identity;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.simulation.CrowdedShard.Holder;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The limit of unacknowledged messages stops those who have used it up. */
class GreedyConsumersTest {

  private static final int LIMIT = 6_400;
  private static final int PREFETCH = 50;
  private static final long JOBS = 1;
  private static final long NEIGHBOUR = 2;

  // No time passes, so an ack that is delayed is never applied.
  private final CrowdedShard crowd =
      new CrowdedShard(false, 50_000, MessageSize.SLICE_MESSAGES, LIMIT);

  GreedyConsumersTest() {
    crowd.shard.defineQueues(JOBS, NEIGHBOUR);
    crowd.publish(JOBS, 2 * LIMIT, identity());
    crowd.publish(NEIGHBOUR, 40 * PREFETCH, identity());
    crowd.settle();
  }

  private Holder consume(long queueId, int credit) {
    Holder holder = crowd.new Holder(2, queueId, credit);
    crowd.settle();
    return holder;
  }

  private boolean isStopped(long queueId) {
    CompletableFuture<QueueStats> stats = crowd.client(1).requests().stats(queue(queueId));
    crowd.settle();
    return stats.join().isAtUnackedLimit();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 8})
  void aNeighbourGetsItsWholePrefetchAgainAndAgain(int greedyConsumers) {
    for (int i = 0; i < greedyConsumers; i++) {
      consume(JOBS, 2 * LIMIT);
    }
    Holder neighbour = consume(NEIGHBOUR, PREFETCH);

    for (int round = 0; round < 30; round++) {
      long[] positions = neighbour.takePositions();
      assertThat(positions).as("round %d", round).hasSize(PREFETCH);
      crowd.client(2).ack(queue(NEIGHBOUR), neighbour.handle().id(), positions, false, done -> {});
      neighbour.handle().grant(PREFETCH, 0);
      crowd.settle();
    }

    assertThat(isStopped(JOBS)).isTrue();
    assertThat(isStopped(NEIGHBOUR)).isFalse();
  }

  @Test
  void aStoppedConsumerGoesOnWhenItsShareHasGrown() {
    consume(JOBS, LIMIT);
    List<Holder> others = Stream.generate(() -> consume(JOBS, PREFETCH)).limit(10).toList();
    Holder neighbour = consume(NEIGHBOUR, 4 * PREFETCH);
    int before = neighbour.received.size();

    for (Holder other : others) {
      crowd
          .client(2)
          .ack(queue(JOBS), other.handle().id(), other.takePositions(), true, done -> {});
    }
    crowd.settle();

    // It takes its share of a reserve in which only its own messages count.
    assertThat(neighbour.received.size())
        .isGreaterThan(before)
        .isGreaterThanOrEqualTo(LIMIT / 4 / 17);
  }

  @Test
  void oneConsumerAloneGetsTheLimitAndNoneOfTheReserve() {
    assertThat(consume(JOBS, 2 * LIMIT).received).hasSize(LIMIT);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void theTotalIsBoundedAndNoConsumerPassesAStoppedOne(long seed) {
    Random random = new Random(seed);
    List<Holder> all = new ArrayList<>();
    while (all.size() < 100) {
      for (int together = 1 + random.nextInt(10); together > 0; together--) {
        all.add(crowd.new Holder(1 + random.nextInt(2), JOBS, 2 * LIMIT));
      }
      crowd.settle();
    }

    List<Integer> held = all.stream().map(holder -> holder.received.size()).toList();
    assertThat(held.stream().mapToInt(Integer::intValue).sum())
        .isBetween(LIMIT, LIMIT + LIMIT / 4 + 10 * all.size());
    Holder last = consume(JOBS, 2 * LIMIT);
    assertThat(held).allMatch(count -> count >= last.received.size());
  }
}
