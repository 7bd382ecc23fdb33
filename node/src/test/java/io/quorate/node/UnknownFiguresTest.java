package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.quorate.admin.Incomplete;
import io.quorate.admin.Json;
import io.quorate.admin.cli.rabbitmq.RabbitMqCtl;
import io.quorate.testing.Polling;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The queue {@code silent} has messages in a shard without a leader, so its figures and their sums
 * are unknown. Those of the queue {@code known} and of the virtual host {@code whole} are not.
 */
@Tag("admin")
@Timeout(180)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class UnknownFiguresTest {

  private static final String SAMPLES = "?lengths_age=600&lengths_incr=5";

  @TempDir static Path directory;

  private static TestNodes nodes;
  private static ApiCalls api;
  private static CommandCalls commands;
  private static int silentShard;

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.start(directory, 3, Map.of("replication", "1", "metrics.interval", "200ms"));
    api = new ApiCalls(nodes.api(1), "guest:guest");
    commands = new CommandCalls(nodes.node(1));
    api.succeed("PUT", "vhosts/whole", "");
    api.succeed("PUT", "queues/whole/other", "{'durable': true}");
    api.succeed("PUT", "vhost-limits/%2F/max-bytes", "{'value': 1000000}");
    try (Connection connection = nodes.connect(3)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("silent", true, false, false, null);
      channel.queueDeclare("known", true, false, false, Map.of("x-max-length", 1));
      silentShard = shardOf(3);
      commands.succeed("queue move silent " + silentShard);
      commands.succeed("queue move known " + shardOf(1));
      commands.succeed("queue move other --vhost whole " + shardOf(1));
      channel.confirmSelect();
      for (String queue : List.of("silent", "silent", "known", "known")) {
        channel.basicPublish("", queue, null, new byte[1]);
      }
      channel.waitForConfirmsOrDie(60_000);
    }
    Polling.await(
        () ->
            String.valueOf(Json.at(api.get("overview" + SAMPLES), "queue_totals.messages_details"))
                .contains("\"sample\":3"));
    nodes.node(3).close();
    Polling.await(() -> api.send("GET", "vhosts/%2F", "").body().contains("\"stopped\""));
  }

  private static int shardOf(int node) throws Exception {
    return api.get("quorate/v1/cluster").getAsJsonArray("groups").asList().stream()
        .map(JsonElement::getAsJsonObject)
        .filter(group -> group.get("id").getAsInt() >= 0)
        .filter(
            group ->
                group.getAsJsonArray("replicas").get(0).getAsJsonObject().get("node").getAsInt()
                    == node)
        .findFirst()
        .orElseThrow()
        .get("id")
        .getAsInt();
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  @Test
  void aQueueHasNoNumber() throws Exception {
    JsonObject queue = api.get("queues/%2F/silent" + SAMPLES);
    assertThat(queue.get("state").getAsString()).isEqualTo("down");
    assertThat(queue.toString()).doesNotContainPattern("\":-?\\d");
    assertThat(api.succeed("GET", "queues/%2F?columns=name,messages", ""))
        .isEqualTo("[{\"name\":\"known\",\"messages\":1},{\"name\":\"silent\"}]");
  }

  @Test
  void eachReplyThatLacksTheFiguresOfAQueueIsMarked() throws Exception {
    for (String path :
        List.of(
            "queues",
            "queues?columns=name,messages,consumers",
            "queues?columns=message_stats.publish",
            "queues?columns=name&sort=messages_ram",
            "queues?columns=name&filter=state:running",
            "queues?columns=name&filter=problem:no",
            "queues?page=1",
            "queues/%2F/silent?columns=messages")) {
      assertThat(missingIn(path)).as(path).isEqualTo("shard " + silentShard);
    }
    assertThat(List.of(missingIn("overview"), missingIn("vhosts/%2F")))
        .allMatch(missing -> missing.contains("shard " + silentShard));
    for (String path :
        List.of(
            "queues?columns=name,state,durable",
            "queues?columns=name&filter=state:down",
            "queues/whole",
            "queues/%2F/known?columns=messages")) {
      assertThat(missingIn(path)).as(path).isEmpty();
    }
  }

  /** The headers of a long list are sent before its end is described. */
  @Test
  void aLongListIsMarkedForAQueueAtItsEnd() throws Exception {
    try (Connection connection = nodes.connect(1)) {
      Channel channel = connection.createChannel();
      for (int i = 0; i < 500; i++) {
        channel.queueDeclare("early-" + i, false, true, false, null);
      }
      assertThat(missingIn("queues/%2F?columns=messages")).isEqualTo("shard " + silentShard);
      for (int i = 0; i < 500; i++) {
        channel.queueDelete("early-" + i);
      }
    }
  }

  private static String missingIn(String path) throws Exception {
    HttpResponse<String> reply = api.send("GET", path, "");
    assertThat(reply.statusCode()).as(path).isEqualTo(200);
    return reply.headers().firstValue(Incomplete.HEADER).orElse("");
  }

  @Test
  void aMisspelledFieldDoesNotLookLikeAnUnknownFigure() throws Exception {
    for (String path :
        List.of(
            "queues/whole?columns=name,mesages",
            "queues/whole?sort=mesages",
            "queues/whole/other?columns=mesages")) {
      HttpResponse<String> reply = api.send("GET", path, "");
      assertThat(reply.statusCode()).as(path).isEqualTo(400);
      assertThat(reply.body()).contains("mesages", "expected 'messages'");
    }
    assertThat(
            api.send("GET", "queues/whole?sort=colour", "")
                .headers()
                .firstValue("Quorate-Warnings"))
        .hasValueSatisfying(warning -> assertThat(warning).contains("'colour'"));
    assertThat(api.succeed("GET", "quorate/v1/trash?columns=entries", "")).contains("entries");
  }

  @Test
  void theColumnsOfRabbitMqAreNoMisspellings() throws Exception {
    Map<String, String> columns =
        Map.of(
            "queues/whole",
            "pid,owner_pid,exclusive_consumer_pid,single_active_consumer_pid,disk_reads,disk_writes,"
                + "messages_ready_ram,messages_unacknowledged_ram,messages_dlx,message_bytes_dlx,"
                + "reductions,garbage_collection,backing_queue_status,slave_nodes,open_files,"
                + "recoverable_slaves,storage_version,publishers,committed_offset,last_offset,"
                + "owner_pid_details,internal,internal_owner",
            "exchanges",
            "policy,operator_policy",
            "connections",
            "recv_cnt,send_cnt,send_pend,ssl_hash,ssl_cipher,ssl_protocol,peer_cert_issuer,"
                + "reductions,container_id,user_provided_name,user_who_performed_action",
            "channels",
            "idle_since,pending_raft_commands,cached_segments,reductions,user_who_performed_action",
            "vhosts",
            "recv_oct,send_oct,recv_oct_details,send_oct_details",
            "nodes",
            "mem_used_details,disk_free_details,fd_used_details,proc_used_details,gc_num,contexts,"
                + "io_read_count,log_files,config_files,db_dir,net_ticktime,cluster_links",
            "overview",
            "erlang_version,erlang_full_version,cluster_tags,node_tags,sample_retention_policies,"
                + "crypto_lib_version,default_queue_type,release_series_support_status");
    for (var list : columns.entrySet()) {
      HttpResponse<String> reply =
          api.send("GET", list.getKey() + "?columns=" + list.getValue(), "");
      assertThat(reply.statusCode()).as(reply.body()).isEqualTo(200);
      assertThat(reply.headers().firstValue("Quorate-Warnings")).isEmpty();
    }
  }

  @Test
  void aSumIsUnknownOnlyIfOneOfItsQueuesIs() throws Exception {
    JsonObject overview = api.get("overview");
    assertThat(overview.get("queue_totals")).hasToString("{}");
    assertThat(Json.at(overview, "object_totals.consumers")).isNull();
    assertThat(api.get("vhosts/%2F").keySet())
        .contains("max_bytes")
        .noneMatch(field -> field.startsWith("messages") || field.equals("used_bytes"));
    assertThat(api.get("vhosts/whole").get("messages").getAsInt()).isZero();
    assertThat(commands.succeed("vhost list")).contains("max-bytes=1000000 -");
  }

  @Test
  void theOverviewOfAUserSumsUpTheQueuesThatItSees() throws Exception {
    for (String vhost : List.of("whole", "%2F")) {
      String user = "user" + vhost.length();
      api.succeed(
          "PUT",
          "users/" + user,
          "{'password_hash': '%s', 'tags': 'management'}".formatted(ApiCalls.quickHash("secret")));
      api.succeed(
          "PUT",
          "permissions/%s/%s".formatted(vhost, user),
          "{'configure': '', 'write': '', 'read': ''}");
      JsonObject overview = new ApiCalls(nodes.api(1), user + ":secret").get("overview");
      assertThat(overview.getAsJsonObject("queue_totals").has("messages"))
          .isEqualTo(vhost.equals("whole"));
    }
  }

  @Test
  void aFilterAndAnOrderNameWhatTheyCouldNotJudge() throws Exception {
    for (String query : List.of("filter=messages%3E0", "sort=messages&sort_reverse=true")) {
      JsonObject page = api.get("queues?page=1&page_size=1&columns=name&" + query);
      assertThat(page.get("items")).hasToString("[{\"name\":\"known\"}]");
      assertThat(page.get("undecided")).hasToString("[{\"name\":\"silent\",\"vhost\":\"/\"}]");
      assertThat(page.get(Incomplete.FIELD)).hasToString("[\"shard " + silentShard + "\"]");
      HttpResponse<String> array = api.send("GET", "queues?" + query, "");
      assertThat(array.headers().firstValue(Incomplete.HEADER)).contains("shard " + silentShard);
    }
    assertThat(api.get("queues?page=1&filter=known%20messages%3E0").keySet())
        .doesNotContain("undecided", Incomplete.FIELD);
  }

  @Test
  void theCommandLineMarksWhatIsUnknown() {
    assertThat(commands.fail("top")).contains("/ silent - - - - -", "'silent' has no counts");
    assertThat(commands.fail("top --output json"))
        .contains(
            "\"incomplete\"",
            "\"shard " + silentShard + "\"",
            "\"stats\": null",
            "\"in_per_second\": null");
    assertThat(commands.fail("queue show silent")).contains("Counts: unknown");
    assertThat(commands.fail("queue show known"))
        .contains("Removed: 1 over the length limit (the trash may have them)");
    JsonObject plan =
        JsonParser.parseString(commands.succeed("queue delete silent --plan --output json"))
            .getAsJsonObject();
    assertThat(List.of(plan.get("messages"), plan.get("consumers")))
        .allMatch(JsonElement::isJsonNull);
  }

  @Test
  void rabbitmqctlMarksWhatIsUnknown() {
    assertThat(rabbitmqctl("list_queues -s name messages consumers", 69))
        .startsWith("known\t1\t0\nsilent\tunknown\tunknown\n")
        .contains("no reply from shard " + silentShard);
    assertThat(rabbitmqctl("list_queues -s name", 0)).isEqualTo("known\nsilent\n");
    assertThat(rabbitmqctl("list_queues --formatter json", 69))
        .contains("{\"name\":\"silent\",\"messages\":null}");
  }

  private static String rabbitmqctl(String command, int code) {
    List<String> words =
        new ArrayList<>(
            List.of(nodes.api(1).replace("/api/", ""), nodes.operatorKey(1).toString()));
    words.addAll(List.of(command.split(" ")));
    StringWriter out = new StringWriter();
    assertThat(RabbitMqCtl.run(words, () -> "", new PrintWriter(out), new PrintWriter(out)))
        .as("%s", out)
        .isEqualTo(code);
    return out.toString();
  }

  @Test
  void aShardWithoutAReachableReplicaHasNoTermAndNoCommitIndex() {
    assertThat(commands.succeed("shard list")).contains(silentShard + " none - - ");
  }

  @Test
  void aShovelThatNoNodeRunsHasNoCounts() throws Exception {
    api.succeed(
        "PUT",
        "parameters/shovel/%2F/idle",
        "{'value': {'src-uri': 'amqp://', 'src-queue': 'silent', 'dest-uri': 'amqp://', 'dest-queue': 'known'}}");
    try {
      Polling.await(() -> api.succeed("GET", "shovels", "").contains("idle"));
      assertThat(api.succeed("GET", "shovels", ""))
          .doesNotContain("\"node\"", "forwarded", "unroutable", "pending", "remaining");
      assertThat(commands.fail("bridge list --output json"))
          .contains("\"forwarded\": null", "\"pending\": null", "\"unroutable\": null");
    } finally {
      api.succeed("DELETE", "parameters/shovel/%2F/idle", "");
    }
  }

  @Test
  void theMetricsHaveNoSeriesForWhatIsUnknown() throws Exception {
    ApiCalls pages =
        new ApiCalls("http://127.0.0.1:%d/".formatted(nodes.node(1).httpPort()), "guest:guest");
    Polling.await(
        () -> {
          String page = pages.succeed("GET", "metrics", "");
          return page.contains("quorate_vhost_max_bytes{")
              && page.contains("queue=\"known\"")
              && !page.contains("quorate_vhost_used_bytes{")
              && !page.contains("queue=\"silent\"");
        });
    assertThat(pages.succeed("GET", "metrics/per-object", ""))
        .contains("queue=\"known\"")
        .doesNotContain("queue=\"silent\"");
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void theHistoryHasAGapAndNoDipWhenTheFiguresReturn() throws Exception {
    long step = 5_000;
    long unknownMs = System.currentTimeMillis() / step * step + step;
    Polling.await(() -> samples("message_stats.publish_details").containsKey(unknownMs));
    nodes.startAgain(3);
    Polling.await(() -> samples("queue_totals.messages_details").ceilingKey(unknownMs) != null);

    assertThat(samples("queue_totals.messages_details").tailMap(unknownMs))
        .doesNotContainKey(unknownMs)
        .allSatisfy((time, messages) -> assertThat(messages).isEqualTo(3));
  }

  /** Of a figure of the overview, by their time. */
  private static NavigableMap<Long, Long> samples(String figure) throws Exception {
    JsonObject overview = api.get("overview" + SAMPLES + "&msg_rates_age=600&msg_rates_incr=5");
    NavigableMap<Long, Long> samples = new TreeMap<>();
    if (Json.at(overview, figure + ".samples") instanceof JsonArray all) {
      all.asList().stream()
          .map(JsonElement::getAsJsonObject)
          .forEach(
              one -> samples.put(one.get("timestamp").getAsLong(), one.get("sample").getAsLong()));
    }
    return samples;
  }

  @Test
  void aClientIsNotToldThatTheQueueIsEmpty() throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setPort(nodes.node(1).amqpPort());
    factory.setChannelRpcTimeout(2_000);
    Connection connection = factory.newConnection();
    try {
      Channel counting = connection.createChannel();
      Channel cleaning = connection.createChannel();
      assertThatThrownBy(() -> counting.queueDeclarePassive("silent"))
          .isInstanceOf(IOException.class);
      assertThatThrownBy(() -> cleaning.queueDelete("silent", false, true))
          .isInstanceOf(IOException.class);
    } finally {
      connection.abort(1_000);
    }
    assertThat(api.status("GET", "queues/%2F/silent")).isEqualTo(200);
  }
}
