package io.quorate.raftqueue.simulation;

import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.queue.leader.context.LeaderContext.Bounds;
import java.util.SplittableRandom;

/**
 * What is switched on in one run. Each choice is drawn by itself, so that the seeds meet
 * combinations that nobody has thought of.
 *
 * @param firstRule selects the settings of each queue; -1 if no queue has any
 * @param history whether acked messages are forwarded too, to the queue for dead letters
 * @param orphans whether some dead letters have no destination until the faults have ended
 * @param noAckOneIn how rare consumers and gets without acks are
 * @param maxBodyBytes of the rare large messages
 * @param fanOut number of queues that get the same messages; 0 for none
 * @param fanOutBytes size of these messages
 * @param pageOutBytes memory from which messages are paged out; 0 for never
 * @param batchDelayUs as on a saturated processor
 * @param recoveries whether the shard goes back, after a lost majority or a restore
 * @param keys whether the queues have the rules of {@link FeatureChecker}
 * @param policies whether the queues get their settings from {@link SimPolicies} instead
 */
record Features(
    int level,
    int firstRule,
    boolean deadLetters,
    boolean history,
    boolean orphans,
    boolean transactions,
    boolean requests,
    int noAckOneIn,
    int maxBodyBytes,
    int fanOut,
    int fanOutBytes,
    long pageOutBytes,
    long linkBytes,
    long batchBytes,
    int entriesInFlight,
    Bounds bounds,
    int ackDelayUs,
    int batchDelayUs,
    boolean faults,
    boolean requestTimeouts,
    boolean damagedPages,
    boolean failingDisks,
    boolean recoveries,
    boolean streams,
    boolean keys,
    boolean policies) {

  static final int MAX_BODY_BYTES = 16 << 20;
  static final int MAX_FAN_OUT = 2_000;

  /** From this seed on, slices are so small that the few messages of a run need several. */
  static final int FIRST_WITH_SLICES = 1_000_000;

  /**
   * From this seed on, many consumers take their queue over. Few earlier seeds have two at once.
   */
  static final int FIRST_WITH_MANY_TAKEOVERS = 2_000_000;

  /** From this seed on, the queues have the rules of {@link TenantChecker}. */
  static final int FIRST_WITH_TENANTS = 3_000_000;

  /** Of all copies of one message, which the checks compare one by one. */
  private static final int MAX_FAN_OUT_BYTES = 48 << 20;

  /** A cluster stays at a lower level during a rolling upgrade, so each served level has seeds. */
  private static int levelOf(long seed) {
    return seed % 7 <= 2 && seed < FIRST_WITH_TENANTS ? Release.LEVEL_4 : Release.THIS.maxLevel();
  }

  static Features draw(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    boolean hasExtras = random.nextInt(10) > 0; // the other runs have only what plain queues do
    boolean hasTenants = seed >= FIRST_WITH_TENANTS;
    boolean deadLetters = random.nextInt(3) == 0;
    int fanOut = random.nextInt(6) == 0 ? anyScale(random, MAX_FAN_OUT) : 0;
    return new Features(
        levelOf(seed), // not drawn, as below
        random.nextBoolean() || hasTenants ? random.nextInt(100) : -1,
        deadLetters,
        hasExtras && deadLetters && seed % 3 == 0, // not drawn, as below
        hasExtras && deadLetters && random.nextBoolean(),
        random.nextInt(4) == 0,
        random.nextInt(3) > 0,
        pick(random, 1, 3, 3, 1_000_000, 1_000_000, 1_000_000),
        random.nextInt(6) == 0 ? anyScale(random, MAX_BODY_BYTES) : 16,
        fanOut,
        fanOut == 0 ? 0 : anyScale(random, Math.min(MAX_BODY_BYTES, MAX_FAN_OUT_BYTES / fanOut)),
        pick(random, 0, 0, 0, 0, 1, 400),
        pick(random, 64 << 10, 64 << 10, 1 << 20, 8 << 20),
        pick(random, 100, 400, 400, 256 << 10),
        pick(random, 1, 2, 2, 8),
        new Bounds(
            random.nextInt(3) == 0 ? random.nextInt(2_000, 5_000) : Bounds.DEFAULT.operationBytes(),
            pick(random, 2, 8, 8, Bounds.DEFAULT.letterSpan()),
            // not drawn, so that the seeds keep their other features
            seed % 4 == 3 ? 1 + (int) (seed / 4 % 8) : Bounds.DEFAULT.burstSteps(),
            seed >= FIRST_WITH_SLICES ? 1 + (int) (seed / 3 % 3) : Bounds.DEFAULT.sliceSteps(),
            seed % 2 == 0 ? 1 + (int) (seed / 2 % 5) * 5 : Bounds.DEFAULT.idleMs(),
            Bounds.DEFAULT.unacked()),
        pick(random, 0, 3_000),
        pick(random, 0, 0, 2_000),
        random.nextInt(12) > 0,
        random.nextBoolean(),
        random.nextBoolean(),
        random.nextInt(4) == 0,
        hasExtras && random.nextInt(4) == 0,
        hasExtras && random.nextInt(3) == 0,
        hasExtras && seed % 6 == 1 && !hasTenants,
        hasExtras && seed % 7 > 4 && !hasTenants);
  }

  /** Only where no other check needs each message to be accepted. */
  boolean hasQuota() {
    return keys && !deadLetters && !transactions && !streams && fanOut == 0;
  }

  int largestBytes() {
    return Math.max(maxBodyBytes, fanOutBytes);
  }

  private static int pick(SplittableRandom random, int... values) {
    return values[random.nextInt(values.length)];
  }

  /** From 1 to the maximum: each order of magnitude is as likely, and so is the maximum itself. */
  private static int anyScale(SplittableRandom random, int max) {
    return (int) Math.min(max, Math.pow(max, random.nextDouble(1.05)));
  }
}
