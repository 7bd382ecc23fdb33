package io.quorate.node;

import static io.quorate.testing.Polling.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonParser;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.ShutdownSignalException;
import io.quorate.admin.cli.Quorate;
import io.quorate.node.Way.Login;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Delivery rates, deduplication, cancellations and quotas, with clients at three nodes. */
@Tag("queues")
@Timeout(120)
class QueueFeaturesTest {

  private static final String KEY = "x-deduplication-header";
  private static final String DEDUPLICATION = "x-message-deduplication";
  private static final int HOUR = 3_600_000;

  @TempDir static Path directory;
  private static TestNodes nodes;
  private static Login guest;
  private static int tests;

  private final List<Connection> connections = new ArrayList<>();

  /** Each test has a virtual host of its own. */
  private String vhost = "";

  private Channel channel;

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.startSteady(directory, Map.of());
    guest = new Login(nodes.node(1), "guest");
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  @BeforeEach
  void createVhost(TestInfo test) throws Exception {
    vhost = test.getTestMethod().orElseThrow().getName() + ++tests;
    guest.http("PUT", "vhosts/" + vhost, Map.of());
    channel = confirming(1);
  }

  @AfterEach
  void closeConnections() {
    connections.forEach(Connection::abort);
  }

  @Test
  void aDeadLetterArrivesThatFitsIntoNoOperationWithItsTargets() throws Exception {
    Map<String, Object> withLongRefusal =
        Map.of(
            "x-max-length",
            0,
            "x-overflow",
            "reject-publish-dlx",
            "x-dead-letter-exchange",
            "",
            "x-dead-letter-routing-key",
            "k".repeat(120_000));
    for (int i = 0; i < 10; i++) { // exclusive queues are in one shard
      channel.queueDeclare("q" + i, false, true, false, i == 0 ? null : withLongRefusal);
      channel.queueBind("q" + i, "amq.fanout", "");
    }
    Map<String, Object> expiring =
        Map.of("x-message-ttl", 0, "x-dead-letter-exchange", "amq.fanout");
    channel.queueDeclare("source", false, true, false, expiring);

    channel.basicPublish("", "source", null, new byte[16 << 20]);

    await(() -> channel.messageCount("q0") == 1);
  }

  @Test
  void aDeadLetterWaitsThatHasOutgrownAnOperation() throws Exception {
    for (int i = 0; i <= 8; i++) {
      Map<String, Object> expiring =
          Map.of("x-message-ttl", 0, "x-dead-letter-exchange", "x" + (i + 1));
      channel.exchangeDeclare("x" + i, "fanout");
      channel.queueDeclare("q" + i, false, true, false, i == 8 ? null : expiring);
      channel.queueBind("q" + i, "x" + i, "");
    }
    // Each death repeats these 122 kB, and the eighth one exceeds a MiB.
    List<String> keys = IntStream.range(0, 500).mapToObj("%240d"::formatted).toList();
    BasicProperties copied = new BasicProperties.Builder().headers(Map.of("CC", keys)).build();

    channel.basicPublish("x0", "", copied, new byte[16 << 20]);
    channel.basicPublish("x0", "", null, new byte[1]);

    await(() -> channel.messageCount("q8") == 1);
    ApiCalls api = new ApiCalls(nodes.api(1), "guest:guest");
    await(() -> api.get("queues/" + vhost + "/q7").get("message_bytes").getAsLong() >= 16 << 20);
  }

  // ---- rate

