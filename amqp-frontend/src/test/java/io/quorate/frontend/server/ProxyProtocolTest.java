package io.quorate.frontend.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.impl.AMQConnection;
import com.rabbitmq.client.impl.SocketFrameHandler;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.raftqueue.api.rights.Permissions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The test is its own proxy. {@code HaProxyIT} has a real one, and the other protocols. */
@Tag("frontend")
@Timeout(120)
class ProxyProtocolTest {

  private static final String PROXY = "127.0.0.1";
  private static final String AMQP = "AMQP\0\0\u0009\u0001";
  private static final String HEADER = "PROXY TCP4 192.0.2.7 192.0.2.1 4711 5672\r\n";

  private static TestBroker broker;

  @BeforeAll
  static void start() throws Exception {
    broker = behind(PROXY, Duration.ofMinutes(5));
    broker.putUser("alice", Set.of(), Map.of("/", Permissions.ALL));
  }

  private static TestBroker behind(String proxy, Duration timeout) throws Exception {
    return new TestBroker(
        settings ->
            settings
                .with(ProxySettings.PROXIES, List.of(ProxySettings.Network.parse(proxy)))
                .with(AmqpSettings.HANDSHAKE_TIMEOUT, timeout));
  }

  @AfterAll
  static void stop() throws Exception {
    broker.close();
  }

  /** Sends the header octet by octet. */
  private static Connection connect(String header, String user) throws Exception {
    Socket socket = new Socket(PROXY, broker.port());
    socket.setTcpNoDelay(true);
    for (byte octet :
        header.startsWith("PROXY")
            ? header.getBytes(ISO_8859_1)
            : HexFormat.of().parseHex("0d0a0d0a000d0a515549540a" + header.replace(" ", ""))) {
      socket.getOutputStream().write(octet);
    }
    ConnectionFactory factory = broker.factory();
    factory.setUsername(user);
    factory.setPassword(user);
    AMQConnection connection =
        new AMQConnection(factory.params(null), new SocketFrameHandler(socket));
    connection.start();
    return connection;
  }

  @ParameterizedTest
  @CsvSource({
    "'PROXY TCP4 192.0.2.7 192.0.2.1 4711 5672\r\n', 192.0.2.7:4711",
    "'PROXY TCP6 2001:db8::7 2001:db8::1 4712 5672\r\n', 2001:db8:0:0:0:0:0:7:4712",
    "'PROXY UNKNOWN\r\n', 127.0.0.1:",
    "21 11 000c c0000208 c0000201 1267 1628, 192.0.2.8:4711",
    "21 11 0013 c0000209 c0000201 1267 1628 ea0004 01616263, 192.0.2.9:4711", // as from AWS
    "20 00 0000, 127.0.0.1:"
  })
  void theClientHasTheAddressInTheHeader(String header, String address) throws Exception {
    try (Connection connection = connect(header, "alice")) {
      connection.createChannel();
      assertThat(broker.server.list().get()).anyMatch(one -> one.name().startsWith(address));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"PROXY TCP4 127.0.0.1 127.0.0.1 1 5672\r\n", "20 00 0000"})
  void aClientBehindAProxyIsNeverLocal(String header) {
    assertThatThrownBy(() -> connect(header, "guest"))
        .isInstanceOf(AuthenticationFailureException.class);
  }

  /** The first octet of the answer; -1 if the connection is closed without one. */
  private static int answer(TestBroker to, String text) throws IOException {
    try (Socket socket = new Socket(PROXY, to.port())) {
      socket.setSoTimeout(60_000);
      socket.getOutputStream().write(text.getBytes(ISO_8859_1));
      return socket.getInputStream().read();
    } catch (SocketException e) {
      return -1; // with unread input it is reset
    }
  }

  @Test
  void aProxyMustSendOneValidHeader() throws Exception {
    assertThat(answer(broker, HEADER + AMQP)).as("a method frame").isEqualTo(1);
    for (String text :
        List.of(
            AMQP,
            "PROXY TCP4 localhost 192.0.2.1 1 2\r\n" + AMQP,
            "PROXY " + "x".repeat(200),
            "POST / HTTP/1.1\r\n\r\n")) {
      assertThat(answer(broker, text)).as(text).isEqualTo(-1);
    }
    assertThat(answer(broker, HEADER + HEADER + AMQP)).isNotEqualTo(1);
  }

  @Test
  void theHeaderMustComeInTime() throws Exception {
    try (TestBroker impatient = behind("127.0.0.0/8", Duration.ofSeconds(1))) {
      assertThat(answer(impatient, "PROXY TCP4")).isEqualTo(-1);
    }
  }

  @Test
  void othersMustSendNone() throws Exception {
    try (TestBroker other = behind("192.0.2.0/24", Duration.ofMinutes(5))) {
      assertThat(answer(other, HEADER + AMQP)).isEqualTo(-1);
      other.factory().newConnection().close();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.0/9, 10.127.255.255, true",
    "10.0.0.0/9, 10.128.0.0, false",
    "10.0.0.1, 10.0.0.0, false",
    "0.0.0.0/0, 255.0.0.1, true",
    "::/0, 10.0.0.1, false",
    "fd00::/8, fdff::1, true"
  })
  void networks(String network, String address, boolean isInside) throws Exception {
    assertThat(ProxySettings.Network.parse(network).contains(InetAddress.getByName(address)))
        .isEqualTo(isInside);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"localhost", "10.0.0.0/33", "10.0.0.0/", "10.0.0", "10.0.0.256", "1::2::3", ""})
  void otherTextsAreNoNetworks(String text) {
    assertThatThrownBy(() -> ProxySettings.Network.parse(text))
        .hasMessageContaining("expected an IP address or a network");
  }
}
