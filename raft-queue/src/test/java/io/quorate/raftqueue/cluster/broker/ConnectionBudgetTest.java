package io.quorate.raftqueue.cluster.broker;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.memory.PublisherBudget;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.cluster.health.BudgetProblems;
import io.quorate.raftqueue.limits.PublisherFlowControl;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The budgets of a node, with models of shards and publishers, in steps of a millisecond. */
@Tag("cluster")
class ConnectionBudgetTest {

  private static final long MIB = 1 << 20;
  private static final long NODE_BYTES = 64 * MIB;

  private long nowMs;
  private boolean hasStreams;
  private final PublisherFlowControl flowControl =
      new PublisherFlowControl(NODE_BYTES, () -> TimeUnit.MILLISECONDS.toNanos(nowMs));
  private final List<Shard> shards = List.of(new Shard(0), new Shard(1));
  private final List<Publisher> publishers = new ArrayList<>();

  private record Sent(Publisher publisher, long cost, long atMs) {}

  /** Works off a cost in each millisecond, in order, and confirms it a round trip later. */
  private final class Shard {
    final int number;
    final ArrayDeque<Sent> inFlight = new ArrayDeque<>();
    long costPerMs = 20_000;
    long roundTripMs = 2;
    long done;

    Shard(int number) {
      this.number = number;
    }

    void step() {
      Sent next = inFlight.peek();
      done = next == null || nowMs - next.atMs() < roundTripMs ? 0 : done + costPerMs;
      while ((next = inFlight.peek()) != null
          && done >= next.cost()
          && nowMs - next.atMs() >= roundTripMs) {
        inFlight.remove();
        done -= next.cost();
        next.publisher().onConfirmed(next);
        flowControl.budget(number).addInFlight(-next.cost());
      }
    }
  }

  private final class Publisher {
    final PublisherBudget budget = new ConnectionBudget(flowControl, queue -> hasStreams);
    final Message message;
    final List<Shard> targets;
    final int queuesInEach;
    final List<QueueRef> queues = new ArrayList<>();
    int window = Integer.MAX_VALUE;
    int unconfirmed;
    int pauses;
    long confirmedCost;
    long longestWaitMs;
    PublisherBudget.@Nullable Pause pause;

    Publisher(String exchange, long bodyBytes, int queuesInEach, Shard... targets) {
      this.message =
          Message.newBuilder()
              .setExchange(exchange)
              .setBody(ByteString.copyFrom(new byte[(int) bodyBytes]))
              .build();
      this.targets = List.of(targets);
      this.queuesInEach = queuesInEach;
      for (Shard shard : targets) {
        for (int i = 0; i < queuesInEach; i++) {
          queues.add(new QueueRef(i + 1, shard.number));
        }
      }
      publishers.add(this);
    }

    void step() {
      if (pause != null && !pause.turn().isDone()) {
        return;
      }
      pause = null;
      while (pause == null && unconfirmed < window) {
        long cost = MessageSize.cost(message, queuesInEach);
        for (Shard shard : targets) {
          unconfirmed++;
          shard.inFlight.add(new Sent(this, cost, nowMs));
          flowControl.budget(shard.number).addInFlight(cost);
        }
        pause = budget.charge(message, queues);
        assertThat(unconfirmed).as("without a pause").isLessThan(1_000_000);
      }
      if (pause == null) {
        budget.endTurn();
      } else {
        pauses++;
      }
    }

    void onConfirmed(Sent sent) {
      unconfirmed--;
      confirmedCost += sent.cost();
      longestWaitMs = Math.max(longestWaitMs, nowMs - sent.atMs());
    }
  }

  private Publisher probe(Shard shard) {
    Publisher probe = new Publisher("probe", 100, 1, shard);
    probe.window = 1;
    return probe;
  }

  private void run(long ms) {
    for (long end = nowMs + ms; nowMs < end; nowMs++) {
      shards.forEach(Shard::step);
      publishers.forEach(Publisher::step);
    }
  }

  /** Lets the budgets settle, and then counts for ten seconds. */
  private void measure() {
    run(10_000);
    for (Publisher publisher : publishers) {
      publisher.confirmedCost = 0;
      publisher.longestWaitMs = 0;
    }
    run(10_000);
  }

  @Test
  void aWideFanoutKeepsTheShardsBusyAndDelaysOthersLittle() {
    Publisher flood = new Publisher("wide", 10, 1_000, shards.get(0), shards.get(1));
    Publisher probe = probe(shards.get(0));
    measure();
    assertThat(probe.pauses).isZero();
    assertThat(probe.longestWaitMs).isBetween(1L, 400L);
    assertThat(flood.confirmedCost).isGreaterThan(2 * 19_000 * 10_000L);
  }

  @Test
  void publishersOfAStreamKeepTheShardBusyWithAShortBacklog() {
    hasStreams = true;
    Shard shard = shards.get(0);
    shard.costPerMs = 100_000;
    Publisher flood = new Publisher("stream", 10_000, 1, shard);
    Publisher probe = probe(shard);
    measure();
    assertThat(probe.longestWaitMs).isBetween(1L, 60L);
    assertThat(flood.confirmedCost).isGreaterThan(95_000 * 10_000L);
  }

  @Test
  void aFanoutCountsItsBodyForEachStreamUpToTheLeastBudget() {
    List<QueueRef> queues = IntStream.range(0, 100).mapToObj(id -> new QueueRef(id, 0)).toList();

    assertThat(ConnectionBudget.queueCost(1_000, queues, queue -> false)).isEqualTo(64);
    assertThat(ConnectionBudget.queueCost(1_000, queues, queue -> true)).isEqualTo(1_064);
    assertThat(ConnectionBudget.queueCost(1_000, queues, queue -> queue.id() < 50)).isEqualTo(564);
    assertThat(ConnectionBudget.queueCost(8 * MIB, queues, queue -> true))
        .isEqualTo(64 + MIB / 100);
  }

