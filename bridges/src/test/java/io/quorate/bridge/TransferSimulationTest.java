package io.quorate.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.bridge.BridgeSpec.Options;
import io.quorate.raftqueue.api.admin.Bridges.State;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Each failure, with and without the numbers of a transit queue. */
class TransferSimulationTest {

  private static final int MESSAGES = 3_000;
  private static final int PREFETCH = 40;
  private static final int FAILURES = 8;
  private static final long ENOUGH_MS = 30_000;
  private static final Options USUAL = Options.of(PREFETCH, Duration.ofMillis(500), false);
  private static final List<Integer> ALL = upTo(MESSAGES);

  static Stream<Arguments> worlds() {
    return IntStream.range(0, 20).mapToObj(seed -> Arguments.of(seed, seed % 2 == 0));
  }

  private static List<Integer> upTo(int count) {
    return IntStream.range(0, count).boxed().toList();
  }

  private static void assertMoved(World world, int maxDuplicates) {
    assertThat(List.copyOf(new TreeSet<>(world.received))).isEqualTo(ALL);
    assertThat(world.received.size()).isLessThanOrEqualTo(MESSAGES + maxDuplicates);
    assertThat(world.left()).isZero();
  }

  private static void failOften(World world, Consumer<World> failure) {
    for (int i = 0; i < FAILURES; i++) {
      world.run(230 + world.random.nextInt(300));
      failure.accept(world);
    }
    world.run(ENOUGH_MS);
  }

  @ParameterizedTest
  @MethodSource("worlds")
  void aDestinationThatCrashesGetsWhatItHasNotConfirmedAgain(int seed, boolean isNumbered) {
    World world = new World(seed, MESSAGES, isNumbered);
    Transfer transfer = world.new Node(USUAL).transfer;
    failOften(
        world,
        same -> {
          if (transfer.state() == State.RUNNING) { // one that cannot be opened counts as down
            world.crashDestination();
          }
        });
    assertMoved(world, isNumbered ? 0 : FAILURES * PREFETCH);
    assertThat(world.received.stream().distinct().toList()).isEqualTo(ALL);
    assertThat(world.deliveryCounts.values()).as("nothing is requeued").containsOnly(1);
  }

  @ParameterizedTest
  @MethodSource("worlds")
  void aSourceThatLosesAcksRepeatsMessagesUnlessTheyHaveNumbers(int seed, boolean isNumbered) {
    World world = new World(seed, MESSAGES, isNumbered);
    world.new Node(USUAL);
    failOften(world, World::crashSource);
    assertMoved(world, isNumbered ? 0 : FAILURES * 2 * PREFETCH);
    assertThat(world.deliveryCounts.values()).anyMatch(count -> count > 1);
  }

  @ParameterizedTest
  @MethodSource("worlds")
  void eachMessageReachesAQueueOrTheTrashThroughCrashes(int seed, boolean isNumbered) {
    World world = new World(seed, MESSAGES, isNumbered);
    world.isUnroutable = id -> id % 3 == 0;
    world.new Node(USUAL);
    failOften(world, seed % 4 < 2 ? World::crashSource : World::crashDestination);
    assertThat(List.copyOf(new TreeSet<>(world.trashed)))
        .isEqualTo(ALL.stream().filter(world.isUnroutable::test).toList());
    assertThat(List.copyOf(new TreeSet<>(world.received)))
        .isEqualTo(ALL.stream().filter(world.isUnroutable.negate()::test).toList());
    assertThat(world.left()).isZero();
  }

  @ParameterizedTest
  @MethodSource("worlds")
  void anUnroutableMessageWaitsForTheTrashWithoutARequeue(int seed, boolean isNumbered) {
    World world = new World(seed, MESSAGES, isNumbered);
    world.isUnroutable = id -> true;
    world.isTrashDown = true;
    Transfer transfer = world.new Node(USUAL).transfer;
    world.run(ENOUGH_MS);
    assertThat(world.left()).isEqualTo(MESSAGES);
    assertThat(transfer.state()).isEqualTo(State.BLOCKED);
    world.isTrashDown = false;
    world.run(ENOUGH_MS);
    assertThat(world.trashed.stream().sorted().toList()).isEqualTo(ALL);
    assertThat(world.deliveryCounts.values()).containsOnly(1);
    assertThat(transfer.unroutable()).isEqualTo(MESSAGES);
    assertThat(transfer.forwarded()).isZero();
    assertThat(transfer.state()).isEqualTo(State.RUNNING);
  }

