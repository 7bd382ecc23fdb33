package io.quorate.admin.cli.rabbitmq;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * A command line as RabbitMQ reads it: options may stand anywhere before {@code --}.
 *
 * @param words the command and its arguments
 * @param options by their long names; a flag has an empty value
 */
record ParsedLine(List<String> words, Map<String, String> options) {

  private static final Map<String, String> SHORT =
      Map.of(
          "-q",
          "--quiet",
          "-s",
          "--silent",
          "-l",
          "--longnames",
          "-n",
          "--node",
          "-t",
          "--timeout",
          "-p",
          "--vhost",
          "-d",
          "--description");
  private static final Set<String> WITH_VALUE =
      Set.of(
          "--node",
          "--timeout",
          "--vhost",
          "--erlang-cookie",
          "--formatter",
          "--priority",
          "--apply-to",
          "--description",
          "--tags",
          "--default-queue-type",
          "--user",
          "--printer",
          "--unit");
  private static final Set<String> OF_ALL_COMMANDS =
      Set.of(
          "--quiet",
          "--silent",
          "--longnames",
          "--node",
          "--timeout",
          "--erlang-cookie",
          "--formatter",
          "--printer",
          "--table-headers",
          "--no-table-headers");

  static ParsedLine of(List<String> arguments) {
    List<String> words = new ArrayList<>();
    Map<String, String> options = new HashMap<>();
    Iterator<String> rest = arguments.iterator();
    while (rest.hasNext()) {
      String argument = rest.next();
      if (argument.equals("--")) {
        rest.forEachRemaining(words::add);
      } else if (!argument.matches("(?s)-\\D.*")) {
        words.add(argument);
      } else {
        String[] parts = argument.split("=", 2);
        String name = SHORT.getOrDefault(parts[0], parts[0]);
        if (!WITH_VALUE.contains(name)) {
          options.put(SHORT.getOrDefault(argument, argument), "");
        } else if (parts.length == 2 || rest.hasNext()) {
          options.put(name, parts.length == 2 ? parts[1] : rest.next());
        } else {
          throw CommandFailure.usage(name + " needs a value");
        }
      }
    }
    return new ParsedLine(words, options);
  }

  /**
   * Refuses what a command would ignore.
   *
   * @param usage such as {@code add_user NAME [PASSWORD] [--option]}; dots allow any number of
   *     words
   */
  void check(String usage) {
    List<String> parts = List.of(usage.split(" ", -1));
    long least = parts.stream().filter(part -> !part.startsWith("[")).count();
    long most =
        usage.contains("...")
            ? Long.MAX_VALUE
            : parts.stream().filter(part -> !part.startsWith("[--")).count();
    if (!options.keySet().stream()
        .allMatch(name -> OF_ALL_COMMANDS.contains(name) || parts.contains("[" + name + "]"))) {
      // without its name, which may be a password
      throw CommandFailure.usage(
          "unknown option: expected "
              + usage
              + "; write -- before an argument that begins with a dash");
    } else if (words.size() < least || words.size() > most) {
      throw CommandFailure.usage("wrong number of arguments: expected " + usage);
    } else if (!formatter().matches("json|csv|(pretty_)?table")) {
      throw CommandFailure.usage("unknown formatter: expected table, pretty_table, csv or json");
    } else if (!option("--printer", "stdio").equals("stdio")) {
      throw CommandFailure.usage("unknown printer: expected stdio");
    } else if (!usage.startsWith("list_")) {
      refuseFormattersOfTables();
    }
  }

  /** For a command whose result is no table. */
  void refuseFormattersOfTables() {
    if (!formatter().matches("json|table")) {
      throw CommandFailure.usage("this command prints no table: expected --formatter json or none");
    }
  }

  String formatter() {
    return option("--formatter", "table").toLowerCase(Locale.ROOT);
  }

  boolean has(String option) {
    return options.containsKey(option);
  }

  String option(String name, String missing) {
    return options.getOrDefault(name, missing);
  }

  int number(String name, int missing) {
    String text = option(name, Integer.toString(missing));
    try {
      return Integer.parseInt(text);
    } catch (NumberFormatException e) {
      throw CommandFailure.usage("invalid %s: expected a number, got '%s'".formatted(name, text));
    }
  }

  int timeoutMs() {
    int seconds = option("--timeout", "").equals("infinity") ? -1 : number("--timeout", 60);
    return (int) Math.min(Integer.MAX_VALUE, seconds < 0 ? Long.MAX_VALUE : seconds * 1_000L);
  }
}
