package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * What feature level 4 stores about purges and deletions: the entries of the trash, the records of
 * their messages, and the lines of the audit log. No queue shows them, so the checks ask for them.
 */
final class SampleRemovals {

  private final Channel channel;
  private final SampleOperations.CommandLine quorate;
  private final ApiCalls api;
  private final String prefix;

  SampleRemovals(
      Connection connection, SampleOperations.CommandLine quorate, ApiCalls api, String prefix)
      throws IOException {
    this.channel = connection.createChannel();
    this.quorate = quorate;
    this.api = api;
    this.prefix = prefix + ".";
  }

  /** Returns the name of a queue that only the samples from release 0.4.0 on have. */
  static String marker(String prefix) {
    return prefix + ".purged";
  }

  void storeAll() throws Exception {
    fill("purged", "", "first", "second");
    run("queue purge %spurged --yes");

    fill("bound", " --argument x-max-priority=9", "first", "second");
    channel.queueBind(prefix + "bound", "amq.direct", prefix + "key");
    channel.queueDelete(prefix + "bound");

    fill("former-stream", " --argument x-queue-type=stream", "first", "second", "third");
    run("stream trim %sformer-stream --before 1 --yes");
    run("queue delete %sformer-stream --yes");

    run("vhost add %sformer");
    run("queue declare orders --vhost %sformer");
    run("message publish orders first --vhost %sformer");
    run("vhost delete %sformer --yes");

    fill("returned", " --argument x-last-value=true", "value");
    run("queue purge %sreturned --yes");
    run("trash restore %sreturned");

    storeWaitingRestore();
  }

  /** The restore has returned one of two messages, and waits for room in its queue. */
  private void storeWaitingRestore() throws Exception {
    fill("full", " --argument x-max-length=2", "first", "second");
    run("queue purge %sfull --yes");
    run("message publish %sfull newer");
    api.succeed("POST", "quorate/v1/trash/" + field(entry("full"), "id") + "/restore", "");
    while (!field(entry("full"), "note").contains("is full")) {
      Thread.sleep(20);
    }
  }

  /** Undoes each removal, and checks what has returned. */
  void checkTrash() throws Exception {
    assertThat(field(entry("purged"), "cause")).isEqualTo("purged");
    run("trash restore %spurged");
    assertThat(take("purged")).containsExactly("first", "second");

    assertThat(field(entry("bound"), "user")).isEqualTo("guest");
    run("trash restore %sbound");
    JsonObject bound = api.get("queues/%2F/" + prefix + "bound");
    assertThat(bound.getAsJsonObject("arguments").get("x-max-priority").getAsInt()).isEqualTo(9);
    run("message publish %1$skey routed --exchange amq.direct");
    assertThat(take("bound")).containsExactly("first", "second", "routed");

    run("trash restore %sformer-stream");
    assertThat(peek("%sformer-stream")).containsExactly("second", "third");

    run("trash restore --vhost %sformer --deleted-vhost --all");
    assertThat(peek("orders --vhost %sformer")).containsExactly("first");

    assertThat(field(entry("returned"), "state")).isEqualTo("restored");

    assertThat(field(entry("full"), "state")).isEqualTo("restoring");
    List<String> taken = take("full");
    while (!field(entry("full"), "state").equals("restored")) {
      Thread.sleep(20);
    }
    taken.addAll(take("full"));
    assertThat(taken).containsExactly("newer", "first", "second");
  }

  /** Checks what a data directory has, and a backup does not. */
  void checkRecordsAndAudit() {
    JsonObject story =
        run("message find --id %sreturned.value")
            .getAsJsonArray("stories")
            .get(0)
            .getAsJsonObject();
    assertThat(fields(story, "steps", "event"))
        .startsWith("published", "stored", "purged", "stored");
    assertThat(fields(run("audit %sreturned"), "lines", "event")).contains("removal");
  }

  // ---- steps

  private void fill(String queue, String options, String... bodies) {
    run("queue declare %s" + queue + options);
    for (String body : bodies) {
      run(
          "message publish %1$s"
              + queue
              + " "
              + body
              + " --property message_id=%1$s"
              + queue
              + "."
              + body);
    }
  }

  private JsonObject entry(String queue) throws Exception {
    JsonObject trash = api.get("quorate/v1/trash?queue=" + prefix + queue);
    assertThat(trash.getAsJsonArray("entries")).as("the entries of %s", queue).hasSize(1);
    return trash.getAsJsonArray("entries").get(0).getAsJsonObject();
  }

  private List<String> take(String queue) throws IOException {
    List<String> bodies = new ArrayList<>();
    for (GetResponse got; (got = channel.basicGet(prefix + queue, true)) != null; ) {
      bodies.add(new String(got.getBody(), UTF_8));
    }
    return bodies;
  }

  private List<String> peek(String arguments) {
    return run("queue peek " + arguments).getAsJsonArray("messages").asList().stream()
        .map(one -> field(one.getAsJsonObject().get("message"), "body"))
        .toList();
  }

  private static List<String> fields(JsonObject parent, String array, String name) {
    return parent.getAsJsonArray(array).asList().stream().map(one -> field(one, name)).toList();
  }

  private static String field(JsonElement object, String name) {
    return object.getAsJsonObject().get(name).getAsString();
  }

  private JsonObject run(String command) {
    return quorate.runLine(command, prefix);
  }
}
