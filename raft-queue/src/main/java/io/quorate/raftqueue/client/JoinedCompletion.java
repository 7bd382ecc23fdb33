package io.quorate.raftqueue.client;

import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.Outcome;
import java.util.Arrays;
import java.util.function.BiConsumer;

/**
 * Ends when all of several operations have ended, with the last of their outcomes in the order of
 * {@link Outcome}. Thread-safe.
 */
public final class JoinedCompletion implements Completion {

  private final Completion target;
  private int remaining;
  private Outcome joined = Outcome.UNROUTED;

  /**
   * @param operations how many will end, each once
   */
  public JoinedCompletion(Completion target, int operations) {
    this.target = target;
    this.remaining = operations;
  }

  @Override
  public void done(Outcome outcome) {
    synchronized (this) {
      joined = outcome.compareTo(joined) > 0 ? outcome : joined;
      if (--remaining > 0) {
        return;
      }
    }
    target.done(joined);
  }

  /** Splits an operation whose positions are more than a slice. */
  static void split(
      long[] positions, int max, Completion completion, BiConsumer<long[], Completion> operation) {
    if (positions.length <= max) {
      operation.accept(positions, completion);
      return;
    }
    int parts = (positions.length + max - 1) / max;
    Completion joined = new JoinedCompletion(completion, parts);
    for (int from = 0; from < positions.length; from += max) {
      operation.accept(
          Arrays.copyOfRange(positions, from, Math.min(positions.length, from + max)), joined);
    }
  }
}
