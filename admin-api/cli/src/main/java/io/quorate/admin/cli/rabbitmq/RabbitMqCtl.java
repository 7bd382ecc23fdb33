package io.quorate.admin.cli.rabbitmq;

import io.quorate.admin.cli.RabbitMqHints;
import io.quorate.admin.cli.text.PrintableWriter;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.system.PlainText;
import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs a command of {@code rabbitmqctl}, or says what to use instead. */
public final class RabbitMqCtl {

  private RabbitMqCtl() {}

  /** The arguments are those of {@link #run}. */
  public static void main(String[] arguments) {
    PrintWriter out = new PrintWriter(System.out, false, StandardCharsets.UTF_8);
    PrintWriter err = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
    System.exit(run(List.of(arguments), RabbitMqCtl::readPassword, out, err));
  }

  /**
   * Runs a command in this process, and returns its exit code.
   *
   * @param arguments the address of the node's console, the file of its operator key, and then the
   *     command line
   */
  public static int run(
      List<String> arguments,
      Supplier<@Nullable String> passwords,
      PrintWriter out,
      PrintWriter err) {
    try {
      ParsedLine line = ParsedLine.of(arguments.subList(2, arguments.size()));
      if (line.has("--version") || line.words().equals(List.of("version"))) {
        line.refuseFormattersOfTables();
        String version = Release.RABBITMQ_VERSION;
        out.println(
            line.formatter().equals("json") ? "{\"version\":\"" + version + "\"}" : version);
      } else if (line.has("--help") || line.words().indexOf("help") == 0) {
        if (!line.formatter().equals("table")) {
          throw CommandFailure.usage("the help is a text: expected no --formatter");
        }
        out.println(
            "Beside health checks, definitions and plugins, Quorate has these commands of RabbitMQ:");
        commands().keySet().forEach(usage -> out.println("  " + usage));
      } else {
        Consumer<Invocation> command = find(line);
        Printer printer = new Printer(line, new PrintWriter(new PrintableWriter(out)), err);
        NodeApi api =
            new NodeApi(
                arguments.get(0), Path.of(arguments.get(1)), line.timeoutMs(), printer::warn);
        command.accept(new Invocation(line, api, printer, passwords));
        api.requireWholeLists();
      }
      if (out.checkError()) {
        throw new CommandFailure(CommandFailure.OUTPUT, "the output could not be written");
      }
      return 0;
    } catch (CommandFailure e) {
      out.flush();
      err.println("Error: " + PlainText.printable(String.valueOf(e.getMessage())));
      return e.exitCode;
    } finally {
      out.flush();
    }
  }

  /** By their usage, see {@link ParsedLine#check}. */
  private static Map<String, Consumer<Invocation>> commands() {
    Map<String, Consumer<Invocation>> all = new TreeMap<>();
    UserCommands.addTo(all);
    VhostCommands.addTo(all);
    LimitCommands.addTo(all);
    ParameterCommands.addTo(all);
    ListCommand.addTo(all);
    NodeCommands.addTo(all);
    return all;
  }

  private static Consumer<Invocation> find(ParsedLine line) {
    String name = line.words().isEmpty() ? "" : line.words().get(0);
    for (Map.Entry<String, Consumer<Invocation>> command : commands().entrySet()) {
      if (command.getKey().split(" ", 2)[0].equals(name)) {
        line.check(command.getKey());
        return command.getValue();
      }
    }
    String hint = RabbitMqHints.of(name);
    throw CommandFailure.usage(
        hint != null ? hint : "Quorate has no command '%s': %s".formatted(name, advice(name)));
  }

  private static String advice(String command) {
    return switch (command) {
      case "join_cluster" -> "start a new node with --cluster-join and the address of a member";
      case "stop_app", "start_app" -> "stop or start the node's process";
      case "reset", "force_reset" ->
          "use 'quorate node remove NODE', and start a new node with an empty data directory";
      case "eval", "eval_file" -> "it does not run on Erlang; see 'quorate --help'";
      default -> "see 'rabbitmqctl help' and 'quorate --help'";
    };
  }

  @SuppressWarnings("SystemConsoleNull") // The script selects the console of Java 17.
  private static @Nullable String readPassword() {
    Console console = System.console();
    if (console != null) {
      char[] typed = console.readPassword("Password: ");
      return typed == null ? null : new String(typed);
    }
    try {
      return new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
          .readLine();
    } catch (IOException e) {
      return null;
    }
  }
}
