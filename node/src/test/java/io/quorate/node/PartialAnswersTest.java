package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static io.quorate.testing.Polling.within;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.admin.cli.Quorate;
import io.quorate.node.Questions.Answer;
import io.quorate.node.Questions.Outcome;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Asks all {@link Questions} of a healthy cluster, then with a node down, and then without any
 * leader. Each list and each figure stays the same, is left out, or is in an answer that says that
 * it is incomplete. No figure turns into 0, and nothing that existed is "not found".
 */
@Tag("commands")
@Timeout(600)
class PartialAnswersTest {

  /** These figures move by themselves. */
  private static final Pattern MOVING =
      Pattern.compile(
          ".*(rate|per_second|_ms|_seconds|uptime|_oct|_used|time_in_queue|disks"
              + "|disk_free(_bytes)?|mem_limit|memory(_limit)?_bytes)");

  /** These tell of the failure itself: who is gone, who has taken over, and who would know more. */
  private static final Pattern OF_THE_FAILURE =
      Pattern.compile(
          ".*\\.(online|leader|leads|term|(commit|applied)_index|nodes_to_lose|shards_available)"
              + "|.* \\.shards\\[.*\\.members|.* \\.bridges\\[.*\\.node|gRPC ListJobs \\.queues"
              + "|.*\\[\"idle-3\".*\\.consum\\w+");

  /** The notice {@code slow_cluster} comes and goes with the load of the test's machine. */
  private static final String PASSING_NOTICE = "has raised its election timeout";

  /** The healthy cluster has nothing to show for these, so their answers prove nothing. */
  private static final Pattern WITHOUT_SUBJECT =
      Pattern.compile("(?i).*(migrat|TransformedMessage).*");

  private final List<AutoCloseable> opened = new ArrayList<>();
  private final ExecutorService threads = Executors.newFixedThreadPool(32);
  private TestNodes nodes;
  private ApiCalls api;

  @AfterEach
  void stop() throws Exception {
    threads.shutdownNow();
    for (AutoCloseable one : opened) {
      one.close();
    }
  }

  @Test
  void noAnswerLooksWholeThatIsNot(@TempDir Path directory) throws Exception {
    // Without leaders, each refusal takes this time.
    nodes =
        TestNodes.startSteady(
            directory, Map.of("request.timeout", "10s", "admin.request-timeout", "12s"));
    opened.add(nodes);
    api = new ApiCalls(nodes.api(1), "guest:guest");
    prepare();
    Questions questions = new Questions(nodes, samples());
    opened.add(0, questions);
    Map<String, Answer> healthy = new TreeMap<>();
    for (var question : questions.all().entrySet()) {
      if (!WITHOUT_SUBJECT.matcher(question.getKey()).matches()) {
        awaitAsserted(
            () -> {
              Answer answer = question.getValue().call();
              healthy.put(question.getKey(), answer);
              return assertThat(answer.outcome())
                  .as("%s: %s", question.getKey(), answer)
                  .isEqualTo(Outcome.WHOLE);
            });
      }
    }

    String endpoints =
        Stream.of(2, 1, 3)
            .map(node -> "127.0.0.1:" + nodes.node(node).adminPort())
            .collect(Collectors.joining(","));
    nodes.node(3).close();
    awaitAsserted(
        () -> assertThat(api.get("quorate/v1/cluster").toString()).contains("\"reachable\":false"));
    awaitAsserted(
        () -> assertThat(api.get("quorate/v1/cluster").get("unknown_disks")).hasToString("[3]"));
    Map<String, Answer> degraded = askAgain(healthy, questions);
    List<String> wrong = compare("with a node down", healthy, degraded);
    assertThat(questions.send("DELETE", "connections/username/nobody").error())
        .contains("may still be open");

    nodes.node(2).close();
    // With the long timeouts of these nodes, a leader without followers can stay for half a minute.
    within(Duration.ofMinutes(2))
        .untilAsserted(
            () ->
                assertThat(api.get("quorate/v1/cluster").getAsJsonArray("groups"))
                    .noneMatch(group -> group.getAsJsonObject().has("leader")));
    wrong.addAll(compare("without leaders", healthy, askAgain(healthy, questions)));
    // No endpoint's share of the default timeout is as long as a node would wait for a majority.
    awaitAsserted(
        () -> assertThat(listQueuesAt(endpoints)).contains("reaches no majority", "--key"));

    assertThat(wrong).isEmpty();
    // A refusal would pass the comparison too, but the lists are needed most during an outage.
    for (String list :
        List.of(
            "GET /connections",
            "gRPC ListConnections",
            "quorate connection list",
            "quorate connection list, as text",
            "rabbitmqctl list_connections")) {
      assertThat(degraded.get(list).outcome()).as(list).isEqualTo(Outcome.INCOMPLETE);
    }
    assertThat(degraded.get("GET /connections").body().getAsJsonArray()).hasSize(2);
    assertThat(degraded.get("quorate connection list").error()).endsWith("from node 3\n");
  }

