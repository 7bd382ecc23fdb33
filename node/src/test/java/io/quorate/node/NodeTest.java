package io.quorate.node;

import static io.quorate.testing.Polling.within;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.gson.JsonArray;
import com.google.gson.JsonParser;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.CancelCallback;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import com.rabbitmq.client.ShutdownSignalException;
import com.rabbitmq.client.impl.CredentialsProvider;
import com.rabbitmq.client.impl.CredentialsRefreshService;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.quorate.admin.cli.Quorate;
import io.quorate.admin.v1.GetMessagesRequest;
import io.quorate.admin.v1.MessageServiceGrpc;
import io.quorate.admin.v1.ReleaseMode;
import io.quorate.node.config.Configuration;
import io.quorate.node.lifecycle.ExitCode;
import io.quorate.node.lifecycle.StartException;
import io.quorate.raftqueue.api.system.FreePort;
import io.quorate.raftqueue.api.tls.ClusterKey;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.ConnectException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.RsaJsonWebKey;
import org.jose4j.jwk.RsaJwkGenerator;
import org.jose4j.jws.AlgorithmIdentifiers;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.jwt.NumericDate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** One node in this process, used over its sockets. */
@Tag("nodes")
@Timeout(120)
class NodeTest {

  private static final int MESSAGES = 100;

  private static final Path DOCUMENTATION = Path.of("..", "docs", "metrics.md");

  private static final HttpClient API =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @TempDir Path directory;

  private final HttpClient http = HttpClient.newHttpClient();
  private final Map<String, String> settings = new HashMap<>();
  private NodeAssembly node;

  @AfterEach
  void stop() {
    if (node != null) {
      node.close();
    }
  }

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
  void aNewClusterImportsTheDefinitionsOfRabbitMq() throws Exception {
    Path file = Path.of("../admin-api/src/test/resources/definitions/rabbitmq-4.2.json");
    settings.put("definitions.file", file.toString());
    start();
    ConnectionFactory shop = new ConnectionFactory();
    shop.setPort(node.amqpPort());
    shop.setUsername("shop");
    shop.setPassword("shop");
    shop.setVirtualHost("shop");
    try (Connection connection = shop.newConnection();
        Channel channel = connection.createChannel()) {
      channel.confirmSelect();
      channel.basicPublish("orders", "order.1.created", null, body("x"));
      channel.waitForConfirmsOrDie(30_000);
      assertThat(channel.basicGet("orders.new", true).getBody()).isEqualTo(body("x"));
      assertThat(channel.basicGet("orders.default", true).getBody()).isEqualTo(body("x"));
      // a quorum queue, which is the default type of this virtual host
      channel.queueDeclare("orders.default", true, false, false, null);
    }
    node.close();
    settings.put("definitions.file", "/etc/hostname"); // is not read again
    start();
  }

  @Test
  void theLogHasTheWarningsOfAnImportAndSaysHowToCreateAUser() throws Exception {
    Path file = directory.resolve("definitions.json");
    Files.writeString(
        file,
        """
        {"rabbit_version": "4.2.4", "vhosts": [{"name": "/"}],
         "bindings": [{"vhost": "/", "source": "amq.topic", "destination": "exclusive"}]}
        """);
    settings.put("definitions.file", file.toString());
    Logger logger = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);

    try {
      start();
    } finally {

      logger.detachAppender(log);
    }

