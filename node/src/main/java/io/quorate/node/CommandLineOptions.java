package io.quorate.node;

import io.quorate.node.config.Configuration;
import io.quorate.node.config.ConfigurationException;
import io.quorate.node.config.Settings;
import io.quorate.node.lifecycle.ExitCode;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.Suggestions;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ISetter;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/** The command line of a node: settings, or a request for information. */
@Command(
    name = "quorate-node",
    description = "Run a node of a Quorate cluster until SIGTERM or SIGINT.",
    sortOptions = false,
    footerHeading = "%nExit codes:%n",
    synopsisHeading = "Usage: ",
    customSynopsis = "quorate-node [--config FILE] [--SETTING VALUE]...")
final class CommandLineOptions {

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "Configuration file (default: the environment variable QUORATE_CONFIG).")
  @Nullable Path file;

  @Option(
      names = "--set",
      paramLabel = "NAME=VALUE",
      description = "Set a setting by its name in the file: --set amqp.port=5672.")
  Map<String, String> set = new LinkedHashMap<>();

  @Option(
      names = "--help-config",
      description =
          "Print all settings with their defaults and descriptions. Each setting is also a flag:"
              + " --amqp-port sets amqp.port.")
  boolean helpConfig;

  @Option(
      names = "--check-config",
      description =
          "Check the configuration and its keys, print the settings that are set, and exit.")
  boolean checkConfig;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Print this help and exit.")
  boolean help;

  @Option(
      names = {"-V", "--version"},
      description = "Print the version and exit.")
  boolean version;

  private final Map<String, String> flags = new LinkedHashMap<>();

  private CommandLineOptions() {}

  /** Parses the command line. Does not check the values of settings. */
  static CommandLineOptions parse(String[] arguments) throws ConfigurationException {
    CommandLineOptions options = new CommandLineOptions();
    CommandLine parser = options.parser();
    try {
      parser.parseArgs(arguments);
    } catch (CommandLine.UnmatchedArgumentException e) {
      throw new ConfigurationException(unknown(e.getUnmatched(), parser));
    } catch (CommandLine.ParameterException e) {
      throw new ConfigurationException(List.of(String.valueOf(e.getMessage())));
    }
    return options;
  }

  /** The text of {@code --help}. */
  String usage() {
    return parser().getUsageMessage();
  }

  /** The configuration from all sources. */
  Configuration configuration(Map<String, String> environment) throws ConfigurationException {
    Map<String, String> all = new LinkedHashMap<>(set);
    all.putAll(flags);
    for (Setting<?> setting : Settings.all()) {
      if (setting.secret() && all.containsKey(setting.name())) {
        throw new ConfigurationException(
            List.of(
                "command line: %s is a secret, and other users see flags: expected it in the"
                        .formatted(setting.name())
                    + " configuration file or in "
                    + setting.environmentName()));
      }
    }
    String fromEnvironment = environment.get("QUORATE_CONFIG");
    Path chosen = file != null || fromEnvironment == null ? file : Path.of(fromEnvironment);
    return Configuration.load(chosen, environment, all);
  }

  private CommandLine parser() {
    // A name may begin with @, which picocli would take for a file of arguments.
    CommandLine parser =
        new CommandLine(this).setOverwrittenOptionsAllowed(true).setExpandAtFiles(false);
    for (Setting<?> setting : Settings.all()) {
      parser
          .getCommandSpec()
          .addOption(
              OptionSpec.builder(setting.flagName())
                  .paramLabel("VALUE")
                  .type(String.class)
                  .arity("1")
                  .hidden(true)
                  .setter(
                      new ISetter() {
                        @Override
                        @SuppressWarnings("TypeParameterUnusedInFormals") // picocli's signature
                        public <T> @Nullable T set(T value) {
                          if (value != null) {
                            flags.put(setting.name(), value.toString());
                          }
                          return null;
                        }
                      })
                  .build());
    }
    parser.getCommandSpec().usageMessage().footer(exitCodes());
    return parser;
  }

  private static String[] exitCodes() {
    return Arrays.stream(ExitCode.values())
        .map(code -> "  %d  %s".formatted(code.number(), code.description()))
        .toArray(String[]::new);
  }

  private static List<String> unknown(List<String> arguments, CommandLine parser) {
    Set<String> names = parser.getCommandSpec().optionsMap().keySet();
    String first = arguments.isEmpty() ? "?" : arguments.get(0);
    String flag = first.contains("=") ? first.substring(0, first.indexOf('=')) : first;
    if (!flag.startsWith("-")) {
      return List.of(
          "command line: unknown argument '%s': expected a flag such as --amqp-port 5672"
              .formatted(flag));
    }
    return List.of(
        "command line: unknown flag %s.%s".formatted(flag, Suggestions.suggest(flag, names)));
  }
}
