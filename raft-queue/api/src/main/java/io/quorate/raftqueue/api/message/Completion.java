package io.quorate.raftqueue.api.message;

/** Is notified once of the result of an operation. */
@FunctionalInterface
public interface Completion {

  /** Runs on a thread of the broker: must not block and must not throw. */
  void done(Outcome outcome);
}
