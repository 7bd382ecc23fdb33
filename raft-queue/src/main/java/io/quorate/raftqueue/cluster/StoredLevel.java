package io.quorate.raftqueue.cluster;

import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.cluster.ReleaseException;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The level of the cluster, in a file of the data directory: a release that does not support it
 * refuses to start there. Thread-safe.
 */
final class StoredLevel {

  private static final String FILE = "level";

  private final Path file;
  private volatile int level;

  private StoredLevel(Path file, int level) {
    this.file = file;
    this.level = level;
  }

  /**
   * Reads the file. Changes nothing.
   *
   * @throws ReleaseException if this release does not support the level
   */
  static StoredLevel read(Path dataDir, Release release) throws IOException {
    Path file = dataDir.resolve(FILE);
    if (Files.notExists(file)) {
      return new StoredLevel(file, 0);
    }
    String[] stored = Files.readString(file).strip().split(" ", 2); // level, release
    if (stored.length != 2 || !stored[0].matches("[0-9]{1,9}")) {
      throw new IOException("invalid file " + file + ": expected a level and a release");
    }
    int level = Integer.parseInt(stored[0]);
    if (!release.supports(level)) {
      throw new ReleaseException(
          release, level, "release %s, which has used %s".formatted(stored[1], dataDir));
    }
    return new StoredLevel(file, level);
  }

  /** 0 before this node knows the level of its cluster. */
  int current() {
    return level;
  }

  /**
   * Stores the level of the catalog, unless it is lower: a node that starts applies old entries.
   */
  synchronized void raise(int changed) throws IOException {
    if (changed > level) {
      DurableFiles.write(file, changed + " " + Release.THIS.version() + "\n");
      level = changed;
    }
  }
}
