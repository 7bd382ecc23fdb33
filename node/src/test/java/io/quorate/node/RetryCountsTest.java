package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import com.rabbitmq.client.amqp.Consumer;
import com.rabbitmq.client.amqp.Environment;
import com.rabbitmq.client.amqp.Message;
import com.rabbitmq.client.amqp.impl.AmqpEnvironmentBuilder;
import io.quorate.admin.cli.Quorate;
import io.quorate.testing.Polling;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Scanner;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BiConsumer;
import org.eclipse.paho.client.mqttv3.IMqttDeliveryToken;
import org.eclipse.paho.client.mqttv3.MqttCallback;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttMessage;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What counts as an attempt, under both rules of a virtual host and with real clients. */
@Tag("queues")
@Timeout(180)
class RetryCountsTest {

  private static final String ALL = "/";
  private static final String FAILURES = "failures";
  private static final String HOST = "127.0.0.1";
  private static final int WAIT_SECONDS = 60;

  @TempDir static Path directory;
  private static TestNodes nodes;

  /** The headers {@code x-acquired-count} and {@code x-delivery-count}; null for a missing one. */
  private record Counts(@Nullable Object acquired, @Nullable Object counted) {
    static Counts of(@Nullable Map<String, Object> headers) {
      Map<String, Object> all = Objects.requireNonNullElse(headers, Map.of());
      return new Counts(all.get("x-acquired-count"), all.get("x-delivery-count"));
    }
  }

  /** A queue as the clients of one node reach it. */
  private record Place(NodeAssembly node, String vhost, String queue) {}

  private interface Steps {
    void run(Place place, Channel channel) throws Exception;
  }

  /** The ways in which a message returns to its queue. */
  @SuppressWarnings("ImmutableEnumChecker") // the steps have no state
  private enum Return {
    NACK(false, (place, channel) -> channel.basicNack(tag(place, channel), false, true)),
    REJECT(true, (place, channel) -> channel.basicReject(tag(place, channel), true)),
    RECOVER(
        false,
        (place, channel) -> {
          tag(place, channel);
          channel.basicRecover();
        }),
    CLOSED_CHANNEL(
        true,
        (place, channel) -> {
          tag(place, channel);
          channel.close();
        }),
    NACK_IN_TRANSACTION(
        false,
        (place, channel) -> {
          channel.txSelect();
          channel.basicNack(tag(place, channel), false, true);
          channel.txCommit();
        }),
    REJECT_IN_TRANSACTION(
        true,
        (place, channel) -> {
          channel.txSelect();
          channel.basicReject(tag(place, channel), true);
          channel.txCommit();
        }),
    TIMEOUT(
        false,
        (place, channel) -> {
          CountDownLatch ended = new CountDownLatch(1);
          channel.addShutdownListener(cause -> ended.countDown());
          Map<String, Object> arguments = Map.of("x-consumer-timeout", 1);
          channel.basicConsume(
              place.queue(), false, arguments, (tag, one) -> {}, tag -> ended.countDown());
          assertThat(ended.await(WAIT_SECONDS, SECONDS)).isTrue();
        }),
    RELEASED(false, (place, channel) -> answerOnce(place, (context, one) -> context.requeue())),
    MODIFIED(
        false,
        (place, channel) ->
            answerOnce(place, (context, one) -> context.requeue(Map.of("x-why", "later")))),
    STOMP_NACK(
        false,
        (place, channel) -> {
          try (Stomp client = new Stomp(place)) {
            String id = client.take().replaceAll("(?s).*\nack:([^\n]*).*", "$1");
            client.send("NACK\nid:" + id + "\n\n");
            assertThat(client.take()).contains("\nx-acquired-count:1\n");
            client.send("UNSUBSCRIBE\nid:s\nreceipt:r\n\n");
            assertThat(client.take()).startsWith("RECEIPT");
          }
        }),
    STOMP_LOST(
        true,
        (place, channel) -> {
          try (Stomp client = new Stomp(place)) {
            client.take();
          }
        }),
    MQTT_LOST(true, (place, channel) -> holdOverMqtt(place).disconnectForcibly(0, 0, false));

    final boolean isFailure;
    final Steps steps;

