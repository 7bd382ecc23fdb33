package io.quorate.admin.http;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.definitions.GlobalParameters;
import io.quorate.admin.service.ConnectionView;
import io.quorate.admin.service.LocalNode;
import io.quorate.admin.service.NodeReports;
import io.quorate.admin.service.NodeUsage;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The totals of the cluster, and its name. */
record OverviewResource(Services services, LocalNode node, History history)
    implements Routes.Resource {

  record OverviewView(
      String clusterName,
      String node,
      String rabbitmqVersion,
      String managementVersion,
      String quorateVersion,
      String productName,
      String productVersion,
      String ratesMode,
      boolean disableStats,
      boolean enableQueueTotals,
      boolean isOpPolicyUpdatingEnabled,
      int statisticsDbEventQueue,
      List<ExchangeType> exchangeTypes,
      List<NodeUsage.Port> listeners,
      List<String> contexts,
      Totals objectTotals,
      Map<String, Object> queueTotals,
      Map<String, Object> messageStats,
      Map<String, Object> churnRates) {}

  record ExchangeType(String name, String description, boolean enabled) {}

  /**
   * @param consumers null if the leader of a queue does not reply
   */
  record Totals(
      long connections, long channels, @Nullable Long consumers, long queues, long exchanges) {}

  record ClusterNameView(String name) {}

  private record Usage(Collection<NodeUsage> nodes, long connections, long channels) {}

  @Override
  public void addTo(Routes routes) {
    routes
        .get("/overview", Operation.GET_OVERVIEW, "totals and versions")
        .query(Samples.PARAMETERS)
        .oneLater(OverviewView.class, this::overview);
    routes
        .get(
            "/version", Operation.DESCRIBE_SERVICE, "the version of RabbitMQ that Quorate imitates")
        .reply(
            Map.of(200, Endpoint.Schema.TEXT),
            call -> completedFuture(Reply.ok(Release.RABBITMQ_VERSION)));
    routes
        .get("/cluster-name", Operation.GET_OVERVIEW, "the name of the cluster")
        .one(ClusterNameView.class, call -> new ClusterNameView(clusterName()));
  }

  private String clusterName() {
    return new GlobalParameters(services.catalog()).clusterName(node.clusterName());
  }

  private CompletableFuture<OverviewView> overview(Call call) {
    return usage(call)
        .thenCombine(totalsOfVisible(call), (usage, queues) -> describe(call, usage, queues));
  }

  /**
   * Only a user with the tag monitoring sees the figures of nodes. Others see their own clients.
   */
  private CompletableFuture<Usage> usage(Call call) {
    if (Right.MONITORING.isOf(call.user())) {
      return services
          .reports()
          .all(NodeReports.USAGE, call.gathering())
          .thenApply(Map::values)
          .thenApply(
              nodes ->
                  new Usage(
                      nodes,
                      nodes.stream().mapToLong(NodeUsage::connections).sum(),
                      nodes.stream().mapToLong(NodeUsage::channels).sum()));
    }
    return services
        .clients()
        .connections(call.user(), one -> true, call.gathering())
        .thenApply(
            own ->
                new Usage(
                    List.of(), own.size(), own.stream().mapToLong(ConnectionView::channels).sum()));
  }

  /** Of all queues: one request for each shard. */
  private CompletableFuture<Optional<QueueTotals>> totals(Call call) {
    Map<Integer, QueueStats> ofShards = new ConcurrentHashMap<>();
    List<Integer> shards = History.shards(services.status());
    return CompletableFuture.allOf(
            shards.stream()
                .map(
                    shard ->
                        services
                            .broker()
                            .totals(shard)
                            .copy()
                            .orTimeout(call.statsMs(), TimeUnit.MILLISECONDS)
                            .thenAccept(found -> ofShards.put(shard, found)))
                .toArray(CompletableFuture<?>[]::new))
        .handle(
            (done, failure) -> {
              shards.stream()
                  .filter(shard -> !ofShards.containsKey(shard))
                  .filter(
                      shard -> call.catalog().countQueues(other -> other == shard.intValue()) > 0)
                  .forEach(call.gathering()::missShard);
              return History.totals(call.catalog(), ofShards).map(QueueTotals::of);
            });
  }

  private CompletableFuture<Optional<QueueTotals>> totalsOfVisible(Call call) {
    if (seesAll(call)) {
      return totals(call); // to ask for the figures of each queue takes long
    }
    return services.stats().of(countedQueues(call), call.gathering()).thenApply(QueueTotals::of);
  }

  private static boolean seesAll(Call call) {
    return call.catalog().vhosts().stream().allMatch(vhost -> call.sees(vhost.name()));
  }

  private List<QueueDefinition> countedQueues(Call call) {
    return services.queuesVisibleTo(call.user()).stream()
        .filter(one -> one.has(QueueRole.Rule.IS_COUNTED))
        .toList();
  }

  private OverviewView describe(Call call, Usage usage, Optional<QueueTotals> queues) {
    Collection<NodeUsage> nodes = usage.nodes();
    Series series = Right.MONITORING.isOf(call.user()) ? history.cluster() : null;
    return new OverviewView(
        clusterName(),
        services.ownName(),
        Release.RABBITMQ_VERSION,
        Release.RABBITMQ_VERSION,
        Release.THIS.version(),
        "Quorate",
        Release.THIS.version(),
        "basic",
        /* disableStats= */ false,
        /* enableQueueTotals= */ false,
        /* isOpPolicyUpdatingEnabled= */ true,
        /* statisticsDbEventQueue= */ 0,
        call.catalog().exchangeTypes().entrySet().stream()
            .map(type -> new ExchangeType(type.getKey(), type.getValue(), true))
            .toList(),
        nodes.stream().flatMap(one -> one.listeners().stream()).toList(),
        List.of(),
        new Totals(
            usage.connections(),
            usage.channels(),
            queues.map(QueueTotals::consumers).orElse(null),
            seesAll(call) ? call.catalog().countQueues(shard -> true) : countedQueues(call).size(),
            call.vhosts()
                .mapToLong(one -> call.catalog().listedExchanges(one.name()).size())
                .sum()),
        queues.map(known -> lengths(call, known, series)).orElse(Map.of()),
        withRates(sums(nodes, NodeUsage::messages), Samples.of(call, "msg_rates"), series),
        withRates(sums(nodes, NodeUsage::churn), Samples.NONE, series));
  }

  /** The totals of shards have no rates, so those of the whole cluster come from its history. */
  private Map<String, Object> lengths(Call call, QueueTotals totals, @Nullable Series series) {
    Map<String, QueueStats.Traffic> lengths =
        Map.of(
            "messages",
            totals.ready().plus(totals.unacked()),
            "messages_ready",
            totals.ready(),
            "messages_unacknowledged",
            totals.unacked(),
            QueueTotals.BACKLOG,
            totals.backlog());
    Samples samples = Samples.of(call, "lengths");
    if (!seesAll(call)) {
      return MessageStats.describe(lengths, samples, null);
    }
    Map<String, Long> counts = new TreeMap<>();
    lengths.forEach((name, length) -> counts.put(name, length.total()));
    return withRates(counts, samples, series);
  }

  private static Map<String, Long> sums(
      Collection<NodeUsage> nodes, Function<NodeUsage, Map<String, Long>> counts) {
    Map<String, Long> sums = new TreeMap<>();
    nodes.forEach(one -> counts.apply(one).forEach((name, n) -> sums.merge(name, n, Long::sum)));
    return sums;
  }

  /**
   * @param counts of the whole cluster
   * @param series null if the user may not see samples
   */
  private Map<String, Object> withRates(
      Map<String, Long> counts, Samples samples, @Nullable Series series) {
    Map<String, Object> stats = new TreeMap<>(counts);
    for (String name : counts.keySet()) {
      Double rate = history.cluster().perSecond(name);
      if (rate != null) {
        stats.put(name + "_details", samples.details(rate, series, name));
      }
    }
    return stats;
  }
}
