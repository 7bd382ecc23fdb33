package io.quorate.chaos.check;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.Kind;
import io.quorate.chaos.history.Message;
import io.quorate.chaos.history.Value;
import org.jspecify.annotations.Nullable;

/**
 * The events of an operation in one; see {@link Event} and {@link Kind} for the fields.
 *
 * @param firstNode where it began; it differs from the node if a message was published again
 * @param target empty if none
 * @param crc of the message's body
 * @param start nanoseconds since the start of the history
 * @param end when the outcome was known; its start if it never was
 * @param intended when an open-loop client should have begun; its start for other clients
 * @param detail empty if none
 */
public record Operation(
    Kind kind,
    Outcome outcome,
    String process,
    int node,
    int firstNode,
    int channel,
    String target,
    @Nullable Message message,
    int crc,
    long start,
    long end,
    long intended,
    long tag,
    boolean redelivered,
    long count,
    String detail) {

  /** The cluster ends each request within this time, so that it takes no effect later. */
  private static final long REQUEST_TIMEOUT = 60 * Times.SECOND;

  /**
   * Joins two events. A message that was published again belongs to the client that got the
   * confirm.
   *
   * @param last the first again if the operation has one event
   */
  static Operation of(Event first, Event last) {
    Value value = last.value() == null ? first.value() : last.value();
    String detail = last.detail() == null ? first.detail() : last.detail();
    Event.Client client = last.node() == 0 ? first.client() : last.client();
    return new Operation(
        first.kind(),
        switch (last.type()) {
          case OK -> Outcome.OK;
          case FAIL -> Outcome.FAIL;
          case INVOKE, INFO -> Outcome.UNKNOWN;
        },
        client.process(),
        client.node(),
        first.node(),
        client.channel(),
        first.target() == null ? "" : first.target(),
        value == null ? null : value.message(),
        value == null ? 0 : value.crc(),
        first.at(),
        last.at(),
        first.intended() < 0 ? first.at() : first.intended(),
        last.tag() < 0 ? first.tag() : last.tag(),
        first.redelivered() || last.redelivered(),
        last.count() < 0 ? first.count() : last.count(),
        detail == null ? "" : detail);
  }

  public boolean ok() {
    return outcome == Outcome.OK;
  }

  /** The last moment at which it can take effect; the beginning of time if it certainly failed. */
  long latestEffect() {
    return switch (outcome) {
      case OK -> end;
      case FAIL -> Long.MIN_VALUE;
      case UNKNOWN -> start + REQUEST_TIMEOUT;
    };
  }

  /** Whether it is a message that arrived at a client, by {@code DELIVER} or {@code GET}. */
  public boolean isDelivery() {
    return message != null && ok() && (kind == Kind.DELIVER || kind == Kind.GET);
  }

  /** Whether it is a consumer, get or delivery without acks. */
  boolean isNoAck() {
    return detail.equals(Event.NO_ACK);
  }

  /** Whether the cluster answered a publish by {@code basic.nack}. */
  boolean isRefused() {
    return kind == Kind.PUBLISH && detail.equals(Event.REFUSED);
  }

  boolean isUnconfirmedClose() {
    return kind == Kind.CLOSE && (!ok() || detail.equals(Event.ABORTED));
  }

  boolean isMandatory() {
    return kind == Kind.PUBLISH && detail.equals(Event.MANDATORY);
  }

  /** Whether it is {@code ACK}, {@code REQUEUE} or {@code DISCARD} of a delivery. */
  boolean acknowledges(Operation delivery) {
    return channel == delivery.channel && tag == delivery.tag;
  }

  /** In words, as in findings and timelines. */
  @Override
  public String toString() {
    boolean isLeader = kind == Kind.LEADER || kind == Kind.REPLICA;
    StringBuilder text = new StringBuilder(kind.text());
    text.append(message == null ? "" : " " + message).append(target.isEmpty() ? "" : " " + target);
    text.append(redelivered ? " redelivered" : "").append(tag < 0 ? "" : " tag " + tag);
    text.append(count < 0 ? "" : (isLeader ? " term " : " count ") + count)
        .append(detail.isEmpty() ? "" : " " + detail);
    text.append(" by ").append(process).append(node == 0 ? "" : " at node " + node);
    text.append(channel == 0 ? "" : " channel " + channel).append(", ");
    text.append(Times.seconds(start)).append(end == start ? "" : " to " + Times.seconds(end));
    return text.append(ok() ? "" : outcome == Outcome.FAIL ? ", failed" : ", unknown").toString();
  }
}
