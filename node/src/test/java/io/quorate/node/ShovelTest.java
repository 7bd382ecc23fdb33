package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonObject;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import io.quorate.raftqueue.api.TransitQueue;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Shovels within one cluster and between two. All of them are defined in the cluster "here". */
@Tag("nodes")
class ShovelTest {

  private static final String PASSWORD = "s3cret";

  @TempDir static Path directory;
  private static TestNodes here;
  private static TestNodes there;
  private static ApiCalls api;
  private static ApiCalls otherApi;
  private static int count;

  private Connection local;
  private Connection remote;
  private Channel source;
  private Channel target;
  private String name;
  private String from;
  private String to;

  enum Route {
    LOCAL(false, false),
    PUSH(false, true),
    PULL(true, false),
    THROUGH(true, true);

    final boolean isSourceRemote;
    final boolean isTargetRemote;

    Route(boolean isSourceRemote, boolean isTargetRemote) {
      this.isSourceRemote = isSourceRemote;
      this.isTargetRemote = isTargetRemote;
    }
  }

  @BeforeAll
  static void start() throws Exception {
    // A lower limit than here, so that this cluster can refuse a message as too large.
    there =
        TestNodes.start(directory.resolve("there"), 1, Map.of("amqp.max-message-bytes", "2MiB"));
    Path files = Files.createDirectory(directory.resolve("files"));
    Files.writeString(files.resolve("login"), PASSWORD + "\n");
    here =
        TestNodes.start(
            directory.resolve("here"),
            1,
            Map.of(
                "bridge.allow",
                "127.0.0.1:" + there.node(1).amqpPort(),
                "bridge.files",
                files.toString()));
    api = new ApiCalls(here.api(1), "guest:guest");
    otherApi = new ApiCalls(there.api(1), "guest:guest");
    addUser(otherApi, "mover", "", ".*");
    for (ApiCalls each : List.of(api, otherApi)) {
      // It would make each transit queue drop its messages.
      each.succeed("PUT", "policies/%2F/p", "{'pattern':'transit','definition':{'max-length':1}}");
    }
  }

  private static void addUser(ApiCalls at, String user, String tags, String pattern)
      throws Exception {
    at.succeed("PUT", "users/" + user, "{'password':'%s','tags':'%s'}".formatted(PASSWORD, tags));
    at.succeed(
        "PUT",
        "permissions/%2F/" + user,
        "{'configure':'P','write':'P','read':'P'}".replace("P", pattern));
  }

  @AfterAll
  static void stop() {
    here.close();
    there.close();
  }

  @BeforeEach
  void connect() throws Exception {
    name = "s" + ++count;
    from = name + "-from";
    to = name + "-to";
    local = here.connect(1);
    remote = there.connect(1);
  }

  @AfterEach
  void disconnect() throws Exception {
    api.status("DELETE", "parameters/shovel/%2F/" + name);
    local.abort();
    remote.abort();
  }

  private void declare(Route route, Map<String, Object> ofSource, Map<String, Object> ofTarget)
      throws IOException {
    source = (route.isSourceRemote ? remote : local).createChannel();
    target = (route.isTargetRemote ? remote : local).createChannel();
    source.confirmSelect();
    source.queueDeclare(from, true, false, false, ofSource);
    target.queueDeclare(to, true, false, false, ofTarget);
  }

  private static String uri(boolean isRemote) {
    return isRemote
        ? "amqp://mover:%s@127.0.0.1:%d".formatted(PASSWORD, there.node(1).amqpPort())
        : "amqp://";
  }

  private void put(String keys) throws Exception {
    api.succeed(
        "PUT", "parameters/shovel/%2F/" + name, "{'value':{'reconnect-delay':0.2," + keys + "}}");
  }

  private void put(Route route, String keys) throws Exception {
    put(
        "'src-uri':'%s','dest-uri':'%s',%s"
            .formatted(uri(route.isSourceRemote), uri(route.isTargetRemote), keys));
  }

  private String queues() {
    return "'src-queue':'%s','dest-queue':'%s'".formatted(from, to);
  }

  private void publish(int first, int messages) throws Exception {
    for (int i = first; i < first + messages; i++) {
      source.basicPublish("", from, null, Integer.toString(i).getBytes(UTF_8));
    }
    source.waitForConfirmsOrDie(60_000);
  }

  private static List<Integer> numbers(int messages) {
    return IntStream.range(0, messages).boxed().toList();
  }