    Return(boolean isFailure, Steps steps) {
      this.isFailure = isFailure;
      this.steps = steps;
    }
  }

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.start(directory, 1, Map.of());
    quorate(nodes, "vhost set " + FAILURES + " --retry-counts failures", 0);
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  @ParameterizedTest
  @EnumSource
  void eachReturnCountsUnlessTheVirtualHostCountsOnlyFailures(Return how) throws Exception {
    for (String vhost : List.of(ALL, FAILURES)) {
      Place place = new Place(nodes.node(1), vhost, Way.queue(how.name()));
      try (Connection connection = connect(place)) {
        fill(place, connection.createChannel(), Map.of());
        how.steps.run(place, connection.createChannel());

        // The STOMP client gets the message again, and returns it by its UNSUBSCRIBE.
        long returns = how == Return.STOMP_NACK ? 2 : 1;
        assertThat(counts(place, connection.createChannel()))
            .as(vhost)
            .isEqualTo(new Counts(returns, vhost.equals(ALL) || how.isFailure ? returns : null));
      }
    }
  }

  @Test
  void amqp10AndAPeekShowBothCounts() throws Exception {
    Place place = new Place(nodes.node(1), FAILURES, "shown");
    try (Connection connection = connect(place)) {
      Channel channel = connection.createChannel();
      fill(place, channel, Map.of());
      for (Return how : List.of(Return.NACK, Return.REJECT, Return.NACK)) {
        how.steps.run(place, channel);
      }
      channel.basicQos(1); // replied after the nack
    }

    assertThat(quorate(nodes, "queue peek shown --vhost " + FAILURES, 0))
        .contains("requeued 3 times (1 counted)");
    assertThat(api().succeed("GET", "quorate/v1/queues/failures/shown/messages", ""))
        .contains("\"delivery_count\":3", "\"free_requeues\":2");
    Message message = answerOnce(place, (context, one) -> context.accept());
    assertThat(
            new Counts(
                message.annotation("x-acquired-count"), message.annotation("x-delivery-count")))
        .isEqualTo(new Counts(3L, 1L));
  }

  @Test
  void aChangeOfTheRuleReachesExistingQueuesAndIsAnnounced() throws Exception {
    api().succeed("PUT", "vhosts/shop", "{}");
    Place place = new Place(nodes.node(1), "shop", "orders");
    try (Connection connection = connect(place)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("dead", true, false, false, null);
      fill(
          place,
          channel,
          Map.of(
              "x-delivery-limit",
              1,
              "x-dead-letter-exchange",
              "",
              "x-dead-letter-routing-key",
              "dead"));
      Return.NACK.steps.run(place, channel);

      assertThat(quorate(nodes, "vhost set shop --retry-counts failures", 0))
          .isEqualTo("vhost shop is set\n");
      Return.NACK.steps.run(place, channel);
      Return.NACK.steps.run(place, channel);
      assertThat(quorate(nodes, "vhost set shop --retry-counts all --plan", 0))
          .contains("messages that are beyond the delivery limit then will leave");
      quorate(nodes, "vhost set shop --description kept", 0);
      assertThat(quorate(nodes, "vhost list", 0)).containsPattern("shop +kept .* failures");
      assertThat(api().succeed("GET", "vhosts/shop", "")).contains("\"retry_counts\":\"failures\"");
      assertThat(counts(place, channel)).isEqualTo(new Counts(3L, null));
      channel.basicRecover();

      assertThat(quorate(nodes, "vhost set shop --retry-counts all", 0))
          .containsSubsequence("will leave their queues", "vhost shop is set");
      assertThat(channel.basicGet("orders", false)).isNull();
      assertThat(get(new Place(place.node(), "shop", "dead"), channel).getProps().getHeaders())
          .hasEntrySatisfying(
              "x-first-death-reason", reason -> assertThat(reason).hasToString("delivery_limit"))
          .doesNotContainKeys("x-acquired-count", "x-delivery-count");
    }
  }

  @Test
  void anotherRuleIsRefused() throws Exception {
    assertThat(quorate(nodes, "vhost set / --retry-counts some", 1))
        .contains("expected all or failures, got 'some'");
    assertThat(api().send("PUT", "vhosts/%2F", "{\"retry_counts\":\"some\"}").body())
        .contains("expected all or failures");
  }

