package io.quorate.bridge.migration;

import io.quorate.bridge.PlainTables;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.QueueDeclarations;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.stats.MessageEvent;
import io.quorate.raftqueue.api.stats.QueueDetails;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The definitions and figures of this cluster. */
record QuorateSide(Broker broker) implements Side {

  private static final int REPLY_SECONDS = 15;

  /** Queues in one request for figures. */
  private static final int PART = 500;

  static final List<MessageEvent> GETS =
      List.of(MessageEvent.GET, MessageEvent.GET_NO_ACK, MessageEvent.GET_EMPTY);

  @Override
  public String name() {
    return "Quorate";
  }

  /** Without those that the broker keeps for itself. */
  List<QueueDefinition> queues(List<String> vhosts) {
    Set<String> chosen = Set.copyOf(vhosts);
    return broker.catalog().queues().stream()
        .filter(queue -> chosen.contains(queue.vhost()) && queue.has(QueueRole.Rule.IS_MIGRATED))
        .toList();
  }

  /** By virtual host, without those that do not exist. */
  Map<String, Topology> read(List<String> vhosts) {
    Catalog catalog = broker.catalog();
    Map<String, Topology> all = new HashMap<>();
    for (String vhost : vhosts) {
      if (catalog.vhost(vhost) != null) {
        all.put(vhost, routes(catalog, vhost));
      }
    }
    for (QueueDefinition queue : queues(vhosts)) {
      Topology topology = all.get(queue.vhost());
      // The clients of a lost queue declare it again, perhaps in the other broker.
      if (topology != null && !broker.isLost(queue.ref())) {
        topology.queues().put(queue.name(), Topology.Queue.of(queue));
      }
    }
    return all;
  }

  private static Topology routes(Catalog catalog, String vhost) {
    Topology topology = new Topology();
    for (BindingDefinition one : catalog.bindings(vhost)) {
      if (!catalog.isInternal(one)) {
        Map<String, Object> plain = PlainTables.of(one.arguments());
        topology
            .bindings()
            .add(
                new BindingDefinition(
                    vhost,
                    one.source(),
                    one.toQueue(),
                    one.destination(),
                    one.routingKey(),
                    plain));
      }
    }
    for (ExchangeDefinition one : catalog.listedExchanges(vhost)) {
      Map<String, Object> plain = PlainTables.of(one.arguments());
      topology
          .exchanges()
          .put(
              one.name(),
              new ExchangeDefinition(
                  vhost,
                  one.name(),
                  one.type(),
                  one.durable(),
                  one.autoDelete(),
                  one.internal(),
                  plain));
    }
    return topology;
  }

  /** By id, without the queues that were deleted meanwhile or are between two shards. */
  Map<Long, QueueStats> stats(List<QueueDefinition> queues, int seconds) throws IOException {
    Map<Integer, List<Long>> byShard =
        queues.stream()
            .map(QueueDefinition::ref)
            .collect(
                Collectors.groupingBy(
                    QueueRef::shard, Collectors.mapping(QueueRef::id, Collectors.toList())));
    Map<Long, QueueStats> all = new HashMap<>();
    for (Map.Entry<Integer, List<Long>> shard : byShard.entrySet()) {
      List<Long> ids = shard.getValue();
      for (int from = 0; from < ids.size(); from += PART) {
        List<Long> part = ids.subList(from, Math.min(ids.size(), from + PART));
        all.putAll(Blocking.await(broker.stats(shard.getKey(), part), seconds));
      }
    }
    return all;
  }

  @Override
  public Counts counts(String vhost, String name) throws IOException {
    QueueDefinition queue = broker.catalog().queue(vhost, name);
    QueueStats stats =
        queue == null ? null : stats(List.of(queue), REPLY_SECONDS).get(queue.ref().id());
    if (queue != null && stats == null && broker.catalog().queue(queue.ref().id()) != null) {
      throw new IOException("queue '%s' is being moved or deleted".formatted(name));
    }
    return queue == null || stats == null
        ? Counts.NONE
        : new Counts(stats.messages(), clients(queue, stats));
  }

  /**
   * A worker that polls counts as a client. A gate, which has no credit and no message, does not.
   */
  private int clients(QueueDefinition queue, QueueStats stats) {
    QueueDetails details = stats.details();
    if (details == null) {
      return stats.consumers();
    }
    boolean isGate =
        stats.consumers() == 1
            && stats.unacked() == 0
            && details.freeCredit() == 0
            && broker.catalog().settings(queue).singleActiveConsumer();
    boolean isPolled = GETS.stream().anyMatch(event -> details.count(event).perSecond() > 0);
    return (isGate ? 0 : stats.consumers()) + (isPolled ? 1 : 0);
  }

  boolean isEmptyAndUnused(String vhost, String name) throws IOException {
    QueueDefinition queue = broker.catalog().queue(vhost, name);
    QueueStats stats =
        queue == null ? QueueStats.EMPTY : Blocking.await(broker.stats(queue.ref()), REPLY_SECONDS);
    return stats.messages() == 0 && stats.consumers() == 0;
  }

  static long gets(QueueStats stats) {
    QueueDetails details = stats.details();
    return details == null
        ? 0
        : GETS.stream().mapToLong(event -> details.count(event).total()).sum();
  }

  @Override
  public void declare(String vhost, Topology.Queue queue) throws IOException {
    QueueDeclarations declarations = new QueueDeclarations(broker);
    QueueDeclarations.NewQueue wanted =
        new QueueDeclarations.NewQueue(
            queue.name(), queue.durable(), false, queue.autoDelete(), queue.arguments());
    Blocking.await(declarations.declare(declarations.place(vhost, wanted, null)), REPLY_SECONDS);
  }

  @Override
  public void declare(ExchangeDefinition exchange) throws IOException {
    change(new CatalogChange.DeclareExchange(exchange));
  }

  @Override
  public void deleteQueue(String vhost, String name) throws IOException {
    delete(vhost, name, DeleteCondition.NONE);
  }

  @Override
  public void deleteUnusedQueue(String vhost, String name) throws IOException {
    delete(vhost, name, DeleteCondition.of(true, false));
  }

  void delete(String vhost, String name, DeleteCondition condition) throws IOException {
    QueueDefinition queue = broker.catalog().queue(vhost, name);
    if (queue != null) {
      Blocking.await(broker.delete(queue.ref(), condition), REPLY_SECONDS);
    }
  }

  @Override
  public void bind(BindingDefinition binding) throws IOException {
    change(binding.toBind());
  }

  @Override
  public void unbind(BindingDefinition binding) throws IOException {
    change(binding.toUnbind());
  }

  void change(CatalogChange change) throws IOException {
    Blocking.await(broker.changeCatalog(change), REPLY_SECONDS);
  }
}
