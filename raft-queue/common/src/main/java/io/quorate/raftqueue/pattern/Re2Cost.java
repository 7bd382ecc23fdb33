package io.quorate.raftqueue.pattern;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Tells from its text what a regular expression would cost RE2/J. That library searches in linear
 * time, but has no bound on what it compiles: it writes repetitions out, and it follows choices by
 * recursion.
 */
public final class Re2Cost {
  static final int MAX_SIZE = 20_000;

  /**
   * The size of a choice, an anchor or a parenthesis. Each takes a frame of the stack during a
   * search.
   */
  private static final int OPERATOR = 10;

  /** The library refuses a higher count before it writes anything out. */
  private static final int MAX_COUNT = 1_000;

  // The library looks for the other cases of these old Cyrillic letters in an endless loop.
  private static final int FIRST_ENDLESS = 0x1c80;
  private static final int LAST_ENDLESS = 0x1c88;

  private static final String ESCAPE = "\\\\(?:x\\{\\p{XDigit}++}|x..|[0-7]{1,3}+|.)";
  private static final String SET = "\\\\[pP](?:\\{[\\w^]*+}|.)|\\\\[dDsSwW]";
  private static final String MEMBER = "(?:" + ESCAPE + "|[^]])";
  private static final String RANGE_END = "(?:-" + MEMBER + ")?+";
  static final Pattern TOKEN =
      Pattern.compile(
          String.join(
              "|",
              "(?s)\\\\Q(?<quoted>.*?)(?:\\\\E|\\z)",
              "\\[\\^?+(?:]"
                  + RANGE_END
                  + ")?+(?:\\[:\\^?[a-z]++:]|"
                  + SET
                  + "|"
                  + MEMBER
                  + RANGE_END
                  + ")*+]?",
              "(?<flags>\\(\\?[a-zA-Z-]*+\\))",
              "\\((?:\\?[a-zA-Z-]*+:)?",
              "\\{(?<min>\\d{1,4})(?:,(?<max>\\d{0,4}))?}",
              SET,
              ESCAPE,
              "."));
  private static final Pattern IGNORES_CASE = Pattern.compile("\\(\\?[msU]*+i");
  private static final Pattern CHARACTER =
      Pattern.compile("(?s)\\\\x\\{0*(\\p{XDigit}{1,6})}|\\\\?.");

  private static final Set<String> ANCHORS = Set.of("^", "$", "\\A", "\\z", "\\b", "\\B");

  private Re2Cost() {}

  /** Why the library must not get this text; null if it may. The syntax is not checked. */
  public static @Nullable String problem(String text) {
    if (size(text) > MAX_SIZE) {
      return "too large: expected a size of at most "
          + MAX_SIZE
          + " with its repetitions written out";
    }
    return caseProblem(text);
  }

  static @Nullable String caseProblem(String text) {
    return IGNORES_CASE.matcher(text).find()
            && TOKEN.matcher(text).results().anyMatch(token -> hasEndlessLetter(token.group()))
        ? "with the flag i: expected none of the characters U+1C80 to U+1C88, also not in a range"
        : null;
  }

  /**
   * An upper bound of the instructions that the text adds to a program. It stops counting beyond
   * the limit.
   */
  public static long size(String text) {
    return sizeUpTo(text, MAX_SIZE);
  }

  private static long size(String text, int operator, int limit) {
    if (text.length() > limit) {
      return text.length();
    }
    Deque<Long> groupStarts = new ArrayDeque<>();
    long size = 0;
    long atomStart = 0; // a repetition copies all from here on
    Matcher token = TOKEN.matcher(text);
    while (size <= limit && token.find()) {
      String quoted = token.group("quoted");
      String min = token.group("min");
      char first = text.charAt(token.start());
      if (quoted != null) {
        size += quoted.length();
        atomStart = quoted.isEmpty() ? atomStart : size - 1;
      } else if (min != null) {
        size +=
            token.group().length()
                + copies(size - atomStart, Integer.parseInt(min), token.group("max"), operator);
      } else if (token.group("flags") != null || "|*+?".indexOf(first) >= 0) {
        size += operator;
      } else if (first == '(') {
        groupStarts.push(size);
        size += operator;
      } else if (first == ')' && !groupStarts.isEmpty()) {
        atomStart = groupStarts.pop();
        size += operator;
      } else {
        atomStart = size;
        size += ANCHORS.contains(token.group()) ? operator : 1;
      }
    }
    return Math.max(size, text.length());
  }

  static long sizeUpTo(String text, int limit) {
    return size(text, OPERATOR, limit);
  }

  /** About the instructions of the program. A search visits each at most once for a character. */
  public static long instructions(String text) {
    return size(text, 1, MAX_SIZE);
  }

  /** What a repetition adds to its atom. */
  private static long copies(long atom, int min, @Nullable String max, int operator) {
    long most =
        max == null ? min : max.isEmpty() ? Math.min(MAX_COUNT, min + 1) : Integer.parseInt(max);
    return most > MAX_COUNT ? 0 : atom * Math.max(0, most - 1) + operator * Math.max(0, most - min);
  }

  private static boolean hasEndlessLetter(String token) {
    int[] points =
        CHARACTER
            .matcher(token)
            .results()
            .mapToInt(
                one ->
                    one.group(1) == null
                        ? token.codePointBefore(one.end())
                        : Integer.parseInt(one.group(1), 16))
            .toArray();
    for (int i = 0; i < points.length; i++) {
      boolean endsRange = token.startsWith("[") && i > 2 && points[i - 1] == '-';
      int lowest = endsRange ? Math.min(points[i - 2], points[i]) : points[i];
      if (lowest <= LAST_ENDLESS && points[i] >= FIRST_ENDLESS) {
        return true;
      }
    }
    return false;
  }
}
