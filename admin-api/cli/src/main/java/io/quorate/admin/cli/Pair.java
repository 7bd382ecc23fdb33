package io.quorate.admin.cli;

import picocli.CommandLine.TypeConversionException;

/** A word of the form {@code NAME=VALUE}. The maps of picocli would give quotes a meaning. */
record Pair(String name, String value) {

  static Pair parse(String word) {
    int equals = word.indexOf('=');
    if (equals < 0) {
      throw new TypeConversionException("expected NAME=VALUE, got '" + word + "'");
    }
    return new Pair(word.substring(0, equals), word.substring(equals + 1));
  }
}
