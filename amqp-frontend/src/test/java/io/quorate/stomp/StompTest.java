package io.quorate.stomp;

import static io.quorate.stomp.RawStompClient.CLOSED;
import static io.quorate.testing.Polling.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.server.TestBroker;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConnection;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.pattern.NamePattern;
import io.quorate.raftqueue.system.FreePort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@link StompConversationsTest} cannot show: limits, time, and differences from RabbitMQ. */
@Tag("stomp")
@Timeout(120)
class StompTest {

  private static TestBroker broker;
  private static Connection amqp;
  private static Channel channel;
  private static int stompPort;

  private final String queue = "q" + System.nanoTime();
  private final String send = "SEND|destination:/queue/" + queue;
  private final String subscribe = "SUBSCRIBE|destination:/queue/" + queue;

  @BeforeAll
  static void start() throws Exception {
    stompPort = FreePort.reserve();
    broker =
        new TestBroker(
            settings ->
                settings
                    .with(StompSettings.PORT, stompPort)
                    .with(StompSettings.WEBSOCKET_ORIGINS, Set.of("*"))
                    // Low limits, which two tests exceed.
                    .with(StompSettings.MAX_SUBSCRIPTIONS, 3)
                    .with(AmqpSettings.TRANSACTION_BYTES, 1L << 20));
    amqp = broker.connect();
    channel = amqp.createChannel();
  }

  @AfterAll
  static void stop() throws Exception {
    amqp.abort();
    broker.close();
  }

  private static RawStompClient connect(String headers) throws IOException {
    return RawStompClient.connect(broker.port(), headers);
  }

  private static void assertFails(RawStompClient client, String why) throws IOException {
    assertThat(client.receive()).startsWith("ERROR").contains(why);
    assertThat(client.receive()).isEqualTo(CLOSED);
  }

  private static ClientConnection describe(TestBroker at, RawStompClient client) throws Exception {
    return at.server.list().get().stream()
        .filter(one -> one.peerPort() == client.socket.getLocalPort())
        .findFirst()
        .orElseThrow();
  }

  // ---- frames

  @Test
  void frames_may_arrive_octet_by_octet_or_all_before_the_login_is_answered() throws Exception {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (String frame : List.of("STOMP|accept-version:1.2", send + "||a", "DISCONNECT|receipt:r")) {
      all.write(RawStompClient.octets(frame));
    }
    for (int piece : List.of(1, all.size())) {
      try (RawStompClient client =
          new RawStompClient(new InetSocketAddress("127.0.0.1", broker.port()))) {
        for (int at = 0; at < all.size(); at += piece) {
          client.socket.getOutputStream().write(all.toByteArray(), at, piece);
          Thread.sleep(at < Long.BYTES ? 20 : 0); // the octets that tell the protocol come alone
        }
        assertThat(client.receive()).startsWith("CONNECTED");
        assertThat(client.receive()).isEqualTo("RECEIPT|receipt-id:r");
        assertThat(client.receive()).isEqualTo(CLOSED);
      }
      assertThat(channel.basicGet(queue, true).getBody()).asString(UTF_8).isEqualTo("a");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "SEND|destination:/topic/a|a:\\t; behind a backslash",
        "SEND|destination:/topic/a|header; with a colon",
        "SEND|destination:/topic/a|a:<NUL>; behind the headers",
        "SEND|destination:/topic/a|content-length:-1; as content-length",
        "SEND|destination:/topic/a|content-length:1||ab; behind a body of 1 bytes",
        "SEND|destination:/topic/a|content-length:99999999999; larger than configured max size",
        "SEND|destination:/topic/a||LARGE; larger than configured max size",
        "SEND|destination:/topic/a|a:LARGE; bytes of headers",
        "SEND|destination:/topic/a|priority:256; at most 255",
        "SEND|destination:/topic/a|type:LONG; at most 255 bytes",
        "SEND|destination:/topic/a|LONG:a; at most 255 bytes",
        "SEND|destination:/topic/LONG; at most 255 bytes",
        "SUBSCRIBE|destination:/topic/a|id:1|prefetch-count:many; expected an integer",
      })
  void a_frame_that_cannot_be_used_closes_with_its_cause(String frame, String why)
      throws Exception {
    try (RawStompClient client = connect("")) {
      String large = "x".repeat(TestBroker.MAX_MESSAGE_BYTES + 1);
      try {
        client.send(frame.replace("LONG", "x".repeat(256)).replace("LARGE", large));
      } catch (IOException closedMeanwhile) {
        assertThat(frame).contains("LARGE");
      }
      assertFails(client, why);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "<LF>SEND|destination:/topic/a; Illegal command",
        "CONNECT|accept-version:2.0; Version mismatch",
        "CONNECT|heart-beat:often; as heart-beat",
        "CONNECT|login:guest|passcode:wrong; Access refused",
        "AMQP<NUL>; Malformed frame"
      })
  void the_port_for_stomp_closes_at_each_error_before_the_login(String frame, String why)
      throws Exception {
    try (RawStompClient client =
        new RawStompClient(new InetSocketAddress("127.0.0.1", stompPort))) {
      client.send(frame);
      assertFails(client, why);
    }
  }

