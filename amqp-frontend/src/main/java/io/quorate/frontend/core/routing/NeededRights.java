package io.quorate.frontend.core.routing;

import io.quorate.frontend.message.Publication;
import io.quorate.raftqueue.api.access.Access;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What decides whether a user may publish a message. A transaction keeps it for its commit, since
 * the stored message lacks the keys of {@code BCC}.
 */
public record NeededRights(
    String exchange, List<String> routingKeys, @Nullable String sender, Reason wrongUserReason) {

  private static final long KEY_OVERHEAD_BYTES = 48;

  public static NeededRights of(Publication message) {
    return new NeededRights(
        message.exchange(), message.routingKeys(), message.userId(), message.wrongUserReason());
  }

  public void require(Access access, String user) {
    access.publish(exchange, this::routingKeys);
    Router.requireSender(access, user, sender, wrongUserReason);
  }

  /** The memory of the routing keys after the first, which the stored message shares. */
  public long extraBytes() {
    return routingKeys.stream()
        .skip(1)
        .mapToLong(key -> KEY_OVERHEAD_BYTES + (long) Character.BYTES * key.length())
        .sum();
  }
}
