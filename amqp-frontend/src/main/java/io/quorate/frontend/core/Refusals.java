package io.quorate.frontend.core;

import static io.quorate.raftqueue.api.failure.RefusedException.Reason.CONNECTION_FORCED;
import static io.quorate.raftqueue.api.failure.RefusedException.Reason.NOT_ALLOWED;
import static io.quorate.raftqueue.api.failure.RefusedException.Reason.PRECONDITION_FAILED;

import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Makes the refusals of all protocols. Their texts are RabbitMQ's where it has one. */
public final class Refusals {

  private Refusals() {}

  /**
   * The refusal with which a future has failed.
   *
   * @throws IllegalStateException if the broker failed instead of refusing
   */
  public static RefusedException of(@Nullable Throwable error) {
    Throwable cause = RefusedException.cause(Objects.requireNonNull(error));
    if (cause instanceof RefusedException refusal) {
      return refusal;
    }
    throw new IllegalStateException("the broker failed", cause);
  }

  public static RefusedException refusal(
      RefusedException.Reason reason, String text, Object... values) {
    return new RefusedException(reason, text.formatted(values));
  }

  public static RefusedException shuttingDown() {
    return refusal(CONNECTION_FORCED, "node is shutting down");
  }

  public static RefusedException messageTooLarge(long size, long max) {
    return refusal(
        PRECONDITION_FAILED, "message size %d is larger than configured max size %d", size, max);
  }

  /** Names the limit of a virtual host, because no setting of the node would lift it. */
  public static RefusedException messageTooLarge(
      long size, long max, @Nullable VhostDefinition in) {
    RefusedException plain = messageTooLarge(size, max);
    return in == null || in.limits().getOrDefault(VhostDefinition.MAX_MESSAGE_BYTES, 0L) != max
        ? plain
        : refusal(
            PRECONDITION_FAILED,
            "%s, the limit max-message-bytes of vhost '%s'",
            String.valueOf(plain.getMessage()),
            in.name());
  }

  public static RefusedException noVhost(String vhost) {
    return refusal(NOT_ALLOWED, "vhost %s not found", vhost);
  }

  public static RefusedException vhostRefused(String vhost, String user) {
    return refusal(NOT_ALLOWED, "access to vhost '%s' refused for user '%s'", vhost, user);
  }

  public static RefusedException secretRefused(String user) {
    return refusal(NOT_ALLOWED, "New secret was refused for user '%s'", user);
  }

  /**
   * The user or the virtual host of an open connection is gone.
   *
   * @param kind user or vhost
   */
  public static RefusedException deleted(String kind, String name) {
    return refusal(CONNECTION_FORCED, "%s '%s' is deleted", kind, name);
  }
}
