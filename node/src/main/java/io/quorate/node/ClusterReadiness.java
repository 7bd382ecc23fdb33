package io.quorate.node;

import io.quorate.admin.service.AdminSettings;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.node.config.Configuration;
import io.quorate.node.config.NodeSettings;
import io.quorate.node.lifecycle.ExitCode;
import io.quorate.node.lifecycle.Health;
import io.quorate.node.lifecycle.StartException;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.rights.PasswordHash;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.cluster.ClusterMember;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits until this node can accept clients, and gives a new cluster its definitions or its default
 * user. Has no timeout, since the other nodes may start later.
 */
final class ClusterReadiness {

  /** The virtual host that every cluster has. */
  private static final String ROOT = "/";

  private static final Logger LOG = LoggerFactory.getLogger("Node");
  private static final long POLL_MS = 20;
  private static final long REPORT_MS = 5_000;

  private final ClusterMember member;
  private final Bridges bridges;
  private final Health health;
  private final Configuration settings;
  private boolean explained;

  ClusterReadiness(ClusterMember member, Bridges bridges, Health health, Configuration settings) {
    this.member = member;
    this.bridges = bridges;
    this.health = health;
    this.settings = settings;
  }

  /**
   * Blocks until clients can connect. Returns false if the node must stop before.
   *
   * @throws StartException if definitions.file cannot be imported
   */
  boolean await(CompletableFuture<ExitCode> stop) throws StartException {
    long nextReport = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(REPORT_MS);
    while (!stopped(stop)) {
      if (member.canServe() && ensureUser(stop)) {
        return true;
      }
      if (System.nanoTime() - nextReport > 0) {
        LOG.info("waiting: {}", String.join("; ", health.clusterProblems()));
        nextReport = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(REPORT_MS);
      }
    }
    return false;
  }

  /** Waits briefly for the stop. */
  private static boolean stopped(CompletableFuture<ExitCode> stop) {
    try {
      stop.get(POLL_MS, TimeUnit.MILLISECONDS);
      return true;
    } catch (TimeoutException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return true;
    } catch (ExecutionException e) {
      return true;
    }
  }

  /** Returns false if the catalog group did not reply, or if the node must stop. */
  private boolean ensureUser(CompletableFuture<ExitCode> stop) throws StartException {
    CompletableFuture<Void> done =
        member
            .broker()
            .refreshCatalog()
            .thenCompose(
                refreshed ->
                    !settings.get(NodeSettings.DEFINITIONS_FILE).isEmpty()
                        ? importDefinitions()
                        : isNew() ? createUser() : CompletableFuture.completedFuture(null));
    try {
      CompletableFuture.anyOf(done, stop).join();
      return done.isDone();
    } catch (CompletionException e) {
      if (e.getCause() instanceof RefusedException refused) {
        LOG.info("waiting: {}", refused.getMessage());
        return false;
      }
      if (e.getCause() instanceof StartException invalid) {
        throw invalid;
      }
      throw e;
    }
  }

  /** Whether the cluster has never had a user. A node may have stopped between its two changes. */
  private boolean isNew() {
    String vhost = settings.get(NodeSettings.DEFAULT_VHOST);
    return member.catalog().accessVersion() == 0
        || (member.catalog().accessVersion() == 1
            && member.catalog().users().isEmpty()
            && !vhost.equals(ROOT)
            && member.catalog().vhost(vhost) != null);
  }

  private CompletableFuture<Void> importDefinitions() {
    String reload = settings.get(NodeSettings.DEFINITIONS_RELOAD);
    // Users are imported last: a cluster with a user has everything.
    if (reload.equals("false") && !member.catalog().users().isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    Path file = Path.of(settings.get(NodeSettings.DEFINITIONS_FILE));
    return DefinitionsFiles.importAll(file, reload.equals("changed"), member.broker(), bridges)
        .thenRun(
            () -> {
              if (member.catalog().users().isEmpty()) {
                explainNoUsers("add one to definitions.file");
              }
            });
  }

  private void explainNoUsers(String alternative) {
    if (!explained) {
      explained = true;
      LOG.info(
          "the cluster has no users: create one with quorate --endpoint {}:{} --key {} user add"
              + " NAME --tag administrator, or {}",
          settings.get(NodeSettings.BIND_HOST),
          settings.get(AdminSettings.PORT),
          settings.get(NodeSettings.DATA_DIR).resolve(NodeAssembly.OPERATOR_KEY),
          alternative);
    }
  }

  /**
   * Creates the first user of the cluster. A known password is no protection on a port that other
   * machines reach, now or later: then the operator creates the user.
   */
  private CompletableFuture<Void> createUser() {
    String name = settings.get(NodeSettings.DEFAULT_USER);
    boolean isForThisMachine =
        settings.isLocal()
            && settings.get(AmqpSettings.LOOPBACK_USERS).contains(name)
            && settings.get(AdminSettings.LOOPBACK_USERS).contains(name);
    if (!settings.isSet(NodeSettings.DEFAULT_PASSWORD) && !isForThisMachine) {
      explainNoUsers(
          settings.get(NodeSettings.RABBITMQ_DIR).isEmpty()
              ? "set default.password"
              : "set default.password or RABBITMQ_DEFAULT_PASS");
      return CompletableFuture.completedFuture(null);
    }
    String password = settings.get(NodeSettings.DEFAULT_PASSWORD);
    UserDefinition user =
        new UserDefinition(
            name,
            password.equals(NodeSettings.DEFAULT_PASSWORD.defaultText())
                ? PasswordHash.ofRandom(password) // everyone knows it: a slow hash protects nothing
                : PasswordHash.ofChosen(password),
            Set.of(UserDefinition.ADMINISTRATOR),
            Map.of(ROOT, Permissions.ALL),
            Map.of(),
            UserDefinition.FIRST);
    String vhost = settings.get(NodeSettings.DEFAULT_VHOST);
    return (vhost.equals(ROOT)
            ? member.broker().changeCatalog(new CatalogChange.PutUser(user))
            : member
                .broker()
                .changeCatalog(new CatalogChange.PutVhost(new VhostDefinition(vhost, Map.of())))
                .thenCompose(
                    created ->
                        member
                            .broker()
                            .changeCatalog(
                                new CatalogChange.PutUser(
                                    user.withRevision(UserDefinition.NEW)
                                        .withPermissions(vhost, Permissions.ALL)))))
        .thenAccept(
            result -> LOG.info("created the user '{}', since the cluster had no users", name));
  }
}
