package io.quorate.chaos.history;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The kinds of operations. */
public enum Kind {
  /**
   * {@code basic.publish} until its confirm; unknown after {@code basic.nack}. Tag is the time in
   * milliseconds that the message waits before it gets to its queue: it is delayed, or a dead
   * letter of another queue.
   */
  PUBLISH,
  /** {@code basic.return} of a mandatory message; only {@code OK}; the detail is the reason. */
  RETURN,
  /** A message arrives at a consumer; only {@code OK}. */
  DELIVER,
  /** {@code basic.get}; {@code OK} without a value if the queue was empty. */
  GET,
  /** {@code basic.ack} of one delivery; {@code OK} after the answer to a later synchronous call. */
  ACK,
  /** {@code basic.nack} or {@code basic.reject} with requeue; certain as {@link #ACK} is. */
  REQUEUE,
  /** {@code basic.nack} or {@code basic.reject} without requeue; certain as {@link #ACK} is. */
  DISCARD,
  /** {@code tx.commit}; count is the transaction's number, also in its publishes and acks. */
  COMMIT,
  /** {@code tx.rollback}; count is the transaction's number. */
  ROLLBACK,
  /** {@code basic.consume}; the detail is the kind of consumer; {@code FAIL} if refused. */
  CONSUME,
  /** {@code basic.cancel} by the client; its channel keeps the unacknowledged messages. */
  CANCEL,
  /** {@code basic.cancel} by the cluster, as the queue was deleted; only {@code OK}. */
  CANCELLED,
  /** A consumer of a stream begins; count is its first offset, or {@link Event#NEXT_OFFSET}. */
  SUBSCRIBE,
  /** A record of a stream arrives at a consumer; only {@code OK}; count is its offset. */
  READ,
  /** A named consumer acks a record in a transaction: tag is the offset, count the transaction. */
  PROCESS,
  /** A connection and a channel are opened. */
  OPEN,
  /**
   * A channel ends: by the client ({@code OK}), or by the cluster or the network ({@code INFO}).
   */
  CLOSE,
  /** The detail has the arguments. */
  DECLARE_QUEUE,
  DELETE_QUEUE,
  /** Count is the number of messages that the cluster says it has removed. */
  PURGE,
  DECLARE_EXCHANGE,
  DELETE_EXCHANGE,
  /** Target is the queue, detail the exchange and the routing key. */
  BIND,
  /** Target is the queue, detail the exchange and the routing key. */
  UNBIND,
  /** A policy refuses publishes to a queue that has as many messages as count says. */
  LIMIT,
  /** That policy is deleted. */
  UNLIMIT,
  /** A passive declaration: {@code OK} if the queue exists, {@code FAIL} if not. */
  LOOKUP,
  /** A replica's queue at the end: count is the ready, tag the unacknowledged messages. */
  DRAIN,
  /**
   * A counter of a replica at the end: target is the shard, tag the applied index, detail {@code
   * entered SOURCE}, {@code left REASON} or {@code remaining}. {@code INFO} if it gave none.
   */
  BALANCE,
  /** An observed leader: target is the group, node the leader, count the term. */
  LEADER,
  /**
   * An observed replica: target is the group, count the term, tag the applied index. With the
   * detail {@code vote} and a candidate: the stored vote; tag is the age of the file in
   * milliseconds.
   */
  REPLICA,
  /** The state of a replica: target is the group, count the log index, tag the digest before it. */
  DIGEST,
  /** A fault, from {@code INVOKE} to {@code OK}; see {@link Event#fault} and {@code victims}. */
  FAULT,
  /** A phase of the run ({@code heal}, {@code drain}), or a fact about it. */
  PHASE;

  /** As in the history. */
  public String text() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  static Kind parse(@Nullable String text) {
    return valueOf(String.valueOf(text).toUpperCase(Locale.ROOT).replace('-', '_'));
  }
}
