package io.quorate.raftqueue.api.access;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.QueueDeclarations.Declared;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What one user does with the exchanges, queues and bindings of one virtual host: rights, reserved
 * names, the owner of an exclusive queue, and the change itself.
 *
 * <p>A missing right is thrown at once, on the thread that owns the {@link Access}. Every other
 * refusal fails the future. Both are a {@link RefusedException}. No future completes with null.
 */
public final class VhostOperations {

  private static final String RESERVED = "amq.";

  private final Broker broker;
  private final Access access;
  private final String vhost;
  private final @Nullable String connection;
  private final Function<CatalogChange, CompletableFuture<?>> changes;

  /**
   * @param connection as in {@link QueueDefinition#owner}; null for the admin APIs
   */
  public VhostOperations(Broker broker, Access access, String vhost, @Nullable String connection) {
    this(
        broker,
        access,
        vhost,
        connection,
        change -> broker.changeCatalog(change, access.userName()));
  }

  /**
   * @param changes makes the changes of {@link #declareExchange}, {@link #deleteExchange}, {@link
   *     #putQueue}, {@link #changeQueue}, {@link #bind} and {@link #unbind}; for a plan it only
   *     checks them
   */
  public VhostOperations(
      Broker broker,
      Access access,
      String vhost,
      @Nullable String connection,
      Function<CatalogChange, CompletableFuture<?>> changes) {
    this.broker = broker;
    this.access = access;
    this.vhost = vhost;
    this.connection = connection;
    this.changes = changes;
  }

  private CompletableFuture<Boolean> change(CatalogChange change, boolean result) {
    return changes.apply(change).thenApply(done -> result);
  }

  /** A name that this node does not know is looked up again in the latest catalog. */
  private <T> CompletableFuture<Optional<T>> lookUp(Supplier<@Nullable T> lookup) {
    T known = lookup.get();
    return known != null
        ? CompletableFuture.completedFuture(Optional.of(known))
        : broker.refreshCatalog().thenApply(refreshed -> Optional.ofNullable(lookup.get()));
  }

  // ---- exchanges

  /** Completes with whether the exchange is new. */
  public CompletableFuture<Boolean> declareExchange(ExchangeDefinition exchange) {
    access.declareExchange(exchange.name(), exchange.arguments());
    if (exchange.name().isEmpty()) {
      return CompletableFuture.failedFuture(RefusedException.defaultExchange());
    }
    boolean isNew = broker.catalog().exchange(vhost, exchange.name()) == null;
    return change(new CatalogChange.DeclareExchange(exchange), isNew);
  }

  /** Finds an exchange for a user with any right for it. Fails with NOT_FOUND. */
  public CompletableFuture<ExchangeDefinition> inspectExchange(String name) {
    access.inspectExchange(name);
    if (name.isEmpty()) {
      return CompletableFuture.failedFuture(RefusedException.defaultExchange());
    }
    return broker.find(
        () -> broker.catalog().exchange(vhost, name),
        () -> RefusedException.noExchange(name, vhost));
  }

  /** Completes with whether this node knew the exchange. A missing exchange is no error. */
  public CompletableFuture<Boolean> deleteExchange(String name, boolean ifUnused) {
    return deleteExchange(name, ifUnused, false);
  }

  /** Unless the deletion is for ever, the trash keeps the exchange and its bindings. */
  public CompletableFuture<Boolean> deleteExchange(
      String name, boolean ifUnused, boolean isForever) {
    access.deleteExchange(name);
    boolean exists = broker.catalog().exchange(vhost, name) != null;
    return change(new CatalogChange.DeleteExchange(vhost, name, ifUnused, isForever), exists);
  }

  // ---- declaring queues

  /** Declares a queue for a client, which gets its figures and counts as a user of the queue. */
  public CompletableFuture<Declared> declareQueue(NewQueue queue) {
    return unlessReserved(queue, () -> declare(queue));
  }

  /** As {@link #declareQueue}, with a name that the broker has chosen: it may be a reserved one. */
  public CompletableFuture<Declared> declareServerNamedQueue(NewQueue queue) {
    // a pattern must not be found in the random part by chance
    String prefix = queue.name().substring(0, queue.name().indexOf('-') + 1);
    access.declareQueue(prefix + "A".repeat(22), queue.arguments());
    return declare(queue);
  }

