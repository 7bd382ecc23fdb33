package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.rabbitmq.client.Channel;
import io.quorate.admin.cli.Quorate;
import io.quorate.admin.cli.text.Terminal;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code quorate definitions diff} and {@code apply}, and their routes. */
@Tag("admin")
@Timeout(180)
class ApplyDefinitionsTest extends ThreeNodeFixture {

  private static final Pattern WORD = Pattern.compile("(?:'[^']*'|[^ '])+");

  @TempDir Path files;

  private record Result(int code, String output) {}

  /** Its questions go to the output. */
  private record User(String answer, StringWriter output) implements Terminal {
    @Override
    public boolean isPresent() {
      return true;
    }

    @Override
    public Size size() {
      return Size.UNKNOWN;
    }

    @Override
    public String ask(String question, boolean isSecret) {
      output.append(question);
      return answer;
    }
  }

  /** Each $ stands for the field with the virtual host "/". */
  private static String json(String... sections) {
    return ("{" + String.join(", ", sections) + "}")
        .replace("$", "'vhost': '/'")
        .replace('\'', '"');
  }

  private String file(String... sections) throws Exception {
    return Files.writeString(Files.createTempFile(files, "", ".json"), json(sections)).toString();
  }

  private Result run(String line) {
    return run(line, Terminal.NONE, new StringWriter(), Map.of());
  }

  private Result onTerminal(String line, String answer, Map<String, String> variables) {
    StringWriter output = new StringWriter();
    return run(line, new User(answer, output), output, variables);
  }

  private Result run(
      String line, Terminal terminal, StringWriter output, Map<String, String> variables) {
    Map<String, String> environment = new HashMap<>(variables);
    environment.put(Quorate.ENVIRONMENT_VARIABLE, "127.0.0.1:" + nodes.node(3).adminPort());
    String[] words =
        WORD.matcher("--timeout 60s " + line)
            .results()
            .map(MatchResult::group)
            .map(word -> word.replace("'", ""))
            .toArray(String[]::new);
    PrintWriter writer = new PrintWriter(output);
    int code = Quorate.run(words, writer, writer, environment, terminal);
    return new Result(code, output.toString());
  }

  private String succeed(String line) {
    Result result = run(line);
    assertThat(result.code()).as(result.output()).isZero();
    return result.output();
  }

  private void undo(String output) {
    List<String> commands = output.lines().filter(line -> line.startsWith("  quorate ")).toList();
    assertThat(commands).isNotEmpty();
    commands.forEach(line -> succeed(line.substring("  quorate ".length())));
  }

  @Test
  void aLowerLimitIsShownWithItsValuesAndMessagesAndCanBeUndone() throws Exception {
    declare("capped", Map.of("x-max-length", 100), numbers(10));
    String file = file("'queues': [{$, 'name': 'capped', 'arguments': {'x-max-length': 3}}]");

    assertThat(succeed("definitions diff " + file))
        .isEqualTo(
            """
            ~ queue 'capped' in vhost '/'
                arguments.x-max-length: 100 -> 3

            0 to add, 1 to change, 0 to remove. Nothing has changed.
            this would remove 7 waiting messages from 1 queue:
              queue capped: 7 messages beyond the length limit; they go to the trash
            """);
    assertThat(run("definitions diff --check " + file).code()).isEqualTo(1);
    assertThat(run("definitions import " + file).output()).contains("the existing one stays");
    assertThat(onTerminal("definitions apply " + file, "n", Map.of()).code()).isEqualTo(1);
    assertThat(channel.messageCount("capped")).isEqualTo(10);

    String output = succeed("definitions apply " + file);
    awaitReady("capped", 3);
    succeed("definitions diff --check " + file);
    undo(output);
    assertThat(drain("capped")).containsExactlyInAnyOrderElementsOf(numbers(10));
  }