  @Test
  void connect_has_no_escapes_and_stomp_has() throws Exception {
    broker.putUser("a\\b", Set.of(), Map.of("/", Permissions.ALL));
    connect("|login:a\\b|passcode:a\\b").close();
    try (RawStompClient client =
        new RawStompClient(new InetSocketAddress("127.0.0.1", stompPort))) {
      client.send("STOMP|accept-version:1.2|login:a\\\\b|passcode:a\\\\b");
      assertThat(client.receive()).startsWith("CONNECTED");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "1.0, a\\cb:c:\\d\\n\\r\ufffd",
    "1.1, a\\cb:c\\c\\\\d\\n<CR>\ufffd",
    "1.2, a\\cb:c\\c\\\\d\\n\\r\ufffd"
  })
  void headers_of_other_publishers_stay_inside_their_line(String version, String expected)
      throws Exception {
    try (RawStompClient client = connect("|accept-version:" + version)) {
      client.call(subscribe + "|id:s");
      Map<String, Object> headers =
          Map.of("a:b", "c:\\d\n\r\0", "content-length", "9", "user-id", "x", "subscription", "x");
      channel.basicPublish(
          "", queue, new AMQP.BasicProperties.Builder().headers(headers).build(), new byte[0]);
      assertThat(client.receive())
          .isEqualTo(
              "MESSAGE|%s|destination:/queue/%s|message-id:T_s@@SESSION@@1|redelivered:false"
                  + "|subscription:s",
              expected, queue);
    }
  }

  @Test
  void random_frames_cause_no_internal_error_and_leave_no_consumer() throws Exception {
    long seed = Long.getLong("quorate.seed", System.nanoTime());
    Random random = new Random(seed);
    List<String> commands =
        List.of("SEND SEND SUBSCRIBE UNSUBSCRIBE ACK NACK BEGIN COMMIT ABORT".split(" "));
    List<String> headers =
        List.of(
            ("id:a id:b id:T_a@@SESSION@@1 id:T_b@@SESSION@@2 ack:client transaction:t receipt:r"
                    + " reply-to:/temp-queue/t requeue:false prefetch-count:1 x-priority:-1 x-delay:1"
                    + " destination:/topic/random destination:/exchange/amq.direct/random")
                .split(" "));
    try (RawStompClient client = connect("")) {
      client.call(send); // with some seeds, no random frame declares the queue
    }
    for (int connection = 0; connection < 30; connection++) {
      try (RawStompClient client = connect("")) {
        StringBuilder frames = new StringBuilder();
        for (int frame = 0; frame < 30; frame++) {
          frames.append(commands.get(random.nextInt(commands.size())));
          random.ints(4, 0, headers.size()).forEach(i -> frames.append('|').append(headers.get(i)));
          frames.append("|destination:/queue/").append(queue).append("||<NUL>");
        }
        client.send(frames + "DISCONNECT||");
        for (String heard = client.receive(); !heard.equals(CLOSED); heard = client.receive()) {
          assertThat(heard).as("-Dquorate.seed=" + seed).doesNotContain("internal_error");
        }
      }
    }
    await(() -> channel.consumerCount(queue) == 0);
  }

  // ---- messages

