package io.quorate.bridge.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.bridge.migration.Lane.Direction;
import io.quorate.bridge.migration.Lane.Kind;
import io.quorate.bridge.migration.Side.Counts;
import io.quorate.raftqueue.api.catalog.MigrationParameter.Phase;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Simulates a queue in both brokers, in ticks of 200 ms. */
class LaneTest {

  private static final class Place {
    long ready;
    int consumers;
    int published;
    long received;
    long consumed;
    boolean polls;
    long gets;

    void add(long messages) {
      ready += messages;
      received += messages;
    }

    /** A consumer handles 100 messages in a tick. */
    void consume() {
      long taken = Math.min(ready, 100L * consumers + (polls ? 10 : 0));
      gets += polls ? 1 : 0;
      ready -= taken;
      consumed += taken;
    }
  }

  private final Lane lane = new Lane();
  private final Place here = new Place();
  private final Place there = new Place();
  private Kind kind = Kind.SHARED;
  private Phase phase = Phase.RUNNING;
  private Map<String, Object> arguments = Map.of();
  private long nowMs;
  private int questions;

  private void run(int seconds) {
    for (int tick = 0; tick < 5 * seconds; tick++) {
      nowMs += 200;
      here.add(here.published);
      there.add(there.published);
      Direction way = lane.direction();
      if (way != Direction.REST) {
        Place from = way == Direction.PULL ? there : here;
        long share = from.ready / (from.consumers + 1);
        long moved = Math.min(2_000, Math.max(share, from.ready - 100L * from.consumers));
        // The bridge asks for room after each message, and has a hundred on their way.
        for (; moved > 0 && lane.traffic.hasRoom(); moved -= 100) {
          long part = Math.min(100, moved);
          from.ready -= part;
          (way == Direction.PULL ? here : there).add(part);
          lane.traffic.moved.addAndGet(part);
        }
      }
      lane.follow(kind, QueueSettings.of(arguments, Map.of(), Map.of()), phase, nowMs);
      if (!lane.isGateClosed(nowMs)) {
        here.consume();
      }
      if (nowMs % 5_000 == 0) {
        lane.observeListed(there.consumers, there.gets, nowMs);
      }
      there.consume();
      lane.observe(counts(here, way == Direction.PUSH), here.received, here.gets, nowMs);
      if (lane.dueMs(nowMs) <= nowMs) {
        questions++;
        lane.decide(counts(there, way == Direction.PULL && !lane.traffic.isPolling), nowMs);
        lane.endUnusedOriginal(nowMs);
      }
    }
  }

  private static Counts counts(Place place, boolean hasBridge) {
    return new Counts(place.ready, place.consumers + (hasBridge ? 1 : 0));
  }

  @Test
  void everyConsumerGetsMessagesWithinThreeSecondsOfAnyMove() {
    Random random = new Random(42);
    for (int move = 0; move < 500; move++) {
      here.consumers = random.nextInt(3);
      there.consumers = 2 - here.consumers;
      here.published = 40 * random.nextInt(3);
      there.published = 80 - here.published;
      long beforeHere = here.consumed;
      long beforeThere = there.consumed;
      run(3);
      assertThat(here.consumed > beforeHere)
          .as("move %d, here", move)
          .isEqualTo(here.consumers > 0);
      assertThat(there.consumed > beforeThere).as("move %d", move).isEqualTo(there.consumers > 0);
      assertThat(here.ready + there.ready).as("move %d", move).isLessThan(500);
    }
  }

  @ParameterizedTest
  @CsvSource({"20000, 0", "0, 20000"})
  void bothSidesWorkOffABacklog(long readyHere, long readyThere) {
    here.add(readyHere);
    there.add(readyThere);
    here.consumers = 1;
    there.consumers = 1;
    run(25); // one consumer alone needs 40 s
    assertThat(here.ready + there.ready).isZero();
    assertThat(lane.traffic.moved.get()).as("little goes back and forth").isLessThan(20_000);
  }

  @Test
  void withoutConsumersNothingMovesUntilTheEnd() {
    run(5);
    assertThat(questions).as("an empty queue costs RabbitMQ nothing").isZero();
    here.add(10);
    there.add(20);
    run(5);
    assertThat(lane.traffic.moved.get()).isZero();
    phase = Phase.ABORTING;
    run(5);
    assertThat(there.ready).isEqualTo(30);
    phase = Phase.FINISHING;
    run(5);
    assertThat(here.ready).isEqualTo(30);
    assertThat(lane.direction()).isEqualTo(Direction.REST);
  }

  @Test
  void theMessagesOfASingleActiveConsumerAreNotSpread() {
    kind = Kind.ORDERED;
    here.consumers = 1;
    there.consumers = 1;
    here.published = 500;
    run(10);
    assertThat(there.received).isZero();
  }

  @Test
  void messagesFollowAWorkerThatPollsAndWaitWhereItPolledLast() {
    there.polls = true;
    here.add(50);
    run(8);
    assertThat(there.consumed).isEqualTo(50);

    there.polls = false;
    here.polls = true;
    there.add(500);
    run(12);
    assertThat(here.consumed).isEqualTo(500);
    assertThat(lane.traffic.moved.get()).as("its late gets bring nothing back").isEqualTo(550);

    here.polls = false;
    run(3_600);
    there.add(7);
    run(10);
    assertThat(here.ready).isEqualTo(7);
  }

  @Test
  void workersThatPollInBothBrokersShareABacklog() {
    here.polls = true;
    there.polls = true;
    run(20);
    there.add(4_000);
    run(55); // one alone needs 80 s
    assertThat(here.ready + there.ready).isZero();
  }

