package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.pattern.BoundedPattern;
import io.quorate.raftqueue.pattern.BoundedPattern.Result;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/**
 * The pattern of a policy: a regular expression of Perl. RE2 searches in linear time, but cannot
 * look around or refer back. For such patterns Java's engine searches, with a bound on its steps:
 * every replica searches while it applies an entry, and one pattern must not stop them all.
 * Immutable.
 */
final class PolicyPattern {

  private static final int MAX_LENGTH = 1024;

  /** Enough for a search that is quadratic in the longest name. */
  private static final int MAX_STEPS = 200_000;

  /** Characters that stand for themselves, without one that a quantifier may make optional. */
  private static final Pattern LITERAL_START =
      Pattern.compile("\\^((?:[\\w/:-]|\\\\[./:-]){0,255})(?![?*{(]|\\\\[QE])");

  private final Function<String, Result> search;

  /** Each name begins with it for which {@link #search} does not say "not found". */
  final String prefix;

  private PolicyPattern(String prefix, Function<String, Result> search) {
    this.prefix = prefix;
    this.search = search;
  }

  /** An invalid pattern is undecided for every name. */
  static PolicyPattern of(String text) {
    try {
      return compile(text);
    } catch (IllegalArgumentException e) {
      return new PolicyPattern("", name -> Result.UNDECIDED);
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

  /** Whether it is found in a name, or is undecided. */
  boolean mayMatch(String name) {
    return name.startsWith(prefix) && search(name) != Result.NOT_FOUND;
  }

  private static PolicyPattern compile(String text) {
    Matcher start = LITERAL_START.matcher(text);
    String prefix =
        !text.contains("|") && start.lookingAt() ? start.group(1).replace("\\", "") : "";
    try {
      com.google.re2j.Pattern linear = com.google.re2j.Pattern.compile(text);
      return new PolicyPattern(prefix, name -> Result.of(linear.matcher(name).find()));
    } catch (com.google.re2j.PatternSyntaxException e) {
      return new PolicyPattern(prefix, backtracking(text)::search);
    }
  }

  private static BoundedPattern backtracking(String text) {
    if (text.length() > MAX_LENGTH) {
      throw new IllegalArgumentException(
          "expected RE2 syntax, or at most %d characters, got %d"
              .formatted(MAX_LENGTH, text.length()));
    }
    try {
      return BoundedPattern.compilePerl(text, MAX_STEPS);
    } catch (PatternSyntaxException e) {
      throw new IllegalArgumentException(e.getDescription() + ": " + text, e);
    }
  }
}
