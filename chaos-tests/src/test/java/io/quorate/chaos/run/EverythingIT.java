package io.quorate.chaos.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.check.Verdict;
import io.quorate.chaos.cluster.Repository;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One part of the workload {@code everything}. A run that proves nothing fails too. */
@Tag("everything")
class EverythingIT {

  @Test
  void eachMessageArrivesEndsByAnExplicitRuleOrCanBeRestored() throws IOException {
    EverythingRun run =
        new EverythingRun(
            EverythingRun.USUAL_FAULTS,
            EverythingRun.USUAL_TIME,
            Long.getLong("quorate.chaos.seed", 7),
            "");

    RunResult result =
        run.run(Repository.module().resolve("target/runs/everything-" + System.nanoTime()), false);

    assertThat(result.verdict())
        .as("%s%n%s", run.command(), result.text())
        .isEqualTo(Verdict.VALID);
    System.out.println(result.text());
  }
}
