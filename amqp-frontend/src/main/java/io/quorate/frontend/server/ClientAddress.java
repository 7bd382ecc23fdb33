package io.quorate.frontend.server;

import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import io.quorate.raftqueue.api.access.ClientNetwork;
import io.quorate.raftqueue.api.access.ClientOrigin;
import java.net.InetSocketAddress;

/**
 * The two ends of a client's connection: as its proxy tells them, or those of the socket.
 *
 * @param isProxied whether a header of the PROXY protocol came first, or the request for a
 *     WebSocket showed a proxy
 */
record ClientAddress(InetSocketAddress remote, InetSocketAddress local, boolean isProxied) {

  private static final AttributeKey<ClientAddress> KEY =
      AttributeKey.valueOf(ClientAddress.class, "proxied");

  static ClientAddress of(Channel channel) {
    ClientAddress proxied = channel.attr(KEY).get();
    return proxied != null
        ? proxied
        : new ClientAddress(
            (InetSocketAddress) channel.remoteAddress(),
            (InetSocketAddress) channel.localAddress(),
            false);
  }

  void attachTo(Channel channel) {
    channel.attr(KEY).set(this);
  }

  ClientAddress behindProxy() {
    return new ClientAddress(remote, local, true);
  }

  boolean isLoopback() {
    return new ClientOrigin(remote, local, isProxied).isLoopback();
  }

  /** See {@link ClientNetwork}. */
  String network() {
    return ClientNetwork.of(remote.getAddress());
  }

  @Override
  public String toString() {
    return remote.getAddress().getHostAddress() + ":" + remote.getPort();
  }
}
