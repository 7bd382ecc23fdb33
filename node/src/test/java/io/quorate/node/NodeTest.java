package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.rabbitmq.client.CancelCallback;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.quorate.node.config.Configuration;
import io.quorate.node.lifecycle.ExitCode;
import io.quorate.node.lifecycle.StartException;
import io.quorate.raftqueue.system.FreePort;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A node starts, stops and starts again, or says why it cannot. */
@Tag("lifecycle")
@Timeout(120)
class NodeTest extends NodeFixture {

  private static final int MESSAGES = 100;

  @Test
  void confirmedMessagesSurviveARestart() throws Exception {
    start();
    try (Connection connection = connect();
        Channel channel = connection.createChannel()) {
      channel.queueDeclare("orders", true, false, false, Map.of());
      channel.confirmSelect();
      for (int i = 0; i < MESSAGES; i++) {
        channel.basicPublish(
            "", "orders", MessageProperties.PERSISTENT_BASIC, body("message " + i));
      }
      channel.waitForConfirmsOrDie(30_000);
    }
    node.close();
    start();

    BlockingQueue<String> received = new LinkedBlockingQueue<>();
    try (Connection connection = connect();
        Channel channel = connection.createChannel()) {
      channel.basicConsume(
          "orders",
          false,
          (tag, delivery) -> {
            channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
            received.add(new String(delivery.getBody(), StandardCharsets.UTF_8));
          },
          (CancelCallback) tag -> {});
      for (int i = 0; i < MESSAGES; i++) {
        assertThat(received.poll(30, TimeUnit.SECONDS)).isEqualTo("message " + i);
      }
    }
  }

  @Test
  void nodeWithoutItsClusterReportsTheProblemsAndAcceptsNoClients() throws Exception {
    settings.put(
        "cluster.nodes",
        "1@127.0.0.1:%d,2@127.0.0.1:%d".formatted(FreePort.reserve(), FreePort.reserve()));
    settings.put("amqp.port", Integer.toString(FreePort.reserve()));
    settings.put("http.port", Integer.toString(FreePort.reserve()));
    CompletableFuture<ExitCode> stop = new CompletableFuture<>();
    Configuration configuration = configuration();
    CompletableFuture<Void> ended =
        CompletableFuture.runAsync(
            () -> {
              try (NodeAssembly started = NodeAssembly.start(configuration, stop)) {
                assertThat(started.amqpPort()).isZero();
              } catch (StartException e) {
                throw new AssertionError(e);
              }
            });
    int port = Integer.parseInt(settings.get("http.port"));
    HttpResponse<String> ready = awaitReadyPage(port, "node 1 is empty");
    assertThat(ready.statusCode()).isEqualTo(503);
    assertThat(ready.body()).contains("waits for the nodes [2] of cluster.nodes");
    assertThat(catchThrowableOfType(ConnectException.class, () -> connect(settings).close()))
        .isNotNull();

    stop.complete(ExitCode.STOPPED);
    ended.get(30, TimeUnit.SECONDS);
  }

  @Test
  void aPortInUseIsReportedAndNothingIsLeftBehind() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      settings.put("amqp.port", Integer.toString(taken.getLocalPort()));
      StartException failure = catchThrowableOfType(StartException.class, this::start);
      assertThat(failure.exitCode()).isEqualTo(ExitCode.PORT);
      assertThat(failure)
          .hasMessageContaining("cannot listen on 127.0.0.1:" + taken.getLocalPort());
    }
    settings.remove("amqp.port");
    start();
  }

  @Test
  void secondNodeOnTheSameDirectoryIsRefused() throws Exception {
    start();
    StartException failure =
        catchThrowableOfType(
            StartException.class,
            () -> NodeAssembly.start(configuration(), new CompletableFuture<>()));
    assertThat(failure.exitCode()).isEqualTo(ExitCode.DATA_DIRECTORY);
    assertThat(failure).hasMessageContaining("in use by process");
  }

  private HttpResponse<String> awaitReadyPage(int port, String text) throws Exception {
    while (true) {
      try {
        HttpResponse<String> page = get(port, "/health/ready");
        if (page.body().contains(text)) {
          return page;
        }
      } catch (ConnectException e) {
        Thread.onSpinWait();
      }
    }
  }
}
