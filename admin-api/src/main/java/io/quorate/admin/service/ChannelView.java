package io.quorate.admin.service;

import io.quorate.raftqueue.api.admin.ClientConnections.ClientChannel;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConnection;

/** A channel; see {@link ConnectionView}. */
public record ChannelView(
    String name,
    int number,
    String node,
    String user,
    String vhost,
    String state,
    boolean confirm,
    boolean transactional,
    int prefetchCount,
    int globalPrefetchCount,
    int consumerCount,
    int messagesUnacknowledged,
    int messagesUnconfirmed,
    int messagesUncommitted,
    int acksUncommitted,
    ConnectionDetails connectionDetails) {

  public record ConnectionDetails(String name, String peerHost, int peerPort) {}

  static ChannelView of(String node, ClientConnection connection, ClientChannel channel) {
    return new ChannelView(
        nameOf(connection, channel),
        channel.number(),
        node,
        connection.user(),
        connection.vhost(),
        "running",
        channel.confirms(),
        channel.transactional(),
        channel.prefetch(),
        channel.channelPrefetch(),
        channel.consumers().size(),
        channel.unacked(),
        channel.unconfirmed(),
        channel.uncommitted(),
        channel.uncommittedAcks(),
        new ConnectionDetails(connection.name(), connection.peerHost(), connection.peerPort()));
  }

  static String nameOf(ClientConnection connection, ClientChannel channel) {
    return "%s (%d)".formatted(connection.name(), channel.number());
  }
}
