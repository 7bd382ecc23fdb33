package io.quorate.chaos.run;

import io.quorate.chaos.workload.Workloads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * An entry of a suite.
 *
 * @param faults names of faults or groups
 * @param time how long they are injected in random order
 */
record Suite(Workloads workload, String faults, Duration time) {

  private static final Duration SHORT = Duration.ofSeconds(12);

  /** Most workloads once, with some faults of most groups. The gate runs two of them. */
  static final List<Suite> SHORT_SUITE =
      List.of(
          new Suite(Workloads.QUEUE, "network,pause", SHORT),
          new Suite(Workloads.ORDER, "crash,orderly,power,clock", SHORT),
          new Suite(Workloads.CATALOG, "power-all,kill-leader,pause-leader", SHORT),
          new Suite(Workloads.LARGE, "disk,kill-one,power-leader", SHORT),
          new Suite(Workloads.ATOMIC, "kill-leader,partition-one,pause-leader", SHORT),
          new Suite(Workloads.DEAD_LETTERS, "kill-leader,power-all,partition-leader", SHORT),
          new Suite(Workloads.LIFECYCLE, "transfer-leaders,kill-leader,partition-leader", SHORT),
          new Suite(Workloads.MANY_QUEUES, "kill-leader,pause-leader,transfer-leaders", SHORT),
          new Suite(Workloads.TENANTS, "kill-leader,partition-leader", SHORT));

  /**
   * The suite with a name: {@code short}, {@code long}, or a part of the long one from {@code
   * long-1} on.
   *
   * @throws IllegalArgumentException if there is none
   */
  static List<Suite> named(String name) {
    int parts = LongSuite.PARTS;
    List<Suite> entries = new ArrayList<>(name.equals("short") ? SHORT_SUITE : List.of());
    for (int part = 1; part <= parts; part++) {
      if (name.equals("long") || name.equals("long-" + part)) {
        entries.addAll(LongSuite.part(part));
      }
    }
    if (entries.isEmpty()) {
      throw new IllegalArgumentException(
          "no suite '%s'; expected short, partial, long, or long-1 to long-%d"
              .formatted(name, parts));
    }
    return entries;
  }
}
