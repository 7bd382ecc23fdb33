package io.quorate.chaos.operate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Requirements;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Federation with a real RabbitMQ, which is also the judge of what a downstream does. */
@Tag("federation")
class FederationIT {

  private static final Duration LIMIT = Duration.ofSeconds(60);

  @TempDir static Path directory;
  private static RabbitMq rabbitMq;
  private static Cluster cluster;
  private static ManagedBroker rabbit;
  private static ManagedBroker quorate;

  private final List<Connection> connections = new ArrayList<>();

  @BeforeAll
  static void start() throws Exception {
    Requirements.check(RabbitMq.obstacle());
    rabbitMq = RabbitMq.start(Files.createDirectory(directory.resolve("rabbitmq")));
    cluster =
        Cluster.start(
            ClusterOptions.named("federation")
                .withNodes(1)
                .with("cluster.display-name", "quorate-site")
                .with("bridge.allow", "127.0.0.0/8"));
    rabbit = ManagedBroker.of(rabbitMq);
    quorate = ManagedBroker.of(cluster);
    rabbit.call("PUT", "cluster-name", "{'name':'rabbit-site'}");
  }

  @AfterEach
  void disconnect() {
    connections.forEach(Connection::abort);
  }

  @AfterAll
  static void stop() {
    try (RabbitMq first = rabbitMq;
        Cluster second = cluster) {
      if (cluster != null) {
        ClusterExtension.assertClean(cluster, "FederationIT");
      }
    }
  }

  @Test
  void anExchangeGetsTheSameInBothBrokersFromBothBrokers() throws Exception {
    for (ManagedBroker upstream : List.of(rabbit, quorate)) {
      String up = upstream == rabbit ? "from-rabbit" : "from-quorate";
      Channel source = open(upstream, up);
      String down = up + "-down";
      List<List<Object>> seen = new ArrayList<>();
      for (ManagedBroker downstream : List.of(rabbit, quorate)) {
        seen.add(observeExchange(upstream, up, source, downstream, down));
      }
      assertThat(seen.get(1)).isEqualTo(seen.get(0));
    }
  }

  @Test
  void theBacklogOutlastsANewNameOfItsUpstream() throws Exception {
    Channel source = open(rabbit, "renamed");
    Channel channel = open(quorate, "renamed-down");
    channel.exchangeDeclare("news", "topic", true);
    BlockingQueue<Delivery> got = subscribe(channel, "news", "#");
    String uri = rabbit.uri("renamed");
    federate(quorate, "renamed-down", "exchanges", "'federation-upstream':'origin'", uri, "");
    awaitKeys(rabbit, "exchanges/renamed/news/bindings/source", "#");
    // The successor cannot log in yet, so the message has to wait upstream.
    String successor = "parameters/federation-upstream/renamed-down/successor";
    quorate.call(
        "PUT", successor, "{'value':{'uri':'%s'}}".formatted(uri.replace(":guest@", ":wrong@")));
    federate(quorate, "renamed-down", "exchanges", "'federation-upstream':'successor'", uri, "");
    await(
        "only the successor is left",
        () ->
            quorate.list("federation-links/renamed-down", "upstream").equals(List.of("successor")));
    Await.pause(Duration.ofSeconds(2)); // for the earlier link's removal, which must not come
    source.basicPublish("news", "any", null, bytes("kept"));

    quorate.call("PUT", successor, "{'value':{'uri':'%s'}}".formatted(uri));
    assertThat(take(got).getBody()).isEqualTo(bytes("kept"));
    quorate.call("DELETE", "policies/renamed-down/federate", "");
  }

  @Test
  void aLinkWithoutADelayRestoresItsUpstreamExchange() throws Exception {
    Channel source = open(rabbit, "repaired");
    Channel channel = open(quorate, "repaired-down");
    channel.exchangeDeclare("news", "topic", true);
    BlockingQueue<Delivery> got = subscribe(channel, "news", "#");
    quorate.call(
        "PUT",
        "parameters/federation-upstream/repaired-down/origin",
        "{'value':{'uri':'%s','reconnect-delay':0}}".formatted(rabbit.uri("repaired")));
    quorate.call(
        "PUT",
        "policies/repaired-down/federate",
        "{'pattern':'^news$','definition':{'federation-upstream':'origin'}}");
    awaitLink(quorate, "repaired-down");

    source.exchangeDelete("news");
    awaitKeys(rabbit, "exchanges/repaired/news/bindings/source", "#");
    source.basicPublish("news", "any", null, bytes("again"));
    assertThat(take(got).getBody()).isEqualTo(bytes("again"));
    quorate.call("DELETE", "policies/repaired-down/federate", "");
  }

