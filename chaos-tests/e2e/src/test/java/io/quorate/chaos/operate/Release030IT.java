package io.quorate.chaos.operate;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.quorate.chaos.cluster.Await;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("data-0.3.0")
class Release030IT extends EarlierReleases {

  @Test
  void dataAndBackupOpenWhole(@TempDir Path directory) throws Exception {
    assertDataAndBackupOpenWhole("0.3.0", directory);
  }

  /** Node 3 lacks more than the log has, and the first entry of level 4 needs its replicas. */
  @Test
  void aReplicaThatIsBehindGetsASnapshotOfLevel3() throws Exception {
    cluster.environment().put("QUORATE_SNAPSHOT_BYTES", "64KiB");
    found("0.3.0");
    cluster.runSuccessfully("down", "3");
    consumeAllAndFillTheLogs();
    publish(1);
    cluster.runSuccessfully("kill", "1", "2");

    launch(build, "start", "1", "3");
    Await.until(
        "node 1 waits only for node 2",
        LIMIT,
        () ->
            askNode(1, "cluster", "status")
                .output()
                .contains(": node 2 is unreachable or runs a release that is too old. "));
    quorate("node", "remove", "2", "--wait", "2m");
    assertMessages(3, published);
    assertThat(cluster.data().resolve("node-1/node.log"))
        .content()
        .containsPattern("sends snapshot \\([^)]*\\)\\R");
  }

  private void consumeAllAndFillTheLogs() throws Exception {
    int large = 100;
    CountDownLatch left = new CountDownLatch(QUEUES.size() * (published + large));
    try (Connection connection = cluster.awaitConnection(1)) {
      Channel channel = connection.createChannel();
      channel.confirmSelect();
      for (String queue : QUEUES) {
        channel.basicConsume(queue, true, (tag, message) -> left.countDown(), tag -> {});
      }
      for (int i = 0; i < large; i++) {
        channel.basicPublish(
            "amq.fanout", "", MessageProperties.PERSISTENT_BASIC, new byte[256 << 10]);
        channel.waitForConfirmsOrDie(LIMIT.toMillis());
      }
      assertThat(left.await(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }
    published = 0;
  }
}
