package io.quorate.raftqueue.cluster;

import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The number of a node's current process. It rises with every start, even if the clock was set
 * back.
 */
final class Incarnation {

  private static final String FILE = "incarnation";

  /**
   * Numbers that a process may use after its own, for new sessions. It uses fewer than it runs
   * milliseconds, so the gap is only needed if the clock was set back.
   */
  private static final long MAX_SESSIONS = 1_000_000;

  private Incarnation() {}

  /** The number of this process; stored on disk first. */
  static long next(Path dataDir) throws IOException {
    return next(dataDir, System.currentTimeMillis());
  }

  /**
   * Uses the clock if possible: a node that replaces another one, with an empty disk, must have a
   * later number too.
   */
  static long next(Path dataDir, long now) throws IOException {
    Files.createDirectories(dataDir);
    Path file = dataDir.resolve(FILE);
    long last = Files.exists(file) ? read(file) : 0;
    long next = now > last ? now : last + MAX_SESSIONS;
    DurableFiles.write(file, Long.toString(next));
    return next;
  }

  /** Makes the next number later than one that the cluster knows, and than its sessions. */
  static void skipPast(Path dataDir, long known) throws IOException {
    DurableFiles.write(dataDir.resolve(FILE), Long.toString(known));
  }

  private static long read(Path file) throws IOException {
    String text = Files.readString(file, StandardCharsets.US_ASCII).trim();
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new IOException(
          "invalid incarnation in %s: expected a number, got '%s'".formatted(file, text), e);
    }
  }
}
