package io.quorate.chaos.operate;

import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.cluster.Repository;
import io.quorate.chaos.cluster.Requirements;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Map;

/**
 * The archive of release 0.1.0. It is built once on each machine, from the history of this
 * checkout.
 */
final class EarlierRelease {

  private static final String COMMIT = "6393d30b78f2791fe0f43ceefbcf3ec8a9b50998";
  private static final String ARCHIVE = "quorate-0.1.0.tar.gz";
  private static final Duration BUILD_LIMIT = Duration.ofMinutes(10);

  private EarlierRelease() {}

  static Path archive() throws IOException {
    Path cache = Path.of(System.getProperty("user.home"), ".cache/quorate/releases");
    Path archive = cache.resolve(ARCHIVE);
    if (!Files.exists(archive)) {
      Requirements.check(
          inCheckout("git cat-file -e " + COMMIT).run().exitCode() == 0,
          "release 0.1.0 is built from commit "
              + COMMIT
              + ": install git, and use a clone with its whole history (git fetch --unshallow)");
      build(Files.createTempDirectory(Files.createDirectories(cache), "build-"), archive);
    }
    return archive;
  }

  private static void build(Path work, Path archive) throws IOException {
    try {
      inCheckout("git archive " + COMMIT + " | tar -x -C \"$WORK\"")
          .withEnvironment(Map.of("WORK", work.toString()))
          .runSuccessfully();
      Command.of("mvn", "-B", "-q", "-Dfast", "-Dmaven.test.skip", "-pl", "node", "-am", "package")
          .withDirectory(work)
          .withEnvironment(Map.of("JAVA_HOME", System.getProperty("java.home")))
          .withTimeout(BUILD_LIMIT)
          .runSuccessfully();
      Files.move(
          work.resolve("node/target").resolve(ARCHIVE), archive, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Command.of("rm", "-rf", work.toString()).runSuccessfully();
    }
  }

  private static Command inCheckout(String script) {
    return Command.of("bash", "-o", "pipefail", "-c", script).withDirectory(Repository.root());
  }
}
