package io.quorate.raftqueue.simulation;

import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Placement;
import io.quorate.message.v1.MessageKeys;
import io.quorate.raftqueue.api.catalog.KeyHeaders;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.memory.VhostBytes;
import io.quorate.raftqueue.queue.Cancellations;
import io.quorate.raftqueue.queue.DeduplicationKeys;
import io.quorate.raftqueue.queue.QueueState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The runs with a delivery rate, deduplication, cancellations and a quota, and their checks. Each
 * excuse of a check has a {@link Mutation} just outside it.
 */
final class FeatureChecker {

  static final int RATE = 150;

  private static final long QUOTA = 6_000;
  private static final int KEYS = 9;
  private static final long SLACK_US = 50_000;

  /** A new leader cancels nothing that is due within this time. */
  private static final long MARGIN_MS = 250 + 2 * Simulation.CLOCK_ERROR_MS;

  private static final List<QueueSettings> RULES =
      List.of(
          Simulation.declared(Map.of("x-max-delivery-rate", RATE)),
          Simulation.declared(Map.of("x-message-deduplication", true)),
          Simulation.declared(Map.of("x-max-priority", 9)), // the workload delays its messages
          Simulation.declared(Map.of("x-message-deduplication", true, "x-cache-size", 5)),
          Simulation.declared(Map.of("x-message-deduplication", true, "x-cache-ttl", 100)));

  private record Published(long key, long atMs) {}

  private final Simulation sim;
  private final Map<String, Published> published = new HashMap<>();

  /** The messages with a key that each queue has stored, in order. */
  private final Map<Long, List<TrackedMessage>> stored = new HashMap<>();

  private final Set<String> duplicates = new HashSet<>();
  private final Map<Long, Long> usedUpToUs = new HashMap<>();

  // What unfinished cancellations have left: all with their key, and those that are surely not due.
  private final Set<TrackedMessage> mayFollow = new HashSet<>();
  private final Set<TrackedMessage> mustFollow = new HashSet<>();

  private long cancelledKey;
  private int cancelled;

  FeatureChecker(Simulation sim) {
    this.sim = sim;
  }

  static QueueSettings settings(long number) {
    return RULES.get((int) (number % RULES.size()));
  }

  /** What a node knows of quotas. */
  static VhostBytes vhostBytes(Simulation sim) {
    VhostBytes bytes = new VhostBytes();
    if (sim.hasQuota() && !sim.isMutated(Mutation.QUOTA_IGNORED)) {
      bytes.setQuotas(List.of(new VhostDefinition("/", Map.of(VhostDefinition.MAX_BYTES, QUOTA))));
    }
    return bytes;
  }

  int cancelled() {
    return cancelled;
  }

  // ---- the workload

  /** Gives a message one of a few keys, for deduplication and for its delay. */
  void addKeys(Enqueue.Builder enqueue) {
    long key = sim.time().between(1, KEYS + 1);
    published.put(SimMessages.name(enqueue.getMessage()), new Published(key, sim.timeMs()));
    MessageKeys.Builder keys = enqueue.getKeysBuilder().setDelayKey(key);
    keys.addKeysBuilder().setHeader(KeyHeaders.DEDUPLICATION).setLow(key);
    enqueue.setDelayMs(enqueue.getDelayMs() * 4); // so that some outlast a failover
  }

  Enqueue.Builder cancellation(long queue) {
    return Enqueue.newBuilder()
        .addQueueIds(queue)
        .setMessage(SimMessages.named("cancellation"))
        .setKeys(MessageKeys.newBuilder().setCancelledKey(sim.time().between(1, KEYS + 1)));
  }

  // ---- deduplication

  boolean wasDuplicate(String payload, long queue) {
    return duplicates.contains(queue + "/" + payload);
  }

  /** The latest message whose key counts, unless its time has ended. */
  Optional<TrackedMessage> twin(long queue, long key) {
    return mayCount(queue, key).stream().reduce((earlier, later) -> later);
  }

