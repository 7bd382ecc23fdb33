package io.quorate.amqp;

import static io.quorate.amqp.protocol.ReplyCode.ACCESS_REFUSED;
import static io.quorate.amqp.protocol.ReplyCode.CHANNEL_ERROR;
import static io.quorate.amqp.protocol.ReplyCode.COMMAND_INVALID;
import static io.quorate.amqp.protocol.ReplyCode.CONNECTION_FORCED;
import static io.quorate.amqp.protocol.ReplyCode.FRAME_ERROR;
import static io.quorate.amqp.protocol.ReplyCode.INTERNAL_ERROR;
import static io.quorate.amqp.protocol.ReplyCode.NOT_ALLOWED;
import static io.quorate.amqp.protocol.ReplyCode.NOT_FOUND;
import static io.quorate.amqp.protocol.ReplyCode.NOT_IMPLEMENTED;
import static io.quorate.amqp.protocol.ReplyCode.PRECONDITION_FAILED;
import static io.quorate.amqp.protocol.ReplyCode.RESOURCE_ERROR;
import static io.quorate.amqp.protocol.ReplyCode.RESOURCE_LOCKED;
import static io.quorate.amqp.protocol.ReplyCode.UNEXPECTED_FRAME;

import io.quorate.amqp.protocol.Method;
import io.quorate.amqp.protocol.MethodType;
import io.quorate.amqp.protocol.ProtocolException;
import io.quorate.amqp.protocol.ReplyCode;
import io.quorate.frontend.core.Refusals;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;

/**
 * The errors of AMQP 0-9-1: their reply codes, what they close, and their texts. The texts are
 * RabbitMQ's where it has one, since users and their tools know them.
 *
 * <p>The refusals that all protocols share have their texts already, see {@link #fromBroker}.
 */
public final class Errors {

  private Errors() {}

  // ---- in general

  /** Closes what the specification says of the code. */
  private static ProtocolException error(ReplyCode code, String text, Object... values) {
    return ProtocolException.of(code, text.formatted(values));
  }

  /** Closes the connection, whatever the code. */
  private static ProtocolException connectionError(ReplyCode code, String text, Object... values) {
    return ProtocolException.connection(code, text.formatted(values));
  }

  private static ProtocolException precondition(String text, Object... values) {
    return error(PRECONDITION_FAILED, text, values);
  }

  public static ProtocolException notImplemented(String text) {
    return error(NOT_IMPLEMENTED, text);
  }

  public static ProtocolException closedByOperator(String reason) {
    return error(CONNECTION_FORCED, "%s", reason);
  }

  public static ProtocolException internalError() {
    return connectionError(INTERNAL_ERROR, "internal error, see the log");
  }

  /**
   * The error for a refusal of the broker.
   *
   * @throws IllegalStateException if the broker failed instead of refusing
   */
  public static ProtocolException fromBroker(Throwable error) {
    RefusedException refusal = Refusals.of(error);
    ReplyCode code =
        switch (refusal.reason()) {
          case NOT_FOUND -> NOT_FOUND;
          case PRECONDITION_FAILED, EXISTS, PROTECTED -> PRECONDITION_FAILED;
          case RESOURCE_LOCKED -> RESOURCE_LOCKED;
          case ACCESS_REFUSED -> ACCESS_REFUSED;
          // as RabbitMQ when a quorum queue or its metadata store times out: clients with
          // automatic recovery reconnect then, and do not after an error of a channel
          case UNAVAILABLE -> INTERNAL_ERROR;
          case COMMAND_INVALID -> COMMAND_INVALID;
          case NOT_ALLOWED -> NOT_ALLOWED;
          case CONNECTION_FORCED -> CONNECTION_FORCED;
          case RESOURCE_EXHAUSTED -> RESOURCE_ERROR;
        };
    return ProtocolException.of(code, String.valueOf(refusal.getMessage()), refusal.shorterTexts());
  }

  // ---- connections

  public static ProtocolException loginRefused(String mechanism) {
    return connectionError(
        ACCESS_REFUSED,
        "Login was refused using authentication mechanism %s. For details see the broker logfile.",
        mechanism);
  }

  public static ProtocolException negotiatedTooLow(String name, long value, long min) {
    return connectionError(
        NOT_ALLOWED,
        "negotiated %s = %d is lower than the minimum allowed value (%d)",
        name,
        value,
        min);
  }

  public static ProtocolException negotiatedTooHigh(String name, long value, long max) {
    return connectionError(
        NOT_ALLOWED,
        "negotiated %s = %d is higher than the maximum allowed value (%d)",
        name,
        value,
        max);
  }

  public static ProtocolException credentialExpired() {
    return connectionError(CONNECTION_FORCED, "credential expired");
  }

  /** A method that does not fit the state of the handshake. */
  public static ProtocolException wrongHandshakeMethod(Method method, Object state) {
    return connectionError(COMMAND_INVALID, "%s while the connection is %s", method.name(), state)
        .at(method.methodType());
  }

