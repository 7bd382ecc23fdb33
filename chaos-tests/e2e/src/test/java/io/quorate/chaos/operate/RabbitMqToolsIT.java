package io.quorate.chaos.operate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.Strictness;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension.OnSharedCluster;
import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.cluster.Machine;
import io.quorate.chaos.cluster.Requirements;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tools that were made for RabbitMQ's HTTP API, unmodified. */
@Tag("operator-tools")
@OnSharedCluster
class RabbitMqToolsIT {

  private static final String PYTHON = "/usr/bin/python3";
  private static final String MODULES = "ansible_collections.community.rabbitmq.plugins.modules.";

  @TempDir Path directory;

  // ---- rabbitmqadmin

  @Test
  void rabbitmqadminAdministersTheCluster(Cluster cluster) {
    Requirements.check(RabbitMq.obstacle());
    URI api = URI.create(cluster.apiUri(1));
    String file = directory.resolve("definitions.json").toString();

    admin(api, "declare vhost name=tools");
    admin(api, "declare queue name=orders durable=true queue_type=quorum");
    admin(api, "declare exchange name=events type=topic");
    admin(api, "declare binding source=events destination=orders routing_key=a.*");
    admin(
        api, "declare policy name=short pattern=^o definition={\"max-length\":9} apply-to=queues");
    admin(api, "declare user name=tools password=secret tags=management");
    admin(api, "declare permission vhost=tools user=tools configure=.* write=.* read=.*");
    admin(api, "declare vhost_limit vhost=tools name=max-queues value=50");

    assertThat(admin(api, "publish exchange=events routing_key=a.b payload=hello"))
        .contains("Message published")
        .doesNotContain("NOT");
    assertThat(admin(api, "get queue=orders ackmode=ack_requeue_false")).contains("hello", "a.b");
    assertThat(admin(api, "-f tsv list queues name type policy")).contains("orders\tquorum\tshort");
    assertThat(admin(api, "-f tsv list vhost_limits")).contains("50");
    assertThat(admin(api, "show overview")).contains("rabbitmq_version");
    assertThat(admin(api, "list nodes name mem_used")).contains("quorate-3@");
    admin(api, "purge queue name=orders");

    admin(api, "export " + file);
    admin(api, "delete queue name=orders");
    admin(api, "import " + file);
    assertThat(admin(api, "-f tsv list bindings source routing_key")).contains("events\ta.*");

    admin(api, "delete user name=tools");
    admin(api, "delete vhost name=tools");
  }

  private static String admin(URI api, String arguments) {
    return RabbitMq.admin(api, ("-V tools " + arguments).split(" "));
  }

  // ---- Nagios

  @Test
  void checksOfNagiosSucceed(Cluster cluster) {
    Requirements.check(
        Machine.obstacle("check_rabbitmq_overview").isEmpty(),
        "needs check_rabbitmq_overview: apt-get install nagios-plugins-rabbitmq");
    URI api = URI.create(cluster.apiUri(2));
    for (String check :
        List.of(
            "aliveness",
            "connections",
            "objects",
            "overview",
            "partition",
            "server",
            "watermark")) {
      Command.Result result =
          Command.of(
                  "check_rabbitmq_" + check,
                  "-H",
                  api.getHost(),
                  "--port",
                  Integer.toString(api.getPort()))
              .runSuccessfully();
      assertThat(result.out()).contains("OK");
    }
  }

  // ---- rabbitmqctl

  /** RabbitMqCtlTest has the output of the other commands. */
  @Test
  void theScriptsOfTheArchiveFindTheirNode(Cluster cluster) {
    String script =
        """
  rabbitmqctl -q -n rabbit status | grep 'RabbitMQ version: 4'
  rabbitmq-upgrade drain -n rabbit@another-host || echo "refused with $?"
  rabbitmq-diagnostics --formatter json status
  rabbitmqctl await_online_nodes 4 -t 1 || echo "too few nodes: $?"
  rabbitmqctl export_definitions - --format json | grep -q '"vhosts"'
  bash -c 'rabbitmqctl export_definitions >(cat)' | grep -q '"vhosts"'
  echo '{"vhosts": []}' | rabbitmqctl import_definitions
  rabbitmqctl delete_queue -- -high | grep -qx 'queue -high does not exist'
  rabbitmq-plugins enable rabbitmq_management
  rabbitmq-plugins enable rabbitmq_mqtt || echo 'no list'
  export QUORATE_RABBITMQ_DIR=$PWD
  rabbitmq-plugins enable --online rabbitmq_mqtt rabbitmq_stomp
  rabbitmq-plugins enable --offline --all || echo "not all: $?"
  rabbitmq-plugins disable rabbitmq_stomp rabbitmq_management || echo "stays on: $?"
  rabbitmq-diagnostics ping -n rabbit@another-host || echo "another node: $?"
  rabbitmqctl set_disk_free_limit 1GB || echo "no effect: $?"
  rabbitmqctl list_users >/dev/full || echo "full disk: $?"
  rabbitmqctl cluster_status >/dev/full || echo "no output: $?"
  rabbitmq-diagnostics check_alarms
  rabbitmq-upgrade drain
  leads=$(rabbitmqctl cluster_status | grep 'up, draining' | awk '{ print $NF }')
  echo "leads: $leads."
  rabbitmq-upgrade revive
  rabbitmq-plugins disable rabbitmq_mqtt
  echo "plugins: $(rabbitmq-plugins -q list -E -m)."
  QUORATE_DATA_DIR=$PWD rabbitmqctl ping || echo "no node: $?"
  """;
    assertThat(runScript(cluster, script))
        .contains(
            "refused with 64",
            "\"node\":\"quorate-2@",
            "\"is_under_maintenance\":false",
            "too few nodes: 75",
            "Imported.",
            "no list",
            "plugins: rabbitmq_stomp.",
            "not all: 64",
            "stays on: 69",
            "another node: 64",
            "no effect: 64",
            "full disk: 74",
            "no output: 1",
            "No node reports an alarm",
            "leads: -.",
            "no node: 69");
  }

