package io.quorate.admin.cli.command;

import picocli.CommandLine.Option;

/** The virtual host of what a command names. */
public final class VhostOption {

  @Option(
      names = "--vhost",
      paramLabel = "NAME",
      defaultValue = "/",
      description = "Virtual host (default: ${DEFAULT-VALUE}).")
  public String name = "/";
}
