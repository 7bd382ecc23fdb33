package io.quorate.raftqueue.simulation;

/**
 * A rare situation in which the product or a check has failed, with a seed that reaches it. Seeds
 * drift when the code changes. A run of many seeds prints those that can replace one.
 */
enum Situation {
  /** The leader knows no dead-letter exchange of that queue, so it must let nothing expire. */
  NEW_LEADER_HAS_EXPIRED_MESSAGE_OF_DELETED_QUEUE(Features.FIRST_WITH_TENANTS + 13),

  /** The leader has accepted the consumer, and deletes the queue during the last checks. */
  TIMED_OUT_CONSUMER_IS_LAST_OF_AUTO_DELETE_QUEUE(5242),

  /** A takeover runs after its request has timed out, and ends a consumer that came later. */
  TIMED_OUT_TAKEOVER_ENDS_CONSUMER(2_000_003),

  /** The twin's transaction has failed, and a further copy is stored although the twin is back. */
  KEY_HAS_PASSED_TO_COPY_OF_HELD_TWIN(499),

  /** A rejection or an ack that would make a letter follows the entry that closes its queue. */
  CLOSED_QUEUE_KEEPS_MESSAGE_INSTEAD_OF_LETTER(1529);

  final long seed;

  Situation(long seed) {
    this.seed = seed;
  }
}
