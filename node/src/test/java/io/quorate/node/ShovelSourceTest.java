package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.GetResponse;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No message stays behind at the source of a shovel, whatever else happens there. */
@Tag("nodes")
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
    declare(Route.PULL, null, null);
    source.queueDelete(from);
    source.queueDeclare(from, true, false, true, null);
    put(Route.PULL, queues() + ",'src-predeclared':true");
    publish(0, 5);
    assertThat(receive(target, to, 5)).isEqualTo(numbers(5));
    assertThat(source.consumerCount(from)).isZero();

    String client = source.basicConsume(from, (tag, one) -> {}, tag -> {});
    await("its consumer", () -> source.consumerCount(from) == 2);
    source.basicCancel(client);

    publish(0, 5);
    assertThat(receive(target, to, 5)).isEqualTo(numbers(5));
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
