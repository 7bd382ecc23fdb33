package io.quorate.raftqueue.api.access;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.DeleteCondition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What one user does with the super streams of one virtual host. A super stream is only
 * definitions: a direct exchange with numbered bindings to streams, its partitions. Refuses as
 * {@link VhostOperations} does.
 */
public final class SuperStreams {

  private static final Map<String, Object> MARK = Map.of("x-super-stream", true);
  private static final String ORDER = "x-stream-partition-order";
  public static final int MAX_PARTITIONS = 1_000;

  private final Broker broker;
  private final Catalog catalog;
  private final Access access;
  private final String vhost;

  public SuperStreams(Broker broker, Access access, String vhost) {
    this.broker = broker;
    this.catalog = broker.catalog();
    this.access = access;
    this.vhost = vhost;
  }

  /**
   * Completes with false if the exchange or a partition exists. Bindings come last, so a super
   * stream without any is unfinished, and is finished now: its creator may have been cut off, or be
   * another instance of the application that has started at the same time.
   *
   * @param keys the binding key of each partition
   * @param arguments of each stream; its type is added
   */
  public CompletableFuture<Boolean> create(
      String name, List<String> partitions, List<String> keys, Map<String, Object> arguments) {
    access.declareExchange(name, MARK);
    requireRights(name, partitions);
    if (partitions.isEmpty()
        || partitions.size() > MAX_PARTITIONS
        || keys.size() != partitions.size()
        || Set.copyOf(partitions).size() != partitions.size()
        || partitions.stream().anyMatch(one -> one.isEmpty() || one.startsWith("amq."))) {
      return RefusedException.future(
          Reason.PRECONDITION_FAILED,
          "super stream '%s': expected 1 to %d partitions, each with its own name and a binding key"
              .formatted(name, MAX_PARTITIONS));
    }
    // In this order: the exchange of a simultaneous creator is there before its partitions.
    boolean hasPartition = partitions.stream().anyMatch(one -> catalog.queue(vhost, one) != null);
    ExchangeDefinition known = catalog.exchange(vhost, name);
    ExchangeDefinition exchange =
        new ExchangeDefinition(vhost, name, "direct", true, false, false, MARK);
    boolean isUnfinished = exchange.equals(known) && bindings(catalog, vhost, name).isEmpty();
    if (known == null ? hasPartition : !isUnfinished) {
      return CompletableFuture.completedFuture(false);
    }
    List<QueueRef> created = new CopyOnWriteArrayList<>();
    CompletableFuture<?> steps = broker.changeCatalog(new CatalogChange.DeclareExchange(exchange));
    for (String partition : partitions) {
      // one after the other, so that each is placed with a view of those before it
      steps = steps.thenCompose(done -> declare(partition, arguments, created));
    }
    return steps
        .thenCompose(done -> bind(name, partitions, keys))
        .thenApply(done -> known == null)
        .exceptionallyCompose(
            error ->
                known == null && !RefusedException.is(error, Reason.UNAVAILABLE)
                    ? remove(name, created)
                        .thenCompose(done -> CompletableFuture.failedFuture(error))
                    : CompletableFuture.failedFuture(error));
  }

  /** As in RabbitMQ, deleting needs the same rights as creating. */
  private void requireRights(String name, List<String> partitions) {
    access.requireFew("partitions", partitions);
    for (String partition : partitions) {
      access.deleteQueue(partition);
      access.bindPartition(partition, name);
    }
  }

  private CompletableFuture<Void> declare(
      String partition, Map<String, Object> given, List<QueueRef> created) {
    Map<String, Object> arguments = new HashMap<>(given);
    arguments.put(QueueArgument.TYPE.label(), "stream");
    NewQueue stream = new NewQueue(partition, true, false, false, arguments);
    return broker
        .changeCatalog(new QueueDeclarations(broker).place(vhost, stream, null))
        .thenAccept(
            result -> {
              if (result instanceof CatalogResult.Queue declared && declared.created()) {
                created.add(declared.queue().ref());
              }
            });
  }

