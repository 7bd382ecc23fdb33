package io.quorate.raftqueue.raft.ratis.stream;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.IntSupplier;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;

/**
 * Bounds the connections that have not yet shown the cluster key and named their protocol. A node
 * does both at once, so closing the oldest lets no idle crowd keep it out. Thread-safe.
 */
final class UnknownConnections {
  static final int LEAST_LIMIT = 32;
  private static final int HIGHEST_LIMIT = 512;

  private final Set<Channel> channels = new LinkedHashSet<>();
  private int limit = LEAST_LIMIT;
  private IntSupplier groups = () -> 0;

  /**
   * The leaders of all groups connect at once when this node returns, and must not push each other
   * out. The handles for that are part of those for storage.
   */
  synchronized void fitTo(int fileHandles, IntSupplier groupCount) {
    groups = groupCount;
    limit = Math.max(LEAST_LIMIT, Math.min(HIGHEST_LIMIT, fileHandles / 64));
  }

  void add(Channel channel) {
    Channel oldest;
    synchronized (this) {
      channels.add(channel);
      if (channels.size() <= limit + groups.getAsInt()) {
        return;
      }
      oldest = channels.iterator().next();
      channels.remove(oldest);
    }
    StreamNegotiator.abort(oldest);
  }

  synchronized void remove(Channel channel) {
    channels.remove(channel);
  }
}
