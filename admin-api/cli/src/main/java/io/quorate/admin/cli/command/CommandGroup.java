package io.quorate.admin.cli.command;

import java.util.List;

/** A command that only has other commands, such as {@code quorate queue}. */
public abstract class CommandGroup extends Subcommand {

  @Override
  public final void run() {
    List<String> names = List.copyOf(spec.subcommands().keySet());
    String last = names.get(names.size() - 1);
    String others = String.join(", ", names.subList(0, names.size() - 1));
    throw invalid(
        "missing command: expected " + (others.isEmpty() ? last : others + " or " + last));
  }
}
