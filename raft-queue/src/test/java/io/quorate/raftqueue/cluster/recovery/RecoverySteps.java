package io.quorate.raftqueue.cluster.recovery;

import io.quorate.link.v1.NodeReport;
import io.quorate.link.v1.ReplicaReport;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.raft.RaftNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Plans a recovery of the catalog and two shards, and applies it to one node. */
public final class RecoverySteps {
  private final List<Integer> lost;
  private final List<NodeReport> reports = new ArrayList<>();

  public RecoverySteps(List<Integer> lost) {
    this.lost = lost;
  }

  public static Optional<ReplicaReport> describe(RaftNode raft, int group) throws IOException {
    return Optional.ofNullable(raft.summarize(group))
        .map(replica -> Reports.encode(replica).setGroup(group).build());
  }

  public void report(int node, RaftNode raft) throws IOException {
    NodeReport.Builder report = NodeReport.newBuilder().setNode(node);
    for (int group = -1; group < 2; group++) {
      describe(raft, group).ifPresent(report::addReplicas);
    }
    reports.add(report.build());
  }

  public void storePlan(ClusterConfig node) throws IOException {
    new RecoveryRecord(node)
        .storePlan(RecoveryPlanner.plan(lost, reports).toBuilder().setIsShared(true).build());
  }

  /** Applies the stored plan as a start does. */
  public static void apply(ClusterConfig node, RaftNode raft) throws IOException {
    PlanSteps.apply(new RecoveryRecord(node), raft, node.nodeId());
  }
}
