package io.quorate.chaos.operate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.quorate.chaos.client.NpmClient;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.cluster.Machine;
import io.quorate.chaos.cluster.Requirements;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The library of Standard Webhooks verifies each request, over TLS and through a failover. */
@Tag("remote-shovels")
class WebhookIT {
  private static final String OLD_SECRET = "whsec_YW4gZWFybGllciBzZWNyZXQgb2YgYSB0ZXN0";
  private static final String SECRET = "whsec_dGhlIHByZXNlbnQgc2VjcmV0IG9mIGEgdGVzdA==";
  private static final int MESSAGES = 600;
  private static final Duration LIMIT = Duration.ofMinutes(3);

  @TempDir Path files;

  @Test
  void eachMessageIsTakenWithOneIdAndAValidSignature() throws Exception {
    Requirements.check(Machine.obstacle("openssl"));
    NpmClient npm = NpmClient.install("standardwebhooks");
    String request =
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem"
            + " -out receiver.pem -subj /CN=receiver -addext subjectAltName=IP:127.0.0.1";
    Command.of(request.split(" ", -1)).withDirectory(files).runSuccessfully();
    Files.writeString(files.resolve("secrets"), OLD_SECRET + "\r\n" + SECRET + "\r\n");
    int port = ReservedPort.next();
    ClusterOptions options =
        ClusterOptions.named("webhook")
            .with("bridge.allow", "127.0.0.1:" + port)
            .with("bridge.files", files.toString());
    try (Cluster cluster = Cluster.start(options)) {
      publish(cluster, 1, 0, MESSAGES / 2);
      int leader = cluster.leaderOf("events");
      int other = cluster.nodesExcept(leader).get(0);
      ShovelApi api = new ShovelApi(URI.create(cluster.apiUri(other)));
      api.put(
          "events",
          "'src-uri':'amqp://','src-queue':'events','dest-uri':'https://127.0.0.1:%d/hook',"
                  .formatted(port)
              + "'dest-cacertfile':'receiver.pem','dest-secrets-file':'secrets','dest-retry':[0.2],"
              + "'reconnect-delay':0.2");
      Await.until(
          "the receiver is missed",
          LIMIT,
          () -> api.status("events").toString().contains("refused"));

      Command receiver =
          npm.program("receiver.js", "" + port, SECRET, "" + MESSAGES)
              .withEnvironment(
                  Map.of("KEY", files + "/key.pem", "CERTIFICATE", files + "/receiver.pem"))
              .withTimeout(LIMIT);
      CompletableFuture<Command.Result> result =
          CompletableFuture.supplyAsync(receiver::run, task -> new Thread(task).start());
      Await.until(
          "messages are taken",
          LIMIT,
          () -> {
            JsonElement forwarded = api.status("events").get("forwarded");
            return result.isDone() || (forwarded != null && forwarded.getAsLong() > 0);
          });
      cluster.kill(leader);
      publish(cluster, other, MESSAGES / 2, MESSAGES);
      assertThat(result.get().output()).contains("took " + MESSAGES + " messages");
    }
  }

  private static void publish(Cluster cluster, int node, int from, int to) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setUri(cluster.amqpUri(node));
    try (Connection connection = factory.newConnection()) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("events", true, false, false, null);
      channel.confirmSelect();
      for (int i = from; i < to; i++) {
        channel.basicPublish(
            "", "events", null, ("{\"number\":" + i + ",\"text\":\"grüß\"}").getBytes(UTF_8));
      }
      channel.waitForConfirmsOrDie(60_000);
    }
  }
}
