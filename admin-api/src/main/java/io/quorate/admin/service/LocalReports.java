package io.quorate.admin.service;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.raftqueue.api.admin.ClientConnections;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConnection;
import io.quorate.raftqueue.api.stats.MessageCounts;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** Replies to the {@link NodeReports} that other nodes, and this one, ask of this node. */
public record LocalReports(Services services, LocalNode node) {

  public void start() {
    RunningJobs jobs = new RunningJobs(services);
    NodeReports reports = services.reports();
    reports.replyTo(NodeReports.USAGE, details -> node.connections().list().thenApply(this::usage));
    reports.replyTo(NodeReports.MESSAGES, details -> completedFuture(messagesAndChurn()));
    reports.replyTo(
        NodeReports.VHOST_TRAFFIC, details -> completedFuture(Traffic.countVhosts(counts())));
    reports.replyTo(
        NodeReports.EXCHANGE_TRAFFIC,
        only -> completedFuture(Traffic.countExchanges(counts(), only)));
    reports.replyTo(
        NodeReports.CONNECTIONS, only -> ofConnections((name, one) -> connection(name, one, only)));
    reports.replyTo(NodeReports.CHANNELS, details -> ofConnections(this::channels));
    reports.replyTo(
        NodeReports.CONSUMERS, only -> ofConnections((name, one) -> consumers(name, one, only)));
    reports.replyTo(
        NodeReports.STREAM_PUBLISHERS, details -> ofConnections(StreamClients::publishersOf));
    reports.replyTo(
        NodeReports.STREAM_CONSUMERS, details -> ofConnections(StreamClients::consumersOf));
    reports.replyTo(MigrationControl.REPORT, details -> new MigrationControl(services).report());
    reports.replyTo(RunningJobs.JOBS, details -> completedFuture(jobs.reportJobs()));
    reports.replyTo(RunningJobs.CONSUMED, details -> completedFuture(jobs.reportConsumed(details)));
    reports.replyTo(NodeReports.CLOSE, this::close);
    reports.start();
  }

  private NodeUsage usage(List<ClientConnection> connections) {
    return node.usage(services.ownName(), connections, messages());
  }

  private MessageCounts counts() {
    return services.broker().messageCounts();
  }

  private Map<String, Long> messages() {
    return Traffic.withDeliverGet(counts().totals(), Long::sum);
  }

  private Map<String, Long> messagesAndChurn() {
    Map<String, Long> all = new HashMap<>(messages());
    all.putAll(node.churn());
    return all;
  }

  /**
   * @param views of one connection, from the name of this node and the connection
   */
  private <T> CompletableFuture<List<T>> ofConnections(
      BiFunction<String, ClientConnection, Stream<T>> views) {
    String name = services.ownName();
    return node.connections()
        .list()
        .thenApplyAsync(
            all -> all.stream().flatMap(one -> views.apply(name, one)).toList(),
            services.executor());
  }

  /**
   * @param only can name a {@code user}, whose overview would else fetch all connections each time
   */
  private Stream<ConnectionView> connection(
      String name, ClientConnection connection, Map<String, String> only) {
    return Stream.of(connection)
        .filter(one -> only.getOrDefault("user", one.user()).equals(one.user()))
        .map(one -> ConnectionView.of(name, one, counts()));
  }

  private Stream<ChannelView> channels(String name, ClientConnection connection) {
    return connection.channels().stream()
        .map(one -> ChannelView.of(name, connection, one, counts()));
  }

  /**
   * @param only can name a {@code queue}
   */
  private Stream<ConsumerView> consumers(
      String name, ClientConnection connection, Map<String, String> only) {
    int id = services.status().nodeId();
    ClientConnections.StreamClient client = connection.stream();
    if (client != null) {
      return client.subscriptions().stream()
          .filter(one -> only.getOrDefault("queue", one.stream()).equals(one.stream()))
          .map(one -> ConsumerView.of(id, name, connection, one));
    }
    return connection.channels().stream()
        .flatMap(
            channel -> {
              var details = ConsumerView.ChannelDetails.of(name, connection, channel);
              return channel.consumers().stream()
                  .filter(one -> only.getOrDefault("queue", one.queue()).equals(one.queue()))
                  .map(one -> ConsumerView.of(id, connection.vhost(), details, one));
            });
  }

  private CompletableFuture<Boolean> close(Map<String, String> details) {
    return node.connections()
        .close(details.getOrDefault("name", ""), details.getOrDefault("reason", ""));
  }
}
