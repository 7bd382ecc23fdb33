package io.quorate.bridge.remote;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.DefaultConsumer;
import io.quorate.frontend.core.consuming.StreamOptions;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Learns the facts about a queue of another broker from requests that change nothing. AMQP tells
 * them only in refusals, each of which the broker logs, so a caller asks for the fact that it
 * needs. Calls block.
 */
public record RemoteQueue(Connection connection, String name) {

  /** Whether the broker deletes the queue with its last consumer. */
  public enum AutoDelete {
    NO,
    YES,
    /** The user may not declare the queue, so no refusal tells it. */
    UNKNOWN
  }

  private static final Pattern INEQUIVALENT = Pattern.compile("inequivalent arg '([^']+)'");

  /** The broker that has the queue. */
  public RemoteBroker broker() {
    return RemoteBroker.of(connection);
  }

  /** Returns the ready messages and the consumers, and restarts the time of {@code x-expires}. */
  public AMQP.Queue.DeclareOk count() throws IOException {
    return Objects.requireNonNull(
        Channels.attempt(connection, own -> own.queueDeclarePassive(name)));
  }

  /**
   * A copy of a record has the header of a stream too, so deliveries do not tell the type. But
   * RabbitMQ and Quorate refuse an offset for any other queue.
   *
   * @param otherwise the answer for a broker that does not
   */
  public boolean isStream(boolean otherwise) throws IOException {
    return broker().isAtLeast(3, 11) ? refusalOfOffset().isEmpty() : otherwise;
  }

  /** Makes one or two declarations, which the broker refuses. */
  public AutoDelete autoDelete() throws IOException {
    return switch (difference()) {
      case "auto_delete" -> AutoDelete.YES;
      case "" -> AutoDelete.UNKNOWN;
      default -> AutoDelete.NO;
    };
  }

  /**
   * Whether it may be a quorum queue of RabbitMQ 4, whose {@code x-expires} no declaration renews.
   * The refusal of an offset ends with the type, unless a long name has cut that off.
   */
  public boolean ignoresDeclarations() throws IOException {
    if (RemoteBroker.knowsTransit(connection) || !broker().isAtLeast(4, 0)) {
      return false;
    }
    String refusal = refusalOfOffset();
    return refusal.endsWith("rabbit_quorum_queue")
        || (refusal.endsWith("...") && difference().startsWith("x-"));
  }

  /** Empty for a stream. */
  private String refusalOfOffset() throws IOException {
    try {
      Channels.attempt(
          connection,
          own -> {
            own.basicQos(1);
            return own.basicConsume(
                name, false, Map.of(StreamOptions.OFFSET, "next"), new DefaultConsumer(own));
          });
      return "";
    } catch (IOException e) {
      if (Connections.reason(e).contains(StreamOptions.OFFSET)) {
        return Connections.reason(e);
      }
      throw e;
    }
  }

  /**
   * The property that the refusal of a declaration names; empty if the user may not declare. A
   * broker names only the first difference, so a queue that is not durable needs a second one.
   */
  private String difference() throws IOException {
    String first = difference(true);
    return first.equals("durable") ? difference(false) : first;
  }

  private String difference(boolean isDurable) throws IOException {
    try {
      // Brokers compare first and validate afterwards, so the invalid time creates no queue.
      Channels.attempt(
          connection,
          own -> own.queueDeclare(name, isDurable, false, false, Map.of("x-expires", 0)),
          AMQP.ACCESS_REFUSED);
      return "";
    } catch (IOException e) {
      if (Connections.replyCode(e) != AMQP.PRECONDITION_FAILED) {
        throw e;
      }
      Matcher refusal = INEQUIVALENT.matcher(Connections.reason(e));
      return refusal.find() ? refusal.group(1) : "";
    }
  }
}
