package io.quorate.raftqueue.cluster.balance;

import java.util.HashMap;
import java.util.Map;

/**
 * What a shard has carried in one interval.
 *
 * @param node its preferred leader
 * @param cost in messages that were published or delivered per second; a large one counts as
 *     several
 * @param queues how many it has
 * @param movable the cost of some queues that can move, by id: the busiest, and idle ones with 0
 * @param clientNodes for those of them that may follow their clients and have most of them at one
 *     node: that node
 * @param usage the part of its capacity that the leader's node has used, from 0 to 1
 */
record ShardLoad(
    int shard,
    int node,
    double cost,
    int queues,
    Map<Long, Double> movable,
    Map<Long, Integer> clientNodes,
    double usage) {

  ShardLoad times(double factor) {
    Map<Long, Double> scaled = new HashMap<>(movable);
    scaled.replaceAll((id, load) -> load * factor);
    return new ShardLoad(shard, node, cost * factor, queues, scaled, clientNodes, usage);
  }
}
