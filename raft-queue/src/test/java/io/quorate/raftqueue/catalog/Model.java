package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogChange.ConnectionClosed;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeclareExchange;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeclareQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteExchange;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteReplacedQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteUser;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteVhost;
import io.quorate.raftqueue.api.catalog.CatalogChange.NodeStarted;
import io.quorate.raftqueue.api.catalog.CatalogChange.PutQueueArguments;
import io.quorate.raftqueue.api.catalog.CatalogChange.PutUser;
import io.quorate.raftqueue.api.catalog.CatalogChange.PutVhost;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.Remnant;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.catalog.routing.NaiveTopic;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * A specification of the catalog: flat lists and linear searches. Results are "done", "queue ID
 * new", "queue ID old" or the reason of a refusal.
 */
final class Model {

  record Edge(
      String vhost, String source, boolean toQueue, String to, String key, Object arguments) {}

  final Map<String, VhostDefinition> vhosts =
      new TreeMap<>(Map.of("/", new VhostDefinition("/", Map.of())));
  final List<ExchangeDefinition> exchanges = new ArrayList<>();
  final List<QueueDefinition> queues = new ArrayList<>();
  final Set<Edge> edges = new HashSet<>();
  final Map<String, UserDefinition> users = new TreeMap<>();
  long accessVersion;
  final Map<Integer, Long> incarnations = new HashMap<>();
  final List<Long> deleted = new ArrayList<>();
  long lastId;

  Model() {
    predeclare("/");
  }

  private void predeclare(String vhost) {
    Map<String, String> types = new TreeMap<>();
    types.put("", "direct");
    types.put("amq.direct", "direct");
    types.put("amq.fanout", "fanout");
    types.put("amq.topic", "topic");
    types.put("amq.headers", "headers");
    types.put("amq.match", "headers");
    types.forEach(
        (name, type) ->
            exchanges.add(new ExchangeDefinition(vhost, name, type, true, false, false, Map.of())));
  }

  String apply(CatalogChange change) {
    if (change instanceof DeclareExchange c) {
      return declare(c.exchange());
    } else if (change instanceof DeleteExchange c) {
      return delete(c);
    } else if (change instanceof DeclareQueue c) {
      return declare(c);
    } else if (change instanceof PutQueueArguments c) {
      return putArguments(c);
    } else if (change instanceof DeleteQueue c) {
      return deleteQueues(q -> q.ref().id() == c.id() && q.role() != QueueRole.REMNANT);
    } else if (change instanceof CatalogChange.DeleteRemnant c) {
      return deleteQueues(q -> q.ref().id() == c.id() && q.role() == QueueRole.REMNANT);
    } else if (change instanceof CatalogChange.LeaveRemnant c) {
      queues.replaceAll(
          q -> q.ref().id() == c.id() && q.role() != QueueRole.REMNANT ? Remnant.of(q) : q);
      prune();
      return "done";
    } else if (change instanceof DeleteReplacedQueue c) {
      return deleteLost(c.id());
    } else if (change instanceof CatalogChange.Bind c) {
      return bind(edge(c.binding()));
    } else if (change instanceof CatalogChange.Unbind c) {
      return unbind(edge(c.binding()));
    } else if (change instanceof PutVhost c) {
      return put(c.vhost());
    } else if (change instanceof DeleteVhost c) {
      return deleteVhost(c.vhost());
    } else if (change instanceof PutUser c) {
      return put(c.user());
    } else if (change instanceof DeleteUser c) {
      accessVersion += users.remove(c.user()) == null ? 0 : 1;
      return "done";
    } else if (change instanceof ConnectionClosed c) {
      return deleteQueues(q -> c.owner().equals(q.owner()));
    }
    NodeStarted c = (NodeStarted) change;
    if (incarnations.getOrDefault(c.node(), 0L) >= c.incarnation()) {
      return "done";
    }
    incarnations.put(c.node(), c.incarnation());
    return deleteQueues(q -> q.ref().shard() == QueueRef.localShard(c.node()));
  }

  private String put(VhostDefinition vhost) {
    if (vhost.name().isEmpty()) {
      return "PRECONDITION_FAILED";
    }
    VhostDefinition old = vhosts.get(vhost.name());
    if (old != null && vhost.withRevision(0).equals(old.withRevision(0))) {
      return "done";
    } else if (vhost.revision() != (old == null ? 0 : old.revision())) {
      return "PRECONDITION_FAILED";
    }
    vhosts.put(vhost.name(), vhost.withRevision(++accessVersion));
    if (old == null) {
      predeclare(vhost.name());
    }
    return "done";
  }

  private String deleteVhost(String name) {
    if (vhosts.containsKey(name) && vhosts.get(name).isProtected()) {
      return "PROTECTED";
    }
    if (vhosts.remove(name) == null) {
      return "done";
    }
    deleteQueues(q -> q.vhost().equals(name));
    edges.removeIf(e -> e.vhost.equals(name));
    exchanges.removeIf(e -> e.vhost().equals(name));
    accessVersion++;
    for (UserDefinition user : List.copyOf(users.values())) {
      if (user.vhosts().contains(name)) {
        users.put(user.name(), user.withoutVhost(name).withRevision(accessVersion));
      }
    }
    return "done";
  }

