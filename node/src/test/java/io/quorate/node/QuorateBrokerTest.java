package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.http.client.Client;
import com.rabbitmq.http.client.ClientParameters;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.logging.Handler;
import java.util.logging.LogManager;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("lifecycle")
@Timeout(120)
class QuorateBrokerTest {

  @Test
  void severalBrokersRunAtATime() throws Exception {
    try (QuorateBroker first = QuorateBroker.start();
        QuorateBroker second =
            QuorateBroker.start(
                Map.of(
                    "default.user", "shop",
                    "default.password", "p@ss/1+%",
                    "default.vhost", "orders"));
        Connection toFirst = connect(first);
        Connection toSecond = connect(second);
        Channel channel = toFirst.createChannel()) {
      assertThat(toSecond.isOpen()).isTrue();
      ConnectionFactory orders = new ConnectionFactory();
      orders.setUri(second.amqpUri() + "/orders");
      orders.newConnection().close();
      channel.queueDeclare("orders", true, false, false, null);
      assertThat(queues(first, "guest", "guest")).containsExactly("orders");
      assertThat(queues(second, "shop", "p@ss/1+%")).isEmpty();
    }
  }

  @Test
  void startsWhereNumbersHaveOtherDigits() throws Exception {
    Locale usual = Locale.getDefault(Locale.Category.FORMAT);
    Locale.setDefault(Locale.Category.FORMAT, Locale.forLanguageTag("ar-EG"));
    try (QuorateBroker broker = QuorateBroker.start();
        Connection connection = connect(broker)) {
      connection.createChannel().queueDeclare("orders", true, false, false, null);
      assertThat(queues(broker, "guest", "guest")).containsExactly("orders");
    } finally {
      Locale.setDefault(Locale.Category.FORMAT, usual);
    }
  }

  /** A single node leads its groups at once: there is no leader that it could wait for. */
  @Test
  void startsWithoutWaitingForAnElectionTimeout() {
    Map<String, String> patient =
        Map.of("raft.election-timeout-min", "1m", "raft.election-timeout-max", "2m");
    QuorateBroker.start(patient).close();
  }

  @Test
  void startsTheHttpApiWhenAskedForIt() throws Exception {
    Set<Thread> before = Thread.getAllStackTraces().keySet();
    try (QuorateBroker broker = QuorateBroker.start()) {
      assertThat(threadsOfHttpApi(before)).isEmpty();
      assertThat(queues(broker, "guest", "guest")).isEmpty();
      assertThat(threadsOfHttpApi(before)).isNotEmpty();
    }
  }

  private static List<String> threadsOfHttpApi(Set<Thread> before) {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> !before.contains(thread))
        .map(Thread::getName)
        .filter(name -> name.startsWith("vert.x"))
        .toList();
  }

  @Test
  void leavesNothingBehind() throws Exception {
    Map<Object, Object> properties = systemProperties();
    List<Handler> handlers = List.of(LogManager.getLogManager().getLogger("").getHandlers());
    List<Path> before = directories();
    QuorateBroker broker = QuorateBroker.start();
    assertThat(directories()).hasSize(before.size() + 1);
    broker.close();
    broker.close();
    assertThat(directories()).isEqualTo(before);
    assertThat(systemProperties()).isEqualTo(properties);
    assertThat(LogManager.getLogManager().getLogger("").getHandlers())
        .containsExactlyElementsOf(handlers);
  }

  @Test
  void saysWhyItDoesNotStart() throws Exception {
    List<Path> before = directories();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> QuorateBroker.start(Map.of("amqp.prot", "1")))
        .withMessageContaining("unknown setting 'amqp.prot'. Did you mean 'amqp.port'?");
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String port = Integer.toString(taken.getLocalPort());
      assertThatIllegalStateException()
          .isThrownBy(() -> QuorateBroker.start(Map.of("amqp.port", port)))
          .withMessageContaining("the broker cannot start: cannot listen on 127.0.0.1:" + port);
    }
    assertThat(directories()).isEqualTo(before);
  }

  /** Without those that Ratis sets for its own copy of Netty. */
  private static Map<Object, Object> systemProperties() {
    Map<Object, Object> all = new HashMap<>(System.getProperties());
    all.keySet().removeIf(name -> name.toString().startsWith("org.apache.ratis."));
    return all;
  }

  private static Connection connect(QuorateBroker broker) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setUri(broker.amqpUri());
    return factory.newConnection();
  }

  private static List<String> queues(QuorateBroker broker, String user, String password)
      throws Exception {
    Client client =
        new Client(new ClientParameters().url(broker.apiUri()).username(user).password(password));
    return client.getQueues().stream().map(queue -> queue.getName()).toList();
  }

  private static List<Path> directories() throws Exception {
    try (Stream<Path> all = Files.list(Path.of(System.getProperty("java.io.tmpdir")))) {
      return all.filter(path -> path.getFileName().toString().startsWith(QuorateBroker.DIRECTORY))
          .sorted()
          .toList();
    }
  }
}
