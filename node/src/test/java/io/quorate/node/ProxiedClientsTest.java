package io.quorate.node;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.quorate.admin.v1.ClusterServiceGrpc;
import io.quorate.admin.v1.GetStatusRequest;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The client of a proxy on the node's machine is not local, at any port. */
@Tag("admin")
@Timeout(120)
class ProxiedClientsTest {

  private static final String GUEST = NodeFixture.basic("guest:guest");

  @TempDir static Path directory;

  private static TestNodes nodes;

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.start(directory, 1, Map.of());
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          curl             | 1.1 | Host: localhost                            | 200
          urllib           | 1.1 | Host: node,Connection: close               | 200
          bin/probe        | 1.0 | Host: localhost                            | 200
          a health check   | 1.0 | Connection: close                          | 200
          a plain nginx    | 1.0 | Host: 127.0.0.1,Connection: close          | 401
          RFC 7239         | 1.1 | Host: localhost,Forwarded: for=192.0.2.7   | 401
          a claimed origin | 1.1 | Host: localhost,X-Forwarded-For: 127.0.0.1 | 401
          only the scheme  | 1.1 | Host: localhost,x-forwarded-proto: https   | 401
          the real address | 1.1 | Host: localhost,X-Real-IP: 192.0.2.7       | 401
          a cache          | 1.1 | Host: localhost,Via: 1.1 cache             | 401
          """)
  void onlyALocalRequestIsGuestOrGetsNames(
      String sender, String version, String headers, int status) throws IOException {
    String head = " HTTP/" + version + "," + headers;
    NodeAssembly node = nodes.node(1);
    assertThat(statusOf(node.apiPort(), "GET /api/definitions" + head + ",Authorization: " + GUEST))
        .isEqualTo(status);
    assertThat(statusOf(node.httpPort(), "GET /metrics/per-object" + head)).isEqualTo(status);
  }

  @Test
  void theConsoleIsNoWayAround() throws Exception {
    int port = nodes.node(1).apiPort();
    String proxy = ",X-Forwarded-For: 192.0.2.7";
    String signIn = "POST /api/quorate/v1/session HTTP/1.1,Host: localhost,Content-Length: 0";
    assertThat(statusOf(port, signIn + ",Authorization: " + GUEST + proxy)).isEqualTo(401);

    String cookie =
        new ApiCalls(nodes.api(1), "guest:guest")
            .send("POST", "quorate/v1/session", "")
            .headers()
            .firstValue("set-cookie")
            .orElseThrow()
            .replaceFirst(";.*", "");
    String call = "GET /api/whoami HTTP/1.1,Host: localhost,X-Quorate-Console: 1,Cookie: " + cookie;
    assertThat(statusOf(port, call)).isEqualTo(200);
    assertThat(statusOf(port, call + proxy)).isEqualTo(401);
  }

  @Test
  void guestOpensNoWebSocketThroughAProxy() throws Exception {
    assertThat(connectStomp("X-Other")).startsWith("CONNECTED");
    assertThat(connectStomp("X-Forwarded-For")).startsWith("ERROR");
  }

  @Test
  void guestMakesNoCallOfGrpcThroughAProxy() {
    callGrpc("x-other");
    assertThatException()
        .isThrownBy(() -> callGrpc("x-forwarded-for"))
        .withMessageContaining("UNAUTHENTICATED");
  }

  /**
   * @param head with commas between its lines
   */
  private static int statusOf(int port, String head) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", port)) {
      socket.setSoTimeout(60_000);
      socket.getOutputStream().write((head + ",,").replace(",", "\r\n").getBytes(US_ASCII));
      byte[] reply = socket.getInputStream().readNBytes("HTTP/1.1 200".length());
      return Integer.parseInt(new String(reply, US_ASCII).substring("HTTP/1.1 ".length()));
    }
  }

  private static String connectStomp(String header) throws Exception {
    CompletableFuture<String> reply = new CompletableFuture<>();
    WebSocket.Listener listener =
        new WebSocket.Listener() {
          @Override
          public CompletionStage<?> onText(WebSocket socket, CharSequence text, boolean isLast) {
            reply.complete(text.toString());
            return reply;
          }
        };
    WebSocket socket =
        HttpClient.newHttpClient()
            .newWebSocketBuilder()
            .header(header, "192.0.2.7")
            .buildAsync(URI.create("ws://127.0.0.1:" + nodes.node(1).amqpPort() + "/ws"), listener)
            .get();
    try {
      socket.sendText("CONNECT\naccept-version:1.2\nlogin:guest\npasscode:guest\n\n\0", true).get();
      return reply.get();
    } finally {
      socket.abort();
    }
  }

  private static void callGrpc(String header) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), GUEST);
    headers.put(Metadata.Key.of(header, Metadata.ASCII_STRING_MARSHALLER), "192.0.2.7");
    ManagedChannel admin =
        ManagedChannelBuilder.forAddress("127.0.0.1", nodes.node(1).adminPort())
            .usePlaintext()
            .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
            .build();
    try {
      var cluster = ClusterServiceGrpc.newBlockingStub(admin);
      assertThat(cluster.getStatus(GetStatusRequest.getDefaultInstance()).getNodesList())
          .hasSize(1);
    } finally {
      admin.shutdownNow();
    }
  }
}