  private String put(UserDefinition user) {
    UserDefinition old = users.get(user.name());
    if (user.name().isEmpty()) {
      return "PRECONDITION_FAILED";
    } else if (!vhosts.keySet().containsAll(user.vhosts())) {
      return "NOT_FOUND";
    } else if (user.revision() == UserDefinition.FIRST && accessVersion > 0) {
      return "done";
    } else if (old != null && user.withRevision(0).equals(old.withRevision(0))) {
      return "done";
    } else if (user.revision() > 0 && old == null) {
      return "PRECONDITION_FAILED";
    } else if (old != null && user.revision() != old.revision()) {
      return "PRECONDITION_FAILED";
    }
    users.put(user.name(), user.withRevision(++accessVersion));
    return "done";
  }

  private String declare(ExchangeDefinition e) {
    if (!vhosts.containsKey(e.vhost())) {
      return "NOT_FOUND";
    } else if (e.name().isEmpty()) {
      return "ACCESS_REFUSED";
    } else if (e.type().equals("bogus")) {
      return "COMMAND_INVALID";
    }
    ExchangeDefinition old = exchange(e.vhost(), e.name());
    if (old != null) {
      return old.equals(e) ? "done" : "PRECONDITION_FAILED";
    } else if (e.name().startsWith("amq.")) {
      return "ACCESS_REFUSED";
    } else if (e.arguments().containsValue(1)) {
      return "PRECONDITION_FAILED";
    }
    exchanges.add(e);
    return "done";
  }

  private String delete(DeleteExchange c) {
    if (!vhosts.containsKey(c.vhost())) {
      return "NOT_FOUND";
    } else if (c.name().isEmpty() || c.name().startsWith("amq.")) {
      return "ACCESS_REFUSED";
    } else if (c.ifUnused()
        && edges.stream().anyMatch(x -> x.vhost.equals(c.vhost()) && x.source.equals(c.name()))) {
      return "PRECONDITION_FAILED";
    }
    exchanges.removeIf(x -> x.vhost().equals(c.vhost()) && x.name().equals(c.name()));
    prune();
    return "done";
  }

  private String declare(DeclareQueue c) {
    if (!vhosts.containsKey(c.vhost())) {
      return "NOT_FOUND";
    }
    QueueDefinition old = queue(c.vhost(), c.name());
    Object expires = integer(c.arguments().get("x-expires"));
    if (old != null) {
      if (old.exclusive() != c.exclusive()
          || (old.exclusive() && !Objects.equals(old.owner(), c.owner()))) {
        return "RESOURCE_LOCKED";
      }
      return (old.exclusive() || old.durable() == c.durable())
              && old.autoDelete() == c.autoDelete()
              && Objects.equals(expires, integer(old.arguments().get("x-expires")))
          ? "queue " + old.ref().id() + " old"
          : "PRECONDITION_FAILED";
    } else if ((c.exclusive() && c.owner() == null) || Objects.equals(expires, 0L)) {
      return "PRECONDITION_FAILED";
    }
    Long limit = vhosts.get(c.vhost()).limits().get("max-queues");
    if (limit != null
        && queues.stream().filter(q -> q.vhost().equals(c.vhost())).count() >= limit) {
      return "PRECONDITION_FAILED";
    }
    QueueDefinition queue =
        new QueueDefinition(
            new QueueRef(++lastId, c.shard()),
            c.vhost(),
            c.name(),
            c.durable(),
            c.exclusive(),
            c.autoDelete(),
            c.exclusive() ? c.owner() : null,
            c.arguments());
    queues.add(queue);
    return "queue " + lastId + " new";
  }

  private String putArguments(PutQueueArguments c) {
    for (int i = 0; i < queues.size(); i++) {
      if (queues.get(i).ref().id() == c.id() && queues.get(i).role() != QueueRole.REMNANT) {
        if (Objects.equals(integer(c.arguments().get("x-expires")), 0L)) {
          return "PRECONDITION_FAILED";
        }
        queues.set(i, queues.get(i).withArguments(c.arguments()));
      }
    }
    return "done";
  }

  private String deleteQueues(Predicate<QueueDefinition> which) {
    for (QueueDefinition queue : List.copyOf(queues)) {
      if (which.test(queue)) {
        queues.remove(queue);
        deleted.add(queue.ref().id());
      }
    }
    prune();
    return "done";
  }

  private String deleteLost(long id) {
    for (QueueDefinition queue : List.copyOf(queues)) {
      if (queue.ref().id() == id && queue.role() != QueueRole.REMNANT) {
        queues.remove(queue);
        deleted.add(id);
        edges.removeIf(
            e -> e.toQueue && e.vhost.equals(queue.vhost()) && e.to.equals(queue.name()));
      }
    }
    return "done";
  }

