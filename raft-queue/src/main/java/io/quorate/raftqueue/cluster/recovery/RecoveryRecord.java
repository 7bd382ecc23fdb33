package io.quorate.raftqueue.cluster.recovery;

import com.google.protobuf.TextFormat;
import io.quorate.link.v1.RecoveryPlan;
import io.quorate.link.v1.StoredRecovery;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Membership.State;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What this node knows of recoveries: the nodes that are gone for good, the recovery that is due,
 * and the last plan. Each change is on disk before it counts. Thread-safe.
 */
public final class RecoveryRecord {

  static final String FILE = "recovery";

  /** Has the lost nodes of all recoveries that this node has applied. */
  private static final String LOST_FILE = "lost-nodes";

  private final Path dataDir;
  private final SortedSet<Integer> order;

  private volatile StoredRecovery stored;
  private volatile Set<Integer> storedLost;

  /** The stored ones, and those of the order once they are silent. */
  private volatile Set<Integer> lost;

  public RecoveryRecord(ClusterConfig config) throws IOException {
    dataDir = config.dataDir();
    List<Integer> named = config.settings().get(ClusterSettings.LOST);
    if (named.contains(config.nodeId())) {
      throw new IllegalArgumentException(
          "cluster.lost: expected other nodes, got " + config.nodeId());
    }
    Path file = dataDir.resolve(FILE);
    stored =
        Files.exists(file)
            ? TextFormat.parse(Files.readString(file), StoredRecovery.class)
            : StoredRecovery.getDefaultInstance();
    Path lostFile = dataDir.resolve(LOST_FILE);
    storedLost =
        Files.exists(lostFile)
            ? Stream.of(Files.readString(lostFile).split(","))
                .map(Integer::valueOf)
                .collect(Collectors.toUnmodifiableSet())
            : Set.of();
    lost = union(storedLost, stored.getPlan().getLostList());
    Membership known = Members.read(dataDir);
    // Old data can have lost nodes without a plan, from a recovery that was not finished.
    order = union(union(named, stored.getOrderList()), storedLost);
    order.removeIf(node -> isSettled(node, known.nodes().get(node)));
  }

  private boolean isSettled(int node, Membership.@Nullable Node known) {
    return known == null
        ? lost.contains(node)
        : known.state() == State.REMOVED || (lost.contains(node) && stored.hasPlan());
  }

  private static SortedSet<Integer> union(Collection<Integer> some, Collection<Integer> others) {
    SortedSet<Integer> all = new TreeSet<>(some);
    all.addAll(others);
    return all;
  }

  /** Returns the nodes that this start is to continue without; none if no plan has to be made. */
  SortedSet<Integer> order() {
    return Collections.unmodifiableSortedSet(order);
  }

  /** Returns whether this start must recover before its groups start. */
  public boolean isDue() {
    return !order.isEmpty() || unappliedPlan() != null;
  }

  /** Returns whether the cluster has ever lost nodes, as far as this node knows. */
  public boolean hasLoss() {
    return !order.isEmpty() || !lost.isEmpty();
  }

  public boolean isLost(int node) {
    return lost.contains(node);
  }

  /** Returns whether a node is from before a recovery, so that nothing that it sends may count. */
  public boolean isRefused(int node) {
    return isLost(node) || late().contains(node);
  }

  public Set<Integer> refused() {
    return union(lost, late());
  }

  /** Returns the nodes that no plan needs a report of. */
  Set<Integer> findDeparted(Membership membership) {
    return union(union(storedLost, late()), findRemoved(membership));
  }

  /**
   * Returns how many nodes are lost or removed. Each recovery raises this count, also if the
   * catalog goes back.
   */
  public int countDeparted(Membership membership) {
    return union(lost, findRemoved(membership)).size();
  }

  private static List<Integer> findRemoved(Membership membership) {
    return membership.nodes().values().stream()
        .filter(node -> node.state() == State.REMOVED)
        .map(Membership.Node::id)
        .toList();
  }

  /** Returns the last plan if a membership still has nodes that it has given up; else null. */
  public @Nullable RecoveryPlan findOpenPlan(Membership current) {
    StoredRecovery now = stored;
    return now.hasPlan() && current.present().stream().anyMatch(node -> isLost(node.id()))
        ? now.getPlan()
        : null;
  }

  /**
   * Returns whether a recovery may yet overrule a membership. No node may join or get a replica
   * then, because the plan does not know it, and it might have newer data.
   */
  public boolean isOutdated(Membership current) {
    RecoveryPlan open = findOpenPlan(current);
    return needsPlan() || (open != null && open.getIsShared());
  }

  private boolean needsPlan() {
    return !stored.getPlan().getLostList().containsAll(order);
  }

  @Nullable RecoveryPlan sharedPlan() {
    RecoveryPlan plan = stored.getPlan();
    return plan.getIsShared() ? plan : null;
  }

  @Nullable RecoveryPlan unappliedPlan() {
    StoredRecovery now = stored;
    return now.hasPlan() && !now.getIsApplied() ? now.getPlan() : null;
  }

  List<Integer> askers() {
    return stored.getAskersList();
  }

  List<Integer> late() {
    return stored.getLateList();
  }

  /** The nodes of the order have stopped, and must not return to this process. */
  synchronized void refuseOrdered() {
    lost = union(lost, order);
  }

  /** Makes the next start recover. */
  synchronized void addToOrder(Collection<Integer> nodes) throws IOException {
    store(stored.toBuilder().clearOrder().addAllOrder(union(stored.getOrderList(), nodes)));
  }

  /**
   * Another node gets this node's report. Neither may go on without the other then, also after a
   * crash.
   */
  synchronized void addAsker(int node) throws IOException {
    if (!askers().contains(node) && needsPlan()) {
      store(
          stored.toBuilder()
              .clearOrder()
              .addAllOrder(union(stored.getOrderList(), order))
              .addAskers(node));
    }
  }

  /** Stores a plan, unless it lacks a node that has got this node's report. */
  synchronized boolean storeOwnPlan(RecoveryPlan plan, Set<Integer> departed) throws IOException {
    boolean hasAll =
        union(union(plan.getNodesList(), plan.getLostList()), departed).containsAll(askers());
    if (hasAll) {
      storePlan(plan);
    }
    return hasAll;
  }

  synchronized void storePlan(RecoveryPlan plan) throws IOException {
    store(stored.toBuilder().clearOrder().clearAskers().setPlan(plan).setIsApplied(false));
    lost = union(lost, plan.getLostList());
  }

  synchronized void markApplied() throws IOException {
    Set<Integer> all = union(storedLost, stored.getPlan().getLostList());
    DurableFiles.write(dataDir.resolve(LOST_FILE), list(all));
    storedLost = all;
    store(stored.toBuilder().setIsApplied(true));
  }

  synchronized void addLate(int node) throws IOException {
    store(stored.toBuilder().addLate(node));
  }

  private void store(StoredRecovery.Builder changed) throws IOException {
    DurableFiles.write(dataDir.resolve(FILE), TextFormat.printer().printToString(changed));
    stored = changed.build();
  }

  /** Returns numbers as the setting {@code cluster.lost} takes them. */
  static String list(Collection<Integer> nodes) {
    return nodes.stream().map(String::valueOf).collect(Collectors.joining(","));
  }
}
