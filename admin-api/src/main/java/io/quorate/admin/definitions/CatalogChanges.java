package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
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

  /**
   * @param executor makes and checks changes
   */
  public CatalogChanges(Broker broker, Executor executor) {
    this(broker, executor, new Object(), null);
  }

  private CatalogChanges(
      Broker broker, Executor executor, Object checking, @Nullable String caller) {
    this.broker = broker;
    this.executor = executor;
    this.checking = checking;
    this.caller = caller;
  }

  /** For changes whose events name a user. */
  public CatalogChanges by(UserDefinition user) {
    return new CatalogChanges(broker, executor, checking, user.name());
  }

  CompletableFuture<CatalogResult> make(CatalogChange change) {
    return broker.changeCatalog(change, caller);
  }

  /**
   * Makes a change.
   *
   * @param plan whether to check it only; it fails as the change would
   */
  public CompletableFuture<?> make(CatalogChange change, boolean plan) {
    return plan
        ? broker.refreshCatalog().thenAcceptAsync(refreshed -> check(change), executor)
        : make(change);
  }

  /** One at a time: each copies the catalog. */
  private void check(CatalogChange change) {
    RefusedException refusal;
    synchronized (checking) {
      refusal = broker.catalog().check(List.of(change)).get(0).refusal();
    }
    if (refusal != null) {
      throw refusal;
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
