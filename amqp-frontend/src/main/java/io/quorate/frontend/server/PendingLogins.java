package io.quorate.frontend.server;

import io.netty.channel.Channel;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Connections that have not logged in yet. When there are too many, the oldest of the network with
 * most of them is closed: silent connections do not keep others out. Thread-safe.
 */
final class PendingLogins {

  private final int limit;
  private final Map<String, Set<Channel>> byNetwork = new HashMap<>();
  private int count;

  PendingLogins(int limit) {
    this.limit = limit;
  }

  void add(Channel channel, String network) {
    Channel closed = null;
    synchronized (this) {
      byNetwork.computeIfAbsent(network, key -> new LinkedHashSet<>()).add(channel);
      count++;
      if (count > limit) {
        closed = removeOldestOfMost();
      }
    }
    if (closed != null) {
      closed.close();
    }
  }

  private Channel removeOldestOfMost() {
    Map.Entry<String, Set<Channel>> most =
        byNetwork.entrySet().stream()
            .reduce((one, next) -> next.getValue().size() > one.getValue().size() ? next : one)
            .orElseThrow();
    Channel oldest = most.getValue().iterator().next();
    remove(oldest, most.getKey());
    return oldest;
  }

  /** It has logged in, or is closed. */
  synchronized void remove(Channel channel, String network) {
    Set<Channel> own = byNetwork.get(network);
    if (own != null && own.remove(channel)) {
      count--;
      if (own.isEmpty()) {
        byNetwork.remove(network);
      }
    }
  }
}
