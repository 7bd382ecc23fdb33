package io.quorate.chaos.run;

import io.quorate.chaos.fault.Fault;
import io.quorate.chaos.workload.Workloads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * An entry of a suite.
 *
 * @param faults names of faults or groups
 * @param time how long they are injected
 */
record Suite(Workloads workload, String faults, Duration time) {

  private static final Duration SHORT = Duration.ofSeconds(12);
  private static final Duration LONG = Duration.ofMinutes(4);

  /** Most workloads once, with some faults of most groups: a part of every build. */
  static final List<Suite> SHORT_SUITE =
      List.of(
          new Suite(Workloads.QUEUE, "network,pause", SHORT),
          new Suite(Workloads.ORDER, "crash,orderly,power,clock", SHORT),
          new Suite(Workloads.CATALOG, "power-all,kill-leader,pause-leader", SHORT),
          new Suite(Workloads.LARGE, "disk,kill-one,power-leader", SHORT),
          new Suite(Workloads.ATOMIC, "kill-leader,partition-one,pause-leader", SHORT),
          new Suite(Workloads.DEAD_LETTERS, "kill-leader,power-all,partition-leader", SHORT),
          new Suite(Workloads.LIFECYCLE, "transfer-leaders,kill-leader,partition-leader", SHORT),
          new Suite(Workloads.MANY_QUEUES, "kill-leader,pause-leader,transfer-leaders", SHORT));

  /**
   * The suite with a name: {@code short}, {@code long}, or a part of the long one from {@code
   * long-1} on.
   *
   * @throws IllegalArgumentException if there is none
   */
  static List<Suite> named(String name) {
    int parts = Fault.Group.values().length;
    List<Suite> entries = new ArrayList<>(name.equals("short") ? SHORT_SUITE : List.of());
    for (int part = 1; part <= parts; part++) {
      if (name.equals("long") || name.equals("long-" + part)) {
        entries.addAll(longPart(part));
      }
    }
    if (entries.isEmpty()) {
      throw new IllegalArgumentException(
          "no suite '%s'; expected short, partial, long, or long-1 to long-%d"
              .formatted(name, parts));
    }
    return entries;
  }

  /**
   * Every workload once, and every group of faults at least once. All parts together have every
   * workload under every group.
   */
  private static List<Suite> longPart(int part) {
    Fault.Group[] groups = Fault.Group.values();
    List<Suite> entries = new ArrayList<>();
    for (Workloads workload : Workloads.values()) {
      Fault.Group faults = groups[(workload.ordinal() + part - 1) % groups.length];
      entries.add(new Suite(workload, faults.text(), LONG));
    }
    return entries;
  }
}
