package io.quorate.admin.service.map;

import io.quorate.admin.service.Right;
import io.quorate.admin.service.map.FlowMap.MapPlace;
import io.quorate.admin.service.map.FlowMap.MapRoute;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.stats.Client;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The publishers and consumers on a map. Connections with one user and one name are one place. */
final class Applications {

  /** Of each kind. Further ones count as other clients. */
  private static final int MAX_NAMED = 15;

  private record Application(Place.Kind kind, String user, String name) {
    String id() {
      return new Place(kind, user.length() + ":" + user + name).id();
    }
  }

  private record Use(Application application, Place place) {}

  private final UserDefinition viewer;
  private final Map<Application, Set<String>> connections = new LinkedHashMap<>();
  private final Map<Use, Double> rates = new HashMap<>();

  Applications(UserDefinition viewer) {
    this.viewer = viewer;
  }

  /**
   * Notes that a client publishes to an exchange, or consumes from a queue.
   *
   * @param client null if the nodes have not named it
   */
  void add(@Nullable Client client, Place place, double perSecond) {
    Place.Kind kind = place.kind() == Place.Kind.QUEUE ? Place.Kind.CONSUMER : Place.Kind.PUBLISHER;
    Application application = new Application(kind, "", "");
    String connection = "";
    if (client != null && Right.seesClient(viewer, client)) {
      String name = client.name().isEmpty() ? client.host() : client.name();
      Application named = new Application(kind, client.user(), name);
      if (connections.containsKey(named)
          || connections.keySet().stream().filter(one -> one.kind() == kind).count() < MAX_NAMED) {
        application = named;
        connection = client.connection();
      }
    }
    Set<String> known = connections.computeIfAbsent(application, none -> new HashSet<>());
    if (!connection.isEmpty()) {
      known.add(connection);
    }
    rates.merge(new Use(application, place), perSecond, Double::sum);
  }

  boolean isUsed(Place place) {
    return rates.keySet().stream().anyMatch(use -> use.place().equals(place));
  }

  List<MapPlace> places() {
    List<MapPlace> places = new ArrayList<>();
    connections.forEach(
        (one, names) ->
            places.add(
                new MapPlace(
                    one.id(),
                    one.kind().label(),
                    one.name(),
                    one.user(),
                    names.isEmpty() ? null : (long) names.size(),
                    names.size() == 1 ? names.iterator().next() : null,
                    null,
                    0)));
    return places;
  }

  List<MapRoute> routes() {
    List<MapRoute> routes = new ArrayList<>();
    rates.forEach(
        (use, rate) -> {
          String client = use.application().id();
          routes.add(
              use.application().kind() == Place.Kind.PUBLISHER
                  ? new MapRoute(client, use.place().id(), "publish", List.of(), 0, rate)
                  : new MapRoute(use.place().id(), client, "delivery", List.of(), 0, rate));
        });
    return routes;
  }
}
