package io.quorate.raftqueue.api.trash;

import io.quorate.raftqueue.api.catalog.DropLimits;

/**
 * Explains to an operator why single messages are in the trash. Problems, stories, the log and all
 * views of the trash take their words from here.
 *
 * @param reason a clause that can follow "because"
 * @param remedy what to correct before a restore: a sentence without a full stop, or empty
 */
public record Advice(String reason, String remedy) {

  /**
   * Both texts are empty for a cause that explains itself, as a purge does.
   *
   * @param newLimits see {@link TrashEntry}; none if they are not known
   */
  public static Advice of(TrashEntry.Cause cause, DropLimits newLimits) {
    return switch (cause) {
      case DELIVERY_LIMIT ->
          new Advice(
              "deliveries failed until the delivery limit was reached",
              "Repair the consumers or raise delivery-limit");
      case DEAD_LETTER_UNROUTABLE ->
          new Advice(
              "the dead-letter exchange was missing or had no matching binding",
              "Declare the dead-letter exchange with a binding to a queue");
      case DEAD_LETTER_REFUSED ->
          new Advice(
              "a queue of the dead-letter exchange had no room",
              "Make room in the dead-letter queue or raise its limit");
      case DEAD_LETTER_CYCLE ->
          new Advice(
              "the dead-letter exchanges form a cycle",
              "End the cycle with another dead-letter exchange or routing key");
      case NEW_LIMIT ->
          new Advice(
              "a limit%s was set or lowered after publishing"
                  .formatted(
                      newLimits.equals(DropLimits.NONE) ? "" : " (" + newLimits.describe() + ")"),
              "Take that change of the policy or the queue back");
      case NUMBER_REUSED ->
          new Advice(
              "the publisher used an x-sequence that the queue had seen before",
              "Check that the publisher meant them as new messages");
      case REPEATED ->
          new Advice("a numbered producer repeated what the queue had already received", "");
      case UNROUTABLE ->
          new Advice(
              "no binding matched at the destination of a bridge, or after a delay",
              "Add the missing binding");
      case UNDELIVERABLE ->
          new Advice(
              "a transformation failed, or a bridge or a consumer could not take the content",
              "Correct the transformation or the receiver");
      case MESSAGES_DELETED -> new Advice("single messages were deleted from the queue", "");
      default -> new Advice("", "");
    };
  }
}
