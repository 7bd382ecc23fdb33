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
  private final Services services;
  private final UserDefinition user;
  private final String vhost;
  private final Gathering gathering;
  private final Map<Place, Figures> figures = new HashMap<>();
  private final Map<Way, Double> bindingRates = new HashMap<>();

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
      Stream.concat(
              Stream.ofNullable(queue), Stream.ofNullable(flow.exchange()).map(Place::exchange))
          .forEach(place -> rates.merge(place, flow.perSecond(), Double::sum));
      if (queue != null && "".equals(flow.exchange()) && isOfApplication(flow)) {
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
    return services
        .stats()
        .of(queues, gathering)
        .thenCombineAsync(
            flows.through(vhost, queues),
            (stats, used) -> {
              stats.forEach(one -> figures.put(Place.queue(one.queue().name()), one));
              return join(topology, shown, used);
            },
            services.executor());
  }

  private FlowMap join(Topology topology, Set<Place> shown, Flows.Found used) {
    Applications applications = new Applications(user);
    for (Flow flow : used.flows()) {
      Place queue = queueOf(flow);
      String exchange = flow.exchange();
      Place entry = exchange == null ? queue : Place.exchange(exchange);
      if (queue != null && exchange != null) {
        if (exchange.isEmpty() && isOfApplication(flow)) {
          topology.addDefaultWay(queue);
          shown.add(Place.exchange(exchange));
        }
        Way way = new Way(Place.exchange(exchange), queue, Topology.BINDING);
        bindingRates.merge(way, flow.perSecond(), Double::sum);
      } else if (entry != null && shown.contains(entry) && isOfApplication(flow)) {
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
          routes.add(
              new MapRoute(
                  place.id(), way.to().id(), way.kind(), topology.keysOf(way), rateOf(way)));
        }
      }
    }
    long hidden =
        topology.places().stream()
            .filter(place -> !shown.contains(place) && !isUnusedBuiltIn(topology, place))
            .count();
    return new FlowMap(places, routes, (int) hidden, used.silentNodes());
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

  private @Nullable Double rateOf(Way way) {
    Figures source = figures.get(way.from());
    QueueStats stats = source == null ? null : source.stats();
    if (stats == null || !way.kind().equals(Topology.DEAD_LETTER)) {
      return bindingRates.get(way);
    }
    QueueStats.Dropped.Rates deaths = stats.dropped().perSecond();
    return deaths.expired() + deaths.overLength() + deaths.overDeliveryLimit() + deaths.rejected();
  }
}
