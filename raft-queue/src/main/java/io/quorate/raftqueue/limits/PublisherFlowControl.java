package io.quorate.raftqueue.limits;

import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this node reads from publishers. It reads from none while any node of the cluster
 * has an alarm, unless that is limited to some shards. Otherwise the {@link ShardBudget} of each
 * shard decides for its own publishers. Thread-safe.
 */
public final class PublisherFlowControl {

  private final long maxInFlightBytes;
  private final LongSupplier nanoClock;
  private final MemoryBudget memory;
  private final AtomicLong inFlight = new AtomicLong();
  private final Map<Integer, ShardBudget> budgets = new ConcurrentHashMap<>();

  /** Alarms of nodes that have any. */
  private final Map<Integer, NodeAlarms> alarms = new ConcurrentHashMap<>();

  /** All replicated shards; under the lock of the alarms. */
  private Set<Integer> shards = Set.of();

  // Derived from the alarms, under their lock: each publish reads these.
  private volatile boolean isOpen = true;
  private volatile boolean hasNoShardRoom;
  private volatile Map<Integer, CompletableFuture<Void>> awaitedRoom = Map.of();

  /** Tasks of {@link #whenOpen}. */
  private final Queue<Runnable> waiting = new ArrayDeque<>();

  private volatile BiConsumer<Alarm, Boolean> onOwnAlarm = (alarm, isOn) -> {};

  public PublisherFlowControl(long maxInFlightBytes) {
    this(maxInFlightBytes, System::nanoTime);
  }

  public PublisherFlowControl(long maxInFlightBytes, LongSupplier nanoClock) {
    this(maxInFlightBytes, nanoClock, MemoryBudget.UNLIMITED);
  }

  public PublisherFlowControl(SettingValues settings) {
    this(
        settings.get(LimitSettings.IN_FLIGHT_BYTES),
        System::nanoTime,
        LimitSettings.memoryBudget(settings));
  }

  PublisherFlowControl(long maxInFlightBytes, LongSupplier nanoClock, MemoryBudget memory) {
    this.memory = memory;
    this.maxInFlightBytes = maxInFlightBytes;
    this.nanoClock = nanoClock;
  }

  public MemoryBudget memory() {
    return memory;
  }

  /** See {@link MemoryBudget#shareAmong}. To be called each second. */
  public void shareMemoryAmong(int nodes) {
    memory.shareAmong(nodes, budgets.values().stream().mapToLong(ShardBudget::lookForStall).sum());
  }

  public ShardBudget budget(int shard) {
    return budgets.computeIfAbsent(
        shard, key -> new ShardBudget(this::nodeBytes, inFlight, nanoClock));
  }

  /**
   * What is in flight holds memory for input, and a stalled shard must leave some to the others.
   */
  private long nodeBytes() {
    return Math.min(maxInFlightBytes, memory.input().shareBytes());
  }

  /** By shard. */
  public Map<Integer, ShardBudget> budgets() {
    return Collections.unmodifiableMap(budgets);
  }

  /** The cost of what is in flight to all shards. */
  public long inFlightBytes() {
    return inFlight.get();
  }

  /** Alarms that together block all these shards block all publishers. */
  public void setShards(Set<Integer> all) {
    synchronized (alarms) {
      shards = all;
      deriveIsOpen();
    }
    runWaiting();
  }

  /** Sets who learns that an alarm of this node begins or ends. It must not block. */
  public void onOwnAlarm(BiConsumer<Alarm, Boolean> listener) {
    onOwnAlarm = listener;
  }

  private void tellIfChanged(int node, Alarm alarm, boolean isOn) {
    if (alarms(node).kinds().contains(alarm) != isOn) {
      onOwnAlarm.accept(alarm, isOn);
    }
  }

  public void setMemoryAlarm(int node, boolean isOn) {
    tellIfChanged(node, Alarm.MEMORY, isOn);
    change(node, before -> before.with(Alarm.MEMORY, isOn));
  }

  /** {@code onlyShards} are the {@link NodeAlarms#shardsWithoutRoom}. */
  public void setDiskAlarm(int node, boolean isOn, Set<Integer> onlyShards) {
    tellIfChanged(node, Alarm.DISK, isOn);
    change(node, before -> new NodeAlarms(before.with(Alarm.DISK, isOn).kinds(), onlyShards));
  }

  /** Replaces all alarms of a node. */
  public void setAlarms(int node, NodeAlarms all) {
    change(node, before -> all);
  }

  private void change(int node, UnaryOperator<NodeAlarms> change) {
    Map<Integer, CompletableFuture<Void>> ended;
    synchronized (alarms) {
      NodeAlarms now = change.apply(alarms(node));
      if (now.equals(alarms(node))) {
        return;
      }
      alarms.compute(node, (id, before) -> now.kinds().isEmpty() ? null : now);
      ended = new HashMap<>(awaitedRoom);
      Map<Integer, CompletableFuture<Void>> awaited = new HashMap<>();
      for (NodeAlarms ofNode : alarms.values()) {
        for (int shard : ofNode.shardsWithoutRoom()) {
          awaited.computeIfAbsent(
              shard,
              key -> Objects.requireNonNullElseGet(ended.remove(key), CompletableFuture::new));
        }
      }
      awaitedRoom = awaited;
      deriveIsOpen();
    }
    ended.values().forEach(room -> room.complete(null));
    runWaiting();
  }

  private void deriveIsOpen() {
    hasNoShardRoom = !shards.isEmpty() && awaitedRoom.keySet().containsAll(shards);
    isOpen = alarms.keySet().stream().noneMatch(this::blocksAllPublishers);
  }

  /** Whether the alarms of a node do, alone or with those of others. */
  public boolean blocksAllPublishers(int node) {
    NodeAlarms ofNode = alarms(node);
    return ofNode.blocksAllPublishers() || (hasNoShardRoom && !ofNode.kinds().isEmpty());
  }

  public NodeAlarms alarms(int node) {
    return alarms.getOrDefault(node, NodeAlarms.NONE);
  }

  /**
   * Null unless an alarm that is limited to some shards blocks the publishers to one of the queues.
   * Else it completes when no such alarm names that shard any more. Its dependents must not block.
   */
  public @Nullable CompletableFuture<Void> awaitedRoom(List<QueueRef> queues) {
    Map<Integer, CompletableFuture<Void>> awaited = awaitedRoom;
    for (int i = 0; !awaited.isEmpty() && i < queues.size(); i++) {
      CompletableFuture<Void> room = awaited.get(queues.get(i).shard());
      if (room != null) {
        return room;
      }
    }
    return null;
  }

  /** Why publishers are blocked; clients receive it with {@code connection.blocked}. */
  public String reason() {
    return alarms.entrySet().stream()
        .filter(node -> isOpen || blocksAllPublishers(node.getKey()))
        .sorted(Map.Entry.comparingByKey())
        .map(node -> "node " + node.getKey() + " is low on " + join(node.getValue().kinds()))
        .findFirst()
        .orElse("publishing paused: in-flight limit reached");
  }

  private static String join(Set<Alarm> alarms) {
    return String.join(" and ", Alarm.labels(alarms));
  }

  public boolean isOpen() {
    return isOpen;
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
