package io.quorate.chaos.check;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.Kind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * A stream is one sequence on all nodes. It has each confirmed message once, in the order of
 * publishing, and nothing else. Each reader sees a part of it without gaps, from where it has
 * asked. Records go only as far as the stream's limit demands.
 */
final class StreamChecker extends Checker {

  // What a record of the workloads takes in a segment: its body, and at most a block of its own.
  private static final long LEAST_RECORD_BYTES = 200;
  private static final long MOST_RECORD_BYTES = 400;

  @Override
  boolean applies(History history) {
    return !StreamContent.limits(history).isEmpty();
  }

  @Override
  void check(History history, Findings findings) {
    for (StreamContent stream : StreamContent.all(history)) {
      stream.reads.forEach(read -> checkRead(stream, read, findings));
      checkOrder(stream, findings);
      Map<Integer, List<Operation>> byChannel =
          stream.reads.stream().collect(Collectors.groupingBy(Operation::channel));
      for (Operation start :
          history.byTarget(Kind.SUBSCRIBE).getOrDefault(stream.name, List.of())) {
        if (!start.detail().equals(Event.NAMED)) { // those follow the stored offset
          checkReader(stream, start, byChannel.getOrDefault(start.channel(), List.of()), findings);
        }
      }
      List<Operation> whole =
          history.phases(Event.READ_TO_END).stream()
              .filter(end -> end.target().equals(stream.name))
              .flatMap(end -> byChannel.getOrDefault(end.channel(), List.of()).stream().limit(1))
              .toList();
      if (whole.isEmpty()) {
        findings.doubt(stream.name + " was not read to its end");
      } else {
        checkEnd(stream, whole.get(whole.size() - 1).count(), findings);
      }
    }
    history.phases(Event.STREAM_STUCK).forEach(stuck -> findings.violation(stuck.target()));
    findings.require("reads");
    requireEachClient(history, findings);
  }

  /** A run must not pass for a protocol whose client has never worked. */
  private static void requireEachClient(History history, Findings findings) {
    Set<String> silent = new TreeSet<>();
    history.forEach(one -> silent.add(one.process()), Kind.PUBLISH);
    history.all(Kind.PUBLISH).stream()
        .filter(Operation::ok)
        .forEach(one -> silent.remove(one.process()));
    // processors take turns, so some may have had none
    silent.removeAll(
        history.all(Kind.PROCESS).stream().map(Operation::process).collect(Collectors.toSet()));
    if (!silent.isEmpty()) {
      findings.doubt("no confirm for " + silent);
    }
  }

  private static void checkRead(StreamContent stream, Operation read, Findings findings) {
    findings.count("reads");
    Operation publish = stream.publishOf(read);
    Operation first = Objects.requireNonNull(stream.records.get(read.count()));
    if (publish == null || publish.start() > read.end()) {
      findings.violation("not published to this stream before: " + read);
    } else if (publish.crc() != read.crc()) {
      findings.violation("the body has changed: " + read);
    } else if (publish.outcome() == Outcome.FAIL) {
      findings.violation("read although rolled back: " + read);
    } else if (!Objects.equals(first.message(), read.message())) {
      findings.violation("two messages at one offset: %s and %s".formatted(first, read));
    } else if (!Objects.equals(stream.offsets.get(read.message()), read.count())) {
      findings.violation(
          "also at offset %d: %s".formatted(stream.offsets.get(read.message()), read));
    }
  }

  /** A transaction is answered before its messages are in other shards, so they can be passed. */
  private static void checkOrder(StreamContent stream, Findings findings) {
    Map<Integer, Integer> counters = new HashMap<>();
    long latestStart = 0;
    for (Operation read : stream.records.values()) {
      Operation publish = stream.publishOf(read);
      if (publish == null || read.message() == null) {
        continue;
      }
      Integer before = counters.put(read.message().publisher(), read.message().counter());
      if (before != null && before > read.message().counter()) {
        findings.violation("after message %d of its publisher: %s".formatted(before, read));
      } else if (publish.ok() && publish.count() < 0 && publish.end() < latestStart) {
        findings.violation("after a message that was published after its confirm: " + read);
      }
      latestStart = Math.max(latestStart, publish.start());
    }
  }

  private static void checkReader(
      StreamContent stream, Operation start, List<Operation> reads, Findings findings) {
    if (reads.isEmpty()) {
      return;
    }
    findings.count("readers");
    long expected = start.count();
    if (expected == Event.NEXT_OFFSET) {
      expected = reads.get(0).count();
      Operation first = stream.publishOf(reads.get(0));
      Operation missed = stream.publishOf(stream.records.get(expected - 1));
      if (first != null && first.ok() && first.count() < 0 && first.end() < start.start()) {
        findings.violation("confirmed before its reader asked for the next: " + reads.get(0));
      } else if (missed != null
          && start.ok()
          && missed.start() > start.end()
          && !mayBeRemoved(stream, reads.get(0))) {
        findings.violation("missed %s: %s".formatted(missed.message(), start));
      }
    }
    for (Operation read : reads) {
      if (read.count() > expected && mayBeRemoved(stream, read)) {
        findings.count("gaps by retention");
      } else if (read.count() != expected) {
        findings.violation("expected offset %d, got %s".formatted(expected, read));
      }
      expected = read.count() + 1;
    }
  }

  /** Whether the records from one on can have filled the stream when it was read. */
  private static boolean mayBeRemoved(StreamContent stream, Operation read) {
    return stream.maxBytes != StreamContent.UNLIMITED
        && (stream.publishes.stream().filter(one -> one.start() < read.end()).count()
                    - read.count())
                * MOST_RECORD_BYTES
            >= stream.maxBytes;
  }

  /**
   * @param first the offset at which the last reader of the whole stream began
   */
  private static void checkEnd(StreamContent stream, long first, Findings findings) {
    long end = stream.records.lastKey() + 1;
    if ((end - first) * LEAST_RECORD_BYTES / 2 > stream.maxBytes) {
      findings.violation(
          "%s keeps %d records, more than twice its limit".formatted(stream.name, end - first));
    }
    // A message that nobody has read needs an offset that nobody has read, before the kept ones.
    long unread = first - stream.records.headMap(first).size();
    long firstKeptRead = Objects.requireNonNull(stream.records.get(first)).end();
    for (Operation publish : stream.publishes) {
      findings.count("confirmed", publish.ok() ? 1 : 0);
      if (publish.ok() && !stream.offsets.containsKey(publish.message())) {
        if (publish.start() < firstKeptRead && unread-- > 0) {
          findings.count("removed unread");
        } else {
          findings.violation("lost: " + publish);
        }
      }
    }
  }
}
