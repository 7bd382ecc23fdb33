package io.quorate.chaos.everything.judge;

import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Step;

/** A message, and the publish that has sent it with others of its kind. */
record Message(int number, Step publish) {
  Action sent() {
    return publish.action();
  }

  /** Its place in its publish, which is also its key of deduplication if it has one. */
  int index() {
    return number - sent().number("first");
  }

  /** When it can have entered its first queues. A commit reaches other shards after its answer. */
  Span arrival() {
    return arrival(publish);
  }

  static Span arrival(Step publish) {
    return publish.action().has("transaction") ? Span.since(publish.start()) : Span.of(publish);
  }
}
