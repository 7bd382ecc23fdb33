package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultSaslConfig;
import io.quorate.admin.cli.Quorate;
import io.quorate.admin.cli.rabbitmq.RabbitMqCtl;
import io.quorate.node.config.Configuration;
import io.quorate.raftqueue.system.FreePort;
import io.quorate.raftqueue.tls.OpenSsl;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.Socket;
import java.net.URI;
import java.net.URL;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import javax.net.SocketFactory;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Encrypted connections of AMQP and the admin API, and clients with certificates. */
@Tag("logins")
@Timeout(120)
class TlsTest {

  private static final char[] SECRET = "secret".toCharArray();

  /** The tests share them, because an RSA key is slow to make. */
  private static final Map<String, KeyStore> FIRST_IDENTITIES = new HashMap<>();

  @TempDir Path directory;
  private final int raftPort = FreePort.reserve();
  private final int amqpPort = FreePort.reserve();
  private final int mqttPort = FreePort.reserve();
  private final int mqttTlsPort = FreePort.reserve();
  private KeyStore identity;
  private KeyStore guest;
  private NodeAssembly node;

  @BeforeEach
  void start() throws Exception {
    identity = firstIdentity("localhost");
    guest = firstIdentity("guest");
    writePem(identity, "node");
    writePem(guest, "guest");
    startNode(Map.of());
  }

  private void startNode(Map<String, String> variables) throws Exception {
    Map<String, String> environment = new HashMap<>(variables);
    environment.put("QUORATE_MQTT_PORT", Integer.toString(mqttPort));
    environment.put("QUORATE_MQTT_TLS_PORT", Integer.toString(mqttTlsPort));
    node =
        NodeAssembly.start(
            Configuration.load(
                null,
                environment,
                Map.of(
                    "data.dir", file("data").toString(),
                    "raft.port", Integer.toString(raftPort),
                    "amqp.port", "0",
                    "amqp.tls-port", Integer.toString(amqpPort),
                    "admin.port", "0",
                    "http.port", "0",
                    "api.port", "0",
                    "tls.certificate", file("node.pem").toString(),
                    "tls.key", file("node.key").toString(),
                    "tls.client-ca", file("guest.pem").toString())),
            new CompletableFuture<>());
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void aShovelVerifiesTheCertificateAndTheName() throws Exception {
    Map<String, String> outcomes =
        Map.of(
            "cacertfile=node.pem&server_name_indication=localhost&auth_mechanism=external",
                "\"running\"",
            "cacertfile=node.pem&server_name_indication=other&verify=verify_none",
                "name matching other found",
            "server_name_indication=localhost", "PKIX path building failed");
    try (QuorateBroker other =
        QuorateBroker.start(
            Map.of(
                "bridge.allow", "127.0.0.1:" + amqpPort, "bridge.files", file(".").toString()))) {
      ApiCalls api = new ApiCalls(other.apiUri(), "guest:guest");
      for (Map.Entry<String, String> outcome : outcomes.entrySet()) {
        api.succeed(
            "PUT",
            "parameters/shovel/%2F/s",
            "{'value':{'src-uri':'amqp://','src-queue':'q','dest-uri':'amqps://127.0.0.1:%d?certfile=guest.pem&keyfile=guest.key&%s'}}"
                .formatted(amqpPort, outcome.getKey()));
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        String status;
        while (!(status = api.succeed("GET", "shovels", "")).contains(outcome.getValue())) {
          assertThat(System.nanoTime()).as(status).isLessThan(deadline);
          Thread.sleep(20);
        }
      }
    }
  }

  @Test
  void withoutThePlainListenerOfRabbitMqAmqpNeedsTlsOnEveryPort() throws Exception {
    node.close();
    Files.writeString(file("rabbitmq.conf"), "listeners.tcp = none");
    startNode(Map.of("QUORATE_RABBITMQ_DIR", directory.toString()));

    assertThat(node.amqpPort()).as("the first open port").isEqualTo(amqpPort);
    try (Connection connection = factory(null).newConnection()) {
      assertThat(connection.isOpen()).isTrue();
    }
    try (Socket amqp = new Socket("127.0.0.1", mqttPort)) {
      amqp.getOutputStream().write(new byte[] {'A', 'M', 'Q', 'P', 0, 0, 9, 1});
      assertThat(amqp.getInputStream().read()).isEqualTo(-1);
    }
    try (Socket mqtt = new Socket("127.0.0.1", mqttPort)) {
      mqtt.getOutputStream().write(RabbitMqServiceTest.mqttConnect());
      assertThat(mqtt.getInputStream().readNBytes(4)).containsExactly(0x20, 2, 0, 0);
    }
  }

  @Test
  void aNodeWithoutAPlainPortIsInService() throws Exception {
    node.close();
    startNode(Map.of("QUORATE_AMQP_PLAIN", "false"));

    for (String check : List.of("is-in-service", "ready-to-serve-clients")) {
      assertThat(healthCheck(check)).isEqualTo("{\"status\":\"ok\"}");
    }
  }

  @Test
  void eachPortLogsWhyAHandshakeHasFailed() throws Exception {
    Queue<String> lines = new ConcurrentLinkedQueue<>();
    AppenderBase<ILoggingEvent> appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            lines.add(event.getFormattedMessage());
          }
        };
    appender.start();
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    root.addAppender(appender);
    try {
      for (int port : List.of(amqpPort, node.apiPort(), node.adminPort())) {
        for (String version : List.of("tls1_2", "tls1_3")) {
          lines.clear();
          String distrust = "openssl s_client -connect 127.0.0.1:%d -%s -verify_return_error";
          OpenSsl.run(directory, "! " + distrust.formatted(port, version) + " </dev/null");
          awaitLine(lines, "refuses this node's certificate");
        }
        lines.clear();
        try (Socket plain = new Socket("127.0.0.1", port)) {
          plain.getOutputStream().write("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.UTF_8));
          awaitLine(lines, "TLS failed: the client does not use TLS");
        }
      }
    } finally {
      root.detachAppender(appender);
    }
  }

