package io.quorate.admin.cli.command;

import picocli.CommandLine.Option;

/** The virtual host whose things a command lists. */
public final class VhostFilter {

  @Option(
      names = "--vhost",
      paramLabel = "NAME",
      defaultValue = "",
      description = "Only those of this virtual host (default: all).")
  public String name = "";
}
