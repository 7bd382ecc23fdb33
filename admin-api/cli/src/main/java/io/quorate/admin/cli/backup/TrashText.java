package io.quorate.admin.cli.backup;

import static io.quorate.admin.cli.text.Words.count;

import io.quorate.admin.Structs;
import io.quorate.admin.cli.text.Durations;
import io.quorate.admin.cli.text.Table;
import io.quorate.admin.v1.Binding;
import io.quorate.admin.v1.DeleteVhostResponse;
import io.quorate.admin.v1.RestoredDefinitions;
import io.quorate.admin.v1.TrashEntry;
import io.quorate.admin.v1.UndoOffer;
import io.quorate.raftqueue.system.PlainText;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The trash and the accounts of restores, as text. */
public final class TrashText {

  private TrashText() {}

  /** Null if nothing was removed. */
  public static @Nullable String undo(UndoOffer offer) {
    if (!offer.getEntry().isEmpty()) {
      return "to undo this: quorate trash restore --id " + offer.getEntry();
    }
    return offer.getObstacle().isEmpty()
        ? null
        : "this cannot be undone, because " + offer.getObstacle();
  }

  public static @Nullable String undoOfVhost(String vhost, DeleteVhostResponse deleted) {
    if (!deleted.getUndoEntry().isEmpty()) {
      String offer =
          deleted.getUndoObstacle().isEmpty()
              ? "to undo this"
              : "some or all of its messages are lost, because %s; to restore the rest"
                  .formatted(deleted.getUndoObstacle());
      return offer + ": quorate trash restore --id " + deleted.getUndoEntry();
    } else if (deleted.getTrashEntries() == 0) {
      return null;
    }
    String offer =
        deleted.getUndoObstacle().isEmpty()
            ? "to restore its %s with messages".formatted(count(deleted.getTrashEntries(), "queue"))
            : "some or all of its messages are lost, because %s; to restore any others"
                .formatted(deleted.getUndoObstacle());
    return "%s, import its definitions if you have an export, and run: quorate trash restore --deleted-vhost --all --vhost=%s"
        .formatted(offer, PlainText.shellWord(vhost));
  }

  /** Names the entries of one queue that a restore has left in the trash. */
  static String others(List<TrashEntry> entries) {
    TrashEntry any = entries.get(0);
    return "the trash has %s of this queue in %s (%s); to restore all, the oldest first: quorate trash restore --all%s%s %s"
        .formatted(
            count(entries.stream().mapToLong(TrashEntry::getRemaining).sum(), "more message"),
            entries.size() == 1 ? "entry " + any.getId() : entries.size() + " other entries",
            entries.stream().map(TrashEntry::getCause).distinct().collect(Collectors.joining(", ")),
            any.getVhostDeleted() ? " --deleted-vhost" : "",
            PlainText.vhostOption(any.getVhost()),
            PlainText.shellOperand(any.getQueue()));
  }

  /** Below the table, each cause that does not explain itself has a line. */
  static void printList(List<TrashEntry> entries, PrintWriter out) {
    table(entries).print(out);
    List<String> causes =
        entries.stream()
            .filter(entry -> !entry.getReason().isEmpty())
            .map(entry -> PlainText.printable(entry.getCause() + ": " + entry.getReason()))
            .distinct()
            .toList();
    if (!causes.isEmpty()) {
      out.println();
      causes.forEach(out::println);
    }
  }

  /** An entry that has grown has the times of its first and its latest message. */
  private static String time(TrashEntry entry) {
    String first = Durations.moment(entry.getTimeMs());
    String last = Durations.moment(Math.max(entry.getTimeMs(), entry.getLastMs()));
    return first.equals(last) ? first : first + " to " + last;
  }

  private static Table<TrashEntry> table(List<TrashEntry> entries) {
    return new Table<>(entries)
        .left("ID", TrashEntry::getId)
        .left("VHOST", TrashText::vhost)
        .left("NAME", TrashText::name)
        .right("MESSAGES", TrashEntry::getMessages)
        .left("CAUSE", TrashEntry::getCause)
        .left("BY", TrashText::user)
        .left("TIME", TrashText::time)
        .left("STATE", TrashText::state);
  }

