package io.quorate.node;

import static io.quorate.testing.Polling.within;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.google.gson.GsonBuilder;
import com.google.gson.JsonParser;
import com.google.gson.ToNumberPolicy;
import com.google.gson.reflect.TypeToken;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.QueueRole.Rule;
import io.quorate.raftqueue.api.catalog.TransitQueue;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real clients cause a queue of each role, and each surface then allows what the table says. */
@Tag("queues")
@Timeout(300)
class QueueRolesTest {

  private interface Attempt {
    boolean isAllowed(String queue) throws Exception;
  }

  /**
   * @param isForExclusive false if the lock of an exclusive queue refuses it, whatever the role is
   */
  private record Surface(Rule rule, String name, boolean isForExclusive, Attempt attempt) {}

  private static final String SHOWN = "queues/%2F/";
  private static final String OWN = "quorate/v1/queues/%2F/";
  private static final String TRANSIT = "plain" + TransitQueue.INFIX + "0123456789ab";
  private static final Map<QueueRole, String> QUEUES = new EnumMap<>(QueueRole.class);

  @TempDir static Path directory;
  private static TestNodes nodes;
  private static ApiCalls api;
  private static CommandCalls quorate;
  private static Connection amqp;
  private static MqttDevice device;

  @BeforeAll
  @Timeout(300)
  static void causeQueues() throws Exception {
    nodes = TestNodes.start(directory, 1, Map.of());
    api = new ApiCalls(nodes.api(1), "guest:guest");
    quorate = new CommandCalls(nodes.node(1));
    amqp = nodes.connect(1);
    Channel channel = amqp.createChannel();
    for (String name :
        List.of("plain", "spare", "other" + TransitQueue.INFIX + "0123456789ab.end")) {
      channel.queueDeclare(name, true, false, false, null);
    }
    channel.queueDeclare(TRANSIT, true, false, false, TransitQueue.arguments("plain"));
    leaveRemnant(channel);
    channel.basicConsume("amq.rabbitmq.reply-to", true, (tag, one) -> {}, tag -> {});
    device = new MqttDevice(nodes.node(1).amqpPort(), true);
    assertThat(device.hello(new MqttDevice.Hello("d").kept().will("gone", 0)).connack()).isZero();
    device.subscribe(1, "own").subscribe(1, "$share/g/t");
    device.publish(MqttDevice.QOS_2 | MqttDevice.RETAIN, "state", "on");
    api.succeed("PUT", "policies/%2F/all", "{'pattern':'.*','definition':{'max-length':1000}}");
    within(Duration.ofSeconds(60)).until(() -> findQueues() == QueueRole.values().length);
  }

  private static void leaveRemnant(Channel channel) throws Exception {
    channel.queueDeclare(
        "stuck",
        true,
        false,
        false,
        Map.of(
            "x-queue-type",
            "quorum",
            "x-dead-letter-exchange",
            "missing",
            "x-dead-letter-strategy",
            "at-least-once",
            "x-overflow",
            "reject-publish"));
    channel.basicPublish("", "stuck", null, new byte[1]);
    channel.basicReject(channel.basicGet("stuck", false).getEnvelope().getDeliveryTag(), false);
    channel.queueDelete("stuck");
  }

  private static int findQueues() throws Exception {
    for (String path : List.of("queues", "queues?filter=internal:yes")) {
      for (var one : JsonParser.parseString(api.succeed("GET", path, "")).getAsJsonArray()) {
        String name = one.getAsJsonObject().get("name").getAsString();
        Map<String, Object> arguments =
            new GsonBuilder()
                .setObjectToNumberStrategy(ToNumberPolicy.LONG_OR_DOUBLE)
                .create()
                .fromJson(
                    one.getAsJsonObject().get("arguments"),
                    new TypeToken<Map<String, Object>>() {});
        if (!name.equals("spare")) {
          QUEUES.put(QueueRole.of(name, arguments), name);
        }
      }
    }
    return QUEUES.size();
  }

  @AfterAll
  static void stop() throws Exception {
    device.close();
    amqp.abort();
    nodes.close();
  }

