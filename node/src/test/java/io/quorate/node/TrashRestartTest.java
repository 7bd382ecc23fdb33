package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The trash of a single node through restarts with other settings. */
@Tag("queues")
@Timeout(180)
class TrashRestartTest extends NodeFixture {

  private String quorate(String command) {
    return new CommandCalls(node).succeed(command);
  }

  private void restartWith(String setting, String value) throws Exception {
    node.close();
    settings.put(setting, value);
    start();
  }

  @BeforeEach
  void purge() throws Exception {
    start();
    fill("orders", 1_000, 100);
    quorate("queue purge orders");
  }

  @Test
  void aRestoredClusterHasTheTrashOfItsBackup() throws Exception {
    quorate("queue declare events --type stream");
    quorate("message publish events first");
    quorate("queue delete events");
    quorate("queue declare living --type stream");
    quorate("message publish living trimmed");
    quorate("stream trim living --before next");
    quorate("message publish living kept");
    quorate("cluster backup " + directory.resolve("backup"));
    settings.put("data.dir", directory.resolve("restored").toString());

    restartWith("cluster.restore", directory.resolve("backup").toString());

    assertThat(quorate("trash restore orders")).contains("1,000 of 1,000");
    quorate("trash restore events");
    assertThat(quorate("queue peek events")).contains("first");
    assertThat(quorate("queue peek living")).contains("kept").doesNotContain("trimmed");
    quorate("trash restore living");
    assertThat(quorate("queue peek living")).contains("kept", "trimmed");
  }

  @Test
  void aProblemOutlastsARestartAndEndsWhenItsEntryExpires() throws Exception {
    try (Connection connection = connect()) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("jobs", true, false, false, Map.of("x-dead-letter-exchange", "nowhere"));
      quorate("message publish jobs job-1");
      channel.basicReject(channel.basicGet("jobs", false).getEnvelope().getDeliveryTag(), false);
      awaitAsserted(() -> assertThat(quorate("queue show jobs")).contains("in the trash"));
    }

    restartWith("trash.retention", "2h");
    awaitAsserted(() -> assertThat(quorate("queue show jobs")).contains("in the trash"));

    restartWith("trash.retention", "1s");
    awaitAsserted(() -> assertThat(quorate("trash list")).doesNotContain("jobs"));
    awaitAsserted(() -> assertThat(quorate("queue show jobs")).doesNotContain("in the trash"));
  }

  @Test
  void oneSettingEmptiesItAndTurnsItOff() throws Exception {
    restartWith("trash.retention", "0s");

    awaitAsserted(() -> assertThat(quorate("trash list")).doesNotContain("orders"));
    fill("orders", 1, 1);
    assertThat(quorate("queue delete orders --plan"))
        .contains("for ever, because the trash is off");
    assertThat(quorate("queue delete orders")).contains("cannot be undone");
    assertThat(quorate("trash list")).doesNotContain("orders");
  }

  @Test
  void itYieldsToALowDiskAndSaysSo() throws Exception {
    restartWith("disk.free-limit", "1024GiB");

    awaitAsserted(
        () -> assertThat(quorate("trash list")).contains("yielded: node 1 is low on disk space"));
    assertThat(new CommandCalls(node).fail("trash restore orders")).contains("low on disk space");
    awaitAsserted(
        () ->
            assertThat(get("/metrics").body())
                .containsPattern("quorate_trash_yielded_messages_total\\S* 1000"));
  }
}
