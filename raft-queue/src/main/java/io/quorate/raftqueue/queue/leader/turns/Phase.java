package io.quorate.raftqueue.queue.leader.turns;

/**
 * What keeps a queue from its ordinary work. {@link Act} says what each phase admits.
 *
 * <p>Phases overlap, as when an operator deletes a queue that is set aside. So a queue has its
 * phase for an act: the first one in this order that it is in, and that does not admit the act.
 */
public enum Phase {
  /** The seal of its move is in the log, or it has arrived and lacks its consumers. */
  HALTED,
  /** Its deletion is decided, and only its definition is still to be deleted. */
  CLOSED,
  /**
   * A purge is in the log and not applied. If the purge is lost with this leader, later messages
   * must not have overtaken those that it was to remove.
   */
  PURGING,
  /** The same holds for an operator's withdrawal of single messages. */
  WITHDRAWING,
  /** A withdrawal was refused, and the messages wait for the operator's second attempt. */
  AWAITING_WITHDRAWAL,
  /**
   * The leader requeues many messages, and some wait for their slice. Later messages must not
   * overtake them.
   */
  RETURNING,

  /** It only keeps its messages: see {@link io.quorate.raftqueue.queue.Quarantines}. */
  SET_ASIDE,
  /**
   * It is deleted, and only forwards its letters: see {@link
   * io.quorate.raftqueue.api.catalog.Remnant}.
   */
  REMNANT,
  /** The operation that closes it is in the log, and may still turn out void. */
  CLOSING,
  /** Nothing is in the way. */
  OPEN
}
