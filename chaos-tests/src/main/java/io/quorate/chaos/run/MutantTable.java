package io.quorate.chaos.run;

import io.quorate.chaos.workload.Workloads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The runs of {@code --mutants}: for each mutant the workload and the faults that show it. */
final class MutantTable {

  private static final String CONTROL = "control";

  private record Line(String mutant, Workloads workload, String faults, int seconds) {
    RunPlan plan(long seed, String defect) {
      return new RunPlan(
          workload, faults, Duration.ofSeconds(seconds), seed, RunPlan.USUAL_RATE, defect);
    }
  }

  private static final List<Line> LINES =
      List.of(
          new Line("flag-dropped", Workloads.QUEUE, "none", 12),
          new Line("unsafe-flush", Workloads.SLOW_CONSUMERS, "power-all", 60),
          new Line("vote-forgotten", Workloads.QUEUE, "kill-all", 60),
          new Line("caps-forgotten", Workloads.TENANTS, "kill-leader", 12));

  private MutantTable() {}

  /**
   * The runs that a list names.
   *
   * @param list with commas between them: a mutant, {@code control-MUTANT} for its run without the
   *     defect, {@code control} for all of those, or {@code all}
   * @throws IllegalArgumentException if a name is unknown
   */
  static List<RunPlan> plans(String list, long seed) {
    List<RunPlan> plans = new ArrayList<>();
    for (String name : list.split(",")) {
      int before = plans.size();
      for (Line line : LINES) {
        if (List.of("all", line.mutant()).contains(name)) {
          plans.add(line.plan(seed + plans.size(), line.mutant()));
        }
        if (List.of("all", CONTROL, CONTROL + "-" + line.mutant()).contains(name)) {
          plans.add(line.plan(seed + plans.size(), ""));
        }
      }
      if (plans.size() == before) {
        throw new IllegalArgumentException(
            "no mutant '%s'; expected control, all or one of %s. Other defects of queues are mutations of the simulation"
                .formatted(name, LINES.stream().map(Line::mutant).toList()));
      }
    }
    return plans;
  }
}
