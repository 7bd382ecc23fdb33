package io.quorate.frontend.core.connection;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.stream.impl.Client;
import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.pattern.NamePattern;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Scanner;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.qpid.protonj2.client.ClientOptions;
import org.apache.qpid.protonj2.client.ConnectionOptions;
import org.apache.qpid.protonj2.client.Message;
import org.apache.qpid.protonj2.client.Receiver;
import org.apache.qpid.protonj2.client.Sender;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Clients of a node that never holds a lease on the catalog, and learns of a change only when it
 * waits for the current catalog.
 */
@Tag("frontend")
@Timeout(60)
@ExtendWith(SharedBroker.class)
class CatalogGateTest {
  private final String name = "gate-" + UUID.randomUUID();
  private final Queue<Callable<?>> missed = new ConcurrentLinkedQueue<>();
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private TestBroker broker;
  private Channel elsewhere;
  private int port;

  /** Publishes with the routing key {@link #name}, and throws without a confirm. */
  private interface Publisher {
    void publish() throws Exception;
  }

  @BeforeEach
  void start(TestBroker shared) throws Exception {
    broker = shared;
    broker.putUser(name, Set.of(), Map.of("/", Permissions.ALL));
    elsewhere = open(broker.connect()).createChannel();
    elsewhere.queueDeclare(name + "-old", false, true, false, null);
    elsewhere.queueBind(name + "-old", "amq.topic", name);
    port = open(broker.serverWith(this::lagging)).port();
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable one : opened) {
      one.close();
    }
  }

  private <T extends AutoCloseable> T open(T resource) {
    opened.push(resource);
    return resource;
  }

  private Broker lagging(Broker real) {
    InvocationHandler handler =
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "isCatalogCurrent" -> false;
              case "awaitCurrentCatalog" -> CompletableFuture.runAsync(this::catchUp);
              default -> method.invoke(real, arguments);
            };
    return proxy(Broker.class, handler);
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  private void catchUp() {
    Callable<?> change = missed.poll();
    try {
      if (change != null) {
        change.call();
      }
    } catch (Exception e) {
      throw new CompletionException(e);
    }
  }

  private Void withdrawRights() throws Exception {
    NamePattern none = NamePattern.of("^$");
    broker.putUser(name, Set.of(), Map.of("/", new Permissions(none, none, none, Map.of())));
    return null;
  }

  private static Void timeOut() {
    throw new RefusedException(RefusedException.Reason.UNAVAILABLE, "no leader of the catalog");
  }

  @ParameterizedTest
  @ValueSource(strings = {"AMQP 0-9-1", "AMQP 1.0", "MQTT", "STOMP"})
  void publishWaitsWithoutLimitAndTakesTheNewBinding(String protocol) throws Exception {
    elsewhere.queueDeclare(name, false, true, false, null);
    Publisher publisher = connect(protocol);
    missed.add(CatalogGateTest::timeOut);
    missed.add(() -> elsewhere.queueBind(name, "amq.topic", name));

    publisher.publish();

    assertThat(elsewhere.basicGet(name, true).getBody()).isEqualTo(new byte[] {'m'});
  }

  @ParameterizedTest
  @ValueSource(strings = {"AMQP 0-9-1", "AMQP 1.0", "MQTT", "STOMP", "stream"})
  void withdrawnRightGetsNoConfirm(String protocol) throws Exception {
    Publisher publisher = connect(protocol);
    publisher.publish();
    missed.add(this::withdrawRights);

    assertThatException().isThrownBy(publisher::publish);

    assertThat(elsewhere.messageCount(protocol.equals("stream") ? name : name + "-old")).isOne();
  }

  @ParameterizedTest
  @ValueSource(strings = {"AMQP 0-9-1", "AMQP 1.0", "MQTT", "STOMP", "stream"})
  void deletedUserGetsNoRightsOfALaterNamesake(String protocol) throws Exception {
    port = open(broker.serverWith(CatalogGateTest::withoutNotices)).port();
    Publisher publisher = connect(protocol);
    broker.putUser(name, Set.of("changed"), Map.of("/", Permissions.ALL));
    publisher.publish();
    broker.changeCatalog(new CatalogChange.DeleteUser(name));
    broker.putUser(name, Set.of(), Map.of("/", Permissions.ALL));

    assertThatException().isThrownBy(publisher::publish);

    assertThat(elsewhere.messageCount(protocol.equals("stream") ? name : name + "-old")).isOne();
  }

  @Test
  void connectionOfADeletedVhostDoesNotEnterALaterNamesake() throws Exception {
    CatalogChange create = new CatalogChange.PutVhost(new VhostDefinition(name, Map.of()));
    broker.changeCatalog(create);
    opened.push(() -> broker.changeCatalog(new CatalogChange.DeleteVhost(name)));
    broker.putUser(name, Set.of(), Map.of(name, Permissions.ALL));
    ConnectionFactory factory = broker.factory();
    factory.setPort(open(broker.serverWith(CatalogGateTest::withoutNotices)).port());
    factory.setUsername(name);
    factory.setPassword(name);
    factory.setVirtualHost(name);
    Channel channel = factory.newConnection().createChannel();
    opened.push(channel.getConnection()::abort);
    broker.changeCatalog(new CatalogChange.DeleteVhost(name));
    broker.changeCatalog(create);
    broker.putUser(name, Set.of(), Map.of(name, Permissions.ALL));

    assertThatException()
        .isThrownBy(() -> channel.exchangeDeclarePassive("amq.topic"))
        .withStackTraceContaining("vhost '" + name + "' is deleted");
  }

  /** Its connections see only the result of several changes, as after a snapshot. */
  private static Broker withoutNotices(Broker real) {
    Catalog silent =
        proxy(
            Catalog.class,
            (proxy, method, arguments) ->
                method.getName().equals("onAccessChanged")
                    ? null
                    : method.invoke(real.catalog(), arguments));
    return proxy(
        Broker.class,
        (proxy, method, arguments) ->
            method.getName().equals("catalog") ? silent : method.invoke(real, arguments));
  }

  @Test
  void withdrawnRightDeletesNoSubscription() throws Exception {
    Receiver receiver =
        open(org.apache.qpid.protonj2.client.Client.create(new ClientOptions().id(name)))
            .connect("127.0.0.1", port, new ConnectionOptions().user(name).password(name))
            .openDurableReceiver("/exchanges/amq.topic/" + name, "kept")
            .openFuture()
            .get();
    String queue =
        broker.queues().catalog().queues("/").stream()
            .map(QueueDefinition::name)
            .filter(one -> one.startsWith("subscription/" + name))
            .findFirst()
            .orElseThrow();
    missed.add(this::withdrawRights);

    receiver.close();

    assertThat(broker.queues().catalog().queue("/", queue)).isNotNull();
    elsewhere.queueDelete(queue);
  }

  @Test
  void withdrawnRightPurgesNothing() throws Exception {
    Channel channel = channel();
    channel.queueDeclare(name, false, true, false, null);
    missed.add(this::withdrawRights);

    assertThatException()
        .isThrownBy(() -> channel.queuePurge(name))
        .withStackTraceContaining("ACCESS_REFUSED");
  }

  @Test
  void requestFailsWithoutTheLeaderOfTheCatalog() throws Exception {
    Channel channel = channel();
    missed.add(CatalogGateTest::timeOut);

    assertThatException()
        .isThrownBy(() -> channel.exchangeDeclarePassive("amq.topic"))
        .withStackTraceContaining("no leader of the catalog");
  }

  @Test
  void closeDoesNotOvertakeTheWaitingPublish() throws Exception {
    Channel channel = channel();
    channel.basicPublish("amq.topic", name, null, new byte[1]);
    channel.getConnection().close();

    assertThat(elsewhere.messageCount(name + "-old")).isOne();
  }

  @Test
  void closeOfWebSocketDoesNotOvertakeTheWaitingPublish() throws Exception {
    Socket socket = open(new Socket("127.0.0.1", port));
    Scanner input = new Scanner(socket.getInputStream(), ISO_8859_1);
    String upgrade =
        "GET / HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
            + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";
    socket.getOutputStream().write(upgrade.getBytes(ISO_8859_1));
    assertThat(input.nextLine()).contains("101");
    String connect = "CONNECT\nlogin:%s\npasscode:%s\n\n\0".formatted(name, name);
    socket.getOutputStream().write(webSocketFrame(1, connect).getBytes(ISO_8859_1));
    assertThat(input.findWithinHorizon("CONNECTED", 0)).isNotNull();
    CompletableFuture<byte[]> delivered = new CompletableFuture<>();
    elsewhere.basicConsume(
        name + "-old", true, (tag, one) -> delivered.complete(one.getBody()), tag -> {});
    missed.add(() -> socket.getInputStream().readAllBytes()); // until the node has closed

    String send = webSocketFrame(1, "SEND\ndestination:/topic/%s\n\nm\0".formatted(name));
    socket.getOutputStream().write((send + webSocketFrame(8, "")).getBytes(ISO_8859_1));

    assertThat(delivered.get()).isEqualTo(new byte[] {'m'});
  }

  /** A short frame with a mask of zeros. */
  private static String webSocketFrame(int opcode, String payload) {
    return "%c%c\0\0\0\0%s".formatted(0x80 | opcode, 0x80 | payload.length(), payload);
  }

  private Publisher connect(String protocol) throws Exception {
    return switch (protocol) {
      case "AMQP 0-9-1" -> amqp091();
      case "AMQP 1.0" -> amqp10();
      case "MQTT" -> mqtt();
      case "STOMP" -> stomp();
      default -> stream();
    };
  }

  private Channel channel() throws Exception {
    ConnectionFactory factory = broker.factory();
    factory.setPort(port);
    factory.setUsername(name);
    factory.setPassword(name);
    Connection connection = factory.newConnection();
    opened.push(connection::abort);
    return connection.createChannel();
  }

  private Publisher amqp091() throws Exception {
    Channel channel = channel();
    channel.confirmSelect();
    return () -> {
      channel.basicPublish("amq.topic", name, null, new byte[] {'m'});
      channel.waitForConfirmsOrDie();
    };
  }

  private Publisher amqp10() throws Exception {
    Sender sender =
        open(org.apache.qpid.protonj2.client.Client.create())
            .connect("127.0.0.1", port, new ConnectionOptions().user(name).password(name))
            .openSender("/exchanges/amq.topic/" + name)
            .openFuture()
            .get();
    return () -> sender.send(Message.create(new byte[] {'m'})).awaitAccepted();
  }

  private Publisher mqtt() {
    var client = Mqtt5Client.builder().serverHost("127.0.0.1").serverPort(port).buildBlocking();
    client
        .connectWith()
        .simpleAuth()
        .username(name)
        .password(name.getBytes(UTF_8))
        .applySimpleAuth()
        .send();
    return () ->
        client
            .publishWith()
            .topic(name)
            .qos(MqttQos.AT_LEAST_ONCE)
            .payload(new byte[] {'m'})
            .send();
  }

  private Publisher stomp() throws Exception {
    Socket socket = open(new Socket("127.0.0.1", port));
    Scanner frames = new Scanner(socket.getInputStream(), UTF_8).useDelimiter("\0");
    String connect =
        "CONNECT\naccept-version:1.2\nlogin:%s\npasscode:%s\n\n\0".formatted(name, name);
    socket.getOutputStream().write(connect.getBytes(UTF_8));
    assertThat(frames.next()).contains("CONNECTED");
    String send = "SEND\ndestination:/topic/%s\nreceipt:1\n\nm\0".formatted(name);
    return () -> {
      socket.getOutputStream().write(send.getBytes(UTF_8));
      String answer = frames.next();
      if (!answer.strip().startsWith("RECEIPT")) {
        throw new IOException(answer);
      }
    };
  }

  private Publisher stream() {
    BlockingQueue<Boolean> confirms = new LinkedBlockingQueue<>();
    Client client =
        open(
            new Client(
                new Client.ClientParameters()
                    .host("127.0.0.1")
                    .port(port)
                    .username(name)
                    .password(name)
                    .shutdownListener(reason -> confirms.add(false))
                    .publishConfirmListener((publisher, id) -> confirms.add(true))
                    .publishErrorListener((publisher, id, code) -> confirms.add(false))));
    client.create(name);
    opened.push(() -> elsewhere.queueDelete(name));
    client.declarePublisher((byte) 0, null, name);
    return () -> {
      client.publish((byte) 0, List.of(client.messageBuilder().addData(new byte[1]).build()));
      if (!confirms.take()) {
        throw new IOException("refused");
      }
    };
  }
}
