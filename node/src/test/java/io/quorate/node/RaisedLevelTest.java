package io.quorate.node;

import static io.quorate.node.MqttDevice.QOS_1;
import static io.quorate.node.MqttDevice.RETAIN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A data directory of a feature level at which this release serves no clients. */
@Timeout(120)
class RaisedLevelTest {

  @TempDir Path directory;

  @Test
  void theFirstClientFindsTheFeaturesOfTheServedLevel() throws Exception {
    ReleasedDataTest.tar(
        "-xzf", "src/test/resources/logs/refused-by-0.1.0.tar.gz", "-C", directory.toString());
    Map<String, String> settings =
        Map.of("data.dir", directory.resolve("data").toString(), "cluster.upgrade-after", "0s");
    try (TestNodes nodes = TestNodes.start(directory, 1, settings);
        Connection connection = nodes.connect(1);
        MqttScene scene = new MqttScene(nodes, true)) {
      assertThat(directory.resolve("data/cluster/level")).content().startsWith("4 ");

      Channel channel = connection.createChannel();
      channel.confirmSelect();
      channel.queueDeclare("keyed", true, false, false, Map.of("x-message-deduplication", true));
      BasicProperties keyed =
          new BasicProperties.Builder().headers(Map.of("x-deduplication-header", "k")).build();
      channel.basicPublish("", "keyed", keyed, null);
      channel.basicPublish("", "keyed", keyed, null);
      channel.waitForConfirmsOrDie();
      assertThat(channel.messageCount("keyed")).isEqualTo(1);

      new ApiCalls(nodes.api(1), "guest:guest").succeed("PUT", "queues/%2F/kept-1/pause", "");
      assertThat(channel.basicGet("kept-1", true)).isNull();
      assertThat(channel.messageCount("kept-1")).isEqualTo(2);

      MqttDevice first = scene.connect(1, scene.hello().will(scene.topic, QOS_1 | RETAIN));
      MqttDevice second = scene.connect(1, scene.hello());
      assertThat(first.awaitEnd()).isEqualTo(0x8e);
      assertThat(second.subscribe(0, scene.topic).until("offline")).isEmpty();
      second.sendSubscribe(0, "x".repeat(256));
      assertThat(second.suback()).isZero();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "1 0.1.0, has feature level 1",
    "3 0.4.0, quorate cluster upgrade",
    "99 9.0.0, Start release 9.0.0",
    "damaged, is not checked"
  })
  void theCheckOfTheConfigurationWarnsOfTheLevel(String stored, String warning) throws Exception {
    assertThat(checkConfiguration(stored).lines())
        .anyMatch(line -> line.startsWith("warning: ") && line.contains(warning));
    assertThat(directory.resolve("cluster/level")).hasContent(stored);
  }

  @Test
  void aServedLevelGetsNoWarning() throws Exception {
    assertThat(checkConfiguration("4 0.4.0")).doesNotContain("warning");
  }

  private String checkConfiguration(String storedLevel) throws Exception {
    Files.writeString(
        Files.createDirectory(directory.resolve("cluster")).resolve("level"), storedLevel);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    QuorateNode.configure(
        new String[] {"--check-config", "--data-dir", directory.toString()},
        Map.of(),
        new PrintStream(out, true, UTF_8));
    return out.toString(UTF_8);
  }
}
