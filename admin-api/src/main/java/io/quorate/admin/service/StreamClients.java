package io.quorate.admin.service;

import io.quorate.admin.service.ConsumerView.QueueName;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConnection;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.stream.StreamStats;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Publishers and consumers of the stream protocol on all nodes, with the fields of RabbitMQ's
 * management API. A user sees those of its virtual hosts. Nodes send the views to each other, so no
 * component may be renamed.
 */
public record StreamClients(Services services) {

  public record ConnectionDetails(
      String name, String user, String node, String peerHost, int peerPort) {

    static ConnectionDetails of(String node, ClientConnection connection) {
      return new ConnectionDetails(
          connection.name(), connection.user(), node, connection.peerHost(), connection.peerPort());
    }
  }

  public record StreamPublisherView(
      QueueName queue,
      ConnectionDetails connectionDetails,
      int publisherId,
      String reference,
      long published,
      long confirmed,
      long errored) {}

  /**
   * @param offset of the last message that it was sent
   * @param offsetLag the messages after it; null if the leader of the stream does not reply
   */
  public record StreamConsumerView(
      QueueName queue,
      ConnectionDetails connectionDetails,
      int subscriptionId,
      int credits,
      long consumed,
      long offset,
      @Nullable Long offsetLag,
      boolean active,
      String activityStatus,
      Map<String, String> properties) {

    /** Its node knows the end of the stream only as of its last read, which may be long ago. */
    StreamConsumerView withLag(@Nullable StreamStats stream) {
      return new StreamConsumerView(
          queue,
          connectionDetails,
          subscriptionId,
          credits,
          consumed,
          offset,
          !active ? offsetLag : stream == null ? null : Long.valueOf(stream.lag(offset)),
          active,
          activityStatus,
          properties);
    }
  }

  public CompletableFuture<List<StreamPublisherView>> publishers(
      UserDefinition user, Gathering gathering) {
    return services
        .reports()
        .items(
            NodeReports.STREAM_PUBLISHERS,
            Map.of(),
            one -> Right.canSee(user, one.queue().vhost()),
            gathering);
  }

  public CompletableFuture<List<StreamConsumerView>> consumers(
      UserDefinition user, Gathering gathering) {
    return services
        .reports()
        .items(
            NodeReports.STREAM_CONSUMERS,
            Map.of(),
            one -> Right.canSee(user, one.queue().vhost()),
            gathering)
        .thenCompose(found -> withLags(found, gathering));
  }

  private CompletableFuture<List<StreamConsumerView>> withLags(
      List<StreamConsumerView> consumers, Gathering gathering) {
    List<QueueDefinition> streams =
        consumers.stream()
            .map(StreamConsumerView::queue)
            .distinct()
            .map(stream -> services.catalog().queue(stream.vhost(), stream.name()))
            .filter(Objects::nonNull)
            .toList();
    return services
        .stats()
        .of(streams, gathering)
        .thenApply(
            figures -> {
              Map<QueueName, @Nullable StreamStats> byName = new HashMap<>();
              for (QueueStatsCollector.Figures one : figures) {
                byName.put(new QueueName(one.queue().name(), one.queue().vhost()), one.stream());
              }
              return consumers.stream().map(one -> one.withLag(byName.get(one.queue()))).toList();
            });
  }

  // ---- of this node

  static Stream<StreamPublisherView> publishersOf(String node, ClientConnection connection) {
    return Stream.ofNullable(connection.stream())
        .flatMap(client -> client.publishers().stream())
        .map(
            one ->
                new StreamPublisherView(
                    new QueueName(one.stream(), connection.vhost()),
                    ConnectionDetails.of(node, connection),
                    one.id(),
                    one.reference(),
                    one.published(),
                    one.confirmed(),
                    one.errored()));
  }

  static Stream<StreamConsumerView> consumersOf(String node, ClientConnection connection) {
    return Stream.ofNullable(connection.stream())
        .flatMap(client -> client.subscriptions().stream())
        .map(
            one ->
                new StreamConsumerView(
                    new QueueName(one.stream(), connection.vhost()),
                    ConnectionDetails.of(node, connection),
                    one.id(),
                    one.credits(),
                    one.consumed(),
                    one.offset(),
                    one.lag(),
                    one.isActive(),
                    one.activity(),
                    one.properties()));
  }
}
