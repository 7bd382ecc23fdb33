package io.quorate.chaos.operate;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.chaos.client.Recipe;
import io.quorate.chaos.cluster.AdminApi;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.cluster.Repository;
import io.quorate.testing.S3Server;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An operator follows docs/operations/backups.md, with a real server for its bucket. */
@Tag("procedures")
class BackupsIT {

  private static final int MESSAGES = 2_000;

  @TempDir Path directory;

  /** A body of 10 kB, so that the queue needs several pieces. */
  private static byte[] body(int number) {
    return ByteBuffer.allocate(10_000).putInt(number).array();
  }

  @Test
  void allThreeNodesReturnFromTheBucket() throws Exception {
    Map<String, Recipe> page = Recipe.sections("backups");
    try (S3Server server = new S3Server(directory.resolve("server"), ReservedPort::next);
        LaunchedCluster cluster = new LaunchedCluster("bucket", environmentOf(server))) {
      assertThat(cluster.up(3).exitCode()).isZero();
      publish(cluster, 0, MESSAGES / 2);
      assertThat(follow(page.get("Back up and restore"), cluster, server))
          .contains("Saved the cluster", "is intact");
      assertThat(follow(page.get("Back up to a bucket"), cluster, server)).contains("is intact");
      publish(cluster, MESSAGES / 2, MESSAGES);

      follow(page.get("Rehearse the loss of all nodes"), cluster, server);

      Await.until(
          "a spare node",
          Duration.ofMinutes(3),
          () -> new AdminApi("127.0.0.1:" + cluster.adminPort(1)).status().getNodesToLose() == 1);
      cluster.runSuccessfully("kill", "1");
      try (Connection connection = cluster.awaitConnection(2)) {
        Channel channel = connection.createChannel();
        assertThat(channel.messageCount("numbers")).isEqualTo(MESSAGES);
        for (int number = 0; number < MESSAGES; number++) {
          assertThat(channel.basicGet("numbers", false).getBody()).isEqualTo(body(number));
        }
      }
    }
  }

  @Test
  void aRunFailsWithoutItsServerAndWritesNothingElsewhere() throws Exception {
    Path folder = Files.createDirectory(directory.resolve("job"));
    S3Server stopped = new S3Server(directory.resolve("server"), ReservedPort::next);
    stopped.close();
    try (LaunchedCluster cluster = new LaunchedCluster("no-bucket", environmentOf(stopped))) {
      assertThat(cluster.up(1).exitCode()).isZero();
      Map<String, String> environment = new HashMap<>(cluster.environment());
      environment.put("QUORATE_ADMIN", "127.0.0.1:" + cluster.adminPort(1));

      Command.Result run =
          Command.of(
                  cluster.data().resolve("dist/bin/quorate").toString(),
                  "cluster",
                  "backup",
                  "s3://backups/monday")
              .withDirectory(folder)
              .withEnvironment(environment)
              .withTimeout(Duration.ofMinutes(5))
              .run();

      assertThat(run.exitCode()).isEqualTo(1);
      assertThat(run.err())
          .contains("cannot write the backup to s3://backups/monday", "Connection refused");
      assertThat(folder).isEmptyDirectory();
    }
  }

  private static Map<String, String> environmentOf(S3Server server) {
    Map<String, String> environment = new HashMap<>(server.environment());
    environment.put("QUORATE_HEAP", "256m");
    return environment;
  }

  private static void publish(LaunchedCluster cluster, int from, int to) throws Exception {
    try (Connection connection = cluster.connect(1)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("numbers", true, false, false, Map.of());
      channel.confirmSelect();
      for (int number = from; number < to; number++) {
        channel.basicPublish("", "numbers", null, body(number));
      }
      channel.waitForConfirmsOrDie(60_000);
    }
  }

  /** Runs the commands of a section in a shell, with the test's server and cluster. */
  private String follow(Recipe section, LaunchedCluster cluster, S3Server server) {
    String commands =
        String.join("\n", section.commands())
            .replace("http://127.0.0.1:8333", server.endpoint())
            .replace("YOUR-KEY", S3Server.KEY)
            .replace("YOUR-SECRET", S3Server.SECRET)
            .replace("deploy/local/cluster", Repository.launcher() + " --data " + cluster.data())
            .replace(".quorate/cluster-0", cluster.data().toString());
    Map<String, String> environment = new HashMap<>(cluster.environment());
    environment.put("PATH", cluster.data().resolve("dist/bin") + ":" + System.getenv("PATH"));
    environment.put("QUORATE_ADMIN", cluster.commandLine().endpoints());
    return Command.of("sh", "-ec", commands)
        .withDirectory(directory)
        .withEnvironment(environment)
        .withTimeout(Duration.ofMinutes(5))
        .runSuccessfully()
        .out();
  }
}
