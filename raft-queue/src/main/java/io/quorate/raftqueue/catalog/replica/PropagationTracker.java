package io.quorate.raftqueue.catalog.replica;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Tracks at the leader which nodes have applied which entries. The leader replies to a request when
 * all reachable nodes have applied it. A node that is too slow delays replies up to a timeout; then
 * it is ignored until it has caught up.
 *
 * <p>Invariant: no request is answered while a node that lacks it may hold a {@link CatalogLease},
 * whether that node is reachable or not. Thread-safe.
 */
public final class PropagationTracker {

  /**
   * Until its end, the node relies on having every answered change. It has those up to the index.
   */
  private record Lease(int node, long index, long endNanos) {}

  private final Supplier<Set<Integer>> reachableNodes;
  private final CatalogLease.Timer timer;
  private final long timeoutMs;
  private final Map<Integer, Long> appliedIndexes = new HashMap<>();
  private final TreeMap<Long, List<Runnable>> waiting = new TreeMap<>();
  private final Set<Integer> laggingNodes = new HashSet<>();

  /** In the order of their ends. */
  private final ArrayDeque<Lease> leases = new ArrayDeque<>();

  private boolean awaitsEndOfLease;

  /** Nodes that hold back the first waiting entry. Reports before the last of them need no scan. */
  private final Set<Integer> awaitedNodes = new HashSet<>();

  /**
   * @param reachableNodes the nodes that are connected now, including this node
   */
  public PropagationTracker(
      Supplier<Set<Integer>> reachableNodes, ScheduledExecutorService timer, long timeoutMs) {
    this(reachableNodes, CatalogLease.Timer.of(timer), timeoutMs);
  }

  public PropagationTracker(
      Supplier<Set<Integer>> reachableNodes, CatalogLease.Timer timer, long timeoutMs) {
    this.reachableNodes = reachableNodes;
    this.timer = timer;
    this.timeoutMs = timeoutMs;
  }

  /** Runs {@code action} when all reachable nodes have applied the entry at {@code index}. */
  void await(long index, Runnable action) {
    synchronized (this) {
      waiting.computeIfAbsent(index, key -> new ArrayList<>(1)).add(action);
    }
    timer.schedule(() -> ignoreLaggingNodes(index), timeoutMs);
  }

  CatalogLease.Timer timer() {
    return timer;
  }

  /**
   * Grants a lease, and returns the index that the node must reach before it uses the lease.
   *
   * @param lastIndex is read under the lock, so that no later entry is answered before the grant
   */
  synchronized long grantLease(int node, LongSupplier lastIndex) {
    forgetEndedLeases();
    long index = lastIndex.getAsLong();
    leases.add(
        new Lease(
            node, index, timer.nanos() + TimeUnit.MILLISECONDS.toNanos(CatalogLease.TERM_MS)));
    return index;
  }

  private void forgetEndedLeases() {
    long now = timer.nanos();
    while (!leases.isEmpty() && leases.getFirst().endNanos() - now <= 0) {
      leases.removeFirst();
    }
  }

  private long knownIndex(Lease lease) {
    return Math.max(lease.index(), appliedIndex(lease.node()));
  }

  /** Nothing else tells of the end of a lease that holds back the entry at {@code index}. */
  private void awaitEndOfLease(long index) {
    for (Lease lease : leases) {
      if (!awaitsEndOfLease && knownIndex(lease) < index) {
        awaitsEndOfLease = true;
        timer.schedule(
            this::onEndOfLease,
            TimeUnit.NANOSECONDS.toMillis(lease.endNanos() - timer.nanos()) + 1);
      }
    }
  }

  private void onEndOfLease() {
    synchronized (this) {
      awaitsEndOfLease = false;
    }
    runReady();
  }

  /** A node has applied all entries up to {@code index}. */
  public void setApplied(int node, long index) {
    synchronized (this) {
      appliedIndexes.merge(node, index, Math::max);
      if (waiting.isEmpty() || index >= waiting.lastKey()) {
        laggingNodes.remove(node);
      }
      if (!waiting.isEmpty() && index >= waiting.firstKey()) {
        awaitedNodes.remove(node);
      }
      if (!awaitedNodes.isEmpty()) {
        return;
      }
    }
    runReady();
  }

  /** The set of reachable nodes has changed. */
  public void onReachabilityChanged() {
    runReady();
  }

  synchronized void clear() {
    waiting.clear();
    laggingNodes.clear();
    awaitedNodes.clear();
  }

  private void ignoreLaggingNodes(long index) {
    synchronized (this) {
      if (!waiting.containsKey(index)) {
        return;
      }
      for (int node : reachableNodes.get()) {
        if (appliedIndex(node) < index) {
          laggingNodes.add(node);
        }
      }
    }
    runReady();
  }

  private long appliedIndex(int node) {
    return appliedIndexes.getOrDefault(node, -1L);
  }

  /**
   * The last index that all holders of leases have, and all reachable nodes that are not ignored.
   */
  synchronized long appliedByAll() {
    long applied = Long.MAX_VALUE;
    forgetEndedLeases();
    for (Lease lease : leases) {
      applied = Math.min(applied, knownIndex(lease));
    }
    for (int node : reachableNodes.get()) {
      if (!laggingNodes.contains(node)) {
        applied = Math.min(applied, appliedIndex(node));
      }
    }
    return applied;
  }

  private void runReady() {
    List<Runnable> ready = new ArrayList<>();
    synchronized (this) {
      if (waiting.isEmpty()) {
        return;
      }
      NavigableMap<Long, List<Runnable>> propagated = waiting.headMap(appliedByAll(), true);
      propagated.values().forEach(ready::addAll);
      propagated.clear();
      awaitedNodes.clear();
      if (!waiting.isEmpty()) {
        awaitEndOfLease(waiting.firstKey());
        for (int node : reachableNodes.get()) {
          if (!laggingNodes.contains(node) && appliedIndex(node) < waiting.firstKey()) {
            awaitedNodes.add(node);
          }
        }
      }
    }
    ready.forEach(Runnable::run);
  }
}