  private static void awaitLine(Queue<String> lines, String part) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (lines.stream().noneMatch(line -> line.contains(part))) {
      assertThat(System.nanoTime()).as("'%s' in %s", part, lines).isLessThan(deadline);
      Thread.sleep(20);
    }
  }

  @Test
  void theEndOfTheCertificateIsAMetric() throws Exception {
    URL metrics = URI.create("http://127.0.0.1:" + node.httpPort() + "/metrics").toURL();
    try (InputStream page = metrics.openStream()) {
      assertThat(new String(page.readAllBytes(), StandardCharsets.UTF_8))
          .containsPattern("(?m)^quorate_certificate_end_seconds [1-9]");
    }
  }

  @Test
  void streamClientsAreToldTheNameAndThePortThatTheyReached() throws Exception {
    int plainPort = FreePort.reserve();
    int tlsPort = FreePort.reserve();
    node.close();
    startNode(
        Map.of(
            "QUORATE_AMQP_PLAIN", "false",
            "QUORATE_STREAM_PORT", "" + plainPort,
            "QUORATE_STREAM_TLS_PORT", "" + tlsPort));
    try (SSLSocket socket =
        (SSLSocket) context(guest).getSocketFactory().createSocket("127.0.0.1", tlsPort)) {
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setServerNames(List.of(new SNIHostName("streams.example")));
      socket.setSSLParameters(parameters);
      assertThat(openStreams(socket, "EXTERNAL", "")).contains("streams.example", "" + tlsPort);
    }
    try (Socket socket = new Socket("127.0.0.1", plainPort)) {
      assertThat(openStreams(socket, "PLAIN", "\0guest\0guest"))
          .contains("127.0.0.1", "" + plainPort);
    }
    try (Socket amqp = new Socket("127.0.0.1", plainPort)) {
      amqp.getOutputStream().write(new byte[] {'A', 'M', 'Q', 'P', 0, 0, 9, 1});
      assertThat(amqp.getInputStream().read()).isEqualTo(-1);
    }
  }

  /** Sends PeerProperties, SaslAuthenticate and Open. Returns the response to Open as text. */
  private static String openStreams(Socket socket, String mechanism, String login)
      throws IOException {
    socket.setSoTimeout(60_000);
    DataOutputStream out = new DataOutputStream(socket.getOutputStream());
    out.write(HexFormat.of().parseHex("0000000c001100010000000100000000"));
    out.writeInt(14 + mechanism.length() + login.length());
    out.write(HexFormat.of().parseHex("0013000100000002"));
    out.writeUTF(mechanism);
    out.writeInt(login.length());
    out.writeBytes(login);
    out.write(HexFormat.of().parseHex("0000000b001500010000000300012f"));
    DataInputStream in = new DataInputStream(socket.getInputStream());
    for (int i = 0; i < 3; i++) { // two responses, and Tune
      in.skipNBytes(in.readInt());
    }
    return new String(in.readNBytes(in.readInt()), StandardCharsets.ISO_8859_1);
  }

  private Path file(String name) {
    return directory.resolve(name);
  }

  private KeyStore firstIdentity(String name) throws Exception {
    if (!FIRST_IDENTITIES.containsKey(name)) {
      FIRST_IDENTITIES.put(name, newIdentity(name));
    }
    return FIRST_IDENTITIES.get(name);
  }

  private KeyStore newIdentity(String name) throws Exception {
    Path files = Files.createTempDirectory(directory, name);
    OpenSsl.run(
        files,
        """
        openssl req -x509 -config /dev/null -newkey rsa:2048 -nodes -days 90 -subj /CN=%s \
          -addext subjectAltName=DNS:localhost,IP:127.0.0.1 -keyout key -out certificate
        openssl pkcs12 -export -in certificate -inkey key -name one -passout pass:%s -out store
        """
            .formatted(name, new String(SECRET)));
    KeyStore loaded = KeyStore.getInstance("PKCS12");
    try (InputStream in = Files.newInputStream(files.resolve("store"))) {
      loaded.load(in, SECRET);
    }
    return loaded;
  }

  private void writePem(KeyStore of, String name) throws Exception {
    Files.writeString(
        file(name + ".pem"), pem("CERTIFICATE", of.getCertificate("one").getEncoded()));
    Files.writeString(
        file(name + ".key"), pem("PRIVATE KEY", of.getKey("one", SECRET).getEncoded()));
  }

  private static String pem(String kind, byte[] der) {
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
        .formatted(kind, Base64.getMimeEncoder().encodeToString(der), kind);
  }

  private SSLContext context(@Nullable KeyStore client) throws Exception {
    KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    trusted.load(null, null);
    trusted.setCertificateEntry("node", identity.getCertificate("one"));
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(trusted);
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(client, SECRET);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(client == null ? null : keys.getKeyManagers(), trust.getTrustManagers(), null);
    return context;
  }

  private ConnectionFactory factory(@Nullable KeyStore client) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost("localhost");
    factory.setPort(amqpPort);
    factory.useSslProtocol(context(client));
    factory.enableHostnameVerification();
    factory.setAutomaticRecoveryEnabled(false);
    return factory;
  }

  @Test
  void messagesPassEncrypted() throws Exception {
    try (Connection connection = factory(null).newConnection()) {
      var channel = connection.createChannel();
      String queue = channel.queueDeclare().getQueue();
      channel.basicPublish("", queue, null, new byte[300_000]);
      assertThat(channel.basicGet(queue, true).getBody()).hasSize(300_000);
    }
  }

  /** Clients of MQTT look for ports of their own. The certificate names the user there, too. */
  @Test
  void mqttHasItsPorts() throws Exception {
    for (SocketFactory sockets :
        List.of(SocketFactory.getDefault(), context(guest).getSocketFactory())) {
      int port = sockets instanceof SSLSocketFactory ? mqttTlsPort : mqttPort;
      try (Socket socket = sockets.createSocket("127.0.0.1", port)) {
        String connect = "100d 0004 4d515454 04 02 003c 0001 78"; // MQTT 3.1.1, without a password
        socket.getOutputStream().write(HexFormat.of().parseHex(connect.replace(" ", "")));
        assertThat(socket.getInputStream().readNBytes(4))
            .as("CONNACK")
            .containsExactly(32, 2, 0, 0);
      }
    }
  }

  @Test
  void stompKeepsToTheMechanismsOfAmqpAndLogsInByACertificate() throws Exception {
    int plainPort = FreePort.reserve();
    int tlsPort = FreePort.reserve();
    node.close();
    startNode(
        Map.of(
            "QUORATE_AMQP_PLAIN",
            "false",
            "QUORATE_AMQP_MECHANISMS",
            "PLAIN,EXTERNAL",
            "QUORATE_STOMP_PORT",
            "" + plainPort,
            "QUORATE_STOMP_TLS_PORT",
            "" + tlsPort));
    SocketFactory plain = SocketFactory.getDefault();
    for (int port : List.of(tlsPort, amqpPort)) {
      assertThat(askStomp(context(guest).getSocketFactory(), port, "")).startsWith("CONNECTED");
    }
    assertThat(askStomp(context(null).getSocketFactory(), tlsPort, "")).contains("Access refused");
    assertThat(askStomp(plain, plainPort, "")).contains("Access refused");
    assertThat(askStomp(plain, plainPort, "login:guest\npasscode:guest\n")).startsWith("CONNECTED");
  }

  private static String askStomp(SocketFactory sockets, int port, String login) throws IOException {
    try (Socket socket = sockets.createSocket("127.0.0.1", port)) {
      String frames = "CONNECT\n" + login + "\n\0DISCONNECT\n\n\0";
      socket.getOutputStream().write(frames.getBytes(StandardCharsets.UTF_8));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void certificateReplacesThePassword() throws Exception {
    login(guest);

    ConnectionFactory without = factory(null);
    without.setSaslConfig(DefaultSaslConfig.EXTERNAL);
    assertThatThrownBy(without::newConnection).hasMessageContaining("ACCESS_REFUSED");

    // not issued by the authority of clients, although the node itself has it
    ConnectionFactory stranger = factory(identity);
    stranger.setSaslConfig(DefaultSaslConfig.EXTERNAL);
    assertThatThrownBy(stranger::newConnection).isNotNull();
  }

  @Test
  void certificatesAreReadAgain() throws Exception {
    identity = newIdentity("localhost");
    guest = newIdentity("guest");
    assertThatThrownBy(() -> login(guest)).hasMessageContaining("PKIX");
    writePem(identity, "node");
    writePem(guest, "guest"); // which is also the authority of clients
    long deadline = System.nanoTime() + 20_000_000_000L;
    while (true) {
      try {
        login(guest);
        return;
      } catch (IOException e) {
        assertThat(System.nanoTime()).as("the old certificate is still used").isLessThan(deadline);
        Thread.sleep(200);
      }
    }
  }

  private void login(KeyStore client) throws Exception {
    ConnectionFactory certified = factory(client);
    certified.setSaslConfig(DefaultSaslConfig.EXTERNAL);
    certified.newConnection().close();
  }

  @Test
  void administratorsLogInWithCertificates() throws Exception {
    Path both = file("both.pem");
    Files.writeString(
        both, Files.readString(file("guest.pem")) + Files.readString(file("guest.key")));
    assertThat(quorate("--certificate", both.toString(), "user", "list")).contains("guest");
    Files.writeString(
        both, Files.readString(file("node.pem")) + Files.readString(file("node.key")));
    assertThat(quorate("--certificate", both.toString(), "user", "list"))
        .contains("expected a user and a password, a certificate");
    assertThat(quorate("--user", "alice", "user", "list")).contains("invalid user or password");
    assertThat(expiration("1/weeks")).isEqualTo("{\"status\":\"ok\"}");
    assertThat(expiration("10/years")).contains("the certificate expires on", "\"amqp/ssl\"");
  }

  @Test
  void certificatesCanBeForMessagingOnly() throws Exception {
    assertThat(statusWithCertificate()).isEqualTo(200);
    node.close();
    startNode(Map.of("QUORATE_ADMIN_CERTIFICATE_LOGIN", "false"));
    login(guest);
    assertThat(statusWithCertificate()).isEqualTo(401);
    Path both = file("both.pem");
    Files.writeString(
        both, Files.readString(file("guest.pem")) + Files.readString(file("guest.key")));
    assertThat(quorate("--certificate", both.toString(), "user", "list"))
        .contains("expected a user and a password");
  }

  private int statusWithCertificate() throws Exception {
    URI users = URI.create("https://localhost:" + node.apiPort() + "/api/users");
    return HttpClient.newBuilder()
        .sslContext(context(guest))
        .build()
        .send(HttpRequest.newBuilder(users).build(), HttpResponse.BodyHandlers.discarding())
        .statusCode();
  }

  @Test
  void rabbitmqctlNeedsNoOptionForTls() {
    StringWriter out = new StringWriter();
    List<String> words =
        List.of(
            "https://127.0.0.1:" + node.apiPort(),
            file("data").resolve("operator.key").toString(),
            "list_users");
    RabbitMqCtl.run(words, () -> null, new PrintWriter(out), new PrintWriter(out));
    assertThat(out.toString()).contains("guest\t[administrator]");
  }

  /** The certificate is for the name of a service, and the operator is inside the pod. */
  @Test
  void theOperatorNeedsNoOptionForTls() {
    String key = file("data").resolve("operator.key").toString();
    Map<String, String> noAuthority = Map.of("QUORATE_CA", "");
    assertThat(quorate(noAuthority, "--key", key, "user", "list")).contains("guest");
    assertThat(quorate(noAuthority, "user", "list")).contains("a node with TLS needs --ca");
    Map<String, String> otherAuthority = Map.of("QUORATE_CA", file("guest.pem").toString());
    assertThat(quorate(otherAuthority, "--key", key, "user", "list"))
        .contains("is not from the authority in --ca");
  }

  @Test
  void theDistinguishedNameLogsInIfTheCommonNameIsNoUser() throws Exception {
    String key = file("data").resolve("operator.key").toString();
    quorate("--key", key, "user", "add", "CN=guest");
    quorate("--key", key, "user", "grant", "CN=guest", "/");
    assertThat(publishesAs("guest")).isTrue();
    quorate("--key", key, "user", "delete", "guest", "--yes");
    assertThat(publishesAs("CN=guest")).isTrue();
  }

  /** The broker accepts only the own name as the property user-id. */
  private boolean publishesAs(String user) throws Exception {
    ConnectionFactory certified = factory(guest);
    certified.setSaslConfig(DefaultSaslConfig.EXTERNAL);
    try (Connection connection = certified.newConnection()) {
      var channel = connection.createChannel();
      channel.confirmSelect();
      channel.basicPublish(
          "", "none", new AMQP.BasicProperties.Builder().userId(user).build(), new byte[0]);
      return channel.waitForConfirms();
    }
  }

  @Test
  void certificatesMechanismsAndVersionsCanBeRequired() throws Exception {
    node.close();
    startNode(
        Map.of(
            "QUORATE_TLS_REQUIRE_CLIENT_CERTIFICATE", "true",
            "QUORATE_TLS_VERSIONS", "tlsv1.3",
            "QUORATE_AMQP_MECHANISMS", "PLAIN",
            "QUORATE_MQTT_MECHANISMS", "PLAIN"));
    factory(guest).newConnection().close();
    assertThatThrownBy(factory(null)::newConnection).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> login(guest)).hasMessageContaining("No compatible authentication");
    for (int port : List.of(mqttTlsPort, node.adminPort(), node.apiPort())) {
      try (var old =
          (SSLSocket) context(guest).getSocketFactory().createSocket("localhost", port)) {
        old.setEnabledProtocols(new String[] {"TLSv1.2"});
        assertThatThrownBy(old::startHandshake).isInstanceOf(IOException.class);
      }
    }
    try (Socket socket = new Socket("127.0.0.1", mqttPort)) {
      socket.getOutputStream().write(HexFormat.of().parseHex("100d00044d5154540402003c000178"));
      assertThat(socket.getInputStream().readNBytes(4)).as("CONNACK").containsExactly(32, 2, 0, 4);
    }
  }

  @Test
  void healthIsEncryptedOnlyWithHttpTls() throws Exception {
    assertThat(liveness("http")).isEqualTo("live\n");
    node.close();
    startNode(Map.of("QUORATE_HTTP_TLS", "true"));
    assertThat(liveness("https")).isEqualTo("live\n");
    assertThatThrownBy(() -> liveness("http")).isInstanceOf(IOException.class);
  }

  @Test
  void theHttpApiHasAPlainPortOnlyOnRequest() throws Exception {
    assertThat(Files.readAllLines(file("data").resolve(PortsFile.NAME)))
        .noneMatch(line -> line.startsWith("http "));
    node.close();
    int plainPort = FreePort.reserve();
    startNode(Map.of("QUORATE_API_PLAIN_PORT", Integer.toString(plainPort)));
    assertBothPortsOfTheApi(plainPort, node.apiPort());
  }

  @Test
  void theHttpApiHasBothPortsOfRabbitMqsConfiguration() throws Exception {
    node.close();
    int plainPort = FreePort.reserve();
    int tlsPort = FreePort.reserve();
    Path rabbitMq = Files.createDirectory(file("rabbitmq"));
    Files.writeString(
        rabbitMq.resolve("rabbitmq.conf"),
        """
        ssl_options.certfile = %1$s
        ssl_options.keyfile = %2$s
        listeners.ssl.default = %3$d
        management.ssl.certfile = %1$s
        management.ssl.keyfile = %2$s
        management.ssl.port = %4$d
        management.tcp.port = %5$d
        """
            .formatted(file("node.pem"), file("node.key"), amqpPort, tlsPort, plainPort));
    Configuration settings =
        Configuration.load(
            null,
            Map.of(),
            Map.of(
                "rabbitmq.dir", rabbitMq.toString(),
                "bind.host", "127.0.0.1",
                "data.dir", file("data").toString(),
                "raft.port", Integer.toString(raftPort),
                "amqp.port", "0",
                "admin.port", "0",
                "http.port", "0"));
    assertThat(settings.warnings()).noneMatch(line -> line.contains("management."));
    node = NodeAssembly.start(settings, new CompletableFuture<>());
    assertBothPortsOfTheApi(plainPort, tlsPort);
  }

  private void assertBothPortsOfTheApi(int plainPort, int tlsPort) throws Exception {
    String plain = "http://localhost:" + plainPort + "/api/";
    String encrypted = "https://localhost:" + tlsPort + "/api/";
    for (String api : List.of(plain, encrypted)) {
      assertThat(call("GET", api + "whoami", "guest").body()).contains("\"name\":\"guest\"");
      assertThat(call("GET", api + "whoami", "wrong").statusCode()).isEqualTo(401);
    }
    // A browser drops a cookie with this attribute if it comes without TLS.
    assertThat(sessionCookie(plain)).doesNotContain("Secure");
    assertThat(sessionCookie(encrypted)).endsWith("; Secure");
    assertThatThrownBy(() -> call("GET", encrypted.replace("https", "http") + "whoami", "guest"))
        .isInstanceOf(IOException.class);
    assertThat(Files.readAllLines(file("data").resolve(PortsFile.NAME)))
        .contains("http 127.0.0.1 " + plainPort, "https 127.0.0.1 " + tlsPort);
  }

  private String sessionCookie(String api) throws Exception {
    return call("POST", api + "quorate/v1/session", "guest")
        .headers()
        .firstValue("set-cookie")
        .orElseThrow();
  }

  private HttpResponse<String> call(String method, String url, String password) throws Exception {
    byte[] login = ("guest:" + password).getBytes(StandardCharsets.UTF_8);
    return HttpClient.newBuilder()
        .sslContext(context(null))
        .build()
        .send(
            HttpRequest.newBuilder(URI.create(url))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .header("authorization", "Basic " + Base64.getEncoder().encodeToString(login))
                .build(),
            HttpResponse.BodyHandlers.ofString());
  }

  private String liveness(String scheme) throws Exception {
    URI page = URI.create("%s://localhost:%d/health/live".formatted(scheme, node.httpPort()));
    return HttpClient.newBuilder()
        .sslContext(context(null))
        .build()
        .send(HttpRequest.newBuilder(page).build(), HttpResponse.BodyHandlers.ofString())
        .body();
  }

  private String expiration(String within) throws Exception {
    return healthCheck("certificate-expiration/" + within);
  }

  /** Of the HTTP API, with the certificate of {@code guest}. */
  private String healthCheck(String name) throws Exception {
    String path = "https://localhost:%d/api/health/checks/%s";
    return HttpClient.newBuilder()
        .sslContext(context(guest))
        .build()
        .send(
            HttpRequest.newBuilder(URI.create(path.formatted(node.apiPort(), name))).build(),
            HttpResponse.BodyHandlers.ofString())
        .body();
  }

  private String quorate(String... args) {
    return quorate(Map.of("QUORATE_CA", file("node.pem").toString()), args);
  }

  private String quorate(Map<String, String> variables, String... args) {
    Map<String, String> environment = new HashMap<>(variables);
    environment.put(Quorate.ENVIRONMENT_VARIABLE, "localhost:" + node.adminPort());
    environment.put("QUORATE_PASSWORD", "secret");
    StringWriter out = new StringWriter();
    PrintWriter writer = new PrintWriter(out);
    Quorate.run(args, writer, writer, environment);
    return out.toString();
  }
}
