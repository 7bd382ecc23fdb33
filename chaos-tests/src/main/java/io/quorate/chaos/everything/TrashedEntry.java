package io.quorate.chaos.everything;

import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Salvage;
import io.quorate.chaos.everything.journal.Verb;

/**
 * What the trash lists of an entry that has, or had, messages.
 *
 * @param target the queue of its latest restore
 * @param note why its restore waits, or why it has yielded
 */
record TrashedEntry(
    String id,
    String queue,
    String type,
    String cause,
    String state,
    String target,
    String note,
    long remaining,
    boolean isOfDeletedVhost) {

  /** The broker's own entries can have further copies of the same messages. */
  boolean isOfPurgeOrDeletion() {
    return cause.equals("purged") || cause.equals("deleted");
  }

  boolean hasYielded() {
    return state.equals("yielded");
  }

  boolean isBeingSalvaged() {
    return state.equals("restoring") && target.equals(Salvage.queueFor(queue));
  }

  Action salvage() {
    Action salvage = Action.of(Verb.SALVAGE, queue, "entry", id, "cause", cause, "type", type);
    return isOfDeletedVhost ? salvage.with("ofDeletedVhost", true) : salvage;
  }
}
