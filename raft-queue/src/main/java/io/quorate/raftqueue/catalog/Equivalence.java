package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.ChangeCommand;
import io.quorate.raftqueue.api.catalog.FieldValues;
import io.quorate.raftqueue.catalog.CommandResult.Refused;
import io.quorate.raftqueue.catalog.routing.TableValues;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Compares a declaration with the existing exchange or queue and keeps the first difference. */
final class Equivalence {

  private final String subject;
  private final List<String> differing = new ArrayList<>();
  private @Nullable Refused difference;

  /**
   * @param subject the exchange or queue in error texts
   */
  Equivalence(String subject) {
    this.subject = subject;
  }

  Equivalence property(String name, Object received, Object current) {
    if (!received.equals(current)) {
      refuse(name, "received '" + received + "' but current is '" + current + "'");
    }
    return this;
  }

  /** Compares the {@code relevant} arguments in order of their names. */
  Equivalence arguments(
      Map<String, Object> received, Map<String, Object> current, Predicate<String> relevant) {
    TreeSet<String> names = new TreeSet<>(received.keySet());
    names.addAll(current.keySet());
    for (String name : names) {
      if (relevant.test(name)
          && (received.containsKey(name) != current.containsKey(name)
              || !FieldValues.same(received.get(name), current.get(name)))) {
        boolean both = received.containsKey(name) && current.containsKey(name);
        refuse(
            name,
            "received "
                + text(name, received, both)
                + " but current is "
                + text(name, current, both));
      }
    }
    return this;
  }

  /** The first difference, or null. */
  @Nullable Refused difference() {
    return difference;
  }

  /**
   * The first difference with a command that ends all of them. A reply must not cut the command,
   * because the rest could be valid and set a lower limit. So the values yield first, since the
   * command has the received ones too.
   */
  Refused differenceWith(String command) {
    Refused bare = Objects.requireNonNull(difference);
    String advice = "; run: " + command;
    return new Refused(
        bare.reason(),
        bare.text() + advice,
        List.of(
            headline(differing.get(0)) + advice,
            bare.text() + "; see '" + ChangeCommand.NAME + " --help'",
            bare.text()));
  }

  /** The names of all properties and arguments that differ. */
  List<String> differing() {
    return differing;
  }

  private void refuse(String name, String text) {
    differing.add(name);
    if (difference == null) {
      difference = Refusals.precondition(headline(name) + ": " + text);
    }
  }

  private String headline(String name) {
    return "inequivalent arg '" + name + "' for " + subject;
  }

  /** As in RabbitMQ, the text has the type of a value only if the other side has no value. */
  private static String text(String name, Map<String, Object> table, boolean both) {
    if (!table.containsKey(name)) {
      return "none";
    }
    return both
        ? TableValues.describeValue(table.get(name))
        : TableValues.describe(table.get(name));
  }
}
