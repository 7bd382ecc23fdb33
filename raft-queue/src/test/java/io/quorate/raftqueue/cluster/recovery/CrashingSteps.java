package io.quorate.raftqueue.cluster.recovery;

import io.quorate.link.v1.NodeReport;
import io.quorate.link.v1.ReplicaReport;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.raft.RaftNode;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;

/** Plans a recovery of the catalog and two shards, and applies it up to a crash. */
public final class CrashingSteps {
  private final List<Integer> lost;
  private final List<NodeReport> reports = new ArrayList<>();

  public CrashingSteps(List<Integer> lost) {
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

  /**
   * Applies the stored plan as a start does. Returns how many steps have changed a replica.
   *
   * @param crash the number of the step after which the process dies
   */
  public int apply(ClusterConfig node, RaftNode raft, int crash) throws IOException {
    AtomicInteger steps = new AtomicInteger();
    RaftNode crashing =
        (RaftNode)
            Proxy.newProxyInstance(
                RaftNode.class.getClassLoader(),
                new Class<?>[] {RaftNode.class},
                (proxy, method, arguments) -> {
                  Object result = method.invoke(raft, arguments);
                  if (!method.getName().equals("isStored") && steps.incrementAndGet() == crash) {
                    throw new CancellationException();
                  }
                  return result;
                });
    try {
      PlanSteps.apply(new RecoveryRecord(node), crashing, node.nodeId());
    } catch (CancellationException crashed) {
      return crash;
    }
    return steps.get();
  }
}
