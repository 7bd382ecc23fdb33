package io.quorate.admin.cli;

import io.quorate.admin.cli.command.Subcommand;
import java.io.PrintWriter;
import java.util.Arrays;
import java.util.TreeMap;
import java.util.stream.Collectors;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Parameters;

/** {@code quorate completion} */
@Command(
    name = "completion",
    description = "Print a script for a shell, which completes commands and options.",
    footer = {
      "  quorate completion bash > /etc/bash_completion.d/quorate",
      "  quorate completion zsh > ~/.quorate.zsh      # then 'source ~/.quorate.zsh' in ~/.zshrc",
      "  quorate completion fish > ~/.config/fish/completions/quorate.fish"
    })
final class CompletionCommand extends Subcommand {

  enum Shell {
    bash,
    zsh,
    fish
  }

  private static final String FISH =
      """
      # Whether the words before the cursor, without options, are these.
      function __quorate_at
          test (commandline -opc | string match -v -- '-*' | string join ' ') = "$argv"
      end

      # Whether they begin with these.
      function __quorate_in
          string match -q -- "$argv*" (commandline -opc | string match -v -- '-*' | string join ' ')
      end

      complete -c quorate -f
      """;

  @Parameters(paramLabel = "SHELL", description = "bash, zsh or fish.")
  @SuppressWarnings("NullAway.Init")
  private Shell shell;

  @Override
  public void run() {
    refuseJson("a script");
    CommandLine root = spec.root().commandLine();
    PrintWriter out = spec.commandLine().getOut();
    if (shell != Shell.fish) {
      out.print(AutoComplete.bash("quorate", root)); // zsh reads it too
      return;
    }
    out.print(FISH);
    for (OptionSpec option : root.getCommandSpec().options()) {
      out.println("complete -c quorate" + fish(option));
    }
    fish(root.getCommandSpec(), out);
  }

  private static void fish(CommandSpec command, PrintWriter out) {
    String path = command.qualifiedName();
    new TreeMap<>(command.subcommands())
        .forEach(
            (name, line) -> {
              CommandSpec child = line.getCommandSpec();
              out.printf(
                  "complete -c quorate -n '__quorate_at %s' -a %s%s%n",
                  path, name, text(child.usageMessage().description()));
              for (OptionSpec option : child.options()) {
                if (!option.inherited() && !option.usageHelp() && !option.versionHelp()) {
                  out.printf(
                      "complete -c quorate -n '__quorate_in %s %s'%s%n", path, name, fish(option));
                }
              }
              fish(child, out);
            });
  }

  private static String fish(OptionSpec option) {
    String value = option.arity().min() == 0 ? "" : " -x";
    if (option.paramLabel().equals("FILE")) {
      value = " -r -F";
    } else if (option.type().isEnum()) {
      value +=
          Arrays.stream(option.type().getEnumConstants())
              .map(Object::toString)
              .collect(Collectors.joining(" ", " -a '", "'"));
    }
    return " -l " + option.longestName().substring(2) + value + text(option.description());
  }

  /** The first sentence, without what is in brackets. */
  private static String text(String[] description) {
    String first = description[0].split("[.:;]( |$)| \\(")[0];
    return " -d '" + first.replace("'", "\\'") + "'";
  }
}