  void onEnqueued(TrackedMessage message) {
    Published own = published.get(message.payload);
    if (own != null) {
      for (TrackedMessage other : mayCount(message.queue, own.key())) {
        List<QueueSettings> former =
            sim.policies().replacedSince(message.queue, published.get(other.payload).atMs());
        sim.check(
            // a new leader has no settings of a queue that is being deleted
            sim.isDeleted(message.queue)
                || mayEndKey(sim.queueSettings(message.queue), other, own)
                || former.stream().anyMatch(rules -> mayEndKey(rules, other, own)),
            message.tag(),
            "stored although %s has its key",
            other.payload);
      }
      stored.computeIfAbsent(message.queue, queue -> new ArrayList<>()).add(message);
      checkQuota(message.tag());
    }
  }

  private boolean mayEndKey(QueueSettings rules, TrackedMessage twin, Published copy) {
    if (rules.deduplicationHeader() == null) {
      return true;
    }
    if (rules.cacheSize() == 0 && rules.cacheTtl() == 0) {
      return twin.removed || mayBeDoomed(twin) || wasAckHeld(twin, copy) || wasTakenOver(twin);
    }
    List<TrackedMessage> all = stored.getOrDefault(twin.queue, List.of());
    long ageMs = sim.timeMs() + 2 * Simulation.CLOCK_ERROR_MS - published.get(twin.payload).atMs();
    return (rules.cacheTtl() != 0 && ageMs >= rules.cacheTtl())
        || (rules.cacheSize() != 0 && all.size() - all.indexOf(twin) > rules.cacheSize());
  }

  /** A key ends before the drop of its expired message is in the log. */
  private boolean mayBeDoomed(TrackedMessage twin) {
    return twin.expiresAtMs != 0
        && sim.timeMs() + 2 * Simulation.CLOCK_ERROR_MS >= twin.expiresAtMs
        && twin.unacked.stream().noneMatch(delivery -> sim.oracle().isHeld(twin, delivery));
  }

  /** A key does not count while another shard decides its message's ack. */
  private boolean wasAckHeld(TrackedMessage twin, Published copy) {
    return copy.atMs() <= twin.heldUntilMs;
  }

  /** A key has one holder, so it passes to a copy that was stored while the twin's ack was held. */
  private boolean wasTakenOver(TrackedMessage twin) {
    long key = published.get(twin.payload).key();
    boolean isTakenOver = keysStoredDuringHold(twin).contains(key);
    if (isTakenOver) {
      sim.note(Situation.KEY_HAS_PASSED_TO_COPY_OF_HELD_TWIN);
    }
    return isTakenOver;
  }

  /** The keys of the later messages of its queue that were published before its hold ended. */
  List<Long> keysStoredDuringHold(TrackedMessage twin) {
    return stored.getOrDefault(twin.queue, List.of()).stream()
        .dropWhile(other -> !other.equals(twin))
        .skip(1)
        .map(later -> published.get(later.payload))
        .filter(later -> wasAckHeld(twin, later))
        .map(Published::key)
        .toList();
  }

  void onDuplicate(long queue, String payload) {
    long key = published.get(payload).key();
    if (sim.policies().isOn()) {
      sim.policies()
          .checkDuplicate(
              queue,
              payload,
              stored.getOrDefault(queue, List.of()).stream()
                  .filter(other -> published.get(other.payload).key() == key)
                  .toList());
    } else {
      sim.check(
          !mayCount(queue, key).isEmpty(),
          "q" + queue,
          "%s is dropped as a duplicate of nothing",
          payload);
    }
    duplicates.add(queue + "/" + payload);
  }

  /** The messages whose key counts, unless its time has ended. */
  private List<TrackedMessage> mayCount(long queue, long key) {
    QueueSettings rules = sim.queueSettings(queue);
    List<TrackedMessage> all = stored.getOrDefault(queue, List.of());
    boolean isWindow = rules.cacheSize() != 0 || rules.cacheTtl() != 0;
    return all.stream()
        .skip(rules.cacheSize() == 0 ? 0 : Math.max(0, all.size() - rules.cacheSize()))
        .filter(other -> rules.deduplicationHeader() != null && (isWindow || !other.removed))
        .filter(other -> published.get(other.payload).key() == key)
        .toList();
  }

  // ---- cancellations

  /** Before each operation is applied. */
  void setOperation(Enqueue enqueue) {
    cancelledKey = enqueue.getKeys().getCancelledKey();
  }

