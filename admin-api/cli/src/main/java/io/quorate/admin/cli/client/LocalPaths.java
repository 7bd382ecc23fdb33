package io.quorate.admin.cli.client;

import io.quorate.raftqueue.settings.ValueTypes;
import java.nio.file.Path;
import picocli.CommandLine.TypeConversionException;

/** Converts each word of a user that names a file or a directory. */
public final class LocalPaths {

  private LocalPaths() {}

  /**
   * Converts a word.
   *
   * @throws TypeConversionException if it is empty or a URL
   */
  public static Path of(String word) {
    try {
      return ValueTypes.path().parse(word);
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException("the path is " + e.getMessage());
    }
  }
}
