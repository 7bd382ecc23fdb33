package io.quorate.admin.grpc;

import io.netty.channel.Channel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Bounds the open connections: a further one closes the oldest. The connections must have the same
 * event loop.
 */
final class BoundedServerChannel extends NioServerSocketChannel {

  private final int maxConnections;
  private final Set<Channel> connections = new LinkedHashSet<>();

  BoundedServerChannel(int maxConnections) {
    this.maxConnections = maxConnections;
  }

  @Override
  protected int doReadMessages(List<Object> accepted) throws Exception {
    int count = super.doReadMessages(accepted);
    if (count > 0 && accepted.get(accepted.size() - 1) instanceof Channel connection) {
      connections.add(connection);
      connection.closeFuture().addListener(closed -> connections.remove(connection));
      if (connections.size() > maxConnections) {
        connections.iterator().next().close();
      }
    }
    return count;
  }
}
