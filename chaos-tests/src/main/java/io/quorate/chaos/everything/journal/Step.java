package io.quorate.chaos.everything.journal;

import java.util.List;

/**
 * An action and what came of it. Times are nanoseconds on the clock of the run.
 *
 * @param scenario its seed
 * @param backup from which the cluster was restored; empty in the original cluster
 * @param start before the first byte was sent
 * @param end after the last answer
 * @param messages their numbers, which are unique in a scenario
 * @param note the node that was asked, and its error; only for readers
 */
public record Step(
    long scenario,
    String backup,
    Action action,
    long start,
    long end,
    Outcome outcome,
    List<Integer> messages,
    String note) {
  public Verb verb() {
    return action.verb();
  }

  public String target() {
    return action.target();
  }

  public boolean isOk() {
    return outcome == Outcome.OK;
  }
}
