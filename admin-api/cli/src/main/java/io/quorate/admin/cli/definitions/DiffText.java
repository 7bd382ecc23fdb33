package io.quorate.admin.cli.definitions;

import com.google.protobuf.Value;
import io.quorate.admin.Json;
import io.quorate.admin.Structs;
import io.quorate.admin.cli.text.Screen;
import io.quorate.admin.cli.text.Screen.Colour;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.DefinitionDifference;
import io.quorate.admin.v1.DefinitionsDiff;
import io.quorate.admin.v1.FieldDifference;
import io.quorate.admin.v1.UndoOffer;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;

/** Shows the differences between a cluster and a file to a person. */
final class DiffText {

  private DiffText() {}

  static void print(DefinitionsDiff diff, PrintWriter out) {
    print(diff.getDifferencesList(), diff.getOmittedDifferences(), diff.getApplied(), out);
  }

  /** For the plan of an import. */
  static void print(List<DefinitionDifference> differences, int omitted, PrintWriter out) {
    print(differences, omitted, false, out);
  }

  private static void print(
      List<DefinitionDifference> differences, int omitted, boolean isApplied, PrintWriter out) {
    for (DefinitionDifference one : differences) {
      print(one, out);
      if (one.hasUndo()) {
        Screen.println(out, Colour.RED, "    " + loss(one, isApplied));
      }
    }
    if (omitted > 0) {
      out.println("and " + Words.count(omitted, "further difference"));
    }
  }

  private static void print(DefinitionDifference one, PrintWriter out) {
    switch (one.getAction()) {
      case "add" -> print(one, "+ ", Colour.GREEN, out);
      case "remove" -> print(one, "- ", Colour.RED, out);
      case "change" -> print(one, "~ ", Colour.YELLOW, out);
      default -> print(one, "! ", Colour.MAGENTA, out);
    }
  }

  private static void print(DefinitionDifference one, String sign, Colour colour, PrintWriter out) {
    Screen.println(out, colour, sign + one.getText());
    for (FieldDifference field : one.getFieldsList()) {
      String old = field.hasOldValue() ? text(field.getOldValue()) : "(none)";
      String next = field.hasNewValue() ? text(field.getNewValue()) : "(none)";
      String values =
          switch (one.getAction()) {
            case "add" -> next;
            case "remove" -> old;
            default -> old + " -> " + next;
          };
      Screen.println(out, Colour.PLAIN, "    " + field.getName() + ": " + values);
    }
  }

  /** JSON tells the text "5" from the number, and shows an outer space. */
  private static String text(Value value) {
    return Json.of(Structs.toObject(value)).toString();
  }

  private static String fate(UndoOffer undo, boolean isApplied) {
    String obstacle = undo.getObstacle();
    if (!undo.getEntry().isEmpty()) {
      return "is in the trash"
          + (obstacle.isEmpty() ? "" : ", but may not stay, because " + obstacle);
    } else if (!obstacle.isEmpty()) {
      return "is gone for ever, because " + obstacle;
    }
    return isApplied ? "was not found in the trash" : "goes to the trash";
  }

  private static String loss(DefinitionDifference one, boolean isApplied) {
    String fate = fate(one.getUndo(), isApplied);
    if (!one.getKind().equals("queue")) {
      return "it " + fate;
    }
    String contents =
        one.hasMessages()
            ? Words.count(one.getMessages(), "message")
                + " and "
                + Words.count(one.getConsumers(), "consumer")
            : "an unknown number of messages";
    return (isApplied ? "it had " : "it has ") + contents + ", and " + fate;
  }

  static boolean hasSteps(DefinitionsDiff diff) {
    return diff.getAdded() + diff.getChanged() + diff.getRemoved() > 0;
  }

  static String summary(DefinitionsDiff diff) {
    if (!hasSteps(diff) && diff.getRefusedCount() == 0) {
      return "The cluster has all that the file says.";
    }
    return String.format(
        Locale.ROOT,
        diff.getApplied()
            ? "Applied: %,d added, %,d changed, %,d removed."
            : "%,d to add, %,d to change, %,d to remove. Nothing has changed.",
        diff.getAdded(),
        diff.getChanged(),
        diff.getRemoved());
  }
}
