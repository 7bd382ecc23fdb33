package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Generates scripts in which a full queue takes messages back from a consumer. No client publishes
 * or requeues after that, so the limit must drop nothing, whatever else happens.
 */
class ReturnedMessagesTest {
  private static final int SEEDS = 500;
  private static final int BYTES_OF_JOB = 4;
  private static final String FAILOVER = "unlink n2;lead;connect n1";
  private static final String HANDOVER = "handover-timeout;reconnect-grace;slow-handover-timeout";
  private static final String RETRY = "time 2000;timer 70";
  private static final List<String> RETURNS =
      List.of(
          "disconnect n2;reconnect-grace",
          "restart n2;connect n2",
          "pass 6;timer 5000;timer 5001",
          "consume n1 c2 credit=0 exclusive takes-over",
          "hold c1 job0;end-hold n1",
          FAILOVER);

  @Test
  void aLimitDropsNothingForMessagesThatTheBrokerReturns() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      int limit = 1 + random.nextInt(3);
      int unacked = 1 + random.nextInt(3);

      String events = ShardScript.run(script(random, limit, unacked));

      assertThat(events)
          .as("seed %d", seed)
          .contains("stats: %d ready, 0 unacked".formatted(limit + unacked))
          .as("seed %d: a lower limit holds", seed)
          .contains("stats: 0 ready, 0 unacked");
    }
  }

  private static String script(Random random, int limit, int unacked) {
    String policy =
        (random.nextBoolean()
                ? "policy max-length " + limit
                : "policy max-length-bytes " + BYTES_OF_JOB * limit)
            + (random.nextBoolean() ? " delayed-retry-type all delayed-retry-min 70" : "");
    String catchUp = policy + ";refresh-catalog;timer 0";
    List<String> steps = new ArrayList<>(List.of("nodes n1 n2;list-queues", policy, "time 1000"));
    steps.add("consume n2 c1 timeout=5000 credit=" + unacked);
    for (int i = 0; i < limit + unacked; i++) {
      steps.add("publish n1 job" + i);
    }
    steps.add(pick(random, RETURNS));
    for (int left = random.nextInt(6); left > 0; left--) {
      String oldPolicy =
          pick(random, List.of("policy", "policy max-length 0", "policy max-length 9"));
      String oldLeader = catchUp + ";lose-leadership;run;lag-catalog;" + oldPolicy + ";" + FAILOVER;
      steps.add(pick(random, List.of(FAILOVER, HANDOVER, RETRY, oldLeader, catchUp)));
    }
    steps.addAll(List.of(catchUp, HANDOVER, RETRY, FAILOVER, HANDOVER, "stats n1"));
    steps.add("policy max-length 0 max-length-bytes 0;stats n1");
    return String.join(";", steps).replace(';', '\n');
  }

  private static String pick(Random random, List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
