package io.quorate.chaos.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.check.Verdict;
import io.quorate.chaos.cluster.Repository;
import io.quorate.chaos.workload.Workloads;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The checkers find a defect that the nodes have on purpose: they never set the flag {@code
 * redelivered}. The module {@code chaos-tests/mutants} builds the agent.
 */
@Tag("chaos")
class MutantIT {

  @Test
  void aDefectIsFound() {
    RunPlan plan =
        new RunPlan(
            Workloads.QUEUE, "none", Duration.ofSeconds(12), 1, RunPlan.USUAL_RATE, "flag-dropped");
    Runner.Result result =
        Runner.run(
            plan, Repository.module().resolve("target/runs/mutants/" + System.nanoTime()), false);
    assertThat(result.verdict())
        .as("%s%n%s", result.folder(), String.join("\n", result.complaints()))
        .isEqualTo(Verdict.INVALID);
  }
}
