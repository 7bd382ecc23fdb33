package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.testing.Polling;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The backlog of a federated exchange outlasts a change of its upstream. */
@Tag("shovels")
class FederationChangeTest {

  private static final int MESSAGES = 20;

  @TempDir static Path directory;
  private static TestNodes nodes;
  private static ApiCalls api;
  private static int count;

  @BeforeAll
  static void start() throws Exception {
    // A link to an address needs both. The node is its own upstream.
    nodes =
        TestNodes.start(
            directory, 1, Map.of("cluster.display-name", "london", "bridge.allow", "127.0.0.1"));
    api = new ApiCalls(nodes.api(1), "guest:guest");
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  private static void putUpstream(String name, String keys) throws Exception {
    String address = "guest:guest@127.0.0.1:" + nodes.node(1).amqpPort();
    api.succeed(
        "PUT",
        "parameters/federation-upstream/%2F/" + name,
        "{'value':{'exchange':'%s-up',%s}}".formatted(name, keys.replace("ADDRESS", address)));
  }

  @Test
  void anAutoDeleteUpstreamQueueOutlastsThePausesOfItsLinkAndEndsWithIt() throws Exception {
    String name = "f" + ++count;
    String far = name + "-far";
    try (Connection connection = nodes.connect(1)) {
      Channel channel = connection.createChannel();
      channel.confirmSelect();
      channel.queueDeclare(name, true, false, true, null);
      putUpstream(name, "'uri':'amqp://ADDRESS','prefetch-count':2,'queue':'%s'".formatted(far));
      api.succeed(
          "PUT",
          "policies/%2F/" + name,
          "{'pattern':'^%s$','definition':{'federation-upstream':'%s'}}".formatted(name, name));
      Polling.await(() -> api.succeed("GET", "queues?columns=name", "").contains(far));
      for (int i = 0; i < MESSAGES; i++) {
        channel.basicPublish("", far, null, new byte[0]);
      }
      channel.waitForConfirmsOrDie(60_000);
      BlockingQueue<Long> tags = new LinkedBlockingQueue<>();
      channel.basicQos(1);
      String consumer =
          channel.basicConsume(
              name, (tag, one) -> tags.add(one.getEnvelope().getDeliveryTag()), tag -> {});

      Polling.await(() -> !tags.isEmpty() && channel.consumerCount(far) == 0);
      for (int i = 0; i < MESSAGES; i++) {
        Polling.await(() -> !tags.isEmpty());
        channel.basicAck(tags.remove(), false);
      }

      channel.basicCancel(consumer);
      Polling.await(() -> !api.succeed("GET", "queues?columns=name", "").contains(far));
    } finally {
      api.succeed("DELETE", "parameters/federation-upstream/%2F/" + name, "");
    }
  }

  @Test
  void aCopyThatNoBindingWantsAnyMoreIsLikeAnUnroutablePublish() throws Exception {
    String name = "f" + ++count;
    try (Connection connection = nodes.connect(1)) {
      Channel channel = connection.createChannel();
      channel.confirmSelect();
      channel.exchangeDeclare(name, "direct", true);
      channel.exchangeDeclare(name + "-up", "direct", true);
      channel.queueDeclare(name, true, false, false, null);
      channel.queueBind(name, name, "wanted");
      api.succeed(
          "PUT",
          "policies/%2F/" + name,
          "{'pattern':'^%s$','definition':{'federation-upstream':'%s'},'apply-to':'exchanges'}"
              .formatted(name, name));
      putUpstream(name, "'uri':'amqp://'");
      String bindings = "exchanges/%2F/" + name + "-up/bindings/source";
      Polling.await(() -> api.succeed("GET", bindings, "").contains("federation"));
      String buffer = "federation: %s-up -> london:%s".formatted(name, name);
      channel.queueBind(buffer, name + "-up", "unwanted");
      channel.basicPublish(name + "-up", "unwanted", null, new byte[0]);
      channel.basicPublish(name + "-up", "wanted", null, new byte[0]);
      channel.waitForConfirmsOrDie(60_000);

      String path = "queues/%2F/" + URLEncoder.encode(buffer, UTF_8).replace("+", "%20");
      Polling.await(() -> api.isEmpty(path));
      Polling.await(() -> channel.messageCount(name) == 1);
      assertThat(api.succeed("GET", "quorate/v1/trash", "")).doesNotContain("unroutable");
    } finally {
      api.succeed("DELETE", "parameters/federation-upstream/%2F/" + name, "");
    }
  }

  @Test
  void aLinkThatIsTheLastConsumerOfAnAutoDeleteQueueTakesItsBacklog() throws Exception {
    String name = "f" + ++count;
    String far = name + "-far";
    int backlog = 200;
    try (Connection connection = nodes.connect(1)) {
      Channel channel = connection.createChannel();
      channel.basicQos(1);
      channel.queueDeclare(name, true, false, true, null);
      channel.queueDeclare(far, true, false, true, null);
      channel.basicConsume(name, (tag, one) -> {}, tag -> {});
      String leaving = channel.basicConsume(far, (tag, one) -> {}, tag -> {});
      putUpstream(name, "'uri':'amqp://ADDRESS','prefetch-count':2,'queue':'%s'".formatted(far));
      api.succeed(
          "PUT",
          "policies/%2F/" + name,
          "{'pattern':'^%s$','definition':{'federation-upstream':'%s'}}".formatted(name, name));
      Polling.await(() -> channel.consumerCount(far) == 2);
      channel.basicCancel(leaving);

      channel.txSelect(); // the link must not find the queue empty between two of them
      for (int i = 0; i < backlog; i++) {
        channel.basicPublish("", far, null, new byte[0]);
      }
      channel.txCommit();

      Polling.await(() -> channel.messageCount(name) == backlog - 1);
    } finally {
      api.succeed("DELETE", "parameters/federation-upstream/%2F/" + name, "");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '"',
      value = {
        "'uri':'amqp://ADDRESS'; 'uri':'amqp://ADDRESS','message-ttl':86400000",
        "'uri':'amqp://ADDRESS'; 'uri':'amqp://'",
        "'uri':'amqp://'; 'uri':'amqp://ADDRESS'"
      })
  void aChangedUpstreamKeepsTheBacklog(String before, String after) throws Exception {
    String name = "f" + ++count;
    try (Connection connection = nodes.connect(1)) {
      Channel channel = connection.createChannel();
      channel.confirmSelect();
      channel.exchangeDeclare(name, "fanout", true);
      channel.exchangeDeclare(name + "-up", "fanout", true);
      channel.queueDeclare(name, true, false, false, null);
      channel.queueBind(name, name, "");
      api.succeed(
          "PUT",
          "policies/%2F/" + name,
          ("{'pattern':'^%s$','definition':{'federation-upstream':'%s'},'apply-to':'exchanges'}")
              .formatted(name, name));
      api.succeed(
          "PUT",
          "policies/%2F/full",
          ("{'pattern':'^%s$','definition':{'max-length':0,'overflow':'reject-publish'},"
                  + "'apply-to':'queues'}")
              .formatted(name));
      putUpstream(name, before);
      String bindings = "exchanges/%2F/" + name + "-up/bindings/source";
      Polling.await(() -> api.succeed("GET", bindings, "").contains("federation"));
      for (int i = 0; i < MESSAGES; i++) {
        channel.basicPublish(name + "-up", "", null, Integer.toString(i).getBytes(UTF_8));
      }
      channel.waitForConfirmsOrDie(60_000);
      String buffer = "federation: %s-up -> london:%s".formatted(name, name);
      Polling.await(() -> channel.messageCount(buffer) == 0);

      putUpstream(name, after);

      // The old link must not get the room.
      String uri = after.contains("ADDRESS") ? "127.0.0.1" : "\"amqp://\"";
      String links = "federation-links/%2F";
      Polling.await(() -> api.succeed("GET", links, "").contains(uri));
      api.succeed("DELETE", "policies/%2F/full", "");
      Set<String> received = ConcurrentHashMap.newKeySet();
      channel.basicConsume(
          name, true, (tag, one) -> received.add(new String(one.getBody(), UTF_8)), tag -> {});
      Polling.await(() -> received.size() == MESSAGES);
      assertThat(channel.messageCount(buffer)).isZero();
    } finally {
      api.succeed("DELETE", "parameters/federation-upstream/%2F/" + name, "");
    }
  }

  @ParameterizedTest
  @CsvSource({"queue, amqp://", "exchange, amqp://", "queue, amqp://guest@"})
  void aSetNamesNoOtherSourceForTheLocalUpstreamOfAnotherUser(String kind, String uri)
      throws Exception {
    String name = "f" + ++count;
    String foreign = name + "-foreign";
    String all = "{'configure':'.*','write':'.*','read':'.*'}";
    api.succeed(
        "PUT",
        "users/" + name,
        "{'password_hash':'%s','tags':'policymaker'}".formatted(ApiCalls.quickHash("s3cret")));
    for (String vhost : List.of(name, foreign)) {
      api.succeed("PUT", "vhosts/" + vhost, "{}");
      api.succeed("PUT", "permissions/" + vhost + "/guest", all);
    }
    api.succeed("PUT", "permissions/" + name + "/" + name, all);
    api.succeed(
        "PUT",
        kind + "s/" + name + "/own",
        kind.equals("queue") ? "{'durable':true}" : "{'type':'fanout'}");
    api.succeed(
        "PUT",
        "parameters/federation-upstream/" + name + "/up",
        "{'value':{'uri':'%s/%s','%s':'public','reconnect-delay':0.2}}"
            .formatted(uri, foreign, kind));
    ApiCalls user = new ApiCalls(api.address(), name + ":s3cret");
    user.succeed(
        "PUT",
        "policies/" + name + "/p",
        "{'pattern':'^own$','definition':{'federation-upstream-set':'set'}}");
    String set = "parameters/federation-upstream-set/" + name + "/set";
    String links = "federation-links/" + name;
    try {
      user.succeed("PUT", set, "{'value':[{'upstream':'up','max-hops':2}]}");
      Polling.await(() -> api.succeed("GET", links, "").contains("running"));

      String secret = "{'value':[{'upstream':'%s','%s':'secret'}]}";
      assertThatThrownBy(() -> user.succeed("PUT", set, secret.formatted("up", kind)))
          .hasMessageContaining("only an administrator");

      // The link of the second member shows that the first one was planned too.
      user.succeed(
          "PUT",
          set,
          "{'value':[{'upstream':'later','%s':'secret'},{'upstream':'later'}]}".formatted(kind));
      api.succeed(
          "PUT",
          "parameters/federation-upstream/" + name + "/later",
          "{'value':{'uri':'%s/%s'}}".formatted(uri, foreign));
      Polling.await(() -> api.succeed("GET", links, "").contains("later"));
      assertThat(api.succeed("GET", links, "")).doesNotContain("secret");
      assertThat(api.status("GET", kind + "s/" + foreign + "/secret")).isEqualTo(404);

      api.succeed("PUT", set, secret.formatted("up", kind));
      Polling.await(() -> api.status("GET", kind + "s/" + foreign + "/secret") == 200);
    } finally {
      api.succeed("DELETE", "vhosts/" + name, "");
    }
  }
}