  private static String listQueuesAt(String endpoints) {
    StringWriter out = new StringWriter();
    Quorate.run(
        new String[] {"queue", "list"},
        new PrintWriter(out),
        new PrintWriter(out),
        Map.of(
            Quorate.ENVIRONMENT_VARIABLE,
            endpoints,
            "QUORATE_USER",
            "guest",
            "QUORATE_PASSWORD",
            "guest"));
    return out.toString();
  }

  // ---- the cluster

  /** Node 3 leads no shard, because the counts of a queue begin again with another leader. */
  private void prepare() throws Exception {
    new CommandCalls(nodes.node(1)).succeed("node drain 3");
    for (String queue : List.of("orders", "purged", "moved")) {
      api.succeed("PUT", "queues/%2F/" + queue, "{}");
    }
    api.succeed("PUT", "queues/%2F/log", "{'arguments': {'x-queue-type': 'stream'}}");
    api.succeed("PUT", "exchanges/%2F/shop", "{'type': 'fanout'}");
    for (String queue : List.of("orders", "purged", "log")) {
      api.succeed("POST", "bindings/%2F/e/shop/q/" + queue, "{}");
    }
    for (String kind : List.of("policies", "operator-policies")) {
      api.succeed(
          "PUT", kind + "/%2F/cap", "{'pattern': 'orders', 'definition': {'max-length': 99}}");
    }
    api.succeed("PUT", "global-parameters/colour", "{'value': 'green'}");
    api.succeed(
        "PUT", "topic-permissions/%2F/guest", "{'exchange': 'shop', 'write': '.*', 'read': '.*'}");
    api.succeed(
        "PUT",
        "parameters/shovel/%2F/mover",
        "{'value': {'src-uri': 'amqp://', 'src-queue': 'moved', 'dest-uri': 'amqp://',"
            + " 'dest-queue': 'orders'}}");
    api.succeed("PUT", "queues/%2F/transient", "{'durable': false}");
    api.succeed("POST", "bindings/%2F/e/shop/q/transient", "{}");
    addClients(1);
    addClients(3);
    api.succeed("DELETE", "queues/%2F/purged/contents", "");
    new CommandCalls(nodes.node(1)).succeed("stream set-offset log reader 2");
    awaitAsserted(() -> assertThat(api.succeed("GET", "shovels", "")).contains("running"));
  }

  /** The clients of both nodes do the same, so that a sum without one of them is not 0. */
  private void addClients(int node) throws Exception {
    Connection connection = NodeFixture.factory(nodes.node(node).amqpPort()).newConnection();
    opened.add(0, connection::abort);
    Channel channel = connection.createChannel();
    channel.confirmSelect();
    String own = "idle-" + node;
    channel.queueDeclare(own, true, false, false, null);
    BasicProperties properties = new BasicProperties.Builder().messageId("first").build();
    for (int i = 0; i < 3; i++) {
      channel.basicPublish("shop", "orders", properties, new byte[10]);
    }
    channel.waitForConfirmsOrDie(60_000);
    channel.basicQos(1);
    channel.basicConsume(own, false, (tag, delivery) -> {}, tag -> {});
    if (node == 1) {
      CountDownLatch delivered = new CountDownLatch(1);
      channel.basicConsume("orders", false, (tag, delivery) -> delivered.countDown(), tag -> {});
      delivered.await();
    }
    Socket socket = new Socket("127.0.0.1", nodes.node(node).amqpPort());
    opened.add(0, socket);
    new SampleStreamPublisher(socket).publish("log", node);
  }

