package io.quorate.raftqueue.raft.ratis.stream;

import java.util.LinkedHashSet;
import java.util.Set;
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

  synchronized void fitTo(int fileHandles) {
    limit = Math.max(LEAST_LIMIT, Math.min(HIGHEST_LIMIT, fileHandles / 64));
  }

  void add(Channel channel) {
    Channel oldest;
    synchronized (this) {
      channels.add(channel);
      if (channels.size() <= limit) {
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
