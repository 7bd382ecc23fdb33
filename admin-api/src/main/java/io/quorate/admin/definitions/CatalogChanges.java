package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.DefinitionName;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.problems.Slip;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Changes the catalog, or only checks a change. Thread-safe.
 *
 * <p>A change replaces the whole definition of a user or a virtual host, and the catalog refuses
 * one that was made from an older definition. The methods {@code changeLatest}, {@code changeUser}
 * and {@code changeVhost} then make it again from the newer one, so that concurrent changes add up.
 */
public final class CatalogChanges {

  /** Before each further one, another change has succeeded. */
  private static final int MAX_ATTEMPTS = 200;

  private final Broker broker;
  private final Executor executor;
  private final Object checking;
  private final @Nullable String caller;

  /** Null if a change may take the last administrator away. */
  private final CatalogChange.@Nullable Guard guard;

  private final Consumer<String> warnings;

  /** Null if a change may replace a definition. */
  private final @Nullable DefinitionName newName;

  /**
   * @param executor makes and checks changes
   */
  public CatalogChanges(Broker broker, Executor executor) {
    this(broker, executor, new Object(), null, null, warning -> {}, null);
  }

  private CatalogChanges(
      Broker broker,
      Executor executor,
      Object checking,
      @Nullable String caller,
      CatalogChange.@Nullable Guard guard,
      Consumer<String> warnings,
      @Nullable DefinitionName newName) {
    this.broker = broker;
    this.executor = executor;
    this.checking = checking;
    this.caller = caller;
    this.guard = guard;
    this.warnings = warnings;
    this.newName = newName;
  }

  /** For the changes of a user. Their events name it, and they must leave an administrator. */
  public CatalogChanges by(UserDefinition user) {
    return by(user, false);
  }

  /**
   * As {@link #by(UserDefinition)}. A user who does not depend on the catalog remains as an
   * administrator whatever it changes, and needs no force.
   *
   * @param isForced whether a change may take the last administrator away
   */
  public CatalogChanges by(UserDefinition user, boolean isForced) {
    return new CatalogChanges(
        broker,
        executor,
        checking,
        user.name(),
        isForced || !user.dependsOnCatalog() ? null : guardOf(user),
        warnings,
        newName);
  }

  /** Tells the {@link Slips} that are not refused, once their change has succeeded. */
  public CatalogChanges warning(Consumer<String> listener) {
    return new CatalogChanges(broker, executor, checking, caller, guard, listener, newName);
  }

  /**
   * For changes that are refused with EXISTS if a definition has this name.
   *
   * @param name null for changes without that condition
   */
  public CatalogChanges creating(@Nullable DefinitionName name) {
    return new CatalogChanges(broker, executor, checking, caller, guard, warnings, name);
  }

  /** The login of the caller shows who needs no password: the caller itself, or its roles. */
  private CatalogChange.Guard guardOf(UserDefinition user) {
    return user.password() == null
        ? new CatalogChange.Guard(broker.catalog().user(user.name()) == null, user.name())
        : new CatalogChange.Guard(false, "");
  }

  private CatalogChange withConditions(CatalogChange change) {
    CatalogChange guarded =
        guard != null && change instanceof CatalogChange.UserChange ofUser
            ? ofUser.with(guard)
            : change;
    return newName == null ? guarded : new CatalogChange.Creation(newName, guarded);
  }

  /** What changes would do, in their order. */
  List<Catalog.Effect> findEffects(List<? extends CatalogChange> changes) {
    return broker.catalog().check(changes.stream().map(this::withConditions).toList());
  }

  /** Makes a change that nobody has typed now, so that its {@link Slips} are not refused. */
  public CompletableFuture<CatalogResult> makeAsItIs(CatalogChange change) {
    return broker.changeCatalog(withConditions(change), caller);
  }

  /** The leader of the queue checks the condition, and puts the messages into the trash. */
  CompletableFuture<?> deleteQueue(QueueDefinition queue, DeleteCondition condition) {
    return VhostOperations.delete(broker, queue, condition, caller);
  }

