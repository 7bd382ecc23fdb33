package io.quorate.raftqueue.cluster.balance;

/**
 * A planned move of a queue to another shard.
 *
 * @param reason a clause for the operator
 */
record Move(long queueId, int fromShard, int fromNode, int toShard, int toNode, String reason) {

  /** The most moves of each node or shard in one plan. */
  static final int MAX_IN_PLAN = 64;
}
