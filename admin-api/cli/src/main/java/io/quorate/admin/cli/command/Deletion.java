package io.quorate.admin.cli.command;

import io.quorate.admin.cli.text.Words;
import picocli.CommandLine.Option;

/** Options of a command after which something is lost. */
public final class Deletion {

  @Option(names = "--plan", description = Words.PLAN)
  public boolean plan;

  @Option(
      names = "--yes",
      description = "Do not ask. Without a terminal there is no question either.")
  boolean yes;
}
