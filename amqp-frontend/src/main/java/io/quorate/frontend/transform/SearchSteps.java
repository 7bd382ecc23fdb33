package io.quorate.frontend.transform;

import com.google.re2j.Pattern;
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.Objects;

/**
 * Counts the instructions that RE2/J would visit in a search. The worst case is a hundred times the
 * usual one, and the library neither counts nor stops. So this walks through its compiled program,
 * which is not public. Not thread-safe.
 */
final class SearchSteps {
  // The library's codes of instructions.
  private static final int CHOICE = 1;
  private static final int CHOICE_OF_A_MATCH = 2;
  private static final int GROUP = 3;
  private static final int ANCHOR = 4;
  private static final int NOTHING = 7;

  /** The argument of an anchor for the start of the text. */
  private static final int TEXT_START = 4;

  private static final Field ENGINE = field(Pattern.class, "re2");
  private static final Field PROGRAM = field(ENGINE.getType(), "prog");
  private static final Field START = field(PROGRAM.getType(), "start");
  private static final Field INSTRUCTIONS = field(PROGRAM.getType(), "inst");
  private static final Class<?> INSTRUCTION =
      Objects.requireNonNull(INSTRUCTIONS.getType().getComponentType());
  private static final Field CODE = field(INSTRUCTION, "op");
  private static final Field NEXT = field(INSTRUCTION, "out");
  private static final Field ARGUMENT = field(INSTRUCTION, "arg");
  private static final Field RANGES = field(INSTRUCTION, "runes");

  private static final class Instruction {
    final int code;
    final int next;
    final int argument;

    /** One character, or the first and the last one of each range. */
    final int[] ranges;

    int visitedAt = -1;

    Instruction(Object compiled) throws IllegalAccessException {
      code = CODE.getInt(compiled);
      next = NEXT.getInt(compiled);
      argument = ARGUMENT.getInt(compiled);
      ranges = RANGES.get(compiled) instanceof int[] some ? some : new int[0];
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

  private SearchSteps(Pattern pattern) throws IllegalAccessException {
    Object compiled = PROGRAM.get(ENGINE.get(pattern));
    Object[] instructions = (Object[]) INSTRUCTIONS.get(compiled);
    start = START.getInt(compiled);
    program = new Instruction[pattern.programSize()];
    reached = new int[program.length];
    for (int i = 0; i < program.length; i++) {
      program[i] = new Instruction(instructions[i]);
    }
  }

  private static Field field(Class<?> type, String name) {
    try {
      Field field = type.getDeclaredField(name);
      field.setAccessible(true);
      return field;
    } catch (NoSuchFieldException e) {
      throw new IllegalStateException("unknown version of RE2/J", e);
    }
  }

  /**
   * The steps of a search that goes on to the end of the text, and passes each anchor but that for
   * its start. It stops counting beyond the limit.
   */
  static long count(Pattern pattern, String text, long limit) {
    try {
      return new SearchSteps(pattern).walk(text, limit);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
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
      case CHOICE, CHOICE_OF_A_MATCH -> {
        visit(one.next, position, point);
        visit(one.argument, position, point);
      }
      case GROUP, NOTHING -> visit(one.next, position, point);
      case ANCHOR -> {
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