  @ParameterizedTest
  @MethodSource("worlds")
  void aFrozenRunThatWakesBesideItsSuccessorIsHarmless(int seed, boolean isNumbered) {
    World world = new World(seed, MESSAGES, isNumbered);
    World.Node first = world.new Node(USUAL);
    world.run(100 + world.random.nextInt(200));
    first.freeze(1_100 + world.random.nextInt(1_000));
    world.run(world.random.nextInt(1_000));
    world.new Node(USUAL);
    world.run(ENOUGH_MS);
    assertMoved(world, isNumbered ? 0 : 2 * PREFETCH);
  }

  @ParameterizedTest
  @MethodSource("worlds")
  void aDestinationThatIsDownLeavesTheBacklogToTheSource(int seed, boolean isNumbered) {
    World world = new World(seed, MESSAGES, isNumbered);
    Transfer transfer = world.new Node(USUAL).transfer;
    world.run(100 + world.random.nextInt(200));
    world.isDown = true;
    world.crashDestination();
    world.run(120_000);
    assertThat(world.unacked()).isZero();
    assertThat(transfer.state()).isEqualTo(State.TERMINATED);
    assertThat(transfer.reason()).isEqualTo("destination elsewhere: down");
    world.isDown = false;
    world.run(ENOUGH_MS);
    assertMoved(world, isNumbered ? 0 : PREFETCH);
    assertThat(world.deliveryCounts.values()).as("no limit is reached").allMatch(n -> n <= 2);
    assertThat(transfer.state()).isEqualTo(State.RUNNING);
  }

  @ParameterizedTest
  @MethodSource("worlds")
  void aFullDestinationCostsNoMessageAndNoDelivery(int seed, boolean isNumbered) {
    World world = new World(seed, MESSAGES, isNumbered);
    Transfer transfer = world.new Node(USUAL).transfer;
    world.run(100 + world.random.nextInt(200));
    world.isFull = true;
    world.run(60_000);
    assertThat(transfer.state()).isEqualTo(State.BLOCKED);
    assertThat(world.unacked()).isLessThanOrEqualTo(PREFETCH);
    world.isFull = false;
    world.run(ENOUGH_MS);
    assertMoved(world, 0);
    assertThat(world.deliveryCounts.values()).containsOnly(1);
  }

  @ParameterizedTest
  @MethodSource("worlds")
  void aRestoredSourceLosesNothing(int seed, boolean isNumbered) {
    World world = new World(seed, MESSAGES, isNumbered);
    world.new Node(USUAL);
    world.run(50 + world.random.nextInt(100));
    Runnable restore = world.backUp();
    world.run(world.random.nextInt(500));
    restore.run();
    world.run(ENOUGH_MS);
    assertMoved(world, MESSAGES);
  }

  @ParameterizedTest
  @MethodSource("worlds")
  void twoRunsSurviveAllFailuresTogether(int seed, boolean isNumbered) {
    World world = new World(seed, MESSAGES, isNumbered);
    List<World.Node> nodes = List.of(world.new Node(USUAL), world.new Node(USUAL));
    for (int i = 0; i < 40; i++) {
      world.run(world.random.nextInt(250));
      world.isFull = world.random.nextInt(5) == 0;
      switch (world.random.nextInt(5)) {
        case 0 -> world.crashSource();
        case 1 -> world.crashDestination();
        case 2 -> nodes.get(i % 2).freeze(world.random.nextInt(1_500));
        default -> {}
      }
    }
    world.isFull = false;
    world.run(ENOUGH_MS);
    assertMoved(world, isNumbered ? 0 : MESSAGES);
  }