  /** The clients are at node 1, which stops. Its queues have no attempt to spare. */
  @Test
  void theStopOfANodeCountsNoAttemptAndBeginsNoPause(@TempDir Path own) throws Exception {
    Map<String, Object> strict =
        Map.of(
            "x-delivery-limit", 0, "x-delayed-retry-type", "all", "x-delayed-retry-min", 3_600_000);
    List<String> queues =
        List.of("consumed", "fetched", "acked", "amqp10", "stomp", Way.queue("mqtt"));
    try (TestNodes three = TestNodes.start(own, 3, Map.of());
        Connection staying = three.connect(2);
        Environment environment = new AmqpEnvironmentBuilder().build()) {
      NodeAssembly node = three.node(1);
      Connection leaving = connect(new Place(node, ALL, ""));
      Channel channel = leaving.createChannel();
      for (String queue : queues) {
        fill(new Place(node, ALL, queue), channel, strict);
      }
      CountDownLatch held = new CountDownLatch(2);
      channel.basicConsume("consumed", false, (tag, one) -> held.countDown(), tag -> {});
      tag(new Place(node, ALL, "fetched"), channel);
      channel.txSelect();
      channel.basicAck(tag(new Place(node, ALL, "acked"), channel), false);
      consume(environment, new Place(node, ALL, "amqp10"), (context, one) -> held.countDown());
      assertThat(held.await(WAIT_SECONDS, SECONDS)).isTrue();
      try (Stomp stomp = new Stomp(new Place(node, ALL, "stomp"));
          MqttClient unused = holdOverMqtt(new Place(node, ALL, Way.queue("mqtt")))) {
        stomp.take();

        node.close();
      }

      Channel next = staying.createChannel();
      for (String queue : queues) {
        GetResponse again = get(new Place(node, ALL, queue), next);
        assertThat(again.getEnvelope().isRedeliver()).as(queue).isTrue();
        assertThat(Counts.of(again.getProps().getHeaders()))
            .as(queue)
            .isEqualTo(new Counts(null, null));
      }
    }
  }

  @Test
  void aMessageSurvivesAThousandNacksAndAFailover(@TempDir Path own) throws Exception {
    try (TestNodes three = TestNodes.startSteady(own, Map.of())) {
      new ApiCalls(three.api(1), "guest:guest")
          .succeed("PUT", "vhosts/%2F", "{\"retry_counts\":\"failures\"}");
      try (Connection first = three.connect(1)) {
        fill(
            new Place(three.node(1), ALL, "patient"),
            first.createChannel(),
            Map.of("x-queue-type", "quorum"));
      }
      String shown = quorate(three, "queue show patient --output json", 0);
      int leader =
          JsonParser.parseString(shown)
                  .getAsJsonObject()
                  .getAsJsonObject("queue")
                  .get("shard")
                  .getAsInt()
              + 1;
      try (Connection connection = three.connect(leader % 3 + 1)) {
        Channel channel = connection.createChannel();
        BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();
        channel.basicConsume("patient", false, (tag, one) -> deliveries.add(one), tag -> {});
        long rejects = 0;
        for (long returns = 0; returns <= 1_010; returns++) {
          Delivery one = deliveries.take();
          assertThat(Counts.of(one.getProperties().getHeaders()))
              .isEqualTo(new Counts(returns == 0 ? null : returns, rejects == 0 ? null : rejects));
          if (returns == 500) {
            three.node(leader).close();
          }
          if (returns % 101 == 7) {
            rejects++;
            channel.basicReject(one.getEnvelope().getDeliveryTag(), true);
          } else {
            channel.basicNack(one.getEnvelope().getDeliveryTag(), false, true);
          }
        }
      }
    }
  }

  // ---- clients

