package io.quorate.admin.cli.command;

import picocli.CommandLine.TypeConversionException;

/** A word of the form {@code NAME=VALUE}. The maps of picocli would give quotes a meaning. */
public record Pair(String name, String value) {

  public static Pair parse(String word) {
    int equals = word.indexOf('=');
    if (equals < 0) {
      throw new TypeConversionException("expected NAME=VALUE, got '" + word + "'");
    }
    return new Pair(word.substring(0, equals), word.substring(equals + 1));
  }
}
