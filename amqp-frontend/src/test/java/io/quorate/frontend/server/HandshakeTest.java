package io.quorate.frontend.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.quorate.amqp.protocol.FrameDecoder;
import io.quorate.amqp.protocol.FrameHandler;
import io.quorate.amqp.protocol.FrameWriter;
import io.quorate.amqp.protocol.Method;
import io.quorate.amqp.protocol.MethodCodec;
import io.quorate.amqp.protocol.ReplyCode;
import io.quorate.amqp.protocol.method.BasicGet;
import io.quorate.amqp.protocol.method.BasicGetOk;
import io.quorate.amqp.protocol.method.BasicPublish;
import io.quorate.amqp.protocol.method.ChannelOpen;
import io.quorate.amqp.protocol.method.ChannelOpenOk;
import io.quorate.amqp.protocol.method.ConnectionClose;
import io.quorate.amqp.protocol.method.ConnectionCloseOk;
import io.quorate.amqp.protocol.method.ConnectionOpen;
import io.quorate.amqp.protocol.method.ConnectionOpenOk;
import io.quorate.amqp.protocol.method.ConnectionStart;
import io.quorate.amqp.protocol.method.ConnectionStartOk;
import io.quorate.amqp.protocol.method.ConnectionTune;
import io.quorate.amqp.protocol.method.ConnectionTuneOk;
import io.quorate.amqp.protocol.method.QueueDeclare;
import io.quorate.amqp.protocol.method.QueueDeclareOk;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.core.connection.FrontendContext;
import io.quorate.frontend.core.connection.UsageCounts;
import io.quorate.frontend.core.events.Monitoring;
import io.quorate.frontend.core.metrics.FrontendMetrics;
import io.quorate.frontend.transform.Transformations;
import io.quorate.mqtt.MqttNode;
import io.quorate.raftqueue.settings.SettingValues;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("frontend")
@ExtendWith(SharedBroker.class)
class HandshakeTest {

  private final TestBroker broker;

