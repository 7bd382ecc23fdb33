package io.quorate.raftqueue.raft;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * This node's replica of a group, as it is on disk before it starts.
 *
 * @param term term of its last entry
 * @param index index of its last entry
 * @param members the members as this replica knows them; during a change, the old and the new ones
 * @param listeners the nodes without a vote that this replica knows
 * @param writtenMs when the log was last written, in milliseconds since 1970
 * @param isPartial whether it was still getting its copy. Its members can then be long outdated
 */
public record StoredReplica(
    long term,
    long index,
    List<Set<Integer>> members,
    Set<Integer> listeners,
    long writtenMs,
    boolean isPartial) {

  /** The nodes that may have a replica. */
  public List<Integer> holders() {
    return Stream.concat(members.stream().flatMap(Set::stream), listeners.stream())
        .distinct()
        .toList();
  }

  /** Whether the group can elect a leader without some of its members. */
  public boolean hasMajorityWithout(Collection<Integer> lost) {
    return members.stream().allMatch(nodes -> 2 * count(nodes, lost) < nodes.size());
  }

  /** Whether this replica knows no other voter than its own node. */
  public boolean namesOnly(int self) {
    return members.equals(List.of(Set.of(self)));
  }

  /** Whether each majority of the group has one of the members that are not lost. */
  public boolean isInEveryMajority(Collection<Integer> lost) {
    return !isPartial && members.stream().allMatch(nodes -> 2 * count(nodes, lost) <= nodes.size());
  }

  private static long count(Set<Integer> nodes, Collection<Integer> lost) {
    return nodes.stream().filter(lost::contains).count();
  }
}
