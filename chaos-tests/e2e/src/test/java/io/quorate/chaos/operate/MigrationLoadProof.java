package io.quorate.chaos.operate;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Requirements;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The test behind {@code chaos-tests/prove migration-load}. It measures the processor time of a
 * RabbitMQ with many idle queues, in alternating rounds with a migration and without one.
 */
class MigrationLoadProof {
  private static final int QUEUES = Integer.getInteger("quorate.migration.queues", 5_000);
  private static final int ROUNDS = 2;

  /** A round has at least one of each of the migration's lists. */
  private static final Duration ROUND = Duration.ofSeconds(62);

  private static final Duration SETTLING = Duration.ofSeconds(15);
  private static final double MAX_SHARE = 0.05;

  @TempDir Path directory;

  @Test
  void watchingCostsRabbitMqLittle() throws Exception {
    Requirements.check(RabbitMq.obstacle());
    try (RabbitMq rabbitMq = RabbitMq.start(Files.createDirectory(directory.resolve("rabbitmq")));
        Cluster cluster =
            Cluster.start(
                ClusterOptions.named("migration-load").with("bridge.allow", "127.0.0.1"))) {
      ManagedBroker quorate = ManagedBroker.of(cluster);
      declare(ManagedBroker.of(rabbitMq));
      double alone = 0;
      double watched = 0;
      for (int round = 0; round < ROUNDS; round++) {
        alone += measure(rabbitMq, "alone") / ROUNDS;
        quorate.call("PUT", "migration", "{'url':'%s'}".formatted(rabbitMq.api()));
        watched += measure(rabbitMq, "watched") / ROUNDS;
        quorate.call("POST", "migration/abort", "{'now':true}");
      }
      System.out.printf(
          "migration: watching %d queues adds %.1f %% of a core, a ratio of %.2f%n",
          QUEUES, 100 * (watched - alone), watched / alone);
      assertThat(watched - alone).isLessThan(MAX_SHARE);
    }
  }

  private static void declare(ManagedBroker rabbit) throws Exception {
    rabbit.addVhost("many");
    try (Connection connection = rabbit.connect("many")) {
      Channel channel = connection.createChannel();
      for (int i = 0; i < QUEUES; i++) {
        channel.queueDeclare("q" + i, true, false, false, null);
        channel.queueBind("q" + i, "amq.direct", "k" + i);
      }
    }
  }

  /** Returns the share of one core that the broker uses. */
  private static double measure(RabbitMq rabbit, String label) {
    Await.pause(SETTLING);
    Duration before = rabbit.processorTime();
    Await.pause(ROUND);
    double share = (double) rabbit.processorTime().minus(before).toMillis() / ROUND.toMillis();
    System.out.printf("migration: %s, RabbitMQ uses %.1f %% of a core%n", label, 100 * share);
    return share;
  }
}