  /**
   * Declares a queue in the catalog only, so its shard needs no leader. Completes with whether the
   * queue is new.
   */
  public CompletableFuture<Boolean> putQueue(NewQueue queue) {
    boolean isNew = broker.catalog().queue(vhost, queue.name()) == null;
    return unlessReserved(
        queue, () -> change(new QueueDeclarations(broker).place(vhost, queue, connection), isNew));
  }

  /** As in RabbitMQ, a reserved name is refused even if there is such a queue. */
  private <T> CompletableFuture<T> unlessReserved(
      NewQueue queue, Supplier<CompletableFuture<T>> declaration) {
    access.declareQueue(queue.name(), queue.arguments());
    if (queue.name().startsWith(RESERVED)) {
      return RefusedException.future(
          Reason.ACCESS_REFUSED,
          "queue name '" + queue.name() + "' contains reserved prefix 'amq.*'");
    }
    return declaration.get();
  }

  private CompletableFuture<Declared> declare(NewQueue queue) {
    QueueDeclarations declarations = new QueueDeclarations(broker, access.userName());
    return declarations.declare(declarations.place(vhost, queue, connection));
  }

  // ---- changing queues

  /** Finds a queue for a user who may configure it. Fails with NOT_FOUND. */
  public CompletableFuture<QueueDefinition> changeableQueue(String name) {
    access.changeQueue(name, Map.of(), Map.of());
    return broker.refreshCatalog().thenCompose(refreshed -> findQueue(name));
  }

  /** Gives a queue other arguments. Completes with true. */
  public CompletableFuture<Boolean> changeQueue(String name, CatalogChange.ChangeQueue change) {
    access.changeQueue(name, change.from(), change.to());
    return change(change, true);
  }

  // ---- finding queues

  /** Finds a queue for a user with any right for it, whoever owns it. Fails with NOT_FOUND. */
  public CompletableFuture<QueueDefinition> inspectQueue(String name) {
    access.inspectQueue(name);
    return findQueue(name);
  }

  /** Finds a queue to consume, get, peek or purge. Fails with NOT_FOUND or RESOURCE_LOCKED. */
  public CompletableFuture<QueueDefinition> readableQueue(String name) {
    access.readQueue(name);
    return findQueue(name).thenApply(this::requireUnlocked);
  }

  /** Finds a queue to delete; empty if there is none. Fails with RESOURCE_LOCKED. */
  public CompletableFuture<Optional<QueueDefinition>> deletableQueue(String name) {
    access.deleteQueue(name);
    return unlockedQueue(name);
  }

  private CompletableFuture<QueueDefinition> findQueue(String name) {
    return broker.find(
        () -> broker.catalog().queue(vhost, name), () -> RefusedException.noQueue(name, vhost));
  }

  private CompletableFuture<Optional<QueueDefinition>> unlockedQueue(String name) {
    return this.<QueueDefinition>lookUp(() -> broker.catalog().queue(vhost, name))
        .thenApply(found -> found.map(this::requireUnlocked));
  }

  /** Throws RESOURCE_LOCKED for the exclusive queue of another connection. */
  public QueueDefinition requireUnlocked(QueueDefinition queue) {
    return ExclusiveAccess.require(queue, connection);
  }

  /**
   * A request about a queue was refused. Completes with the queue that has replaced it, if it was
   * deleted and declared again meanwhile. Otherwise fails with the same error.
   */
  public CompletableFuture<QueueDefinition> successor(QueueDefinition refused, Throwable error) {
    if (!RefusedException.is(error, Reason.NOT_FOUND)) {
      return CompletableFuture.failedFuture(error);
    }
    return broker
        .refreshCatalog()
        .thenCompose(
            refreshed -> {
              QueueDefinition current = broker.catalog().queue(vhost, refused.name());
              return current == null || current.ref().id() == refused.ref().id()
                  ? CompletableFuture.<QueueDefinition>failedFuture(error)
                  : CompletableFuture.completedFuture(requireUnlocked(current));
            });
  }