  @Test
  void aSingleActiveConsumerWaitsForItsPredecessorAndForTheBacklog() {
    kind = Kind.GATED;
    there.consumers = 1;
    here.consumers = 1;
    here.published = 10;
    run(5);
    assertThat(here.consumed).isZero();
    assertThat(there.consumed).isPositive();

    there.consumers = 0;
    there.add(50_000);
    run(4);
    assertThat(there.ready).isPositive();
    assertThat(here.consumed).isZero();
    run(4);
    assertThat(here.consumed).isPositive();
  }

  @Test
  void aFinishLetsAShortDelayEndInRabbitMq() {
    arguments = Map.of("x-message-ttl", 20_000, "x-dead-letter-exchange", "");
    there.add(5);
    phase = Phase.FINISHING;
    run(19);
    assertThat(here.received).isZero();
    run(3);
    assertThat(here.received).isEqualTo(5);
  }

  @Test
  void questionsDoNotKeepAnUnusedQueueFromExpiring() {
    arguments = Map.of("x-expires", 10_000);
    here.add(5);
    run(11);
    questions = 0;
    run(60);
    assertThat(questions).isZero();
    there.consumers = 1;
    run(7);
    assertThat(there.consumed).isEqualTo(5);
  }

  @Test
  void theBridgeOfAnAutoDeleteQueueOutlivesItForAWhile() {
    kind = Kind.AUTO_DELETE;
    here.consumers = 1;
    run(1);
    here.consumers = 0;
    lane.onReplaced(false, nowMs);
    run(9);
    assertThat(lane.direction()).isEqualTo(Direction.PULL);
    run(2);
    assertThat(lane.direction()).isEqualTo(Direction.REST);
  }

  @Test
  void nothingIsPushedToAShovelThatNeedsTheExchange() {
    kind = Kind.SHOVELLED;
    there.consumers = 1;
    here.add(5);
    run(5);
    phase = Phase.ABORTING;
    run(5);
    assertThat(there.received).isZero();
  }

  @Test
  void aBacklogLeavesRabbitMqBeforeItsQueueExpiresThere() {
    arguments = Map.of("x-expires", 10_000);
    there.add(5);
    run(10);
    assertThat(here.ready).isEqualTo(5);
  }

  @Test
  void aDeadLetterExchangeAloneDoesNotLeaveABacklogToExpire() {
    arguments = Map.of("x-expires", 10_000, "x-dead-letter-exchange", "");
    there.add(5);
    run(10);
    assertThat(here.ready).isEqualTo(5);
  }

  @Test
  void theMessagesOfAnExpiringDelayQueueWaitWhereTheyAre() {
    arguments = Map.of("x-expires", 10_000, "x-dead-letter-exchange", "", "x-message-ttl", 9_000);
    there.add(5);
    run(10);
    assertThat(here.received).isZero();
  }

  private void pollAnAutoDeleteQueue() {
    kind = Kind.AUTO_DELETE;
    here.consumers = 1;
    lane.traffic.isPolling = true;
    run(1);
    there.polls = true; // the gets of the bridge
    run(30);
    assertThat(lane.traffic.isPolling).isTrue();
  }

  @Test
  void aBridgePollsOnlyUntilAClientConsumesInRabbitMq() {
    pollAnAutoDeleteQueue();
    there.consumers = 1;
    run(1);
    assertThat(lane.traffic.isPolling).isFalse();
  }

  @Test
  void aBridgeThatPollsIsNoClientAndEndsAnUnusedOriginal() {
    pollAnAutoDeleteQueue();
    here.consumers = 0;
    lane.onReplaced(false, nowMs);
    run(9);
    assertThat(lane.direction()).isEqualTo(Direction.PULL);
    assertThat(lane.traffic.isPolling).isFalse();
    run(2);
    assertThat(lane.direction()).isEqualTo(Direction.REST);
  }

  @Test
  void aBacklogLeavesAtOnceIfItsQueueMayBeAboutToExpire() {
    lane.distrustLease();
    here.add(1);
    there.add(5);
    run(2);
    assertThat(there.ready).isEqualTo(5);
    arguments = Map.of("x-expires", 60_000);
    run(2);
    assertThat(here.ready).isEqualTo(6);
  }

  @Test
  void aBridgeThatIsTheLastConsumerNeedsAReserveUntilAClientReturns() {
    kind = Kind.AUTO_DELETE;
    here.consumers = 1;
    there.published = 10;
    for (int clients : new int[] {1, 0, 1, 0}) {
      there.consumers = clients;
      run(1);
      assertThat(lane.needsReserve()).isEqualTo(clients == 0);
    }
    phase = Phase.ABORTING;
    run(1);
    assertThat(lane.needsReserve()).isFalse();
  }

  @Test
  void aQueueThatIsDeclaredAgainBetweenTwoLooksGetsItsBindingsBack() {
    kind = Kind.AUTO_DELETE;
    here.consumers = 1;
    run(1);
    assertThat(lane.needsReserve()).isTrue();
    lane.traffic.isPolling = true;
    run(1);
    assertThat(lane.needsReserve()).isFalse();
  }

  @Test
  void aBridgeThatFallsBehindStopsPollingOnlyIfTheQueueMayDrop() {
    pollAnAutoDeleteQueue();
    assertThat(lane.needsReserve()).isFalse();
    there.add(50_000);
    run(1);
    assertThat(lane.traffic.isPolling).isTrue();
    assertThat(lane.needsReserve()).isTrue();
    arguments = Map.of("x-message-ttl", 60_000);
    run(1);
    assertThat(lane.traffic.isPolling).isFalse();
  }
}
