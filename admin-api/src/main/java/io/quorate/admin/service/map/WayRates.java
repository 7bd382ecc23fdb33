package io.quorate.admin.service.map;

import io.quorate.admin.service.map.Topology.Way;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.stats.Client;
import io.quorate.raftqueue.api.stats.Flow;
import io.quorate.raftqueue.api.stats.Hop;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Adds up what the nodes have counted on each way between exchanges, queues and bridges. */
final class WayRates {
  private final Topology topology;
  private final Map<Way, Double> hops = new HashMap<>();

  /** The dead letters of each queue, and what each bridge sends into this virtual host. */
  private final Map<Place, Double> sent = new HashMap<>();

  /** What each bridge consumes in this virtual host. */
  private final Map<Place, Double> consumed = new HashMap<>();

  WayRates(Catalog catalog, Topology topology, Collection<LocalRates> nodes) {
    this.topology = topology;
    for (LocalRates node : nodes) {
      node.hops().forEach(one -> addHop(catalog, one.hop(), one.perSecond()));
      node.ofBroker().forEach(this::addFlow);
    }
  }

  private void addHop(Catalog catalog, Hop hop, double perSecond) {
    String next = hop.next();
    QueueDefinition queue = catalog.queue(hop.queueId());
    Place to =
        next != null ? Place.exchange(next) : queue == null ? null : Place.queue(queue.name());
    if (to != null) {
      String kind = hop.isAlternate() ? Topology.ALTERNATE : Topology.BINDING;
      hops.merge(new Way(Place.exchange(hop.exchange()), to, kind), perSecond, Double::sum);
    }
  }

  private void addFlow(Flow flow) {
    Client client = flow.client();
    if (client != null) {
      boolean isOfQueue = client.protocol().equals(Client.DEAD_LETTERS);
      Place place = new Place(isOfQueue ? Place.Kind.QUEUE : Place.Kind.BRIDGE, client.name());
      (flow.exchange() == null ? consumed : sent).merge(place, flow.perSecond(), Double::sum);
    }
  }

  /** The queues that have got messages from the default exchange. */
  List<Place> filledByName() {
    return hops.keySet().stream()
        .filter(
            way -> way.from().equals(Place.DEFAULT_EXCHANGE) && way.to().kind() == Place.Kind.QUEUE)
        .map(Way::to)
        .toList();
  }

  /** Null if nothing counts the messages on this way. */
  @Nullable Double of(Way way) {
    return switch (way.kind()) {
      case Topology.DEAD_LETTER -> sent.getOrDefault(way.from(), 0.0);
      case Topology.BRIDGE -> ofBridge(way);
      default -> hops.getOrDefault(way, 0.0);
    };
  }

  /** Nothing counts at a remote end, but a bridge passes on what it takes. */
  private @Nullable Double ofBridge(Way way) {
    Way counted = way;
    if (isRemote(way)) {
      Place bridge = way.to().kind() == Place.Kind.BRIDGE ? way.to() : way.from();
      counted =
          topology.waysOf(bridge).stream().filter(one -> !isRemote(one)).findAny().orElse(null);
    }
    if (counted == null) {
      return null;
    }
    return counted.to().kind() == Place.Kind.BRIDGE
        ? consumed.getOrDefault(counted.to(), 0.0)
        : sent.getOrDefault(counted.from(), 0.0);
  }

  private static boolean isRemote(Way way) {
    return way.from().kind() == Place.Kind.REMOTE || way.to().kind() == Place.Kind.REMOTE;
  }
}
