package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Generates scripts in which the deliveries of a message end in all ways, while the rule of the
 * virtual host and the leader change. Three counters say what each delivery has to show.
 */
class AttemptsTest {
  private static final int SEEDS = 500;
  private static final int DELIVERIES = 12;

  /** How a delivery to the consumer # at node n2 ends. */
  private enum End {
    NACK("cancel #;requeue # job", 1, 0, 0),
    REJECT("cancel #;give-back # job failed", 1, 1, 1),
    TIMEOUT("pass 10;timer 500", 1, 0, 1),
    REFUSED_TRANSACTION("cancel #;hold # job id=@;end-hold n2 id=@", 1, 1, 1),
    OVERDUE_TRANSACTION("cancel #;hold # job id=@;end-hold n2 overdue id=@", 0, 0, 1),
    UNSENT("cancel #;give-back # job uncounted", 0, 0, 0),
    UNSENT_AT_STOP("cancel #;give-back # job uncounted by-node", 0, 0, 0),
    STOP("cancel #;give-back # job uncounted interrupted by-node", 0, 0, 1),
    STOP_OF_RELEASE_040("cancel #;give-back # job failed by-node", 0, 0, 1),
    LOST_NODE("restart n2;connect n2", 0, 0, 1);

    final String steps;
    final int requeues;
    final int failures;

    /** What AMQP 1.0 shows as its {@code delivery-count}. */
    final int unanswered;

    End(String steps, int requeues, int failures, int unanswered) {
      this.steps = steps;
      this.requeues = requeues;
      this.failures = failures;
      this.unanswered = unanswered;
    }
  }

  @Test
  void eachDeliveryHasTheCountsOfThePresentRuleUntilTheyExceedTheLimit() {
    int dropped = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      int limit = random.nextInt(6);
      List<String> steps = new ArrayList<>(List.of("nodes n1 n2", "show-counts", "publish n1 job"));
      List<String> expected = new ArrayList<>();
      int requeues = 0;
      int failures = 0;
      int unanswered = 0;
      boolean isGone = false;
      for (int i = 1; i <= DELIVERIES; i++) {
        boolean countsAll = random.nextInt(4) == 0;
        steps.add(
            "retry-counts %s delivery-limit %d".formatted(countsAll ? "all" : "failures", limit));
        if (random.nextInt(4) == 0) {
          steps.add("lead;connect n1 n2");
        }
        steps.add("consume n2 c%d credit=1 timeout=5000".formatted(i));
        isGone = isGone || (countsAll ? requeues : failures) > limit;
        if (isGone) {
          break;
        }
        expected.add(
            "%d requeues, %d counted, %d unanswered"
                .formatted(requeues, countsAll ? requeues : failures, unanswered));
        End end = End.values()[random.nextInt(End.values().length)];
        steps.add(end.steps.replace("#", "c" + i).replace("@", Integer.toString(i)));
        requeues += end.requeues;
        failures += end.failures;
        unanswered += end.unanswered;
        isGone = (countsAll ? requeues : failures) > limit;
      }
      steps.add("show-ledger");

      String events = run(steps);
      assertThat(
              events
                  .lines()
                  .filter(line -> line.contains(" receives "))
                  .map(line -> line.substring(line.indexOf(": ") + 2)))
          .as("seed %d:%n%s", seed, events)
          .isEqualTo(expected);
      assertThat(events)
          .as("seed %d", seed)
          .contains(isGone ? "{published=1, delivery_limit=1}" : "{published=1}");
      dropped += isGone ? 1 : 0;
    }
    assertThat(dropped).isBetween(SEEDS / 10, SEEDS * 9 / 10);
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 5})
  void theEndOfANodeBeginsNoPause(int level) {
    for (End end : List.of(End.STOP, End.STOP_OF_RELEASE_040, End.LOST_NODE)) {
      String events =
          run(
              List.of(
                  "nodes n1 n2;level " + level + ";show-counts",
                  "policy delivery-limit 1 delayed-retry-type all delayed-retry-min 60000",
                  "publish n1 job;consume n2 c credit=1",
                  end.steps.replace("#", "c"),
                  "consume n1 next"));

      assertThat(events)
          .contains("next receives job, redelivered: 0 requeues, 0 counted, 1 unanswered");
    }
  }

  /** MQTT sends a message again whose delivery has begun, even if it has expired (MQTT-3.3.2-5). */
  @ParameterizedTest
  @ValueSource(ints = {4, 5})
  void anMqttSessionKeepsWhatItsClientHadAtTheEndOfItsNode(int level) {
    for (End end : List.of(End.STOP, End.LOST_NODE)) {
      String events =
          run(
              List.of(
                  "nodes n1 n2;level " + level + ";show-counts",
                  "declared-as mqtt-subscription- x-delivery-limit 0",
                  "time 1000;consume n2 c credit=1;publish n1 job ttl=100;time 2000",
                  end.steps.replace("#", "c"),
                  "consume n1 next"));

      assertThat(events).contains("next receives job, redelivered: 0 requeues");
    }
  }

  private static String run(List<String> steps) {
    return ShardScript.run(String.join(";", steps).replace(';', '\n'));
  }
}
