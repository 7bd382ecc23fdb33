package io.quorate.raftqueue.pattern;

import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/**
 * A regular expression that is searched for in the names of resources. An empty one is found in the
 * empty name only, as in RabbitMQ. A search takes a bounded number of steps. Immutable.
 */
public final class NamePattern {

  /** Found in every name. */
  public static final NamePattern ALL = new NamePattern(".*", null);

  private static final int MAX_LENGTH = 1024;

  /**
   * A search that takes more finds nothing: {@code (a+)+$} would take hours. It is enough to try
   * each part of the longest pattern at each position of the longest name.
   */
  private static final int MAX_STEPS = 500_000;

  private static final BoundedPattern NOTHING = BoundedPattern.compile("(?!)", MAX_STEPS);

  /** Found in no name. */
  public static final NamePattern NONE = new NamePattern("(?!)", NOTHING);

  private final String text;
  private final @Nullable BoundedPattern pattern;

  private NamePattern(String text, @Nullable BoundedPattern pattern) {
    this.text = text;
    this.pattern = pattern;
  }

  /** An invalid expression is found in no name. */
  public static NamePattern of(String text) {
    if (text.equals(ALL.text)) {
      return ALL;
    }
    try {
      return new NamePattern(text, compile(text.isEmpty() ? "^$" : text));
    } catch (PatternSyntaxException e) {
      return new NamePattern(text, NOTHING);
    }
  }

  /** Why a text is no regular expression for names; null if it is one. */
  public static @Nullable String problem(String text) {
    if (text.length() > MAX_LENGTH) {
      return "expected at most " + MAX_LENGTH + " characters, got " + text.length();
    }
    try {
      compile(text);
      return null;
    } catch (PatternSyntaxException e) {
      return e.getDescription() + ": " + e.getPattern();
    }
  }

  /**
   * Stored patterns from level 1 have Java's syntax, so that comes first, unless it is surely not
   * meant.
   */
  private static BoundedPattern compile(String text) {
    if (PerlSyntax.hasNamedClass(text)) {
      return BoundedPattern.compilePerl(text, MAX_STEPS);
    }
    try {
      return BoundedPattern.compile(text, MAX_STEPS);
    } catch (PatternSyntaxException e) {
      return BoundedPattern.compilePerl(text, MAX_STEPS);
    }
  }

  public boolean isFoundIn(String name) {
    return pattern == null || pattern.search(name) == BoundedPattern.Result.FOUND;
  }

  /**
   * As {@link #isFoundIn} for all names of one request, which share a bound on their steps. For one
   * thread.
   *
   * @param tooCostly is thrown when a search reaches the bound
   */
  public Predicate<String> series(Supplier<RuntimeException> tooCostly) {
    if (pattern == null) {
      return name -> true;
    }
    Function<String, BoundedPattern.Result> search = pattern.series();
    return name ->
        switch (search.apply(name)) {
          case FOUND -> true;
          case NOT_FOUND -> false;
          case UNDECIDED -> throw tooCostly.get();
        };
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof NamePattern that && text.equals(that.text);
  }

  @Override
  public int hashCode() {
    return text.hashCode();
  }

  /** The expression. */
  @Override
  public String toString() {
    return text;
  }
}