  /**
   * Makes a change that an administrator asks for. It fails for one of its {@link Slips}.
   *
   * @param plan whether to check it only; it fails as the change would
   */
  public CompletableFuture<?> make(CatalogChange change, boolean plan) {
    List<Slip> slips = Slips.of(broker.catalog(), change);
    for (Slip slip : slips) {
      if (slip.isRefused()) {
        return RefusedException.future(Reason.COMMAND_INVALID, slip.text());
      }
    }
    CompletableFuture<?> made = plan ? check(List.of(change)) : makeAsItIs(change);
    return made.thenApply(
        result -> {
          slips.forEach(slip -> warnings.accept(slip.text()));
          return result;
        });
  }

  /** Makes changes that do not depend on each other, and none if a check refuses one of them. */
  public CompletableFuture<?> makeAll(List<? extends CatalogChange> changes) {
    return check(changes)
        .thenCompose(
            checked ->
                CompletableFuture.allOf(
                    changes.stream().map(this::makeAsItIs).toArray(CompletableFuture<?>[]::new)));
  }

  private CompletableFuture<Void> check(List<? extends CatalogChange> changes) {
    return broker.refreshCatalog().thenAcceptAsync(refreshed -> require(changes), executor);
  }

  /** One at a time: each copies the catalog. */
  private void require(List<? extends CatalogChange> changes) {
    List<Catalog.Effect> effects;
    synchronized (checking) {
      effects = findEffects(changes);
    }
    for (Catalog.Effect effect : effects) {
      RefusedException refusal = effect.refusal();
      if (refusal != null) {
        throw refusal;
      }
    }
  }

  /**
   * Makes a change that follows from the latest catalog.
   *
   * @param change called for each attempt; can throw what the future would fail with
   */
  public CompletableFuture<Void> changeLatest(Supplier<CatalogChange> change, boolean plan) {
    return attempt(change, plan, MAX_ATTEMPTS);
  }

  private CompletableFuture<Void> attempt(Supplier<CatalogChange> change, boolean plan, int left) {
    return broker
        .refreshCatalog()
        .thenComposeAsync(
            refreshed -> {
              long version = broker.catalog().accessVersion();
              return make(change.get(), plan)
                  .thenAccept(done -> {})
                  .exceptionallyCompose(
                      failure ->
                          left > 1 && isOutdated(failure, version)
                              ? attempt(change, plan, left - 1)
                              : CompletableFuture.failedFuture(failure));
            },
            executor);
  }

  /** Whether another change of users or virtual hosts can be why it was refused. */
  private boolean isOutdated(Throwable failure, long version) {
    // NOT_FOUND: the user had permissions in a virtual host that was deleted meanwhile
    return (RefusedException.is(failure, Reason.PRECONDITION_FAILED)
            || RefusedException.is(failure, Reason.NOT_FOUND))
        && broker.catalog().accessVersion() > version;
  }

  /**
   * Replaces a user. Fails with NOT_FOUND without it.
   *
   * @param change makes the new definition from the latest one
   */
  public CompletableFuture<Void> changeUser(
      String name, UnaryOperator<UserDefinition> change, boolean plan) {
    return changeLatest(
        () -> {
          UserDefinition user = broker.catalog().user(name);
          if (user == null) {
            throw new RefusedException(Reason.NOT_FOUND, "user '" + name + "' does not exist");
          }
          return new CatalogChange.PutUser(change.apply(user));
        },
        plan);
  }

  /** As {@link #changeUser}, for a virtual host. */
  public CompletableFuture<Void> changeVhost(
      String name, UnaryOperator<VhostDefinition> change, boolean plan) {
    return changeLatest(
        () -> {
          VhostDefinition vhost = broker.catalog().vhost(name);
          if (vhost == null) {
            throw new RefusedException(Reason.NOT_FOUND, "vhost '" + name + "' does not exist");
          }
          return new CatalogChange.PutVhost(change.apply(vhost));
        },
        plan);
  }
}
