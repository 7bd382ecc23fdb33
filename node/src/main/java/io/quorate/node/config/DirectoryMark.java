package io.quorate.node.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The line that a new data directory gets. One from before release 0.3.0 never gets it. */
public final class DirectoryMark {

  public static final String FILE = "node.properties";
  public static final String KEY = "directory.format";

  private DirectoryMark() {}

  /** Whether a release before 0.3.0 has made the directory. */
  static boolean isUpgraded(Path directory) {
    Path file = directory.resolve(FILE);
    try {
      return Files.readAllLines(file).stream().noneMatch(line -> line.startsWith(KEY + "="));
    } catch (IOException e) { // the start reports a file that cannot be read
      return Files.exists(file);
    }
  }
}
