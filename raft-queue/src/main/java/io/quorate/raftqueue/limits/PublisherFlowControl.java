package io.quorate.raftqueue.limits;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Decides whether this node reads from publishers. It reads from none while any node of the cluster
 * has an alarm. Otherwise the {@link ShardBudget} of each shard decides for its own publishers.
 * Thread-safe.
 */
public final class PublisherFlowControl {

  private final long maxInFlightBytes;
  private final LongSupplier nanoClock;
  private final AtomicLong inFlight = new AtomicLong();
  private final Map<Integer, ShardBudget> budgets = new ConcurrentHashMap<>();

  /** Alarms of nodes that have any. */
  private final Map<Integer, Set<Alarm>> alarms = new ConcurrentHashMap<>();

  /** Tasks of {@link #whenOpen}. */
  private final Queue<Runnable> waiting = new ArrayDeque<>();

  public PublisherFlowControl(long maxInFlightBytes) {
    this(maxInFlightBytes, System::nanoTime);
  }

  public PublisherFlowControl(long maxInFlightBytes, LongSupplier nanoClock) {
    this.maxInFlightBytes = maxInFlightBytes;
    this.nanoClock = nanoClock;
  }

  public ShardBudget budget(int shard) {
    return budgets.computeIfAbsent(
        shard, key -> new ShardBudget(maxInFlightBytes, inFlight, nanoClock));
  }

  /** By shard. */
  public Map<Integer, ShardBudget> budgets() {
    return Collections.unmodifiableMap(budgets);
  }

  /** The cost of what is in flight to all shards. */
  public long inFlightBytes() {
    return inFlight.get();
  }

  /** Turns one alarm of a node on or off. */
  public void setAlarm(int node, Alarm alarm, boolean on) {
    alarms.compute(
        node,
        (id, before) -> {
          Set<Alarm> now = EnumSet.noneOf(Alarm.class);
          now.addAll(before == null ? Set.of() : before);
          if (on) {
            now.add(alarm);
          } else {
            now.remove(alarm);
          }
          return now.isEmpty() ? null : now;
        });
    runWaiting();
  }

  /** Replaces all alarms of a node. */
  public void setAlarms(int node, Set<Alarm> all) {
    if (all.isEmpty()) {
      alarms.remove(node);
      runWaiting();
    } else {
      alarms.put(node, EnumSet.copyOf(all));
    }
  }

  public Set<Alarm> alarms(int node) {
    return alarms.getOrDefault(node, Set.of());
  }

  /** Why publishers are blocked; clients receive it with {@code connection.blocked}. */
  public String reason() {
    return alarms.entrySet().stream()
        .sorted(Map.Entry.comparingByKey())
        .map(node -> "node " + node.getKey() + " is low on " + join(node.getValue()))
        .findFirst()
        .orElse("publishing paused: in-flight limit reached");
  }

  private static String join(Set<Alarm> alarms) {
    return String.join(" and ", Alarm.labels(alarms));
  }

  public boolean isOpen() {
    return alarms.isEmpty();
  }

  /** Runs a task when publishers may continue; possibly at once. */
  public void whenOpen(Runnable task) {
    synchronized (waiting) {
      waiting.add(task);
    }
    if (isOpen()) {
      runWaiting();
    }
  }

  private void runWaiting() {
    while (isOpen()) {
      Runnable task;
      synchronized (waiting) {
        task = waiting.poll();
      }
      if (task == null) {
        return;
      }
      task.run();
    }
  }
}
