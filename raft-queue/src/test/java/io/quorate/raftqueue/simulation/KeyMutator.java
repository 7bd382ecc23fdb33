package io.quorate.raftqueue.simulation;

import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.KeyRule;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Placement;
import io.quorate.raftqueue.api.catalog.QueueSettings;

/** Gives publishes the defects that lie just outside the excuses of {@link FeatureChecker}. */
final class KeyMutator {

  private static final long ERROR_MS = 2 * Simulation.CLOCK_ERROR_MS;

  private KeyMutator() {}

  static void change(Simulation sim, Mutation mutation, Operation.Builder operation) {
    if (!operation.hasEnqueue()) {
      return;
    }
    Enqueue.Builder enqueue = operation.getEnqueueBuilder();
    if (mutation == Mutation.DELAY_KEYS_COLLIDE && enqueue.getKeys().getDelayKey() == 2) {
      enqueue.getKeysBuilder().setDelayKey(1);
    }
    for (int i = 0; i < enqueue.getPlacementsCount(); i++) {
      Placement.Builder placement = enqueue.getPlacementsBuilder(i);
      if (placement.hasKey()) {
        change(sim, mutation, enqueue.getQueueIds(i), placement.getKeyBuilder());
      } else if (placement.hasCancellation() && mutation == Mutation.CANCELLATION_SPARES_TOO_MANY) {
        placement.getCancellationBuilder().setAfterMs(sim.timeMs() + 320);
      }
    }
  }

  private static void change(Simulation sim, Mutation mutation, long queue, KeyRule.Builder rule) {
    long size = rule.getSettings().getSize();
    if (mutation == Mutation.WINDOW_TOO_SMALL && size > 1) {
      rule.setWindowSize(size - 1).getSettingsBuilder().setSize(size - 1);
    } else if (sim.oracle()
        .features()
        .twin(queue, rule.getLow())
        .filter(twin -> losesKey(sim, mutation, twin))
        .isPresent()) {
      rule.setIsDeadLetter(true); // such a message takes the key over
    }
  }

  private static boolean losesKey(Simulation sim, Mutation mutation, TrackedMessage twin) {
    long now = sim.timeMs();
    QueueSettings rules = sim.queueSettings(twin.queue);
    if (mutation == Mutation.ANY_POLICY_ENDS_KEYS) {
      return sim.policies().replacedSince(twin.queue, twin.storedToMs + ERROR_MS).contains(rules);
    }
    if (rules.cacheSize() != 0 || rules.cacheTtl() != 0) {
      return mutation == Mutation.WINDOW_TOO_SHORT
          && isSoon(twin.storedToMs + rules.cacheTtl(), now)
          && rules.cacheTtl() != 0;
    }
    return switch (mutation) {
      case KEY_ENDS_BEFORE_EXPIRY -> isSoon(twin.expiresAtMs, now);
      case KEY_EXPIRES_AT_CONSUMER ->
          twin.expiresAtMs != 0
              && twin.expiresAtMs < now
              && twin.unacked.stream().anyMatch(delivery -> sim.oracle().isHeld(twin, delivery));
      case KEY_ENDS_WITH_FAILED_HOLD -> twin.heldUntilMs >= 0 && twin.heldUntilMs < now;
      case KEY_PASSES_TO_ANY_MESSAGE ->
          twin.heldUntilMs < now && !sim.oracle().features().keysStoredDuringHold(twin).isEmpty();
      default -> false;
    };
  }

  /** Whether a time lies a little further ahead than the clocks of leaders can differ. */
  private static boolean isSoon(long atMs, long now) {
    return atMs > now + ERROR_MS && atMs <= now + 2 * ERROR_MS;
  }
}