  @Test
  void thePrintedCommandsUndoAllRemovals() throws Exception {
    String kept = "{$, 'name': 'p.kept'}";
    succeed(
        "definitions apply "
            + file(
                "'queues': [%s, {$, 'name': 'p.full'}, {$, 'name': 'p.empty'}, {$, 'name': 'p.log', 'type': 'stream'}]"
                    .formatted(kept),
                "'exchanges': [{$, 'name': 'p.in', 'type': 'fanout', 'auto_delete': true}, {$, 'name': 'p.next', 'type': 'topic'}]",
                "'policies': [{$, 'name': 'p.cap', 'pattern': '^p', 'priority': 2, 'definition': {'max-length-bytes': 900000}}]",
                """
                'bindings': [{$, 'source': 'p.in', 'destination': 'p.full'},
                  {$, 'source': 'p.in', 'destination': 'p.log'},
                  {$, 'source': 'p.in', 'destination': 'p.next', 'destination_type': 'exchange'},
                  {$, 'source': 'p.next', 'destination': 'p.kept'},
                  {$, 'source': 'amq.direct', 'destination': 'p.empty'},
                  {$, 'source': 'amq.headers', 'destination': 'p.kept', 'routing_key': '-a b',
                   'arguments': {'n': 7, 'text': '7', 'flag': true}}]"""));
    publish("p.in", "k", "a", "b");
    String before = succeed("definitions export");
    String apply = "definitions apply " + file("'queues': [" + kept + "]") + " --prune ^p\\.";

    Result refused = run(apply);
    assertThat(refused.code()).isEqualTo(1);
    assertThat(refused.output())
        .contains(
            "it has 2 messages and 0 consumers, and goes to the trash",
            "queue 'p.full' in vhost '/': it has messages, so its removal needs --force",
            "queue 'p.log' in vhost '/': it has messages");
    assertThat(onTerminal(apply + " --force", "n", Map.of()).output())
        .contains("This will remove 12 definitions with 4 messages. Continue?");
    assertThat(succeed("definitions export")).isEqualTo(before);

    String output = succeed(apply + " --force");
    assertThat(output).contains("Applied: 0 added, 0 changed, 12 removed.").doesNotContain("#");
    assertThat(succeed("definitions export")).containsOnlyOnce("\"p.");
    undo(output);
    assertThat(succeed("definitions export")).isEqualTo(before);
    assertThat(drain("p.full")).containsExactly("a", "b");
    assertThat(readStream("p.log")).containsExactly("a", "b");
  }

  @Test
  void aRollbackNamesTheMessagesInTheTrash() throws Exception {
    declare("r.old", null, numbers(2));
    succeed(
        "definitions apply " + file("'queues': [{$, 'name': 'r.new'}]") + " --prune ^r\\. --force");

    String output = succeed("definitions apply " + file("'queues': [{$, 'name': 'r.old'}]"));

    assertThat(output).contains("queue 'r.old' in vhost '/' starts empty");
    succeed(output.replaceFirst("(?s).*quorate (trash restore --id \\S+).*", "$1"));
    assertThat(drain("r.old")).containsExactlyElementsOf(numbers(2));
  }

  @Test
  void onlyAnUnusedQueueIsPrunedWithoutForce() throws Exception {
    declare("u.queue", Map.of("x-queue-type", "quorum"), List.of());
    declare("u.stream", STREAM, List.of());
    String file = json("'queues': [{$, 'name': 'u.new'}]");
    String query = "?vhost=%2F&prune=true&pattern=%5Eu%5C.";
    try (Channel worker = connection.createChannel()) {
      worker.basicConsume("u.queue", (tag, delivery) -> {}, tag -> {});

      HttpResponse<String> refused = api.send("POST", "quorate/v1/definitions/apply" + query, file);
      assertThat(refused.statusCode()).isEqualTo(400);
      assertThat(refused.body()).contains("it has consumers");
      assertThat(api.status("GET", "queues/%2F/u.new")).isEqualTo(404);
    }
    awaitAsserted(
        () -> assertThat(post("diff" + query, file).getAsJsonArray("refused").asList()).hasSize(0));

    assertThat(post("apply" + query, file).get("removed").getAsInt()).isEqualTo(2);
    assertThat(post("diff" + query, file).getAsJsonArray("differences").asList()).isEmpty();
    assertThat(api.send("POST", "quorate/v1/definitions/apply?pattern=u", file).statusCode())
        .isEqualTo(400);
  }

  @Test
  void whatAShovelUsesIsNotPruned() throws Exception {
    String exchange = "'exchanges': [{$, 'name': 'sh.in', 'type': 'fanout'}]";
    String queue = "'queues': [{$, 'name': 'sh.out'}]";
    String shovel =
        "'parameters': [{$, 'component': 'shovel', 'name': 'sh.s', 'value': {'src-uri': 'amqp://', 'src-exchange': 'sh.in', 'dest-uri': 'amqp://', 'dest-queue': 'sh.out'}}]";
    succeed("definitions apply " + file(exchange, queue, shovel));
    awaitAsserted(() -> assertThat(succeed("definitions export")).contains("shovel: sh.s"));
    String check = "definitions diff --check %s --prune sh\\.";

    succeed(check.formatted(file(exchange, queue)));
    assertThat(run(check.formatted(file(exchange))).output())
        .contains("queue 'sh.out' in vhost '/': the file lacks it, but the shovel 'sh.s'");
    assertThat(run(check.formatted(file(queue))).output())
        .contains("exchange 'sh.in' in vhost '/': the file lacks it, but the shovel 'sh.s'");
    api.succeed("DELETE", "parameters/shovel/%2F/sh.s", "");
    awaitAsserted(() -> assertThat(succeed("definitions export")).doesNotContain("shovel: sh.s"));
  }

