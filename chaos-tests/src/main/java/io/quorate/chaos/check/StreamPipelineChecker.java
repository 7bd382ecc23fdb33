package io.quorate.chaos.check;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.Kind;
import io.quorate.chaos.history.Message;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Each record of a stream is processed by exactly one transaction that takes effect, and such a
 * transaction has all its results, in queues and in streams. It has taken effect if its commit was
 * answered, or one of its results was seen.
 */
final class StreamPipelineChecker extends Checker {

  @Override
  boolean applies(History history) {
    return history.has(Kind.PROCESS);
  }

  @Override
  void check(History history, Findings findings) {
    Set<Long> effective = checkResults(history, findings);
    Map<String, List<Operation>> parts = history.byTarget(Kind.PROCESS);
    for (StreamContent input : StreamContent.all(history)) {
      if (!parts.containsKey(input.name)) {
        continue;
      }
      TreeMap<Long, Operation> processed = new TreeMap<>();
      for (Operation part : parts.get(input.name)) {
        Operation before =
            effective.contains(part.count()) ? processed.put(part.tag(), part) : null;
        if (before != null) {
          findings.violation("processed twice: %s and %s".formatted(before, part));
        }
      }
      findings.count("records", processed.size());
      if (history.phases(Event.PROCESSED).stream()
          .noneMatch(end -> end.target().equals(input.name))) {
        findings.doubt(input.name + " was not processed to its end");
      } else if (isComplete(history)) {
        long expected = 0;
        for (long offset : processed.keySet()) {
          if (offset != expected) {
            findings.violation(
                "%s: offsets %d to %d have no result".formatted(input.name, expected, offset - 1));
          }
          expected = offset + 1;
        }
      }
    }
    findings.require("records");
  }

  /** Whether all results that exist were seen. Other checkers tell why not. */
  private static boolean isComplete(History history) {
    Set<String> read =
        history.phases(Event.READ_TO_END).stream()
            .map(Operation::target)
            .collect(Collectors.toSet());
    FinalQueues queues = new FinalQueues(history);
    return history.byTarget(Kind.PUBLISH).keySet().stream()
        .allMatch(target -> read.contains(target) || queues.doubt(target) == null);
  }

  /** Returns the transactions that have taken effect. */
  private static Set<Long> checkResults(History history, Findings findings) {
    Map<Message, Long> firstSeen = new HashMap<>();
    history.forEach(
        seen -> firstSeen.merge(seen.message(), seen.end(), Math::min), Kind.READ, Kind.DELIVER);
    Map<Long, Long> commitStarts = new HashMap<>();
    Set<Long> effective = new HashSet<>();
    for (Operation commit : history.all(Kind.COMMIT)) {
      commitStarts.put(commit.count(), commit.start());
      if (commit.ok()) {
        effective.add(commit.count());
      }
    }
    List<Operation> results =
        history.all(Kind.PUBLISH).stream().filter(publish -> publish.count() >= 0).toList();
    for (Operation result : results) {
      Long seen = firstSeen.get(result.message());
      if (seen != null) {
        effective.add(result.count());
        if (seen < commitStarts.getOrDefault(result.count(), Long.MAX_VALUE)) {
          findings.violation("seen before its commit: " + result);
        }
      }
    }
    if (isComplete(history)) {
      results.stream()
          .filter(one -> effective.contains(one.count()) && !firstSeen.containsKey(one.message()))
          .forEach(
              result -> findings.violation("its transaction took effect without it: " + result));
    } else {
      findings.doubt("not all queues and streams were read to their ends");
    }
    return effective;
  }
}