  /** The status, the messages and what the link declares upstream, without the link's cluster. */
  private List<Object> observeExchange(
      ManagedBroker upstream, String up, Channel source, ManagedBroker downstream, String down)
      throws Exception {
    Channel channel = open(downstream, down);
    channel.exchangeDeclare("news", "topic", true);
    BlockingQueue<Delivery> got = subscribe(channel, "news", "sport.#");
    downstream.call(
        "PUT",
        "parameters/federation-upstream-set/" + down + "/some",
        "{'value':[{'upstream':'origin','exchange':'wire'},{'upstream':'missing'}]}");
    federate(
        downstream,
        down,
        "exchanges",
        "'federation-upstream-set':'some'",
        upstream.uri(up),
        ",'expires':60000,'max-hops':2");
    String bindings = "exchanges/" + up + "/wire/bindings/source";
    awaitKeys(upstream, bindings, "sport.#");
    channel.queueBind("listener", "news", "weather", Map.of("own", 1));
    awaitKeys(upstream, bindings, "sport.#", "weather");
    channel.queueUnbind("listener", "news", "sport.#");
    awaitKeys(upstream, bindings, "weather");

    List<Object> seen = new ArrayList<>(List.of(awaitLink(downstream, down)));
    source.basicPublish("wire", "sport.1", null, bytes("not bound"));
    source.basicPublish(
        "wire",
        "weather",
        properties(Map.of("x-received-from", List.of(Map.of("a", 1), Map.of("b", 2)))),
        bytes("too far"));
    source.basicPublish(
        "wire",
        "weather",
        properties(Map.of("x-received-from", List.of(Map.of("a", 1)))),
        bytes("second hop"));
    source.basicPublish("wire", "weather", properties(Map.of("own", "header")), bytes("plain"));
    seen.add(describe(take(got)));
    seen.add(describe(take(got)));
    assertThat(seen.toString()).contains("second hop", "plain", "x-received-from");

    String site = downstream == rabbit ? "rabbit-site" : "quorate-site";
    JsonObject binding = upstream.list(bindings).get(0);
    JsonObject buffer =
        upstream.list("queues/" + up).stream()
            .filter(queue -> queue.get("name").getAsString().endsWith(site + ":" + down + ":news"))
            .findFirst()
            .orElseThrow();
    for (Object part :
        List.of(binding.get("destination"), binding.get("arguments"), buffer.get("arguments"))) {
      seen.add(JsonParser.parseString(part.toString().replace(site, "SITE")));
    }
    downstream.call("DELETE", "policies/" + down + "/federate", "");
    await(
        "the link removes its queue",
        () ->
            upstream.list("queues/" + up, "name").stream()
                .noneMatch(name -> name.startsWith("federation")));
    awaitKeys(upstream, bindings);
    return seen;
  }

  @Test
  void aQueueGetsTheSameInBothBrokersAndOnlyOnDemand() throws Exception {
    for (ManagedBroker upstream : List.of(rabbit, quorate)) {
      String up = upstream == rabbit ? "jobs-rabbit" : "jobs-quorate";
      Channel source = open(upstream, up);
      List<List<Object>> seen = new ArrayList<>();
      for (ManagedBroker downstream : List.of(rabbit, quorate)) {
        seen.add(observeQueue(upstream.uri(up), source, downstream, up + "-down"));
      }
      assertThat(seen.get(1)).isEqualTo(seen.get(0));
    }
  }