  private JsonObject post(String path, String file) throws Exception {
    return JsonParser.parseString(api.succeed("POST", "quorate/v1/definitions/" + path, file))
        .getAsJsonObject();
  }

  @Test
  void aPolicyOfTheSameFileThatTurnsTheTrashOffIsForeseen() throws Exception {
    declare("off.old", null, numbers(1));
    String file =
        file("'policies': [{$, 'name': 'off', 'pattern': '^off', 'definition': {'trash': false}}]");

    assertThat(succeed("definitions diff " + file + " --prune ^off --force"))
        .contains("it has 1 message and 0 consumers, and is gone for ever");
  }

  @Test
  void aPolicyOfTheSameFileThatTurnsTheTrashOnIsForeseen() throws Exception {
    String policy =
        "'policies': [{$, 'name': 'on', 'pattern': '^on', 'definition': {'trash': %s}}]";
    succeed(
        "definitions apply "
            + file(policy.formatted(false), "'exchanges': [{$, 'name': 'on.e', 'type': 'topic'}]"));
    declare("on.old", null, numbers(1));
    String rest = file(policy.formatted(true)) + " --prune ^on --force";

    assertThat(succeed("definitions diff " + rest))
        .contains("it goes to the trash", "0 consumers, and goes to the trash");
    assertThat(succeed("definitions apply " + rest))
        .contains("it is in the trash", "it had 1 message and 0 consumers, and is in the trash");
  }

  @Test
  void aRemovedQueueDoesNotCountAgainUnderANewLimit() throws Exception {
    declare("twice.old", null, numbers(5));
    String file =
        file(
            "'policies': [{$, 'name': 't', 'pattern': '^twice', 'definition': {'max-length': 1}}]");

    assertThat(succeed("definitions diff " + file)).contains("would remove 4 waiting messages");
    assertThat(succeed("definitions diff " + file + " --prune ^twice --force"))
        .contains("it has 5 messages")
        .doesNotContain("would remove");
  }

  @Test
  void onlyATerminalGetsColoursAndNoTextOfAFileControlsIt() throws Exception {
    String diff =
        "definitions diff "
            + file(
                "'queues': [{$, 'name': 'a\\u001b[2Jb', 'arguments': {'c\\n- d': 'e\\u009b\\r'}}]");

    assertThat(onTerminal(diff, "", Map.of()).output())
        .startsWith("\033[32m+ queue 'a\\u001b[2Jb' in vhost '/'\033[0m\n")
        .contains("    arguments.c\\u000a- d: \"e\\u009b\\r\"\n");
    assertThat(List.of(run(diff), onTerminal(diff, "", Map.of("NO_COLOR", "1"))))
        .allSatisfy(result -> assertThat(result.output()).startsWith("+ ").doesNotContain("\033"));
    assertThat(JsonParser.parseString(onTerminal(diff + " --output json", "", Map.of()).output()))
        .asString()
        .contains("\"added\":1", "\"old_value\":null,\"new_value\":true");
  }

  @Test
  void allNodesExportTheSameTextAndItsDiffIsEmpty() throws Exception {
    declare("z", Map.of("x-max-length", 5, "x-expires", 9_000_000), List.of());
    declare("y", STREAM, List.of());
    channel.queueBind("z", "amq.headers", "", Map.of("b", new byte[] {65}, "a", 0.1f));
    channel.queueBind(channel.queueDeclare().getQueue(), "amq.topic", "#");
    String export = api.succeed("GET", "definitions", "");

    for (int node : List.of(1, 3)) {
      assertThat(new ApiCalls(nodes.api(node), "guest:guest").succeed("GET", "definitions", ""))
          .isEqualTo(export);
    }
    Path file = Files.writeString(files.resolve("export.json"), export);
    assertThat(succeed("definitions diff " + file + " --prune --check"))
        .isEqualTo("The cluster has all that the file says.\n");
  }
}
