package io.quorate.bridge;

/**
 * Why a bridge takes a message from its source although no destination has stored it. {@link
 * Transfer} ends such a delivery only by the fate in this table.
 */
enum Discard {
  /** The exchange to which a shovel publishes has no queue for it. */
  UNROUTABLE(Fate.TRASHED),
  /** The destination can never take it, and the shovel has {@code on-invalid=reject}. */
  INVALID(Fate.REJECTED),
  /** The last retry of a webhook has failed, and its queue has a dead-letter exchange. */
  GIVEN_UP(Fate.REJECTED),
  /** See {@link Source.Listener#onWithheld}. */
  TRANSFORMATION_FAILED(Fate.REJECTED),
  /** No binding of a federated exchange matches it, so it is like any publish without one. */
  UNWANTED(Fate.ACKED),
  /** It has made the {@code max-hops} of its upstream, or has been in this exchange before. */
  TOO_MANY_HOPS(Fate.ACKED),
  /** The destination has the copy that {@link Returns} has kept of it. */
  FORWARDED_BEFORE(Fate.ACKED);

  enum Fate {
    /** Nobody misses the message. */
    ACKED,
    /** See {@link Source#reject}. */
    REJECTED,
    /** See {@link Source#trash}. */
    TRASHED
  }

  final Fate fate;

  Discard(Fate fate) {
    this.fate = fate;
  }
}
