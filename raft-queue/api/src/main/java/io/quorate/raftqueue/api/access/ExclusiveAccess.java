package io.quorate.raftqueue.api.access;

import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import org.jspecify.annotations.Nullable;

/**
 * Only the connection that has declared an exclusive queue may consume, read, purge, bind, unbind
 * or delete it. Everybody may publish to it. As in RabbitMQ, this also holds for administrators.
 */
public final class ExclusiveAccess {

  private ExclusiveAccess() {}

  /**
   * Whether a queue belongs to another connection.
   *
   * @param connection as in {@link QueueDefinition#owner}; null for the admin APIs
   */
  public static boolean isLocked(QueueDefinition queue, @Nullable String connection) {
    return queue.owner() != null && !queue.owner().equals(connection);
  }

  /**
   * Returns the queue if a connection may use it.
   *
   * @throws RefusedException RESOURCE_LOCKED if the queue belongs to another connection
   */
  public static QueueDefinition require(QueueDefinition queue, @Nullable String connection) {
    if (isLocked(queue, connection)) {
      throw new RefusedException(
          RefusedException.Reason.RESOURCE_LOCKED,
          ("cannot obtain exclusive access to locked queue '%s' in vhost '%s'. It could be"
                  + " originally declared on another connection or the exclusive property value"
                  + " does not match that of the original declaration.")
              .formatted(queue.name(), queue.vhost()));
    }
    return queue;
  }

  /** Returns the queue if the admin APIs may use it. */
  public static QueueDefinition requireShared(QueueDefinition queue) {
    return require(queue, null);
  }
}