  private String bind(Edge e) {
    if (!vhosts.containsKey(e.vhost)) {
      return "NOT_FOUND";
    } else if (e.source.isEmpty() || (!e.toQueue && e.to.isEmpty())) {
      return "ACCESS_REFUSED";
    } else if (exchange(e.vhost, e.source) == null || !hasTarget(e)) {
      return "NOT_FOUND";
    } else if (exchange(e.vhost, e.source).type().equals("headers")
        && ((Map<?, ?>) e.arguments).containsValue("wrong")) {
      return "PRECONDITION_FAILED";
    }
    edges.add(e);
    return "done";
  }

  private String unbind(Edge e) {
    if (!vhosts.containsKey(e.vhost)) {
      return "NOT_FOUND";
    } else if (e.source.isEmpty()) {
      return "ACCESS_REFUSED";
    }
    if (edges.remove(e)) {
      deleteIfUnbound(e);
      prune();
    }
    return "done";
  }

  /** Removes bindings without ends, and auto-delete exchanges without bindings, repeatedly. */
  private void prune() {
    for (Edge e : List.copyOf(edges)) {
      if (edges.contains(e) && (exchange(e.vhost, e.source) == null || !hasTarget(e))) {
        edges.remove(e);
        deleteIfUnbound(e);
        prune();
      }
    }
  }

  private void deleteIfUnbound(Edge gone) {
    exchanges.removeIf(
        x ->
            x.autoDelete()
                && x.vhost().equals(gone.vhost)
                && x.name().equals(gone.source)
                && edges.stream()
                    .noneMatch(e -> e.vhost.equals(gone.vhost) && e.source.equals(gone.source)));
  }

  private boolean hasTarget(Edge e) {
    return e.toQueue ? queue(e.vhost, e.to) != null : exchange(e.vhost, e.to) != null;
  }

  ExchangeDefinition exchange(String vhost, String name) {
    return exchanges.stream()
        .filter(x -> x.vhost().equals(vhost) && x.name().equals(name))
        .findAny()
        .orElse(null);
  }

  QueueDefinition queue(String vhost, String name) {
    return queues.stream()
        .filter(x -> x.vhost().equals(vhost) && x.name().equals(name))
        .findAny()
        .orElse(null);
  }

  /** Ids of the queues, or null without such an exchange. */
  Set<Long> route(String vhost, String exchange, String key, Map<String, Object> headers) {
    if (exchange(vhost, exchange) == null) {
      return null;
    }
    Set<Long> reached = new HashSet<>();
    visit(vhost, exchange, key, headers, new HashSet<>(), reached);
    return reached;
  }

  private void visit(
      String vhost,
      String name,
      String key,
      Map<String, Object> headers,
      Set<String> seen,
      Set<Long> reached) {
    ExchangeDefinition exchange = exchange(vhost, name);
    if (exchange == null || !seen.add(name)) {
      return;
    }
    boolean matched = false;
    if (name.isEmpty() && queue(vhost, key) != null) {
      matched = true;
      reached.add(queue(vhost, key).ref().id());
    }
    for (Edge e : edges) {
      if (e.vhost.equals(vhost) && e.source.equals(name) && matches(exchange, e, key, headers)) {
        matched = true;
        if (e.toQueue) {
          reached.add(queue(vhost, e.to).ref().id());
        } else {
          visit(vhost, e.to, key, headers, seen, reached);
        }
      }
    }
    if (!matched && exchange.arguments().get("alternate-exchange") instanceof String alternate) {
      visit(vhost, alternate, key, headers, seen, reached);
    }
  }

  private static boolean matches(
      ExchangeDefinition exchange, Edge e, String key, Map<String, Object> headers) {
    return switch (exchange.type()) {
      case "direct" -> e.key.equals(key);
      case "fanout" -> true;
      case "topic" -> NaiveTopic.matches(e.key, key);
      default -> {
        Map<String, Object> asked = new HashMap<>();
        ((Map<?, ?>) e.arguments).forEach((name, value) -> asked.put((String) name, value));
        Object mode = asked.remove("x-match");
        long hits =
            asked.entrySet().stream()
                .filter(x -> x.getValue().equals(integer(headers.get(x.getKey()))))
                .count();
        yield "any".equals(mode) ? hits > 0 : hits == asked.size();
      }
    };
  }

  private static Edge edge(BindingDefinition binding) {
    Map<String, Object> normal = new HashMap<>();
    binding.arguments().forEach((name, value) -> normal.put(name, integer(value)));
    return new Edge(
        binding.vhost(),
        binding.source(),
        binding.toQueue(),
        binding.destination(),
        binding.routingKey(),
        normal);
  }

  private static Object integer(Object value) {
    return value instanceof Integer i ? Long.valueOf(i) : value;
  }
}