  private static Connection connect(Place place) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setPort(place.node().amqpPort());
    factory.setVirtualHost(place.vhost());
    factory.setAutomaticRecoveryEnabled(false);
    return factory.newConnection();
  }

  /** Declares the queue, and publishes one message to it. */
  private static void fill(Place place, Channel channel, Map<String, Object> arguments)
      throws Exception {
    channel.queueDeclare(place.queue(), true, false, false, arguments);
    try (Channel confirming = channel.getConnection().createChannel()) {
      confirming.confirmSelect();
      confirming.basicPublish(
          "", place.queue(), MessageProperties.PERSISTENT_BASIC, "job".getBytes(UTF_8));
      confirming.waitForConfirmsOrDie(SECONDS.toMillis(WAIT_SECONDS));
    }
  }

  private static GetResponse get(Place place, Channel channel) throws Exception {
    CompletableFuture<GetResponse> got = new CompletableFuture<>();
    Polling.await(
        () -> {
          GetResponse one = channel.basicGet(place.queue(), false);
          return one != null && got.complete(one);
        });
    return got.get();
  }

  private static long tag(Place place, Channel channel) throws Exception {
    return get(place, channel).getEnvelope().getDeliveryTag();
  }

  private static Counts counts(Place place, Channel channel) throws Exception {
    return Counts.of(get(place, channel).getProps().getHeaders());
  }

  private static Consumer consume(
      Environment environment, Place place, Consumer.MessageHandler handler) {
    return environment
        .connectionBuilder()
        .host(HOST)
        .port(place.node().amqpPort())
        .virtualHost(place.vhost())
        .recovery()
        .activated(false)
        .connectionBuilder()
        .build()
        .consumerBuilder()
        .queue(place.queue())
        .messageHandler(handler)
        .build();
  }

  /** Answers one delivery over AMQP 1.0, after it has taken back the credit for further ones. */
  private static Message answerOnce(Place place, BiConsumer<Consumer.Context, Message> answer)
      throws Exception {
    try (Environment environment = new AmqpEnvironmentBuilder().build()) {
      CompletableFuture<Map.Entry<Consumer.Context, Message>> first = new CompletableFuture<>();
      Consumer consumer =
          consume(environment, place, (context, one) -> first.complete(Map.entry(context, one)));
      Map.Entry<Consumer.Context, Message> delivery = first.get(WAIT_SECONDS, SECONDS);
      consumer.pause();
      answer.accept(delivery.getKey(), delivery.getValue());
      consumer.close();
      return delivery.getValue();
    }
  }

  /** Returns a client that has the message of a shared subscription, and does not ack it. */
  private static MqttClient holdOverMqtt(Place place) throws Exception {
    String address = "tcp://" + HOST + ":" + place.node().amqpPort();
    MqttClient client = new MqttClient(address, "holder", new MemoryPersistence());
    CountDownLatch received = new CountDownLatch(1);
    client.setManualAcks(true);
    client.setCallback(new Arrivals(received));
    MqttConnectOptions options = new MqttConnectOptions();
    options.setUserName(place.vhost() + ":guest");
    options.setPassword("guest".toCharArray());
    client.connect(options);
    client.subscribe("$share/all/" + place.queue().substring(Way.queue("").length()), 1);
    assertThat(received.await(WAIT_SECONDS, SECONDS)).isTrue();
    return client;
  }

  private record Arrivals(CountDownLatch received) implements MqttCallback {
    @Override
    public void messageArrived(String topic, MqttMessage message) {
      received.countDown();
    }

    @Override
    public void connectionLost(Throwable cause) {}

    @Override
    public void deliveryComplete(IMqttDeliveryToken token) {}
  }

  /** A STOMP client that subscribes to a queue, and acks nothing. */
  private static final class Stomp implements AutoCloseable {
    private final Socket socket;
    private final Scanner frames;

    Stomp(Place place) throws IOException {
      socket = new Socket(HOST, place.node().amqpPort());
      socket.setSoTimeout((int) SECONDS.toMillis(WAIT_SECONDS));
      frames = new Scanner(socket.getInputStream(), UTF_8).useDelimiter("\0");
      send(
          "CONNECT\naccept-version:1.2\nlogin:guest\npasscode:guest\nhost:"
              + place.vhost()
              + "\n\n");
      assertThat(take()).startsWith("CONNECTED");
      String destination = "/amq/queue/" + place.queue().replace("/", "%2F");
      send("SUBSCRIBE\nid:s\nack:client-individual\ndestination:" + destination + "\n\n");
    }

    void send(String frame) throws IOException {
      socket.getOutputStream().write((frame + "\0").getBytes(UTF_8));
    }

    String take() {
      return frames.next().stripLeading();
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }

  // ---- operators

  private static ApiCalls api() {
    return new ApiCalls(nodes.api(1), "guest:guest");
  }

  private static String quorate(TestNodes cluster, String command, int exitCode) {
    StringWriter printed = new StringWriter();
    PrintWriter writer = new PrintWriter(printed);
    Map<String, String> environment =
        Map.of(Quorate.ENVIRONMENT_VARIABLE, HOST + ":" + cluster.node(1).adminPort());
    int code = Quorate.run(command.split(" "), writer, writer, environment);
    assertThat(code).as("%s: %s", command, printed).isEqualTo(exitCode);
    return printed.toString();
  }
}