  /** An operation that does in an entry of its own what it does after so many were cancelled. */
  static Operation lowerLimit(Operation operation, int cancelledInEntry) {
    if (cancelledInEntry == 0) {
      return operation;
    }
    Operation.Builder lowered = operation.toBuilder();
    if (operation.hasContinueCancellations()) {
      int limit = operation.getContinueCancellations().getLimit();
      lowered.getContinueCancellationsBuilder().setLimit(limit - cancelledInEntry);
    } else if (operation.getEnqueue().getKeys().getCancelledKey() != 0) {
      for (Placement.Builder placement : lowered.getEnqueueBuilder().getPlacementsBuilderList()) {
        if (placement.hasCancellation()) {
          int limit = placement.getCancellation().getLimit();
          placement.getCancellationBuilder().setLimit(limit - cancelledInEntry);
        }
      }
    }
    return lowered.build();
  }

  void onCancelling(TrackedMessage message) {
    sim.log(message.tag(), "cancelled");
    sim.check(
        (published.get(message.payload).key() == cancelledKey || mayFollow.contains(message))
            && message.readyAtMs != 0,
        message.tag(),
        "cancelled without a request");
    sim.check(message.timesSent == 0, message.tag(), "cancelled and delivered");
    message.removed = true;
    message.exit = BalanceChecker.Exit.CANCELLED;
    cancelled++;
  }

  void onCancellationApplied(QueueState queue) {
    Cancellations unfinished = queue.unfinishedCancellations();
    for (TrackedMessage message : stored.getOrDefault(queue.id(), List.of())) {
      if (message.removed || published.get(message.payload).key() != cancelledKey) {
        continue;
      }
      boolean isUnfinished = unfinished != null && unfinished.hasKey(cancelledKey);
      if (isUnfinished) {
        mayFollow.add(message);
      }
      if (message.readyAtMs > sim.timeMs() + MARGIN_MS) {
        sim.check(isUnfinished, message.tag(), "still delayed after its cancellation");
        mustFollow.add(message);
      }
    }
  }

  // ---- deliveries

  /** The rate holds over all leaders together. */
  void onSent(TrackedMessage message, boolean autoAck) {
    sim.check(
        message.exit != BalanceChecker.Exit.CANCELLED && !mustFollow.contains(message),
        message.tag(),
        "cancelled and delivered");
    long intervalUs = sim.queueSettings(message.queue).deliveryIntervalNanos() / 1_000;
    if (intervalUs > 0 && !autoAck) { // those wait for their ack after they have got a token
      long now = sim.time().now();
      long next = usedUpToUs.getOrDefault(message.queue, -intervalUs) + intervalUs;
      sim.check(next <= now, message.tag(), "delivered %d µs sooner than its rate", next - now);
      usedUpToUs.put(message.queue, Math.max(next, now - SLACK_US));
    }
  }

  // ---- the quota

  /** Of the first queues: a new leader may not know the virtual host of a later one at once. */
  private void checkQuota(String tag) {
    long bytes = 0;
    for (long id = 1; sim.hasQuota() && id <= Simulation.FIRST_QUEUES; id++) {
      QueueState queue = sim.oracle().state().queue(id);
      bytes += queue == null || sim.isDeleted(id) ? 0 : bytes(queue);
    }
    sim.check(bytes <= QUOTA, tag, "%d bytes are stored, beyond the quota", bytes);
  }

  private static long bytes(QueueState queue) {
    DeduplicationKeys keys = queue.keys();
    return queue.messages().bytes() + (keys == null ? 0 : keys.bytes());
  }

  /** When the queues are drained: only windows without a time are left, and the leader knows it. */
  void checkAtRest() {
    long bytes = 0;
    for (QueueState queue : sim.oracle().state().queues()) {
      DeduplicationKeys keys = queue.keys();
      if (keys != null) {
        long allowed = sim.queueSettings(queue.id()).cacheSize() * DeduplicationKeys.KEY_BYTES;
        sim.check(keys.bytes() <= allowed, "q" + queue.id(), "keys are left over");
      }
      bytes += bytes(queue);
    }
    for (SimProcess process : sim.processes()) {
      for (Map<String, Long> counted : process.vhostBytes().own().values()) {
        long used = counted.getOrDefault("/", 0L);
        sim.check(
            used == (sim.hasQuota() ? bytes : 0),
            "",
            "the leader counts %d bytes of %d",
            used,
            bytes);
      }
    }
  }
}
