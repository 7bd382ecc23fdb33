package io.quorate.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.frontend.server.TestBroker;
import io.quorate.raftqueue.api.CatalogChange;
import io.quorate.raftqueue.api.QueueRef;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A resumed session takes an empty queue of packet ids for one that was never used. */
@Tag("nodes")
@Timeout(120)
class PacketIdsQueueTest {
  private static final String IDS = "mqtt-packets-device";

  @Test
  void the_queue_is_never_empty_while_a_commit_replaces_its_message() throws Exception {
    try (TestBroker broker = TestBroker.withShards(2);
        Connection amqp = broker.connect()) {
      declare(broker, "session", 0);
      declare(broker, "large", 1);
      QueueRef ids = declare(broker, IDS, 1);
      Channel channel = amqp.createChannel();
      channel.queueBind(IDS, "amq.direct", IDS);
      channel.txSelect();
      channel.basicPublish("amq.direct", IDS, null, new byte[2]);
      channel.basicPublish("", "session", null, new byte[1]);
      channel.basicPublish("", "session", null, new byte[1]);
      channel.txCommit();

      for (String queue : new String[] {IDS, "session", "session"}) {
        channel.basicAck(channel.basicGet(queue, false).getEnvelope().getDeliveryTag(), false);
      }
      for (int i = 0; i < 4; i++) { // they would come between the ack and the next ids
        channel.basicPublish("", "large", null, new byte[1 << 20]);
      }
      channel.basicPublish("amq.direct", IDS, null, new byte[2]);
      FutureTask<?> commit = new FutureTask<>(channel::txCommit);
      new Thread(commit).start();

      while (!commit.isDone()) {
        assertThat(broker.queues().stats(ids).get().messages()).isPositive();
      }
      commit.get();
    }
  }

  private static QueueRef declare(TestBroker broker, String name, int shard) throws Exception {
    broker.changeCatalog(
        new CatalogChange.DeclareQueue(
            "/", name, true, false, false, null, shard, Map.of("x-expires", 600_000)));
    return Objects.requireNonNull(broker.queues().catalog().queue("/", name)).ref();
  }
}
