package io.quorate.admin.cli.command;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** A command directly below the root, such as {@code quorate top}. */
public abstract class Subcommand implements Runnable {

  @ParentCommand
  @SuppressWarnings("NullAway.Init")
  public RootCommand root;

  @Spec
  @SuppressWarnings("NullAway.Init")
  public CommandSpec spec;

  /** For a command whose output is a file in a format of its own. */
  protected final void refuseJson(String format) {
    if (root.isJson()) {
      throw invalid("--output json cannot be used: this command prints " + format);
    }
  }

  /** The command line is invalid. */
  public final ParameterException invalid(String text) {
    return new ParameterException(spec.commandLine(), text);
  }
}