  private List<Object> observeQueue(
      String uri, Channel source, ManagedBroker downstream, String down) throws Exception {
    Channel channel = open(downstream, down);
    channel.queueDeclare("jobs", true, false, false, null);
    federate(
        downstream,
        down,
        "queues",
        "'federation-upstream':'origin'",
        uri,
        ",'queue':'far','trust-user-id':true,'prefetch-count':2");
    List<Object> seen = new ArrayList<>(List.of(awaitLink(downstream, down)));
    source.queueBind("far", "amq.direct", "job"); // the link has declared it
    source.confirmSelect();
    source.basicPublish(
        "amq.direct", "job", properties(Map.of("CC", List.of("other"))), bytes("first"));
    source.waitForConfirmsOrDie(60_000);
    assertThat(source.queueDeclarePassive("far").getConsumerCount()).as("without demand").isZero();

    BlockingQueue<Delivery> got = new LinkedBlockingQueue<>();
    channel.basicQos(1);
    String tag = channel.basicConsume("jobs", false, (t, delivery) -> got.add(delivery), t -> {});
    Delivery first = take(got);
    seen.add(describe(first));
    assertThat(seen.toString()).contains("x-original-routing-key", "x-original-cc", "guest");
    if (downstream == quorate) {
      await("a busy consumer asks for nothing", () -> source.consumerCount("far") == 0);
    }
    source.basicPublish("", "far", null, bytes("second"));
    channel.basicAck(first.getEnvelope().getDeliveryTag(), false);
    Delivery second = take(got);
    seen.add(describe(second));
    channel.basicAck(second.getEnvelope().getDeliveryTag(), false);
    channel.basicCancel(tag);
    await("the link rests", () -> source.consumerCount("far") == 0);
    downstream.call("DELETE", "policies/" + down + "/federate", "");
    source.queueDelete("far");
    return seen;
  }

