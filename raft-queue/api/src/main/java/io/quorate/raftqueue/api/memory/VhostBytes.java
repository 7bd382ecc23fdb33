package io.quorate.raftqueue.api.memory;

import io.quorate.raftqueue.api.catalog.VhostDefinition;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntPredicate;

/**
 * The quotas of virtual hosts ({@link VhostDefinition#MAX_BYTES}), and what each shard stores for
 * those that have one, as a node knows it. The figures of a shard without a leader stay as they
 * were. Thread-safe.
 */
public final class VhostBytes {

  /**
   * @param bytes by virtual host
   * @param isOwn whether a leader on this node keeps them up to date
   */
  private record OfShard(Map<String, Long> bytes, boolean isOwn) {}

  private final Map<Integer, OfShard> shards = new ConcurrentHashMap<>();
  private final Map<String, LongAdder> refused = new ConcurrentHashMap<>();
  private volatile Map<String, Long> quotas = Map.of();

  /** By virtual host. Another object whenever one changes. */
  public Map<String, Long> quotas() {
    return quotas;
  }

  /** Takes the quotas from the catalog; true if they have changed. */
  public synchronized boolean setQuotas(Iterable<VhostDefinition> vhosts) {
    Map<String, Long> found = new HashMap<>();
    for (VhostDefinition vhost : vhosts) {
      Long quota = vhost.limits().get(VhostDefinition.MAX_BYTES);
      if (quota != null) {
        found.put(vhost.name(), quota);
      }
    }
    if (found.equals(quotas)) {
      return false;
    }
    quotas = Map.copyOf(found);
    refused.keySet().retainAll(found.keySet());
    return true;
  }

  /** In all shards; 0 for a virtual host without a quota. */
  public long used(String vhost) {
    return usedOutside(vhost, Integer.MIN_VALUE);
  }

  public long usedOutside(String vhost, int shard) {
    long sum = 0;
    for (Map.Entry<Integer, OfShard> other : shards.entrySet()) {
      sum += other.getKey() == shard ? 0 : other.getValue().bytes().getOrDefault(vhost, 0L);
    }
    return sum;
  }

  /** A leader on this node keeps a concurrent map up to date, until {@link #endLeading}. */
  public void lead(int shard, Map<String, Long> bytes) {
    shards.put(shard, new OfShard(bytes, true));
  }

  public void endLeading(int shard) {
    shards.computeIfPresent(shard, (key, known) -> new OfShard(known.bytes(), false));
  }

  /** The figures of the shards that this node leads, for the other nodes. */
  public Map<Integer, Map<String, Long>> own() {
    Map<Integer, Map<String, Long>> own = new HashMap<>();
    shards.forEach(
        (shard, known) -> {
          if (known.isOwn()) {
            own.put(shard, Map.copyOf(known.bytes()));
          }
        });
    return own;
  }

  /** Another node leads a shard, or has done so a moment ago. */
  public void onReport(int shard, Map<String, Long> bytes) {
    shards.merge(
        shard, new OfShard(bytes, false), (known, reported) -> known.isOwn() ? known : reported);
  }

  /** Forgets the shards of other nodes whose messages are gone. */
  public void removeIf(IntPredicate isGone) {
    shards.entrySet().removeIf(shard -> !shard.getValue().isOwn() && isGone.test(shard.getKey()));
  }

  public void onRefused(String vhost) {
    refused.computeIfAbsent(vhost, name -> new LongAdder()).increment();
  }

  /** How often the leaders on this node have refused a publish, since the quota was set. */
  public long refused(String vhost) {
    LongAdder count = refused.get(vhost);
    return count == null ? 0 : count.sum();
  }
}
