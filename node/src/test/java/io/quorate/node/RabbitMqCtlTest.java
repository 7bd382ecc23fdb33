package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.Strictness;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.DefaultConsumer;
import io.quorate.admin.cli.rabbitmq.RabbitMqCtl;
import io.quorate.node.config.NodeSettings;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The output and the exit codes of rabbitmqctl, which scripts and Ansible parse. */
@Tag("commands")
@Timeout(180)
class RabbitMqCtlTest {

  private static final Pattern WORD = Pattern.compile("(?:'[^']*'|[^ '])+");

  @TempDir static Path directory;

  private static TestNodes nodes;
  private static ApiCalls api;
  private static String key;

  private final StringWriter errors = new StringWriter();

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.start(directory, 1, Map.of("bridge.allow", "127.0.0.1"));
    api = new ApiCalls(nodes.api(1), "guest:guest");
    key =
        QuorateBroker.configurations(directory, 1, Map.of())
            .get(0)
            .get(NodeSettings.DATA_DIR)
            .resolve(NodeAssembly.OPERATOR_KEY)
            .toString();
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  @Test
  void commandsAnswerAsInRabbitMq() throws Exception {
    List<String> steps =
        List.of(
            Files.readString(Path.of("src/test/resources/rabbitmqctl.txt"))
                .strip()
                .split("\n\\$ ", -1));
    assertThat(steps).hasSizeGreaterThan(50);
    for (String step : steps.subList(1, steps.size())) {
      List<String> lines = List.of(step.split("\n", -1));
      assertThat(run("-q " + lines.get(0)))
          .as("%s: %s", lines.get(0), errors)
          .isEqualTo(lines.subList(1, lines.size()));
    }
  }

  @Test
  void aCommaSeparatesTags() throws Exception {
    api.succeed("PUT", "users/comma", "{'password_hash': '', 'tags': ''}");
    run("set_user_tags comma monitoring,management");
    String tags = api.get("users/comma").get("tags").toString();
    api.succeed("DELETE", "users/comma", "");

    assertThat(tags).isEqualTo("[\"management\",\"monitoring\"]");
  }

  @Test
  void listsHaveTheChosenColumns() throws Exception {
    try (Connection connection = nodes.connect(1)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("a\tb", false, true, false, Map.of("x-max-length", 5));
      channel.basicConsume("a\tb", false, "tag", new DefaultConsumer(channel));
      String name = run("list_queues -s name").get(0);
      assertThat(name).matches("a[^\t]+b");
      assertThat(run("list_queues consumers,arguments"))
          .containsExactly(
              "Timeout: 60.0 seconds ...",
              "Listing queues for vhost / ...",
              "consumers\targuments",
              "1\t[{\"x-max-length\",5}]");
      assertThat(run("list_queues -s --online name")).containsExactly(name);
      assertThat(run("list_queues -s --offline name")).isEmpty();
      assertThat(run("list_queues -s --local name pid")).containsExactly(name + "\t" + name);
      assertThat(run("list_connections -s user ssl_cipher")).containsExactly("guest\t");
      assertThat(run("list_bindings -s"))
          .containsExactly("\texchange\t%1$s\tqueue\t%1$s\t[]".formatted(name));
      assertThat(run("list_consumers -s queue_name consumer_tag")).containsExactly(name + "\ttag");
      assertThat(run("list_channels -s").get(0)).endsWith("\tguest\t1\t0");
      assertThat(run("list_connections user --formatter csv"))
          .containsExactly("\"user\"", "\"guest\"");
      assertThat(run("list_exchanges")).contains("amq.topic\ttopic");
      assertThat(run("list_feature_flags")).contains("khepri_db\tenabled");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "list_queues --local",
        "list_queues pid owner_pid exclusive_consumer_pid exclusive_consumer_tag",
        "list_queues disk_reads disk_writes messages_ready_ram messages_unacknowledged_ram",
        "list_connections pid container_id recv_cnt send_cnt send_pend",
        "list_connections peer_cert_issuer peer_cert_subject peer_cert_validity",
        "list_connections ssl_cipher ssl_hash ssl_key_exchange ssl_protocol",
        "list_vhosts cluster_state metadata",
        "list_consumers -p missing",
        "list_users --formatter pretty_table",
        "list_users --formatter JSON",
        "list_users --printer stdio",
        "status --formatter json --unit mb",
        "set_cluster_name ''",
        "enable_feature_flag all"
      })
  void whatRabbitMqAndRelease020AcceptSucceeds(String command) {
    assertThat(run(command)).as("%s", errors).noneMatch(line -> line.startsWith("exit "));
  }