    assertThat(List.copyOf(log.list))
        .extracting(ILoggingEvent::getFormattedMessage)
        .anyMatch(line -> line.matches("definitions: .*no queue 'exclusive'.*; it is left out"))
        .anyMatch(line -> line.matches("the cluster has no users: .* user add .*definitions.file"));
  }

  @Test
  void noListHasTheExchangeOfRetainedMessagesOrItsBindings() throws Exception {
    start();
    try (Socket mqtt = new Socket("127.0.0.1", node.amqpPort())) {
      String guest = "0005" + HexFormat.of().formatHex(body("guest"));
      String connect = "101b00044d51545404c20000000163" + guest + guest;
      mqtt.getOutputStream().write(HexFormat.of().parseHex(connect));
      assertThat(mqtt.getInputStream().readNBytes(4)).asHexString().isEqualTo("20020000");
      mqtt.getOutputStream().write(HexFormat.of().parseHex("3306000174000178")); // QoS 1, retained
      assertThat(mqtt.getInputStream().readNBytes(4)).asHexString().isEqualTo("40020001");
    }

    for (String list :
        List.of(
            "exchanges",
            "exchanges/%2F",
            "bindings",
            "bindings/%2F",
            "exchanges/%2F/amq.topic/bindings/destination",
            "exchanges/%2F/amq.default/bindings/source",
            "definitions")) {
      HttpResponse<String> reply = callApi("GET", list, "");
      assertThat(reply.statusCode()).as(list).isEqualTo(200);
      assertThat(reply.body()).as(list).doesNotContain("mqtt.retained");
    }
    assertThat(callApi("GET", "exchanges/%2F/mqtt.retained/bindings/source", "").body())
        .contains("amq.topic");
    assertThat(quorate("exchange", "list")).contains("amq.topic").doesNotContain("mqtt.retained");
    assertThat(quorate("binding", "list")).doesNotContain("mqtt.retained");
  }

  private String quorate(String... arguments) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text);
    Map<String, String> environment =
        Map.of(Quorate.ENVIRONMENT_VARIABLE, "127.0.0.1:" + node.adminPort());
    assertThat(Quorate.run(arguments, out, out, environment)).as("%s", text).isZero();
    return text.toString();
  }

  @Test
  void aNodeDoesNotStartWithInvalidDefinitions() throws Exception {
    Path file = directory.resolve("definitions.json");
    Files.writeString(
        file, "{\"queues\": [{\"vhost\": \"/\", \"name\": \"q\", \"type\": \"ring\"}]}");
    settings.put("definitions.file", file.toString());
    StartException refused = catchThrowableOfType(StartException.class, this::start);
    assertThat(refused.exitCode()).isEqualTo(ExitCode.CONFIGURATION);
    assertThat(refused).hasMessageContaining("cannot be imported: a part of it is refused");
    Files.writeString(file, "no JSON");
    assertThat(catchThrowableOfType(StartException.class, this::start))
        .hasMessageContaining("this is no file with definitions");
    Files.delete(file);
    assertThat(catchThrowableOfType(StartException.class, this::start))
        .hasMessage("definitions.file " + file + ": no such file");
  }

  @Test
  void healthAndMetricsDescribeTheNode() throws Exception {
    settings.put("events.vhost", "/");
    settings.put("otel.endpoint", "http://127.0.0.1:" + FreePort.reserve()); // nothing is sampled
    // The test waits for the next sample.
    settings.put("metrics.interval", "100ms");
    start();
    assertThat(get("/health/live").body()).isEqualTo("live\n");
    HttpResponse<String> ready = get("/health/ready");
    assertThat(ready.statusCode()).isEqualTo(200);
    assertThat(ready.body()).isEqualTo("ready\n");
    // After a long pause the node does not lead for a moment.
    long healthyBy = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    HttpResponse<String> cluster = get("/health/cluster");
    while (cluster.statusCode() == 503 && System.nanoTime() < healthyBy) {
      cluster = get("/health/cluster");
    }
    assertThat(cluster.body()).startsWith("ok\n");

    try (Connection connection = connect();
        Channel channel = connection.createChannel()) {
      channel.queueDeclare(
          "depth",
          true,
          false,
          false,
          Map.of(
              "x-max-length",
              3,
              "x-dead-letter-exchange",
              "amq.fanout",
              "x-dead-letter-strategy",
              "at-least-once"));
      channel.confirmSelect();
      AMQP.BasicProperties later =
          new AMQP.BasicProperties.Builder().headers(Map.of("x-delay", 3_600_000)).build();
      channel.basicPublish("", "depth", later, body("x"));
      for (int i = 0; i < 4; i++) {
        channel.basicPublish("", "depth", null, body("x"));
      }
      channel.waitForConfirmsOrDie(30_000);
      assertThat(metricsWith("quorate_queue_ready{queue=\"depth\",vhost=\"/\"} 3.0"))
          .contains(
              "quorate_ready 1.0",
              "quorate_shard_role{role=\"leader\",shard=\"catalog\"} 1.0",
              "quorate_shard_role{role=\"follower\",shard=\"0\"} 0.0",
              "quorate_shard_leader{shard=\"0\"} 1.0",
              "quorate_shard_commit_index{shard=\"0\"}",
              "quorate_shard_applied_index{shard=\"0\"}",
              "quorate_shard_term{shard=\"0\"}",
              "quorate_shard_spare_replicas{shard=\"0\"} 0.0",
              "quorate_node_reachable{node=\"1\"} 1.0",
              "quorate_problems{kind=\"replica_failed\"} 0.0",
              "jvm_memory_used_bytes",
              "process_cpu_usage");
      checkRabbitMqMetrics();

      channel.queueDeclare("log", true, false, false, Map.of("x-queue-type", "stream"));
      channel.basicPublish("", "log", null, body("x"));
      channel.waitForConfirmsOrDie(30_000);
      new CommandCalls(node).succeed("stream set-offset log slow first");
      new CommandCalls(node).succeed("bridge set s src-uri=amqp:// src-queue=in dest-uri=amqp://");
      metricsWith("quorate_bridge_idle_seconds{");
      new CommandCalls(node).succeed("vhost set / --limit max-bytes=1000000");
      metricsWith("quorate_vhost_max_bytes{vhost=\"/\"} 1000000.0");
      channel.queueDeclare("repaired", true, false, false, null);
      channel.basicPublish("", "repaired", null, body("x"));
      channel.basicGet("repaired", true);
      new CommandCalls(node).succeed("queue pause repaired");
      String lag = "quorate_stream_consumer_lag{consumer=\"slow\",queue=\"log\",vhost=\"/\"} 1.0";
      assertThat(undocumented(metricsWith(lag))).isEmpty();

      System.gc(); // its metrics begin with the first collection
      // After a long collection the node does not lead for a moment, and leaves out what only
      // leaders report. So every metric has to be on some page, not all on one.
      Set<String> missing = metricsOf("dashboard.json");
      missing.addAll(metricsOf("alerts.yaml"));
      missing.addAll(names("`(quorate_\\w+)`", Files.readString(DOCUMENTATION)));
      long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
      while (!missing.isEmpty() && System.nanoTime() < deadline) {
        missing.removeAll(names("(?m)^(?:# TYPE )?(\\w+)[{ ]", get("/metrics").body()));
      }
      assertThat(missing).isEmpty();
    }
  }

  /** Each name of the documentation is there; the queue has 3 messages. */
  private void checkRabbitMqMetrics() throws Exception {
    String total = "rabbitmq_queue_messages_ready 3.0";
    String documented = Files.readString(DOCUMENTATION);
    String metric = "(?m)^(rabbitmq_\\w+?)(?:_bucket|_count|_sum)?[{ ]";
    Set<String> names = names(metric, metricsWith(total));
    awaitAsserted(() -> assertThat(get("/metrics/per-object").body()).contains("depth"));
    names.addAll(names(metric, get("/metrics/per-object").body()));
    assertThat(names)
        .containsAll(names("(?m)^\\| `(rabbitmq_\\w+)`", documented))
        .contains("rabbitmq_build_info", "rabbitmq_identity_info");
    assertThat(get("/metrics/per-object").body())
        .contains(
            "rabbitmq_queue_messages_ready{queue=\"depth\",vhost=\"/\"} 3.0",
            "rabbitmq_endpoint=\"per-object\"")
        .doesNotContain(total, "\nquorate_");
    String detailed = "/metrics/detailed?family=queue_coarse_metrics&vhost=";
    String row = "rabbitmq_detailed_queue_messages{queue=\"depth\",vhost=\"/\"} 3.0";
    assertThat(get(detailed + "%2F").body()).contains(row).doesNotContain("consumers");
    assertThat(get(detailed + "other").body()).doesNotContain("depth");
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
    HttpResponse<String> ready = awaitReadyPage(port, "the catalog group has no leader");
    assertThat(ready.statusCode()).isEqualTo(503);
    assertThat(ready.body()).contains("shard 0 has no leader").contains("node 2 at 127.0.0.1:");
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

  // ---- who gets in

  @ParameterizedTest
  @ValueSource(strings = {"bind.host", "amqp.host"})
  void guestIsNotCreatedIfAPortListensBeyondTheMachine(String host) throws Exception {
    settings.put(host, "0.0.0.0");
    start();
    assertThatThrownBy(this::connect).isInstanceOf(AuthenticationFailureException.class);
  }

  @Test
  void aNodeWithoutOthersClosesItsRaftPortWithAKeyOfItsOwn() throws Exception {
    start();
    List<X509Certificate> shown = new ArrayList<>();
    X509TrustManager acceptsAll =
        new X509TrustManager() {
          @Override
          public void checkClientTrusted(X509Certificate[] chain, String type) {}

          @Override
          public void checkServerTrusted(X509Certificate[] chain, String type) {
            shown.addAll(List.of(chain));
          }

          @Override
          public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
          }
        };
    SSLContext stranger = SSLContext.getInstance("TLS");
    stranger.init(
        new KeyManager[] {ClusterKey.random().keyManager()}, new TrustManager[] {acceptsAll}, null);
    try (Socket socket = stranger.getSocketFactory().createSocket("127.0.0.1", raftPort())) {
      socket.setSoTimeout(20_000);
      assertThatThrownBy(() -> socket.getInputStream().read())
          .isInstanceOf(IOException.class)
          .isNotInstanceOf(SocketTimeoutException.class);
    }
    assertThat(shown).as("certificates of the node").isNotEmpty();
  }

  /** A client on loopback with another address of this machine seems to be on another machine. */
  @Test
  void loopbackUsersCannotAdministerFromOtherMachines() throws Exception {
    Optional<InetAddress> other =
        NetworkInterface.networkInterfaces()
            .flatMap(NetworkInterface::inetAddresses)
            .filter(address -> address instanceof Inet4Address && !address.isLoopbackAddress())
            .findFirst();
    assertThat(other).as("an address of this machine beside loopback").isPresent();
    settings.put("admin.loopback-users", "guest,local");
    start();
    for (String user : List.of("local", "remote")) {
      callApi("PUT", "users/" + user, "{\"password\":\"secret\",\"tags\":\"administrator\"}");
    }
    assertThat(statusOfLogin("local:secret", InetAddress.getByName("127.0.0.1"))).contains(" 200 ");
    assertThat(statusOfLogin("local:secret", other.orElseThrow())).contains(" 401 ");
    assertThat(statusOfLogin("remote:secret", other.orElseThrow())).contains(" 200 ");
  }

  private String statusOfLogin(String login, InetAddress from) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", node.apiPort(), from, 0)) {
      return sendHead(socket, "GET /api/whoami", "authorization: " + basic(login)).readLine();
    }
  }

  @Test
  void aConnectionIsClosedWhenItsTokenExpiresUnlessItIsRenewed() throws Exception {
    RsaJsonWebKey key = RsaJwkGenerator.generateJwk(2048);
    key.setKeyId("one");
    Path keys = directory.resolve("keys.json");
    Files.writeString(
        keys, new JsonWebKeySet(key).toJson(JsonWebKey.OutputControlLevel.PUBLIC_ONLY));
    settings.put("oauth.issuer", "https://issuer");
    settings.put("oauth.keys", keys.toString());
    start();
    String lasting = token(key, Instant.now().getEpochSecond() + 600);
    try (Connection connection = new TokenClient(lasting).connect(node.amqpPort())) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("orders", true, false, false, null);
      assertThatThrownBy(() -> channel.queueDeclare("other", true, false, false, null))
          .rootCause()
          .hasMessageContaining("ACCESS_REFUSED")
          .hasMessageContaining("alice");
    }

    long expiry = Instant.now().getEpochSecond() + 3;
    TokenClient renewing = new TokenClient(token(key, expiry));
    try (Connection renewed = renewing.connect(node.amqpPort())) {
      renewing.updateSecret(lasting);
      // It expires a second later, so its end shows that the first token has expired too.
      Connection expiring = new TokenClient(token(key, expiry + 1)).connect(node.amqpPort());
      CompletableFuture<ShutdownSignalException> closed = new CompletableFuture<>();
      expiring.addShutdownListener(closed::complete);
      assertThat(closed.get(30, TimeUnit.SECONDS))
          .hasMessageContaining("CONNECTION_FORCED - credential expired");
      assertThat(Instant.now()).isAfter(Instant.ofEpochSecond(expiry));
      renewed.createChannel().queueDeclare("orders", true, false, false, null);
    }
  }

  private static String token(RsaJsonWebKey key, long expirySeconds) throws Exception {
    JwtClaims claims = new JwtClaims();
    claims.setIssuer("https://issuer");
    claims.setAudience("quorate");
    claims.setSubject("alice");
    claims.setExpirationTime(NumericDate.fromSeconds(expirySeconds));
    claims.setStringListClaim("scope", "quorate.configure:%2F/orders");
    JsonWebSignature token = new JsonWebSignature();
    token.setPayload(claims.toJson());
    token.setKey(key.getPrivateKey());
    token.setKeyIdHeaderValue(key.getKeyId());
    token.setAlgorithmHeaderValue(AlgorithmIdentifiers.RSA_USING_SHA256);
    return token.getCompactSerialization();
  }

  /** Makes RabbitMQ's client log in with a token, and send a new one when the test asks for it. */
  private static final class TokenClient implements CredentialsProvider, CredentialsRefreshService {

    private String token;
    private Callable<Boolean> sendToken = () -> false;

    TokenClient(String token) {
      this.token = token;
    }

    Connection connect(int port) throws Exception {
      ConnectionFactory factory = factory(port);
      factory.setCredentialsProvider(this);
      factory.setCredentialsRefreshService(this);
      return factory.newConnection();
    }

    void updateSecret(String newToken) throws Exception {
      token = newToken;
      assertThat(sendToken.call()).isTrue();
    }

    @Override
    public String getUsername() {
      return "";
    }

    @Override
    public String getPassword() {
      return token;
    }

    @Override
    public Duration getTimeBeforeExpiration() {
      return Duration.ofHours(1); // with any time, the client registers
    }

    @Override
    public String register(CredentialsProvider provider, Callable<Boolean> action) {
      sendToken = action;
      return "one";
    }

    @Override
    public void unregister(CredentialsProvider provider, String registration) {}

    @Override
    public boolean isApproachingExpiration(Duration left) {
      return false;
    }
  }

  // ---- limits

  @Test
  void onlyTheLongestQueuesHaveMetricsOfTheirOwn() throws Exception {
    // The test waits for the next sample.
    settings.put("metrics.interval", "100ms");
    settings.put("metrics.queues", "2");
    start();
    fill("short", 1, 1);
    fill("long", 3, 1);
    fill("medium", 2, 1);
    metricsWith("rabbitmq_queue_messages_ready 6.0");
    awaitAsserted(
        () ->
            assertThat(names("queue=\"(\\w+)\"", get("/metrics").body()))
                .containsExactly("long", "medium"));
    awaitAsserted(
        () ->
            assertThat(names("queue=\"(\\w+)\"", get("/metrics/per-object").body()))
                .containsExactly("long", "medium", "short"));
  }

  @Test
  void queuesBeyondTheLimitHaveNoHistory() throws Exception {
    settings.put("api.history-queues", "1");
    start();
    fill("one", 1, 1);
    fill("two", 1, 1);
    awaitAsserted(
        () -> assertThat(samples("overview", "queue_totals").toString()).contains("\"sample\":2"));
    assertThat(List.of(samples("queues/%2F/one"), samples("queues/%2F/two")))
        .extracting(JsonArray::isEmpty)
        .containsExactlyInAnyOrder(true, false);
  }

  /** The history of the number of messages, in the object to which the fields lead. */
  private JsonArray samples(String path, String... fields) throws Exception {
    String reply = callApi("GET", path + "?lengths_age=60&lengths_incr=5", "").body();
    var object = JsonParser.parseString(reply).getAsJsonObject();
    for (String field : fields) {
      object = object.getAsJsonObject(field);
    }
    return object.getAsJsonObject("messages_details").getAsJsonArray("samples");
  }

  @Test
  void messagesBeyondTheBytesOfAGetStayInTheQueue() throws Exception {
    settings.put("admin.get-bytes", "1KiB");
    start();
    fill("large", 7, 600); // the second message of a call exceeds the limit, and is its last
    String reply =
        callApi("POST", "queues/%2F/large/get", "{\"count\":7,\"ackmode\":\"ack_requeue_false\"}")
            .body();
    assertThat(JsonParser.parseString(reply).getAsJsonArray()).hasSize(2);

    Metadata login = new Metadata();
    login.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), basic("guest:guest"));
    ManagedChannel admin =
        ManagedChannelBuilder.forAddress("127.0.0.1", node.adminPort())
            .usePlaintext()
            .intercept(MetadataUtils.newAttachHeadersInterceptor(login))
            .build();
    try {
      GetMessagesRequest request =
          GetMessagesRequest.newBuilder()
              .setQueue("large")
              .setMaxMessages(7)
              .setRelease(ReleaseMode.RELEASE_MODE_ACK)
              .build();
      assertThat(MessageServiceGrpc.newBlockingStub(admin).getMessages(request).getMessagesCount())
          .isEqualTo(2);
    } finally {
      admin.shutdownNow();
    }
    try (Connection connection = connect()) {
      Channel channel = connection.createChannel();
      awaitAsserted(() -> assertThat(channel.messageCount("large")).isEqualTo(3));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theHttpApiRefusesCallsBeyondItsLimit(boolean leavesWithReset) throws Exception {
    settings.put("admin.max-calls", "1");
    start();
    Logger logger = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    try (Socket slow = new Socket("127.0.0.1", node.apiPort())) {
      slow.setSoLinger(leavesWithReset, 0);
      BufferedReader reply =
          sendHead(
              slow,
              "PUT /api/queues/%2F/slow",
              "authorization: " + basic("guest:guest"),
              "content-length: 2",
              "expect: 100-continue");
      assertThat(reply.readLine()).as("the call has begun").contains(" 100 ");
      HttpResponse<String> refused = callApi("GET", "whoami", "");
      assertThat(refused.statusCode()).isEqualTo(503);
      assertThat(refused.body()).contains("too many concurrent calls: expected at most 1");
    }
    // The call of a client that has left must no longer count.
    awaitAsserted(() -> assertThat(callApi("GET", "whoami", "").statusCode()).isEqualTo(200));
    logger.detachAppender(log);
    assertThat(List.copyOf(log.list))
        .filteredOn(line -> line.getLoggerName().matches("io\\.(vertx|quorate\\.admin)\\..*"))
        .noneMatch(line -> line.getLevel() == Level.ERROR || line.getThrowableProxy() != null);
  }

  // ---- the node and its clients

  private void fill(String queue, int messages, int bodyBytes) throws Exception {
    try (Connection connection = connect();
        Channel channel = connection.createChannel()) {
      channel.queueDeclare(queue, true, false, false, null);
      channel.confirmSelect();
      for (int i = 0; i < messages; i++) {
        channel.basicPublish("", queue, null, new byte[bodyBytes]);
      }
      channel.waitForConfirmsOrDie(30_000);
    }
  }

  private HttpResponse<String> callApi(String method, String path, String json) throws Exception {
    return callApi(node.apiPort(), method, path, json);
  }

  /** A call of the HTTP API as {@code guest}. */
  static HttpResponse<String> callApi(int port, String method, String path, String json)
      throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/api/" + path))
            .method(method, HttpRequest.BodyPublishers.ofString(json))
            .header("authorization", basic("guest:guest"))
            .build();
    return API.send(request, HttpResponse.BodyHandlers.ofString());
  }

  /** Sends a request of HTTP without its body, and returns the reader of the reply. */
  private static BufferedReader sendHead(Socket socket, String request, String... headers)
      throws IOException {
    socket.setSoTimeout(30_000);
    String head = request + " HTTP/1.1\r\nhost: localhost\r\n" + String.join("\r\n", headers);
    socket.getOutputStream().write(body(head + "\r\n\r\n"));
    return new BufferedReader(
        new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
  }

  private static String basic(String login) {
    return "Basic " + Base64.getEncoder().encodeToString(body(login));
  }

  /** Repeats assertions until they hold, for at most 30 seconds. */
  static void awaitAsserted(Callable<?> assertions) {
    within(Duration.ofSeconds(30))
        .pollInterval(Duration.ofMillis(50))
        .untilAsserted(assertions::call);
  }

  private void start() throws Exception {
    node = NodeAssembly.start(configuration(), new CompletableFuture<>());
  }

  private Configuration configuration() throws Exception {
    Map<String, String> all = new HashMap<>();
    all.put("data.dir", directory.resolve("data").toString());
    all.put("amqp.port", "0");
    all.put("admin.port", "0");
    all.put("http.port", "0");
    all.put("api.port", "0");
    if (!settings.containsKey("cluster.nodes")) {
      all.put("raft.port", Integer.toString(raftPort()));
    }
    all.putAll(settings);
    return Configuration.load(null, Map.of(), all);
  }

  /** The same at each start of a test: a Raft group stores the addresses of its members. */
  private int raftPort() throws IOException {
    return Integer.parseInt(
        settings.computeIfAbsent("raft.port", name -> Integer.toString(FreePort.reserve())));
  }

  private Connection connect() throws Exception {
    return connect(Map.of("amqp.port", Integer.toString(node.amqpPort())));
  }

  private static Connection connect(Map<String, String> where) throws Exception {
    return factory(Integer.parseInt(where.get("amqp.port"))).newConnection();
  }

  static ConnectionFactory factory(int port) {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    factory.setPort(port);
    factory.setAutomaticRecoveryEnabled(false);
    return factory;
  }

  private HttpResponse<String> get(String path) throws Exception {
    return get(node.httpPort(), path);
  }

  private HttpResponse<String> get(int port, String path) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .timeout(Duration.ofSeconds(10))
            .build();
    return http.send(request, HttpResponse.BodyHandlers.ofString());
  }

  private String metricsWith(String line) throws Exception {
    String page = get("/metrics").body();
    while (!page.contains(line)) {
      Thread.onSpinWait();
      page = get("/metrics").body();
    }
    return page;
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

  /** Metrics of the page that docs/metrics.md does not have. */
  private static Set<String> undocumented(String page) throws IOException {
    String documented = Files.readString(DOCUMENTATION);
    Set<String> names = names("(?m)^# TYPE (quorate_\\w+) ", page);
    names.removeIf(name -> name.endsWith("_max")); // Micrometer adds one to every timer
    names.removeIf(name -> documented.contains("`" + name + "`"));
    return names;
  }

  /** The metrics that a file in deploy/monitoring names. */
  private static Set<String> metricsOf(String file) throws IOException {
    Path path = Path.of("..", "deploy", "monitoring", file);
    return names("\\b((quorate|jvm|process|system)_\\w+)", Files.readString(path));
  }

  /** What the first group of an expression finds in a text. */
  private static Set<String> names(String expression, String text) {
    return Pattern.compile(expression)
        .matcher(text)
        .results()
        .map(found -> found.group(1))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static byte[] body(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
