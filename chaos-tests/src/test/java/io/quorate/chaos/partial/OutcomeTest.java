package io.quorate.chaos.partial;

import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import org.junit.jupiter.api.Test;

class OutcomeTest {

  @Test
  void aRunWithinAllLimitsHasNoComplaints() {
    assertThat(
            new Outcome(PartialFault.CUT, ofMillis(3_000), 0, 2L, ofMillis(5_000), List.of())
                .complaints())
        .isEmpty();
  }

  @Test
  void eachBrokenPromiseIsAComplaint() {
    assertThat(
            new Outcome(PartialFault.WIDE_FANOUT, ofMillis(3_100), 2, 1L, null, List.of("x failed"))
                .complaints())
        .containsExactly(
            "x failed",
            "2 confirmed messages did not arrive",
            "a client waited for 3.1 s",
            "1 elections",
            "not all fit nodes named the fault within 5.0 s");
  }

  @Test
  void anUnknownFaultIsRefused() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> PartialFault.named("cut,nothing"))
        .withMessageStartingWith(
            "no partial failure 'nothing'; expected all, or some of none, cut");
  }
}
