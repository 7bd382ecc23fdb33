package io.quorate.raftqueue.api.catalog;

import io.quorate.raftqueue.system.PlainText;
import java.math.BigDecimal;
import java.util.Collection;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Writes the line {@code quorate queue change …} that a user can paste into a shell. */
public final class ChangeCommand {

  public static final String NAME = "quorate queue change";

  /** The command line sends numbers as doubles. */
  private static final long MAX_INTEGER = 999_999_999_999_999L;

  private ChangeCommand() {}

  /**
   * The command that gives a queue other arguments.
   *
   * @param names of the arguments to set, or to remove if {@code arguments} lacks them
   */
  public static String of(
      QueueDefinition queue, Collection<String> names, Map<String, Object> arguments) {
    StringBuilder options = new StringBuilder(PlainText.vhostOption(queue.vhost()));
    for (String name : new TreeSet<>(names)) {
      options.append(' ').append(option(name, arguments.get(name)));
    }
    // No option can follow the "--" that such a name needs.
    return queue.name().startsWith("-")
        ? NAME + options + " " + PlainText.shellOperand(queue.name())
        : NAME + " " + PlainText.shellWord(queue.name()) + options;
  }

  private static String option(String name, @Nullable Object value) {
    if (value == null) {
      return "--remove-argument " + name;
    }
    boolean needsText = value instanceof String text && text.matches("-?[0-9]+|true|false");
    String text =
        value instanceof Double fraction && Double.isFinite(fraction)
            ? BigDecimal.valueOf(fraction).toPlainString()
            : value.toString();
    return (needsText ? "--text-argument " : "--argument ")
        + name
        + "="
        + PlainText.shellWord(text);
  }

  /** As {@link #of}; null if no command that can be typed would set exactly these values. */
  public static @Nullable String ifExact(
      QueueDefinition queue, Collection<String> names, Map<String, Object> arguments) {
    String command = of(queue, names, arguments);
    boolean isExact =
        names.stream()
            .filter(arguments::containsKey)
            .allMatch(name -> canBeTyped(name, arguments.get(name)));
    return isExact && PlainText.printable(command).equals(command) ? command : null;
  }

  private static boolean canBeTyped(String name, @Nullable Object value) {
    if (FieldValues.isInteger(value) && value instanceof Number number) {
      return number.longValue() >= -MAX_INTEGER && number.longValue() <= MAX_INTEGER;
    }
    QueueArgument row = QueueArgument.find(name);
    return value instanceof String
        || value instanceof Boolean
        || (row != null && row.validValues().type() == Double.class); // its forms count as equal
  }
}
