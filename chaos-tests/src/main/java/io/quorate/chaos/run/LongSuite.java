package io.quorate.chaos.run;

import io.quorate.chaos.fault.Fault;
import io.quorate.chaos.fault.Fault.Group;
import io.quorate.chaos.workload.Workloads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Each workload meets each group of faults, and the faults of a group take turns from one workload
 * to the next. The start and the end of a run cost more than a fault, so a workload has only two
 * runs. They inject each of their faults once: in a fixed time, a slow machine would miss some.
 */
final class LongSuite {

  static final int PARTS = 10;

  private LongSuite() {}

  /** All runs, in their order. */
  static List<Suite> all() {
    List<Suite> entries = new ArrayList<>();
    for (Workloads workload : Workloads.values()) {
      entries.add(entry(workload, outages(workload.ordinal())));
      entries.add(entry(workload, repairs(workload)));
    }
    return entries;
  }

  /** The runs of a part, whose numbers begin at 1. */
  static List<Suite> part(int number) {
    List<Suite> all = all();
    return all.subList((number - 1) * all.size() / PARTS, number * all.size() / PARTS);
  }

  private static Suite entry(Workloads workload, List<Fault> faults) {
    return new Suite(
        workload, faults.stream().map(Fault::text).collect(Collectors.joining(",")), Duration.ZERO);
  }

  /** The faults that can come in any order, and two at once. The network has the most of them. */
  private static List<Fault> outages(int turn) {
    List<Fault> faults =
        new ArrayList<>(
            List.of(
                inTurn(Group.NETWORK, turn),
                inTurn(Group.CRASH, turn),
                inTurn(Group.PAUSE, turn + 2),
                inTurn(Group.ORDERLY, turn),
                inTurn(Group.NETWORK, turn + 5),
                inTurn(Group.POWER, turn),
                inTurn(Group.CLOCK, turn)));
    Collections.rotate(faults, turn);
    return faults;
  }

  /**
   * The faults that are made for three nodes come before the change of members. Only some workloads
   * read page files or segments. Their damage comes last, since the drain may be the first to find
   * it, and a node's errors are excused only for a minute.
   */
  private static List<Fault> repairs(Workloads workload) {
    int turn = workload.ordinal();
    List<Fault> faults = new ArrayList<>();
    Fault change = inTurn(Group.MEMBERSHIP, turn);
    if (change == Fault.REMOVE_NODE) {
      faults.add(Fault.ADD_NODE);
    }
    faults.add(change);
    switch (workload) {
      case LARGE, SLOW_CONSUMERS -> faults.add(Fault.CORRUPT_PAGES);
      case STREAM, STREAM_PIPELINE -> faults.add(Fault.CORRUPT_SEGMENTS);
      default -> faults.add(0, damageOfRaft(turn));
    }
    faults.addAll(0, List.of(inTurn(Group.DISK, turn), inTurn(Group.COMPOUND, turn)));
    return faults;
  }

  private static Fault damageOfRaft(int turn) {
    List<Fault> faults = new ArrayList<>(Fault.named(Group.CORRUPTION.text()));
    faults.removeAll(List.of(Fault.CORRUPT_PAGES, Fault.CORRUPT_SEGMENTS));
    return faults.get(turn % faults.size());
  }

  private static Fault inTurn(Group group, int turn) {
    List<Fault> faults = Fault.named(group.text());
    return faults.get(turn % faults.size());
  }
}
