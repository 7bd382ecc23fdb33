package io.quorate.raftqueue.api.trash;

import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.system.PlainText;
import java.util.Locale;

/**
 * The messages that the broker has removed from one queue for one cause, and that the trash still
 * has, in all shards. Nobody has asked for their removal, so an operator has to hear of it.
 *
 * @param queue the name under which the trash lists them; no such queue needs to exist
 * @param newLimits see {@link TrashEntry}
 */
public record UnaskedRemoval(
    String vhost, String queue, TrashEntry.Cause cause, DropLimits newLimits, long messages) {

  /** Repetitions are what a numbered producer is for, so they call for no operator. */
  public static boolean isCause(TrashEntry.Cause cause) {
    return cause.isByBroker() && cause != TrashEntry.Cause.REPEATED;
  }

  /**
   * Says what has happened and what to do, in two sentences without the last full stop.
   *
   * @param place how the sentence calls the queue
   */
  public String describe(String place) {
    Advice advice = Advice.of(cause, newLimits);
    return String.format(
        Locale.ROOT,
        "%,d %s of %s %s in the trash, because %s. %s, and then run \"%s\"",
        messages,
        messages == 1 ? "message" : "messages",
        place,
        messages == 1 ? "is" : "are",
        advice.reason(),
        advice.remedy(),
        restoreCommand());
  }

  private String restoreCommand() {
    return "quorate trash restore --all --cause %s%s %s"
        .formatted(cause.label(), PlainText.vhostOption(vhost), PlainText.shellOperand(queue));
  }
}
