package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The nodes that have no replica of an entry's shard tell of the entry too. */
@Tag("queues")
@Timeout(180)
class UnaskedRemovalsElsewhereTest {

  @Test
  void eachNodeShowsTheProblemAndItsEnd(@TempDir Path directory) throws Exception {
    try (TestNodes nodes = TestNodes.start(directory, 3, Map.of("replication", "1"));
        Connection connection = nodes.connect(1)) {
      CommandCalls quorate = new CommandCalls(nodes.node(1));
      Channel channel = connection.createChannel();
      channel.queueDeclare("jobs", true, false, false, Map.of("x-dead-letter-exchange", "nowhere"));
      quorate.succeed("message publish jobs job-1");
      channel.basicReject(channel.basicGet("jobs", false).getEnvelope().getDeliveryTag(), false);
      awaitAtEachNode(nodes, true);

      quorate.succeed("trash restore jobs");
      awaitAtEachNode(nodes, false);
    }
  }

  private static void awaitAtEachNode(TestNodes nodes, boolean hasProblem) {
    for (int node = 1; node <= 3; node++) {
      CommandCalls quorate = new CommandCalls(nodes.node(node));
      awaitAsserted(
          () ->
              assertThat(quorate.succeed("queue show jobs").contains("in the trash"))
                  .isEqualTo(hasProblem));
    }
  }
}