  /** The commands come from the table in the script. */
  @Test
  void eachCommandOfTheScriptHonoursOrRefusesItsOptions(Cluster cluster) throws IOException {
    String source = Files.readString(cluster.distribution().resolve("bin/rabbitmqctl"));
    List<MatchResult> usages =
        Pattern.compile("\\[(\\w+)]='([^']*)'").matcher(source).results().toList();
    assertThat(usages).hasSizeGreaterThan(20);
    for (MatchResult usage : usages) {
      String words =
          usage
              .group(2)
              .replaceAll("\\[[^]]*]", "")
              .replace("PORT", "amqp")
              .replace("PROTOCOL", "amqp")
              .replace("COUNT", "1")
              .replace("PLUGIN...", "rabbitmq_shovel");
      String command = "rabbitmqctl " + usage.group(1) + " " + words;
      for (String refused :
          List.of("--unknown", "--formatter csv", "--pid 1 --unit mb", "one two --timeout soon")) {
        assertThat(runScript(cluster, command + " " + refused + " || echo $?"))
            .as("%s %s", command, refused)
            .isIn("64\n", "2\n");
      }
      if (!usage.group(1).matches("stop|shutdown")) {
        String json =
            runScript(
                cluster, "echo '{\"vhosts\": []}' | " + command + " --formatter json || true");
        Gson strict = new GsonBuilder().setStrictness(Strictness.STRICT).create();
        assertThatCode(() -> strict.fromJson(json, JsonObject.class))
            .as("%s: %s", command, json)
            .doesNotThrowAnyException();
      }
    }
    assertThat(runScript(cluster, "rabbitmq-diagnostics listeners --formatter json"))
        .contains("{\"protocol\":\"amqp\",");
  }

  private String runScript(Cluster cluster, String script) {
    String path = cluster.distribution().resolve("bin") + ":" + System.getenv("PATH");
    return Command.of(
            "env",
            "PATH=" + path,
            "QUORATE_DATA_DIR=" + cluster.data(2).toAbsolutePath(),
            "sh",
            "-ec",
            script)
        .withDirectory(directory)
        .runSuccessfully()
        .out();
  }

  // ---- Ansible

  /**
   * The other modules of the collection call {@code rabbitmqctl}: see {@code chaos-tests/ansible}.
   */
  @Test
  void modulesOfAnsibleFindWhatTheyHaveMade(Cluster cluster) {
    boolean isInstalled =
        Command.of(PYTHON, "-c", "import requests, ansible, ansible_collections.community.rabbitmq")
                .run()
                .exitCode()
            == 0;
    Requirements.check(isInstalled, "needs Ansible's modules: apt-get install ansible");
    Map<String, Map<String, Object>> things = new LinkedHashMap<>();
    things.put("rabbitmq_exchange", Map.of("name", "ansible", "type", "topic"));
    things.put("rabbitmq_queue", Map.of("name", "ansible/q", "max_length", 5));
    things.put(
        "rabbitmq_binding",
        Map.of(
            "name", "ansible",
            "destination", "ansible/q",
            "destination_type", "queue",
            "routing_key", "a.#.b c"));
    List<String> made = new ArrayList<>(things.keySet());
    for (String module : made) {
      assertThat(changes(cluster, module, things.get(module), "present")).as(module).isTrue();
      assertThat(changes(cluster, module, things.get(module), "present")).as(module).isFalse();
    }
    Collections.reverse(made);
    for (String module : made) {
      assertThat(changes(cluster, module, things.get(module), "absent")).as(module).isTrue();
      assertThat(changes(cluster, module, things.get(module), "absent")).as(module).isFalse();
    }
  }

  private static boolean changes(
      Cluster cluster, String module, Map<String, Object> thing, String state) {
    URI api = URI.create(cluster.apiUri(3));
    Map<String, Object> arguments = new HashMap<>(thing);
    arguments.put("login_host", api.getHost());
    arguments.put("login_port", Integer.toString(api.getPort()));
    arguments.put("state", state);
    JsonObject result =
        JsonParser.parseString(
                Command.of(
                        PYTHON,
                        "-B",
                        "-m",
                        MODULES + module,
                        new Gson().toJson(Map.of("ANSIBLE_MODULE_ARGS", arguments)))
                    .runSuccessfully()
                    .out())
            .getAsJsonObject();
    return result.get("changed").getAsBoolean();
  }
}
