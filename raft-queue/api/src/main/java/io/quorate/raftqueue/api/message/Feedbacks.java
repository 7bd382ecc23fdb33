package io.quorate.raftqueue.api.message;

import io.quorate.message.v1.Feedback;

/** The usual reasons why a delivery returns to its queue. */
public final class Feedbacks {
  /**
   * Of a delivery that has failed. A plain rejection says that too, and a plain requeue does not.
   */
  public static final Feedback FAILED = Feedback.newBuilder().setFailed(true).build();

  /** Of a message that no consumer has got. Its requeue does not count against a delivery limit. */
  public static final Feedback UNSENT = Feedback.newBuilder().setIsUncounted(true).build();

  /**
   * Of a delivery that has ended with its consumer's node. The client may have seen the message,
   * but its requeue neither counts against a delivery limit nor begins a pause.
   */
  public static final Feedback FORGIVEN = UNSENT.toBuilder().setIsInterrupted(true).build();

  /** Of a rejection by a bridge whose destination has no queue. The trash takes the message. */
  public static final Feedback UNROUTABLE =
      FAILED.toBuilder().setDiscard(Feedback.Discard.UNROUTABLE).build();

  /**
   * Of a rejection by a protocol or a bridge that cannot pass the message on. The trash takes the
   * message, unless it becomes a dead letter.
   */
  public static final Feedback UNDELIVERABLE =
      FAILED.toBuilder().setDiscard(Feedback.Discard.UNDELIVERABLE).build();

  private Feedbacks() {}
}
