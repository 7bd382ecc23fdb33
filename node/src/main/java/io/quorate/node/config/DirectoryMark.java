package io.quorate.node.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The line that a new data directory gets. An existing one never gets it, because its absence tells
 * that the node may have skipped some backends of rabbitmq.conf.
 */
public final class DirectoryMark {

  public static final String FILE = "node.properties";
  public static final String KEY = "directory.format";

  private DirectoryMark() {}

  /** Whether a node has used the directory, and it lacks the mark. */
  static boolean isMissing(Path directory) {
    Path file = directory.resolve(FILE);
    try {
      return Files.readAllLines(file).stream().noneMatch(line -> line.startsWith(KEY + "="));
    } catch (IOException e) { // the start reports a file that cannot be read
      return Files.exists(file);
    }
  }
}