  @ParameterizedTest
  @MethodSource("worlds")
  void aPlannedStopRepeatsNothing(int seed, boolean isNumbered) {
    World world = new World(seed, MESSAGES, isNumbered);
    Transfer first = world.new Node(USUAL).transfer;
    world.run(world.random.nextInt(300));
    first.stop();
    first.ended().thenRun(() -> world.new Node(USUAL));
    world.run(ENOUGH_MS);
    assertThat(world.received).isEqualTo(ALL);
    assertThat(world.deliveryCounts.values()).containsOnly(1);
  }

  @Test
  void anInvalidMessageIsFoundAndNamed() {
    World world = new World(1, MESSAGES, false);
    world.isInvalid = id -> id == 100;
    Transfer transfer = world.new Node(with(BridgeSpec.OnInvalid.STOP)).transfer;
    world.run(ENOUGH_MS);
    assertThat(transfer.ended()).isCompletedWithValue(Transfer.End.FAILED);
    assertThat(transfer.reason()).contains("routing key '100'", "too large");
    assertThat(world.left()).isEqualTo(MESSAGES - 100);
  }

  @Test
  void onlyInvalidMessagesAreRejected() {
    World world = new World(1, MESSAGES, false);
    world.isInvalid = id -> id % 1_000 == 7;
    world.new Node(with(BridgeSpec.OnInvalid.REJECT));
    world.run(ENOUGH_MS);
    assertThat(world.rejected).containsExactly(7, 1_007, 2_007);
    assertThat(new TreeSet<>(world.received)).hasSize(MESSAGES - 3);
  }

  @Test
  void aMessageThatClosesTheChannelDoesNotRepeatTheOthersForEver() {
    World world = new World(1, MESSAGES, false);
    world.closesChannel = id -> id == 100;
    world.new Node(USUAL);
    world.run(600_000);
    world.closesChannel = id -> false;
    world.run(ENOUGH_MS);
    assertMoved(world, 2 * PREFETCH);
    assertThat(world.deliveryCounts.values()).containsOnly(1);
  }

  @Test
  void aLimitIsNeitherPassedNorMissed() {
    World world = new World(1, MESSAGES, false);
    Transfer counted = world.new Node(USUAL.withLimit(77)).transfer;
    world.run(ENOUGH_MS);
    assertThat(counted.ended()).isCompletedWithValue(Transfer.End.FINISHED);
    assertThat(world.received).isEqualTo(upTo(77));

    Transfer rest = world.new Node(USUAL.withLimit(Options.QUEUE_LENGTH)).transfer;
    world.new Node(USUAL); // takes some of those that the other has counted
    world.run(ENOUGH_MS);
    assertThat(rest.ended()).isCompletedWithValue(Transfer.End.FINISHED);
    assertMoved(world, 0);
  }

  private static Options with(BridgeSpec.OnInvalid onInvalid) {
    Duration second = Duration.ofSeconds(1);
    return new Options(PREFETCH, second, second, false, onInvalid, -1, Duration.ZERO, false);
  }

  static IntStream seeds() {
    return IntStream.range(0, 8);
  }

