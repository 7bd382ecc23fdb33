package io.quorate.admin.service;

import io.quorate.raftqueue.api.admin.ClientConnections.ClientChannel;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConnection;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConsumer;
import io.quorate.raftqueue.api.admin.ClientConnections.StreamSubscription;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.stats.Client;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A consumer; see {@link ConnectionView}.
 *
 * @param id the number of its node, a slash, and its id on that node
 * @param oldestUnacknowledgedMs null unless the leader of the queue was asked and knows a message
 * @param consumerTimeout in milliseconds; 0 without one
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
    long consumerTimeout,
    Map<String, @Nullable Object> arguments,
    QueueName queue,
    ChannelDetails channelDetails) {

  public static final String SINGLE_ACTIVE = "single_active";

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

    /** Of a channel whose connection is known only by its name. */
    public static ChannelDetails of(String node, String connection, int number, String user) {
      String peer = Client.peerOf(connection);
      int colon = peer.lastIndexOf(':');
      return new ChannelDetails(
          ChannelView.nameOf(connection, number),
          number,
          user,
          node,
          connection,
          null,
          peer.substring(0, colon),
          Integer.parseInt(peer.substring(colon + 1)));
    }

    static ChannelDetails of(String node, ClientConnection connection, ClientChannel channel) {
      return of(ChannelView.nameOf(connection, channel), channel.number(), node, connection);
    }

    private static ChannelDetails of(
        String name, int number, String node, ClientConnection connection) {
      return new ChannelDetails(
          name,
          number,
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

  /** A subscription of the stream protocol, which has no channels and no ids of consumers. */
  static ConsumerView of(
      int node, String nodeName, ClientConnection connection, StreamSubscription subscription) {
    Map<String, @Nullable Object> arguments = new HashMap<>(subscription.properties());
    if (subscription.isActive()) {
      arguments.put("x-stream-offset-now", subscription.offset() + 1); // as consumers of AMQP
    }
    return new ConsumerView(
        node + "/" + connection.name() + "/" + subscription.id(),
        "stream.subid-" + subscription.id(),
        subscription.isActive(),
        subscription.activity(),
        false,
        false,
        0,
        0,
        null,
        0,
        arguments,
        new QueueName(subscription.stream(), connection.vhost()),
        ChannelDetails.of(connection.name(), 0, nodeName, connection));
  }

  /**
   * With what the node of the consumer does not know.
   *
   * @param activeId of the single active consumer of the queue; null without one
   * @param settings of its queue
   */
  ConsumerView with(@Nullable Long ms, @Nullable String activeId, QueueSettings settings) {
    long timeoutMs = settings.timeoutOfConsumer(ConsumerOptions.timeoutMs(arguments));
    return new ConsumerView(
        id,
        consumerTag,
        activeId == null ? active : id.equals(activeId),
        activeId == null ? activityStatus : id.equals(activeId) ? SINGLE_ACTIVE : "waiting",
        ackRequired,
        exclusive,
        prefetchCount,
        messagesUnacknowledged,
        ms,
        timeoutMs == QueueSettings.UNLIMITED ? 0 : timeoutMs,
        arguments,
        queue,
        channelDetails);
  }
}
