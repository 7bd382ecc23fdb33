package io.quorate.raftqueue.pattern;

import com.google.re2j.Pattern;
import java.lang.reflect.Field;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads the instructions to which RE2/J has compiled an expression. They are not public. */
public final class Re2Program {

  // These are the library's codes of the instructions that read no character.
  public static final int CHOICE = 1;
  public static final int CHOICE_OF_A_MATCH = 2;
  public static final int GROUP = 3;
  public static final int ANCHOR = 4;
  public static final int NOTHING = 7;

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

  private final Object program;
  private final Object[] instructions;

  public Re2Program(Pattern pattern) {
    program = read(PROGRAM, read(ENGINE, pattern));
    instructions = (Object[]) read(INSTRUCTIONS, program);
  }

  /** Returns the number of the first instruction. */
  public int start() {
    return (int) read(START, program);
  }

  public int code(int number) {
    return (int) read(CODE, instructions[number]);
  }

  public int next(int number) {
    return (int) read(NEXT, instructions[number]);
  }

  /** The argument of a choice is the number of its second successor. */
  public int argument(int number) {
    return (int) read(ARGUMENT, instructions[number]);
  }

  /** Returns one character, or the first and the last one of each range. */
  public int[] ranges(int number) {
    return readOrNull(RANGES, instructions[number]) instanceof int[] some ? some : new int[0];
  }

  private static Object read(Field field, Object owner) {
    return Objects.requireNonNull(readOrNull(field, owner));
  }

  private static @Nullable Object readOrNull(Field field, Object owner) {
    try {
      return field.get(owner);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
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
}
