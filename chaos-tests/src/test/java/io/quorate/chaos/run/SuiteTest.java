package io.quorate.chaos.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.quorate.chaos.fault.Fault;
import io.quorate.chaos.workload.Workloads;
import java.util.List;
import org.junit.jupiter.api.Test;

class SuiteTest {

  private static final int PARTS = Fault.Group.values().length;

  @Test
  void eachPartHasAllWorkloadsAndAllFaults() {
    for (int part = 1; part <= PARTS; part++) {
      List<Suite> entries = Suite.named("long-" + part);
      assertThat(entries).map(Suite::workload).containsExactly(Workloads.values());
      assertThat(entries).flatMap(entry -> Fault.named(entry.faults())).contains(Fault.values());
    }
  }

  @Test
  void theLongSuiteHasEachWorkloadUnderEachGroup() {
    assertThat(Suite.named("long"))
        .doesNotHaveDuplicates()
        .hasSize(PARTS * Workloads.values().length);
  }

  @Test
  void anUnknownPartIsRefused() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Suite.named("long-11"))
        .withMessage("no suite 'long-11'; expected short, partial, long, or long-1 to long-10");
  }
}
