package io.quorate.node;

import io.quorate.raftqueue.api.cluster.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** What is kept of each release, in a directory: see docs/contributing/releasing.md. */
final class ReleaseSamples {

  private static final Path ALL = Path.of("src/test/resources/releases");

  /** Commit 28e447d counts as released. It had no version, no backups and no HTTP API. */
  static final Path BEFORE_RELEASES = ALL.resolve("28e447d");

  private static final Path OWN = ALL.resolve(Release.THIS.version().replace("-SNAPSHOT", ""));

  private ReleaseSamples() {}

  /** The directories of all releases with a version. */
  static List<Path> all() throws IOException {
    try (Stream<Path> directories = Files.list(ALL)) {
      return directories.filter(one -> !one.equals(BEFORE_RELEASES)).sorted().toList();
    }
  }

  /** The directory of the previous release, and that of this one once its samples are made. */
  static List<Path> fromPrevious() throws IOException {
    List<Path> all = all();
    return all.subList(all.size() - (all.contains(OWN) ? 2 : 1), all.size());
  }

  /** Whether the samples of this release are made again. */
  static boolean areMade() {
    return Boolean.getBoolean("samples.make");
  }

  /** The directory of this release; also while it is developed. */
  static Path own() throws IOException {
    return Files.createDirectories(OWN);
  }

  /** Whether the directory is that of this release, and its development has ended. */
  static boolean isFinal(Path release) {
    return release.getFileName().toString().equals(Release.THIS.version());
  }
}
