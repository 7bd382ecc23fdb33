package io.quorate.raftqueue.api.message;

/** Is notified once of the result of an operation. */
@FunctionalInterface
public interface Completion {

  /** Runs on a thread of the broker: must not block and must not throw. */
  void done(Outcome outcome);

  /**
   * Of a message for whoever subscribes at the moment. A queue that is lost with its node while the
   * message is on its way counts as deleted, and not as one that refuses.
   */
  @FunctionalInterface
  interface ForSubscribers extends Completion {}
}