  private static List<Surface> surfaces() {
    return List.of(
        new Surface(
            Rule.IS_LISTED, "HTTP", true, queue -> names(api.succeed("GET", "queues", ""), queue)),
        new Surface(
            Rule.IS_LISTED,
            "gRPC",
            true,
            queue -> quorate.succeed("queue list").contains(queue + " ")),
        new Surface(
            Rule.IS_EXPORTED,
            "HTTP",
            true,
            queue -> names(api.get("definitions").get("queues").toString(), queue)),
        new Surface(
            Rule.HAS_POLICIES, "HTTP", true, queue -> policyOf(queue).contains("max-length")),
        new Surface(Rule.IS_OPEN_BY_NAME, "AMQP", true, QueueRolesTest::isRoutedByName),
        new Surface(Rule.MAY_BE_BOUND, "AMQP", false, QueueRolesTest::binds),
        new Surface(
            Rule.MAY_BE_BOUND,
            "HTTP",
            false,
            queue -> succeeds("POST", "bindings/%2F/e/amq.direct/q/" + escaped(queue), "{}")),
        new Surface(
            Rule.MAY_BE_BOUND,
            "gRPC",
            false,
            queue -> runs("binding add amq.fanout " + queue + " key")),
        new Surface(
            Rule.MAY_BE_FILLED,
            "HTTP",
            false,
            queue ->
                succeeds(
                    "POST",
                    OWN + "spare/messages/move",
                    "{'all':true,'to':'%s'}".formatted(queue))),
        new Surface(
            Rule.MAY_BE_FILLED,
            "gRPC",
            false,
            queue -> runs("message move spare " + queue + " --all")),
        new Surface(
            Rule.MAY_BE_REPAIRED,
            "HTTP",
            false,
            queue ->
                succeeds(
                    "POST", OWN + escaped(queue) + "/messages/delete", "{'all':true,'plan':true}")),
        new Surface(
            Rule.MAY_BE_REPAIRED,
            "gRPC",
            false,
            queue -> runs("message delete " + queue + " --all --plan")));
  }

  @TestFactory
  List<DynamicTest> eachSurfaceFollowsTheTable() {
    List<DynamicTest> tests = new ArrayList<>();
    for (Surface surface : surfaces()) {
      QUEUES.forEach(
          (role, queue) -> {
            boolean isExclusive = role == QueueRole.CLAIM || role == QueueRole.DIRECT_REPLIES;
            boolean expected =
                role.has(surface.rule()) && (surface.isForExclusive() || !isExclusive);
            tests.add(
                dynamicTest(
                    "%s %s over %s".formatted(role, surface.rule(), surface.name()),
                    () -> assertThat(surface.attempt().isAllowed(queue)).isEqualTo(expected)));
          });
    }
    return tests;
  }

  private static String escaped(String queue) {
    return URLEncoder.encode(queue, StandardCharsets.UTF_8);
  }

  private static boolean names(String queues, String queue) {
    return JsonParser.parseString(queues).getAsJsonArray().asList().stream()
        .anyMatch(one -> one.getAsJsonObject().get("name").getAsString().equals(queue));
  }

  private static String policyOf(String queue) throws Exception {
    return String.valueOf(api.get(SHOWN + escaped(queue)).get("effective_policy_definition"));
  }

  private static boolean succeeds(String method, String path, String json) throws Exception {
    int status = api.send(method, path, json).statusCode();
    assertThat(status).isLessThan(500);
    return status < 300;
  }

  private static boolean runs(String command) {
    try {
      quorate.succeed(command);
      return true;
    } catch (AssertionError refused) {
      return false;
    }
  }

  private static boolean binds(String queue) throws Exception {
    try (Connection other = nodes.connect(1)) {
      other.createChannel().queueBind(queue, "amq.direct", "key");
      return true;
    } catch (IOException refused) {
      return false;
    }
  }

  private static boolean isRoutedByName(String queue) throws Exception {
    AtomicBoolean isReturned = new AtomicBoolean();
    try (Channel channel = amqp.createChannel()) {
      channel.addReturnListener(returned -> isReturned.set(true));
      channel.confirmSelect();
      channel.basicPublish("", queue, true, new AMQP.BasicProperties(), new byte[1]);
      channel.waitForConfirms(60_000);
    }
    return !isReturned.get();
  }
}
