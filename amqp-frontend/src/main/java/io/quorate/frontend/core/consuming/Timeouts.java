package io.quorate.frontend.core.consuming;

import io.quorate.frontend.core.connection.ClientEndpoint;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What all protocols do when a client has kept a message beyond its consumer timeout. */
public final class Timeouts {
  /**
   * How long a client has to react to a mild notice, before the node acts for it. RabbitMQ 4.2
   * looks for timeouts once a minute, so its clients learn of them as late on average.
   */
  public static final long REACTION_MS = 30_000;

  private static final Logger LOG = LoggerFactory.getLogger(Timeouts.class);

  private Timeouts() {}

  /**
   * Logs the timeout at the client's node, which alone knows the client.
   *
   * @param taker how the client has got the message, such as {@code consumer 'a'}
   */
  public static void log(
      ClientEndpoint.Protocol connection, String taker, QueueDefinition queue, long timeoutMs) {
    LOG.warn(
        "connection {}: consumer timeout of {}: {}; the queue has taken the messages back",
        connection,
        taker,
        describe(queue, timeoutMs));
  }

  /** For the error that a client gets. */
  public static String describe(QueueDefinition queue, long timeoutMs) {
    return "a message of queue '%s' in vhost '%s' was not acknowledged within %d ms"
        .formatted(queue.name(), queue.vhost(), timeoutMs);
  }
}
