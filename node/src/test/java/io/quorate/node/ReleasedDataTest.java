package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import io.quorate.admin.cli.Quorate;
import io.quorate.mqtt.protocol.PacketType;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * This release reads the data directory and the backup of each earlier one: definitions, messages
 * and their states are those that the earlier release has shown.
 */
@Timeout(300)
class ReleasedDataTest {

  /** The directories {@code data} and {@code backup}, which have the same content. */
  private static final String DATA = "data.tar.gz";

  /** That content, see {@link #read}. */
  private static final String CONTENT = "content.json";

  /** What the queues of the sample begin with: in a snapshot, and in the log after it. */
  private static final List<String> PREFIXES = List.of("snapshot", "log");

  private static final String DEFINITIONS =
      "../admin-api/src/test/resources/definitions/rabbitmq-4.2.json";

  private static final String SESSION_EXPIRY = "mqtt.max-session-expiry";

  /** With the default, a node would empty the trash of a sample that is older than a day. */
  private static final String TRASH_RETENTION = "trash.retention";

  private static final String TEN_YEARS = "87600h";

  @TempDir Path directory;

  // ---- the sample of this release

  @BeforeAll
  static void makeSample(@TempDir Path work) throws Exception {
    if (!ReleaseSamples.areMade()) {
      return;
    }
    String first = work.resolve("first").toString();
    String origin = work.resolve("origin").toString();
    try (TestNodes node = startWithQuarantine(work, origin, PREFIXES.get(0), "shards", "2");
        Connection connection = node.connect(1)) {
      storeAll(node, connection, PREFIXES.get(0));
      quorate(node, "cluster", "backup", first);
    }
    String data = work.resolve("data").toString();
    try (TestNodes node =
            startWithQuarantine(work, data, PREFIXES.get(1), "cluster.restore", first);
        Connection connection = node.connect(1)) {
      quorate(node, "backup", "release");
      quorate(node, "definitions", "import", DEFINITIONS);
      storeAll(node, connection, PREFIXES.get(1));
      quorate(node, "cluster", "backup", work.resolve("backup").toString());
    }
    Path release = ReleaseSamples.own();
    tar(
        "--exclude=operator.key",
        "--exclude=node.ports", // with a path of this machine
        "--exclude=*.lock", // with the name of this machine
        "-czf",
        release.resolve(DATA).toString(),
        "-C",
        work.toString(),
        "data",
        "backup");
    try (TestNodes node = TestNodes.start(work, 1, Map.of("data.dir", data))) {
      Files.writeString(
          release.resolve(CONTENT),
          new GsonBuilder()
                  .setPrettyPrinting()
                  .serializeNulls()
                  .disableHtmlEscaping()
                  .create()
                  .toJson(read(node))
              + "\n");
    }
  }

  private static void storeAll(TestNodes node, Connection connection, String prefix)
      throws Exception {
    new SampleMessages(connection, prefix).publishAll();
    operations(node, connection, prefix).storeAll();
    removals(node, connection, prefix).storeAll();
    api(node).succeed("PUT", tracedVhost(prefix), "{\"tracing\":true}");
  }

  /** Starts a new node twice, because a queue is set aside while the log is read again. */
  private static TestNodes startWithQuarantine(
      Path work, String data, String prefix, String setting, String value) throws Exception {
    Map<String, String> settings =
        Map.of("data.dir", data, SESSION_EXPIRY, TEN_YEARS, setting, value);
    try (TestNodes node = TestNodes.start(work, 1, settings);
        Connection connection = node.connect(1)) {
      operations(node, connection, prefix).orderQuarantine(Path.of(data));
    }
    return TestNodes.start(work, 1, settings);
  }

  // ---- the samples of all releases

  static Stream<Arguments> samples() throws IOException {
    return ReleaseSamples.all().stream()
        .flatMap(
            release ->
                Stream.of(
                    Arguments.of(release, "data.dir", "data"),
                    Arguments.of(release, "cluster.restore", "backup")));
  }

