package io.quorate.chaos.everything.judge;

import io.quorate.chaos.everything.journal.Outcome;
import io.quorate.chaos.everything.journal.Step;
import java.util.concurrent.TimeUnit;

/** The time in which something can have happened, in nanoseconds, with both ends. */
record Span(long from, long to) {
  /** Later than any run, and small enough to be added to. */
  static final long NEVER = Long.MAX_VALUE / 8;

  static final Span ALWAYS = new Span(0, NEVER);

  /** By how much the time of the cluster may differ from that of the clients. */
  static final long CLOCK_ERROR = nanos(100);

  /** When a step can have taken effect. */
  static Span of(Step step) {
    return new Span(step.start(), step.outcome() == Outcome.UNKNOWN ? NEVER : step.end());
  }

  /** When the client waited for the answer to a step, also if none came. */
  static Span waitedFor(Step step) {
    return new Span(step.start(), step.end());
  }

  static Span since(long from) {
    return new Span(from, NEVER);
  }

  static long nanos(long millis) {
    return Math.min(NEVER, TimeUnit.MILLISECONDS.toNanos(millis));
  }

  Span and(Span other) {
    return new Span(Math.max(from, other.from), Math.min(to, other.to));
  }

  boolean isEmpty() {
    return from > to;
  }

  boolean overlaps(Span other) {
    return !and(other).isEmpty();
  }
}
