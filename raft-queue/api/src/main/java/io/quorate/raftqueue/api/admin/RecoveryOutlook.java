package io.quorate.raftqueue.api.admin;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How the cluster would continue without the nodes that do not answer.
 *
 * @param answered the nodes whose replicas were compared
 * @param silent the other nodes that may have a replica
 * @param isNeeded false if each group has a majority with all its data
 * @param groups the catalog first
 */
public record RecoveryOutlook(
    List<Integer> answered, List<Integer> silent, boolean isNeeded, List<Group> groups) {

  /**
   * @param source the node whose replica has the last entry; null if the shard begins empty
   * @param hasMajority whether the group keeps its members. Otherwise the source continues alone
   * @param isComplete whether the source has all confirmed operations
   * @param writtenMs when its log was last written, in milliseconds since 1970; 0 if unknown
   */
  public record Group(
      int id, @Nullable Integer source, boolean hasMajority, boolean isComplete, long writtenMs) {}
}
