package io.quorate.raftqueue.pattern;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether every node can afford the pattern of a policy. {@link Re2Cost} overrates a list
 * of names, because RE2/J merges their common beginnings, and a search descends into one name at a
 * time. So a large text is compiled if that is safe, and its real program is measured.
 */
public final class PolicyPatternCost {

  private static final int MAX_SIZE = 400_000;

  /**
   * The compiler descends for each parenthesis, for each part that alternatives share, and for each
   * optional copy of a repetition. This bound leaves room for the library's widest range, {@code
   * {0,1000}}.
   */
  private static final int MAX_ALTERNATIVE = 1_050;

  private static final int MAX_INSTRUCTIONS = 100_000;

  /**
   * A search takes a frame of the stack for each instruction between two characters. A stack of 1
   * MiB holds about 4,800 of them.
   */
  private static final int MAX_DEPTH = 3_200;

  private PolicyPatternCost() {}

  /** Returns why no policy may have this pattern, or null. The syntax is not checked. */
  public static @Nullable String problem(String text) {
    long size = Re2Cost.sizeUpTo(text, MAX_SIZE);
    if (size > MAX_SIZE) {
      return tooLarge("a size of at most " + MAX_SIZE + " with its repetitions written out");
    }
    String caseProblem = Re2Cost.caseProblem(text);
    if (caseProblem != null || size <= Re2Cost.MAX_SIZE) {
      return caseProblem;
    } else if (longestAlternative(text) + highestCount(text) > MAX_ALTERNATIVE) {
      return tooLarge("at most " + MAX_ALTERNATIVE + " parts in each alternative");
    } else if (lengthOfUnicodeClasses(text) > Re2Cost.MAX_SIZE) {
      return tooLarge("at most " + Re2Cost.MAX_SIZE + " characters in its classes beyond ASCII");
    }
    try {
      return programProblem(Pattern.compile(text));
    } catch (PatternSyntaxException e) {
      return null; // Such a text is refused later, or it becomes a BoundedPattern.
    }
  }

  private static String tooLarge(String expected) {
    return "too large: expected " + expected;
  }

  /** Counts the tokens on the longest way through the text that takes one side of each choice. */
  private static int longestAlternative(String text) {
    record Group(int start, int longest) {}
    Deque<Group> outer = new ArrayDeque<>();
    Group group = new Group(0, 0);
    int length = 0;
    int longest = 0;
    Matcher token = Re2Cost.TOKEN.matcher(text);
    while (token.find()) {
      char first = text.charAt(token.start());
      if (first == '|') {
        group = new Group(group.start(), Math.max(group.longest(), length));
        length = group.start();
      } else if (first == '(' && token.group("flags") == null) {
        outer.push(group);
        length++;
        group = new Group(length, length);
      } else if (first == ')' && !outer.isEmpty()) {
        length = Math.max(group.longest(), length) + 1;
        group = outer.pop();
      } else {
        length += token.group("quoted") == null ? 1 : token.group().length();
      }
      longest = Math.max(longest, length);
    }
    return longest;
  }

  private static int highestCount(String text) {
    int highest = 0;
    Matcher token = Re2Cost.TOKEN.matcher(text);
    while (token.find()) {
      String max = token.group("max");
      if (max != null && !max.isEmpty()) {
        highest = Math.max(highest, Integer.parseInt(max));
      }
    }
    return highest;
  }

  /** Such a class is one instruction, but it can take kilobytes and a millisecond to compile. */
  private static int lengthOfUnicodeClasses(String text) {
    return Re2Cost.TOKEN
        .matcher(text)
        .results()
        .map(MatchResult::group)
        .filter(PolicyPatternCost::isUnicodeClass)
        .mapToInt(String::length)
        .sum();
  }

  private static boolean isUnicodeClass(String token) {
    return token.contains("\\p")
        || token.contains("\\P")
        || (token.startsWith("[")
            && (token.contains("\\x{") || token.chars().anyMatch(one -> one > 0x7f)));
  }

  private static @Nullable String programProblem(Pattern pattern) {
    int size = pattern.programSize();
    if (size > MAX_INSTRUCTIONS) {
      return tooLarge("at most " + MAX_INSTRUCTIONS + " instructions, got " + size);
    }
    return isShallow(new Re2Program(pattern), size)
        ? null
        : tooLarge(
            "at most " + MAX_DEPTH + " choices at one place, and no loop over an empty text");
  }

  /**
   * Each round removes the instructions to which no other one leads without reading a character. So
   * only a way that is too long, or that runs in a circle, outlasts all rounds.
   */
  private static boolean isShallow(Re2Program program, int size) {
    int[] predecessors = new int[size];
    for (int number = 0; number < size; number++) {
      successors(program, number).forEach(next -> predecessors[next]++);
    }
    List<Integer> round =
        IntStream.range(0, size).filter(number -> predecessors[number] == 0).boxed().toList();
    int left = size;
    for (int depth = 0; depth < MAX_DEPTH; depth++) {
      left -= round.size();
      List<Integer> freed = new ArrayList<>();
      for (int number : round) {
        for (int next : successors(program, number)) {
          if (--predecessors[next] == 0) {
            freed.add(next);
          }
        }
      }
      round = freed;
    }
    return left == 0;
  }

  private static List<Integer> successors(Re2Program program, int number) {
    return switch (program.code(number)) {
      case Re2Program.CHOICE, Re2Program.CHOICE_OF_A_MATCH ->
          List.of(program.next(number), program.argument(number));
      case Re2Program.GROUP, Re2Program.ANCHOR, Re2Program.NOTHING -> List.of(program.next(number));
      default -> List.of();
    };
  }
}
