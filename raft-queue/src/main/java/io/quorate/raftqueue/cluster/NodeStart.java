package io.quorate.raftqueue.cluster;

import io.quorate.link.v1.Origin;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.cluster.membership.Founding;
import io.quorate.raftqueue.cluster.membership.MembershipTask;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.raft.RaftGroup;
import java.io.IOException;
import java.util.List;

/**
 * Starts the parts of a node in their order. The Raft groups wait for a recovery if nodes are named
 * as lost, and for the other nodes if this one is empty.
 */
final class NodeStart {

  private final NodeBasics self;
  private final Members members;
  private final CatalogParts catalog;
  private final NodeNetwork network;
  private final ShardParts shards;
  private final RecoveryParts recovery;
  private final MaintenanceTasks maintenance;
  private final MembershipTask membership;
  private final List<Runnable> monitors;
  private volatile boolean hasStartedCatalog;
  private volatile boolean hasStartedGroups;

  /**
   * @param monitors start, in this order, what watches a node that serves
   */
  NodeStart(
      NodeBasics self,
      Members members,
      CatalogParts catalog,
      NodeNetwork network,
      ShardParts shards,
      RecoveryParts recovery,
      MaintenanceTasks maintenance,
      MembershipTask membership,
      List<Runnable> monitors) {
    this.self = self;
    this.members = members;
    this.catalog = catalog;
    this.network = network;
    this.shards = shards;
    this.recovery = recovery;
    this.maintenance = maintenance;
    this.membership = membership;
    this.monitors = monitors;
  }

  void run() throws IOException {
    shards.localGroups().resumeRepairs(self.losses().isDue());
    RaftGroup catalogGroup = shards.localGroups().addCatalog(catalog.replica());
    if (self.losses().isDue()) {
      listen();
      self.background().execute(() -> recover(catalogGroup));
    } else if (network.founding().isWaiting()) {
      listen();
      network.founding().decision().thenRunAsync(() -> startEmpty(catalogGroup), self.background());
    } else {
      startGroups(catalogGroup);
      listen();
      startServing();
    }
    network.identity().start();
  }

  /**
   * The leader of the catalog may have to found the cluster. The membership must start no replica
   * before those on disk have started: a single node leads the catalog before it has started its
   * shards.
   */
  void onLeadingCatalog() {
    if (hasStartedGroups) {
      self.background().execute(membership::run);
    }
  }

  /** Starts when the groups that have lost their majority are recovered. */
  private void recover(RaftGroup catalogGroup) {
    try {
      recovery.steps().run();
      startGroups(catalogGroup);
      startServing();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // this node closes
    } catch (IOException | RuntimeException e) {
      self.lifecycle().fail(e);
    }
  }

  /** Starts when the other nodes have shown whether there is a cluster. */
  private void startEmpty(RaftGroup catalogGroup) {
    try {
      if (!self.lifecycle()
          .failed()
          .isDone()) { // A node that is refused keeps its directory blank.
        startGroups(catalogGroup);
        startServing();
      }
    } catch (IOException | RuntimeException e) {
      self.lifecycle().fail(e);
    }
  }

  private void startGroups(RaftGroup catalogGroup) throws IOException {
    shards
        .localGroups()
        .startGroups(catalogGroup, network.founding().decision().join() == Founding.Decision.FOUND);
    hasStartedCatalog = true;
    recovery.reports().onGroupsStarted();
  }

  /** Returns what this node tells empty ones about its cluster. */
  Origin origin() {
    RaftGroup catalogGroup = self.groups().get(RaftGroup.CATALOG);
    // Data from before the feature levels has no membership. Each election writes one entry.
    return network
        .founding()
        .origin(
            self.config().joins()
                || members.current().version() > 0
                || (hasStartedCatalog
                    && catalogGroup != null
                    && catalogGroup.lastLogged().index() > 0));
  }

  /** Opens the port, and connects to the other nodes. */
  private void listen() throws IOException {
    maintenance.checkDisk(); // before the first publish
    network.raft().start();
    for (Membership.Node node : members.current().present()) {
      network.connect(node.id(), node.host(), node.raftPort());
    }
  }

  private void startServing() {
    shards.localGroups().startLocalShard(self.incarnation());
    announceStart();
    maintenance.start();
    monitors.forEach(Runnable::run);
    self.records().start();
    catalog.levelGate().opened().thenRun(shards.quarantine()::start);
    hasStartedGroups = true;
    self.background().execute(membership::run); // this node may have to found the cluster
  }

  /** Announces this start in the catalog: queues of the node's earlier process are deleted. */
  private void announceStart() {
    catalog
        .replica()
        .changeCatalog(new CatalogChange.NodeStarted(self.id(), self.incarnation()))
        .whenComplete(
            (done, failure) -> {
              if (failure == null) {
                self.lifecycle().announced().complete(null);
              } else if (RefusedException.is(failure, RefusedException.Reason.UNAVAILABLE)) {
                announceStart(); // a snapshot contains the request, and not its result
              } else {
                self.lifecycle().fail(failure);
              }
            });
  }
}
