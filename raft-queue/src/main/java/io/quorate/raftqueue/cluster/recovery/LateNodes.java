package io.quorate.raftqueue.cluster.recovery;

import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.Removed;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.cluster.peer.NodeLinks;
import io.quorate.raftqueue.raft.RaftNode;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the nodes that call after a recovery and that its catalog does not know. Such a node joined
 * after the last change that the remaining nodes saw, so it has newer data. It takes no part and
 * keeps that data, and the health fails until an operator removes the node. Thread-safe.
 */
public final class LateNodes implements Problem.Source {

  private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);

  private final RecoveryRecord record;
  private final Members members;
  private final NodeLinks links;
  private final RaftNode raft;
  private final Supplier<CompletableFuture<Void>> refreshCatalog;
  private final Executor background;
  private final AtomicBoolean isChecking = new AtomicBoolean();

  /**
   * @param background may wait for the disk
   */
  public LateNodes(
      RecoveryRecord record,
      Members members,
      NodeLinks links,
      RaftNode raft,
      Supplier<CompletableFuture<Void>> refreshCatalog,
      Executor background) {
    this.record = record;
    this.members = members;
    this.links = links;
    this.raft = raft;
    this.refreshCatalog = refreshCatalog;
    this.background = background;
  }

  /** To be called every second. */
  public void tick() {
    if (!record.hasLoss()) {
      return;
    }
    FromNode farewell = FromNode.newBuilder().setRemoved(Removed.getDefaultInstance()).build();
    record.late().stream().filter(members::isRemoved).forEach(node -> links.tell(node, farewell));
    List<Integer> unknown = links.connectedFrontends().stream().filter(this::isUnknown).toList();
    if (!unknown.isEmpty() && isChecking.compareAndSet(false, true)) {
      // A node that has just joined can call before this node's catalog has it.
      refreshCatalog
          .get()
          .thenRunAsync(
              () -> unknown.stream().filter(this::isUnknown).forEach(this::add), background)
          .whenComplete((done, failure) -> isChecking.set(false));
    }
  }

  private boolean isUnknown(int node) {
    return !members.current().nodes().containsKey(node) && !record.isRefused(node);
  }

  private void add(int node) {
    try {
      record.addLate(node);
      raft.refuse(record.refused());
      links.removePeer(node);
      LOG.warn("{}", describe(node));
    } catch (IOException e) {
      LOG.warn("node {} is not noted as a late one, trying again: {}", node, e.toString());
    }
  }

  @Override
  public List<Problem> problems() {
    Membership current = members.current();
    return record.late().stream()
        .filter(node -> !current.nodes().containsKey(node))
        .map(node -> Problem.failure(Problem.Kind.NEWER_DATA, node, null, describe(node)))
        .toList();
  }

  private static String describe(int node) {
    return ("node %d has newer data than the last recovery knew, and keeps it. To continue from"
            + " that data instead, stop the other nodes and run 'quorate cluster recover' at node"
            + " %1$d. To give it up, run 'quorate node remove %1$d'")
        .formatted(node);
  }
}