  static void print(TrashEntry entry, PrintWriter out) {
    BiConsumer<String, String> line =
        (name, text) -> out.printf("%-10s %s%n", name + ":", PlainText.printable(text));
    line.accept("Entry", entry.getId());
    if (!isVhost(entry)) {
      line.accept(
          isQueue(entry) ? "Queue" : "Exchange",
          (isQueue(entry) ? entry.getQueue() : entry.getName()) + " (" + entry.getType() + ")");
    }
    line.accept("Vhost", vhost(entry));
    line.accept("Cause", "%s by %s at %s".formatted(entry.getCause(), user(entry), time(entry)));
    if (!entry.getReason().isEmpty()) {
      line.accept("Reason", entry.getReason());
    }
    if (!entry.getRemedy().isEmpty() && entry.getRemaining() > 0) {
      line.accept(
          "Remedy",
          "%s, and then run \"quorate trash restore --id %s\""
              .formatted(entry.getRemedy(), entry.getId()));
    }
    line.accept("Expires", Durations.moment(entry.getExpiresMs()));
    line.accept("State", state(entry));
    if (isQueue(entry)) {
      line.accept(
          "Messages",
          "%d, of which %d are restored and %d remain"
              .formatted(entry.getMessages(), entry.getRestored(), entry.getRemaining()));
      line.accept("Bytes", Long.toString(entry.getBytes()));
    }
    Structs.toMap(entry.getArguments())
        .forEach((name, value) -> line.accept("Argument", name + "=" + value));
    entry
        .getBindingsList()
        .forEach(
            one ->
                line.accept(
                    "Binding",
                    "from %s%s with the key '%s'"
                            .formatted(
                                one.getSource(), destination(entry, one), one.getRoutingKey())
                        + (one.getArguments().getFieldsCount() == 0
                            ? ""
                            : " and " + Structs.toMap(one.getArguments()))));
    entry.getContentsList().forEach(one -> line.accept("With", one));
  }

  private static String destination(TrashEntry entry, Binding binding) {
    if (binding.getToExchange()) {
      return " to exchange " + binding.getDestination();
    }
    return isQueue(entry) ? "" : " to queue " + binding.getDestination();
  }

  /** A node of an earlier release has only queues, and names no kind. */
  static boolean isQueue(TrashEntry entry) {
    return !entry.getQueue().isEmpty();
  }

  static boolean isVhost(TrashEntry entry) {
    return entry.getKind().equals("vhost");
  }

  private static String name(TrashEntry entry) {
    return isQueue(entry) ? entry.getQueue() : entry.getName() + " (" + entry.getKind() + ")";
  }

  private static String vhost(TrashEntry entry) {
    return entry.getVhost() + (entry.getVhostDeleted() ? " (deleted)" : "");
  }

  private static String user(TrashEntry entry) {
    return !entry.hasUser()
        ? "(broker)"
        : entry.getUser().isEmpty() ? "(operator)" : entry.getUser();
  }

  private static String state(TrashEntry entry) {
    return entry.getState()
        + (entry.getState().startsWith("restor") && isQueue(entry)
            ? " into " + entry.getTarget()
            : "")
        + (entry.getNote().isEmpty() ? "" : ": " + entry.getNote());
  }

  /**
   * @param earlier how many of all the messages an earlier command had returned
   */
  static void printAccount(
      long restored,
      long all,
      long earlier,
      String target,
      RestoredDefinitions definitions,
      PrintWriter out) {
    out.println(
        PlainText.printable(
            String.format(
                Locale.ROOT,
                "restored %,d of %s into %squeue %s",
                restored,
                count(all, "message"),
                definitions.getQueueDeclared() ? "the new " : "",
                target)));
    if (earlier > 0) {
      out.printf(
          Locale.ROOT, "  %,d of them had returned before, and were not added again%n", earlier);
    }
    printBindings(definitions, out);
  }

  static String describeVhost(String subject, RestoredDefinitions definitions) {
    return "restored %s with %s, %s, %d %s, %s and the permissions of %s"
        .formatted(
            subject,
            count(definitions.getExchanges(), "exchange"),
            count(definitions.getQueues(), "queue"),
            definitions.getPolicies(),
            definitions.getPolicies() == 1 ? "policy" : "policies",
            count(definitions.getParameters(), "parameter"),
            count(definitions.getUsers(), "user"));
  }

  /** The account of an entry that has only definitions. */
  static void printDefinitions(
      TrashEntry before, String to, RestoredDefinitions definitions, PrintWriter out) {
    String subject = before.getKind() + " " + (to.isEmpty() ? before.getName() : to);
    String text;
    if (before.getState().equals("restored")) {
      text = "%s %s had returned before".formatted(before.getKind(), before.getTarget());
    } else if (isVhost(before)) {
      text = describeVhost(subject, definitions);
    } else if (isQueue(before) ? definitions.getQueueDeclared() : definitions.getExchanges() > 0) {
      text = "restored " + subject;
    } else {
      text = subject + " exists, and keeps its arguments";
    }
    out.println(PlainText.printable(text));
    printBindings(definitions, out);
  }

  private static void printBindings(RestoredDefinitions definitions, PrintWriter out) {
    int bindings = definitions.getBindings() + definitions.getBindingsSkipped();
    if (bindings > 0) {
      out.printf(
          Locale.ROOT,
          "restored %,d of %s%n",
          definitions.getBindings(),
          count(bindings, "binding"));
    }
    definitions.getReasonsList().forEach(reason -> out.println("  " + PlainText.printable(reason)));
    if (definitions.getBindingsSkipped() > 0) {
      out.println(
          "if the other end of a binding is in the trash, restore it, and repeat this command");
    }
  }
}
