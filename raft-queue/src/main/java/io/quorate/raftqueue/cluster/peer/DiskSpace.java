package io.quorate.raftqueue.cluster.peer;

import io.quorate.link.v1.Ping;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The free disk space of the nodes and the sizes of the shards, in bytes, as the pings of the nodes
 * say. Thread-safe.
 */
public final class DiskSpace {

  private final Map<Integer, Long> free = new ConcurrentHashMap<>();
  private final Map<Integer, Long> shards = new ConcurrentHashMap<>();

  /** Stores what a node says of itself and of the shards that it leads. */
  public void read(int node, Ping ping) {
    free.put(node, ping.getFreeDiskBytes());
    shards.putAll(ping.getShardBytesMap());
  }

  /** What a node can store until it has a disk alarm; 0 before its first ping. */
  public long free(int node) {
    return free.getOrDefault(node, 0L);
  }

  /** The bytes of the messages of a shard; 0 if it had no leader yet. */
  public long bytesOf(int shard) {
    return shards.getOrDefault(shard, 0L);
  }

  /** The bytes of the messages of each shard, without shards that had no leader yet. */
  public Map<Integer, Long> shards() {
    return Map.copyOf(shards);
  }
}
