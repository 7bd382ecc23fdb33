package io.quorate.node;

import io.quorate.admin.cli.Quorate;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Runs usual commands against the cluster of a {@link TrainingRun}, so that the JVM records their
 * classes. The command line has an AOT cache of its own, since a JVM loads all classes of its cache
 * at the start.
 */
final class TrainingCommands {

  private TrainingCommands() {}

  public static void main(String[] arguments) {
    PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
    Quorate.prepareProcess();
    for (String command : List.of("cluster status", "queue list", "shard list --output json")) {
      Quorate.run(command.split(" "), out, out, System.getenv());
    }
    System.exit(0);
  }
}