  /** Ends the deliveries of a bridge again and again, in every way that does not end its node. */
  private static Transfer interruptOften(World world, Runnable between) {
    Returns returns = new Returns();
    Transfer transfer =
        world.new Node(USUAL.withOnInvalid(BridgeSpec.OnInvalid.RENEW), returns).transfer;
    for (int i = 0; i < 25; i++) {
      world.run(2_000);
      switch (world.random.nextInt(3)) {
        case 0 -> world.crashSource();
        case 1 -> {
          world.isDown = true;
          world.crashDestination();
        }
        default -> {
          transfer.stop();
          world.run(100);
          assertThat(transfer.ended()).isDone();
          transfer =
              world.new Node(USUAL.withOnInvalid(BridgeSpec.OnInvalid.RENEW), returns).transfer;
        }
      }
      world.run(1_000);
      world.isDown = false;
      between.run();
    }
    return transfer;
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void waitingPausingAndReconnectingReturnNoMessageMoreThanTwice(int seed) {
    World world = new World(seed, 200, false);
    world.countsReturns = true;
    world.room = 10;
    interruptOften(world, () -> world.room += world.random.nextInt(1 + seed % 4));
    world.room = Integer.MAX_VALUE;
    world.run(ENOUGH_MS);

    assertThat(world.mostReturns).isEqualTo(2);
    assertThat(world.received).containsExactlyInAnyOrderElementsOf(upTo(200));
    assertThat(world.left()).isZero();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void anInvalidMessageBlocksNothingAndComesNoNearerToItsLimit(int seed) {
    World world = new World(seed, 200, false);
    world.countsReturns = true;
    world.isInvalid = id -> id == seed;
    Transfer transfer = interruptOften(world, () -> {});
    world.run(2_000);

    assertThat(new TreeSet<>(world.received)).hasSize(199);
    assertThat(world.left()).isOne();
    assertThat(world.mostReturns).isOne();
    assertThat(transfer.state()).isEqualTo(State.BLOCKED);
    assertThat(transfer.reason()).contains("routing key '" + seed + "'", "stays in its queue");
  }

  @ParameterizedTest
  @CsvSource({"RENEW, false", "KEEP, true"})
  void anInvalidMessageThatCannotBeRenewedStopsTheBridge(
      BridgeSpec.OnInvalid onInvalid, boolean takesAnew) {
    World world = new World(1, 10, false);
    world.countsReturns = true;
    world.takesAnew = takesAnew;
    world.isInvalid = id -> id == 3;
    Transfer transfer = world.new Node(USUAL.withOnInvalid(onInvalid)).transfer;
    failOften(world, World::crashSource);

    assertThat(transfer.reason()).contains("delivery limit");
    assertThat(world.left()).isOne();
    assertThat(world.mostReturns).isLessThanOrEqualTo(2);
  }

  @Test
  void aRefusedRouteBlocksNoOtherAndIsTriedLessAndLess() {
    World world = new World(1, MESSAGES, false);
    world.hasWays = true;
    world.isHalfRefused = id -> id % 500 == 7;
    Transfer transfer = world.new Node(USUAL).transfer;
    world.run(60_000);

    assertThat(world.left()).isEqualTo(6);
    assertThat(world.copies).hasSizeLessThan(8);
    assertThat(transfer.state()).isEqualTo(State.BLOCKED);

    world.isHalfRefused = id -> false;
    world.run(180_000);
    assertMoved(world, 0);
    assertThat(world.received.stream().filter(id -> id % 500 == 7)).isSorted();
    assertThat(transfer.state()).isEqualTo(State.RUNNING);
  }

  @ParameterizedTest
  @CsvSource({"8, false", "8, true", "3000, false"})
  void hoursOfRefusalsAndReconnectionsMakeFewCopies(int messages, boolean countsReturns) {
    World world = new World(1, messages, false);
    world.hasWays = true;
    world.countsReturns = countsReturns;
    world.isHalfRefused = id -> id % 500 == 7;
    world.new Node(USUAL);
    for (int i = 0; i < 4; i++) {
      world.run(1_800_000);
      world.crashSource();
    }
    assertThat(Collections.frequency(world.copies, 7)).isLessThanOrEqualTo(10);
    assertThat(world.copies).filteredOn(id -> id != 7).doesNotHaveDuplicates();

    world.isHalfRefused = id -> false;
    world.run(900_000);
    assertThat(world.received).containsExactlyInAnyOrderElementsOf(upTo(messages));
    assertThat(world.left()).isZero();
  }

  @Test
  void aLaterMessageFindsRoomDuringALongPause() {
    World world = new World(1, MESSAGES, false);
    world.hasWays = true;
    world.isHalfRefused = id -> id % 500 == 7;
    world.new Node(USUAL);
    world.run(720_000);
    world.isHalfRefused = id -> false;
    world.run(300_000);
    assertMoved(world, 0);
  }
}