  HandshakeTest(TestBroker broker) {
    this.broker = broker;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\26\3\1\2\0\1",
        "AMQP\1\1\0\012",
        "AMQP\0\2\0\0",
        "POST / HTTP/1.1\r\n\r\n",
        "AMQP\2\1\0\0"
      })
  void another_protocol_receives_the_protocol_header(String opening) throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      client.sendBytes(opening.getBytes(StandardCharsets.ISO_8859_1));
      assertThat(client.rest()).isEqualTo(new byte[] {'A', 'M', 'Q', 'P', 0, 0, 9, 1});
    }
  }

  @Test
  void a_client_of_0_9_is_taken_for_one_of_0_9_1() throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      client.sendBytes("AMQP\1\1\0\11".getBytes(StandardCharsets.ISO_8859_1));
      assertThat(client.expect(0, ConnectionStart.class).versionMinor()).isEqualTo(9);
    }
  }

  @Test
  void it_is_the_client_that_closes_the_socket_after_close_ok() throws Exception {
    try (TestBroker patient =
            new TestBroker(
                config -> config.with(AmqpSettings.CLOSE_TIMEOUT, Duration.ofSeconds(4)));
        RawClient client = RawClient.open(patient.port())) {
      client.closesWhenAnswered = false;
      client.send(0, new ConnectionClose(200, "bye", 0, 0));
      client.send(0, new ConnectionClose(200, "bye", 0, 0));
      client.expect(0, ConnectionCloseOk.class);
      long answered = System.nanoTime();
      client.expectEnd();
      assertThat(System.nanoTime() - answered).isGreaterThan(1_500_000_000L);
    }
  }

  @Test
  void start_says_who_we_are_and_what_we_can() throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      client.sendHeader();
      ConnectionStart start = client.expect(0, ConnectionStart.class);
      assertThat(start.mechanisms()).isEqualTo("PLAIN AMQPLAIN ANONYMOUS");
      assertThat(start.locales()).isEqualTo("en_US");
      // clients switch on by these what they know of RabbitMQ
      assertThat(start.serverProperties())
          .containsOnlyKeys(
              "product",
              "version",
              "platform",
              "information",
              "quorate_version",
              "quorate_level",
              "capabilities",
              "cluster_name")
          .containsEntry("cluster_name", "test")
          .containsEntry("product", "RabbitMQ")
          .containsEntry("version", "4.2.0");
      assertThat(start.serverProperties().get("information")).asString().startsWith("Quorate");
      assertThat(start.serverProperties().get("capabilities"))
          .asInstanceOf(org.assertj.core.api.InstanceOfAssertFactories.MAP)
          .containsEntry("publisher_confirms", true)
          .containsEntry("basic.nack", true)
          .containsEntry("consumer_cancel_notify", true)
          .containsEntry("connection.blocked", true);
    }
  }

  @Test
  void amqplain_is_understood() throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      client.sendHeader();
      client.expect(0, ConnectionStart.class);
      client.login("AMQPLAIN", "\5LOGINS\0\0\0\5guest\10PASSWORDS\0\0\0\5guest");
      client.expect(0, ConnectionTune.class);
    }
  }

  /** As in RabbitMQ, whose user guest may log in from this machine. */
  @Test
  void anonymous_is_guest() throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      client.sendHeader();
      client.expect(0, ConnectionStart.class);
      client.login("ANONYMOUS", "");
      client.expect(0, ConnectionTune.class);
    }
  }

  @Test
  void a_wrong_password_is_refused_with_a_reason_to_those_who_understand() throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      client.sendHeader();
      client.expect(0, ConnectionStart.class);
      client.login("PLAIN", "\0guest\0wrong");
      ConnectionClose close = client.expectConnectionError(ReplyCode.ACCESS_REFUSED);
      assertThat(close.replyText())
          .contains("Login was refused using authentication mechanism PLAIN");
    }
  }

  @Test
  void guest_may_not_connect_from_another_machine() {
    assertThat(remoteLogin(Set.of("guest")))
        .isInstanceOfSatisfying(
            ConnectionClose.class,
            close -> {
              assertThat(close.replyCode()).isEqualTo(ReplyCode.ACCESS_REFUSED.code());
              assertThat(close.replyText()).contains("Login was refused");
            });
    assertThat(remoteLogin(Set.of())).isInstanceOf(ConnectionTune.class);
  }

  /** The answer to a right login as guest from an address that is not loopback. */
  private Method remoteLogin(Set<String> loopbackUsers) {
    FrontendContext context =
        new FrontendContext(
            SettingValues.DEFAULTS
                .with(AmqpSettings.PORT, 0)
                .with(AmqpSettings.LOOPBACK_USERS, loopbackUsers),
            broker.queues(),
            new FrontendMetrics(new SimpleMeterRegistry()),
            System::nanoTime,
            new RandomNames(),
            new UsageCounts(),
            new Transformations(1_000),
            Monitoring.NONE);
    EmbeddedChannel socket =
        new EmbeddedChannel(
            new SocketHandler(context, new MqttNode(context), new PendingLogins(1), null, false)) {
          @Override
          protected SocketAddress remoteAddress0() {
            return new InetSocketAddress("192.0.2.7", 4711);
          }

          @Override
          protected SocketAddress localAddress0() {
            return new InetSocketAddress("192.0.2.1", 5672);
          }
        };
    ByteBufWriter login = new ByteBufWriter(Unpooled.buffer());
    FrameWriter.protocolHeader(login);
    FrameWriter.method(
        login,
        0,
        new ConnectionStartOk(
            RawClient.AUTHENTICATION_FAILURE_CLOSE,
            "PLAIN",
            "\0guest\0guest".getBytes(StandardCharsets.UTF_8),
            "en_US"));
    socket.writeInbound(login.buffer());
    List<Method> heard = new ArrayList<>();
    FrameDecoder decoder = FrameDecoder.forClient(AmqpSettings.MIN_FRAME_MAX_BYTES);
    long deadline = System.nanoTime() + 10_000_000_000L;
    while (heard.size() < 2 && System.nanoTime() < deadline) {
      socket.runPendingTasks();
      ByteBuf out = socket.readOutbound();
      if (out == null) {
        LockSupport.parkNanos(1_000_000); // a refusal takes a second
        continue;
      }
      decoder.feed(
          out.nioBuffer(),
          new FrameHandler() {
            @Override
            public void onProtocolHeader() {}

            @Override
            public void onUnsupportedProtocolHeader(byte[] received) {}

            @Override
            public void onFrame(int type, int channel, ByteBuffer payload) {
              heard.add(MethodCodec.read(payload));
            }
          });
      out.release();
    }
    socket.finishAndReleaseAll();
    assertThat(heard).hasSize(2);
    return heard.get(1);
  }

  @Test
  void a_wrong_password_closes_the_socket_of_others() throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      client.sendHeader();
      client.expect(0, ConnectionStart.class);
      client.send(
          0,
          new ConnectionStartOk(
              Map.of(), "PLAIN", "\0guest\0wrong".getBytes(StandardCharsets.UTF_8), "en_US"));
      client.expectEnd();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "guest", "\0guest", "a\0b\0c\0d"})
  void a_malformed_response_closes_the_socket(String response) throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      client.sendHeader();
      client.expect(0, ConnectionStart.class);
      client.login("PLAIN", response);
      client.expectEnd();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"KERBEROS_V4", "EXTERNAL", "plain", ""})
  void an_unknown_mechanism_closes_the_socket(String mechanism) throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      client.sendHeader();
      client.expect(0, ConnectionStart.class);
      client.login(mechanism, "\0guest\0guest");
      client.expectEnd();
    }
  }

  static Stream<ConnectionTuneOk> badTunes() {
    return Stream.of(
        new ConnectionTuneOk(0, 131_072, 0),
        new ConnectionTuneOk(2048, 131_072, 0),
        new ConnectionTuneOk(2047, 0, 0),
        new ConnectionTuneOk(2047, 131_073, 0),
        new ConnectionTuneOk(2047, 4095, 0));
  }

  @ParameterizedTest
  @MethodSource("badTunes")
  void tune_ok_may_not_ask_for_more_than_was_offered(ConnectionTuneOk tuneOk) throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      client.sendHeader();
      client.expect(0, ConnectionStart.class);
      client.login("PLAIN", "\0guest\0guest");
      client.expect(0, ConnectionTune.class);
      client.send(0, tuneOk);
      client.expectConnectionError(ReplyCode.NOT_ALLOWED);
    }
  }

  @Test
  void an_unknown_vhost_is_not_allowed() throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      client.sendHeader();
      client.expect(0, ConnectionStart.class);
      client.login("PLAIN", "\0guest\0guest");
      ConnectionTune tune = client.expect(0, ConnectionTune.class);
      client.send(0, new ConnectionTuneOk(10, tune.frameMax(), 0));
      client.send(0, new ConnectionOpen("nowhere"));
      ConnectionClose close = client.expectConnectionError(ReplyCode.NOT_ALLOWED);
      assertThat(close.replyText()).contains("vhost nowhere not found");
      assertThat(close.classId()).isEqualTo(10);
      assertThat(close.methodId()).isEqualTo(40);
    }
  }

  static Stream<Method> outOfPlace() {
    return Stream.of(
        new ConnectionTuneOk(1, 4096, 0), new ConnectionOpen("/"), new ConnectionOpenOk());
  }

  @ParameterizedTest
  @MethodSource("outOfPlace")
  void a_method_out_of_place_is_invalid(Method method) throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      client.sendHeader();
      client.expect(0, ConnectionStart.class);
      client.send(0, method);
      client.expectConnectionError(ReplyCode.COMMAND_INVALID);
    }
  }

  @Test
  void channel_methods_before_open_are_an_error() throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      client.sendHeader();
      client.expect(0, ConnectionStart.class);
      client.send(1, new QueueDeclareOk("q", 0, 0));
      client.expectConnectionError(ReplyCode.CHANNEL_ERROR);
    }
  }

  @Test
  void a_large_frame_before_tune_is_refused_and_after_it_accepted() throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      client.sendHeader();
      client.expect(0, ConnectionStart.class);
      client.sendBytes(new byte[] {1, 0, 0, 0, 1, 0, 0});
      client.expectEnd();
    }
    try (RawClient client = RawClient.open(broker.port()).openChannel(1)) {
      String body = "x".repeat((1 << 17) - 8); // all that 128 KiB have room for
      client.send(1, new QueueDeclare("", false, false, true, false, false, Map.of()));
      String queue = client.expect(1, QueueDeclareOk.class).queue();
      client.send(1, new BasicPublish("", queue, false, false));
      client.sendContentHeader(1, body.length());
      client.sendBody(1, body);
      client.send(1, new BasicGet(queue, true));
      assertThat(client.expect(1, BasicGetOk.class).messageCount()).isZero();
    }
  }

  @Test
  void silent_connections_do_not_keep_others_out() throws Exception {
    try (TestBroker small = new TestBroker(config -> config.with(AmqpSettings.MAX_HANDSHAKES, 2));
        RawClient oldest = new RawClient(small.port())) {
      oldest.sendHeader();
      oldest.expect(0, ConnectionStart.class);
      try (RawClient second = new RawClient(small.port())) {
        second.sendHeader();
        second.expect(0, ConnectionStart.class);
        small.connect().close();
        oldest.expectEnd();
        second.login("PLAIN", "\0guest\0guest");
        second.expect(0, ConnectionTune.class);
      }
    }
  }

  @Test
  void the_channels_of_all_connections_are_bounded() throws Exception {
    try (TestBroker small = new TestBroker(config -> config.with(AmqpSettings.MAX_CHANNELS, 2));
        RawClient first = RawClient.open(small.port()).openChannel(1);
        RawClient second = RawClient.open(small.port()).openChannel(1)) {
      second.send(2, new ChannelOpen());
      assertThat(second.expect(0, ConnectionClose.class).replyText())
          .contains("number of channels opened on this node", "limit of 2");
      second.send(0, new ConnectionCloseOk());
      second.expectEnd();
      first.openChannel(2);
    }
  }

  @Test
  void a_client_that_says_nothing_is_dropped() throws Exception {
    try (TestBroker impatient =
            new TestBroker(
                config -> config.with(AmqpSettings.HANDSHAKE_TIMEOUT, Duration.ofSeconds(2)));
        RawClient silent = new RawClient(impatient.port());
        RawClient slow = new RawClient(impatient.port())) {
      slow.sendHeader();
      slow.expect(0, ConnectionStart.class);
      slow.expectEnd();
      silent.expectEnd();
    }
  }

  @Test
  void a_client_may_close_during_the_handshake() throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      client.sendHeader();
      client.expect(0, ConnectionStart.class);
      client.send(0, new ConnectionClose(200, "changed my mind", 0, 0));
      client.expect(0, ConnectionCloseOk.class);
      client.expectEnd();
    }
  }

  /** Everything up to the first question in one write, before the server has said a word. */
  private static void sendAllAtOnce(RawClient client, String password, String vhost)
      throws Exception {
    client.gather();
    client.sendHeader();
    client.login("PLAIN", "\0guest\0" + password);
    client.send(0, new ConnectionTuneOk(10, 8192, 0));
    client.send(0, new ConnectionOpen(vhost));
    client.send(1, new ChannelOpen());
    client.send(1, new QueueDeclare("", false, false, true, false, false, Map.of()));
    client.flush();
  }

  @Test
  void a_client_may_say_everything_at_once() throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      sendAllAtOnce(client, "guest", "/");
      client.expect(0, ConnectionStart.class);
      client.expect(0, ConnectionTune.class);
      client.expect(0, ConnectionOpenOk.class);
      client.expect(1, ChannelOpenOk.class);
      client.expect(1, QueueDeclareOk.class);
    }
  }

  @Test
  void what_is_sent_ahead_does_not_count_if_the_password_is_wrong() throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      sendAllAtOnce(client, "wrong", "/");
      client.expect(0, ConnectionStart.class);
      ConnectionClose close = client.expect(0, ConnectionClose.class);
      assertThat(close.replyCode()).isEqualTo(ReplyCode.ACCESS_REFUSED.code());
      client.send(0, new ConnectionCloseOk());
      client.flush();
      client.expectEnd();
    }
  }

  @Test
  void what_is_sent_ahead_does_not_count_if_the_vhost_is_unknown() throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      sendAllAtOnce(client, "guest", "nowhere");
      client.expect(0, ConnectionStart.class);
      client.expect(0, ConnectionTune.class);
      ConnectionClose close = client.expect(0, ConnectionClose.class);
      assertThat(close.replyText()).isEqualTo("NOT_ALLOWED - vhost nowhere not found");
      client.send(0, new ConnectionCloseOk());
      client.flush();
      client.expectEnd();
    }
  }

  @Test
  void octets_may_come_one_by_one() throws Exception {
    try (RawClient client = new RawClient(broker.port())) {
      octets(client, FrameWriter::protocolHeader);
      client.expect(0, ConnectionStart.class);
      ConnectionStartOk login =
          new ConnectionStartOk(
              Map.of(), "PLAIN", "\0guest\0guest".getBytes(StandardCharsets.UTF_8), "en_US");
      octets(client, out -> FrameWriter.method(out, 0, login));
      client.expect(0, ConnectionTune.class);
      octets(client, out -> FrameWriter.method(out, 0, new ConnectionTuneOk(10, 8192, 0)));
      octets(client, out -> FrameWriter.method(out, 0, new ConnectionOpen("/")));
      assertThat(client.expect(0, ConnectionOpenOk.class)).isEqualTo(new ConnectionOpenOk());
    }
  }

  private static void octets(RawClient client, Consumer<ByteBufWriter> write) throws Exception {
    ByteBufWriter frame = new ByteBufWriter(Unpooled.buffer());
    write.accept(frame);
    while (frame.buffer().isReadable()) {
      client.sendBytes(new byte[] {frame.buffer().readByte()});
    }
  }
}
