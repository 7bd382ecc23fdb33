package io.quorate.raftqueue.simulation;

import io.quorate.log.v1.Batch;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.queue.Removal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Sets, changes and deletes the policies of queues. It checks that each message which the broker
 * removes has a rule for that, which was in force when the leader decided.
 */
final class SimPolicies {
  private static final long ERROR_MS = 2 * Simulation.CLOCK_ERROR_MS;
  private static final int HOUR_MS = 3_600_000;

  private static final List<Map<String, Object>> LIMITS =
      List.of(
          Map.of(),
          Map.of("message-ttl", 40),
          Map.of("message-ttl", 400),
          Map.of("max-length", 2),
          Map.of("max-length", 12),
          Map.of("delivery-limit", 0),
          Map.of("delivery-limit", 2, "message-ttl", 150),
          Map.of("delayed-retry-type", "all", "delayed-retry-min", 30),
          Map.of("delayed-retry-type", "all", "delayed-retry-min", HOUR_MS));

  private static final List<Map<String, Object>> KEYS =
      List.of(
          Map.of(),
          Map.of("message-deduplication", true),
          Map.of("message-deduplication", true, "cache-size", 8),
          Map.of("message-deduplication", true, "cache-size", 2),
          Map.of("message-deduplication", true, "cache-ttl", 50),
          Map.of("message-deduplication", true, "cache-ttl", 900));

  private record Change(long queue, QueueSettings settings, long atMs) {}

  private final Simulation sim;
  private final boolean isOn;
  private final List<Change> changes = new ArrayList<>();

  /** The times to live that publishers have asked for, by payload. */
  private final Map<String, Long> ownTtls = new HashMap<>();

  /** The operations of the entry that is being applied were decided between these times. */
  private long decidedFromMs;

  private long decidedToMs;
  private boolean isStopped;
  private int removals;

  SimPolicies(Simulation sim, boolean isOn) {
    this.sim = sim;
    this.isOn = isOn;
  }

  boolean isOn() {
    return isOn;
  }

  int changes() {
    return changes.size();
  }

  /** How many removals it has checked. */
  int removals() {
    return removals;
  }

  // ---- the operator

  void start() {
    if (isOn && !isStopped) {
      List<Long> queues = sim.queues();
      List<Map<String, Object>> choices = sim.features().keys() ? KEYS : LIMITS;
      if (!queues.isEmpty()) {
        set(
            queues.get(sim.time().between(0, queues.size())),
            choices.get(sim.time().between(0, choices.size())));
      }
      sim.time().after(sim.time().between(1_000, 150_000), this::start);
    }
  }

  /** The queues can be drained only if their long retries end with their policies. */
  void stop() {
    isStopped = true;
    sim.queues().stream()
        .filter(queue -> settings(queue, changes()).retryPauses().minMs() == HOUR_MS)
        .forEach(queue -> set(queue, Map.of()));
  }

  private void set(long queue, Map<String, Object> policy) {
    if (sim.mayHaveRules(queue)) {
      sim.log("q" + queue, "queue %d gets the policy %s", queue, new TreeMap<>(policy));
      changes.add(new Change(queue, QueueSettings.of(Map.of(), policy, Map.of()), sim.timeMs()));
      sim.catalog().add(Simulation.POLICY_CHANGE);
    }
  }

  /** The settings of a queue in a catalog that has so many of the changes. */
  QueueSettings settings(long queue, int known) {
    for (int i = known - 1; i >= 0; i--) {
      if (changes.get(i).queue() == queue) {
        return changes.get(i).settings();
      }
    }
    return QueueSettings.NONE;
  }

  /** The settings of a queue that a change has replaced since a time. */
  List<QueueSettings> replacedSince(long queue, long sinceMs) {
    return IntStream.range(0, changes.size())
        .filter(i -> changes.get(i).queue() == queue && changes.get(i).atMs() >= sinceMs)
        .mapToObj(i -> settings(queue, i))
        .toList();
  }

  // ---- the checks