  @ParameterizedTest
  @MethodSource("samples")
  void isRead(Path release, String setting, String part) throws Exception {
    tar("-xzf", release.resolve(DATA).toString(), "-C", directory.toString());
    String content = Files.readString(release.resolve(CONTENT));
    JsonObject then = JsonParser.parseString(content).getAsJsonObject();
    if (part.equals("backup")) {
      markRedelivered(then);
      // A restore deletes the packet ids of MQTT.
      then.getAsJsonArray("messages")
          .asList()
          .removeIf(
              one -> one.getAsJsonObject().get("queue").getAsString().startsWith("mqtt-packets-"));
    }
    Map<String, String> settings =
        Map.of(setting, directory.resolve(part).toString(), TRASH_RETENTION, TEN_YEARS);
    try (TestNodes node = TestNodes.start(directory, 1, settings)) {
      if (part.equals("backup")) {
        // The checks wait for a restored message to expire.
        assertThat(quorate(node, "backup", "release").toString()).contains("snapshot.properties");
      }
      JsonObject now = read(node);
      removeInternalDefinitions(then);
      then.asMap()
          .forEach(
              (kind, all) -> {
                assertThat(now.getAsJsonArray(kind)).as(kind).hasSameSizeAs(all.getAsJsonArray());
                for (JsonElement one : all.getAsJsonArray()) {
                  assertThat(now.getAsJsonArray(kind))
                      .as("%s: one with %s", kind, one)
                      .anyMatch(candidate -> includes(candidate, one));
                }
              });
      if (part.equals("backup")) {
        checkPacketIdsAreReleasedOnce(node);
      } else if (content.contains('"' + SampleRemovals.marker(PREFIXES.get(1)) + '"')) {
        // The queues with the other prefix have come from a backup, which has no records.
        try (Connection connection = node.connect(1)) {
          removals(node, connection, PREFIXES.get(1)).checkRecordsAndAudit();
        }
      }
    }
  }

  /** The device can have any packet id from the time after the backup. */
  private static void checkPacketIdsAreReleasedOnce(TestNodes node) throws Exception {
    for (int released : new int[] {0x7fff, 0}) {
      try (MqttDevice device = new MqttDevice(node.node(1).amqpPort(), true)) {
        device.hello(new MqttDevice.Hello("log.device").kept()).connack();
        assertThat(device.isResumed).isTrue();
        for (int id = 1; id <= released; id++) {
          assertThat((int) device.require(PacketType.PUBREL).getShort()).isEqualTo(id);
          device.send(0x70, id >> 8, id);
        }
        device.publish(MqttDevice.QOS_2, "log/state", "after " + released);
        device.until("after " + released);
      }
    }
  }

  /** Consumers may have received any message since the backup. A stream does not note that. */
  private static void markRedelivered(JsonObject content) {
    for (JsonElement queue : content.getAsJsonArray("messages")) {
      for (JsonElement one : queue.getAsJsonObject().getAsJsonArray("stored")) {
        if (!(one.getAsJsonObject().get("offset") instanceof JsonPrimitive)) {
          one.getAsJsonObject().getAsJsonObject("message").addProperty("redelivered", true);
        }
      }
    }
  }

  /** Release 0.1.0 has exported the broker's own queues. Their messages are still compared. */
  private static void removeInternalDefinitions(JsonObject content) {
    Map.of("queues", "name", "exchanges", "name", "bindings", "source")
        .forEach(
            (kind, key) ->
                content
                    .getAsJsonArray(kind)
                    .asList()
                    .removeIf(
                        one ->
                            one.getAsJsonObject()
                                .get(key)
                                .getAsString()
                                .matches("mqtt\\.retained|mqtt-packets-.*")));
  }

  /** Whether a value has all that an earlier release has shown. A later one can show more. */
  private static boolean includes(JsonElement now, JsonElement then) {
    if (then.isJsonObject() && now.isJsonObject()) {
      JsonObject fields = now.getAsJsonObject();
      return then.getAsJsonObject().entrySet().stream()
          .allMatch(
              field ->
                  fields.has(field.getKey())
                      && includes(fields.get(field.getKey()), field.getValue()));
    }
    if (then.isJsonArray() && now.isJsonArray()) {
      JsonArray expected = then.getAsJsonArray();
      JsonArray actual = now.getAsJsonArray();
      boolean all = expected.size() == actual.size();
      for (int i = 0; all && i < expected.size(); i++) {
        all = includes(actual.get(i), expected.get(i));
      }
      return all;
    }
    return now.equals(then);
  }

