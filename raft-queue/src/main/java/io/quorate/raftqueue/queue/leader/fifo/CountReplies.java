package io.quorate.raftqueue.queue.leader.fifo;

import io.quorate.link.v1.Reply;
import io.quorate.link.v1.StatsReply;
import io.quorate.raftqueue.queue.leader.consumers.FrontendSession;
import io.quorate.raftqueue.queue.leader.messages.UnackedMessages;
import java.util.ArrayDeque;

/**
 * Sends the replies that count the messages of one queue.
 *
 * <p>Invariant: a reply follows each delivery that it no longer counts as ready. A client that sees
 * an empty queue may cancel its consumer, and pika then discards the deliveries that still arrive.
 * Without acks, their messages would be lost.
 */
final class CountReplies {

  /**
   * @param due it is sent when so many deliveries with auto-ack have ended
   */
  private record Held(long due, FrontendSession frontend, Reply.Builder reply) {}

  private final ArrayDeque<Held> held = new ArrayDeque<>(1);

  /** Sends a reply at once, unless deliveries with auto-ack wait until their ack is applied. */
  void send(FrontendSession frontend, long requestId, StatsReply stats, UnackedMessages unacked) {
    Reply.Builder reply = Reply.newBuilder().setId(requestId).setStats(stats);
    held.add(new Held(unacked.autoAcksBegun(), frontend, reply));
    sendDue(unacked);
  }

  /** Deliveries with auto-ack end in the order in which they have begun, so counting is enough. */
  void sendDue(UnackedMessages unacked) {
    while (!held.isEmpty() && held.element().due() <= unacked.autoAcksEnded()) {
      Held next = held.remove();
      next.frontend().replyLast(next.reply());
    }
  }
}