  public static ProtocolException notOpenYet(Method method, int channel) {
    return connectionError(
        CHANNEL_ERROR, "%s on channel %d before connection.open", method.name(), channel);
  }

  /** A method on channel 0 that belongs on another one. */
  public static ProtocolException wrongConnectionMethod(Method method) {
    return connectionError(CHANNEL_ERROR, "unexpected method in connection state running")
        .at(method.methodType());
  }

  // ---- channels

  public static ProtocolException tooManyChannels(int max) {
    return connectionError(
        NOT_ALLOWED,
        "number of channels opened (%d) has reached the negotiated channel_max (%d)",
        max,
        max);
  }

  public static ProtocolException channelOpenedTwice() {
    return connectionError(CHANNEL_ERROR, "second 'channel.open' seen").at(MethodType.CHANNEL_OPEN);
  }

  public static ProtocolException channelNotOpen(Method method) {
    return connectionError(CHANNEL_ERROR, "expected 'channel.open'").at(method.methodType());
  }

  public static ProtocolException methodOfServers(Method method) {
    return connectionError(COMMAND_INVALID, method.name() + " is for servers to send");
  }

  /** A method of class connection on another channel than 0. */
  public static ProtocolException methodOfConnections(Method method, int channel) {
    return connectionError(
        COMMAND_INVALID, "%s on channel %d, it belongs on channel 0", method.name(), channel);
  }

  // ---- queues

  public static ProtocolException invalidQueueArgument(
      String argument, String queue, String vhost, String problem) {
    return precondition(
        "invalid arg '%s' for queue '%s' in vhost '%s': %s", argument, queue, vhost, problem);
  }

  public static ProtocolException noQueueDeclared() {
    return error(NOT_FOUND, "no previously declared queue");
  }

  // ---- consumers and deliveries

  public static ProtocolException consumerTagInUse(String tag) {
    return error(NOT_ALLOWED, "attempt to reuse consumer tag '%s'", tag);
  }

  public static ProtocolException argumentOfOtherType(String argument, QueueDefinition queue) {
    return precondition(
        "invalid arg '%s' for %s of queue type rabbit_%s_queue",
        argument, describe(queue), queue.type());
  }

  public static ProtocolException streamWithoutPrefetch(QueueDefinition stream) {
    return precondition("consumer prefetch count is not set for stream %s", describe(stream));
  }

  public static ProtocolException streamWithAutoAck(QueueDefinition stream) {
    return error(
        NOT_IMPLEMENTED, "automatic acknowledgement not supported by stream %s", describe(stream));
  }

  public static ProtocolException streamWithGlobalPrefetch(QueueDefinition stream) {
    return error(NOT_IMPLEMENTED, "%s does not support global qos", describe(stream));
  }

  public static ProtocolException notForStreams(String method, QueueDefinition stream) {
    return error(NOT_IMPLEMENTED, "%s not supported by stream queues %s", method, describe(stream));
  }

  private static String describe(QueueDefinition queue) {
    return "queue '" + queue.name() + "' in vhost '" + queue.vhost() + "'";
  }

  public static ProtocolException replyConsumerWithAcks() {
    return precondition("reply consumer cannot acknowledge");
  }

  public static ProtocolException replyConsumerTwice() {
    return precondition("reply consumer already set");
  }

  /** It begins as in RabbitMQ, because people search their logs for that. */
  public static ProtocolException ackTimedOut(int channel, QueueDefinition queue, long timeoutMs) {
    return precondition(
        "delivery acknowledgement on channel %d timed out. Timeout value used: %d ms, for %s",
        channel, timeoutMs, describe(queue));
  }

  public static ProtocolException unknownDeliveryTag(long tag) {
    return precondition("unknown delivery tag " + Long.toUnsignedString(tag));
  }

  // ---- messages

  /** A content frame without a method before it. */
  public static ProtocolException methodExpected() {
    return error(UNEXPECTED_FRAME, "expected method frame, got non method frame instead");
  }

  public static ProtocolException contentHeaderExpected() {
    return error(
            UNEXPECTED_FRAME,
            "expected content header for class 60, got non content header frame instead")
        .at(MethodType.BASIC_PUBLISH);
  }

  public static ProtocolException contentBodyExpected() {
    return error(UNEXPECTED_FRAME, "expected content body, got non content body frame instead")
        .at(MethodType.BASIC_PUBLISH);
  }

  public static ProtocolException bodyTooLong(long announced) {
    return error(
        FRAME_ERROR, "content body is longer than the %d bytes its header announced", announced);
  }

  // ---- confirms and transactions

  public static ProtocolException transactionSelected() {
    return precondition("cannot switch from tx to confirm mode");
  }

  public static ProtocolException confirmsSelected() {
    return precondition("cannot switch from confirm to tx mode");
  }

  public static ProtocolException noTransaction() {
    return precondition("channel is not transactional");
  }
}
