package io.quorate.raftqueue.api.stats;

import java.util.Map;

/**
 * What the leader of a shard has found in one of its periodic looks, by the ids of the queues.
 *
 * @param stuck those that have served nobody since an earlier look, with how many looks
 * @param lateness of those that have work which could be late
 */
public record QueueLook(Map<Long, Integer> stuck, Map<Long, Lateness> lateness) {

  public static final QueueLook NOTHING = new QueueLook(Map.of(), Map.of());
}
