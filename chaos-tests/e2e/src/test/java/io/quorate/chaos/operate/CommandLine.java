package io.quorate.chaos.operate;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.quorate.admin.v1.Health;
import io.quorate.chaos.cluster.AdminApi;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The command line {@code quorate}.
 *
 * @param distribution the directory with {@code bin}
 * @param endpoints the admin addresses to ask, with commas between them
 */
record CommandLine(Path distribution, String endpoints) {

  /** It asks some nodes of a cluster. */
  static CommandLine of(Cluster cluster, Integer... nodes) {
    return new CommandLine(
        cluster.distribution(),
        Stream.of(nodes)
            .map(node -> cluster.admin(node).address())
            .collect(Collectors.joining(",")));
  }

  /**
   * Whether the first node that answers reports bad health. Waits ask this first, since each
   * command takes a second of processor time.
   */
  boolean reportsBadHealth() {
    for (String endpoint : endpoints.split(",", -1)) {
      try {
        return new AdminApi(endpoint).status().getHealth() != Health.HEALTH_OK;
      } catch (AdminApi.AdminException e) {
        // The command would ask the next node too.
      }
    }
    return false;
  }

  /** Runs {@code quorate ARGUMENTS...}. */
  Command.Result run(String... arguments) {
    return Command.of(line(arguments)).withTimeout(Duration.ofSeconds(60)).run();
  }

  /** Starts {@code quorate ARGUMENTS...}, with its errors and notes in its output. */
  Process start(String... arguments) throws IOException {
    return new ProcessBuilder(line(arguments)).redirectErrorStream(true).start();
  }

  private List<String> line(String... arguments) {
    List<String> line =
        new ArrayList<>(
            List.of(distribution.resolve("bin/quorate").toString(), "--endpoint", endpoints));
    line.addAll(List.of(arguments));
    return line;
  }

  /** Runs {@code quorate ARGUMENTS... --output json} and reads what it prints. */
  JsonObject json(String... arguments) {
    return json(Set.of(0), arguments);
  }

  /** As {@link #json}, for a caller that copes with output that lacks a node or a shard. */
  JsonObject partialJson(String... arguments) {
    return json(Set.of(0, 4), arguments);
  }

  private JsonObject json(Set<Integer> codes, String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--output", "json"));
    Command.Result result = run(all.toArray(String[]::new));
    if (!codes.contains(result.exitCode())) {
      throw new AssertionError("quorate " + all + " failed\n" + result.output());
    }
    return JsonParser.parseString(result.out()).getAsJsonObject();
  }
}
