package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.GetResponse;
import java.io.IOException;
import java.net.URLEncoder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No message stays behind at the source of a shovel, whatever else happens there. */
@Tag("shovels")
class ShovelSourceTest extends ShovelFixture {

  @ParameterizedTest
  @EnumSource(names = {"PUSH", "PULL"})
  void aPausedShovelThatNoLongerNumbersReturnsWhatIsInTransit(Route route) throws Exception {
    declare(route, null, Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
    publish(0, 20);
    put(route, queues());
    await("all in transit", () -> source.messageCount(from) == 0);
    awaitState("blocked", "");
    pause();

    put(route, queues() + ",'on-invalid':'reject'");

    awaitNoQueue(route, from + ".transit");
    assertThat(receive(source, from, 20)).containsExactlyInAnyOrderElementsOf(numbers(20));
  }

  @Test
  void aShovelConsumesARemoteAutoDeleteQueueOnlyAfterAClientDoes() throws Exception {
    declareAutoDelete(Route.PULL);
    put(Route.PULL, queues() + ",'src-predeclared':true");
    publish(0, 5);
    assertThat(receive(target, to, 5)).isEqualTo(numbers(5));
    assertThat(source.consumerCount(from)).isZero();

    leaveShovelAsLastConsumer();

    publish(0, 5);
    assertThat(receive(target, to, 5)).isEqualTo(numbers(5));
  }

  private void declareAutoDelete(Route route) throws IOException {
    declare(route, null, null);
    source.queueDelete(from);
    source.queueDeclare(from, true, false, true, null);
  }

  private String joinClient() throws Exception {
    String client = source.basicConsume(from, (tag, one) -> {}, tag -> {});
    await("its consumer", () -> source.consumerCount(from) == 2);
    return client;
  }

  private void leaveShovelAsLastConsumer() throws Exception {
    source.basicCancel(joinClient());
  }

  /**
   * @param address of AMQP 1.0, without the name of the queue; null for AMQP 0-9-1
   */
  private void pull(String address, boolean mayConfigure) throws Exception {
    addUser(otherApi, name, "", ".*");
    if (!mayConfigure) {
      otherApi.succeed("PUT", "permissions/%2F/" + name, "{'configure':'','write':'','read':'.*'}");
    }
    String queue =
        address == null
            ? "'src-predeclared':true,'src-queue':'"
            : "'src-protocol':'amqp10','src-address':'" + address;
    put(
        "'src-uri':'%s',%s%s','dest-uri':'amqp://','dest-queue':'%s'"
            .formatted(uri(true).replace("mover", name), queue, from, to));
  }

  @ParameterizedTest
  @CsvSource({"/queues/, true", "'', true", "/queues/, false", ", false"})
  void aRemoteAutoDeleteQueueOutlastsAPause(String address, boolean mayConfigure) throws Exception {
    declareAutoDelete(Route.PULL);
    pull(address, mayConfigure);
    publish(0, 5);
    assertThat(receive(target, to, 5)).isEqualTo(numbers(5));
    assertThat(source.consumerCount(from)).isZero();

    pause();
    publish(0, 5);
    resume();

    assertThat(receive(target, to, 5)).isEqualTo(numbers(5));
  }

  @ParameterizedTest
  @NullSource
  @ValueSource(strings = "/queues/")
  void aUserWhoMayOnlyReadConsumesAnyOtherQueue(String address) throws Exception {
    declare(Route.PULL, null, null);

    pull(address, false);

    await("its consumer", () -> source.consumerCount(from) == 1);
  }

  @Test
  void aReaderWithOneConnectionLosesNothingInAPause() throws Exception {
    declareAutoDelete(Route.PULL);
    addUser(otherApi, name, "", ".*");
    otherApi.succeed("PUT", "user-limits/" + name + "/max-connections", "{'value':1}");
    pull(null, false);
    publish(0, 5);
    assertThat(receive(target, to, 5)).isEqualTo(numbers(5));

    pause();
    publish(0, 5);
    resume();

    assertThat(receive(target, to, 5)).isEqualTo(numbers(5));
  }

  @ParameterizedTest
  @CsvSource({", true", "/queues/, false"})
  void thePauseOfTheLastConsumerWaitsForTheBacklog(String address, boolean mayConfigure)
      throws Exception {
    declareAutoDelete(Route.PULL);
    pull(address, mayConfigure);
    leaveShovelAsLastConsumer();
    fill(api, to);
    publish(0, 20);
    awaitState("blocked", "full");

    api.succeed("PUT", "shovels/%2F/" + name + "/pause", "");

    awaitState("blocked", "the pause waits");
    api.succeed("DELETE", "policies/%2F/" + to, "");
    awaitState("paused", "");
    assertThat(receive(target, to, 20)).isEqualTo(numbers(20));
  }

  @Test
  void aShovelPausesBesideAnotherConsumerOfAnAutoDeleteQueue() throws Exception {
    declareAutoDelete(Route.PULL);
    pull(null, true);
    joinClient();
    fill(api, to);
    publish(0, 20);
    awaitState("blocked", "full");

    pause();

    assertThat(source.consumerCount(from)).isOne();
  }

  @Test
  void ofTwoShovelsThatPauseTogetherOneWaitsForTheBacklog() throws Exception {
    declareAutoDelete(Route.PULL);
    String client = source.basicConsume(from, (tag, one) -> {}, tag -> {});
    String first = name;
    for (String each : List.of(first + "b", first)) {
      name = each;
      put(Route.PULL, queues() + ",'src-predeclared':true");
    }
    await("their consumers", () -> source.consumerCount(from) == 3);
    source.basicCancel(client);
    fill(api, to);
    publish(0, 20);
    awaitState("blocked", "full");

    FutureTask<?> other =
        new FutureTask<>(() -> api.succeed("PUT", "shovels/%2F/" + first + "b/pause", ""));
    new Thread(other).start();
    api.succeed("PUT", "shovels/%2F/" + first + "/pause", "");
    other.get();

    await("a pause", () -> pausedShovels() > 0);
    api.succeed("DELETE", "policies/%2F/" + to, "");
    await("both pauses", () -> pausedShovels() == 2);
    api.succeed("DELETE", "parameters/shovel/%2F/" + first + "b", "");
    assertThat(target.messageCount(to)).isEqualTo(20);
  }

  private static long pausedShovels() throws Exception {
    JsonElement all = JsonParser.parseString(api.succeed("GET", "shovels", ""));
    return all.getAsJsonArray().asList().stream()
        .filter(one -> one.getAsJsonObject().get("state").getAsString().equals("paused"))
        .count();
  }

  @Test
  void anAutoDeleteQueueOutlastsTheFailedConnectionOfAnotherShovel() throws Exception {
    declareAutoDelete(Route.PULL);
    put(Route.PULL, queues() + ",'src-predeclared':true");
    leaveShovelAsLastConsumer();
    String kept = channelOfLastConsumer();
    String first = name;
    String autoDelete = from;
    name = first + "b";
    from = autoDelete + "b";
    source.queueDeclare(from, true, false, true, null);
    put(Route.PULL, queues() + ",'src-predeclared':true");
    joinClient();
    String failing =
        JsonParser.parseString(otherApi.succeed("GET", "consumers", ""))
            .getAsJsonArray()
            .asList()
            .stream()
            .map(JsonElement::getAsJsonObject)
            .filter(one -> one.getAsJsonObject("queue").get("name").getAsString().equals(from))
            .filter(
                one ->
                    one.get("ack_required").getAsBoolean()
                        && one.get("prefetch_count").getAsInt() > 0)
            .map(one -> one.getAsJsonObject("channel_details").get("connection_name").getAsString())
            .findFirst()
            .orElseThrow();

    otherApi.succeed(
        "DELETE", "connections/" + URLEncoder.encode(failing, UTF_8).replace("+", "%20"), "");

    await(
        "the end of that connection",
        () -> !otherApi.succeed("GET", "connections", "").contains(failing));
    api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
    name = first;
    from = autoDelete;
    assertThat(channelsOfConsumers()).containsExactly(kept);
    publish(0, 5);
    assertThat(receive(target, to, 5)).isEqualTo(numbers(5));
  }

  @Test
  void theLastConsumerOfAnAutoDeleteQueueStaysWhileItsDestinationIsDown() throws Exception {
    declareAutoDelete(Route.THROUGH);
    put(Route.THROUGH, queues() + ",'src-predeclared':true,'dest-predeclared':true");
    leaveShovelAsLastConsumer();
    target.queueDelete(to);
    publish(0, 5);
    awaitState("terminated", "NOT_FOUND");

    target.queueDeclare(to, true, false, false, null);

    assertThat(receive(target, to, 5)).containsExactlyInAnyOrderElementsOf(numbers(5));
  }

  @Test
  void aRemoteAutoDeleteQueueOutlastsTheFailureOfItsLastConsumer() throws Exception {
    declareAutoDelete(Route.THROUGH);
    String keys = queues() + ",'src-predeclared':true,'dest-predeclared':true";
    put(Route.THROUGH, keys + ",'reconnect-delay':0");
    leaveShovelAsLastConsumer();
    String failing = channelOfLastConsumer();
    target.queueDelete(to);
    publish(0, 5);
    awaitEndOfConsumer(failing);
    pause();

    target.queueDeclare(to, true, false, false, null);
    put(Route.THROUGH, keys);
    resume();

    assertThat(receive(target, to, 5)).containsExactlyInAnyOrderElementsOf(numbers(5));
    api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
    awaitNoQueue(Route.THROUGH, from);
  }

  @ParameterizedTest
  @CsvSource({", true", "/queues/, false"})
  void aRemoteAutoDeleteQueueOutlastsTheRestartOfItsLastConsumer(
      String address, boolean mayConfigure) throws Exception {
    declareAutoDelete(Route.PULL);
    pull(address, mayConfigure);
    leaveShovelAsLastConsumer();
    String restarting = channelOfLastConsumer();
    fill(api, to);
    publish(0, 20);
    awaitState("blocked", "full");

    api.succeed("DELETE", "shovels/vhost/%2F/" + name + "/restart", "");

    awaitEndOfConsumer(restarting);
    api.succeed("DELETE", "policies/%2F/" + to, "");
    assertThat(receive(target, to, 20)).isEqualTo(numbers(20));
    await("only the shovel's consumer", () -> source.consumerCount(from) == 1);
  }

  /** Without its queue, the publishers of an exchange would get confirms for nothing. */
  @ParameterizedTest
  @CsvSource({", true", "/queues/, false"})
  void anEmptyAutoDeleteQueueKeepsItsBindingsWhenItsLastConsumerRestarts(
      String address, boolean mayConfigure) throws Exception {
    declareAutoDelete(Route.PULL);
    source.queueBind(from, "amq.direct", from);
    pull(address, mayConfigure);
    leaveShovelAsLastConsumer();
    String restarting = channelOfLastConsumer();

    api.succeed("DELETE", "shovels/vhost/%2F/" + name + "/restart", "");

    awaitEndOfConsumer(restarting);
    source.basicPublish("amq.direct", from, null, "0".getBytes(UTF_8));
    assertThat(receive(target, to, 1)).isEqualTo(numbers(1));
    api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
    awaitNoQueue(Route.PULL, from);
  }

  /** The shovel gives its messages back after five seconds, in which it cannot read its socket. */
  @Test
  void aRemoteAutoDeleteQueueOutlastsRefusedMessagesThatFillTheMemory() throws Exception {
    declareAutoDelete(Route.PULL);
    pull(null, true);
    leaveShovelAsLastConsumer();
    String overfilled = channelOfLastConsumer();
    fill(api, to);

    for (int i = 0; i < 12; i++) {
      source.basicPublish("", from, null, (" ".repeat(1 << 20) + i).getBytes(UTF_8));
    }
    source.waitForConfirmsOrDie(60_000);

    awaitEndOfConsumer(overfilled);
    api.succeed("DELETE", "policies/%2F/" + to, "");
    assertThat(receive(target, to, 12)).containsExactlyInAnyOrderElementsOf(numbers(12));
  }

  private List<String> channelsOfConsumers() throws Exception {
    JsonElement all = JsonParser.parseString(otherApi.succeed("GET", "consumers", ""));
    return all.getAsJsonArray().asList().stream()
        .map(JsonElement::getAsJsonObject)
        .filter(one -> one.getAsJsonObject("queue").get("name").getAsString().equals(from))
        .map(one -> one.getAsJsonObject("channel_details").get("name").getAsString())
        .toList();
  }

  private String channelOfLastConsumer() throws Exception {
    await("one consumer", () -> channelsOfConsumers().size() == 1);
    return channelsOfConsumers().get(0);
  }

  private void awaitEndOfConsumer(String channel) throws Exception {
    await("the end of its consumer", () -> !channelsOfConsumers().contains(channel));
    assertThat(channelsOfConsumers()).as("the consumers that keep the queue").isNotEmpty();
  }

  /** Makes a queue refuse all messages, until the policy of its name is deleted. */
  private static void fill(ApiCalls at, String queue) throws Exception {
    at.succeed(
        "PUT",
        "policies/%2F/" + queue,
        "{'pattern':'^%s$','definition':{'max-length':0,'overflow':'reject-publish'}}"
            .formatted(queue));
  }

  /** The queue {@code to} is full. Another has the name of the shovel. Their names are the keys. */
  private void declareTwoRoutes(Route route, String type) throws Exception {
    declare(route, Map.of("x-queue-type", type), null);
    source.exchangeDeclare(from, "fanout");
    source.queueBind(from, from, "");
    target.queueDeclare(name, true, false, false, null);
    fill(route.isTargetRemote ? otherApi : api, to);
  }

  private void putTwoRoutes(Route route, String more) throws Exception {
    source.basicPublish(from, name, null, "0".getBytes(UTF_8));
    source.waitForConfirmsOrDie(60_000);
    put(route, "'src-queue':'%s','dest-exchange':''%s".formatted(from, more));
  }

  /** The messages exceed the shovel's share of memory together, or each alone. */
  @ParameterizedTest
  @CsvSource({
    "LOCAL, quorum, 20, 1",
    "PUSH, quorum, 20, 1",
    "LOCAL, stream, 20, 1",
    "LOCAL, quorum, 3, 9"
  })
  void largeRefusedMessagesHoldUpNoOtherRoute(Route route, String type, int messages, int mebibytes)
      throws Exception {
    declareTwoRoutes(route, type);
    for (int i = 0; i < messages; i++) {
      source.basicPublish(from, to, null, (" ".repeat(mebibytes << 20) + i).getBytes(UTF_8));
    }

    putTwoRoutes(
        route, type.equals("stream") ? ",'src-consumer-args':{'x-stream-offset':'first'}" : "");

    assertThat(receive(target, name, 1)).containsExactly(0);
    (route.isTargetRemote ? otherApi : api).succeed("DELETE", "policies/%2F/" + to, "");
    assertThat(receive(target, to, messages))
        .containsExactlyInAnyOrderElementsOf(numbers(messages));
  }

  @Test
  void aRefusedMessageIsTransformedAsAWholeOrNotAtAll() throws Exception {
    declareTwoRoutes(Route.LOCAL, "quorum");
    for (int i = 0; i < 10; i++) {
      source.basicPublish(from, to, null, ("{}" + " ".repeat(1 << 20)).getBytes(UTF_8));
    }
    putTwoRoutes(Route.LOCAL, "");
    await("the other route", () -> target.messageCount(name) == 1);

    api.succeed(
        "PUT",
        "policies/%2F/" + from,
        "{'pattern':'^%s$','definition':{'transform':'set body.v = 1; set headers.v = 1'}}"
            .formatted(from));
    api.succeed("DELETE", "policies/%2F/" + to, "");

    await("all", () -> target.messageCount(to) == 10);
    for (int i = 0; i < 10; i++) {
      GetResponse one = target.basicGet(to, true);
      Map<String, Object> headers = one.getProps().getHeaders();
      assertThat(headers != null && headers.containsKey("v"))
          .isEqualTo(new String(one.getBody(), UTF_8).contains("v"));
    }
  }

  @Test
  void aShovelSaysThatRefusedMessagesFillItsMemory() throws Exception {
    declare(Route.LOCAL, null, Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
    for (int i = 0; i < 10; i++) {
      source.basicPublish("", from, null, new byte[1 << 20]);
    }

    put(Route.LOCAL, queues());

    awaitState("blocked", "All other messages wait too");
  }

  /** Clusters with one name share a transit queue, and each marks its end for its own shovel. */
  @ParameterizedTest
  @EnumSource(names = {"PUSH", "PULL"})
  void aShovelGoesOnAfterAnotherHasEndedItsTransitQueue(Route route) throws Exception {
    declare(route, null, null);
    put(route, queues());
    publish(0, 1);
    assertThat(receive(target, to, 1)).containsExactly(0);
    ApiCalls at = route.isSourceRemote ? otherApi : api;
    String transit =
        JsonParser.parseString(at.succeed("GET", "queues?columns=name", ""))
            .getAsJsonArray()
            .asList()
            .stream()
            .map(JsonElement::getAsJsonObject)
            .map(queue -> queue.get("name").getAsString())
            .filter(queue -> queue.startsWith(from + ".transit"))
            .findFirst()
            .orElseThrow();

    at.succeed("PUT", "queues/%2F/" + transit + ".end", "{'durable':true}");

    awaitNoQueue(route, transit + ".end");
    publish(0, 5);
    assertThat(receive(target, to, 5)).containsExactlyInAnyOrderElementsOf(numbers(5));
  }

  /**
   * The number of the transit queue makes the properties exceed the frame that they have fitted.
   */
  @Test
  void propertiesThatFillAFrameAreRead() throws Exception {
    declare(Route.PULL, null, null);
    String text = "x".repeat(source.getConnection().getFrameMax() - 50);
    BasicProperties large = new BasicProperties.Builder().headers(Map.of("h", text)).build();
    source.basicPublish("", from, large, "0".getBytes(UTF_8));
    publish(1, 2);

    put(Route.PULL, queues());

    await("all", () -> target.messageCount(to) == 3);
    GetResponse first = target.basicGet(to, true);
    assertThat(first.getProps().getHeaders().get("h")).hasToString(text);
  }

  private void putInVhost(String vhost) throws Exception {
    api.succeed("PUT", "vhosts/" + vhost, "{}");
    api.succeed(
        "PUT", "permissions/" + vhost + "/guest", "{'configure':'.*','write':'.*','read':'.*'}");
    target.queueDeclare(vhost, true, false, false, null);
    api.succeed(
        "PUT",
        "parameters/shovel/" + vhost + "/" + name,
        ("{'value':{'src-uri':'amqp://','src-queue':'%s','dest-uri':'amqp://','dest-queue':'%s',"
                + "'src-consumer-args':{'x-stream-offset':'first'}}}")
            .formatted(from, vhost));
  }

  @Test
  void shovelsOfOneNameInSeveralVirtualHostsEachGetAWholeStream() throws Exception {
    declare(Route.LOCAL, Map.of("x-queue-type", "stream"), null);
    put(Route.LOCAL, queues() + ",'src-consumer-args':{'x-stream-offset':'first'}");
    publish(0, 10);
    assertThat(receive(target, to, 10)).isEqualTo(numbers(10));

    for (String vhost : new String[] {name + "-a", name + "-b"}) {
      putInVhost(vhost);
      assertThat(receive(target, vhost, 10)).isEqualTo(numbers(10));
    }
  }

  @Test
  void aShovelOfAnotherVirtualHostContinuesAtTheOffsetOfItsEarlierName() throws Exception {
    declare(Route.LOCAL, Map.of("x-queue-type", "stream"), null);
    publish(0, 1);
    BlockingQueue<Long> tags = new LinkedBlockingQueue<>();
    source.basicQos(1);
    String consumer =
        source.basicConsume(
            from,
            false,
            Map.of("x-stream-offset", "first", "x-stream-consumer", "shovel: " + name),
            (tag, one) -> tags.add(one.getEnvelope().getDeliveryTag()),
            tag -> {});
    source.basicAck(tags.poll(60, TimeUnit.SECONDS), false);
    source.basicCancel(consumer);
    await(
        "the stored offset",
        () ->
            api.succeed("GET", "quorate/v1/streams/%2F/" + from + "/consumers", "")
                .contains("\"lag\":0"));
    publish(1, 2);

    putInVhost(name + "-a");

    assertThat(receive(target, name + "-a", 2)).containsExactly(1, 2);
  }

  /** The cases share one wait for the expiry. */
  @Test
  void noQueueExpiresWhileItsMessagesWaitForAShovel() throws Exception {
    String first = name;
    Map<String, Channel> sources = new HashMap<>();
    for (String end : List.of("local", "amqp091", "amqp10")) {
      for (String obstacle : List.of("full", "missing", "paused")) {
        rename(first + "-" + end + "-" + obstacle);
        putWaiting(end, obstacle);
        sources.put(name, source);
      }
    }

    outlastExpiry(first + "-.*-from", first + "-unused-from");

    for (Map.Entry<String, Channel> one : sources.entrySet()) {
      rename(one.getKey());
      api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
      assertThat(receive(one.getValue(), from, 5)).containsExactlyInAnyOrderElementsOf(numbers(5));
    }
  }

  @Test
  void whatReturnsFromTransitWaitsForRoomBeyondAPolicyWithExpires() throws Exception {
    leaveInTransit(Route.PUSH, Map.of("x-max-length", 5));
    publish(5, 5);
    api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
    await(
        "the end marker",
        () ->
            api.succeed("GET", "queues?columns=name", "")
                .matches("(?s).*" + from + "[^\"]*[.]end.*"));

    outlastExpiry(from + ".", from + ".unused");

    assertThat(receive(source, from, 10)).containsExactlyInAnyOrderElementsOf(numbers(10));
  }

  @ParameterizedTest
  @EnumSource(names = {"PUSH", "PULL"})
  void aSourceWithMessagesInTransitIsNotEmpty(Route route) throws Exception {
    leaveInTransit(route, null);
    ApiCalls at = route.isSourceRemote ? otherApi : api;
    String ifEmpty = "queues/%2F/" + from + "?if-empty=true";

    assertThat(at.send("DELETE", ifEmpty, "").body()).contains("not empty", from + ".transit");

    target.queueDelete(to);
    target.queueDeclare(to, true, false, false, null);
    resume();
    assertThat(receive(target, to, 5)).containsExactlyInAnyOrderElementsOf(numbers(5));
    await("the deletion", () -> at.status("DELETE", ifEmpty) == 204);
  }

  @Test
  void aPurgeOfTheSourceRemovesWhatWaitsInTransit() throws Exception {
    leaveInTransit(Route.PUSH, null);
    publish(5, 2);

    assertThat(source.queuePurge(from).getMessageCount()).isEqualTo(7);

    target.queueDelete(to);
    target.queueDeclare(to, true, false, false, null);
    publish(7, 1);
    resume();
    assertThat(receive(target, to, 1)).containsExactly(7);
  }

  @Test
  void aRestoreReturnsWhatWaitedInTransitWithoutItsNumbers() throws Exception {
    leaveInTransit(Route.PUSH, null);
    publish(5, 2);
    source.queuePurge(from);

    String account = new CommandCalls(here.node(1)).succeed("trash restore " + from);

    assertThat(account).contains("7 of 7");
    assertThat(source.basicGet(from, true).getProps().getHeaders()).isNullOrEmpty();
    assertThat(receive(source, from, 6)).containsExactly(1, 2, 3, 4, 5, 6);
  }

  /** Pauses the shovel with five messages in its transit queue. */
  private void leaveInTransit(Route route, Map<String, Object> ofSource) throws Exception {
    declare(route, ofSource, Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
    publish(0, 5);
    put(route, queues());
    await("all in transit", () -> source.messageCount(from) == 0);
    awaitState("blocked", "");
    pause();
    await("the end of the filling", () -> source.consumerCount(from) == 0);
  }

  private void rename(String shovel) {
    name = shovel;
    from = shovel + "-from";
    to = shovel + "-to";
  }

  private void putWaiting(String protocol, String obstacle) throws Exception {
    Route route = protocol.equals("local") ? Route.LOCAL : Route.PULL;
    declare(route, null, Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
    publish(0, 5);
    if (obstacle.equals("missing")) {
      target.queueDelete(to);
    }
    String key = protocol.equals("amqp10") ? "'src-address':'/queues/" : "'src-queue':'";
    put(
        route,
        "'ack-mode':'on-publish','dest-predeclared':true,"
            + "'src-protocol':'%s',%s%s','dest-queue':'%s'".formatted(protocol, key, from, to));
    if (obstacle.equals("paused")) {
      pause();
    }
  }

  /** Waits until the queues that match would have expired if nobody used them. */
  private void outlastExpiry(String pattern, String unused) throws Exception {
    for (ApiCalls at : List.of(api, otherApi)) {
      at.succeed(
          "PUT",
          "policies/%2F/expiry",
          "{'pattern':'^%s','priority':1,'definition':{'expires':9000}}".formatted(pattern));
      at.succeed("PUT", "queues/%2F/" + unused, "{'durable':true}");
    }
    awaitNoQueue(Route.LOCAL, unused);
    awaitNoQueue(Route.PULL, unused);
    api.succeed("DELETE", "policies/%2F/expiry", "");
    otherApi.succeed("DELETE", "policies/%2F/expiry", "");
  }

  @ParameterizedTest
  @EnumSource(names = {"PUSH", "PULL"})
  void aShovelThatIsDeletedAtTheLimitOfQueuesReturnsWhatIsInTransit(Route route) throws Exception {
    declare(route, null, Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
    publish(0, 20);
    put(route, queues());
    await("all in transit", () -> source.messageCount(from) == 0);
    ApiCalls at = route.isSourceRemote ? otherApi : api;
    at.succeed("PUT", "vhost-limits/%2F/max-queues", "{'value':1}");
    try {
      api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");

      awaitNoQueue(route, from + ".transit");
      assertThat(receive(source, from, 20)).containsExactlyInAnyOrderElementsOf(numbers(20));
      assertThat(at.send("PUT", "queues/%2F/" + from + ".end", "{'durable':true}").body())
          .contains("limit");
    } finally {
      at.succeed("DELETE", "vhost-limits/%2F/max-queues", "");
    }
  }

  /** A deletion can come at any point of a commit. The result holds for each of them. */
  @Test
  void deletingTheEmptyDestinationLosesNoMessage() throws Exception {
    declare(Route.LOCAL, null, null);
    put(Route.LOCAL, queues() + ",'dest-predeclared':true");
    awaitState("running", "");
    for (int i = 0; i < 30; i++) {
      source.basicPublish("", from, null, Integer.toString(i).getBytes(UTF_8));
      try {
        target.queueDelete(to, false, true);
        target.queueDeclare(to, true, false, false, null);
      } catch (IOException notEmpty) {
        target = target.getConnection().createChannel();
      }
      assertThat(receive(target, to, 1)).containsExactly(i);
    }
  }
}
