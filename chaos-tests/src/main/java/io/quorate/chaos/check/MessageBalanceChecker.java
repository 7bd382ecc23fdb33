package io.quorate.chaos.check;

import io.quorate.chaos.check.ExpectedBalance.Range;
import io.quorate.chaos.history.Kind;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The cluster accounts for every message: confirmed = acked + still there + dropped for a reason
 * that the workload asked for. The counters of each shard add up and are the same on all its
 * replicas, and their sums are what the clients' operations allow.
 */
final class MessageBalanceChecker extends Checker {

  private static final String ENTERED_AS_DEAD_LETTER = "entered dead_letter";
  private static final Set<String> FROM_PUBLISHERS =
      Set.of("entered published", "entered transaction");

  private static final String MOVED_IN = "entered from_other_shard";
  private static final String MOVED_OUT = "left to_other_shard";

  /** What one replica said at the end. */
  private record Reading(int node, long applied, Map<String, Long> counts) {
    long sum(String prefix) {
      return counts.entrySet().stream()
          .filter(count -> count.getKey().startsWith(prefix))
          .mapToLong(Map.Entry::getValue)
          .sum();
    }
  }

  @Override
  boolean applies(History history) {
    return history.has(Kind.BALANCE);
  }

  @Override
  void check(History history, Findings findings) {
    Map<String, Long> totals = new TreeMap<>();
    boolean isComplete = true;
    for (List<Operation> ofShard : new TreeMap<>(history.byTarget(Kind.BALANCE)).values()) {
      isComplete &= addShard(ofShard, totals, findings);
    }
    totals.forEach(findings::count);
    ExpectedBalance expected = new ExpectedBalance(history);
    for (MessageHistory message : expected.unexplained()) {
      findings.violation(message, "gone, but neither acked nor dropped for a configured reason");
    }
    if (isComplete) {
      compare(totals, expected, findings);
    }
  }

  /** Checks the replicas of one shard and adds its counts; false if they are uncertain. */
  private static boolean addShard(
      List<Operation> answers, Map<String, Long> totals, Findings findings) {
    String shard = "shard " + answers.get(0).target();
    boolean isCertain = true;
    Map<Integer, Reading> readings = new TreeMap<>();
    for (Operation answer : answers) {
      if (!answer.ok()) {
        findings.doubt("%s: node %d gave no counters".formatted(shard, answer.node()));
        isCertain = false;
        continue;
      }
      Reading reading =
          readings.computeIfAbsent(
              answer.node(), node -> new Reading(node, answer.tag(), new TreeMap<>()));
      if (answer.count() != 0) {
        reading.counts().put(answer.detail(), answer.count());
      }
    }
    Reading first = readings.values().stream().findFirst().orElse(null);
    if (first == null) {
      return false;
    }
    for (Reading other : readings.values()) {
      if (!other.counts().equals(first.counts())) {
        String text = "%s: the replicas differ: %s and %s".formatted(shard, first, other);
        if (other.applied() == first.applied()) {
          findings.violation(text);
        } else {
          findings.doubt(text);
        }
        isCertain = false;
      }
    }
    long entered = first.sum("entered ");
    long left = first.sum("left ");
    long remaining = first.sum(ExpectedBalance.REMAINING);
    if (isCertain && entered != left + remaining) {
      findings.violation(
          "%s: %d messages entered, but %d left and %d remain"
              .formatted(shard, entered, left, remaining));
    }
    first
        .counts()
        .forEach(
            (name, count) ->
                totals.merge(
                    FROM_PUBLISHERS.contains(name) ? ExpectedBalance.ENTERED : name,
                    count,
                    Long::sum));
    return isCertain;
  }

  private static void compare(
      Map<String, Long> totals, ExpectedBalance expected, Findings findings) {
    Set<String> names = new TreeSet<>(totals.keySet());
    names.addAll(expected.names());
    names.add(ENTERED_AS_DEAD_LETTER);
    // In all workloads a dead letter has exactly one queue to go to.
    long forwarded = totals.getOrDefault(ExpectedBalance.DEAD_LETTERED, 0L);
    for (String name : names) {
      long moved = totals.getOrDefault(name.equals(MOVED_IN) ? MOVED_OUT : MOVED_IN, 0L);
      Range range =
          name.equals(ENTERED_AS_DEAD_LETTER)
              ? new Range(forwarded, forwarded)
              : name.equals(MOVED_IN) || name.equals(MOVED_OUT)
                  ? new Range(moved, moved)
                  : expected.range(name);
      long count = totals.getOrDefault(name, 0L);
      if (!range.contains(count)) {
        findings.violation("%s: expected %s, got %d".formatted(name, range, count));
      }
    }
  }
}