  @Test
  void publishersShareAShardByCost() {
    Shard shard = shards.get(0);
    new Publisher("small", 1_000, 1, shard);
    new Publisher("wide", 10, 2_000, shard);
    new Publisher("large", 8 * MIB, 1, shard);
    Publisher probe = probe(shard);
    measure();
    for (Publisher flood : publishers.subList(0, 3)) {
      assertThat(flood.confirmedCost).isBetween(50_000_000L, 85_000_000L);
    }
    assertThat(probe.longestWaitMs).isBetween(1L, 1_500L);
  }

  @Test
  void aShardThatConfirmsNothingStopsOnlyItsOwnPublishers() {
    shards.get(0).costPerMs = 0;
    for (int i = 0; i < 10; i++) { // together beyond the bytes of the node
      new Publisher("stuck", 8 * MIB, 1, shards.get(0));
    }
    Publisher both = new Publisher("both", 1_000, 1, shards.get(0), shards.get(1));
    Publisher other = new Publisher("other", 1_000, 1, shards.get(1));
    measure();
    assertThat(other.confirmedCost).isGreaterThan(19_000 * 10_000L);
    assertThat(both.confirmedCost).isZero();
    assertThat(flowControl.inFlightBytes()).isLessThan(83 * MIB);
    shards.get(0).costPerMs = 20_000;
    measure();
    assertThat(publishers).allSatisfy(one -> assertThat(one.confirmedCost).isPositive());
  }

  @Test
  void theBudgetGrowsWithTheRoundTripAndShrinksAgain() {
    Shard shard = shards.get(0);
    Publisher bulk = new Publisher("bulk", 1_000, 1, shard);
    for (long roundTripMs : new long[] {2, 170, 500, 2}) {
      shard.roundTripMs = roundTripMs;
      measure();
      assertThat(bulk.confirmedCost).as("at %d ms", roundTripMs).isGreaterThan(18_000 * 10_000L);
    }
    shard.costPerMs = 100_000;
    measure();
    assertThat(bulk.confirmedCost).isGreaterThan(95_000 * 10_000L);
    assertThat(bulk.longestWaitMs).isLessThan(500);
  }

  @Test
  void aFastShardTakesHalfOfTheBytesOfTheNode() {
    shards.get(0).costPerMs = MIB;
    new Publisher("bulk", 100_000, 1, shards.get(0));
    for (int i = 0; i < 3_000; i++) {
      run(1);
      assertThat(flowControl.inFlightBytes()).isLessThan(NODE_BYTES * 2 / 3);
    }
    assertThat(flowControl.inFlightBytes()).isGreaterThan(NODE_BYTES / 3);
  }

  @Test
  void noPublisherIsForgottenWhateverTheOthersDo() {
    for (int seed = 0; seed < 20; seed++) {
      Random random = new Random(seed);
      for (int i = 0; i < 40; i++) {
        Shard[] targets =
            random.nextInt(3) == 0
                ? shards.toArray(Shard[]::new)
                : new Shard[] {shards.get(random.nextInt(2))};
        new Publisher("any", 1L << random.nextInt(8, 21), 1 << random.nextInt(8), targets).window =
            1 << random.nextInt(12);
        shards.get(random.nextInt(2)).costPerMs = random.nextInt(3) * 20_000L;
        run(random.nextInt(50));
        if (random.nextInt(3) == 0) {
          publishers.remove(random.nextInt(publishers.size())).budget.endTurn();
        }
      }
      shards.forEach(shard -> shard.costPerMs = 100_000);
      publishers.forEach(publisher -> publisher.window = 0);
      run(3_000);
      assertThat(flowControl.inFlightBytes()).as("seed %d", seed).isZero();
      assertThat(publishers).as("seed %d", seed).allMatch(publisher -> publisher.pause == null);
      publishers.clear();
    }
  }

  @Test
  void aLastingFloodIsNamedWhileItLasts() {
    BudgetProblems source = new BudgetProblems(2, flowControl);
    Publisher flood = new Publisher("wide", 10, 1_000, shards.get(1));
    new Publisher("modest", 1_000, 1, shards.get(1)).window = 100;
    run(2_000);
    assertThat(source.problems()).isEmpty();
    run(2_000);
    assertThat(source.problems())
        .containsExactly(
            Problem.notice(
                Problem.Kind.SHARD_OVER_BUDGET,
                2,
                1,
                "node 2 slows down publishers to shard 1, mostly those to exchange 'wide'"));
    flood.window = 0;
    run(3_000);
    assertThat(source.problems()).isEmpty();
  }

  @Test
  void aLightPublisherGoesOnWhileNewConnectionsKeepTheShardFull() {
    Shard shard = shards.get(0);
    shard.costPerMs = MIB;
    Publisher probe = probe(shard);
    Publisher crowd = new Publisher("crowd", 0, 1, shard);
    crowd.window = 0;
    while (nowMs < 1_000) {
      while (flowControl.inFlightBytes() < NODE_BYTES) {
        crowd.unconfirmed++;
        shard.inFlight.add(new Sent(crowd, MIB, nowMs));
        flowControl.budget(0).addInFlight(MIB);
      }
      run(1);
    }
    assertThat(probe.confirmedCost / MessageSize.cost(probe.message, 1)).isGreaterThan(10);
  }
}
