package io.quorate.admin.cli;

import picocli.CommandLine.Option;

/** The virtual host of what a command names. */
final class VhostOption {

  @Option(
      names = "--vhost",
      paramLabel = "NAME",
      defaultValue = "/",
      description = "Virtual host (default: ${DEFAULT-VALUE}).")
  String name = "/";
}
