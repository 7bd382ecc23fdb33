package io.quorate.raftqueue.api.stream;

import java.util.List;
import java.util.Map;

/**
 * What the leader of a stream knows of its clients, at one moment.
 *
 * @param offsets the stored ones, by name
 * @param lastIds of publishers, by reference
 * @param members of all groups; those of one group in the order of joining
 */
public record StreamTracking(
    StreamStats stats, Map<String, Long> offsets, Map<String, Long> lastIds, List<Member> members) {

  /**
   * A member of a group.
   *
   * @param id {@link GroupMember#id} on its node
   * @param isActive also while it is stepping down
   */
  public record Member(String group, int node, long id, boolean isActive) {}
}
