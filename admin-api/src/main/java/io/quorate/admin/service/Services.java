package io.quorate.admin.service;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.quorate.admin.OperatorKey;
import io.quorate.admin.definitions.CatalogChanges;
import io.quorate.admin.definitions.Definitions;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.Access;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.QuotaUse;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.DefinitionName;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.Messages;
import io.quorate.raftqueue.api.problems.QueueProblems;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The administration of a cluster through one node, which the gRPC API and the HTTP API share.
 * Thread-safe.
 *
 * @param executor computes replies; a call holds no thread while it waits for other nodes
 */
public record Services(
    SettingValues settings,
    Broker broker,
    ClusterStatus status,
    Messages messages,
    AdminLogin login,
    GroupViews groups,
    ClusterSummary summary,
    Maintenance maintenance,
    QueueStatsCollector stats,
    QueueProblems problems,
    NodeReports reports,
    Clients clients,
    Bridges bridgeService,
    CatalogChanges changes,
    Definitions definitions,
    ExecutorService executor)
    implements AutoCloseable {

  private static final int THREADS = 4;

  /**
   * @param hasUsers false while the node starts, and may lack users of its cluster
   */
  public static Services create(
      SettingValues settings,
      Broker broker,
      ClusterStatus status,
      Messages messages,
      Bridges bridges,
      OperatorKey key,
      BooleanSupplier hasUsers) {
    ExecutorService executor =
        Executors.newFixedThreadPool(THREADS, new DefaultThreadFactory("admin", true));
    GroupViews groups = new GroupViews(status, executor);
    NodeReports reports = new NodeReports(status, executor);
    Definitions definitions = new Definitions(broker, bridges, executor);
    return new Services(
        settings,
        broker,
        status,
        messages,
        new AdminLogin(settings, broker, key, hasUsers),
        groups,
        new ClusterSummary(broker, status),
        new Maintenance(groups, broker, status, executor),
        new QueueStatsCollector(groups, broker, executor),
        new QueueProblems(broker.catalog(), broker.trash()),
        reports,
        new Clients(broker, reports, executor),
        bridges,
        definitions.changes(),
        definitions,
        executor);
  }

  public Catalog catalog() {
    return broker.catalog();
  }

  /** For a call that must not replace: its changes are refused with EXISTS if a name is taken. */
  public Services creating(DefinitionName name) {
    return new Services(
        settings,
        broker,
        status,
        messages,
        login,
        groups,
        summary,
        maintenance,
        stats,
        problems,
        reports,
        clients,
        bridgeService,
        changes.creating(name),
        definitions,
        executor);
  }

  public Accounts accounts() {
    return new Accounts(broker, changes);
  }

  public PolicyChanges policies() {
    return new PolicyChanges(broker, changes, executor);
  }

  public BridgeOperations bridges() {
    return new BridgeOperations(broker, bridgeService, messages, changes);
  }

  /**
   * What a user's connections could do with the queues, exchanges and bindings of a virtual host.
   *
   * @param isPlan whether changes of the catalog are only checked
   * @throws RefusedException ACCESS_REFUSED if the user has no permissions in it
   */
  public VhostOperations operations(UserDefinition user, String vhost, boolean isPlan) {
    return operations(user, vhost, isPlan, warning -> {});
  }

  /** As {@link #operations(UserDefinition, String, boolean)}, with the warnings of declarations. */
  public VhostOperations operations(
      UserDefinition user, String vhost, boolean isPlan, Consumer<String> warnings) {
    return new VhostOperations(
        broker,
        access(user, vhost),
        vhost,
        null,
        change -> changes().by(user).warning(warnings).make(change, isPlan));
  }

  /** As {@link #operations}, for definitions that return from the trash with their old names. */
  public VhostOperations restorations(UserDefinition user, String vhost) {
    return new VhostOperations(
        broker, access(user, vhost), vhost, null, changes().by(user)::makeAsItIs);
  }

  public Access access(UserDefinition user, String vhost) {
    Access access = Access.of(catalog(), user, vhost);
    if (access == null) {
      throw Right.refuseVhost(user, vhost);
    }
    return access;
  }

  /** Looks again in the latest catalog before it fails with NOT_FOUND. */
  public CompletableFuture<QueueDefinition> findQueue(String vhost, String name) {
    return broker.find(
        () -> catalog().queue(vhost, name), () -> RefusedException.noQueue(name, vhost));
  }

  public StreamOperations stream(UserDefinition user, String vhost, String name) {
    return new StreamOperations(this, user, vhost, name);
  }

  public List<QueueDefinition> queuesVisibleTo(UserDefinition user) {
    List<QueueDefinition> all = catalog().queues();
    return Right.MONITORING.isOf(user)
        ? all
        : all.stream().filter(queue -> Right.canSee(user, queue.vhost())).toList();
  }

  /** The name of a node, in RabbitMQ's form. */
  public String name(int node) {
    return status.nodes().stream()
        .filter(one -> one.id() == node)
        .map(ClusterStatus.Node::name)
        .findFirst()
        .orElse("quorate-" + node);
  }

  public String ownName() {
    return name(status.nodeId());
  }

  @Override
  public void close() {
    executor.shutdown();
  }

  public QuotaUse quotaUse() {
    return new QuotaUse(broker.vhostBytes(), catalog(), status);
  }
}