  void onPublished(String payload, long ttlMs) {
    ownTtls.put(payload, ttlMs);
  }

  /** A leader fills one entry after the other. Its first one has no time, and no operations. */
  void onCommitted(Batch entry) {
    decidedFromMs = decidedToMs;
    decidedToMs = entry.getTimeMs() == 0 ? sim.timeMs() : entry.getTimeMs();
  }

  private boolean wasInForce(long queue, Predicate<QueueSettings> rule) {
    return wasInForce(queue, decidedFromMs, decidedToMs, rule);
  }

  private boolean wasInForce(long queue, long fromMs, long toMs, Predicate<QueueSettings> rule) {
    int first = (int) changes.stream().filter(one -> one.atMs() < fromMs - ERROR_MS).count();
    int last = (int) changes.stream().filter(one -> one.atMs() <= toMs + ERROR_MS).count();
    return IntStream.rangeClosed(first, last).anyMatch(known -> rule.test(settings(queue, known)));
  }

  void onEnqueued(TrackedMessage message) {
    message.storedFromMs = decidedFromMs;
    message.storedToMs = decidedToMs;
  }

  /**
   * @param left how many messages the queue has after the drop
   */
  void checkDropped(TrackedMessage message, Removal reason, long left) {
    removals++;
    long ageMs = decidedToMs + ERROR_MS - message.storedFromMs;
    long ownTtl = ownTtls.getOrDefault(message.payload, QueueSettings.UNLIMITED);
    Predicate<QueueSettings> allows =
        rules ->
            switch (reason) {
              case EXPIRED -> ageMs >= Math.min(ownTtl, rules.messageTtl());
              case OVER_LENGTH -> left >= rules.maxLength();
              case DELIVERY_LIMIT -> message.countAfter(message.requeues) > rules.deliveryLimit();
              default -> false;
            };
    sim.check(
        wasInForce(message.queue, allows),
        message.tag(),
        "dropped by a rule that was not in force: %s",
        reason);
  }

  /**
   * Whether no limit that the leader can have known when a message came explains its drop. A
   * publish waits for a current catalog only if its queue has a time to live.
   */
  boolean isByLaterRule(TrackedMessage message, Removal reason) {
    long ageMs = decidedToMs + ERROR_MS - message.storedFromMs;
    long queue = message.queue;
    if (!isOn || ageMs >= ownTtls.getOrDefault(message.payload, QueueSettings.UNLIMITED)) {
      return false;
    }
    return switch (reason) {
      case EXPIRED ->
          !wasInForce(
              queue,
              message.storedFromMs,
              message.storedToMs,
              rules -> ageMs >= rules.messageTtl());
      case OVER_LENGTH ->
          !wasInForce(
              queue,
              0,
              message.storedToMs,
              former ->
                  wasInForce(
                      queue,
                      rules -> former.maxLength() <= rules.maxLength() && rules.limitsLength()));
      default -> false;
    };
  }

  /**
   * @param twins the messages with the same key that the queue has stored
   */
  void checkDuplicate(long queue, String payload, List<TrackedMessage> twins) {
    removals++;
    sim.check(
        wasInForce(queue, rules -> twins.stream().anyMatch(twin -> mayCount(twin, rules))),
        "q" + queue,
        "%s is a duplicate by a rule that was not in force",
        payload);
  }

  private boolean mayCount(TrackedMessage twin, QueueSettings rules) {
    return rules.deduplicationHeader() != null
        && (rules.cacheTtl() == 0
            ? rules.cacheSize() != 0 || !twin.removed
            : twin.storedToMs + rules.cacheTtl() + ERROR_MS >= decidedFromMs);
  }

  /** A retry comes no sooner than a rule in force allows. */
  void checkShortened(TrackedMessage message, long delayMs) {
    sim.check(
        isOn && wasInForce(message.queue, rules -> delayMs >= rules.retryPauses().minMs()),
        message.tag(),
        "its retry is brought forward without a rule");
  }
}
