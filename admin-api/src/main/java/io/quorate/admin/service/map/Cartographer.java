package io.quorate.admin.service.map;

import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.QueueStatsCollector.Figures;
import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.flows.Flows;
import io.quorate.admin.service.map.FlowMap.MapPlace;
import io.quorate.admin.service.map.FlowMap.MapRoute;
import io.quorate.admin.service.map.Topology.Way;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.admin.Severity;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.problems.QueueProblem;
import io.quorate.raftqueue.api.stats.Client;
import io.quorate.raftqueue.api.stats.Flow;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes one map for one user. It chooses the places by the busiest flows of the virtual host, and
 * then asks for the figures of only those places. Its steps run one after the other.
 */
public final class Cartographer {
  private static final int MAX_KEYS = 100;

  private final Services services;
  private final UserDefinition user;
  private final String vhost;
  private final Gathering gathering;
  private final Map<Place, Figures> figures = new HashMap<>();

  /**
   * @param gathering for each of the two rounds of questions to the nodes
   */
  public Cartographer(Services services, UserDefinition user, String vhost, Gathering gathering) {
    Right.requireVisible(user, vhost);
    this.services = services;
    this.user = user;
    this.vhost = vhost;
    this.gathering = gathering;
  }

  /** Lets all nodes read the rates of this one. */
  public static void offer(Services services) {
    services
        .reports()
        .replyTo(
            LocalRates.KIND,
            request ->
                CompletableFuture.completedFuture(LocalRates.read(services.broker(), request)));
  }

  /** Draws the surroundings of a queue or an exchange, or the virtual host if both are null. */
  public CompletableFuture<FlowMap> draw(@Nullable String queue, @Nullable String exchange) {
    if (services.catalog().vhost(vhost) == null) {
      throw new RefusedException(RefusedException.Reason.NOT_FOUND, "no vhost '" + vhost + "'");
    }
    Place centre =
        queue != null ? Place.queue(queue) : exchange != null ? Place.exchange(exchange) : null;
    CompletableFuture<List<Bridges.Status>> bridges =
        services.bridges().status(user, any -> true, gathering);
    Flows flows = new Flows(services, user, gathering);
    return flows
        .busiestOf(vhost)
        .thenCombineAsync(
            bridges,
            (busiest, all) -> {
              Topology topology = new Topology(services.catalog(), vhost, all);
              return describe(topology, choose(topology, busiest.flows(), centre), flows);
            },
            services.executor())
        .thenCompose(map -> map);
  }

  private Set<Place> choose(Topology topology, List<Flow> busiest, @Nullable Place centre) {
    Map<Place, Double> rates = new HashMap<>();
    for (Flow flow : busiest) {
      Place queue = queueOf(flow);
      // The ways of dead letters and bridges lead past the default exchange.
      String exchange =
          "".equals(flow.exchange()) && !isOfApplication(flow) ? null : flow.exchange();
      Stream.concat(Stream.ofNullable(queue), Stream.ofNullable(exchange).map(Place::exchange))
          .forEach(place -> rates.merge(place, flow.perSecond(), Double::sum));
      if (queue != null && "".equals(exchange)) {
        topology.addDefaultWay(queue);
      }
    }
    Neighbourhood neighbourhood =
        new Neighbourhood(
            topology,
            Comparator.<Place>comparingDouble(place -> -rates.getOrDefault(place, 0.0))
                .thenComparing(Place::id));
    if (centre == null) {
      return neighbourhood.among(
          topology.places().stream()
              .filter(place -> rates.containsKey(place) || !isUnusedBuiltIn(topology, place))
              .toList());
    } else if (topology.has(centre)) {
      return neighbourhood.around(centre);
    }
    throw centre.kind() == Place.Kind.QUEUE
        ? RefusedException.noQueue(centre.name(), vhost)
        : RefusedException.noExchange(centre.name(), vhost);
  }

  private static boolean isUnusedBuiltIn(Topology topology, Place place) {
    return place.kind() == Place.Kind.EXCHANGE
        && (place.name().isEmpty() || place.name().startsWith("amq."))
        && topology.waysOf(place).isEmpty();
  }

  /** Dead letters and bridges have ways of their own. */
  private static boolean isOfApplication(Flow flow) {
    Client client = flow.client();
    return client == null || client.isApplication();
  }

