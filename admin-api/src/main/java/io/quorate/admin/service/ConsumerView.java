package io.quorate.admin.service;

import io.quorate.raftqueue.api.admin.ClientConnections.ClientChannel;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConnection;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConsumer;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A consumer; see {@link ConnectionView}.
 *
 * @param id the number of its node, a slash, and its id on that node
 * @param oldestUnacknowledgedMs null unless the leader of the queue was asked and knows a message
 */
public record ConsumerView(
    String id,
    String consumerTag,
    boolean active,
    String activityStatus,
    boolean ackRequired,
    boolean exclusive,
    int prefetchCount,
    int messagesUnacknowledged,
    @Nullable Long oldestUnacknowledgedMs,
    int consumerTimeout,
    Map<String, @Nullable Object> arguments,
    QueueName queue,
    ChannelDetails channelDetails) {

  public record QueueName(String name, String vhost) {}

  /**
   * @param userProvidedName the client property {@code connection_name}
   */
  public record ChannelDetails(
      String name,
      int number,
      String user,
      String node,
      String connectionName,
      @Nullable Object userProvidedName,
      String peerHost,
      int peerPort) {

    static ChannelDetails of(String node, ClientConnection connection, ClientChannel channel) {
      return new ChannelDetails(
          ChannelView.nameOf(connection, channel),
          channel.number(),
          connection.user(),
          node,
          connection.name(),
          connection.clientProperties().get("connection_name"),
          connection.peerHost(),
          connection.peerPort());
    }
  }

  static ConsumerView of(int node, String vhost, ChannelDetails channel, ClientConsumer consumer) {
    return new ConsumerView(
        node + "/" + consumer.id(),
        consumer.tag(),
        true,
        "up",
        !consumer.autoAck(),
        consumer.exclusive(),
        consumer.prefetch(),
        consumer.unacked(),
        null,
        0,
        consumer.arguments(),
        new QueueName(consumer.queue(), vhost),
        channel);
  }

  ConsumerView withOldest(@Nullable Long ms) {
    return new ConsumerView(
        id,
        consumerTag,
        active,
        activityStatus,
        ackRequired,
        exclusive,
        prefetchCount,
        messagesUnacknowledged,
        ms,
        consumerTimeout,
        arguments,
        queue,
        channelDetails);
  }
}
