package io.quorate.bridge.remote;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.io.IOException;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Learns about a remote queue from declarations that change nothing. Calls block. */
public final class Declarations {
  public static final String AUTO_DELETE = "auto_delete";

  private static final Pattern INEQUIVALENT = Pattern.compile("inequivalent arg '([^']+)'");

  private Declarations() {}

  /**
   * Returns the property that the refusal of a declaration names: {@link #AUTO_DELETE} for such a
   * queue, and an argument for any other; empty if the user may not declare. A broker names only
   * the first difference, so a queue that is not durable needs a second declaration.
   */
  public static String difference(Connection connection, String queue) throws IOException {
    String first = difference(connection, queue, true);
    return first.equals("durable") ? difference(connection, queue, false) : first;
  }

  private static String difference(Connection connection, String queue, boolean isDurable)
      throws IOException {
    Channel own = open(connection);
    try {
      // Brokers compare first and validate afterwards, so the invalid time creates no queue.
      own.queueDeclare(queue, isDurable, false, false, Map.of("x-expires", 0));
      return "";
    } catch (IOException e) {
      if (Connections.replyCode(e) == AMQP.ACCESS_REFUSED) {
        return "";
      } else if (Connections.replyCode(e) != AMQP.PRECONDITION_FAILED) {
        throw e;
      }
      Matcher refusal = INEQUIVALENT.matcher(Connections.reason(e));
      return refusal.find() ? refusal.group(1) : "";
    } finally {
      own.abort();
    }
  }

  /** Returns the ready messages and the consumers. */
  public static AMQP.Queue.DeclareOk count(Connection connection, String queue) throws IOException {
    Channel own = open(connection);
    try {
      return own.queueDeclarePassive(queue);
    } finally {
      own.abort();
    }
  }

  private static Channel open(Connection connection) throws IOException {
    return connection.openChannel().orElseThrow(() -> new IOException("no channel is free"));
  }
}
