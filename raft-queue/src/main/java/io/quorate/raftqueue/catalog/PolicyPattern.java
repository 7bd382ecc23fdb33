package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.pattern.BoundedPattern;
import io.quorate.raftqueue.api.pattern.BoundedPattern.Result;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/**
 * The pattern of a policy: a regular expression in the syntax of RE2, which may also look ahead and
 * behind. RE2 searches in linear time, but cannot look around. For such patterns Java's engine
 * searches, with a bound on its steps: every replica searches while it applies an entry, and one
 * pattern must not stop them all. Immutable.
 */
final class PolicyPattern {

  private static final int MAX_LENGTH = 1024;

  /** Enough for a search that is quadratic in the longest name. */
  private static final int MAX_STEPS = 200_000;

  /** An escape, a character class, the beginning of a group, flags, or any other character. */
  private static final Pattern TOKEN =
      Pattern.compile(
          "\\\\[pPx]\\{[^}]*}|\\\\.|\\[\\^?+]?+(?:\\\\.|[^]\\\\])*+]|\\(\\?(?:<?[=!]|[a-zA-Z-]*[:)])|.",
          Pattern.DOTALL);

  private static final Set<String> LOOK_AROUND = Set.of("(?=", "(?!", "(?<=", "(?<!");

  private final Function<String, Result> search;

  private PolicyPattern(Function<String, Result> search) {
    this.search = search;
  }

  /** An invalid pattern is undecided for every name. */
  static PolicyPattern of(String text) {
    try {
      return compile(text);
    } catch (IllegalArgumentException e) {
      return new PolicyPattern(name -> Result.UNDECIDED);
    }
  }

  /** Why a text is no pattern; null if it is one. */
  static @Nullable String problem(String text) {
    try {
      compile(text);
      return null;
    } catch (IllegalArgumentException e) {
      return e.getMessage();
    }
  }

  /** Searches anywhere in a name. */
  Result search(String name) {
    return search.apply(name);
  }

  private static PolicyPattern compile(String text) {
    try {
      com.google.re2j.Pattern linear = re2(text);
      return new PolicyPattern(name -> Result.of(linear.matcher(name).find()));
    } catch (IllegalArgumentException e) {
      if (LOOK_AROUND.stream().noneMatch(text::contains)) {
        throw e;
      }
      return new PolicyPattern(withLookAround(text)::search);
    }
  }

  private static com.google.re2j.Pattern re2(String text) {
    try {
      return com.google.re2j.Pattern.compile(text);
    } catch (com.google.re2j.PatternSyntaxException e) {
      throw new IllegalArgumentException(e.getDescription() + ": " + e.getPattern(), e);
    }
  }

  private static BoundedPattern withLookAround(String text) {
    if (text.length() > MAX_LENGTH) {
      throw new IllegalArgumentException(
          "expected at most %d characters with look-ahead or look-behind, got %d"
              .formatted(MAX_LENGTH, text.length()));
    }
    StringBuilder plain = new StringBuilder();

    for (Matcher tokens = TOKEN.matcher(text); tokens.find(); ) {
      String token = tokens.group();
      if (token.equals("\\Q") || (token.startsWith("[") && isAmbiguousClass(token))) {
        throw new IllegalArgumentException(
            "not supported together with look-ahead or look-behind: " + token);
      }
      plain.append(LOOK_AROUND.contains(token) ? "(?:" : token);
    }
    re2(plain.toString()); // refuses all else that only Java has, such as back references
    try {
      return BoundedPattern.compile(text, MAX_STEPS);
    } catch (PatternSyntaxException e) {
      throw new IllegalArgumentException(e.getDescription() + ": " + text, e);
    }
  }

  /** Java gives {@code [[:alpha:]]} and {@code [a&&b]} another meaning than RE2 and RabbitMQ do. */
  private static boolean isAmbiguousClass(String token) {
    String unescaped = token.substring(1).replaceAll("\\\\.", "_");
    return unescaped.contains("[") || unescaped.contains("&&");
  }
}