  private @Nullable Place queueOf(Flow flow) {
    QueueDefinition queue = services.catalog().queue(flow.queueId());
    return queue == null ? null : Place.queue(queue.name());
  }

  private CompletableFuture<FlowMap> describe(Topology topology, Set<Place> shown, Flows flows) {
    List<QueueDefinition> queues =
        shown.stream()
            .filter(place -> place.kind() == Place.Kind.QUEUE)
            .flatMap(place -> Stream.ofNullable(services.catalog().queue(vhost, place.name())))
            .toList();
    CompletableFuture<List<Figures>> stats = services.stats().of(queues, gathering);
    CompletableFuture<Flows.Found> used = flows.through(vhost, queues);
    CompletableFuture<Map<Integer, LocalRates>> counted =
        services.reports().all(LocalRates.KIND, LocalRates.request(vhost, queues), gathering);
    return CompletableFuture.allOf(stats, used, counted)
        .thenApplyAsync(
            all -> {
              stats.join().forEach(one -> figures.put(Place.queue(one.queue().name()), one));
              return join(topology, shown, used.join(), counted.join());
            },
            services.executor());
  }

  private FlowMap join(
      Topology topology, Set<Place> shown, Flows.Found used, Map<Integer, LocalRates> counted) {
    WayRates rates = new WayRates(services.catalog(), topology, counted.values());
    for (Place queue : rates.filledByName()) {
      topology.addDefaultWay(queue);
      shown.add(Place.DEFAULT_EXCHANGE);
    }
    Applications applications = new Applications(user);
    for (Flow flow : used.flows()) {
      Place queue = queueOf(flow);
      String exchange = flow.exchange();
      Place entry = exchange == null ? queue : Place.exchange(exchange);
      boolean isHop = queue != null && exchange != null;
      if (!isHop && entry != null && shown.contains(entry) && isOfApplication(flow)) {
        applications.add(flow.client(), entry, flow.perSecond());
      }
    }
    figures.forEach(
        (queue, one) -> {
          QueueStats stats = one.stats();
          long bridges =
              topology.waysOf(queue).stream()
                  .filter(way -> way.to().kind() == Place.Kind.BRIDGE)
                  .count();
          if (stats != null && stats.consumers() > bridges && !applications.isUsed(queue)) {
            applications.add(null, queue, 0); // they have not got a message yet
          }
        });

    List<MapPlace> places = new ArrayList<>(applications.places());
    List<MapRoute> routes = new ArrayList<>(applications.routes());
    for (Place place : shown) {
      places.add(describe(topology, place, shown));
      for (Way way : topology.waysOf(place)) {
        if (way.from().equals(place) && shown.contains(way.to())) {
          Set<String> keys = topology.keysOf(way);
          routes.add(
              new MapRoute(
                  place.id(),
                  way.to().id(),
                  way.kind(),
                  keys.stream().limit(MAX_KEYS).toList(),
                  keys.size(),
                  rates.of(way)));
        }
      }
    }
    long hidden =
        topology.places().stream()
            .filter(place -> !shown.contains(place) && !isUnusedBuiltIn(topology, place))
            .count();
    List<Integer> silent =
        Stream.concat(
                used.silentNodes().stream(), services.reports().nodesWithout(counted).stream())
            .distinct()
            .sorted()
            .toList();
    if (!silent.isEmpty()) {
      routes.replaceAll(MapRoute::withoutZero);
    }
    return new FlowMap(places, routes, (int) hidden, silent);
  }

  private MapPlace describe(Topology topology, Place place, Set<Place> shown) {
    Figures queue = figures.get(place);
    QueueStats stats = queue == null ? null : queue.stats();
    String detail = topology.detailOf(place);
    boolean hasFailed = place.kind() == Place.Kind.BRIDGE && detail.equals("terminated");
    return new MapPlace(
        place.id(),
        place.kind().label(),
        place.name(),
        detail,
        stats == null ? null : stats.messages(),
        null,
        queue != null
            ? QueueProblem.severityOf(queue.problems(services.problems()))
            : hasFailed ? Severity.WARNING.label() : null,
        (int)
            topology.waysOf(place).stream()
                .flatMap(way -> Stream.of(way.from(), way.to()))
                .filter(other -> !shown.contains(other))
                .distinct()
                .count());
  }
}