  @Test
  void receipts_follow_the_confirms_in_order_and_a_refusal_takes_the_place_of_one()
      throws Exception {
    channel.queueDeclare(
        queue, true, false, false, Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
    try (RawStompClient client = connect("")) {
      String existing = "SEND|destination:/amq/queue/" + queue;
      client.send(
          existing
              + "|receipt:1||<NUL>"
              + existing
              + "|receipt:2||<NUL>BEGIN|transaction:t|receipt:3||");
      assertThat(client.receive()).isEqualTo("RECEIPT|receipt-id:1");
      assertThat(client.receive()).startsWith("ERROR").contains("Message refused|receipt-id:2");
      assertThat(client.receive()).isEqualTo("RECEIPT|receipt-id:3");
      client.send(existing + "|transaction:t|receipt:4");
      client.send("COMMIT|transaction:t|receipt:5");
      assertFails(client, "precondition_failed");
    }
    assertThat(channel.messageCount(queue)).isEqualTo(1);
  }

  @Test
  void a_deleted_queue_cancels_its_subscription_and_is_declared_by_the_next_message()
      throws Exception {
    try (RawStompClient client = connect("")) {
      client.call(subscribe + "|id:s");
      channel.queueDelete(queue);
      assertThat(client.receive()).contains("Server cancelled subscription|subscription:s");
      client.call(send + "|persistent:true|amqp-message-id:m|x-sequence:007");
      GetResponse stored = channel.basicGet(queue, true);
      assertThat(stored.getProps().getDeliveryMode()).isEqualTo(2);
      assertThat(stored.getProps().getMessageId()).isEqualTo("m");
      assertThat(stored.getProps().getHeaders().get("x-sequence")).hasToString("007");
    }
  }

  @Test
  void an_ack_counts_for_its_subscription_only_and_unsubscribe_requeues() throws Exception {
    try (RawStompClient client = connect("")) {
      client.call(subscribe + "|id:a|ack:client");
      client.call(subscribe + "-b|id:b|ack:client");
      for (String frame : List.of(send, send + "-b")) {
        client.send(frame);
        assertThat(client.receive()).startsWith("MESSAGE");
      }
      client.call("ACK|id:T_b@@SESSION@@2");
      client.call("UNSUBSCRIBE|id:a");
      client.call("UNSUBSCRIBE|id:b");
      assertThat(channel.messageCount(queue)).isEqualTo(1);
      assertThat(channel.messageCount(queue + "-b")).isZero();
    }
  }

  @Test
  void the_ack_of_an_earlier_connection_removes_no_message() throws Exception {
    try (RawStompClient client = connect("")) {
      client.call(send);
      client.send(subscribe + "|id:s|ack:client");
      assertThat(client.receive()).contains("ack:T_s@@SESSION@@1");
      client.send("ACK|id:T_s@@session-earlier@@1");
      assertFails(client, "unknown delivery tag 1");
    }
    await(() -> channel.messageCount(queue) == 1);
  }

  @ParameterizedTest
  @CsvSource({"COMMIT, 0", "ABORT, 1", "DISCONNECT, 1"})
  void a_transaction_keeps_its_acks_beyond_their_subscription(String end, int left)
      throws Exception {
    try (RawStompClient client = connect("")) {
      client.call(send);
      client.send(subscribe + "|id:s|ack:client");
      assertThat(client.receive()).startsWith("MESSAGE");
      client.call("BEGIN|transaction:t");
      client.call("ACK|id:T_s@@SESSION@@1|transaction:t");
      client.call("UNSUBSCRIBE|id:s");
      assertThat(channel.messageCount(queue)).isZero();
      client.call(end + "|transaction:t");
      await(() -> channel.messageCount(queue) == left);
    }
    assertThat(channel.messageCount(queue)).isEqualTo(left);
  }

  @Test
  void a_transaction_does_not_commit_without_its_wrong_frame() throws Exception {
    try (RawStompClient client = connect("")) {
      client.call(send);
      client.call("BEGIN|transaction:t");
      client.send(
          send
              + "|transaction:t||<NUL>"
              + send
              + "|message-id:1|transaction:t|receipt:bad||<NUL>COMMIT|transaction:t||");
      assertFails(client, "receipt-id:bad");
    }
    assertThat(channel.messageCount(queue)).isEqualTo(1);
  }

  // ---- limits

  @Test
  void transactions_and_subscriptions_are_bounded() throws Exception {
    try (RawStompClient client = connect("")) {
      String body = "||" + "x".repeat(600_000);
      for (int i = 0; i < 3; i++) {
        client.call("BEGIN|transaction:t");
        client.send(send + "|transaction:t" + body);
        client.call((i == 1 ? "COMMIT" : "ABORT") + "|transaction:t");
      }
      for (String name : List.of("a", "b")) {
        client.call("BEGIN|transaction:" + name);
        client.send(send + "|transaction:" + name + body);
      }
      assertFails(client, "amqp.transaction-bytes");
    }
    try (RawStompClient client = connect("")) {
      for (int id = 0; id < 3; id++) {
        client.call("SUBSCRIBE|destination:/topic/bounded|id:" + id);
      }
      client.send("SEND|destination:/topic/a|reply-to:/temp-queue/t");
      assertFails(client, "stomp.max-subscriptions");
    }
  }

  @Test
  void a_client_that_does_not_read_leaves_the_messages_in_their_queue() throws Exception {
    int count = 400;
    String body = "||" + "x".repeat(100_000);
    try (RawStompClient slow = connect("");
        RawStompClient publisher = connect("")) {
      slow.call(subscribe + "|id:s");
      for (int i = 0; i < count; i++) {
        publisher.send(send + body);
      }
      publisher.call("DISCONNECT");
      assertThat(channel.messageCount(queue)).isGreaterThan(count / 4);
      for (int i = 1; i <= count; i++) {
        assertThat(slow.receive()).contains("@@" + i + "|").endsWith(body);
      }
    }
  }

  @Test
  void an_alarm_pauses_a_publisher_and_loses_nothing() throws Exception {
    int count = 300;
    AtomicBoolean isBlocked = new AtomicBoolean();
    try (TestBroker small = TestBroker.withResidentBytes(500_000);
        RawStompClient publisher = RawStompClient.connect(small.port(), "");
        RawStompClient consumer = RawStompClient.connect(small.port(), "")) {
      CompletableFuture<Void> published =
          CompletableFuture.runAsync(
              () -> {
                try {
                  for (int i = 0; i < count; i++) {
                    publisher.send(send + "|receipt:r||" + "x".repeat(10_000));
                    assertThat(publisher.receive()).startsWith("RECEIPT");
                    // the alarm follows with the next check of the memory
                    Thread.sleep(i > 60 && !isBlocked.get() ? 100 : 0);
                  }
                } catch (IOException | InterruptedException e) {
                  throw new AssertionError(e);
                }
              });
      await(() -> describe(small, publisher).state().equals("blocked"));
      isBlocked.set(true);
      consumer.send(subscribe + "|id:s");
      for (int i = 0; i < count; i++) {
        assertThat(consumer.receive()).startsWith("MESSAGE");
      }
      published.get();
    }
  }

  @Test
  void heart_beats_are_sent_and_a_silent_client_is_closed() throws Exception {
    try (RawStompClient client = connect("|heart-beat:1000,1000")) {
      int beats = -1; // a line feed follows each frame
      for (int octet = client.readOctet(); octet >= 0; octet = client.readOctet()) {
        assertThat(octet).isEqualTo('\n');
        beats++;
      }
      assertThat(beats).isPositive();
    }
  }

  // ---- administration

  @Test
  void an_operator_sees_and_closes_a_connection() throws Exception {
    try (RawStompClient client = connect("")) {
      client.call(send);
      client.send(subscribe + "|id:s|ack:client|prefetch-count:7");
      assertThat(client.receive()).startsWith("MESSAGE");
      ClientConnection seen = describe(broker, client);
      assertThat(seen.protocol()).isEqualTo("STOMP 1.2");
      assertThat(seen.channels().get(0).consumers())
          .singleElement()
          .extracting("tag", "queue", "prefetch", "unacked")
          .containsExactly("T_s", queue, 7, 1);
      assertThat(broker.server.close(seen.name(), "maintenance").get()).isTrue();
      assertFails(client, "maintenance");
    }
    await(() -> channel.messageCount(queue) == 1);
  }

  @Test
  void a_subscription_ends_with_its_right_and_a_refused_one_leaves_no_queue() throws Exception {
    broker.putUser(queue, Set.of(), Map.of("/", Permissions.ALL));
    try (RawStompClient client = connect("|login:" + queue + "|passcode:" + queue)) {
      client.call(subscribe + "|id:s");
      NamePattern all = NamePattern.ALL;
      broker.putUser(
          queue,
          Set.of(),
          Map.of("/", new Permissions(all, all, NamePattern.of("^amq"), Map.of())));
      assertThat(client.receive()).contains("Server cancelled subscription");
      client.send("SUBSCRIBE|destination:/topic/a|id:s");
      String error = client.receive();
      assertThat(error).contains("read access to queue 'stomp-subscription-");
      await(() -> broker.queues().catalog().queue("/", error.split("'", -1)[1]) == null);
    }
  }

  // ---- WebSockets

  private static WebSocket open(int port, BlockingQueue<String> heard) throws Exception {
    WebSocket.Listener listener =
        new WebSocket.Listener() {
          private final StringBuilder parts = new StringBuilder();

          @Override
          public @Nullable CompletionStage<?> onText(
              WebSocket to, CharSequence text, boolean last) {
            parts.append(text);
            if (last) {
              heard.add("text " + parts);
              parts.setLength(0);
            }
            to.request(1);
            return null;
          }

          @Override
          public @Nullable CompletionStage<?> onBinary(
              WebSocket to, ByteBuffer data, boolean last) {
            return onText(to, "binary " + UTF_8.decode(data), last);
          }
        };
    return HttpClient.newHttpClient()
        .newWebSocketBuilder()
        .subprotocols("v12.stomp", "v11.stomp", "v10.stomp")
        .header("Origin", "https://any.example")
        .buildAsync(URI.create("ws://127.0.0.1:" + port + "/ws"), listener)
        .get(60, SECONDS);
  }

  @Test
  void each_frame_is_one_message_of_a_websocket_and_a_text_if_it_can_be() throws Exception {
    BlockingQueue<String> heard = new LinkedBlockingQueue<>();
    assertThatThrownBy(() -> open(broker.port(), heard)).hasStackTraceContaining("403");
    WebSocket socket = open(stompPort, heard);
    assertThat(socket.getSubprotocol()).isEqualTo("v12.stomp");
    socket.sendText("CONNECT\naccept-", false).get();
    socket.sendText("version:1.2\n\n\0", true).get();
    assertThat(heard.take()).startsWith("text CONNECTED\n");
    byte[] binary = RawStompClient.octets(send + "||?");
    binary[binary.length - 2] = (byte) 0xff;
    socket.sendBinary(ByteBuffer.wrap(RawStompClient.octets(send + "||ü")), true).get();
    socket.sendBinary(ByteBuffer.wrap(binary), true).get();
    socket.sendText(new String(RawStompClient.octets(subscribe + "|id:s"), UTF_8), true).get();
    assertThat(heard.take()).startsWith("text MESSAGE\n").endsWith("\n\nü\0\n");
    assertThat(heard.take()).startsWith("text binary MESSAGE\n");
    socket.abort();
  }

  @Test
  void a_long_message_fits_into_one_frame_of_a_websocket() throws Exception {
    try (RawStompClient page = new RawStompClient(new InetSocketAddress("127.0.0.1", stompPort))) {
      page.upgrade();
      page.send("CONNECT|accept-version:1.2");
      assertThat(page.receive()).startsWith("CONNECTED");
      String body = "€".repeat((1 << 20) / 3); // with its headers, the frame exceeds 1 MiB
      page.send(send + "|receipt:r||" + body);
      assertThat(page.receive()).isEqualTo("RECEIPT|receipt-id:r");
      assertThat(channel.basicGet(queue, true).getBody()).isEqualTo(body.getBytes(UTF_8));
    }
  }

  @Test
  void a_long_frame_before_the_login_is_refused_before_it_is_complete() throws Exception {
    try (RawStompClient page = new RawStompClient(new InetSocketAddress("127.0.0.1", stompPort))) {
      page.upgrade();
      byte[] start = ("CONNECT\n\n" + "x".repeat((60 << 10) - 9)).getBytes(UTF_8);
      ByteBuffer frame = ByteBuffer.allocate(14 + start.length).putShort((short) 0x81ff);
      page.socket.getOutputStream().write(frame.putLong(16 << 20).putInt(0).put(start).array());
      assertFails(page, "larger than configured max size");
    }
  }

  @Test
  void a_requeued_message_comes_again_before_the_next_one() throws Exception {
    try (RawStompClient client = connect("")) {
      client.send(send + "||first");
      client.call(send);
      client.call(subscribe + "|id:s|ack:client|prefetch-count:1");
      for (int delivery = 1; delivery <= 5; delivery++) {
        assertThat(client.receive()).endsWith("||first");
        client.send("NACK|id:T_s@@SESSION@@" + delivery);
      }
    }
  }
}
