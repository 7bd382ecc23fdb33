package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.quorate.raftqueue.system.FreePort;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.Provider;
import java.security.Security;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/** What the health checks of a real node say while a thread for clients is stuck. */
@Tag("lifecycle")
@Timeout(120)
class StuckThreadTest {
  private static final String STUCK = "a thread of node 1 for client connections is stuck";

  @TempDir Path directory;
  private final HttpClient http = HttpClient.newHttpClient();
  private final CompletableFuture<Void> released = new CompletableFuture<>();

  /** Stops the thread of a connection at its first call of a logger. */
  private final TurboFilter trap =
      new TurboFilter() {
        @Override
        public FilterReply decide(
            Marker marker,
            Logger logger,
            Level level,
            String format,
            Object[] values,
            Throwable cause) {
          if (Thread.currentThread().getName().matches("amqp-\\d.*")
              && !logger.getName().startsWith("io.netty")) {
            released.join();
          }
          return FilterReply.NEUTRAL;
        }
      };

  @Test
  void everyCheckNamesItAndAFailedBridgeIsOnlyANotice() throws Exception {
    LoggerContext logs = (LoggerContext) LoggerFactory.getILoggerFactory();
    try (TestNodes nodes = TestNodes.start(directory, 1, Map.of())) {
      NodeAssembly node = nodes.node(1);
      ApiCalls api = new ApiCalls(nodes.api(1), "guest:guest");
      api.succeed(
          "PUT",
          "parameters/shovel/%2F/out",
          """
          {"value": {"src-uri": "amqp://", "src-queue": "a", "dest-uri": "amqp://127.0.0.1:%d", "dest-queue": "b"}}
          """
              .formatted(FreePort.reserve()));
      logs.addTurboFilter(trap);
      try (Socket client = new Socket("127.0.0.1", node.amqpPort())) {
        client.getOutputStream().write("AMQP\0\0\t\1not a frame".getBytes(StandardCharsets.UTF_8));
        for (String page : List.of("live", "ready", "ready?scope=node", "cluster")) {
          await(node, "/health/" + page, 503, STUCK);
        }
        await(node, "/metrics", 200, "quorate_problems{kind=\"thread_stuck\"} 1.0");
        for (String path :
            List.of(
                "aliveness-test/%2F",
                "health/checks/virtual-hosts", "health/checks/is-in-service")) {
          HttpResponse<String> reply = api.send("GET", path, "");
          assertThat(reply.statusCode()).as(path).isEqualTo(503);
          assertThat(reply.body()).contains(STUCK);
        }
        assertThat(api.send("GET", "quorate/v1/cluster", "").body()).contains("degraded", STUCK);
        assertStuckLoginsAndApiAreNamed(node, nodes.api(1));
      } finally {
        logs.getTurboFilterList().remove(trap);
        released.complete(null);
      }
      await(node, "/health/live", 200, "live");
      await(node, "/health/cluster", 200, "bridge_failed: shovel 'out'");
      api.succeed("DELETE", "parameters/shovel/%2F/out", "");
      await(node, "/metrics", 200, "quorate_problems{kind=\"bridge_failed\"} 0.0");
    }
  }

  /** Each of these threads asks for a hash function when it checks a password. */
  private void assertStuckLoginsAndApiAreNamed(NodeAssembly node, String api) throws Exception {
    CompletableFuture<Void> checkIsStuck = new CompletableFuture<>();
    Provider hashTrap =
        new Provider("trap", "1", "") {
          private static final long serialVersionUID = 1L;

          @Override
          public Service getService(String type, String algorithm) {
            String thread = Thread.currentThread().getName();
            if (thread.equals("password-check")
                || (checkIsStuck.isDone() && thread.startsWith("vert.x-eventloop"))) {
              checkIsStuck.complete(null);
              released.join();
            }
            return null;
          }
        };
    HttpRequest login =
        HttpRequest.newBuilder(URI.create(api + "whoami"))
            .header(
                "Authorization",
                "Basic "
                    + Base64.getEncoder()
                        .encodeToString("guest:wrong".getBytes(StandardCharsets.UTF_8)))
            .build();
    Security.insertProviderAt(hashTrap, 1);
    try {
      http.sendAsync(login, HttpResponse.BodyHandlers.discarding());
      checkIsStuck.get();
      http.sendAsync(login, HttpResponse.BodyHandlers.discarding());
      await(node, "/health/ready", 503, "for checks of passwords is stuck");
      await(node, "/health/ready", 503, "for connections to the HTTP API is stuck");
    } finally {
      Security.removeProvider(hashTrap.getName());
    }
  }

  private void await(NodeAssembly node, String path, int status, String text) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.httpPort() + path)).build();
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(40);
    while (true) {
      HttpResponse<String> reply = http.send(request, HttpResponse.BodyHandlers.ofString());
      if (reply.statusCode() == status && reply.body().contains(text)) {
        return;
      }
      assertThat(deadline - System.nanoTime()).as("%s says %s", path, reply.body()).isPositive();
      Thread.sleep(100);
    }
  }
}
