package io.quorate.chaos.operate;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import io.quorate.chaos.cluster.AdminApi;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.cluster.Repository;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;

/**
 * Three nodes of this build start on what three real nodes of an earlier release have written.
 * {@code StoreMigrationTest} does that for the build before 0.1.0, which had no backups. Each
 * subclass is a part of CI, and needs at most two releases.
 */
abstract class EarlierReleases {

  static final List<String> QUEUES = List.of("first", "second", "third");
  private static final int BATCH = 200;
  static final Duration LIMIT = Duration.ofMinutes(3);

  /** The nodes share this machine, and an operator holds the level. */
  final LaunchedCluster cluster =
      new LaunchedCluster(
          "earlier", Map.of("QUORATE_HEAP", "384m", "QUORATE_CLUSTER_UPGRADE_AFTER", "0s"));

  final Path build = Repository.distribution();

  /** Each queue has the numbers below this one. */
  int published;

  @AfterEach
  void stop() {
    cluster.close();
  }

  void assertDataAndBackupOpenWhole(String version, Path directory) throws Exception {
    String backup = directory.resolve("backup").toString();
    found(version);
    quorate("cluster", "backup", backup);
    publish(2);
    cluster.runSuccessfully("kill", "1", "2", "3");

    launch(build, "start", "1", "2", "3");

    assertMessages(3, published);
    assertThat(storedLevel(3)).startsWith("4 ");

    cluster.runSuccessfully("wipe");
    launch(build, "up", "--restore", backup);
    cluster.runSuccessfully("add");
    cluster.runSuccessfully("add");
    Await.until(
        "a spare node",
        LIMIT,
        () -> new AdminApi("127.0.0.1:" + cluster.adminPort(1)).status().getNodesToLose() == 1);
    cluster.runSuccessfully("kill", "1");
    assertMessages(4, BATCH); // The numbers 2 and 3 of the old cluster stay used.
  }

  void found(String version) throws Exception {
    launch(LaunchedCluster.release(version), "up", "--nodes", "3");
    // A queue begins in a shard of the node that declares it.
    for (int node = 1; node <= QUEUES.size(); node++) {
      try (Connection connection = cluster.awaitConnection(node)) {
        Channel channel = connection.createChannel();
        channel.queueDeclare(QUEUES.get(node - 1), true, false, false, Map.of());
        channel.queueBind(QUEUES.get(node - 1), "amq.fanout", "");
      }
    }
    publish(1);
  }

  void launch(Path release, String... command) {
    cluster.chooseCache(release);
    cluster.runSuccessfully(with(command, "--dist", release.toString()));
  }

  private static String[] with(String[] command, String option, String value) {
    return Stream.concat(Stream.of(command), Stream.of(option, value)).toArray(String[]::new);
  }

  Command.Result askNode(int node, String... command) {
    return new CommandLine(cluster.data().resolve("dist"), "127.0.0.1:" + cluster.adminPort(node))
        .run(with(command, "--timeout", "60s"));
  }

  void quorate(String... command) {
    Command.Result result = askNode(1, command);
    assertThat(result.exitCode()).as(result.output()).isZero();
  }

  String storedLevel(int node) throws IOException {
    return Files.readString(cluster.data().resolve("node-" + node + "/data/cluster/level"));
  }

  void publish(int node) throws Exception {
    try (Connection connection = cluster.awaitConnection(node)) {
      Channel channel = connection.createChannel();
      channel.confirmSelect();
      for (int i = 0; i < BATCH; i++) {
        channel.basicPublish(
            "amq.fanout",
            "",
            MessageProperties.PERSISTENT_BASIC,
            ByteBuffer.allocate(4).putInt(published++).array());
      }
      channel.waitForConfirmsOrDie(LIMIT.toMillis());
    }
  }

  /** Nothing is acked, so a new leader may deliver a message again. */
  void assertMessages(int node, int count) throws Exception {
    try (Connection connection = cluster.awaitConnection(node)) {
      Channel channel = connection.createChannel();
      for (String queue : QUEUES) {
        Set<Integer> numbers = new LinkedHashSet<>();
        GetResponse message = channel.basicGet(queue, false);
        while (message != null) {
          numbers.add(ByteBuffer.wrap(message.getBody()).getInt());
          message = channel.basicGet(queue, false);
        }
        assertThat(numbers)
            .as(queue)
            .containsExactlyElementsOf(IntStream.range(0, count).boxed().toList());
      }
    }
  }
}