  @TestFactory
  Stream<DynamicTest> eachCommandHonoursOrRefusesTheCommonOptions() {
    List<String> usages = run("help").stream().skip(1).map(String::strip).toList();
    assertThat(usages).hasSizeGreaterThan(50);
    return usages.stream().map(usage -> dynamicTest(usage, () -> assertOptions(usage)));
  }

  private void assertOptions(String usage) {
    String command = usage.replaceAll(" \\[[^]]*]", "").replace("JSON", "{}").replace("COUNT", "1");
    assertThat(run(command + " --unknown")).containsExactly("exit 64");
    assertThat(run(command + " --formatter erlang")).containsExactly("exit 64");
    List<String> elsewhere = run(command + " --vhost missing");
    if (usage.contains("[--vhost]")) {
      assertThat(errors.toString()).contains("does not exist");
    } else {
      assertThat(elsewhere).containsExactly("exit 64");
    }
    if (usage.startsWith("list_")) {
      List<String> csv = run(command + " --formatter csv");
      assertThat(csv).allMatch(line -> line.startsWith("\"") || line.startsWith("exit "));
    } else {
      assertThat(run(command + " --formatter csv")).containsExactly("exit 64");
    }
    String json = String.join("\n", run(command + " --formatter json"));
    if (!json.isEmpty() && !json.startsWith("exit ")) {
      Gson strict = new GsonBuilder().setStrictness(Strictness.STRICT).create();
      assertThat(strict.fromJson(json, JsonElement.class).isJsonPrimitive()).isFalse();
    }
    // The other tests expect a node without what these commands have made.
    for (String undo :
        List.of(
            "delete_user NAME",
            "delete_vhost NAME",
            "trace_off",
            "clear_global_parameter NAME",
            "clear_policy NAME",
            "clear_operator_policy NAME",
            "clear_global_parameter cluster_name")) {
      run(undo);
    }
  }

  @Test
  void aPrettyTableHasAlignedColumns() {
    assertThat(run("-q list_exchanges type name --formatter pretty_table"))
        .anyMatch(line -> line.matches("│ type {4,}│ name {7,}│"));
  }

  @Test
  void anUnknownFeatureFlagIsRefused() {
    assertThat(run("enable_feature_flag some_flag")).containsExactly("exit 70");
  }

  @Test
  void theWaitForNodesCountsThem() {
    assertThat(run("-q await_online_nodes 1")).isEmpty();
    assertThat(run("-q await_online_nodes 2 -t 1")).containsExactly("exit 75");
    assertThat(run("-q await_online_nodes all")).containsExactly("exit 64");
  }

  @Test
  void aPasswordCanComeFromTheInput() {
    assertThat(run("-q add_user typed")).isEmpty();
    assertThat(run("-q authenticate_user typed from-the-input")).containsExactly("Success");
    assertThat(run("-q delete_user typed")).isEmpty();
  }

  @Test
  void globalParametersAreKeptAndExported() throws Exception {
    run("set_global_parameter rack [4]");
    run("set_cluster_name shop");
    assertThat(errors.toString()).contains("cluster.name");
    assertThat(api.get("overview").get("cluster_name").getAsString()).isEqualTo("shop");
    String file =
        "{'global_parameters': %s}".formatted(api.get("definitions").get("global_parameters"));
    assertThat(run("-q clear_global_parameter rack")).isEmpty();
    api.succeed("POST", "definitions", file);
    assertThat(run("-s list_global_parameters"))
        .containsExactly("cluster_name\t\"shop\"", "rack\t[4]");
  }

