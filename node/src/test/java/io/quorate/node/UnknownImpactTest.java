package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("queues")
@Timeout(180)
class UnknownImpactTest {

  @Test
  void aQueueWithoutALeaderLosesAnUnknownNumberAndStopsNoChange(@TempDir Path directory)
      throws Exception {
    try (TestNodes nodes = TestNodes.start(directory, 3, Map.of())) {
      try (Connection connection = nodes.connect(3)) {
        Channel channel = connection.createChannel();
        channel.queueDeclare("local", false, false, false, null);
      }
      nodes.node(3).close();

      String reply =
          new ApiCalls(nodes.api(1), "guest:guest")
              .succeed(
                  "PUT",
                  "quorate/v1/policies/%2F/cap",
                  "{'pattern': 'local', 'definition': {'max-length': 1}}");

      JsonObject impact = JsonParser.parseString(reply).getAsJsonObject();
      assertThat(impact.get("text").getAsString())
          .isEqualTo("remove an unknown number of messages from 1 queue");
      assertThat(impact.getAsJsonArray("removals").get(0).getAsJsonObject().keySet())
          .doesNotContain("messages");
      assertThat(new CommandCalls(nodes.node(2)).succeed("policy list")).contains("max-length=1");
    }
  }
}
