package io.quorate.raftqueue.cluster;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.memory.PublisherBudget;
import io.quorate.raftqueue.cluster.broker.ConnectionBudget;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.membership.LeaderBalancer;
import io.quorate.raftqueue.fitness.FitnessReport;
import io.quorate.raftqueue.limits.PublisherFlowControl;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;

/** Classes of this package for a simulation. */
public final class ClusterParts {
  private ClusterParts() {}

  /** Returns the tick of a {@link LeaderBalancer}. */
  public static Runnable balancer(
      int node, ClusterStatus status, IntFunction<FitnessReport> reports, IntPredicate isRelayed) {
    List<ClusterConfig.Node> nodes = List.of(new ClusterConfig.Node(node, "127.0.0.1", 1));
    return new LeaderBalancer(
            ClusterConfig.of("test", node, nodes, Path.of("")), status, reports, isRelayed)
        ::tick;
  }

  public static PublisherBudget connectionBudget(PublisherFlowControl flowControl) {
    return new ConnectionBudget(flowControl, queue -> false);
  }
}
