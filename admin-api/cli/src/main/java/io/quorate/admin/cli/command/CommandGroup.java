package io.quorate.admin.cli.command;

import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** A command that only has other commands, such as {@code quorate queue}. */
public abstract class CommandGroup implements Runnable {

  @ParentCommand
  @SuppressWarnings("NullAway.Init")
  public RootCommand root;

  @Spec
  @SuppressWarnings("NullAway.Init")
  public CommandSpec spec;

  @Override
  public final void run() {
    List<String> names = List.copyOf(spec.subcommands().keySet());
    String last = names.get(names.size() - 1);
    String others = String.join(", ", names.subList(0, names.size() - 1));
    throw invalid(
        "missing command: expected " + (others.isEmpty() ? last : others + " or " + last));
  }

  /** The command line is invalid. */
  public final ParameterException invalid(String text) {
    return new ParameterException(spec.commandLine(), text);
  }
}
