package io.quorate.raftqueue.queue.leader.consumers;

import io.quorate.link.v1.FromShard;

/** Sends messages to the frontends of one node. Thread-safe; does not block. */
public interface FrontendRoute {

  void send(FromShard message);

  /**
   * Whether deliveries may be sent. If not, the replica is notified when they may. Replies and
   * confirms may be sent in any case.
   *
   * @param reservedBytes of deliveries that the caller has decided and sends later
   */
  default boolean hasRoom(long reservedBytes) {
    return true;
  }
}
