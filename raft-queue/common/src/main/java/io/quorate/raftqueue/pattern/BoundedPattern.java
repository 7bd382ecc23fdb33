package io.quorate.raftqueue.pattern;

import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * A regular expression of Java whose search takes a bounded number of steps. Java's engine has no
 * such bound, so the searched name counts how often the engine asks for a character or for its
 * length. Immutable.
 */
public final class BoundedPattern {

  /** The result of a search. */
  public enum Result {
    FOUND,
    NOT_FOUND,
    /** The search has reached its bound. */
    UNDECIDED;

    public static Result of(boolean isFound) {
      return isFound ? FOUND : NOT_FOUND;
    }
  }

  private static final long STEPS_OF_A_SERIES = 20_000_000;
  private static final long STEPS_OF_A_CHARACTER = 100;

  private final Pattern counting;
  private final int maxSteps;

  private BoundedPattern(Pattern counting, int maxSteps) {
    this.counting = counting;
    this.maxSteps = maxSteps;
  }

  /**
   * Compiles an expression.
   *
   * @throws PatternSyntaxException if the text is no regular expression
   */
  public static BoundedPattern compile(String text, int maxSteps) {
    Pattern.compile(text); // The rewriting expects a valid text, and an error must quote this one.
    return new BoundedPattern(Pattern.compile(CountedSteps.addTo(text)), maxSteps);
  }

  /**
   * Compiles an expression in the syntax of Perl, which RabbitMQ has.
   *
   * @throws PatternSyntaxException if the text is no regular expression
   */
  public static BoundedPattern compilePerl(String text, int maxSteps) {
    try {
      return compile(PerlSyntax.toJava(text), maxSteps);
    } catch (PatternSyntaxException e) {
      throw new PatternSyntaxException(e.getDescription(), text, -1);
    }
  }

  /** Searches anywhere in a name. */
  public Result search(String name) {
    return search(new CountedName(name, maxSteps));
  }

  /**
   * Searches in many names, with one bound for all of them that grows with their lengths. For one
   * thread.
   */
  Function<String, Result> series() {
    return new Function<>() {
      private long stepsLeft = STEPS_OF_A_SERIES;

      @Override
      public Result apply(String name) {
        stepsLeft += STEPS_OF_A_CHARACTER * name.length();
        int allowed = (int) Math.min(maxSteps, stepsLeft);
        CountedName counted = new CountedName(name, allowed);
        Result result = search(counted);
        stepsLeft -= allowed - counted.stepsLeft;
        return result;
      }
    };
  }

  private Result search(CountedName name) {
    try {
      // With transparent bounds each look-ahead asks for the length.
      return Result.of(counting.matcher(name).useTransparentBounds(true).find());
    } catch (TooManySteps | StackOverflowError e) {
      return Result.UNDECIDED;
    }
  }

  private static final class TooManySteps extends RuntimeException {
    private static final long serialVersionUID = 1L;

    TooManySteps() {
      super(null, null, false, false);
    }
  }

  /** A name that counts each access as a step. */
  private static final class CountedName implements CharSequence {
    private final String name;
    private int stepsLeft;

    CountedName(String name, int maxSteps) {
      this.name = name;
      this.stepsLeft = maxSteps;
    }

    private String step() {
      if (--stepsLeft < 0) {
        throw new TooManySteps();
      }
      return name;
    }

    @Override
    public char charAt(int index) {
      return step().charAt(index);
    }

    @Override
    public int length() {
      return step().length();
    }

    @Override
    public CharSequence subSequence(int start, int end) {
      return step().subSequence(start, end);
    }

    @Override
    public String toString() {
      return name;
    }
  }
}
