package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** A deduplicating queue keeps the same messages whether or not its publisher awaits confirms. */
class PipelinedKeysTest {
  private static final int SEEDS = Integer.getInteger("quorate.pipelined.seeds", 300);
  private static final List<String> STEPS =
      List.of("run", "commit", "commit-one", "commit-one unapplied");

  private enum Kind {
    LAST_VALUE("last-value true"),
    FEW_LAST_VALUES("last-value true x-max-length 2"),
    LENGTH("max-length %d"),
    BYTES("max-length-bytes %d0"),
    PRIORITIES("max-priority 2 x-max-length %d"),
    DELIVERY_LIMIT("delivery-limit 0 x-max-length %d"),
    WINDOW("cache-size 3 x-max-length %d");

    final String arguments;

    Kind(String arguments) {
      this.arguments = "arguments x-message-deduplication true x-" + arguments;
    }
  }

  @Test
  void pipelinedPublishesLeaveTheSameMessages() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      Kind kind = Kind.values()[seed % Kind.values().length];
      // In the other queues, a waiting consumer gets other messages from a burst even without keys.
      int credit = kind == Kind.LENGTH || kind == Kind.BYTES ? random.nextInt(3) : 0;
      String start = start(kind, credit, random);
      // Even without keys, a requeue overtakes a burst at a consumer, and changes which bytes fit.
      boolean requeues = credit == 0 && kind != Kind.BYTES && random.nextBoolean();
      List<String> requests = requests(kind, requeues, random);
      StringBuilder pipelined = new StringBuilder();
      for (String request : requests) {
        pipelined.append(request).append(" &;");
        while (random.nextInt(3) == 0) {
          pipelined.append(STEPS.get(random.nextInt(STEPS.size()))).append(';');
        }
      }

      String events = run(start + pipelined);

      assertThat(deliveries(events))
          .as("seed %d:%n%s", seed, events)
          .isNotEmpty()
          .isEqualTo(deliveries(run(start + String.join(";", requests))));
    }
  }

  @Test
  void aFloodOfCopiesInDoubtHoldsUpItsNodeForFewRounds() {
    StringBuilder script =
        new StringBuilder("nodes n1;arguments x-message-deduplication true x-max-length 1;");
    script.append("publish n1 first unique=2;");
    for (int i = 0; i < 300; i++) {
      script.append("publish n1 m%d unique=%d &;".formatted(i, 1 + i % 2));
    }
    script.append("run;commit-one;".repeat(50)).append("receive n1;# done;settle;get n1 g1");

    String events = ShardScript.run(script.toString().replace(';', '\n'));

    assertThat(events.substring(0, events.indexOf("# done"))).contains("publish m299: accepted");
    assertThat(events).contains("get g1: m299");
  }

  private static String start(Kind kind, int credit, Random random) {
    return "nodes n1;%s;time 1000;publish n1 held@2.1 unique=1 route=0;get n1 g1;"
            .formatted(kind.arguments.formatted(1 + random.nextInt(3)))
        + "consume n1 c1 credit=%d;".formatted(credit);
  }

  private static List<String> requests(Kind kind, boolean requeues, Random random) {
    List<String> requests = new ArrayList<>();
    int routes = 1 + random.nextInt(3);
    int count = 3 + random.nextInt(15);
    for (int i = 0; i < count; i++) {
      String body = "m" + i + "x".repeat(random.nextInt(5)) + (i > 0 ? number(random) : "");
      requests.add(
          "publish n1 %s unique=%d route=%d priority=%d delay=%d"
              .formatted(
                  body,
                  i == 0 ? 2 : random.nextInt(5),
                  random.nextInt(routes),
                  kind == Kind.PRIORITIES ? random.nextInt(3) : 0,
                  i > 0 && random.nextInt(10) == 0 ? 5_000 : 0));
    }
    int ack = random.nextInt(count);
    requests.add(ack, (requeues ? "requeue" : "ack") + " g1 held");
    // Its second ack fails, so the leader undoes its publishes.
    requests.add(
        random.nextInt(ack + 1), "commit-transaction g1 publish=t1 publish=t2 ack=held ack=held");
    // This one fails only when it is applied.
    requests.add(
        random.nextInt(count),
        "commit-transaction g1 publish=t3@1.9,unique=%d,route=%d"
            .formatted(random.nextInt(5), random.nextInt(routes)));
    return requests;
  }

  /** Some messages have a number, which may be taken or of a replaced producer. */
  private static String number(Random random) {
    return random.nextInt(4) > 0
        ? ""
        : "@%d.%d".formatted(1 + random.nextInt(2), 1 + random.nextInt(3));
  }

  private static String run(String script) {
    String drain = ";settle;grant c1 99;time 9000;timer 5001;grant c1 1";
    return ShardScript.run((script + drain).replace(';', '\n'));
  }

  private static List<String> deliveries(String events) {
    return events.lines().filter(line -> line.contains(" receives ")).toList();
  }
}
