package io.quorate.admin.cli;

import picocli.CommandLine.Option;

/** The virtual host whose things a command lists. */
final class VhostFilter {

  @Option(
      names = "--vhost",
      paramLabel = "NAME",
      defaultValue = "",
      description = "Only those of this virtual host (default: all).")
  String name = "";
}
