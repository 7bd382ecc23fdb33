package io.quorate.raftqueue.api.admin;

import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The connections of clients to one node, for administration. Thread-safe. */
public interface ClientConnections {

  /** All open connections. */
  CompletableFuture<List<ClientConnection>> list();

  /**
   * Closes a connection.
   *
   * @param reason for the client
   * @return whether it was open
   */
  CompletableFuture<Boolean> close(String name, String reason);

  /**
   * @param name both addresses, as RabbitMQ has them: {@code 10.0.0.9:40000 -> 10.0.0.1:5672}
   * @param state {@code running}, {@code blocked} or {@code blocking}
   * @param protocol such as {@code AMQP 0-9-1}
   * @param connectedAtMs milliseconds since 1970
   * @param heartbeatSeconds 0 without heartbeats
   * @param clientProperties an AMQP table, see {@link CatalogChange}
   * @param stream null unless the protocol is {@code stream}, which has no channels
   */
  record ClientConnection(
      String name,
      String user,
      String vhost,
      String state,
      String protocol,
      String mechanism,
      boolean encrypted,
      String host,
      int port,
      String peerHost,
      int peerPort,
      long connectedAtMs,
      int channelMax,
      int frameMax,
      int heartbeatSeconds,
      Map<String, @Nullable Object> clientProperties,
      QueueStats.Traffic receivedBytes,
      QueueStats.Traffic sentBytes,
      List<ClientChannel> channels,
      @Nullable StreamClient stream) {

    /** Of a protocol with channels. */
    public ClientConnection(
        String name,
        String user,
        String vhost,
        String state,
        String protocol,
        String mechanism,
        boolean encrypted,
        String host,
        int port,
        String peerHost,
        int peerPort,
        long connectedAtMs,
        int channelMax,
        int frameMax,
        int heartbeatSeconds,
        Map<String, @Nullable Object> clientProperties,
        QueueStats.Traffic receivedBytes,
        QueueStats.Traffic sentBytes,
        List<ClientChannel> channels) {
      this(
          name,
          user,
          vhost,
          state,
          protocol,
          mechanism,
          encrypted,
          host,
          port,
          peerHost,
          peerPort,
          connectedAtMs,
          channelMax,
          frameMax,
          heartbeatSeconds,
          clientProperties,
          receivedBytes,
          sentBytes,
          channels,
          null);
    }

    public ClientConnection with(StreamClient client) {
      return new ClientConnection(
          name,
          user,
          vhost,
          state,
          protocol,
          mechanism,
          encrypted,
          host,
          port,
          peerHost,
          peerPort,
          connectedAtMs,
          channelMax,
          frameMax,
          heartbeatSeconds,
          clientProperties,
          receivedBytes,
          sentBytes,
          channels,
          client);
    }
  }

  /** What a connection of the stream protocol has instead of channels. */
  record StreamClient(List<StreamPublisher> publishers, List<StreamSubscription> subscriptions) {}

  /**
   * The counts are of entries: a sub-batch is one.
   *
   * @param reference empty without deduplication
   */
  record StreamPublisher(
      int id, String stream, String reference, long published, long confirmed, long errored) {}

  /**
   * @param offset of the last record that was sent or passed over
   * @param lag the records behind it, as of its last read
   * @param consumed the records that were sent
   * @param activity {@code up}; in a group {@code single_active} or {@code waiting}
   */
  record StreamSubscription(
      int id,
      String stream,
      long offset,
      long lag,
      int credits,
      long consumed,
      boolean isActive,
      String activity,
      Map<String, String> properties) {}

  /**
   * @param prefetch of new consumers; 0 without a limit
   * @param channelPrefetch of all consumers together; 0 without a limit
   * @param unconfirmed messages of the client that are not confirmed yet
   * @param uncommitted messages of an open transaction
   */
  record ClientChannel(
      int number,
      boolean confirms,
      boolean transactional,
      int prefetch,
      int channelPrefetch,
      int unacked,
      int unconfirmed,
      int uncommitted,
      int uncommittedAcks,
      List<ClientConsumer> consumers) {}

  /**
   * @param id of the {@link ConsumerHandle}; 0 until the queue has accepted it
   * @param prefetch 0 without a limit
   * @param arguments an AMQP table, see {@link CatalogChange}
   */
  record ClientConsumer(
      long id,
      String tag,
      String queue,
      boolean autoAck,
      boolean exclusive,
      int prefetch,
      int unacked,
      Map<String, @Nullable Object> arguments) {}
}
