package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Generates scripts in which a rule of the queue meets a message that waits for its retry. */
class AwaitedRetriesTest {
  private static final int SEEDS = 200;
  private static final String POLICY =
      "policy message-deduplication true dead-letter-exchange dead"
          + " delayed-retry-type all delayed-retry-min 60000";
  private static final String FAILOVER = "lead;connect n1;handover-timeout;slow-handover-timeout";
  private static final List<String> NOISE =
      List.of(FAILOVER, "stats n1", "lag-catalog;refresh-catalog", "pause n1;resume n1");
  private static final String REQUEUE = "get n1 g1;requeue g1 one";
  private static final String TTL_ENDS = "time 2000;timer 1000";
  private static final String COPY = "publish n1 copy unique=7";
  private static final String RETRY_IS_DUE = "time 70000;" + FAILOVER + ";consume n1 c1;stats n1";

  /** The ways in which the message has expired at 2000 ms. */
  private static final List<List<String>> EXPIRIES =
      List.of(
          List.of(POLICY + " message-ttl 1000", "publish n1 one unique=7", REQUEUE, TTL_ENDS),
          List.of(POLICY, "publish n1 one unique=7 ttl=1000", REQUEUE, TTL_ENDS),
          List.of(
              POLICY, "publish n1 one unique=7 ttl=1000;get n1 g1;" + TTL_ENDS + ";requeue g1 one"),
          List.of(
              POLICY + " message-ttl 900000",
              "publish n1 one unique=7",
              REQUEUE,
              "time 2000",
              POLICY + " message-ttl 1000"));

  @Test
  void aMessageExpiresBeforeItsRetry() {
    for (int seed = 0; seed < SEEDS; seed++) {
      List<String> expiry = EXPIRIES.get(seed % EXPIRIES.size());

      assertThat(run(seed, expiry)).as("seed %d", seed).contains("dead letter one");
      assertThat(run(seed, expiry, COPY, "get n1 g2 auto-ack", RETRY_IS_DUE))
          .as("seed %d", seed)
          .contains("get g2: copy", "stats: 0 ready, 0 unacked, 1 consumers")
          .doesNotContain("c1 receives one");
    }
  }

  @Test
  void aMessageBeyondTheDeliveryLimitIsNoTwin() {
    List<String> steps =
        List.of(POLICY, "publish n1 one unique=7", REQUEUE, POLICY + " delivery-limit 0");
    for (int seed = 0; seed < SEEDS; seed++) {
      assertThat(run(seed, steps, COPY, RETRY_IS_DUE))
          .as("seed %d", seed)
          .contains("c1 receives copy", "dead letter one");
    }
  }

  @Test
  void aMessageWithTimeLeftKeepsItsRetryAndItsKey() {
    List<String> steps =
        List.of(
            POLICY + " message-ttl 1000",
            "publish n1 one unique=7",
            REQUEUE,
            POLICY + " message-ttl 900000",
            TTL_ENDS);
    for (int seed = 0; seed < SEEDS; seed++) {
      assertThat(run(seed, steps, COPY, RETRY_IS_DUE))
          .as("seed %d", seed)
          .contains("c1 receives one")
          .doesNotContain("c1 receives copy", "dead letter");
    }
  }

  private static String run(int seed, List<String> first, String... later) {
    Random random = new Random(seed);
    List<String> steps = new ArrayList<>(first);
    steps.addAll(List.of(later));
    StringBuilder script = new StringBuilder("nodes n1;list-queues;time 1000");
    for (String step : steps) {
      script.append(';').append(step);
      if (random.nextBoolean()) {
        script.append(';').append(NOISE.get(random.nextInt(NOISE.size())));
      }
    }
    return ShardScript.run(script.toString().replace(';', '\n'));
  }
}
