package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonObject;
import com.google.gson.Strictness;
import io.quorate.admin.cli.Quorate;
import io.quorate.admin.cli.text.Terminal;
import io.quorate.node.config.NodeSettings;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Runs each command of {@code quorate} against a node: alone, with each of its options, with odd
 * names, and as in each example of its help. The runs come from the definitions of the commands, so
 * a new option needs at most a value in {@link #sample}.
 */
@Tag("commands")
class EveryCommandTest {

  private static final int OK = 0;
  private static final int FAILED = 1;
  private static final int USAGE = 2;
  private static final int UNREACHABLE = 3;

  private static final Pattern DEFECT =
      Pattern.compile("Exception|\\bjava\\.|\\n\\s+at |unexpected error|(?i:internal error)");

  private static final Pattern WORD = Pattern.compile("(?:'[^']*'|[^ '])+");

  /**
   * A healthy cluster of one node, without a migration or dead letters, has to refuse these
   * commands.
   */
  private static final Set<String> REFUSED =
      Set.of(
          "cluster found",
          "cluster restart",
          "doctor",
          "queue quarantine",
          "message retry",
          "node drain",
          "node remove",
          "node replace",
          "migrate start",
          "migrate status",
          "migrate finish",
          "migrate abort");

  /** These commands print a file in a format of its own. */
  private static final Set<String> WITHOUT_JSON = Set.of("cluster key", "completion");

  /** Each character has a meaning for a parser of options, a URL, a format or a shell. */
  private static final String ODD = "-h @a/b+c%2F%s=\"ä ";

  @TempDir static Path directory;

  private static TestNodes nodes;

  /**
   * @param output the standard output and the standard error
   */
  private record Result(int code, String output, String standardOutput) {}

  /** The start of all names, and the virtual host in which they are. */
  private record Scene(String prefix, String vhost) {
    static final Scene PLAIN = new Scene("", "/");
    static final Scene ODD_NAMES = new Scene(ODD, ODD + "host");
  }

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.start(directory, 1, Map.of());
    prepare(Scene.PLAIN, "");
    prepare(Scene.ODD_NAMES, "");
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  @TestFactory
  Stream<DynamicTest> eachCommandRunsWithEachOption() {
    return commands().map(command -> dynamicTest(name(command), () -> runWithEachOption(command)));
  }

  private static void runWithEachOption(CommandSpec command) throws Exception {
    Result alone = runAccepted(command, Scene.PLAIN, List.of());
    assertThat(alone.code())
        .as("%s: %s", name(command), alone.output())
        .isEqualTo(expectedCode(command));
    assertJsonOrRefusal(command);
    for (OptionSpec option : command.options()) {
      if (!option.inherited() || option.longestName().equals("--help")) {
        runAccepted(command, Scene.PLAIN, List.of(option));
      }
    }
    OptionSpec watch = command.findOption("--watch");
    if (command.name().matches("list|show|status|peek|offsets|tenants|top|map")) {
      assertThat(runAccepted(command, Scene.PLAIN, List.of(watch)).code()).isEqualTo(OK);
    }
  }

  private static void assertJsonOrRefusal(CommandSpec command) throws Exception {
    List<OptionSpec> json = List.of(command.findOption("--output"));
    if (WITHOUT_JSON.contains(name(command))) {
      Result result = run(wordsOf(command, Scene.PLAIN, completions(command, json).get(0)));
      assertThat(result.code()).isEqualTo(USAGE);
      assertThat(result.output()).contains("--output json cannot be used");
      return;
    }
    Result result = runAccepted(command, Scene.PLAIN, json);
    if (result.code() == OK || !result.standardOutput().isEmpty()) {
      Gson strict = new GsonBuilder().setStrictness(Strictness.STRICT).create();
      assertThat(strict.fromJson(result.standardOutput(), JsonObject.class)).isNotNull();
    }
  }

  @TestFactory
  Stream<DynamicTest> eachPathRefusesAUrl() {
    return commands()
        .flatMap(
            command ->
                command.args().stream()
                    .filter(one -> one.paramLabel().matches("FILE|DIR|BACKUPS"))
                    .filter(one -> !one.inherited() || name(command).equals("queue list"))
                    .map(
                        path ->
                            dynamicTest(
                                name(command) + " " + path,
                                () -> assertUrlIsRefused(command, path))));
  }

  private static void assertUrlIsRefused(CommandSpec command, ArgSpec path) {
    String url = "s3://ann:hunter2@127.0.0.1:9/monday";
    List<String> words = new ArrayList<>(List.of(name(command).split(" ")));
    words.add(path instanceof OptionSpec option ? option.longestName() + "=" + url : url);
    if (path instanceof OptionSpec option && option.longestName().equals("--certificate")) {
      words.add("--ca=system");
    }

    Result result = run(words);

    assertThat(result.code()).as(result.output()).isEqualTo(USAGE);
    assertThat(result.output()).contains("a URL (s3://)").doesNotContain("hunter2");
    assertThat(Path.of("s3:")).doesNotExist();
  }

  /** These options choose the node and the login, which all commands do by the same code. */
  @TestFactory
  Stream<DynamicTest> eachCommonOptionRuns() {
    CommandSpec list =
        commands().filter(one -> name(one).equals("queue list")).findAny().orElseThrow();
    // The node has no TLS, and a certificate needs --ca.
    Map<String, Integer> failures = Map.of("--ca", UNREACHABLE, "--certificate", USAGE);
    return list.options().stream()
        .filter(OptionSpec::inherited)
        .map(
            option ->
                dynamicTest(
                    option.longestName(),
                    () -> {
                      Result result = run(wordsOf(list, Scene.PLAIN, List.of(option)));
                      assertThat(result.code())
                          .as(result.output())
                          .isEqualTo(failures.getOrDefault(option.longestName(), OK));
                    }));
  }

  @TestFactory
  Stream<DynamicTest> eachCommandTakesOddNames() {
    return commands()
        .filter(
            command ->
                command.findOption("--vhost") != null || name(command).matches("(user|vhost) .*"))
        .map(
            command ->
                dynamicTest(
                    name(command),
                    () -> {
                      OptionSpec vhost = command.findOption("--vhost");
                      Result result =
                          runAccepted(
                              command, Scene.ODD_NAMES, vhost == null ? List.of() : List.of(vhost));
                      assertThat(result.code())
                          .as("%s: %s", name(command), result.output())
                          .isEqualTo(expectedCode(command));
                    }));
  }

  @TestFactory
  Stream<DynamicTest> eachExampleOfTheHelpRuns() {
    List<String> examples =
        all(Quorate.definitions())
            .map(CommandSpec::usageMessage)
            .flatMap(help -> Stream.concat(Stream.of(help.footer()), Stream.of(help.description())))
            .filter(line -> line.matches("( +|Example: )quorate .*"))
            .map(line -> line.substring(line.indexOf("quorate ")))
            .distinct()
            .toList();
    assertThat(examples).hasSizeGreaterThan(50);
    return examples.stream()
        .map(
            example ->
                dynamicTest(
                    example,
                    () -> {
                      Result result = run(wordsOf(example));
                      if (result.code() != OK) {
                        // The node may lack what an example names, but it has to understand it.
                        assertThat(result.output())
                            .doesNotContain("invalid", "unknown key", "unknown property");
                      }
                      assertThat(result.code())
                          .as("%s: %s", example, result.output())
                          .isIn(OK, FAILED);
                    }));
  }

  private static Stream<CommandSpec> all(CommandSpec command) {
    return Stream.concat(
        Stream.of(command),
        command.subcommands().values().stream()
            .distinct()
            .map(CommandLine::getCommandSpec)
            .flatMap(EveryCommandTest::all));
  }

  private static Stream<CommandSpec> commands() {
    List<CommandSpec> commands =
        all(Quorate.definitions()).filter(one -> one.subcommands().isEmpty()).toList();
    assertThat(commands).map(EveryCommandTest::name).containsAll(REFUSED).contains("queue list");
    return commands.stream();
  }

  private static String name(CommandSpec command) {
    return command.qualifiedName().substring("quorate ".length());
  }

  private static int expectedCode(CommandSpec command) {
    return REFUSED.contains(name(command)) ? FAILED : OK;
  }

  /**
   * Runs a command with some options and with as little else as it accepts: many commands demand
   * one of several options, or an optional parameter.
   */
  private static Result runAccepted(CommandSpec command, Scene scene, List<OptionSpec> options)
      throws Exception {
    if (name(command).matches("message (cancel|retry)")) {
      prepare(scene, "message");
    } else if (name(command).matches("(trash|backup) .*")) {
      prepare(scene, "message");
      assertThat(
              run(List.of(
                      "queue",
                      "purge",
                      "--vhost=" + scene.vhost(),
                      "--",
                      scene.prefix() + "orders"))
                  .code())
          .isZero();
    }
    List<String> refusals = new ArrayList<>();
    for (List<ArgSpec> arguments : completions(command, options)) {
      List<String> words = wordsOf(command, scene, arguments);
      Result result = run(words);
      if (result.code() != USAGE) {
        assertThat(result.code()).as("%s: %s", words, result.output()).isIn(OK, FAILED);
        if (command.name().matches("delete|remove|revoke|pause")) {
          prepare(scene, name(command).split(" ")[0]);
        }
        return result;
      }
      refusals.add(words + ": " + result.output());
    }
    throw new AssertionError("no command line is accepted: " + refusals);
  }

  private static List<List<ArgSpec>> completions(CommandSpec command, List<OptionSpec> options) {
    List<ArgSpec> least = new ArrayList<>(options);
    command.args().stream()
        .filter(one -> one.required() && one.group() == null && !least.contains(one))
        .forEach(least::add);
    if (name(command).equals("report")) {
      least.addAll(command.positionalParameters()); // else it writes into the checkout
    }
    List<List<ArgSpec>> all = new ArrayList<>(List.of(least));
    List<ArgSpec> others =
        command.args().stream()
            .filter(one -> !one.inherited() && !least.contains(one))
            .sorted(Comparator.comparingInt(one -> one.arity().max()))
            .toList();
    List<ArgSpec> parameters = others.stream().filter(ArgSpec::isPositional).toList();
    all.add(Stream.concat(least.stream(), parameters.stream()).toList());
    for (ArgSpec other : others) {
      if (other instanceof OptionSpec option && !option.usageHelp() && !option.versionHelp()) {
        all.add(Stream.concat(least.stream(), Stream.of(other)).toList());
        all.add(Stream.of(least, parameters, List.of(other)).flatMap(List::stream).toList());
      }
    }
    return all.stream().distinct().toList();
  }

  private static List<String> wordsOf(CommandSpec command, Scene scene, List<ArgSpec> arguments)
      throws Exception {
    List<String> words = new ArrayList<>(List.of(name(command).split(" ")));
    for (ArgSpec argument : arguments) {
      if (argument instanceof OptionSpec option) {
        String flag = option.longestName();
        words.add(
            option.arity().max() == 0 ? flag : flag + "=" + sample(command, scene, flag, option));
      }
    }
    words.add("--");
    for (ArgSpec parameter : command.positionalParameters()) {
      if (arguments.contains(parameter)) {
        words.addAll(
            List.of(sample(command, scene, parameter.paramLabel(), parameter).split("\n")));
      }
    }
    return words;
  }

  /**
   * A valid value, or several on lines of their own.
   *
   * @param key the name of an option, or the label of a parameter
   */
  private static String sample(CommandSpec command, Scene scene, String key, ArgSpec argument)
      throws Exception {
    String group = name(command).split(" ")[0];
    String prefix = scene.prefix();
    return switch (key) {
      case "NAME" ->
          prefix
              + (command.name().matches("add|declare")
                  ? "new" + System.nanoTime()
                  : group.matches("queue|trash") ? "orders" : "shop");
      // With --shard, 'queue quarantine' takes the number of a queue.
      case "QUEUE" ->
          command.name().equals("quarantine") && prefix.isEmpty() ? "1" : prefix + "orders";
      case "FROM", "--queue", "--to", "--source" -> prefix + "orders";
      case "TO" -> prefix + "orders.parked";
      case "KEY" -> prefix + "orders";
      case "STREAM" -> prefix + "events";
      case "EXCHANGE", "--exchange", "--topic", "--of-user", "--policy" -> prefix + "shop";
      case "VHOST", "--vhost" -> scene.vhost();
      case "BODY" -> "{}";
      case "NAME=VALUE" -> "log.level=info";
      case "CONSUMER",
          "TEXT",
          "CONNECTION",
          "--reason",
          "--description",
          "--routing-key",
          "--correlation-id",
          "--binding-keys" ->
          prefix + "word";
      case "PATTERN", "--configure", "--write", "--read", "--match", "--amqp10-queues" -> "none";
      case "KEY=VALUE" ->
          group.equals("policy")
              ? "max-length=5"
              : "src-uri=amqp://\nsrc-queue=in\ndest-uri=amqp://\ndest-queue=out";
      case "--argument", "--text-argument", "--header", "--text-header" -> "zip=01234";
      case "--remove-argument" -> "x-max-length";
      case "--prune" -> "^nothing$";
      case "--property" -> "content_type=text/plain";
      case "--limit" -> argument.typeInfo().isMap() ? "max-connections=5" : "1";
      case "NODE", "--node", "--position", "--last", "--priority", "--partitions", "--watch" -> "1";
      case "SHARD", "--shard", "PLACE", "--before" -> "0";
      case "--from" -> group.equals("binding") ? "shop" : "0";
      case "--accept-loss-of" -> "2";
      case "--wait", "--since", "--until" -> "1s";
      case "--timeout" -> "1m";
      case "--filter" -> "ready>0";
      case "--type" -> group.equals("queue") ? "quorum" : "topic";
      case "--queue-type" -> "quorum";
      case "--apply-to" -> "all";
      case "--kind" -> "shovel";
      case "--tag" -> "monitoring";
      case "--protected" -> "false";
      case "--retry-counts" -> "all";
      case "--steps" -> "remove body.card";
      case "--output" -> "json";
      case "SHELL" -> "bash";
      case "--user" -> "guest";
      case "--ca" -> "system";
      case "--endpoint" -> endpoint();
      case "URL" -> ownUrl();
      case "--amqp" -> "amqp://127.0.0.1:" + nodes.node(1).amqpPort();
      case "--key" -> operatorKey();
      case "--id" -> "0-1";
      case "--cause" -> "purged";
      case "--keep" -> "7d";
      case "--at" -> "2100-01-01T00:00Z";
      case "DIR", "BACKUPS" -> {
        String backup = Files.createTempDirectory(directory, "backup").toString();
        if (group.equals("backup")) {
          assertThat(run(List.of("cluster", "backup", backup)).code()).isZero();
        }
        yield backup;
      }
      case "FILE" -> file("{\"queues\": []}");
      case "--file" ->
          file(
              "{\"src-uri\":\"amqp://\",\"src-queue\":\"in\",\"dest-uri\":\"amqp://\",\"dest-queue\":\"out\"}");
      case "--steps-file" -> file("remove body.card");
      case "--password-file", "--certificate" -> file("secret");
      case "--password-hash-file" -> file(Base64.getEncoder().encodeToString(new byte[36]));
      default -> throw new AssertionError("add a sample for " + key + " of " + name(command));
    };
  }

  /** Gives an example this test's files and addresses, and leaves out what is for the shell. */
  private static List<String> wordsOf(String example) throws Exception {
    List<String> typed =
        WORD.matcher(example)
            .results()
            .map(word -> word.group())
            .takeWhile(word -> !word.matches("[|>#]"))
            .toList();
    List<String> words = new ArrayList<>();
    for (int i = 1; i < typed.size(); i++) {
      String word = typed.get(i).replace("'", "");
      if (typed.get(i - 1).equals("--endpoint")) {
        words.add(endpoint());
      } else if (typed.get(i - 1).equals("--key")) {
        words.add(operatorKey());
      } else if (word.matches("https?://.+")) {
        words.add(ownUrl());
      } else if (word.matches("amqps?://.+")) {
        words.add("amqp://127.0.0.1:" + nodes.node(1).amqpPort());
      } else if (word.endsWith(".json")) {
        words.add(
            file(example.contains("upstream") ? "{\"uri\": \"amqp://\"}" : "{\"queues\": []}"));
      } else if (word.endsWith(".pem")) {
        words.add(file(""));
      } else if (word.matches("/.+")) {
        words.add(Files.createTempDirectory(directory, "example").toString());
      } else {
        words.add(word);
      }
    }
    return words;
  }

  private static String endpoint() {
    return "127.0.0.1:" + nodes.node(1).adminPort();
  }

  private static String ownUrl() {
    return "http://guest@127.0.0.1:" + nodes.node(1).apiPort();
  }

  private static String operatorKey() throws Exception {
    return QuorateBroker.configurations(directory, 1, Map.of())
        .get(0)
        .get(NodeSettings.DATA_DIR)
        .resolve(NodeAssembly.OPERATOR_KEY)
        .toString();
  }

  private static String file(String content) throws Exception {
    return Files.writeString(Files.createTempFile(directory, "sample", ""), content).toString();
  }

  /**
   * Makes what the samples name.
   *
   * @param group only by the commands of this group, after one of them has removed something
   */
  private static void prepare(Scene scene, String group) {
    List<String> commands =
        List.of(
            "vhost add -- VHOST",
            "vhost add -- ~shop",
            "user delete -- ~shop",
            "user add -- ~shop",
            "user grant -- ~shop VHOST",
            "queue declare IN -- ~orders",
            "queue declare IN -- ~orders.parked",
            "queue declare IN --type=stream -- ~events",
            "queue resume IN -- ~orders",
            "exchange declare IN --type=topic -- ~shop",
            "binding add IN -- ~shop ~orders #",
            "policy set IN -- ~shop ^none$ transform=remove\tbody.card",
            "bridge set IN -- ~shop src-uri=amqp:// src-queue=in dest-uri=amqp:// dest-queue=out",
            "message publish IN -- ~orders {}",
            "message publish IN --header=x-delay=3600000 --header=x-delay-key=~orders -- ~orders {}",
            "message publish IN -- ~events {}");
    for (String command : commands.stream().filter(one -> one.startsWith(group)).toList()) {
      List<String> words =
          Stream.of(command.split(" "))
              .map(word -> word.equals("IN") ? "--vhost=VHOST" : word)
              .map(
                  word ->
                      word.replace("VHOST", scene.vhost())
                          .replace("~", scene.prefix())
                          .replace('\t', ' '))
              .toList();
      Result result = run(words);
      assertThat(result.code()).as("%s: %s", words, result.output()).isZero();
    }
  }

  /** Fails if the output shows a defect. */
  private static Result run(List<String> words) {
    List<String> all = new ArrayList<>(words);
    if (words.stream().noneMatch(word -> word.startsWith("--timeout"))) {
      all.add(0, "--timeout=1m");
    }
    StringWriter output = new StringWriter();
    StringWriter errors = new StringWriter();
    PrintWriter out =
        new PrintWriter(output) {
          @Override
          public void flush() {
            // This is the Ctrl-C of a user, after the first page of --watch.
            if (words.stream().anyMatch(word -> word.startsWith("--watch"))) {
              Thread.currentThread().interrupt();
            }
          }
        };
    int code =
        Quorate.run(
            all.toArray(String[]::new),
            out,
            new PrintWriter(errors),
            Map.of(Quorate.ENVIRONMENT_VARIABLE, endpoint(), "QUORATE_PASSWORD", "guest"),
            new PasswordTyper());
    Thread.interrupted();
    String both = output.toString() + errors;
    assertThat(both).as("%s", words).doesNotContainPattern(DEFECT);
    return new Result(code, both, output.toString());
  }

  /** Answers the questions for passwords. Commands ask no others, as in a script. */
  private static final class PasswordTyper implements Terminal {
    @Override
    public boolean isPresent() {
      return false;
    }

    @Override
    public Size size() {
      return new Size(0, 0);
    }

    @Override
    public String ask(String question, boolean isSecret) {
      return "secret";
    }
  }
}
