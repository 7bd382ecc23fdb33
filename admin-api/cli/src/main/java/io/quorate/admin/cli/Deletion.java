package io.quorate.admin.cli;

import picocli.CommandLine.Option;

/** Options of a command after which something is lost. */
final class Deletion {

  @Option(names = "--plan", description = NodeCommand.PLAN)
  boolean plan;

  @Option(
      names = "--yes",
      description = "Do not ask. Without a terminal there is no question either.")
  boolean yes;
}