  /** Asks the leader of a queue, and again for each {@link #successor}. */
  private <T> CompletableFuture<T> ask(
      QueueDefinition queue, Function<QueueDefinition, CompletableFuture<T>> request) {
    return request
        .apply(queue)
        .exceptionallyCompose(
            error -> successor(queue, error).thenCompose(next -> ask(next, request)));
  }

  // ---- using queues

  /** The figures for a passive declaration, which counts as a use of a queue that can expire. */
  public CompletableFuture<QueueStats> touchQueue(String name) {
    return inspectQueue(name)
        .thenCompose(
            found ->
                ask(
                    requireUnlocked(found),
                    queue ->
                        broker.catalog().settings(queue).expires() == QueueSettings.UNLIMITED
                            ? broker.stats(queue.ref())
                            : broker.redeclare(queue.ref())));
  }

  /** Completes with the number of removed messages. */
  public CompletableFuture<Long> purgeQueue(String name) {
    return purgeQueue(name, false);
  }

  /** Unless the purge is for ever, the trash keeps the messages. */
  public CompletableFuture<Long> purgeQueue(String name, boolean isForever) {
    Function<QueueRef, CompletableFuture<Long>> purge =
        broker.purgeBy(access.userName(), isForever);
    return readableQueue(name)
        .thenCompose(
            found -> ask(found, source -> purgeTransits(source, purge.apply(source.ref()), purge)));
  }

  /** The source goes first, or it would fill its transit queues again. */
  private CompletableFuture<Long> purgeTransits(
      QueueDefinition source,
      CompletableFuture<Long> ofSource,
      Function<QueueRef, CompletableFuture<Long>> purge) {
    CompletableFuture<Long> removed = ofSource;
    for (QueueDefinition transit : broker.catalog().transitQueuesOf(source)) {
      removed =
          removed.thenCompose(
              sum -> orIfDeleted(purge.apply(transit.ref()), 0L).thenApply(more -> sum + more));
    }
    return removed;
  }

  private static <T> CompletableFuture<T> orIfDeleted(CompletableFuture<T> request, T otherwise) {
    return request.exceptionallyCompose(
        error ->
            RefusedException.is(error, Reason.NOT_FOUND)
                ? CompletableFuture.completedFuture(otherwise)
                : CompletableFuture.failedFuture(error));
  }

  /** Completes with the number of ready messages; empty if there is no such queue. */
  public CompletableFuture<Optional<Long>> deleteQueue(String name, DeleteCondition condition) {
    return deleteQueue(name, condition, false);
  }

  /** Unless the deletion is for ever, the trash keeps the messages. */
  public CompletableFuture<Optional<Long>> deleteQueue(
      String name, DeleteCondition condition, boolean isForever) {
    return deletableQueue(name)
        .thenCompose(
            found ->
                found.isEmpty()
                    ? CompletableFuture.completedFuture(Optional.<Long>empty())
                    : delete(found.get(), condition, isForever).thenApply(Optional::of));
  }

  /** Transit queues outlast their source, and would later take its messages into the trash. */
  private CompletableFuture<Long> delete(
      QueueDefinition queue, DeleteCondition condition, boolean isForever) {
    CompletableFuture<Long> ready = delete(broker, queue, condition, access.userName(), isForever);
    return isForever ? purgeTransits(queue, ready, broker.purgeBy(access.userName(), true)) : ready;
  }

  /** Deletes a queue without a check of rights. A refusal names the queue and the condition. */
  public static CompletableFuture<Long> delete(
      Broker broker, QueueDefinition queue, DeleteCondition condition) {
    return delete(broker, queue, condition, null);
  }

  /** With the user whom the event names. */
  public static CompletableFuture<Long> delete(
      Broker broker, QueueDefinition queue, DeleteCondition condition, @Nullable String user) {
    return delete(broker, queue, condition, user, false);
  }

