package io.quorate.raftqueue.fitness;

import static io.quorate.raftqueue.fitness.FitnessReport.FIT;
import static io.quorate.raftqueue.fitness.FitnessReport.LONG_STEADY_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.link.v1.Ping;
import io.quorate.raftqueue.fitness.Attendance.Heard;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The time since a node's last pause or silence, as another node knows it. */
class SteadinessTest {

  @Test
  void beginsAnewAfterAGapButNotAfterARestart() {
    Heard heard = Heard.after(Heard.after(null, FIT, 0), FIT, 400);
    assertThat(heard.report().steadyMs()).isEqualTo(LONG_STEADY_MS);

    heard = Heard.after(Heard.after(heard, FIT, 1_400), FIT, 1_800);
    assertThat(heard.report().steadyMs()).isEqualTo(400);

    heard = Heard.after(heard, FIT.withIncarnation(1), 9_000);
    assertThat(heard.report().steadyMs()).isEqualTo(LONG_STEADY_MS);
  }

  @Test
  void beginsAnewAfterAPauseThatIsTooShortForAGap() {
    Fitness fitness = new Fitness(0);
    for (long nowMs : List.of(100, 550, 650)) {
      fitness.observe(nowMs, Fitness.TICK_MS, new Fitness.Signs(0, 0, 0, false, false, true), 200);
    }
    FitnessReport report = new Attendance(1, fitness).decide(List.of(), Map.of());
    Ping ping = Ping.newBuilder().setFitness(report.toMessage()).build();

    Heard heard = Heard.after(new Heard(FIT, 50), FitnessReport.fromPing(ping), 650);
    assertThat(heard.report().steadyMs()).isEqualTo(100);
  }
}
