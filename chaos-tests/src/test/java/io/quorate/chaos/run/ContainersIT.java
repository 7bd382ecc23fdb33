package io.quorate.chaos.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.check.Verdict;
import io.quorate.chaos.cluster.Capability;
import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.cluster.Provider;
import io.quorate.chaos.cluster.Repository;
import io.quorate.chaos.cluster.Requirements;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One short run of {@code chaos-tests/run --provider containers}. */
@Tag("containers")
class ContainersIT {

  /** The schedule of this seed has all three faults within its first seconds. */
  private static final String OPTIONS =
      "--provider containers --workload order --faults kill-one,pause-one,partition-one"
          + " --minutes 0.15 --rate 300 --seed 27096";

  @Test
  void everyGuaranteeHoldsOnTheImage() {
    Requirements.check(Provider.CONTAINERS.obstacle().or(Capability.NETWORK::obstacle));
    RunPlan plan = Main.plans(OPTIONS.split(" ")).get(0);
    String containersBefore = listContainers();

    Runner.Result result =
        Runner.run(
            plan, Repository.module().resolve("target/runs/containers/" + System.nanoTime()), true);

    assertThat(result.verdict())
        .as("%s%n%s", result.folder(), String.join("\n", result.complaints()))
        .isEqualTo(Verdict.VALID);
    assertThat(result.faults()).as("injected faults").isGreaterThanOrEqualTo(2);
    assertThat(listContainers().lines())
        .as("containers left")
        .isSubsetOf(containersBefore.lines().toList());
  }

  private static String listContainers() {
    return Command.of(
            "docker", "ps", "--all", "--quiet", "--filter", "label=io.quorate.chaos.directory")
        .runSuccessfully()
        .out();
  }
}