  /** The link between the two virtual hosts of Quorate is first numbered, and then local. */
  @Test
  void aMessageGoesRoundARingOnce() throws Exception {
    for (String closing : List.of("remote", "local")) {
      List<ManagedBroker> brokers = List.of(rabbit, quorate, quorate);
      List<String> vhosts = List.of(closing + "-a", closing + "-b", closing + "-c");
      List<Channel> channels = new ArrayList<>();
      List<BlockingQueue<Delivery>> got = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        channels.add(open(brokers.get(i), vhosts.get(i)));
        channels.get(i).exchangeDeclare("news", "topic", true);
        channels.get(i).confirmSelect();
        got.add(subscribe(channels.get(i), "news", "to." + i));
      }
      for (int i = 0; i < 3; i++) {
        String from = vhosts.get((i + 2) % 3);
        String uri =
            i == 2 && closing.equals("local")
                ? "amqp:///" + from
                : brokers.get((i + 2) % 3).uri(from);
        federate(
            brokers.get(i),
            vhosts.get(i),
            "exchanges",
            "'federation-upstream-set':'all'",
            uri,
            ",'max-hops':5");
      }
      for (int i = 0; i < 3; i++) {
        // Its own binding and those of the two others: none has come round again.
        awaitKeys(
            brokers.get(i),
            "exchanges/" + vhosts.get(i) + "/news/bindings/source",
            "to.0",
            "to.1",
            "to.2");
      }
      assertEachGetsEachOnce(channels, got);
    }
  }

  private static void assertEachGetsEachOnce(
      List<Channel> channels, List<BlockingQueue<Delivery>> got) throws Exception {
    // A copy of the first round that went on would arrive before the end of a later one.
    for (String round : List.of("first", "second", "third")) {
      for (int from = 0; from < 3; from++) {
        Map<String, Object> toAll = Map.of("CC", List.of("to.1", "to.2"));
        channels.get(from).basicPublish("news", "to.0", properties(toAll), bytes(round + from));
        for (BlockingQueue<Delivery> one : got) {
          assertThat(new String(take(one).getBody(), UTF_8)).isEqualTo(round + from);
        }
      }
    }
  }

  @Test
  void invalidParametersAndPoliciesAreRefusedAsRabbitMqDoes() throws Exception {
    Map<String, String> requests = new HashMap<>();
    String upstream = "parameters/federation-upstream/%2F/";
    requests.put(upstream + "no-uri", "{'value':{}}");
    requests.put(upstream + "unknown", "{'value':{'uri':'amqp://','hops':1}}");
    requests.put(upstream + "mode", "{'value':{'uri':'amqp://','ack-mode':'never'}}");
    requests.put(upstream + "hops", "{'value':{'uri':'amqp://','max-hops':'two'}}");
    requests.put("parameters/federation-upstream-set/%2F/nameless", "{'value':[{'exchange':'x'}]}");
    String policy = "{'pattern':'^none$','definition':{%s}}";
    requests.put("policies/%2F/number", policy.formatted("'federation-upstream':1"));
    requests.put(
        "policies/%2F/two",
        policy.formatted("'federation-upstream':'a','federation-upstream-set':'all'"));
    requests.put("policies/%2F/pattern", policy.formatted("'federation-upstream-pattern':'('"));
    requests.put("operator-policies/%2F/operator", policy.formatted("'federation-upstream':'a'"));
    for (Map.Entry<String, String> request : requests.entrySet()) {
      for (ManagedBroker broker : List.of(rabbit, quorate)) {
        assertThat(broker.send("PUT", request.getKey(), request.getValue()).statusCode())
            .as("%s at %s", request, broker)
            .isEqualTo(400);
      }
    }
  }

  private Channel open(ManagedBroker broker, String vhost) throws Exception {
    broker.addVhost(vhost);
    Connection connection = broker.connect(vhost);
    connections.add(connection);
    return connection.createChannel();
  }

  private static void federate(
      ManagedBroker broker, String vhost, String target, String policy, String uri, String keys)
      throws Exception {
    broker.call(
        "PUT",
        "parameters/federation-upstream/" + vhost + "/origin",
        "{'value':{'uri':'%s','reconnect-delay':1%s}}".formatted(uri, keys));
    broker.call(
        "PUT",
        "policies/" + vhost + "/federate",
        "{'pattern':'^(news|jobs)$','apply-to':'%s','definition':{%s}}".formatted(target, policy));
  }

  private static BlockingQueue<Delivery> subscribe(Channel channel, String exchange, String key)
      throws Exception {
    BlockingQueue<Delivery> got = new LinkedBlockingQueue<>();
    channel.queueDeclare("listener", true, false, false, null);
    channel.queueBind("listener", exchange, key);
    channel.basicConsume("listener", true, (tag, delivery) -> got.add(delivery), tag -> {});
    return got;
  }

  /** The status of the one link, with only the names of the fields that differ by their nature. */
  private static Map<String, String> awaitLink(ManagedBroker broker, String vhost)
      throws Exception {
    String path = "federation-links/" + vhost;
    Await.until(
        "the link runs",
        LIMIT,
        () -> broker.list(path, "status").equals(List.of("running")),
        () -> broker.list(path).toString());
    Map<String, String> fields = new TreeMap<>();
    broker.list(path).get(0).asMap().forEach((name, value) -> fields.put(name, value.toString()));
    List.of("node", "id", "timestamp").forEach(name -> fields.replace(name, "any"));
    // RabbitMQ's link is a client of its own broker, whose channel has the count of messages.
    fields
        .keySet()
        .removeAll(List.of("local_connection", "local_channel", "forwarded", "upstream_vhost"));
    return fields;
  }

  private static void awaitKeys(ManagedBroker broker, String path, String... keys) {
    Await.until(
        path + " has the keys " + List.of(keys),
        LIMIT,
        () ->
            broker.send("GET", path, "").statusCode() == 200
                && broker.list(path, "routing_key").stream()
                    .sorted()
                    .toList()
                    .equals(List.of(keys)),
        () ->
            (broker.send("GET", path, "").body()
                    + quorate.list("federation-links")
                    + rabbit.list("federation-links"))
                .replace("},", "},\n"));
  }

  private static void await(String what, Callable<Boolean> condition) {
    Await.until(what, LIMIT, condition);
  }

  private static Delivery take(BlockingQueue<Delivery> got) throws Exception {
    Delivery delivery = got.poll(LIMIT.toSeconds(), TimeUnit.SECONDS);
    assertThat(delivery).as("a delivery; links: %s", quorate.list("federation-links")).isNotNull();
    return delivery;
  }

  private static AMQP.BasicProperties properties(Map<String, Object> headers) {
    return new AMQP.BasicProperties.Builder()
        .headers(headers)
        .userId("guest")
        .messageId("id")
        .deliveryMode(2)
        .build();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static String describe(Delivery delivery) {
    AMQP.BasicProperties properties = delivery.getProperties();
    return List.of(
            new String(delivery.getBody(), UTF_8),
            delivery.getEnvelope().getExchange(),
            delivery.getEnvelope().getRoutingKey(),
            properties.builder().headers(null).build(),
            typed(properties.getHeaders()))
        .toString();
  }

  private static Object typed(Object value) {
    if (value instanceof Map<?, ?> table) {
      Map<String, Object> sorted = new TreeMap<>();
      table.forEach((key, field) -> sorted.put(key.toString(), typed(field)));
      return sorted;
    }
    return value instanceof List<?> list
        ? list.stream().map(FederationIT::typed).toList()
        : value + (value instanceof Number ? ":" + value.getClass().getSimpleName() : "");
  }
}