  /** The clients and the node that a question names are those that will be down. */
  private Map<String, String> samples() throws Exception {
    Map<String, String> samples = new HashMap<>();
    for (JsonElement item :
        JsonParser.parseString(api.succeed("GET", "connections", "")).getAsJsonArray()) {
      JsonObject connection = item.getAsJsonObject();
      String node = connection.get("node").getAsString();
      if (node.startsWith("quorate-3@")) {
        boolean isStream = connection.get("protocol").getAsString().equals("stream");
        samples.put(
            isStream ? "stream connection" : "connection", connection.get("name").getAsString());
        samples.put("node", node);
      }
    }
    samples.put("channel", samples.get("connection") + " (1)");
    JsonArray trash = api.get("quorate/v1/trash").getAsJsonArray("entries");
    String entry = trash.get(0).getAsJsonObject().get("id").getAsString();
    """
    vhost=/, user=guest, queue=orders, exchange=shop, source=shop, kind=q, destination=orders, key=~
    policy=cap, component=shovel, name=mover, parameter=colour, password=secret, pattern=.*
    protocol=amqp, within=1, unit=days, port=PORT, id=ENTRY, stream=log, stream queue=log
    streams queue=log, stream name=log, queue name=orders, exchange name=shop, bridge kind=shovel
    FindMessages message_id=first, GetQueue name=orders, GetQueue with_flows=true
    GetStatus usage=true, GetTrashEntry id=ENTRY, ListAudit limit=1000, ListFlows exchange=shop
    trash name=purged, user name=guest
    ListJobs node=3, ListOffsets stream=log, PeekMessages queue=orders, ListTenants queue=orders
    """
        .replace("PORT", Integer.toString(nodes.node(1).amqpPort()))
        .replace("ENTRY", entry)
        .lines()
        .flatMap(line -> Stream.of(line.split(", ")))
        .map(pair -> pair.split("=", 2))
        .forEach(pair -> samples.put(pair[0], pair[1]));
    return samples;
  }

  // ---- the comparison

  private Map<String, Answer> askAgain(Map<String, Answer> healthy, Questions questions)
      throws Exception {
    Map<String, Callable<Answer>> all = questions.all();
    Map<String, Future<Answer>> answers = new TreeMap<>();
    healthy.keySet().forEach(name -> answers.put(name, threads.submit(all.get(name))));
    Map<String, Answer> given = new TreeMap<>();
    for (String name : answers.keySet()) {
      given.put(name, answers.get(name).get());
    }
    return given;
  }

  private static List<String> compare(
      String scene, Map<String, Answer> healthy, Map<String, Answer> answers) {
    List<String> wrong = new ArrayList<>();
    for (String name : healthy.keySet()) {
      Answer now = answers.get(name);
      List<String> faults = new ArrayList<>();
      if (now.outcome() == Outcome.NOT_FOUND) {
        faults.add(now.error());
      }
      compare(name, "", healthy.get(name).body(), now.body(), now.outcome(), faults);
      if (name.endsWith(", as text")
          && now.outcome() == Outcome.WHOLE
          && answers.get(name.replace(", as text", "")).error().contains("from node 3")) {
        faults.add("only its JSON is marked");
      }
      faults.forEach(fault -> wrong.add("%s, %s: %s".formatted(scene, name, fault)));
    }
    return wrong;
  }

  private static void compare(
      String question,
      String path,
      JsonElement was,
      JsonElement is,
      Outcome outcome,
      List<String> faults) {
    if (MOVING.matcher(path).matches() || OF_THE_FAILURE.matcher(question + " " + path).matches()) {
      return;
    }
    boolean isMarked = outcome == Outcome.INCOMPLETE;
    if (was instanceof JsonObject before && is instanceof JsonObject after) {
      before
          .asMap()
          .forEach(
              (name, value) ->
                  compare(question, path + "." + name, value, after.get(name), outcome, faults));
    } else if (was instanceof JsonArray before && is instanceof JsonArray after) {
      long lasting =
          before.asList().stream()
              .filter(item -> !item.toString().contains(PASSING_NOTICE))
              .count();
      if (after.size() < lasting && !isMarked) {
        faults.add("%s has %d of %d items".formatted(path, after.size(), lasting));
      }
      Map<String, JsonElement> rows = byIdentity(after);
      byIdentity(before)
          .forEach(
              (name, row) ->
                  compare(question, path + "[" + name + "]", row, rows.get(name), outcome, faults));
    } else if (was instanceof JsonPrimitive before
        && is instanceof JsonPrimitive after
        && before.isNumber()
        && after.isNumber()
        && !before.equals(after)
        && (!isMarked || after.getAsDouble() == 0)) {
      faults.add("%s is %s in place of %s".formatted(path, after, before));
    }
  }

  /** Rows without a name of their own are told apart by their place. */
  private static Map<String, JsonElement> byIdentity(JsonArray rows) {
    Map<String, JsonElement> named = new HashMap<>();
    for (JsonElement row : rows) {
      String name =
          Stream.of("kind", "name", "id", "exchange", "queue", "consumer_tag", "tag")
              .map(field -> row instanceof JsonObject object ? object.get(field) : null)
              .filter(value -> value != null)
              .map(JsonElement::toString)
              .collect(Collectors.joining());
      while (named.putIfAbsent(name, row) != null) {
        name += "'";
      }
    }
    return named;
  }
}
