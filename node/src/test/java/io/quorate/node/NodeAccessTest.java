package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.ShutdownSignalException;
import com.rabbitmq.client.impl.CredentialsProvider;
import com.rabbitmq.client.impl.CredentialsRefreshService;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Who gets into a node. */
@Tag("logins")
@Timeout(120)
class NodeAccessTest extends NodeFixture {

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
}
