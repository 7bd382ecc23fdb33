package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.testing.Polling;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Two clusters, and names for the shovel of each test, which is defined in the cluster "here". */
abstract class ShovelFixture {

  static final String PASSWORD = "s3cret";

  @TempDir static Path directory;
  static TestNodes here;
  static TestNodes there;
  static ApiCalls api;
  static ApiCalls otherApi;
  static int count;

  private Connection local;
  private Connection remote;
  Channel source;
  Channel target;
  String name;
  String from;
  String to;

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

  static void addUser(ApiCalls at, String user, String tags, String pattern) throws Exception {
    at.succeed(
        "PUT",
        "users/" + user,
        "{'password_hash':'%s','tags':'%s'}".formatted(ApiCalls.quickHash(PASSWORD), tags));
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

  void declare(Route route, Map<String, Object> ofSource, Map<String, Object> ofTarget)
      throws IOException {
    source = (route.isSourceRemote ? remote : local).createChannel();
    target = (route.isTargetRemote ? remote : local).createChannel();
    source.confirmSelect();
    source.queueDeclare(from, true, false, false, ofSource);
    target.queueDeclare(to, true, false, false, ofTarget);
  }

  static String uri(boolean isRemote) {
    return isRemote
        ? "amqp://mover:%s@127.0.0.1:%d".formatted(PASSWORD, there.node(1).amqpPort())
        : "amqp://";
  }

  void put(String keys) throws Exception {
    String delay = keys.contains("'reconnect-delay'") ? "" : "'reconnect-delay':0.2,";
    api.succeed("PUT", "parameters/shovel/%2F/" + name, "{'value':{" + delay + keys + "}}");
  }

  void put(Route route, String keys) throws Exception {
    put(
        "'src-uri':'%s','dest-uri':'%s',%s"
            .formatted(uri(route.isSourceRemote), uri(route.isTargetRemote), keys));
  }

  String queues() {
    return "'src-queue':'%s','dest-queue':'%s'".formatted(from, to);
  }

  void publish(int first, int messages) throws Exception {
    for (int i = first; i < first + messages; i++) {
      source.basicPublish("", from, null, Integer.toString(i).getBytes(UTF_8));
    }
    source.waitForConfirmsOrDie(60_000);
  }

  static List<Integer> numbers(int messages) {
    return IntStream.range(0, messages).boxed().toList();
  }

  static List<Integer> receive(Channel channel, String queue, int messages) throws Exception {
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

  void await(String what, Callable<Boolean> condition) throws Exception {
    try {
      Polling.await(condition);
    } catch (ConditionTimeoutException e) {
      throw new AssertionError(what + ": " + api.succeed("GET", "shovels", ""), e);
    }
  }

  JsonObject status() throws Exception {
    return api.get("shovels/vhost/%2F/" + name);
  }

  void awaitState(String state, String reason) throws Exception {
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

  void awaitNoQueue(Route route, String part) throws Exception {
    ApiCalls at = route.isSourceRemote ? otherApi : api;
    await("no " + part, () -> !at.succeed("GET", "queues?columns=name", "").contains(part));
  }

  void pause() throws Exception {
    api.succeed("PUT", "shovels/%2F/" + name + "/pause", "");
    awaitState("paused", "");
  }

  void resume() throws Exception {
    api.succeed("PUT", "shovels/%2F/" + name + "/resume", "");
  }
}
