package io.quorate.raftqueue.client;

import io.quorate.link.v1.Refusal;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;

/** Refusals of requests, with the texts that clients receive. */
final class Refusals {

  private Refusals() {}

  static RefusedException stopping() {
    return new RefusedException(Reason.UNAVAILABLE, "the node is stopping");
  }

  static RefusedException noReply() {
    return new RefusedException(
        Reason.UNAVAILABLE,
        "no leader of the queue's shard answered in time; it may have no majority");
  }

  static RefusedException unreachable() {
    return new RefusedException(
        Reason.NOT_FOUND,
        "the home node of this queue, which is not replicated, is down or inaccessible");
  }

  static RefusedException restarted() {
    return new RefusedException(Reason.NOT_FOUND, "the queue's node was started again");
  }

  static RefusedException of(Refusal refusal) {
    return new RefusedException(Reason.valueOf(refusal.getReason()), refusal.getText());
  }
}
