package io.quorate.chaos.run;

import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Names of workloads and faults that earlier releases had, with those that took their place. */
final class EarlierNames {

  private static final Map<String, String> NAMES =
      Map.of(
          "metadata", "catalog",
          "peek", "queue",
          "distant", "slow-consumers",
          "backlog", "slow-consumers",
          "snapshot-leader-killed", "snapshot-interrupted",
          "snapshot-node-killed", "snapshot-interrupted",
          "snapshot-partition", "snapshot-interrupted",
          "snapshot-power-lost", "snapshot-interrupted");

  private EarlierNames() {}

  /** Replaces them in a list with commas between its names. */
  static String translate(String list) {
    return Stream.of(list.split(","))
        .map(name -> NAMES.getOrDefault(name, name))
        .collect(Collectors.joining(","));
  }
}
