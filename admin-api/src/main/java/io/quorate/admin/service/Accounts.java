package io.quorate.admin.service;

import io.quorate.admin.definitions.CatalogChanges;
import io.quorate.admin.definitions.UserItem;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.rights.Permissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Changes users and virtual hosts; with {@code isPlan} it only checks the change. Thread-safe. */
public final class Accounts {

  private final Broker broker;
  private final CatalogChanges changes;

  Accounts(Broker broker, CatalogChanges changes) {
    this.broker = broker;
    this.changes = changes;
  }

  public List<VhostDefinition> vhostsVisibleTo(UserDefinition user) {
    return broker.catalog().vhosts().stream()
        .filter(one -> Right.canSee(user, one.name()))
        .toList();
  }

  /**
   * Creates or changes a virtual host, and completes with whether it is new. As in RabbitMQ, its
   * creator gets all permissions in it, unless the catalog has no such user: the operator, or the
   * user of a token.
   *
   * @param change makes the new definition from the latest one, or from an empty one
   */
  public CompletableFuture<Boolean> putVhost(
      UserDefinition caller, String name, boolean isPlan, UnaryOperator<VhostDefinition> change) {
    boolean isNew = broker.catalog().vhost(name) == null;
    Supplier<VhostDefinition> latest =
        () ->
            Objects.requireNonNullElse(
                broker.catalog().vhost(name), new VhostDefinition(name, Map.of()));
    CompletableFuture<?> done =
        changes
            .by(caller)
            .changeLatest(() -> new CatalogChange.PutVhost(change.apply(latest.get())), isPlan);
    if (isNew && !isPlan && broker.catalog().user(caller.name()) != null) {
      UnaryOperator<UserDefinition> grant = user -> user.withPermissions(name, Permissions.ALL);
      CatalogChanges afterwards = changes.by(caller).creating(null); // the name is taken by then
      done = done.thenCompose(created -> afterwards.changeUser(caller.name(), grant, false));
    }
    return done.thenApply(granted -> isNew);
  }

  public CompletableFuture<?> deleteVhost(
      UserDefinition caller, String name, boolean isPlan, boolean isForever) {
    return changes.by(caller).make(new CatalogChange.DeleteVhost(name, isForever), isPlan);
  }

  /** Creates or changes a user. The change gets the latest definition, or an empty one. */
  public CompletableFuture<?> putUser(
      UserDefinition caller,
      String name,
      boolean isForced,
      Consumer<String> warnings,
      UnaryOperator<UserDefinition> change) {
    Supplier<UserDefinition> latest =
        () -> Objects.requireNonNullElse(broker.catalog().user(name), UserItem.newUser(name));
    return changes
        .by(caller, isForced)
        .warning(warnings)
        .changeLatest(() -> new CatalogChange.PutUser(change.apply(latest.get())), false);
  }

  public CompletableFuture<?> deleteUser(
      UserDefinition caller, String name, boolean isPlan, boolean isForced) {
    return changes.by(caller, isForced).make(new CatalogChange.DeleteUser(name), isPlan);
  }

  /** Deletes none of the users if no administrator would remain. */
  public CompletableFuture<?> deleteUsers(
      UserDefinition caller, List<String> names, boolean isForced) {
    return changes
        .by(caller, isForced)
        .makeAll(names.stream().map(CatalogChange.DeleteUser::new).toList());
  }

  /** Limits after changes; a negative value removes a limit. */
  public static Map<String, Long> changeLimits(
      Map<String, Long> limits, Map<String, Long> changed) {
    Map<String, Long> merged = new HashMap<>(limits);
    merged.putAll(changed);
    merged.values().removeIf(limit -> limit < 0);
    return Map.copyOf(merged);
  }
}
