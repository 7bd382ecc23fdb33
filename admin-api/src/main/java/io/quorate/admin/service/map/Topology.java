package io.quorate.admin.service.map;

import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** All exchanges, queues and bridges of a virtual host, with the ways between them. */
final class Topology {

  /** Several bindings between two places are one way. */
  record Way(Place from, Place to, String kind) {}

  static final String BINDING = "binding";
  static final String ALTERNATE = "alternate";
  static final String BRIDGE = "bridge";
  static final String DEAD_LETTER = "dead_letter";

  private static final Pattern LOCAL_URI = Pattern.compile("amqps?://(?:/([^?]*))?");

  private final String vhost;

  /** With the type of an exchange or a queue, or the state of a bridge. */
  private final Map<Place, String> places = new LinkedHashMap<>();

  private final Map<Way, Set<String>> keys = new HashMap<>();
  private final Map<Place, List<Way>> ways = new HashMap<>();

  Topology(Catalog catalog, String vhost, List<Bridges.Status> bridges) {
    this.vhost = vhost;
    List<QueueDefinition> queues =
        catalog.queues(vhost).stream().filter(one -> one.has(QueueRole.Rule.IS_LISTED)).toList();
    List<ExchangeDefinition> exchanges = catalog.listedExchanges(vhost);
    queues.forEach(queue -> places.put(Place.queue(queue.name()), queue.type()));
    exchanges.forEach(one -> places.put(Place.exchange(one.name()), one.type()));
    for (BindingDefinition binding : catalog.bindings(vhost)) {
      if (!binding.source().isEmpty()) {
        String name = binding.destination();
        Place to = binding.toQueue() ? Place.queue(name) : Place.exchange(name);
        add(Place.exchange(binding.source()), to, BINDING, binding.routingKey());
      }
    }
    exchanges.forEach(exchange -> addAlternate(exchange, catalog.alternate(exchange)));
    queues.forEach(queue -> addDeadLetters(queue, catalog.settings(queue)));
    bridges.stream().filter(one -> one.vhost().equals(vhost)).forEach(this::addBridge);
  }

  private void addAlternate(ExchangeDefinition exchange, @Nullable String other) {
    if (other != null) {
      add(Place.exchange(exchange.name()), Place.exchange(other), ALTERNATE, null);
    }
  }

  /** The default exchange would join all retry loops in one knot, so the way leaves it out. */
  private void addDeadLetters(QueueDefinition queue, QueueSettings settings) {
    String exchange = settings.deadLetterExchange();
    String key = settings.deadLetterRoutingKey();
    Place from = Place.queue(queue.name());
    if ("".equals(exchange) && key != null && has(Place.queue(key))) {
      add(from, Place.queue(key), DEAD_LETTER, null);
    } else if (exchange != null) {
      add(from, Place.exchange(exchange), DEAD_LETTER, key);
    }
  }

  private void addBridge(Bridges.Status status) {
    Map<String, String> details = status.details();
    boolean isShovel = status.kind().equals(Bridges.SHOVEL);
    Place bridge = new Place(Place.Kind.BRIDGE, status.name());
    places.put(bridge, status.state().name().toLowerCase(Locale.ROOT));
    Place source = isShovel ? end(details, "src_") : remote(details.getOrDefault("uri", ""));
    add(source, bridge, BRIDGE, null);
    add(bridge, end(details, isShovel ? "dest_" : ""), BRIDGE, null);
  }

  /** A federation link has no prefix, and always ends here. */
  private Place end(Map<String, String> details, String prefix) {
    String uri = details.getOrDefault(prefix + "uri", "");
    String queue = details.get(prefix + "queue");
    String exchange = details.get(prefix + "exchange");
    if (prefix.isEmpty() || isHere(uri)) {
      if (queue != null) {
        return Place.queue(queue);
      } else if (exchange != null) {
        return Place.exchange(exchange);
      }
    }
    return remote(
        Stream.of(queue, exchange, details.get(prefix + "address"))
            .filter(Objects::nonNull)
            .findFirst()
            .map(name -> name + " at " + uri)
            .orElse(uri));
  }

  private boolean isHere(String uri) {
    Matcher local = LOCAL_URI.matcher(uri);
    if (!local.matches()) {
      return false;
    }
    String path = Objects.requireNonNullElse(local.group(1), "/");
    return URLDecoder.decode(path.replace("+", "%2B"), StandardCharsets.UTF_8).equals(vhost);
  }

  private Place remote(String name) {
    Place place = new Place(Place.Kind.REMOTE, name);
    places.put(place, "");
    return place;
  }

  /** Publishers can reach each queue by its name, but only the ways in use are worth a line. */
  void addDefaultWay(Place queue) {
    add(Place.DEFAULT_EXCHANGE, queue, BINDING, null);
  }

  private void add(Place from, Place to, String kind, @Nullable String key) {
    if (!has(from) || !has(to)) {
      return;
    }
    Way way = new Way(from, to, kind);
    Set<String> known = keys.get(way);
    if (known == null) {
      known = new LinkedHashSet<>(2);
      keys.put(way, known);
      Stream.of(from, to)
          .distinct()
          .forEach(end -> ways.computeIfAbsent(end, none -> new ArrayList<>()).add(way));
    }
    if (key != null && !key.isEmpty()) {
      known.add(key);
    }
  }

  boolean has(Place place) {
    return places.containsKey(place);
  }

  Set<Place> places() {
    return places.keySet();
  }

  String detailOf(Place place) {
    return places.getOrDefault(place, "");
  }

  /** Those that begin or end there. */
  List<Way> waysOf(Place place) {
    return ways.getOrDefault(place, List.of());
  }

  Set<String> keysOf(Way way) {
    return keys.getOrDefault(way, Set.of());
  }
}
