package io.quorate.raftqueue.api.stats;

import java.util.Locale;

/** What is counted about messages. The labels are the names in RabbitMQ's {@code message_stats}. */
public enum MessageEvent {
  PUBLISH,
  CONFIRM,
  RETURN_UNROUTABLE,
  DROP_UNROUTABLE,
  /** To a consumer that acknowledges. */
  DELIVER,
  DELIVER_NO_ACK,
  /** By a client that acknowledges. */
  GET,
  GET_NO_ACK,
  GET_EMPTY,
  REDELIVER,
  /** By a client; a delivery without acks has none. */
  ACK,
  /** To an exchange. */
  PUBLISH_IN,
  /** From that exchange, once for each queue. */
  PUBLISH_OUT;

  private final String label = name().toLowerCase(Locale.ROOT);

  public String label() {
    return label;
  }

  public static MessageEvent ofDelivery(boolean isGet, boolean isAutoAck) {
    if (isGet) {
      return isAutoAck ? GET_NO_ACK : GET;
    }
    return isAutoAck ? DELIVER_NO_ACK : DELIVER;
  }
}
