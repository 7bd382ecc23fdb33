package io.quorate.raftqueue.cluster.replica;

import io.quorate.raftqueue.api.catalog.BoundedRouting;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Rations the steps for routing the dead letters of a queue after one has needed too many, because
 * hundreds of them are tried again each second. They get the full steps in turn. Thread-safe.
 */
final class CostlyLetters {
  private static final long FEW_STEPS = 100_000;

  /** After this time, later letters have their turn. */
  private static final long PAUSE_MS = 900;

  /** After this time without a further failure, the turns begin again. */
  private static final long ROUND_MS = 10_000;

  private record Failure(long number, long atMs) {}

  private final Map<Long, Failure> latestByQueue = new ConcurrentHashMap<>();

  long stepsFor(long queueId, long number, long nowMs) {
    latestByQueue
        .values()
        .removeIf(
            failure -> nowMs - failure.atMs() > ROUND_MS || failure.atMs() - nowMs > ROUND_MS);
    Failure latest = latestByQueue.get(queueId);
    return latest == null || (number > latest.number() && nowMs - latest.atMs() > PAUSE_MS)
        ? BoundedRouting.MAX_STEPS
        : FEW_STEPS;
  }

  void onTooCostly(long queueId, long number, long nowMs) {
    latestByQueue.put(queueId, new Failure(number, nowMs));
  }
}
