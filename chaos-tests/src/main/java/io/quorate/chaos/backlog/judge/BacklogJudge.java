package io.quorate.chaos.backlog.judge;

import io.quorate.chaos.check.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Demands that no confirmed message is lost, early or out of order, and that health and space
 * return in time.
 */
public final class BacklogJudge {
  private final List<String> violations;
  private final List<String> doubts;

  public BacklogJudge(Evidence evidence) {
    violations = new ArrayList<>(evidence.failures());
    doubts = new ArrayList<>(evidence.doubts());
    evidence.queues().forEach(this::checkQueue);
    evidence.orders().forEach(this::checkOrder);
    evidence.recoveries().forEach(recovery -> violations.addAll(recovery.violations()));
    if (evidence.queues().isEmpty() || evidence.recoveries().isEmpty()) {
      doubts.add("the run has no complete incident");
    }
  }

  private void checkQueue(QueueBook queue) {
    if (queue.damaged > 0) {
      violations.add("%s: %d bodies are damaged".formatted(queue.name, queue.damaged));
    }
    if (queue.restoredTwice > 0) {
      violations.add(
          "%s: %d messages were restored twice".formatted(queue.name, queue.restoredTwice));
    }
    if (queue.restoredLate > 0) {
      violations.add(
          "%s: %d messages were restored out of order".formatted(queue.name, queue.restoredLate));
    }
    if (queue.purgeCount < queue.purged.size()) {
      violations.add(
          "%s: messages were lost before the purge: expected it to count %d, got %d"
              .formatted(queue.name, queue.purged.size(), queue.purgeCount));
    }
    report(queue.name, "were never published", queue.delivered.tailSet(queue.sent).stream());
    report(
        queue.name,
        "came after their purge",
        queue.purged.stream().filter(queue.delivered::contains));
    if (queue.isDrained && !queue.confirmed.isEmpty()) {
      report(queue.name, "are lost", findLost(queue));
      report(
          queue.name,
          "were not restored",
          queue.confirmed.headSet(queue.restored).stream()
              .filter(number -> !queue.delivered.contains(number)));
    } else {
      doubts.add(queue.name + " was not filled and drained");
    }
  }

  private void checkOrder(OrderBook book) {
    OrderRules rules = new OrderRules(book);
    report(book.name, "are damaged or were never published", rules.findUnknown());
    report(book.name, "came too early", rules.findEarly());
    report(book.name, "came out of order", rules.findOvertaking());
    report(book.name, "came again without the flag redelivered", rules.findRepeatedWithoutFlag());
    if (book.isDrained && !book.confirmedMs.isEmpty()) {
      report(book.name, "are lost", rules.findLost());
    } else {
      doubts.add(book.name + " was not filled and drained");
    }
  }

  /**
   * An unconfirmed message has pushed out an older one only if its delivery shows that it was
   * stored.
   */
  private static Stream<Integer> findLost(QueueBook queue) {
    NavigableSet<Integer> stored = new TreeSet<>(queue.confirmed);
    stored.addAll(queue.delivered);
    return stored.stream()
        .skip(Math.max(0, stored.size() - queue.limit))
        .filter(number -> !queue.delivered.contains(number) && !queue.purged.contains(number));
  }

  private void report(String queue, String what, Stream<Integer> messages) {
    List<Integer> numbers = messages.toList();
    if (!numbers.isEmpty()) {
      violations.add(
          "%s: %d messages %s, the first is %d"
              .formatted(queue, numbers.size(), what, numbers.get(0)));
    }
  }

  public Verdict verdict() {
    if (!violations.isEmpty()) {
      return Verdict.INVALID;
    }
    return doubts.isEmpty() ? Verdict.VALID : Verdict.UNKNOWN;
  }

  /** Returns the violations, and then the reasons why the run may prove nothing. */
  public List<String> findings() {
    return Stream.concat(violations.stream(), doubts.stream()).toList();
  }
}
