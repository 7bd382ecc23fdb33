package io.quorate.admin.cli.text;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Phrases that many commands print. */
public final class Words {

  /** The help of the option {@code --plan}. */
  public static final String PLAN = "Only show what would happen.";

  private Words() {}

  /** What follows the result of a change that was not made. */
  public static String onlyPlanned(boolean plan) {
    return plan ? " (only a plan)" : "";
  }

  /** A number of things, such as 3,400 messages. */
  public static String count(long number, String thing) {
    return String.format(Locale.ROOT, "%,d %s%s", number, thing, number == 1 ? "" : "s");
  }

  public static String list(List<Integer> nodes) {
    return nodes.stream().map(String::valueOf).collect(Collectors.joining(", "));
  }
}
