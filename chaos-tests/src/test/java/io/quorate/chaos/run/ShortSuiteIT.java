package io.quorate.chaos.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.check.Verdict;
import io.quorate.chaos.cluster.Repository;
import io.quorate.chaos.cluster.Requirements;
import io.quorate.chaos.report.SummaryWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The short suite, and the workload {@code backlog}. A run that proves nothing fails too. */
@Tag("chaos")
class ShortSuiteIT {

  private static final long SEED = Long.getLong("quorate.chaos.seed", 1);
  private static final Path FOLDER = Repository.module().resolve("target/runs/short-suite");

  /** The property {@code quorate.chaos.runs} chooses runs by the names of their workloads. */
  static Stream<String> workloads() {
    String chosen = System.getProperty("quorate.chaos.runs");
    return chosen == null
        ? Stream.concat(
            Suite.SHORT_SUITE.stream().map(entry -> entry.workload().text()),
            Stream.of(BacklogRun.NAME))
        : Stream.of(chosen.split(","));
  }

  @ParameterizedTest
  @MethodSource("workloads")
  void everyGuaranteeHolds(String workload) throws IOException {
    if (workload.equals(BacklogRun.NAME)) {
      assertBacklogIsValid();
    } else {
      assertValid(
          Suite.SHORT_SUITE.stream()
              .filter(entry -> entry.workload().text().equals(workload))
              .findFirst()
              .orElseThrow(() -> new AssertionError("the short suite has no run " + workload)));
    }
  }

  private static void assertBacklogIsValid() throws IOException {
    BacklogRun run = BacklogRun.draw(SEED, BacklogRun.USUAL_TIME, "");

    RunResult result = run.run(FOLDER.resolve(BacklogRun.NAME + "-" + System.nanoTime()));

    assertThat(result.verdict())
        .as("%s%n%s", run.command(), result.text())
        .isEqualTo(Verdict.VALID);
  }

  private static void assertValid(Suite entry) {
    // As chaos-tests/run --suite short --seed 1.
    long seed = SEED + Suite.SHORT_SUITE.indexOf(entry);
    RunPlan plan =
        new RunPlan(entry.workload(), entry.faults(), entry.time(), seed, RunPlan.USUAL_RATE, "");
    System.out.println(plan.command());
    Requirements.check(plan.leftOut().isEmpty(), "these faults: " + plan.leftOut());
    Runner.Result result = run(plan);
    assertThat(result.verdict())
        .as(
            "%s%n%s%nsee %s",
            plan.command(), String.join("\n", result.complaints()), result.folder())
        .isEqualTo(Verdict.VALID);
    assertThat(result.faults()).as("injected faults").isPositive();
  }

  private static Runner.Result run(RunPlan plan) {
    return Runner.run(
        plan, FOLDER.resolve(plan.workload().text() + "-" + System.nanoTime()), false);
  }

  @AfterAll
  static void writeSummary() {
    SummaryWriter.write(FOLDER);
  }
}