  private static CompletableFuture<Long> delete(
      Broker broker,
      QueueDefinition queue,
      DeleteCondition condition,
      @Nullable String user,
      boolean isForever) {
    if (queue.role() == QueueRole.REMNANT) {
      return condition.ifEmpty()
          ? RefusedException.future(
              Reason.PRECONDITION_FAILED,
              "queue '%s' in vhost '%s' not empty".formatted(queue.name(), queue.vhost()))
          : broker
              .changeCatalog(new CatalogChange.DeleteRemnant(queue.ref().id(), isForever), user)
              .thenApply(done -> 0L);
    }
    CompletableFuture<Void> checked =
        condition.ifEmpty()
            ? requireNothingInTransit(broker, queue)
            : CompletableFuture.completedFuture(null);
    return checked
        .thenCompose(empty -> broker.delete(queue.ref(), condition, user, isForever))
        .exceptionallyCompose(
            error ->
                RefusedException.is(error, Reason.PRECONDITION_FAILED)
                    ? RefusedException.<Long>future(
                        Reason.PRECONDITION_FAILED,
                        "queue '%s' in vhost '%s' %s"
                            .formatted(
                                queue.name(),
                                queue.vhost(),
                                RefusedException.cause(error).getMessage()))
                    : CompletableFuture.<Long>failedFuture(error));
  }

  /**
   * The messages of a transit queue end with their source. One that enters transit after this check
   * is with a running bridge, and so is like an unacknowledged one.
   */
  private static CompletableFuture<Void> requireNothingInTransit(
      Broker broker, QueueDefinition source) {
    return CompletableFuture.allOf(
        broker.catalog().transitQueuesOf(source).stream()
            .map(transit -> requireEmptyTransit(broker, transit))
            .toArray(CompletableFuture<?>[]::new));
  }

  private static CompletableFuture<Void> requireEmptyTransit(
      Broker broker, QueueDefinition transit) {
    return orIfDeleted(broker.stats(transit.ref()), QueueStats.EMPTY)
        .thenAccept(
            stats -> {
              if (stats.messages() > 0) {
                throw new RefusedException(
                    Reason.PRECONDITION_FAILED,
                    "not empty: messages wait in '%s'".formatted(transit.name()));
              }
            });
  }

  // ---- bindings

  /** Completes with true. Fails with NOT_FOUND without one of the two ends. */
  public CompletableFuture<Boolean> bind(BindingDefinition binding) {
    return inspectBinding(binding)
        .thenCompose(
            allowed ->
                binding.toQueue()
                    ? findQueue(binding.destination())
                        .thenApply(this::requireUnlocked)
                        .thenApply(VhostOperations::requireBindable)
                        .thenCompose(queue -> change(binding.toBind(), true))
                    : change(binding.toBind(), true));
  }

  /** No exchange would route a message by such a binding. */
  private static QueueDefinition requireBindable(QueueDefinition queue) {
    if (!queue.has(QueueRole.Rule.MAY_BE_BOUND)) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED, "only the broker fills queue '%s'".formatted(queue.name()));
    }
    return queue;
  }

  /**
   * As in RabbitMQ, a binding that does not exist is no error, nor is its queue or exchange.
   * Completes with false if there is no such queue.
   */
  public CompletableFuture<Boolean> unbind(BindingDefinition binding) {
    return inspectBinding(binding)
        .thenCompose(
            allowed ->
                binding.toQueue()
                    ? unlockedQueue(binding.destination())
                        .thenCompose(
                            queue ->
                                queue.isEmpty()
                                    ? CompletableFuture.completedFuture(false)
                                    : change(binding.toUnbind(), true))
                    : change(binding.toUnbind(), true));
  }

  /** Checks that the user may add and remove a binding between these ends. Completes with true. */
  public CompletableFuture<Boolean> inspectBinding(BindingDefinition binding) {
    if (binding.toQueue()) {
      access.bindQueue(binding.destination(), binding.source(), binding.routingKey());
    } else {
      access.bindExchange(binding.destination(), binding.source(), binding.routingKey());
    }
    return binding.source().isEmpty() || (!binding.toQueue() && binding.destination().isEmpty())
        ? CompletableFuture.failedFuture(RefusedException.defaultExchange())
        : CompletableFuture.completedFuture(true);
  }
}