  @Test
  void consumersAtAllNodesShareTheRateOfAPolicy() throws Exception {
    declare("q", Map.of());
    putPolicy(Map.of("max-delivery-rate", 50));
    for (int i = 0; i < 53; i++) {
      publish(channel, "q", "m", Map.of());
    }
    List<String> received = new CopyOnWriteArrayList<>();
    long start = System.nanoTime();
    for (int node = 1; node <= 3; node++) {
      open(node).basicConsume("q", node == 1, (tag, one) -> received.add(tag), tag -> {});
    }
    await(() -> received.size() == 53);
    assertThat(System.nanoTime() - start).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(950));
  }

  @Test
  void aGetBeyondTheRateIsEmptyUntilAPolicyIsLifted() throws Exception {
    declare("q", Map.of("x-max-delivery-rate", 1000.5));
    putPolicy(Map.of("max-delivery-rate", "1/h"));
    publish(channel, "q", "first", Map.of());
    publish(channel, "q", "second", Map.of());
    drain("q"); // the first, unless the leader has changed
    assertThat(channel.messageCount("q")).isPositive();
    List<String> received = new CopyOnWriteArrayList<>();
    channel.basicConsume("q", true, (tag, one) -> received.add(text(one.getBody())), tag -> {});
    guest.http("DELETE", "policies/" + vhost + "/p", Map.of());
    await(() -> received.contains("second"));
  }

  // ---- deduplication

  @Test
  void aKeyCountsWhileItsMessageIsInTheQueue() throws Exception {
    declare("q", Map.of(DEDUPLICATION, true, "x-max-length", 1, "x-overflow", "reject-publish"));
    assertThat(publish(channel, "q", "first", Map.of(KEY, 7))).isTrue();
    assertThat(publish(confirming(2), "q", "full, and known", Map.of(KEY, "7"))).isTrue();
    GetResponse unacked = channel.basicGet("q", false);
    publish(confirming(3), "q", "while unacked", Map.of(KEY, 7L));
    channel.basicAck(unacked.getEnvelope().getDeliveryTag(), false);
    publish(channel, "q", "right after the ack", Map.of(KEY, 7));
    assertThat(drain("q")).containsExactly("right after the ack");
  }

  @Test
  void aWindowHasTheLastKeysOfItsHeader() throws Exception {
    declare("q", Map.of(DEDUPLICATION, true, KEY, "order", "x-cache-size", 2));
    for (String order : List.of("a", "b", "a", "c", "b", "a")) {
      publish(channel, "q", order, Map.of("order", order, KEY, "ignored"));
    }
    assertThat(drain("q")).containsExactly("a", "b", "c", "a");
    publish(channel, "q", "c", Map.of("order", "c"));
    publish(channel, "q", "no key", Map.of());
    assertThat(drain("q")).containsExactly("no key");
  }

  @Test
  void anExchangeGivesItsWindowOnlyToTheQueuesBehindIt() throws Exception {
    declare("once", Map.of());
    declare("audit", Map.of());
    channel.exchangeDeclare("unique", DEDUPLICATION, true, false, Map.of("x-cache-ttl", HOUR));
    channel.queueBind("once", "unique", "");
    channel.exchangeBind("unique", "amq.fanout", "");
    channel.queueBind("audit", "amq.fanout", "");
    for (String exchange : List.of("amq.fanout", "unique", "amq.fanout")) {
      channel.basicPublish(exchange, "", headers(Map.of(KEY, "k")), exchange.getBytes(UTF_8));
      channel.waitForConfirmsOrDie();
    }
    assertThat(drain("once")).hasSize(1);
    assertThat(drain("audit")).hasSize(2);
    await( // the time of a message replaces that of the window
        () -> {
          channel.basicPublish("unique", "", headers(Map.of(KEY, "l", "x-cache-ttl", 20)), null);
          return channel.waitForConfirms() && channel.messageCount("once") > 1;
        });
  }

  @Test
  void transactionsBringNoDuplicatesAndADeadLetterIsNone() throws Exception {
    Map<String, Object> window = Map.of(DEDUPLICATION, true, "x-cache-size", 9);
    List<String> queues = List.of("a", "b", "c");
    for (int node = 1; node <= 3; node++) {
      open(node).queueDeclare(queues.get(node - 1), true, false, false, window);
      channel.queueBind(queues.get(node - 1), "amq.fanout", "");
    }
    Channel transacted = open(2);
    transacted.txSelect();
    for (int i = 0; i < 4; i++) {
      transacted.basicPublish("amq.fanout", "", headers(Map.of(KEY, i % 2)), new byte[1]);
    }
    transacted.txCommit();
    declare("dying", Map.of("x-message-ttl", 0, "x-dead-letter-exchange", "amq.fanout"));
    publish(channel, "dying", "known", Map.of(KEY, 1));
    publish(channel, "dying", "new", Map.of(KEY, 2));
    for (String queue : queues) {
      await(() -> channel.messageCount(queue) >= 4);
      assertThat(drain(queue)).containsExactly("\0", "\0", "known", "new");
    }

    declare("work", window);
    putPolicy(Map.of("dead-letter-exchange", "", "dead-letter-routing-key", "work"));
    publish(channel, "work", "again", Map.of(KEY, 1));
    channel.basicReject(channel.basicGet("work", false).getEnvelope().getDeliveryTag(), false);
    await(() -> drain("work").equals(List.of("again")));
  }

  @Test
  void aRetriedMessagePassesEachWindow() throws Exception {
    declare("work", deadLettersTo("dead"));
    declare("retry", deadLettersTo("work"));
    declare("dead", deadLettersTo("work"));
    putPolicy(Map.of("message-deduplication", true, "cache-size", 9));
    publish(channel, "work", "job", Map.of(KEY, 1));
    for (int round = 0; round < 2; round++) {
      GetResponse failed = next("work");
      publish(channel, "retry", "job", failed.getProps().getHeaders());
      channel.basicAck(failed.getEnvelope().getDeliveryTag(), false);
      channel.basicReject(next("retry").getEnvelope().getDeliveryTag(), false);
    }
    for (String queue : List.of("work", "dead", "work", "dead")) {
      channel.basicReject(next(queue).getEnvelope().getDeliveryTag(), false);
    }
    await(() -> channel.messageCount("work") == 1);
    publish(channel, "work", "duplicate", Map.of(KEY, 1));
    assertThat(drain("work")).containsExactly("job");
  }

  private static Map<String, Object> deadLettersTo(String queue) {
    return Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", queue);
  }

  private GetResponse next(String queue) throws Exception {
    await(() -> channel.messageCount(queue) > 0);
    return channel.basicGet(queue, false);
  }

  // ---- cancellation

  @Test
  void aClientAndAnOperatorCancelDelayedMessages() throws Exception {
    declare("q", Map.of());
    for (String key : List.of("client", "client", "http", "command", "transaction", "stays")) {
      publish(channel, "q", key, Map.of("x-delay", HOUR, "x-delay-key", key));
    }
    publish(channel, "q", "due", Map.of("x-delay-key", "client"));

    Channel other = confirming(2);
    List<Integer> returned = new CopyOnWriteArrayList<>();
    other.addReturnListener(one -> returned.add(one.getReplyCode()));
    for (List<Integer> expected : List.of(List.<Integer>of(), List.of(312))) {
      other.basicPublish("", "q", true, headers(Map.of("x-cancel-delayed", "client")), null);
      other.waitForConfirmsOrDie();
      assertThat(returned).isEqualTo(expected);
    }
    assertThat(publish(other, "q", "", Map.of("x-cancel-delayed", "unknown"))).isTrue();
    Channel transacted = open(3);
    transacted.txSelect();
    transacted.basicPublish("", "q", headers(Map.of("x-cancel-delayed", "transaction")), null);
    transacted.txCommit();
    assertThat(cancelByHttp("q", "transaction")).isFalse();
    assertThat(cancelByHttp("q", "http")).isTrue();
    assertThat(run("message", "cancel", "q", "command", "--vhost", vhost)).startsWith("cancelled");
    assertThat(run("message", "cancel", "q", "command", "--vhost", vhost)).contains("nothing is");
    assertThat(drain("q")).containsExactly("due");
    assertThat(cancelByHttp("q", "stays")).isTrue();
  }

  @Test
  void aCancellationNeedsTheRightToReadEachOfItsQueues() throws Exception {
    for (String queue : List.of("own", "foreign")) {
      declare(queue, Map.of());
      channel.queueBind(queue, "amq.fanout", "");
      publish(channel, queue, "m", Map.of("x-delay", HOUR, "x-delay-key", queue));
    }
    guest.http("PUT", "users/writer", Map.of("password", "writer", "tags", ""));
    Map<String, String> rights = Map.of("configure", "", "write", ".*", "read", "^own$");
    guest.http("PUT", "permissions/" + vhost + "/writer", rights);
    Channel writer = open(1, "writer");
    writer.confirmSelect();
    assertThat(publish(writer, "own", "", Map.of("x-cancel-delayed", "own"))).isTrue();
    CompletableFuture<ShutdownSignalException> closed = new CompletableFuture<>();
    writer.addShutdownListener(closed::complete);
    writer.basicPublish("amq.fanout", "", headers(Map.of("x-cancel-delayed", "foreign")), null);
    assertThat(closed.get()).hasMessageContainingAll("403", "read access to queue 'foreign'");
    channel.queueDelete("own", false, true); // only if it is empty
    assertThat(cancelByHttp("foreign", "foreign")).isTrue();
  }

  private boolean cancelByHttp(String queue, String key) throws Exception {
    String path = "quorate/v1/queues/" + vhost + "/" + queue + "/cancel-delayed";
    return guest.http("POST", path, Map.of("key", key)).contains("true");
  }

  @ParameterizedTest
  @ValueSource(strings = {"first", "second"})
  void keysEndWithTheirExchange(String successor) throws Exception {
    declare("plain", Map.of());
    declare("own", Map.of(DEDUPLICATION, true, "x-cache-size", 10));
    for (String exchange : List.of("first", successor)) {
      for (String body : List.of("original", "duplicate")) {
        channel.exchangeDeclare(exchange, DEDUPLICATION, true, false, Map.of("x-cache-size", 10));
        channel.queueBind("plain", exchange, "");
        channel.queueBind("own", exchange, "");
        channel.basicPublish(exchange, "", headers(Map.of(KEY, "k")), body.getBytes(UTF_8));
        channel.waitForConfirmsOrDie();
      }
      assertThat(drain("plain")).containsExactly("original");
      channel.exchangeDelete(exchange);
    }
    assertThat(drain("own")).containsExactly("original");
  }

  // ---- quota

  @Test
  void aQuotaRefusesOnlyThePublishersOfItsVirtualHost() throws Exception {
    String body = "x".repeat(10_000);
    for (int node = 1; node <= 3; node++) {
      open(node).queueDeclare("q" + node, true, false, false, null);
    }
    publish(channel, "q1", body, Map.of()); // what is there before counts too
    run("vhost", "set", vhost, "--limit", "max-bytes=55000");
    for (int i = 0; i < 4; i++) {
      assertThat(publish(channel, "q2", body, Map.of())).isTrue();
    }
    for (int node = 1; node <= 3; node++) {
      Login at = new Login(nodes.node(node), "guest");
      await(() -> usedBytes(at) / body.length() == 5);
    }
    assertThat(run("vhost", "list")).contains("max-bytes=55000", "" + usedBytes(guest));
    assertThat(publish(confirming(3), "q3", body, Map.of())).isFalse();

    Channel unconfirmed = open(2);
    CompletableFuture<ShutdownSignalException> closed = new CompletableFuture<>();
    unconfirmed.addShutdownListener(closed::complete);
    unconfirmed.basicPublish("", "q1", null, body.getBytes(UTF_8));
    assertThat(closed.get()).hasMessageContainingAll("406", "max-bytes is 55000");
    Channel transacted = open(1);
    transacted.txSelect();
    transacted.basicPublish("", "q3", null, body.getBytes(UTF_8));
    assertThatThrownBy(transacted::txCommit).hasStackTraceContaining("had no effect");

    try (Connection ofOther = guest.amqp()) {
      Channel free = ofOther.createChannel();
      free.confirmSelect();
      free.queueDeclare("free", true, false, false, null);
      assertThat(publish(free, "free", body.repeat(10), Map.of())).isTrue();
    }
    Channel mover = open(3); // a consumer that publishes no more than it acks
    mover.txSelect();
    mover.basicAck(mover.basicGet("q1", false).getEnvelope().getDeliveryTag(), false);
    mover.basicPublish("", "q2", null, body.getBytes(UTF_8));
    mover.txCommit();
    await(() -> channel.messageCount("q2") == 5);
    assertThat(drain("q2")).hasSize(5);
    await(() -> publish(channel, "q3", body, Map.of()));
  }

  @Test
  void aNumberThatTheQuotaHasRefusedIsStoredAfterALaterOne() throws Exception {
    declare("q", Map.of());
    limitBytes(5_000);
    String large = "x".repeat(10_000);
    Map<String, Object> fifth = Map.of("x-producer", "p", "x-sequence", 5);
    assertThat(publish(channel, "q", large, fifth)).isFalse();
    assertThat(publish(channel, "q", "sixth", Map.of("x-producer", "p", "x-sequence", 6))).isTrue();
    limitBytes(50_000);
    assertThat(publish(channel, "q", large, fifth)).isTrue();
    assertThat(drain("q")).containsExactly("sixth", large);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void whatGoesOnToAnotherQueueMakesNoRoomForATransaction(boolean isRejected) throws Exception {
    declare("q", deadLettersTo("kept"));
    declare("kept", Map.of("x-queue-type", "stream"));
    if (!isRejected) {
      putPolicy(Map.of("history-stream", "kept"));
    }
    String body = "x".repeat(10_000);
    publish(channel, "q", body, Map.of());
    limitBytes(15_000);
    Channel transacted = open(1);
    transacted.txSelect();
    long tag = transacted.basicGet("q", false).getEnvelope().getDeliveryTag();
    if (isRejected) {
      transacted.basicReject(tag, false);
    } else {
      transacted.basicAck(tag, false);
    }
    transacted.basicPublish("", "q", null, body.getBytes(UTF_8));
    assertThatThrownBy(transacted::txCommit).hasStackTraceContaining("had no effect");
  }

  @Test
  void deadLettersMultiplyOnlyUpToTwiceTheQuota() throws Exception {
    declare("q", Map.of("x-dead-letter-exchange", "amq.direct"));
    for (String queue : List.of("first", "second")) {
      declare(queue, Map.of());
      channel.queueBind(queue, "amq.direct", "both");
    }
    channel.queueBind("first", "amq.direct", "one");
    publish(channel, "q", "x".repeat(30_000), Map.of("CC", List.of("both")));
    publish(channel, "q", "alone", Map.of("CC", List.of("one")));
    limitBytes(10_000);
    await(() -> !publish(channel, "q", "refused", Map.of()));

    for (int i = 0; i < 2; i++) {
      channel.basicReject(channel.basicGet("q", false).getEnvelope().getDeliveryTag(), false);
    }
    await(() -> channel.messageCount("first") > 0);
    assertThat(drain("first")).containsExactly("alone");
    assertThat(drain("second")).isEmpty();
  }

  /** Returns when all nodes know the quota. */
  private void limitBytes(int quota) throws Exception {
    guest.http("PUT", "vhost-limits/" + vhost + "/max-bytes", Map.of("value", quota));
    for (int node = 1; node <= 3; node++) {
      Login at = new Login(nodes.node(node), "guest");
      await(() -> at.http("GET", "vhost-limits/" + vhost, Map.of()).contains(":" + quota + "}"));
    }
  }

  @Test
  void streamsAndKeysCountForTheQuota() throws Exception {
    guest.http("PUT", "vhost-limits/" + vhost + "/max-bytes", Map.of("value", 20_000));
    declare("q", Map.of(DEDUPLICATION, true, "x-cache-size", 100));
    for (int key = 0; key < 10; key++) {
      publish(channel, "q", "", Map.of(KEY, key));
    }
    drain("q");
    await(() -> usedBytes(guest) == 10 * 128);
    putPolicy(Map.of("cache-size", 1));
    await(() -> usedBytes(guest) == 128);

    declare("s", Map.of("x-queue-type", "stream"));
    assertThat(publish(channel, "s", "x".repeat(15_000), Map.of())).isTrue();
    await(() -> usedBytes(guest) > 15_000);
    assertThat(publish(channel, "s", "x".repeat(15_000), Map.of())).isFalse();
    channel.queueDelete("s");
    await(() -> usedBytes(guest) == 128);
  }

  private long usedBytes(Login at) throws Exception {
    String reply = at.http("GET", "vhosts/" + vhost + "?disable_stats=true", Map.of());
    return JsonParser.parseString(reply).getAsJsonObject().get("used_bytes").getAsLong();
  }

  // ---- steps

  private Channel open(int node) throws Exception {
    return open(node, "guest");
  }

  private Channel open(int node, String user) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setUsername(user);
    factory.setPassword(user);
    factory.setPort(nodes.node(node).amqpPort());
    factory.setVirtualHost(vhost);
    factory.setAutomaticRecoveryEnabled(false);
    Connection connection = factory.newConnection();
    connections.add(connection);
    return connection.createChannel();
  }

  private Channel confirming(int node) throws Exception {
    Channel opened = open(node);
    opened.confirmSelect();
    return opened;
  }

  private void declare(String queue, Map<String, Object> arguments) throws Exception {
    channel.queueDeclare(queue, true, false, false, arguments);
  }

  private void putPolicy(Map<String, Object> keys) throws Exception {
    guest.http("PUT", "policies/" + vhost + "/p", Map.of("pattern", ".*", "definition", keys));
  }

  private static BasicProperties headers(Map<String, Object> headers) {
    return new BasicProperties.Builder().headers(headers.isEmpty() ? null : headers).build();
  }

  /** Whether the message was confirmed. */
  private static boolean publish(Channel on, String queue, String body, Map<String, Object> headers)
      throws Exception {
    on.basicPublish("", queue, headers(headers), body.getBytes(UTF_8));
    return on.waitForConfirms();
  }

  private List<String> drain(String queue) throws Exception {
    List<String> bodies = new ArrayList<>();
    for (GetResponse got; (got = channel.basicGet(queue, true)) != null; ) {
      bodies.add(text(got.getBody()));
    }
    return bodies;
  }

  private static String text(byte[] body) {
    return new String(body, UTF_8);
  }

  private static String run(String... words) {
    StringWriter out = new StringWriter();
    Map<String, String> environment =
        Map.of(
            Quorate.ENVIRONMENT_VARIABLE,
            "127.0.0.1:" + nodes.node(2).adminPort(),
            "QUORATE_USER",
            "guest",
            "QUORATE_PASSWORD",
            "guest");
    Quorate.run(words, new PrintWriter(out), new PrintWriter(out), environment);
    return out.toString();
  }
}
