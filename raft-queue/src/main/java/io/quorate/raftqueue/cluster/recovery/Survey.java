package io.quorate.raftqueue.cluster.recovery;

import io.quorate.link.v1.NodeReport;
import io.quorate.link.v1.RecoveryPlan;
import io.quorate.link.v1.RecoveryReply;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The answers to one round of questions, and what follows from them. Pure.
 *
 * @param replies by node, with that of the asking node
 * @param expected nodes that must answer even if no report names them
 */
record Survey(int self, Map<Integer, RecoveryReply> replies, Set<Integer> expected) {

  /**
   * What a recovering node does next: it takes a plan, or waits for a reason.
   *
   * @param isOwn whether this node has made the plan
   */
  record Step(@Nullable RecoveryPlan plan, boolean isOwn, String reason) {
    static Step waiting(String reason, Object... values) {
      return new Step(null, false, reason.formatted(values));
    }
  }

  static final String LEFT_OUT =
      "the cluster has recovered without knowing node %d, which keeps its newer data. 'quorate cluster status' at another node shows the choices";

  private List<NodeReport> allReports() {
    return replies.values().stream().map(RecoveryReply::getReport).toList();
  }

  Set<Integer> departed() {
    return RecoveryPlanner.findDeparted(allReports());
  }

  /** Returns the reports of the nodes that still belong to the cluster. */
  List<NodeReport> reports() {
    Set<Integer> departed = departed();
    return allReports().stream().filter(report -> !departed.contains(report.getNode())).toList();
  }

  /** Returns the nodes that may have a replica, and have not answered. */
  SortedSet<Integer> findSilent() {
    SortedSet<Integer> silent = RecoveryPlanner.findNodes(reports());
    silent.addAll(expected);
    silent.removeAll(departed());
    silent.removeAll(replies.keySet());
    return silent;
  }

  /** Returns whether the others have gone on without this node, so that it can make no plan. */
  boolean isLeftOut() {
    return departed().contains(self);
  }

  /** Returns the next step of a node that is to continue without the nodes of an order. */
  Step next(Set<Integer> order) {
    for (RecoveryReply reply : replies.values()) {
      RecoveryPlan plan = reply.getPlan();
      if (plan.getLostList().containsAll(order)) {
        if (plan.getNodesList().contains(self)) {
          return new Step(plan, false, "");
        }
        // Otherwise this node has joined since, with the setting still in its file.
        List<Integer> present = reply.getReport().getPresentList();
        if (!present.contains(self) || present.stream().anyMatch(plan.getLostList()::contains)) {
          return Step.waiting(LEFT_OUT, self);
        }
      }
    }
    if (isLeftOut()) {
      return Step.waiting(LEFT_OUT, self);
    }
    SortedSet<Integer> missing = findSilent();
    missing.removeAll(order);
    return missing.isEmpty() ? plan(order) : waitFor(missing.first(), order);
  }

  private Step plan(Set<Integer> order) {
    List<NodeReport> reports = reports();
    Set<Integer> lost = new TreeSet<>(order);
    List<Integer> others = findWithOtherOrder(order);
    if (others.isEmpty()) {
      reports.forEach(report -> lost.addAll(report.getOrderList()));
    }
    RecoveryPlan plan = RecoveryPlanner.plan(lost, reports);
    if (!RecoveryPlanner.hasCatalog(plan)) {
      return Step.waiting("no remaining node has data of the cluster: restore a backup");
    }
    if (!others.isEmpty()) {
      // A node that runs may have deliveries from before the loss, and its replicas may change.
      return RecoveryPlanner.isHarmless(plan)
          ? new Step(plan, true, "")
          : waitFor(others.get(0), order);
    }
    int planner = plan.getNodes(0);
    return planner == self
        ? new Step(plan.toBuilder().setIsShared(true).build(), true, "")
        : Step.waiting("waiting for the plan of node %d", planner);
  }

  private List<Integer> findWithOtherOrder(Set<Integer> order) {
    Set<Integer> own = withoutDeparted(order);
    return reports().stream()
        .filter(
            report ->
                report.getOrderCount() == 0 || !withoutDeparted(report.getOrderList()).equals(own))
        .map(NodeReport::getNode)
        .toList();
  }

  private Set<Integer> withoutDeparted(Collection<Integer> nodes) {
    Set<Integer> left = new TreeSet<>(nodes);
    left.removeAll(departed());
    return left;
  }

  private static Step waitFor(int node, Set<Integer> order) {
    return Step.waiting(
        "waiting for node %d: start it with cluster.lost = %s too, or add it to the setting if it is gone for good",
        node, RecoveryRecord.list(order));
  }
}
