package io.quorate.chaos.operate;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Requirements;
import io.quorate.chaos.everything.RabbitMqSource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real RabbitMQ has a body above the default limit of Quorate, which takes over its limit. */
@Tag("migration")
class MigrationLargeBodyIT {
  private static final Duration LIMIT = Duration.ofSeconds(90);
  private static final String VHOST = "source";
  private static final String QUEUE = "films";

  @TempDir Path directory;

  @Test
  void itCrossesInBothDirections() throws Exception {
    byte[] large = new byte[40 << 20];
    new Random(1).nextBytes(large);
    Requirements.check(RabbitMq.obstacle(RabbitMqSource.LATEST));
    String limit = "max_message_size = " + (64 << 20) + "\n";
    try (RabbitMq source =
            RabbitMq.start(RabbitMqSource.LATEST, directory, "rabbitmq_shovel", limit, null);
        Cluster cluster =
            Cluster.start(
                ClusterOptions.named("large").withNodes(1).with("bridge.allow", "127.0.0.1"))) {
      ManagedBroker rabbit = ManagedBroker.of(source);
      ManagedBroker quorate = ManagedBroker.of(cluster);
      rabbit.addVhost(VHOST);
      try (Connection connection = rabbit.connect(VHOST)) {
        Channel channel = connection.createChannel();
        channel.queueDeclare(QUEUE, true, false, false, null);
        channel.confirmSelect();
        channel.basicPublish("", QUEUE, MessageProperties.PERSISTENT_BASIC, large);
        channel.waitForConfirmsOrDie(LIMIT.toMillis());
      }
      String request =
          "{'url':'%s','amqp_url':'amqp://127.0.0.1:%d'".formatted(source.api(), source.amqpPort);
      assertThat(quorate.call("PUT", "migration", request + ",'plan':true}").toString())
          .contains("sets the limit max-message-bytes to " + (64 << 20))
          .doesNotContain("assumed");
      quorate.call("PUT", "migration", request + "}");

      assertThat(Arrays.equals(receiveWithoutAck(quorate, quorate), large)).isTrue();
      assertThat(Arrays.equals(receiveWithoutAck(rabbit, quorate), large)).isTrue();
      try (Connection connection = quorate.connect(VHOST)) {
        Channel channel = connection.createChannel();
        channel.confirmSelect();
        channel.basicPublish("", QUEUE, MessageProperties.PERSISTENT_BASIC, large);
        assertThat(channel.waitForConfirms(LIMIT.toMillis())).isTrue();
      }
      ClusterExtension.assertClean(cluster, "MigrationLargeBodyIT");
    }
  }

  /** The message stays in its queue, and follows the next consumer. */
  private static byte[] receiveWithoutAck(ManagedBroker broker, ManagedBroker quorate)
      throws Exception {
    try (Connection connection = broker.connect(VHOST)) {
      AtomicReference<byte[]> got = new AtomicReference<>();
      connection
          .createChannel()
          .basicConsume(QUEUE, false, (tag, one) -> got.set(one.getBody()), tag -> {});
      Await.until(
          "the message has come",
          LIMIT,
          () -> got.get() != null,
          () -> quorate.send("GET", "migration", "").body());
      return got.get();
    }
  }
}
