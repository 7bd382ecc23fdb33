package io.quorate.frontend.core;

import static io.quorate.testing.Polling.within;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.amqp.protocol.ReplyCode;
import io.quorate.amqp.protocol.method.BasicPublish;
import io.quorate.frontend.server.RawClient;
import io.quorate.frontend.server.TestBroker;
import io.quorate.mqtt.RawMqttClient;
import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.quorate.raftqueue.api.memory.MemoryPool;
import io.quorate.stomp.RawStompClient;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.qpid.protonj2.client.Client;
import org.apache.qpid.protonj2.client.ConnectionOptions;
import org.apache.qpid.protonj2.client.Receiver;
import org.apache.qpid.protonj2.client.ReceiverOptions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node whose memory budget is smaller than one message. */
@Tag("frontend")
@Timeout(60)
class UsedUpMemoryTest {
  private static final int LARGE = 600_000;
  private TestBroker broker;
  private MemoryBudget budget;
  private Connection connection;
  private Channel channel;

  /** A shared leader could have room left from the test before. */
  @BeforeEach
  void connect() throws Exception {
    broker = TestBroker.withMemoryBudget(256 << 10);
    budget = broker.queues().memory();
    connection = broker.connect();
    channel = connection.createChannel();
    channel.confirmSelect();
  }

  @AfterEach
  void nothingStaysReserved() throws Exception {
    try {
      connection.close();
      until(() -> budget.input().usedBytes() + budget.output().usedBytes() == 0);
    } finally {
      broker.close();
    }
  }

  @Test
  void largeMessagesWaitInEachProtocolAndSmallOnesPass() throws Exception {
    declare("in", "quorum");
    String body = "x".repeat(40_000);
    try (RawClient amqp = RawClient.open(broker.port()).openChannel(1);
        RawStompClient stomp = RawStompClient.connect(broker.port(), "");
        RawStompClient web = new RawStompClient(address());
        RawMqttClient mqtt = new RawMqttClient(broker.port(), false)) {
      web.upgrade();
      web.send("CONNECT|accept-version:1.2|login:guest|passcode:guest");
      assertThat(web.receive()).startsWith("CONNECTED");
      mqtt.connect("large", true, 0);
      MemoryPool.Account others = useUp(budget.input());
      begin(amqp, 1, "in", body.length());
      amqp.sendBody(1, body);
      stomp.send("SEND|destination:/amq/queue/in||" + body);
      web.send("SEND|destination:/amq/queue/in||" + body);
      mqtt.publish(2, "large", 1, body);
      until(() -> budget.input().waiting() == 4);

      publish("in", 1_000, 100);
      assertThat(channel.messageCount("in")).isEqualTo(100);

      others.clear();
      assertThat(mqtt.next()).startsWith("PUBACK");
      until(() -> channel.messageCount("in") == 103);
    }
  }

