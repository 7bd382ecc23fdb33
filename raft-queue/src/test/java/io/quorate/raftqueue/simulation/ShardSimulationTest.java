package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import java.util.List;
import java.util.PrimitiveIterator;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs simulations. {@code -Dquorate.simulation.seeds=10000} sets their number, {@code
 * -Dquorate.simulation.seed=N,M} runs these and prints their traces, with {@code
 * -Dquorate.simulation.all=true} of all messages. A seed that fails does not end the run.
 */
class ShardSimulationTest {

  private static final int SEEDS = Integer.getInteger("quorate.simulation.seeds", 10);
  private static final String PASSED = "all checks passed";
  private static final int FIRST = Integer.getInteger("quorate.simulation.first", 1);

  /** It runs after each range, because few seeds have a disk that fails. */
  private static final long WITH_A_FAILING_DISK = 80;

  @Test
  void allChecksPass() {
    AssertionError firstFailure = null;
    String chosen = System.getProperty("quorate.simulation.seed");
    if (chosen != null) {
      List<String> traces =
          Stream.of(chosen.split(",")).map(seed -> trace(Long.parseLong(seed))).toList();
      traces.forEach(System.out::println);
      assertThat(traces.stream().map(trace -> trace.substring(trace.lastIndexOf('\n') + 1)))
          .containsOnly(PASSED);
      return;
    }
    int confirms = 0;
    int deliveries = 0;
    int damagedPages = 0;
    int diskFailures = 0;
    int digests = 0;
    int cancelled = 0;
    int moved = 0;
    int removedByPolicies = 0;
    long recordsRead = 0;
    LongStream range = LongStream.range(FIRST, FIRST + SEEDS);
    for (long seed : LongStream.concat(range, LongStream.of(WITH_A_FAILING_DISK)).toArray()) {
      try (Simulation simulation = new Simulation(seed, Mutation.NONE, false)) {
        simulation.run();
        simulation
            .situations()
            .forEach(one -> System.out.println("seed " + seed + " reaches " + one));
        confirms += simulation.oracle().clients().confirms();
        deliveries += simulation.oracle().leaders().deliveries();
        damagedPages += simulation.damagedPages();
        diskFailures += simulation.diskFailures();
        cancelled += simulation.oracle().features().cancelled();
        moved += simulation.operator().moved();
        removedByPolicies += simulation.policies().removals();
        digests += simulation.digestsChecked();
        recordsRead += simulation.streams().checker().recordsRead();
      } catch (RuntimeException | AssertionError e) {
        String finding = "seed " + seed + ": " + e.getMessage();
        System.out.println("failed: " + finding);
        if (firstFailure == null) {
          firstFailure = new AssertionError(finding + "\n" + trace(seed), e);
        }
      }
    }
    if (firstFailure != null) {
      throw firstFailure;
    }
    assertThat(confirms).isGreaterThan(100 * SEEDS);
    assertThat(deliveries).isGreaterThan(100 * SEEDS);
    assertThat(damagedPages).isGreaterThan(SEEDS / 10);
    assertThat(diskFailures).isGreaterThan(SEEDS / 100);
    assertThat(cancelled).isGreaterThan(SEEDS / 10);
    assertThat(moved).isGreaterThan(SEEDS);
    assertThat(removedByPolicies).isGreaterThan(SEEDS);
    assertThat(digests).isGreaterThan(SEEDS);
    assertThat(recordsRead).isGreaterThan(100L * SEEDS);
    System.out.printf(
        "%d seeds: %d deliveries, %d damaged pages, %d failed disks%n",
        SEEDS, deliveries, damagedPages, diskFailures);
  }

  @ParameterizedTest
  @EnumSource
  void allChecksPassIn(Situation situation) {
    try (Simulation simulation = new Simulation(situation.seed, Mutation.NONE, false)) {
      simulation.run();
      assertThat(simulation.situations())
          .as("what seed %d reaches", situation.seed)
          .contains(situation);
    }
  }

  /** In run 23, an abandoned auto-delete queue waits for a consumer that it then refuses. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 23})
  void allChecksPassWithSmallSlices(int number) {
    long seed = Features.FIRST_WITH_SLICES + number;
    try (Simulation simulation = new Simulation(seed, Mutation.NONE, false)) {
      simulation.run();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7, 70})
  void allChecksPassWithTenants(int number) {
    try (Simulation simulation =
        new Simulation(Features.FIRST_WITH_TENANTS + number, Mutation.NONE, false)) {
      simulation.run();
    }
  }

  /** Fails if anything follows the order of identity hashes, a real clock or another thread. */
  @Test
  void aSeedGivesOneTrace() {
    for (int seed : RepeatedSeeds.or(2, 3)) {
      assertThat(wholeTrace(seed)).as("seed %d", seed).isEqualTo(wholeTrace(seed));
    }
  }

  private static String wholeTrace(long seed) {
    try (Simulation simulation = new Simulation(seed, Mutation.NONE, true)) {
      simulation.run();
      return simulation.trace(tag -> true);
    }
  }

  /** Shows that each check can fail. */
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  @Tag("shards")
  void detectsMutation(Mutation mutation) {
    PrimitiveIterator.OfLong seeds =
        LongStream.rangeClosed(mutation.firstSeed(), mutation.firstSeed() + 100_000)
            .filter(seed -> mutation.mayShowIn(Features.draw(seed)))
            .limit(500)
            .iterator();
    while (seeds.hasNext()) {
      long seed = seeds.nextLong();
      try (Simulation simulation = new Simulation(seed, mutation, false)) {
        simulation.run();
      } catch (Violation e) {
        if (e.getMessage().contains(mutation.finding())) {
          System.out.printf("%s: seed %d: %s%n", mutation, seed, e.getMessage());
          return;
        }
      } catch (RuntimeException | AssertionError e) {
        // the defect has stopped the simulation before the check
      }
    }
    fail("no violation with the text '%s'", mutation.finding());
  }

  private static String trace(long seed) {
    try (Simulation simulation = new Simulation(seed, Mutation.NONE, true)) {
      try {
        simulation.run();
        return simulation.trace("") + PASSED;
      } catch (Violation e) {
        return simulation.trace(e.tag()) + e.getMessage();
      } catch (RuntimeException | AssertionError e) {
        return simulation.trace("") + e;
      }
    }
  }
}
