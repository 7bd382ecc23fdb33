package io.quorate.raftqueue.fitness;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Which publishers would fill the disk of this node, and so have to pause while it is low.
 *
 * @param isSpared whether none would
 * @param onlyShards if there are any, only the publishers to these would
 */
public record DiskDemand(boolean isSpared, Set<Integer> onlyShards) {

  public static final DiskDemand ALL = new DiskDemand(false, Set.of());

  private static final DiskDemand NONE = new DiskDemand(true, Set.of());

  /**
   * Judges by a decision of {@link Attendance}.
   *
   * @param groups those with a replica on this node
   * @param largeLocalShard the local shard if it holds too much, else null. It cannot sit out, and
   *     it pages its messages out to the same disk
   */
  public static DiskDemand of(
      FitnessReport report, List<Attendance.Group> groups, @Nullable Integer largeLocalShard) {
    if (!report.ailments().contains(Ailment.LOW_DISK)) {
      return ALL; // nothing is decided yet
    }
    List<Attendance.Group> attended =
        groups.stream()
            .filter(group -> group.id() >= 0 && !report.groupsSatOut().contains(group.id()))
            .toList();
    if (largeLocalShard == null && attended.stream().allMatch(Attendance.Group::isWorthItsRoom)) {
      return NONE;
    }
    Set<Integer> shards = new HashSet<>();
    attended.forEach(group -> shards.add(group.id()));
    if (largeLocalShard != null) {
      shards.add(largeLocalShard);
    }
    return new DiskDemand(false, Set.copyOf(shards));
  }
}
