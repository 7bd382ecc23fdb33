package io.quorate.admin.service.flows;

import com.google.gson.reflect.TypeToken;
import io.quorate.admin.Protos;
import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.NodeReports;
import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.FlowClient;
import io.quorate.admin.v1.ListFlowsResponse;
import io.quorate.admin.v1.ListFlowsResponse.UnroutableKey;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.stats.Client;
import io.quorate.raftqueue.api.stats.Flow;
import io.quorate.raftqueue.api.stats.UnroutableKeys;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Who uses a queue or an exchange, and what a connection uses, as one user sees it. The clients of
 * other users are one sum for those who may not see their connections.
 *
 * @param gathering for the replies of the nodes
 */
public record Flows(Services services, UserDefinition user, Gathering gathering) {

  /**
   * The flows as the nodes have told them, the busiest first. They name the clients of all users.
   */
  public record Found(List<Flow> flows, List<Integer> silentNodes) {}

  private static final NodeReports.Kind<LocalFlows> FLOWS =
      new NodeReports.Kind<>("flows", TypeToken.get(LocalFlows.class));

  /** Lets all nodes read the flows of this one. */
  public static void offer(Services services) {
    services
        .reports()
        .replyTo(
            FLOWS,
            only -> CompletableFuture.completedFuture(LocalFlows.read(services.broker(), only)));
  }

  public CompletableFuture<ListFlowsResponse> ofQueue(QueueDefinition queue) {
    Right.requireVisible(user, queue.vhost());
    return ask(
        Map.of(
            LocalFlows.VHOST,
            queue.vhost(),
            LocalFlows.QUEUE_IDS,
            Long.toString(queue.ref().id())));
  }

  public CompletableFuture<ListFlowsResponse> ofExchange(String vhost, String name) {
    Right.requireVisible(user, vhost);
    return services
        .broker()
        .find(
            () -> services.catalog().exchange(vhost, name),
            () -> RefusedException.noExchange(name, vhost))
        .thenCompose(found -> ask(Map.of(LocalFlows.VHOST, vhost, LocalFlows.EXCHANGE, name)));
  }

  /**
   * @param connection its name, or only the address of the client
   */
  public CompletableFuture<ListFlowsResponse> ofConnection(String connection) {
    return ofClient(Map.of(LocalFlows.CONNECTION, connection));
  }

  public CompletableFuture<ListFlowsResponse> ofChannel(String connection, int number) {
    return ofClient(
        Map.of(LocalFlows.CONNECTION, connection, LocalFlows.CHANNEL, Integer.toString(number)));
  }

  /** The busiest flows of each node in a virtual host. */
  public CompletableFuture<Found> busiestOf(String vhost) {
    return collect(Map.of(LocalFlows.VHOST, vhost));
  }

  /** The flows into and out of some queues, and those into the exchanges of their virtual host. */
  public CompletableFuture<Found> through(String vhost, List<QueueDefinition> queues) {
    String ids =
        Stream.concat(Stream.of(Flow.ANY_QUEUE), queues.stream().map(queue -> queue.ref().id()))
            .map(String::valueOf)
            .collect(Collectors.joining(","));
    return collect(Map.of(LocalFlows.VHOST, vhost, LocalFlows.QUEUE_IDS, ids));
  }

  private CompletableFuture<Found> collect(Map<String, String> only) {
    return services
        .reports()
        .all(FLOWS, only, gathering)
        .thenApply(
            replies ->
                new Found(
                    replies.values().stream()
                        .flatMap(one -> one.flows().stream())
                        .sorted(LocalFlows.BUSIEST_FIRST)
                        .toList(),
                    services.reports().nodesWithout(replies)));
  }

  /** A sum would tell what the connection of another user does. */
  private CompletableFuture<ListFlowsResponse> ofClient(Map<String, String> only) {
    return ask(only)
        .thenApply(
            all ->
                all.toBuilder()
                    .clearFlows()
                    .addAllFlows(
                        all.getFlowsList().stream().filter(row -> row.hasClient()).toList())
                    .build());
  }

  private CompletableFuture<ListFlowsResponse> ask(Map<String, String> only) {
    return services.reports().all(FLOWS, only, gathering).thenApply(this::join);
  }

  private ListFlowsResponse join(Map<Integer, LocalFlows> replies) {
    List<ListFlowsResponse.Flow> rows = new ArrayList<>();
    List<Flow> unnamed = new ArrayList<>();
    List<UnroutableKey> keys = new ArrayList<>();
    replies.forEach(
        (node, reply) -> {
          for (Flow flow : reply.flows()) {
            FlowClient client = visible(flow.client(), node);
            if (client == null) {
              unnamed.add(flow);
            } else {
              addRow(rows, client, flow);
            }
          }
          for (UnroutableKeys.Key key : reply.unroutable()) {
            FlowClient client = visible(key.client(), node);
            if (client != null) {
              keys.add(
                  Protos.fill(key, UnroutableKey.newBuilder(), "client").setClient(client).build());
            }
          }
        });
    LocalFlows.sums(unnamed.stream()).forEach(sum -> addRow(rows, null, sum));
    rows.sort(
        Comparator.comparingDouble(ListFlowsResponse.Flow::getPerSecond)
            .thenComparingLong(ListFlowsResponse.Flow::getMessages)
            .reversed());
    keys.sort(Comparator.comparingLong(UnroutableKey::getTimeMs).reversed());
    return ListFlowsResponse.newBuilder()
        .addAllFlows(rows)
        .setHasMore(replies.values().stream().anyMatch(LocalFlows::hasMore))
        .addAllUnroutable(keys)
        .addAllSilentNodes(services.reports().nodesWithout(replies))
        .build();
  }

  private @Nullable FlowClient visible(@Nullable Client client, int node) {
    return client == null || !Right.seesClient(user, client)
        ? null
        : Protos.fill(client, FlowClient.newBuilder(), "text", "node")
            .setText(client.describe())
            .setNode(node)
            .build();
  }

  private void addRow(List<ListFlowsResponse.Flow> rows, @Nullable FlowClient client, Flow flow) {
    QueueDefinition queue = services.catalog().queue(flow.queueId());
    if (queue != null || flow.queueId() == Flow.ANY_QUEUE) {
      var row = ListFlowsResponse.Flow.newBuilder();
      Optional.ofNullable(client).ifPresent(row::setClient);
      Optional.ofNullable(flow.exchange()).ifPresent(row::setExchange);
      Optional.ofNullable(queue).map(QueueDefinition::name).ifPresent(row::setQueue);
      rows.add(row.setMessages(flow.total()).setPerSecond(flow.perSecond()).build());
    }
  }
}
