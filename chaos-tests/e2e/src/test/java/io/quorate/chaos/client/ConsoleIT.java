package io.quorate.chaos.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.cluster.Machine;
import io.quorate.chaos.cluster.Repository;
import io.quorate.chaos.cluster.Requirements;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The web console in a browser. Each file {@code admin-api/console/test/*.spec.js} gets three nodes
 * of its own, and keeps pictures of its pages in {@code target/console/screenshots}. The properties
 * {@code console.files} and {@code console.tests} choose files and tests by regular expressions.
 */
@Tag("console")
class ConsoleIT {

  private static final Path SOURCES = Repository.root().resolve("admin-api/console");
  private static final Path BUILT =
      Repository.root().resolve("admin-api/src/main/resources/console");

  @Test
  void theBuiltFilesAreThoseOfTheSources() throws Exception {
    NpmClient console = NpmClient.install(SOURCES);

    console
        .program(
            "node_modules/openapi-typescript/bin/cli.js",
            Repository.root().resolve("docs/openapi.json").toString(),
            "--output",
            "src/data/schema.d.ts")
        .runSuccessfully();
    console.program("node_modules/typescript/bin/tsc").runSuccessfully();
    console
        .program("node_modules/vite/bin/vite.js", "build", "--outDir", "built")
        .runSuccessfully();

    Path target = console.directory().resolve("built");
    assertThat(names(target)).isEqualTo(names(BUILT));
    for (String file : names(target)) {
      assertThat(target.resolve(file))
          .as("run npm ci && npm run build in " + SOURCES)
          .hasSameBinaryContentAs(BUILT.resolve(file));
    }
  }

  @ParameterizedTest
  @MethodSource("files")
  void worksInABrowser(String file, @TempDir Path directory) throws Exception {
    Requirements.check(Machine.obstacle("chromium"));
    NpmClient console = NpmClient.install(SOURCES);
    try (Cluster cluster = Cluster.start(ClusterOptions.named("console"));
        ClusterRemote remote = new ClusterRemote(cluster, directory)) {
      Command.Result result =
          console
              .program(
                  "node_modules/@playwright/test/cli.js",
                  "test",
                  "test/" + file,
                  "--output=failures/" + file,
                  "--grep=" + System.getProperty("console.tests", "."))
              .withEnvironment(
                  Map.of("CLUSTER_REMOTE", remote.uri(), "REPOSITORY", "" + Repository.root()))
              .withTimeout(Duration.ofMinutes(10))
              .run();

      System.out.println(result.output());
      assertThat(result.exitCode())
          .as(() -> result.output() + "\nlogs: " + cluster.keepLogs("ConsoleIT-" + file))
          .isZero();
      ClusterExtension.assertClean(cluster, "ConsoleIT-" + file);
    }
  }

  static Stream<String> files() throws IOException {
    String chosen = "(" + System.getProperty("console.files", ".*") + ")\\.spec\\.js";
    return names(SOURCES.resolve("test")).stream().filter(name -> name.matches(chosen));
  }

  private static List<String> names(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }
}
