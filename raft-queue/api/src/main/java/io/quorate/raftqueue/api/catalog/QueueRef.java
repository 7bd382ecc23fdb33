package io.quorate.raftqueue.api.catalog;

import java.util.List;

/**
 * Identifies a queue and its shard. A queue can move: the broker then follows an earlier reference,
 * and only the ids of two references tell whether they mean the same queue.
 *
 * @param id given once by the catalog, never used again
 * @param shard a replicated shard if {@code >= 0}; below -1 the local shard of a node
 */
public record QueueRef(long id, int shard) {

  /** The number of a node's local shard, which is in its memory. (-1 is the catalog.) */
  public static int localShard(int node) {
    return -1 - node;
  }

  /** The inverse of {@link #localShard}. */
  public static int nodeOfLocalShard(int shard) {
    return -1 - shard;
  }

  public static boolean isReplicated(int shard) {
    return shard >= 0;
  }

  /** Whether one of the references means this queue, in whatever shard. */
  public boolean isAmong(List<QueueRef> queues) {
    return queues.stream().anyMatch(other -> other.id == id);
  }

  public boolean replicated() {
    return isReplicated(shard);
  }
}