  /** All at once: a client that saw only some partitions would send keys to the wrong ones. */
  private CompletableFuture<Void> bind(String name, List<String> partitions, List<String> keys) {
    List<CompletableFuture<?>> all = new ArrayList<>();
    for (int i = 0; i < partitions.size(); i++) {
      Map<String, Object> order = Map.of(ORDER, (long) i);
      all.add(
          broker.changeCatalog(
              new BindingDefinition(vhost, name, true, partitions.get(i), keys.get(i), order)
                  .toBind()));
    }
    return CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new));
  }

  /** Completes with the deleted partitions. Fails with NOT_FOUND. */
  public CompletableFuture<List<String>> delete(String name) {
    access.deleteExchange(name);
    List<String> partitions = names(boundStreams(name));
    requireRights(name, partitions);
    if (name.isEmpty() || name.startsWith("amq.")) {
      return RefusedException.future(Reason.ACCESS_REFUSED, "'" + name + "' is no super stream");
    }
    // only those whose rights were checked
    List<QueueRef> streams =
        streams(partitions.stream()).stream().map(QueueDefinition::ref).toList();
    return findExchange(name)
        .thenCompose(found -> remove(name, streams))
        .thenApply(done -> partitions);
  }

  /** The exchange comes last, so that a deletion that was cut off can be repeated. */
  private CompletableFuture<?> remove(String name, List<QueueRef> streams) {
    return CompletableFuture.allOf(
            streams.stream()
                .map(stream -> broker.delete(stream, DeleteCondition.NONE, access.userName()))
                .toArray(CompletableFuture<?>[]::new))
        .thenCompose(
            done ->
                broker.changeCatalog(
                    new CatalogChange.DeleteExchange(vhost, name, false), access.userName()));
  }

  /** In their order, for any user of the virtual host. Fails with NOT_FOUND. */
  public CompletableFuture<List<String>> partitions(String name) {
    return findExchange(name).thenApply(found -> names(boundStreams(name)));
  }

  /** The partitions of a routing key, for any user of the virtual host. Fails with NOT_FOUND. */
  public CompletableFuture<List<String>> route(String name, String key) {
    return findExchange(name)
        .thenApply(
            found ->
                Stream.ofNullable(catalog.route(vhost, name, key, Map::of))
                    .flatMap(List::stream)
                    .map(routed -> catalog.queue(routed.id()))
                    .filter(Objects::nonNull)
                    .filter(QueueDefinition::isStream)
                    .map(QueueDefinition::name)
                    .toList());
  }

  /** The place of a stream among the partitions, from 0 on; 0 if it is none of them. */
  public static int partitionNumber(Catalog catalog, String superStream, QueueDefinition stream) {
    List<BindingDefinition> bindings = bindings(catalog, stream.vhost(), superStream);
    return Math.max(
        0, bindings.stream().map(BindingDefinition::destination).toList().indexOf(stream.name()));
  }

  private CompletableFuture<ExchangeDefinition> findExchange(String name) {
    return broker.find(
        () -> catalog.exchange(vhost, name), () -> RefusedException.noExchange(name, vhost));
  }

  private List<QueueDefinition> boundStreams(String name) {
    return streams(bindings(catalog, vhost, name).stream().map(BindingDefinition::destination));
  }

  private List<QueueDefinition> streams(Stream<String> names) {
    return names
        .map(one -> catalog.queue(vhost, one))
        .filter(Objects::nonNull)
        .filter(QueueDefinition::isStream)
        .toList();
  }

  private static List<String> names(List<QueueDefinition> streams) {
    return streams.stream().map(QueueDefinition::name).toList();
  }

  /** Bindings without a number come last. All nodes must find the same order. */
  private static List<BindingDefinition> bindings(Catalog catalog, String vhost, String name) {
    return catalog.bindingsFrom(vhost, name).stream()
        .filter(BindingDefinition::toQueue)
        .sorted(
            Comparator.<BindingDefinition>comparingLong(one -> order(one.arguments().get(ORDER)))
                .thenComparing(BindingDefinition::destination))
        .toList();
  }

  private static long order(@Nullable Object value) {
    if (value instanceof String text && text.matches("[0-9]{1,18}")) {
      return Long.parseLong(text);
    }
    return value instanceof Number number ? number.longValue() : Long.MAX_VALUE;
  }
}