  @Test
  void aScriptForRabbitMqKeepsTheQuotaOfBytes() throws Exception {
    api.succeed("PUT", "vhost-limits/%2F/max-bytes", "{'value': 1000000000}");
    assertThat(run("-q clear_vhost_limits")).isEmpty();
    assertThat(run("-q list_vhost_limits")).containsExactly("{\"max-bytes\":1000000000}");
  }

  @Test
  void whatCannotBeDoneFailsWithAdvice() {
    Map.of(
            "join_cluster rabbit@a",
            "--cluster-join",
            "forget_cluster_node a",
            "quorate node remove",
            "report",
            "quorate report",
            "clear_topic_permissions guest ''",
            "expected a name",
            "clear_policy ..",
            "expected a name")
        .forEach(
            (command, advice) -> {
              assertThat(run(command)).containsExactly("exit 64");
              assertThat(errors.toString()).contains(advice);
            });
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"-x", "--help", "@a", "a b", "a/b", "a+b", "a%2Fb", "100%", "a?b#c;d", "007"})
  void aNameStaysAsItWasTyped(String name) {
    try {
      for (String command :
          List.of(
              "add_vhost -- '%1$s'",
              "add_user -- '%1$s' secret",
              "set_permissions -p '%1$s' -- '%1$s' a b c",
              "set_policy -p '%1$s' -- '%1$s' . '{\"max-length\":1}'")) {
        assertThat(run("-q " + command.formatted(name))).as("%s: %s", command, errors).isEmpty();
      }
      assertThat(run("-s list_user_permissions -- '%s'".formatted(name)))
          .containsExactly(name + "\ta\tb\tc");
      assertThat(run("-s list_policies -p '%s'".formatted(name)))
          .singleElement()
          .asString()
          .startsWith(name + "\t" + name + "\t");
    } finally {
      run("delete_user -- '%s'".formatted(name));
      run("delete_vhost -- '%s'".formatted(name));
    }
    assertThat(run("-s list_vhosts")).doesNotContain(name);
  }

  @Test
  void noNameBecomesAFormulaOrControlsTheTerminal() throws Exception {
    try (Connection connection = nodes.connect(1)) {
      Channel channel = connection.createChannel();
      for (String name :
          List.of("=1+1", "+A1", "-A1", "@SUM(A1)", " =1", "-1", "a=\"b", "x\u202e\u009b")) {
        channel.queueDeclare(name, false, true, false, Map.of());
      }
      assertThat(run("list_queues name --formatter csv"))
          .contains(
              "\"'=1+1\"",
              "\"'+A1\"",
              "\"'-A1\"",
              "\"'@SUM(A1)\"",
              "\"' =1\"",
              "\"-1\"",
              "\"a=\"\"b\"");
      assertThat(String.join("", run("list_queues name --formatter json")))
          .contains("{\"name\":\"x\\u202e\\u009b\"}", "{\"name\":\"=1+1\"}");
    }
  }

  @Test
  void aSpaceAtTheEndOfAPipedPasswordIsNamed() {
    List<String> words = List.of(nodes.api(1).replace("/api/", ""), key, "add_user", "piped");
    PrintWriter out = new PrintWriter(errors);
    assertThat(RabbitMqCtl.run(words, () -> "apple ", out, out)).isZero();
    assertThat(errors.toString())
        .contains("Warning: the password in the standard input begins or ends with a space");
    assertThat(run("-q authenticate_user piped 'apple '")).containsExactly("Success");
    run("delete_user piped");
  }

  /** The lines of the output, or the exit code of a failure. */
  private List<String> run(String command) {
    List<String> words = new ArrayList<>(List.of(nodes.api(1).replace("/api/", ""), key));
    WORD.matcher(command).results().forEach(word -> words.add(word.group().replace("'", "")));
    StringWriter out = new StringWriter();
    errors.getBuffer().setLength(0);
    int code =
        RabbitMqCtl.run(
            words, () -> "from-the-input", new PrintWriter(out), new PrintWriter(errors));
    return code == 0 ? out.toString().lines().toList() : List.of("exit " + code);
  }
}