  private static List<Integer> receive(Channel channel, String queue, int messages)
      throws Exception {
    BlockingQueue<byte[]> bodies = new LinkedBlockingQueue<>();
    String tag =
        channel.basicConsume(queue, true, (own, one) -> bodies.add(one.getBody()), own -> {});
    List<Integer> received = new ArrayList<>();
    while (received.size() < messages) {
      byte[] body = bodies.poll(60, TimeUnit.SECONDS);
      assertThat(body).as("message %d of %s", received.size(), queue).isNotNull();
      received.add(Integer.valueOf(new String(body, UTF_8).trim()));
    }
    channel.basicCancel(tag);
    assertThat(bodies).isEmpty();
    return received;
  }

  private void await(String what, Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (!condition.call()) {
      if (System.nanoTime() > deadline) {
        throw new AssertionError(what + ": " + api.succeed("GET", "shovels", ""));
      }
      Thread.sleep(20);
    }
  }

  private JsonObject status() throws Exception {
    return api.get("shovels/vhost/%2F/" + name);
  }

  private void awaitState(String state, String reason) throws Exception {
    await(
        state + " " + reason,
        () -> {
          JsonObject status = status();
          assertThat(status.toString()).doesNotContain(PASSWORD);
          String field =
              status.has("blocked_status") && !status.get("blocked_status").isJsonNull()
                  ? "blocked_status"
                  : "state";
          return status.get(field).getAsString().equals(state)
              && status.toString().contains(reason);
        });
  }

  private void awaitNoQueue(Route route, String part) throws Exception {
    ApiCalls at = route.isSourceRemote ? otherApi : api;
    await("no " + part, () -> !at.succeed("GET", "queues?columns=name", "").contains(part));
  }

  @ParameterizedTest
  @EnumSource
  void messagesArriveOnceAndInOrderThroughPausesAndRestarts(Route route) throws Exception {
    declare(route, null, null);
    publish(0, 5_000);
    put(route, queues());
    await("a message", () -> target.messageCount(to) > 0);
    api.succeed("DELETE", "shovels/vhost/%2F/" + name + "/restart", "");
    api.succeed("PUT", "shovels/%2F/" + name + "/pause", "");
    awaitState("paused", "");
    publish(5_000, 1_000);
    api.succeed("PUT", "shovels/%2F/" + name + "/resume", "");
    assertThat(receive(target, to, 6_000)).isEqualTo(numbers(6_000));
    awaitState("running", "\"exactly_once\":true");
  }

  @ParameterizedTest
  @EnumSource
  void propertiesStayAsTheyAre(Route route) throws Exception {
    declare(route, null, null);
    BasicProperties own =
        new BasicProperties.Builder()
            .headers(Map.of("x-producer", "billing", "list", List.of(1, 2L)))
            .priority(3)
            .messageId("m")
            .expiration("600000")
            .build();
    source.basicPublish("", from, own, new byte[300_000]);
    source.basicPublish("", from, null, new byte[0]);
    put(route, queues());
    await("both", () -> target.messageCount(to) == 2);
    GetResponse first = target.basicGet(to, true);
    assertThat(first.getBody()).hasSize(300_000);
    assertThat(first.getProps().getHeaders()).hasSize(2);
    assertThat(first.getProps().getHeaders().get("x-producer")).hasToString("billing");
    assertThat(first.getProps().builder().headers(own.getHeaders()).build()).isEqualTo(own);
    assertThat(target.basicGet(to, true).getProps()).isEqualTo(new BasicProperties());
  }

  @ParameterizedTest
  @EnumSource
  void aFullDestinationLeavesTheBacklogAtTheSource(Route route) throws Exception {
    declare(
        route,
        Map.of("x-queue-type", "quorum", "x-delivery-limit", 1),
        Map.of("x-max-length", 7, "x-overflow", "reject-publish"));
    publish(0, 100);
    put(route, queues());
    await("a full queue", () -> target.messageCount(to) == 7);
    awaitState("blocked", "full");
    assertThat(receive(target, to, 100)).containsExactlyInAnyOrderElementsOf(numbers(100));
  }