  /** The definitions of each kind, and the messages of each queue. */
  private static JsonObject read(TestNodes node) throws Exception {
    JsonObject content = new JsonObject();
    quorate(node, "definitions", "export")
        .asMap()
        .forEach(
            (kind, all) -> {
              if (all.isJsonArray()) {
                content.add(kind, all);
              }
            });
    JsonArray queues = new JsonArray();
    JsonArray probes = new JsonArray();
    try (Connection connection = node.connect(1);
        Channel channel = connection.createChannel()) {
      for (String prefix : PREFIXES) {
        long before = channel.messageCount(prefix + ".numbered");
        new SampleMessages(connection, prefix).publishNumbered();
        assertThat(channel.messageCount(prefix + ".numbered")).isEqualTo(before);
      }
      JsonArray all = quorate(node, "queue", "list").getAsJsonArray("queues");
      all.addAll(
          quorate(node, "queue", "list", "--filter", "internal:yes").getAsJsonArray("queues"));
      for (String prefix : PREFIXES) {
        if (all.toString().contains('"' + SampleOperations.marker(prefix) + '"')) {
          probes.add(operations(node, connection, prefix).probe());
        }
        if (all.toString().contains('"' + SampleOperations.level3Marker(prefix) + '"')) {
          operations(node, connection, prefix).checkLevel3();
        }
        if (all.toString().contains('"' + SampleRemovals.marker(prefix) + '"')) {
          removals(node, connection, prefix).checkTrash();
          assertThat(api(node).get(tracedVhost(prefix)).get("tracing").getAsBoolean()).isTrue();
        }
      }
      for (JsonElement queue : all) {
        queues.add(readQueue(node, channel, queue.getAsJsonObject()));
      }
    }
    content.add("messages", queues);
    content.add("probes", probes);
    return content;
  }

  /** The first messages as they are stored, and the first ones in the order of their delivery. */
  private static JsonObject readQueue(TestNodes node, Channel channel, JsonObject queue)
      throws Exception {
    String vhost = queue.get("vhost").getAsString();
    String name = queue.get("name").getAsString();
    JsonArray stored =
        quorate(node, "queue", "peek", name, "--vhost", vhost).getAsJsonArray("messages");
    JsonArray delivered = new JsonArray();
    JsonObject messages = new JsonObject();
    messages.addProperty("vhost", vhost);
    messages.addProperty("queue", name);
    messages.add("stored", stored);
    messages.add("delivered", delivered);
    if (!stored.isEmpty()
        && !queue.get("type").getAsString().equals("stream")
        && !SampleOperations.refusesGets(name)) {
      messages.addProperty("ready", channel.messageCount(name));
      GetResponse got = channel.basicGet(name, false);
      while (got != null && delivered.size() < stored.size()) {
        delivered.add(new String(got.getBody(), UTF_8));
        got = channel.basicGet(name, false);
      }
    }
    return messages;
  }

  // ---- programs

  private static SampleOperations operations(TestNodes node, Connection connection, String prefix)
      throws IOException {
    return new SampleOperations(connection, command -> quorate(node, command), prefix);
  }

  private static SampleRemovals removals(TestNodes node, Connection connection, String prefix)
      throws IOException {
    return new SampleRemovals(connection, command -> quorate(node, command), api(node), prefix);
  }

  private static ApiCalls api(TestNodes node) {
    return new ApiCalls(node.api(1), "guest:guest");
  }

  private static String tracedVhost(String prefix) {
    return "vhosts/" + prefix + ".traced";
  }

  /** Runs a command of {@code quorate} and returns its output. */
  private static JsonObject quorate(TestNodes node, String... command) {
    List<String> arguments = new ArrayList<>(List.of("--output", "json"));
    arguments.addAll(List.of(command));
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int code =
        Quorate.run(
            arguments.toArray(String[]::new),
            new PrintWriter(out),
            new PrintWriter(err),
            Map.of(Quorate.ENVIRONMENT_VARIABLE, "127.0.0.1:" + node.node(1).adminPort()));
    assertThat(code).as("%s: %s", arguments, err).isZero();
    return JsonParser.parseString(out.toString()).getAsJsonObject();
  }

  static void tar(String... arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of("tar"));
    command.addAll(List.of(arguments));
    Process tar = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(tar.getInputStream().readAllBytes(), UTF_8);
    assertThat(tar.waitFor()).as("%s: %s", command, output).isZero();
  }
}
