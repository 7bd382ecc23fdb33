package io.quorate.chaos.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension.OnSharedCluster;
import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.cluster.Repository;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Real Celery workers do all their tasks, also while a node is killed or another worker is busy:
 * {@code src/test/resources/celery}.
 */
@Tag("frameworks")
@OnSharedCluster
class CeleryIT {

  @Test
  void aThousandTasksAreDoneWhileTheWorkersNodeIsKilled(Cluster cluster) throws IOException {
    killTheWorkersNode(cluster, "celery-tasks");
  }

  /** It greets the other workers at once, while its old queue for commands is still bound. */
  @Test
  void aWorkerWithoutGossipOutlivesItsNode(Cluster cluster) throws IOException {
    killTheWorkersNode(cluster, "celery-quiet", "--without-gossip");
  }

  private static void killTheWorkersNode(Cluster cluster, String... queueAndOptions)
      throws IOException {
    PythonClient celery = PythonClient.require("celery");
    String workers = cluster.amqpUri(3) + ";" + cluster.amqpUri(1);
    String callers = cluster.amqpUri(1) + ";" + cluster.amqpUri(2);
    try {
      Command.Result result =
          Disturbed.run(
              file ->
                  celery.program(
                      Stream.concat(
                              Stream.of(file.toString(), workers, callers),
                              Stream.of(queueAndOptions))
                          .toArray(String[]::new)),
              () -> cluster.kill(3));

      assertThat(result.out().trim()).endsWith("ok");
    } finally {
      cluster.heal();
    }
  }

  /** Each worker reads 21 queues, for which Celery sets one global prefetch count. */
  @Test
  void noShortJobWaitsForAWorkerThatIsFullOfLongOnes(Cluster cluster) {
    Path script = Repository.module().resolve("e2e/src/test/resources/celery/tenants.py");
    Command.Result result =
        PythonClient.require("celery")
            .script(script, cluster.amqpUri(1), cluster.amqpUri(2), cluster.amqpUri(3))
            .withTimeout(Duration.ofMinutes(5))
            .run();
    assertThat(result.out().trim())
        .as(result.output())
        .isEqualTo("200 of 200 short jobs have finished");
  }

  /** The example of the manual. Its picture is left in the build directory. */
  @Test
  void smallCustomersOvertakeALargeOneOnlyWithThePolicy(Cluster cluster) {
    Path picture = Repository.module().resolve("e2e/target/tenants.svg");
    Command.Result result =
        PythonClient.require("celery")
            .script(
                Repository.root().resolve("examples/fair_turns.py"),
                cluster.amqpUri(2),
                cluster.apiUri(2),
                picture.toString())
            .withTimeout(Duration.ofMinutes(5))
            .runSuccessfully();
    System.out.print(result.out());

    assertThat(numberIn(result, "Without the policy.* place (\\d+) of 420")).isGreaterThan(390);
    assertThat(numberIn(result, "With the policy.* and (\\d+) other jobs")).isLessThan(20);
    assertThat(picture).content().contains("Without the policy", "With the policy");
  }

  private static int numberIn(Command.Result result, String pattern) {
    Matcher found = Pattern.compile(pattern).matcher(result.out());
    assertThat(found.find()).as(result.output()).isTrue();
    return Integer.parseInt(found.group(1));
  }

  @Test
  void twoWorkersShareTheRateOfTheirQueue(Cluster cluster) {
    Path script = Repository.module().resolve("e2e/src/test/resources/celery/rate.py");
    Command.Result result =
        PythonClient.require("celery")
            .script(script, cluster.amqpUri(1), cluster.amqpUri(2))
            .withTimeout(Duration.ofSeconds(150))
            .run();
    assertThat(result.out().trim()).as(result.output()).endsWith("ok");
  }
}