  @Test
  void transactionsThatEachExceedTheBudgetCommitInTurn() throws Exception {
    declare("tx", "quorum");
    Callable<Boolean> transaction =
        () -> {
          try (Connection own = broker.connect()) {
            Channel held = own.createChannel();
            held.txSelect();
            held.basicPublish("", "tx", null, new byte[LARGE]);
            held.basicPublish("", "tx", null, new byte[LARGE]);
            held.txCommit();
            return true;
          }
        };
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      for (Future<Boolean> one : threads.invokeAll(Collections.nCopies(8, transaction))) {
        one.get();
      }
    } finally {
      threads.shutdown();
    }
    assertThat(channel.messageCount("tx")).isEqualTo(16);
  }

  @Test
  void clientThatStallsInsideAMessageLosesItsMemory() throws Exception {
    declare("stalled", "quorum");
    try (RawClient stalled = RawClient.open(broker.port()).openChannel(1)) {
      begin(stalled, 1, "stalled", LARGE);
      for (int i = 0; i < 5; i++) {
        stalled.sendBody(1, "x".repeat(100_000));
      }
      stalled.openChannel(2); // all before it is read
      publish("stalled", LARGE, 1);
      assertThat(stalled.expectConnectionError(ReplyCode.CONNECTION_FORCED).replyText())
          .contains("others wait for its memory");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"quorum", "stream"})
  void largeDeliveriesWaitAndSmallOnesPass(String type) throws Exception {
    declare(type + "-large", type);
    declare(type + "-small", type);
    publish(type + "-large", LARGE, 3);
    publish(type + "-small", 1_000, 200);
    MemoryPool.Account others = useUp(budget.output());
    AtomicInteger large = consume(type + "-large");
    until(() -> budget.output().waiting() == 1);
    AtomicInteger small = consume(type + "-small");
    until(() -> small.get() == 200);
    assertThat(large).hasValue(0);

    others.clear();
    until(() -> large.get() == 3);
  }

  @Test
  void consumerThatDoesNotReadLosesItsMemoryAndNoMessage() throws Exception {
    declare("unread", "quorum");
    publish("unread", LARGE, 30);
    try (RawStompClient deaf = RawStompClient.connect(broker.port(), "")) {
      deaf.send("SUBSCRIBE|id:1|ack:client|destination:/amq/queue/unread");
      // The kernel takes the first messages, so only a wait that lasts is due to this client.
      AtomicInteger looks = new AtomicInteger();
      until(
          () -> looks.updateAndGet(inARow -> budget.output().waiting() == 1 ? inARow + 1 : 0) > 20);
      AtomicInteger received = consume("unread");
      until(() -> received.get() == 30);
    }
  }

  @Test
  void getWithoutMemoryIsRefusedAndDoesNotCallTheQueueEmpty() throws Exception {
    declare("got", "quorum");
    publish("got", LARGE, 1);
    MemoryPool.Account others = useUp(budget.output());
    Connection own = broker.connect();
    try {
      assertThatThrownBy(() -> own.createChannel().basicGet("got", true))
          .hasStackTraceContaining("no memory for it now");
    } finally {
      own.abort();
      others.clear();
    }

    assertThat(channel.basicGet("got", true).getBody()).hasSize(LARGE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"x-message-ttl", "x-max-length", "x-max-length-bytes"})
  void queueKeepsWhatItsConsumerHasCreditForAndNoMore(String limit) throws Exception {
    channel.queueDeclare(limit, true, false, false, Map.of(limit, 0));
    MemoryPool.Account others = useUp(budget.output());
    AtomicInteger received = new AtomicInteger();
    try {
      channel.basicQos(3);
      channel.basicConsume(limit, false, (tag, delivery) -> received.incrementAndGet(), tag -> {});
      publish(limit, LARGE, 6);
      until(() -> channel.messageCount(limit) == 3);

      String small = limit + "-small";
      channel.queueDeclare(small, true, false, false, Map.of(limit, 0));
      AtomicInteger burst = consume(small);
      publish(small, 1_024, 100);
      until(() -> burst.get() == 100);
    } finally {
      others.clear();
    }
    until(() -> received.get() == 3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"quorum", "stream"})
  void drainWaitsForMemoryUnlessTheQueueIsEmpty(String type) throws Exception {
    String queue = type + "-drained";
    declare(queue, type);
    MemoryPool.Account others = useUp(budget.output());
    try (Client client = Client.create()) {
      Receiver receiver =
          client
              .connect(
                  "127.0.0.1",
                  broker.port(),
                  new ConnectionOptions().user("guest").password("guest"))
              .openReceiver("/queues/" + queue, new ReceiverOptions().creditWindow(0));
      receiver.openFuture().get();
      receiver.addCredit(2).drain().get();
      assertThat(receiver.queuedDeliveries()).isZero();
      publish(queue, LARGE, 1);

      Future<Receiver> drained = receiver.addCredit(2).drain();
      Thread.sleep(MemoryBudget.DRAIN_WAIT_MS + 300);
      assertThat(drained).isNotDone();
      others.clear();
      drained.get();
      assertThat(receiver.queuedDeliveries()).isOne();
    } finally {
      others.clear();
    }
  }

  @Test
  void fullQueueTakesWhatItsConsumerHasCreditForAndNoMore() throws Exception {
    channel.queueDeclare(
        "full", true, false, false, Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
    MemoryPool.Account others = useUp(budget.output());
    try {
      channel.basicQos(3);
      channel.basicConsume("full", false, (tag, delivery) -> {}, tag -> {});
      publish("full", LARGE, 1);
      until(() -> budget.output().waiting() == 1);
      publish("full", LARGE, 3);
      channel.basicPublish("", "full", null, new byte[LARGE]);
      assertThat(channel.waitForConfirms()).isFalse();
    } finally {
      others.clear();
    }
  }

  private InetSocketAddress address() {
    return new InetSocketAddress("127.0.0.1", broker.port());
  }

  private static MemoryPool.Account useUp(MemoryPool pool) {
    MemoryPool.Account account = pool.newAccount();
    account.add(pool.limitBytes() + 1);
    return account;
  }

  private static void begin(RawClient client, int number, String queue, int bytes)
      throws Exception {
    client.send(number, new BasicPublish("", queue, false, false));
    client.sendContentHeader(number, bytes);
  }

  private void declare(String queue, String type) throws Exception {
    channel.queueDeclare(queue, true, false, false, Map.of("x-queue-type", type));
  }

  private void publish(String queue, int bytes, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      channel.basicPublish("", queue, null, new byte[bytes]);
    }
    channel.waitForConfirmsOrDie(30_000);
  }

  private AtomicInteger consume(String queue) throws Exception {
    AtomicInteger received = new AtomicInteger();
    channel.basicQos(1_000);
    Map<String, Object> arguments =
        queue.startsWith("stream") ? Map.of("x-stream-offset", "first") : Map.of();
    channel.basicConsume(
        queue, false, arguments, (tag, delivery) -> received.incrementAndGet(), tag -> {});
    return received;
  }

  private static void until(Callable<Boolean> condition) {
    within(Duration.ofSeconds(20)).until(condition);
  }
}
