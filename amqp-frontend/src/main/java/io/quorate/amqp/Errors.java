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
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.RefusedException;

/**
 * The errors that clients receive: their reply codes, what they close, and their texts. The texts
 * are RabbitMQ's where it has one, since users and their tools know them.
 *
 * <p>Refusals of the catalog and of queues have their texts already, see {@link #fromBroker}.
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

  public static ProtocolException shuttingDown() {
    return error(CONNECTION_FORCED, "node is shutting down");
  }

  public static ProtocolException closedByOperator(String reason) {
    return error(CONNECTION_FORCED, reason);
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
    Throwable cause = RefusedException.cause(error);
    if (!(cause instanceof RefusedException refusal)) {
      throw new IllegalStateException("the broker failed", cause);
    }
    ReplyCode code =
        switch (refusal.reason()) {
          case NOT_FOUND -> NOT_FOUND;
          case PRECONDITION_FAILED, PROTECTED -> PRECONDITION_FAILED;
          case RESOURCE_LOCKED -> RESOURCE_LOCKED;
          case ACCESS_REFUSED -> ACCESS_REFUSED;
          // as RabbitMQ when a quorum queue or its metadata store times out: clients with
          // automatic recovery reconnect then, and do not after an error of a channel
          case UNAVAILABLE -> INTERNAL_ERROR;
          case COMMAND_INVALID -> COMMAND_INVALID;
        };
    String text = String.valueOf(refusal.getMessage());
    return code == INTERNAL_ERROR || code == COMMAND_INVALID
        ? ProtocolException.connection(code, text)
        : ProtocolException.channel(code, text);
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

  public static ProtocolException vhostRefused(String vhost, String user) {
    return connectionError(NOT_ALLOWED, "access to vhost '%s' refused for user '%s'", vhost, user);
  }

  public static ProtocolException tooManyConnectionsOfVhost(String vhost, String user, long limit) {
    return connectionError(
        NOT_ALLOWED,
        "access to vhost '%s' refused for user '%s': connection limit (%d) is reached",
        vhost,
        user,
        limit);
  }

  public static ProtocolException tooManyConnectionsOfUser(String user, long limit) {
    return connectionError(
        NOT_ALLOWED,
        "connection refused for user '%s': user connection limit (%d) is reached",
        user,
        limit);
  }

  public static ProtocolException tooManyChannels(int limit) {
    return connectionError(
        NOT_ALLOWED,
        "number of channels opened on this node has reached the maximum allowed limit of %d",
        limit);
  }

  public static ProtocolException tooManyChannelsOfUser(String user, long limit) {
    return connectionError(
        NOT_ALLOWED,
        "number of channels opened for user '%s' has reached the maximum allowed user limit of %d",
        user,
        limit);
  }

  /**
   * The user or the virtual host of an open connection is gone.
   *
   * @param kind user or vhost
   */
  public static ProtocolException deleted(String kind, String name) {
    return connectionError(CONNECTION_FORCED, "%s '%s' is deleted", kind, name);
  }

  public static ProtocolException credentialExpired() {
    return connectionError(CONNECTION_FORCED, "credential expired");
  }

  public static ProtocolException secretRefused(String user) {
    return connectionError(NOT_ALLOWED, "New secret was refused for user '%s'", user);
  }

  public static ProtocolException noVhost(String vhost) {
    return connectionError(NOT_ALLOWED, "vhost %s not found", vhost);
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

  public static ProtocolException tooManyUnfinishedBytes(long max) {
    return connectionError(
        RESOURCE_ERROR,
        "unfinished messages on all channels together hold more than %d bytes",
        max);
  }

  /** A method on channel 0 that belongs on another one. */
  public static ProtocolException wrongConnectionMethod(Method method) {
    return connectionError(CHANNEL_ERROR, "unexpected method in connection state running")
        .at(method.methodType());
  }

  // ---- channels

  public static ProtocolException channelOverMaximum(int channel, int max) {
    return connectionError(
        NOT_ALLOWED, "channel %d is over the negotiated channel_max (%d)", channel, max);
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

  // ---- exchanges

  public static ProtocolException noExchange(String name, String vhost) {
    return error(NOT_FOUND, "no exchange '%s' in vhost '%s'", name, vhost);
  }

  public static ProtocolException invalidQueueArgument(
      String argument, String queue, String vhost, String problem) {
    return precondition(
        "invalid arg '%s' for queue '%s' in vhost '%s': %s", argument, queue, vhost, problem);
  }

  public static ProtocolException defaultExchange() {
    return error(ACCESS_REFUSED, "operation not permitted on the default exchange");
  }

  public static ProtocolException internalExchange(String name, String vhost) {
    return error(
        ACCESS_REFUSED, "cannot publish to internal exchange '%s' in vhost '%s'", name, vhost);
  }

  // ---- queues

  public static ProtocolException noQueue(String name, String vhost) {
    return error(NOT_FOUND, "no queue '%s' in vhost '%s'", name, vhost);
  }

  public static ProtocolException noQueueDeclared() {
    return error(NOT_FOUND, "no previously declared queue");
  }

  public static ProtocolException reservedQueueName(String name) {
    return error(ACCESS_REFUSED, "queue name '%s' contains reserved prefix 'amq.*'", name);
  }

  /** Why {@code queue.delete} did not delete: the broker names the condition that does not hold. */
  public static ProtocolException notDeleted(QueueDefinition queue, Throwable error) {
    return RefusedException.is(error, RefusedException.Reason.PRECONDITION_FAILED)
        ? precondition(
            "queue '%s' in vhost '%s' %s",
            queue.name(), queue.vhost(), String.valueOf(RefusedException.cause(error).getMessage()))
        : fromBroker(error);
  }

  // ---- consumers and deliveries

  public static ProtocolException consumerTagInUse(String tag) {
    return error(NOT_ALLOWED, "attempt to reuse consumer tag '%s'", tag);
  }

  /** Why {@code basic.consume} was refused. */
  public static ProtocolException notConsumed(QueueDefinition queue, Throwable error) {
    return RefusedException.is(error, RefusedException.Reason.ACCESS_REFUSED)
        ? error(
            ACCESS_REFUSED,
            "queue '%s' in vhost '%s' in exclusive use",
            queue.name(),
            queue.vhost())
        : fromBroker(error);
  }

  public static ProtocolException streamArgument(String argument) {
    return precondition(
        "invalid arg '%s' of consumer: there are no streams, consume without it", argument);
  }

  public static ProtocolException replyConsumerWithAcks() {
    return precondition("reply consumer cannot acknowledge");
  }

  public static ProtocolException replyConsumerTwice() {
    return precondition("reply consumer already set");
  }

  public static ProtocolException noReplyConsumer() {
    return precondition("fast reply consumer does not exist");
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

  public static ProtocolException messageTooLarge(long size, long max) {
    return precondition("message size %d is larger than configured max size %d", size, max);
  }

  public static ProtocolException wrongUserId(String userId, String user) {
    return precondition(
        "user_id property set to '%s' but authenticated user was '%s'", userId, user);
  }

  /**
   * The message property expiration is no time to live.
   *
   * @param reason in RabbitMQ's words
   */
  public static ProtocolException invalidExpiration(String expiration, String reason) {
    return precondition("invalid expiration '%s': %s", expiration, reason);
  }

  public static ProtocolException invalidHeader(String header, String expected) {
    return precondition("invalid header '%s': expected %s", header, expected);
  }

  /** RabbitMQ's quorum queues do not combine {@code basic.get} with a single active consumer. */
  public static ProtocolException getBesideActiveConsumer(QueueDefinition queue) {
    return error(
        RESOURCE_LOCKED,
        "cannot obtain access to locked queue '%s' in vhost '%s'. basic.get operations are not"
            + " supported by quorum queues with single active consumer",
        queue.name(),
        queue.vhost());
  }

  /** CC or BCC is not a list. */
  public static ProtocolException invalidRoutingHeader(String header) {
    return precondition("invalid message: header '%s' must be an array of strings", header);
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

  public static ProtocolException transactionTooLarge(long max) {
    return precondition(
        "transactions of this connection hold more than %d bytes (amqp.transaction-bytes);"
            + " commit more often",
        max);
  }
}
