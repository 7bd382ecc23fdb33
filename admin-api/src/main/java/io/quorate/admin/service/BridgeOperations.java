package io.quorate.admin.service;

import io.quorate.admin.definitions.CatalogChanges;
import io.quorate.admin.definitions.Definitions;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.Access;
import io.quorate.raftqueue.api.access.ExclusiveAccess;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.admin.Migrations;
import io.quorate.raftqueue.api.admin.MoveShovel;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.Messages;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of shovels and federation, and their bridges, by the rights of a user. Only {@link
 * #read} returns a secret. Refusals are thrown at once, or fail the future. Thread-safe.
 */
public final class BridgeOperations {

  /** The component of the parameters that federation's links name as their upstream. */
  public static final String UPSTREAM = "federation-upstream";

  private final Broker broker;
  private final Bridges bridges;
  private final Messages messages;
  private final CatalogChanges changes;

  BridgeOperations(Broker broker, Bridges bridges, Messages messages, CatalogChanges changes) {
    this.messages = messages;
    this.broker = broker;
    this.bridges = bridges;
    this.changes = changes;
  }

  Migrations migrations() {
    return bridges.migrations();
  }

  CompletableFuture<List<Bridges.Status>> statusOfAll(Gathering gathering) {
    return bridges.status(gathering::missNode);
  }

  /** The name of a running shovel that reads a queue and last found no route; else null. */
  public CompletableFuture<@Nullable String> shovelWithoutRoute(QueueDefinition source) {
    return bridges
        .status(silent -> {})
        .<@Nullable String>thenApply(
            all ->
                all.stream()
                    .filter(one -> one.sourceId() == source.ref().id() && one.noRoute() != null)
                    .map(Bridges.Status::name)
                    .findFirst()
                    .orElse(null));
  }

  // ---- parameters

  /** The kinds of parameters that users set. */
  private Set<String> components() {
    return Definitions.componentsOf(bridges);
  }

  public List<ParameterDefinition> parameters(UserDefinition user) {
    Set<String> components = components();
    return broker.catalog().parameters().stream()
        .filter(one -> components.contains(one.component()) && Right.canSee(user, one.vhost()))
        .map(one -> one.withValue(bridges.withoutSecrets(one)))
        .toList();
  }

  /** One parameter; with its secrets for an administrator. Null without it. */
  public @Nullable ParameterDefinition read(
      UserDefinition user, String vhost, String component, String name) {
    Right.requireVisible(user, vhost);
    ParameterDefinition stored =
        components().contains(component) ? find(vhost, component, name) : null;
    return stored == null || Right.ADMINISTRATOR.isOf(user)
        ? stored
        : stored.withValue(bridges.withoutSecrets(stored));
  }

  private @Nullable ParameterDefinition find(String vhost, String component, String name) {
    return broker.catalog().parameter(vhost, component, name);
  }

  /** Creates or replaces a parameter. Completes with whether it is new. */
  public CompletableFuture<Boolean> put(
      UserDefinition user,
      String vhost,
      String component,
      String name,
      @Nullable Object value,
      boolean isPlan,
      Consumer<String> warnings) {
    requireChange(user, vhost, component);
    if (value == null) {
      throw new RefusedException(Reason.COMMAND_INVALID, "'value' is missing");
    }
    boolean isNew = find(vhost, component, name) == null;
    return changes
        .by(user)
        .warning(warnings)
        .make(new CatalogChange.PutParameter(check(user, vhost, component, name, value)), isPlan)
        .thenCompose(
            done ->
                isPlan
                    ? CompletableFuture.completedFuture(null)
                    : bridges.awaitStart(vhost, component, name))
        .thenApply(done -> isNew);
  }

  /** The operator of a node has no name, and all rights. */
  private ParameterDefinition check(
      UserDefinition user, String vhost, String component, String name, Object value) {
    return bridges.check(user.name().isEmpty() ? null : user, vhost, component, name, value);
  }

  /** Completes with whether there was such a parameter. */
  public CompletableFuture<Boolean> delete(
      UserDefinition user, String vhost, String component, String name, boolean isPlan) {
    requireChange(user, vhost, component);
    CatalogChange change =
        new CatalogChange.DeleteParameter(vhost, component, name, ParameterDefinition.ANY);
    return broker
        .refreshCatalog()
        .thenCompose(
            refreshed ->
                find(vhost, component, name) == null
                    ? CompletableFuture.completedFuture(false)
                    : changes.by(user).make(change, isPlan).thenApply(done -> true));
  }

  // ---- bridges

  /** Of shovels and federation's links; a migration has a status of its own. */
  public CompletableFuture<List<Bridges.Status>> status(
      UserDefinition user, Predicate<Bridges.Status> isChosen, Gathering gathering) {
    Set<Integer> silent = ConcurrentHashMap.newKeySet();
    return bridges
        .status(silent::add)
        .thenApply(
            all -> {
              List<Bridges.Status> chosen =
                  all.stream()
                      .filter(
                          one -> Set.of(Bridges.SHOVEL, Bridges.FEDERATION).contains(one.kind()))
                      .filter(one -> Right.canSee(user, one.vhost()))
                      .filter(isChosen)
                      .toList();
              // A silent node matters only for a bridge that no other node runs.
              if (chosen.stream().anyMatch(one -> one.node() == 0)) {
                silent.forEach(gathering::missNode);
              }
              return chosen;
            });
  }

  /** Whether a parameter defines a bridge: a shovel, or a link to an upstream. */
  public static boolean isOf(Bridges.Status bridge, String component, String name) {
    return bridge.kind().equals(Bridges.SHOVEL)
        ? component.equals(Bridges.SHOVEL) && name.equals(bridge.name())
        : component.equals(UPSTREAM) && name.equals(bridge.details().get("upstream"));
  }

  /** Fails with NOT_FOUND. */
  public CompletableFuture<Void> setPaused(
      UserDefinition user, String vhost, String component, String name, boolean isPaused) {
    requireBridges(user, vhost, component);
    return bridges.setPaused(vhost, component, name, isPaused);
  }

  /** Restarts all bridges of a parameter. Fails with NOT_FOUND if it has none. */
  public CompletableFuture<Void> restart(
      UserDefinition user, String vhost, String component, String name) {
    requireBridges(user, vhost, component);
    if (component.equals(Bridges.SHOVEL)) {
      return bridges.restart(Bridges.SHOVEL, vhost, name);
    }
    // Each node knows the names of all links.
    return status(
            user, one -> one.vhost().equals(vhost) && isOf(one, component, name), new Gathering(0))
        .thenCompose(
            all -> {
              CompletableFuture<?>[] restarts =
                  all.stream().map(one -> restart(user, one)).toArray(CompletableFuture<?>[]::new);
              return restarts.length > 0
                  ? CompletableFuture.allOf(restarts)
                  : RefusedException.future(
                      Reason.NOT_FOUND,
                      "no link to upstream '%s' in vhost '%s'".formatted(name, vhost));
            });
  }

  public CompletableFuture<Void> restart(UserDefinition user, Bridges.Status bridge) {
    requireVhost(user, bridge.vhost());
    return bridges.restart(bridge.kind(), bridge.vhost(), bridge.name());
  }

  // ---- moving messages

  /**
   * Starts a shovel that moves ready messages to another queue, and then deletes itself. Completes
   * with its name.
   *
   * @param limit 0 for as many as the queue has now
   */
  public CompletableFuture<String> move(
      UserDefinition user, String vhost, String from, String to, long limit, boolean isPlan) {
    Access access = Access.of(broker.catalog(), user, vhost);
    if (access == null) {
      throw Right.refuseVhost(user, vhost);
    } else if (from.equals(to) || limit < 0) {
      throw new RefusedException(
          Reason.COMMAND_INVALID,
          limit < 0
              ? "invalid limit: expected 0 or more, got " + limit
              : "the destination is the source: expected another queue");
    }
    access.readQueue(from);
    String name = MoveShovel.name(from);
    return broker
        .refreshCatalog()
        .thenCompose(refreshed -> chooseMessages(user, requireSource(vhost, from, name), to, limit))
        .thenCompose(
            value -> {
              ParameterDefinition shovel = check(user, vhost, Bridges.SHOVEL, name, value);
              return changes
                  .by(user)
                  .make(
                      new CatalogChange.PutParameter(shovel.withRevision(ParameterDefinition.NEW)),
                      isPlan);
            })
        .thenApply(done -> name);
  }

  /** Completes with the value of the shovel's parameter. */
  private CompletableFuture<Map<String, Object>> chooseMessages(
      UserDefinition user, QueueDefinition source, String to, long limit) {
    return messages
        .chooseReady(user, source, to, limit)
        .thenApply(
            last -> {
              Map<String, Object> value =
                  MoveShovel.value(source.vhost(), source.name(), to, limit);
              value.put(MoveShovel.QUEUE_ID, source.ref().id());
              value.put(MoveShovel.LAST_POSITION, last);
              return value;
            });
  }

  private QueueDefinition requireSource(String vhost, String from, String shovel) {
    QueueDefinition source = requireQueue(vhost, from);
    if (!source.queueType().givesMessagesUp()) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED,
          "'%s' is a stream, which keeps its messages; use 'quorate stream replay'"
              .formatted(from));
    } else if (!source.has(QueueRole.Rule.MAY_BE_REPAIRED)) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED,
          "the broker keeps its own state in queue '%s'".formatted(from));
    } else if (find(vhost, Bridges.SHOVEL, shovel) != null) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED,
          "the shovel '%s' is still moving messages; wait for it, or delete it".formatted(shovel));
    }
    return source;
  }

  private QueueDefinition requireQueue(String vhost, String name) {
    QueueDefinition queue = broker.catalog().queue(vhost, name);
    if (queue == null) {
      throw RefusedException.noQueue(name, vhost);
    }
    return ExclusiveAccess.require(queue, null);
  }

  // ---- rights

  private void requireChange(UserDefinition user, String vhost, String component) {
    requireVhost(user, vhost);
    if (!components().contains(component)) {
      throw new RefusedException(
          Reason.COMMAND_INVALID,
          "unknown kind of parameter: expected one of %s, got '%s'"
              .formatted(new TreeSet<>(components()), component));
    }
  }

  private static void requireBridges(UserDefinition user, String vhost, String component) {
    requireVhost(user, vhost);
    if (!component.equals(Bridges.SHOVEL) && !component.equals(UPSTREAM)) {
      throw new RefusedException(
          Reason.COMMAND_INVALID,
          "invalid kind: expected shovel or %s, got '%s'".formatted(UPSTREAM, component));
    }
  }

  /** The tag monitoring shows all virtual hosts, but gives no right to change them. */
  private static void requireVhost(UserDefinition user, String vhost) {
    if (!Right.ADMINISTRATOR.isOf(user) && !user.permissions().containsKey(vhost)) {
      throw Right.refuseVhost(user, vhost);
    }
  }
}
