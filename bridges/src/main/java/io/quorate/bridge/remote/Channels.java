package io.quorate.bridge.remote;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Opens and ends channels of a connection to another broker. Calls block. */
public final class Channels {

  /** A request on a channel. */
  public interface Request<T> {
    /** May block. */
    T run(Channel channel) throws IOException;
  }

  private Channels() {}

  /** Fails if the broker's limit of channels is reached. */
  public static Channel open(Connection connection) throws IOException {
    return connection.openChannel().orElseThrow(() -> new IOException("no channel is free"));
  }

  /** Never fails. */
  public static void abort(@Nullable Channel channel) {
    try {
      if (channel != null && channel.isOpen()) {
        channel.abort();
      }
    } catch (IOException | RuntimeException e) {
      // The broker takes the deliveries back when the connection ends.
    }
  }

  /**
   * Runs a request that may fail on a channel of its own. Null if it fails with one of the codes.
   */
  public static <T> @Nullable T attempt(Connection connection, Request<T> request, int... codes)
      throws IOException {
    Channel own = open(connection);
    try {
      return request.run(own);
    } catch (IOException e) {
      for (int code : codes) {
        if (Connections.replyCode(e) == code) {
          return null;
        }
      }
      throw e;
    } finally {
      abort(own);
    }
  }
}