  @ParameterizedTest
  @EnumSource(names = {"PUSH", "PULL"})
  void aRemovedShovelReturnsWhatIsInTransit(Route route) throws Exception {
    declare(route, null, Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
    publish(0, 2_500);
    put(route, queues());
    awaitState("blocked", "");
    api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
    awaitNoQueue(route, from + ".transit");
    GetResponse one = source.basicGet(from, false);
    assertThat(one.getProps().getHeaders()).isNull();
    source.basicReject(one.getEnvelope().getDeliveryTag(), true);
    assertThat(receive(source, from, 2_500)).containsExactlyInAnyOrderElementsOf(numbers(2_500));
  }

  @ParameterizedTest
  @EnumSource(names = {"LOCAL", "PULL"})
  void aShovelWithALimitDeletesItself(Route route) throws Exception {
    declare(route, null, null);
    publish(0, 50);
    for (String limit : List.of("20", "'queue-length'")) {
      put(route, queues() + ",'src-delete-after':" + limit);
      await("its end", () -> api.status("GET", "parameters/shovel/%2F/" + name) == 404);
      assertThat(target.messageCount(to)).isEqualTo(limit.equals("20") ? 20 : 50);
    }
    assertThat(receive(target, to, 50)).isEqualTo(numbers(50));
  }

  /** Each queue sees every second number, far more often than it can remember a gap. */
  @ParameterizedTest
  @EnumSource(names = {"LOCAL", "PUSH", "PULL"})
  void exchangesAreJoinedThroughAQueueThatEndsWithTheShovel(Route route) throws Exception {
    declare(route, null, null);
    source.exchangeDeclare(from, "topic");
    target.exchangeDeclare(to, "topic");
    target.queueBind(to, to, "even");
    put(
        route,
        "'src-exchange':'%s','src-exchange-key':'#','dest-exchange':'%s'".formatted(from, to));
    awaitState("running", "");
    for (int i = 0; i < 24_000; i++) {
      source.basicPublish(from, i % 2 == 0 ? "even" : "odd", null, ("" + i / 2).getBytes(UTF_8));
    }
    assertThat(receive(target, to, 12_000)).isEqualTo(numbers(12_000));
    api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
    awaitNoQueue(route, "shovel: " + name + " ");
  }

  @ParameterizedTest
  @EnumSource(names = {"LOCAL", "PUSH", "PULL"})
  void aStreamIsReadOnFromWhereItsShovelStopped(Route route) throws Exception {
    declare(route, Map.of("x-queue-type", "stream"), null);
    publish(0, 3_000);
    put(route, queues() + ",'src-consumer-args':{'x-stream-offset':'first'}");
    await("all", () -> target.messageCount(to) == 3_000);
    api.succeed("PUT", "shovels/%2F/" + name + "/pause", "");
    awaitState("paused", "");
    publish(3_000, 10);
    api.succeed("PUT", "shovels/%2F/" + name + "/resume", "");
    assertThat(receive(target, to, 3_010)).isEqualTo(numbers(3_010));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3})
  void aShovelThatStopsBeforeItsFirstAckSkipsNoRecord(int earlier) throws Exception {
    declare(Route.LOCAL, Map.of("x-queue-type", "stream"), null);
    publish(-earlier, earlier);
    put(Route.LOCAL, queues());
    await("its consumer", () -> source.consumerCount(from) == 1);
    api.succeed("PUT", "shovels/%2F/" + name + "/pause", "");
    awaitState("paused", "");
    publish(0, 10);
    api.succeed("PUT", "shovels/%2F/" + name + "/resume", "");
    assertThat(receive(target, to, 10)).isEqualTo(numbers(10));
  }

  @Test
  void aShovelKeepsTheStartThatARelativeTimeHadAtFirst() throws Exception {
    declare(Route.LOCAL, Map.of("x-queue-type", "stream"), null);
    put(Route.LOCAL, queues() + ",'src-consumer-args':{'x-stream-offset':'1s'}");
    await("its consumer", () -> source.consumerCount(from) == 1);
    api.succeed("PUT", "shovels/%2F/" + name + "/pause", "");
    awaitState("paused", "");
    publish(0, 10);
    Thread.sleep(1_500); // the records become older than the start
    api.succeed("PUT", "shovels/%2F/" + name + "/resume", "");
    assertThat(receive(target, to, 10)).isEqualTo(numbers(10));
  }

  @Test
  void aShovelThatStartsAtATimeLeavesOutOlderRecords() throws Exception {
    declare(Route.LOCAL, Map.of("x-queue-type", "stream"), null);
    publish(-5, 5);
    Thread.sleep(5_000); // they become older than the start
    publish(0, 10);
    put(Route.LOCAL, queues() + ",'src-consumer-args':{'x-stream-offset':'4s'}");
    assertThat(receive(target, to, 10)).isEqualTo(numbers(10));
  }

  @ParameterizedTest
  @EnumSource(names = {"PUSH", "PULL"})
  void aDeletedSourceIsDeclaredAgain(Route route) throws Exception {
    declare(route, null, null);
    put(route, queues());
    awaitState("running", "\"exactly_once\":true");
    source.queueDelete(from);
    ApiCalls at = route.isSourceRemote ? otherApi : api;
    await("the source", () -> at.status("GET", "queues/%2F/" + from) == 200);
    publish(0, 10);
    assertThat(receive(target, to, 10)).isEqualTo(numbers(10));
  }

  private static final Map<String, Object> WINDOW_OF_KEYS =
      Map.of("x-message-deduplication", true, "x-cache-size", 100);

