package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * {@code -Dquorate.moves.seeds=N} sets the number of simulations, and {@code
 * -Dquorate.moves.first=N} the first seed. 45 seeds in a row have each party fail at each step.
 */
class MoveSimulationTest {

  private static final int SEEDS = Integer.getInteger("quorate.moves.seeds", 12);
  private static final int FIRST = Integer.getInteger("quorate.moves.first", 1);

  /** The few default seeds are this far apart, so that they have each step and each party. */
  private static final int STRIDE = System.getProperty("quorate.moves.seeds") == null ? 7 : 1;

  @TempDir Path directory;

  @Tag("shards")
  @Test
  void queuesSurviveTheirMovesAndAFailureOfEachPartyAtEachStep() throws IOException {
    Set<List<?>> faults = new HashSet<>();
    List<String> findings = new ArrayList<>();
    int[] totals = new int[5];
    for (long seed = FIRST; seed < FIRST + SEEDS * STRIDE; seed += STRIDE) {
      MoveSimulation simulation = simulation(seed, MoveMutation.NONE);
      try {
        simulation.run();
      } catch (RuntimeException | AssertionError e) {
        if (findings.isEmpty()) {
          System.out.println(simulation.trace());
          e.printStackTrace(System.out);
        }
        findings.add("seed " + seed + ": " + e.getMessage());
        System.out.println("failed: " + findings.get(findings.size() - 1));
      }
      if (simulation.faultsAtStep > 0) {
        faults.add(List.of(simulation.step, simulation.party));
      }
      totals[0] += simulation.model.arrivals;
      totals[1] += simulation.model.turnedAway;
      totals[2] += simulation.clients.commits;
      totals[3] += simulation.backups;
      totals[4] += simulation.model.turnedAwayAfterReturn;
    }
    System.out.printf(
        "%d seeds: %d moves, %d operations turned away (%d after a return), %d commits, %d backups%n",
        SEEDS, totals[0], totals[1], totals[4], totals[2], totals[3]);
    assertThat(findings).isEmpty();
    assertThat(totals[0]).isGreaterThan(3 * SEEDS);
    assertThat(totals[1]).isGreaterThan(3 * SEEDS);
    assertThat(totals[2]).isGreaterThan(10 * SEEDS);
    assertThat(totals[3]).isGreaterThan(SEEDS);
    assertThat(totals[4]).isGreaterThanOrEqualTo(SEEDS / 45);
    assertThat(faults.size()).isGreaterThanOrEqualTo(Math.min(30, SEEDS / 3));
    if (STRIDE > 1) {
      assertThat(faults.stream().<Object>flatMap(List::stream))
          .containsAll(List.of(MoveSimulation.Step.values()))
          .containsAll(List.of(MoveSimulation.Party.values()));
    }
  }

  @Tag("shards")
  @Test
  void queuesSurviveMovesThatAreGivenUpJustAsTheyAreSealed() throws IOException {
    long restarts = 0;
    for (long seed = FIRST; seed < FIRST + SEEDS * STRIDE; seed += 3 * STRIDE) {
      MoveSimulation simulation = simulation(seed % 3 == 0 ? seed + 1 : seed, MoveMutation.NONE);
      simulation.isImpatient = true;
      simulation.run();
      restarts +=
          simulation.catalogLog.stream()
              .filter(entry -> entry.get(0) instanceof CatalogChange.RestartMove)
              .count();
    }
    assertThat(restarts).isGreaterThan(SEEDS / 3);
  }

  @Tag("shards")
  @Test
  void queuesSurviveTheirMovesWhileReleasesWaitForTheirSlices() throws IOException {
    for (int number = 0; number < 12; number++) {
      simulation(Features.FIRST_WITH_SLICES + number, MoveMutation.NONE).run();
    }
  }

  /** These seeds aim at it, and a slow link spoils only some of them. */
  @Tag("shards")
  @Test
  void anOperationIsTurnedAwayAfterItsQueueHasReturned() throws IOException {
    for (long seed = 7; seed <= 120; seed += 15) {
      MoveSimulation simulation = simulation(seed, MoveMutation.NONE);
      simulation.run();
      if (simulation.model.turnedAwayAfterReturn > 0) {
        System.out.println("turned away after a return: seed " + seed);
        return;
      }
    }
    fail("no seed has turned an operation away after a return");
  }

  @Test
  void aSeedGivesOneTrace() throws IOException {
    for (int seed : RepeatedSeeds.or(1)) {
      assertThat(trace(seed)).as("seed %d", seed).isEqualTo(trace(seed));
    }
  }

  private String trace(long seed) throws IOException {
    MoveSimulation simulation = simulation(seed, MoveMutation.NONE);
    simulation.run();
    return simulation.trace();
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  @Tag("shards")
  void detectsMutation(MoveMutation mutation) throws IOException {
    for (long seed = mutation.firstSeed; seed <= 300; seed += 3) {
      try {
        simulation(seed, mutation).run();
      } catch (Violation e) {
        if (e.getMessage().contains(mutation.finding)) {
          System.out.printf("%s: seed %d: %s%n", mutation, seed, e.getMessage());
          return;
        }
      }
    }
    fail("no violation with the text '%s'", mutation.finding);
  }

  private MoveSimulation simulation(long seed, MoveMutation mutation) throws IOException {
    Path files = directory.resolve("run");
    DurableFiles.delete(files);
    return new MoveSimulation(seed, mutation, Files.createDirectory(files));
  }
}
