package io.quorate.frontend.transform;

import com.google.re2j.Pattern;
import io.quorate.raftqueue.pattern.Re2Program;
import java.util.Arrays;

/**
 * Counts the instructions that RE2/J would visit in a search. The worst case is a hundred times the
 * usual one, and the library neither counts nor stops. So this walks through its compiled program,
 * which is not public. Not thread-safe.
 */
final class SearchSteps {
  /** The argument of an anchor for the start of the text. */
  private static final int TEXT_START = 4;

  private static final class Instruction {
    final int code;
    final int next;
    final int argument;

    /** One character, or the first and the last one of each range. */
    final int[] ranges;

    int visitedAt = -1;

    Instruction(Re2Program compiled, int number) {
      code = compiled.code(number);
      next = compiled.next(number);
      argument = compiled.argument(number);
      ranges = compiled.ranges(number);
    }

    /** A single character has an argument if its case is ignored. */
    boolean accepts(int point) {
      if (ranges.length == 1) {
        return point == ranges[0] || (argument != 0 && fold(point) == fold(ranges[0]));
      }
      int place = Arrays.binarySearch(ranges, point);
      return place >= 0 || place % 2 == 0;
    }

    private static int fold(int point) {
      return Character.toLowerCase(Character.toUpperCase(point));
    }
  }

  private final Instruction[] program;
  private final int start;

  /** Where the search goes on at the next character. */
  private int[] reached;

  private int reachedCount;
  private long steps;

  private SearchSteps(Pattern pattern) {
    Re2Program compiled = new Re2Program(pattern);
    start = compiled.start();
    program = new Instruction[pattern.programSize()];
    reached = new int[program.length];
    for (int i = 0; i < program.length; i++) {
      program[i] = new Instruction(compiled, i);
    }
  }

  /**
   * The steps of a search that goes on to the end of the text, and passes each anchor but that for
   * its start. It stops counting beyond the limit.
   */
  static long count(Pattern pattern, String text, long limit) {
    return new SearchSteps(pattern).walk(text, limit);
  }

  private long walk(String text, long limit) {
    int[] spare = new int[program.length];
    int position = 0;
    while (position < text.length() && steps <= limit) {
      int point = text.codePointAt(position);
      int[] current = reached;
      int count = reachedCount;
      reached = spare;
      reachedCount = 0;
      visit(start, position, point);
      for (int i = 0; i < count; i++) {
        visit(current[i], position, point);
      }
      spare = current;
      position += Character.charCount(point);
    }
    return steps;
  }

  private void visit(int number, int position, int point) {
    Instruction one = program[number];
    if (one.visitedAt == position) {
      return;
    }
    one.visitedAt = position;
    steps++;
    switch (one.code) {
      case Re2Program.CHOICE, Re2Program.CHOICE_OF_A_MATCH -> {
        visit(one.next, position, point);
        visit(one.argument, position, point);
      }
      case Re2Program.GROUP, Re2Program.NOTHING -> visit(one.next, position, point);
      case Re2Program.ANCHOR -> {
        if (one.argument != TEXT_START || position == 0) {
          visit(one.next, position, point);
        }
      }
      default -> { // a match and a failure accept no character
        if (one.accepts(point)) {
          reached[reachedCount++] = one.next;
        }
      }
    }
  }
}