  private void publishWithKeys(int messages) throws Exception {
    for (int i = 0; i < messages; i++) {
      var keyed = new BasicProperties.Builder().headers(Map.of("x-deduplication-header", i));
      source.basicPublish("", from, keyed.build(), Integer.toString(i).getBytes(UTF_8));
    }
    source.waitForConfirmsOrDie(60_000);
  }

  @Test
  void whatReturnsFromTransitIsNoDuplicate() throws Exception {
    declare(Route.PUSH, WINDOW_OF_KEYS, Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
    publishWithKeys(10);
    put(Route.PUSH, queues());
    awaitState("blocked", "");
    api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
    awaitNoQueue(Route.PUSH, from + ".transit");
    assertThat(receive(source, from, 10)).containsExactlyInAnyOrderElementsOf(numbers(10));
  }

  @Test
  void whatReturnsFromTransitWaitsForRoom() throws Exception {
    declare(
        Route.PUSH,
        Map.of("x-max-length", 10),
        Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
    publish(0, 10);
    put(Route.PUSH, queues());
    awaitState("blocked", "");
    await("the transit", () -> api.get("queues/%2F/" + from).get("messages").getAsInt() == 0);
    api.succeed("PUT", "queues/%2F/" + from + "/pause", "");
    publish(10, 7);
    api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
    await("the return", () -> source.messageCount(from) == 10);
    api.succeed("PUT", "queues/%2F/" + from + "/resume", "");
    assertThat(receive(source, from, 17)).containsExactlyInAnyOrderElementsOf(numbers(17));
  }

  @Test
  void aVirtualHostAtItsQuotaSendsMessagesAwayAndTakesNone() throws Exception {
    declare(Route.PUSH, null, null);
    publish(0, 10);
    api.succeed("PUT", "vhosts/" + name, "{}");
    api.succeed(
        "PUT", "permissions/" + name + "/guest", "{'configure':'.*','write':'.*','read':'.*'}");
    try {
      for (String vhost : List.of("%2F", name)) {
        api.succeed("PUT", "vhost-limits/" + vhost + "/max-bytes", "{'value':1}");
      }
      put("'src-uri':'amqp://','dest-uri':'amqp:///" + name + "'," + queues());
      awaitState("blocked", "");
      put(Route.PUSH, queues());
      assertThat(receive(target, to, 10)).isEqualTo(numbers(10));
    } finally {
      api.succeed("DELETE", "vhost-limits/%2F/max-bytes", "");
      api.succeed("DELETE", "vhosts/" + name, "");
    }
  }

  @Test
  void theSourceOfAWaitingMoveDoesNotExpire() throws Exception {
    declare(Route.LOCAL, null, Map.of("x-max-length", 1));
    CommandCalls quorate = new CommandCalls(here.node(1));
    publishWithKeys(3);
    var moved =
        CompletableFuture.runAsync(() -> quorate.succeed("queue move-messages " + from + " " + to));
    while (source.messageCount(to) == 0 && !moved.isDone()) {
      Thread.sleep(20);
    }

    new CommandCalls(here.node(1)).succeed("policy set %s ^%s$ expires=4000".formatted(from, from));
    Thread.sleep(5_000);

    assertThat(receive(source, to, 3)).isEqualTo(numbers(3));
    moved.get();
  }

  @Test
  void whatIsMovedAwayAndBackIsNoDuplicate() throws Exception {
    declare(Route.LOCAL, WINDOW_OF_KEYS, null);
    publishWithKeys(10);
    CommandCalls quorate = new CommandCalls(here.node(1));
    quorate.succeed("queue move-messages " + from + " " + to);
    quorate.succeed("queue move-messages " + to + " " + from);
    assertThat(receive(source, from, 10)).isEqualTo(numbers(10));
  }

  @Test
  void anotherAddressOfTheSameSourceKeepsTheBacklog() throws Exception {
    declare(Route.PULL, null, null);
    source.exchangeDeclare(from, "fanout");
    String keys =
        "'src-uri':'%s','src-exchange':'"
            + from
            + "','dest-uri':'amqp://','dest-queue':'"
            + to
            + "'";
    put(keys.formatted(uri(true)));
    awaitState("running", "");
    api.succeed("PUT", "shovels/%2F/" + name + "/pause", "");
    awaitState("paused", "");
    for (int i = 0; i < 100; i++) {
      source.basicPublish(from, "", null, Integer.toString(i).getBytes(UTF_8));
    }
    source.waitForConfirmsOrDie(60_000);

    put(keys.formatted(uri(true).replace("127.0.0.1", "localhost")));
    awaitState("paused", "localhost");
    api.succeed("PUT", "shovels/%2F/" + name + "/resume", "");

    assertThat(receive(target, to, 100)).isEqualTo(numbers(100));
  }

  @Test
  void anInvalidMessageStopsTheShovelOrIsRejected() throws Exception {
    declare(Route.PUSH, Map.of("x-dead-letter-exchange", "amq.direct"), null);
    String dead = source.queueDeclare().getQueue();
    source.queueBind(dead, "amq.direct", from);
    publish(0, 3);
    source.basicPublish("", from, null, new byte[3 << 20]);
    publish(3, 3);
    put(Route.PUSH, queues() + ",'on-invalid':'stop'");
    awaitState("terminated", "larger than configured max size");
    put(Route.PUSH, queues() + ",'on-invalid':'reject'");
    await("a dead letter", () -> source.messageCount(dead) == 1);
    await("the others", () -> target.messageCount(to) >= 6);
    awaitNoQueue(Route.PUSH, from + ".transit");
    assertThat(receive(target, to, (int) target.messageCount(to))).containsAll(numbers(6));
  }

  @Test
  void largeMessagesDoNotGatherInMemory() throws Exception {
    declare(Route.PULL, null, Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
    for (int i = 0; i < 40; i++) {
      source.basicPublish("", from, null, (i + " ".repeat(1 << 20)).getBytes(UTF_8));
    }
    put(Route.PULL, queues());
    awaitState("blocked", "");
    assertThat(status().get("pending").getAsInt()).isLessThan(12);
    assertThat(receive(target, to, 40)).containsExactlyInAnyOrderElementsOf(numbers(40));
  }

  @Test
  void aMissingExchangeCostsNoMessage() throws Exception {
    declare(Route.LOCAL, Map.of("x-queue-type", "quorum", "x-delivery-limit", 1), null);
    publish(0, 10);
    put(Route.LOCAL, "'src-queue':'%s','dest-exchange':'%s'".formatted(from, to));
    awaitState("terminated", "no exchange");
    api.succeed("PUT", "shovels/%2F/" + name + "/pause", "");
    awaitState("paused", "");
    target.exchangeDeclare(to, "fanout");
    target.queueBind(to, to, "");
    api.succeed("PUT", "shovels/%2F/" + name + "/resume", "");
    assertThat(receive(target, to, 10)).isEqualTo(numbers(10));
  }

  @Test
  void aListenerThatIsNotAllowedSeesNoConnection() throws Exception {
    try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      put(
          "'src-uri':'amqp://','dest-uri':'amqp://u:%s@127.0.0.1:%d',%s"
              .formatted(PASSWORD, listener.getLocalPort(), queues()));
      awaitState("terminated", "bridge.allow");
      listener.setSoTimeout(1);
      assertThatThrownBy(listener::accept).isInstanceOf(SocketTimeoutException.class);
    }
    assertThat(api.succeed("GET", "parameters", "")).contains(name).doesNotContain(PASSWORD);
    URI metrics = URI.create("http://127.0.0.1:%d/metrics".formatted(here.node(1).httpPort()));
    assertThat(
            HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(metrics).build(), HttpResponse.BodyHandlers.ofString())
                .body())
        .containsPattern("rabbitmq_shovel_dynamic\\{.*status=\"terminated\".*} 1")
        .containsPattern("quorate_bridge_idle_seconds\\{.*name=\"" + name);
  }

  @ParameterizedTest
  @CsvSource({
    "mover@HOST?password_file=login, running, ''",
    "mover@HOST?password_file=../here/x, terminated, bridge.files",
    "mover:wrong@HOST, terminated, ACCESS_REFUSED",
    "mover:s3cret@HOST/none, terminated, NOT_ALLOWED"
  })
  void theStatusTellsWhyALoginFails(String uri, String state, String reason) throws Exception {
    String address = uri.replace("HOST", "127.0.0.1:" + there.node(1).amqpPort());
    put("'src-uri':'amqp://','dest-uri':'amqp://%s',%s".formatted(address, queues()));
    awaitState(state, reason);
  }

  @ParameterizedTest
  @CsvSource({"LOCAL, on-confirm", "PUSH, on-confirm", "PUSH, on-publish"})
  void aStoredMessageIsNoCancellation(Route route, String ackMode) throws Exception {
    declare(route, null, null);
    // Only the number of a transit queue gets this header into a queue, as release 0.1.0 did.
    Map<String, Object> headers =
        Map.of("x-cancel-delayed", "k", "x-transit", List.of("p", 1L, 1L));
    source.basicPublish(
        "", from, new AMQP.BasicProperties.Builder().headers(headers).build(), "0".getBytes(UTF_8));
    source.waitForConfirmsOrDie(60_000);
    put(route, queues() + ",'ack-mode':'" + ackMode + "'");
    assertThat(receive(target, to, 1)).containsExactly(0);
  }

  private void putAmqp10(Route route, String more) throws Exception {
    put(
        route,
        (route.isSourceRemote ? "'src-protocol':'amqp10','src-address':'/queues/" : "'src-queue':'")
            + from
            + (route.isTargetRemote
                ? "','dest-protocol':'amqp10','dest-address':'/queues/"
                : "','dest-queue':'")
            + to
            + "'"
            + more);
  }

  @ParameterizedTest
  @EnumSource(names = {"PUSH", "PULL", "THROUGH"})
  void endsOfAmqp10MoveSmallAndLargeMessagesInOrder(Route route) throws Exception {
    declare(route, null, null);
    publish(0, 3_000);
    for (int i = 3_000; i < 3_020; i++) {
      source.basicPublish("", from, null, (i + " ".repeat(1 << 20)).getBytes(UTF_8));
    }
    putAmqp10(route, "");
    assertThat(receive(target, to, 3_020)).isEqualTo(numbers(3_020));
    api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
    await("it has ended", () -> source.consumerCount(from) == 0);
    assertThat(source.messageCount(from)).isZero();
  }

  @Test
  void aFullDestinationOfAmqp10LeavesTheBacklogAtTheSource() throws Exception {
    declare(Route.THROUGH, null, Map.of("x-max-length", 5, "x-overflow", "reject-publish"));
    publish(0, 30);
    putAmqp10(Route.THROUGH, ",'src-prefetch-count':10");
    awaitState("blocked", "");
    assertThat(receive(target, to, 30)).containsExactlyInAnyOrderElementsOf(numbers(30));
  }

  @Test
  void anEndOfAmqp10SetsPropertiesAndStopsAtItsLimit() throws Exception {
    declare(Route.THROUGH, null, null);
    publish(0, 5);
    putAmqp10(
        Route.THROUGH,
        ",'src-delete-after':2,'dest-properties':{'content_type':'text/x'},"
            + "'dest-application-properties':{'site':'a'},'dest-message-annotations':{'x-by':'b'}");
    await("it deletes itself", () -> api.status("GET", "parameters/shovel/%2F/" + name) == 404);
    await("the rest stays", () -> source.messageCount(from) == 3);
    assertThat(target.messageCount(to)).isEqualTo(2);
    var properties = target.basicGet(to, true).getProps();
    assertThat(properties.getContentType()).isEqualTo("text/x");
    assertThat(properties.getHeaders().toString()).contains("site=a", "x-by=b");
  }

  @ParameterizedTest
  @CsvSource({
    "mover:wrong@HOST, /queues/none, SASL",
    "mover:s3cret@HOST, /queues/none, amqp:not-found",
    "127.0.0.1:1, /queues/none, bridge.allow"
  })
  void theStatusTellsWhyAnEndOfAmqp10Fails(String uri, String address, String reason)
      throws Exception {
    put(
        "'src-uri':'amqp://','src-queue':'%s','dest-protocol':'amqp10','dest-uri':'amqp://%s','dest-address':'%s'"
            .formatted(
                from, uri.replace("HOST", "127.0.0.1:" + there.node(1).amqpPort()), address));
    awaitState("terminated", reason);
  }

  @Test
  void aSourceOfAmqp10NeedsADestination() throws Exception {
    String value =
        "{'value':{'src-protocol':'amqp10','src-uri':'%s','src-address':'a','dest-uri':'amqp://'}}";
    assertThat(api.send("PUT", "parameters/shovel/%2F/" + name, value.formatted(uri(true))).body())
        .contains("expected dest-queue or dest-exchange");
  }

  @Test
  void aMessageThatIsTooLargeForAnEndOfAmqp10IsNamed() throws Exception {
    declare(Route.PUSH, null, null);
    source.basicPublish("", from, null, new byte[3 << 20]);
    putAmqp10(Route.PUSH, ",'on-invalid':'stop'");
    awaitState("terminated", "cannot take a message");
    await("it stays", () -> source.messageCount(from) == 1);
  }

  private void pause() throws Exception {
    api.succeed("PUT", "shovels/%2F/" + name + "/pause", "");
    awaitState("paused", "");
  }

  private void resume() throws Exception {
    api.succeed("PUT", "shovels/%2F/" + name + "/resume", "");
  }

  @Test
  void anInvalidRecordOfAStreamIsSkippedOnlyOnRequest() throws Exception {
    declare(Route.PUSH, Map.of("x-queue-type", "stream"), null);
    source.basicPublish("", from, null, new byte[3 << 20]);
    publish(0, 3);
    String keys =
        queues() + ",'src-prefetch-count':1,'src-consumer-args':{'x-stream-offset':'first'}";
    put(Route.PUSH, keys);
    awaitState("terminated", "It has the offset 0");
    assertThat(target.messageCount(to)).isZero();

    put(Route.PUSH, keys + ",'on-invalid':'reject'");
    assertThat(receive(target, to, 3)).isEqualTo(numbers(3));
  }

  /** More follow it than a transit queue numbers in advance. */
  @Test
  void anInvalidMessageStaysWhileTheOthersPass() throws Exception {
    declare(Route.PUSH, null, null);
    source.basicPublish("", from, null, new byte[3 << 20]);
    publish(0, 2_100);
    put(Route.PUSH, queues());

    assertThat(receive(target, to, 2_100)).isEqualTo(numbers(2_100));
    awaitState("blocked", "larger than configured max size");
    api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
    await("it is back", () -> source.messageCount(from) == 1);
  }

  @ParameterizedTest
  @EnumSource(names = {"PUSH", "PULL"})
  void aMessageIsTransformedOnceWhetherItCrossesOrReturns(Route route) throws Exception {
    declare(
        route,
        Map.of("x-transform", "set body.n = body.n + body.n"),
        Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
    for (int i = 0; i < 2; i++) {
      source.basicPublish("", from, null, "{\"n\":\"a\"}".getBytes(UTF_8));
    }
    put(route, queues());
    awaitState("blocked", "\"exactly_once\":true");
    api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
    await("one is back", () -> source.messageCount(from) == 1);

    for (GetResponse one : List.of(source.basicGet(from, true), target.basicGet(to, true))) {
      assertThat(one.getBody()).asString(UTF_8).isEqualTo("{\"n\":\"aa\"}");
      assertThat(one.getProps().getHeaders()).isNull();
    }
  }

  @Test
  void anExchangeIsCollectedWithoutADestinationAndBoundAgain() throws Exception {
    declare(Route.LOCAL, null, null);
    target.queueDelete(to);
    source.exchangeDeclare(from, "fanout");
    put(
        Route.LOCAL,
        "'src-exchange':'%s','dest-queue':'%s','dest-predeclared':true".formatted(from, to));
    String bindings = "exchanges/%2F/" + from + "/bindings/source";
    for (int i = 0; i < 2; i++) {
      await("its binding", () -> api.succeed("GET", bindings, "").contains("shovel: "));
      source.basicPublish(from, "", null, Integer.toString(i).getBytes(UTF_8));
      source.waitForConfirmsOrDie(60_000);
      source.exchangeDelete(from);
      source.exchangeDeclare(from, "fanout");
    }

    target.queueDeclare(to, true, false, false, null);
    assertThat(receive(target, to, 2)).isEqualTo(numbers(2));
  }

  @Test
  void aMessageWithoutItsExchangeBlocksNoOther() throws Exception {
    declare(Route.PUSH, null, null);
    source.exchangeDeclare(from, "fanout");
    source.queueBind(from, from, "");
    source.basicPublish(from, "", null, "-1".getBytes(UTF_8));
    publish(0, 10);
    target.queueDeclare(from, true, false, false, null);
    put(Route.PUSH, "'src-queue':'%s'".formatted(from));

    assertThat(receive(target, from, 10)).isEqualTo(numbers(10));
    awaitState("blocked", "no exchange");
    target.queueBind(to, "amq.fanout", "");
    target.exchangeDeclare(
        from, "fanout", false, false, Map.of("alternate-exchange", "amq.fanout"));
    assertThat(receive(target, to, 1)).containsExactly(-1);
  }

  /** Its ack-mode keeps it from using a transit queue, as if the source were RabbitMQ. */
  @Test
  void aShovelBesideAFullQueueMakesNoCopiesAndOutlastsADeliveryLimit() throws Exception {
    declare(
        Route.PULL,
        Map.of("x-queue-type", "quorum", "x-delivery-limit", 2),
        Map.of("x-max-length", 3, "x-overflow", "reject-publish"));
    target.exchangeDeclare(to, "fanout");
    target.queueDeclare(name, true, false, false, null);
    target.queueBind(to, to, "");
    target.queueBind(name, to, "");
    publish(0, 30);
    put(
        Route.PULL,
        "'src-queue':'%s','dest-exchange':'%s','ack-mode':'on-publish'".formatted(from, to));
    for (int i = 0; i < 4; i++) {
      awaitState("blocked", "full");
      pause();
      resume();
    }

    assertThat(receive(target, to, 30)).isEqualTo(numbers(30));
    assertThat(receive(target, name, 30)).isEqualTo(numbers(30));
  }

  @Test
  void aRemoteStreamOfAmqp10IsReadOnAlsoUnderANewDefinition() throws Exception {
    declare(Route.PULL, Map.of("x-queue-type", "stream"), null);
    putAmqp10(Route.PULL, "");
    awaitState("running", "");
    publish(0, 5);
    await("all", () -> target.messageCount(to) == 5);
    pause();
    publish(5, 5);
    // With another destination, only the catalog has the offset.
    putAmqp10(Route.PULL, ",'dest-predeclared':true");
    resume();

    assertThat(receive(target, to, 10)).isEqualTo(numbers(10));
  }

  private ApiCalls policymaker(String pattern) throws Exception {
    addUser(api, name, "policymaker", pattern);
    return new ApiCalls(api.address(), name + ":" + PASSWORD);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '"',
      value = {
        "'amqp://mover@%s:%d?password_file=login','dest-queue':'b'",
        "'amqps://%s:%d?certfile=client.pem','dest-queue':'b'",
        "'http://%s:%d/hook','dest-secrets-file':'login'"
      })
  void onlyAnAdministratorChoosesWhereAFileIsSent(String destination) throws Exception {
    ApiCalls user = policymaker(".*");
    String path = "parameters/shovel/%2F/" + name;
    String value =
        "{'value':{'src-uri':'amqp://','dest-uri':" + destination + ",'src-queue':'%s'}}";
    int port = there.node(1).amqpPort();
    String first = value.formatted("127.0.0.1", port, from);

    assertThat(user.send("PUT", path, first).body()).contains("only an administrator");
    api.succeed("PUT", path, first);
    user.succeed("PUT", path, first);
    assertThat(user.send("PUT", path, value.formatted("localhost", port, from)).body())
        .contains("only an administrator");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '"',
      value = {
        "'x-dead-letter-exchange':'amq.topic'; write access to exchange",
        "'x-transit-of':'private','x-max-length':"
            + 2 * TransitQueue.WINDOW
            + ",'x-overflow':'reject-publish'; read access to"
            + " queue"
      })
  void theQueueOfAnExchangeGetsNoArgumentsBeyondTheRightsOfItsUser(String arguments, String reason)
      throws Exception {
    String value =
        "{'value':{'src-uri':'amqp://','src-exchange':'amq.fanout','src-queue-args':{%s},"
            + "'dest-uri':'amqp://','dest-exchange':'amq.direct'}}";
    policymaker("^amq.(fanout|direct)$")
        .succeed("PUT", "parameters/shovel/%2F/" + name, value.formatted(arguments));
    awaitState("terminated", reason);
  }

  @Test
  void aTransitQueueLetsNoReaderWriteToItsSource() throws Exception {
    declare(Route.LOCAL, null, null);
    source.queueDeclare(name + "-own", true, false, false, TransitQueue.arguments(from));
    ApiCalls user = policymaker(".*");
    api.succeed(
        "PUT", "permissions/%2F/" + name, "{'configure':'-own$','write':'-own$','read':'.*'}");

    assertThat(user.send("POST", "bindings/%2F/e/amq.fanout/q/" + name + "-own", "{}").body())
        .contains("write access to queue")
        .contains(from);
  }

  @Test
  void aLocalEndHasTheRightsOfItsUser() throws Exception {
    declare(Route.LOCAL, null, null);
    addUser(api, name, "policymaker", "^amq.default$");
    ApiCalls user = new ApiCalls(api.address(), name + ":" + PASSWORD);
    String path = "parameters/shovel/%2F/" + name;
    String value =
        "{'value':{'reconnect-delay':0.2,'src-uri':'%s','dest-uri':'amqp://'," + queues() + "}}";
    assertThat(user.send("PUT", path, value.formatted("amqp://guest@")).body())
        .contains("only an administrator");
    user.succeed("PUT", path, value.formatted("amqp://"));
    awaitState("terminated", "read access to queue");
    addUser(api, name, "policymaker", ".*");
    publish(0, 1);
    assertThat(receive(target, to, 1)).containsExactly(0);
    api.succeed("DELETE", "users/" + name, "");
    awaitState("terminated", "may not connect");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '"',
      value = {
        "'src-queue':'a','src-exchange':'b'; either src-queue or src-exchange",
        "'src-queue':'a','dest-queu':'b'; unknown key",
        "'src-protocol':'amqp10','src-address':'a'; a host for amqp10",
        "'src-queue':'a','ack-mode':'soon'; ack-mode: expected one of",
        "'src-queue':'a','src-delete-after':-1; src-delete-after: expected",
        "'src-queue':'a','src-prefetch-count':'many'; expected a number",
        "'src-queue':'a','dest-publish-properties':{'priority':300}; invalid priority"
      })
  void anInvalidParameterIsRefusedWithItsKey(String keys, String text) throws Exception {
    HttpResponse<String> reply =
        api.send(
            "PUT",
            "parameters/shovel/%2F/" + name,
            "{'value':{'src-uri':'amqp://','dest-uri':'amqp://'," + keys + "}}");
    assertThat(reply.statusCode()).isEqualTo(400);
    assertThat(reply.body()).contains(text);
  }
}
