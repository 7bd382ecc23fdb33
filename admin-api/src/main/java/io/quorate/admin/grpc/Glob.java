package io.quorate.admin.grpc;

import io.quorate.raftqueue.pattern.Wildcards;
import java.util.ArrayList;
import java.util.List;

/**
 * A name pattern: {@code *} matches any characters, {@code ?} one character, and {@code \} escapes
 * the next character.
 */
final class Glob {

  static final int MAX_LENGTH = 512;

  private final Wildcards wildcards;

  private Glob(int[] tokens) {
    this.wildcards = new Wildcards(tokens);
  }

  /** An empty pattern matches all names. Refuses an invalid pattern with INVALID_ARGUMENT. */
  static Glob parse(String pattern) {
    if (pattern.length() > MAX_LENGTH) {
      throw Replies.invalid(
          "name_pattern is too long: expected at most "
              + MAX_LENGTH
              + " characters, got "
              + pattern.length());
    }
    int[] points = (pattern.isEmpty() ? "*" : pattern).codePoints().toArray();
    List<Integer> tokens = new ArrayList<>(points.length);
    for (int i = 0; i < points.length; i++) {
      switch (points[i]) {
        case '*' -> tokens.add(Wildcards.ANY_TEXT);
        case '?' -> tokens.add(Wildcards.ANY_CHARACTER);
        case '\\' -> {
          if (++i == points.length) {
            throw Replies.invalid(
                "name_pattern ends with a backslash: expected a character after it, such as \\\\");
          }
          tokens.add(points[i]);
        }
        default -> tokens.add(points[i]);
      }
    }
    return new Glob(tokens.stream().mapToInt(Integer::intValue).toArray());
  }

  boolean matches(String name) {
    return wildcards.matches(name);
  }
}
