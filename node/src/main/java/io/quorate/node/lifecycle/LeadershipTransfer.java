package io.quorate.node.lifecycle;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers the leadership of all groups before a node stops, so that the cluster need not wait for
 * election timeouts. If a transfer fails, the group elects a leader.
 */
public final class LeadershipTransfer {

  private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransfer.class);

  private LeadershipTransfer() {}

  /** Blocks until all transfers are complete, or until the timeout. */
  public static void run(ClusterStatus status, Duration timeout) {
    Set<Integer> reachable =
        status.nodes().stream()
            .filter(ClusterStatus.Node::reachable)
            .map(ClusterStatus.Node::id)
            .collect(Collectors.toSet());
    List<CompletableFuture<Void>> transfers = new ArrayList<>();
    for (ClusterStatus.Group group : status.groups()) {
      List<Integer> candidates =
          group.members().stream()
              .filter(node -> node != status.nodeId() && reachable.contains(node))
              .filter(node -> !status.isSittingOut(node, group.id()))
              .toList();
      if (group.role().equals("LEADER") && !candidates.isEmpty()) {
        int target = candidates.get(transfers.size() % candidates.size());
        LOG.debug("transferring the leadership of group {} to node {}", group.id(), target);
        transfers.add(status.transferLeadership(group.id(), target));
      }
    }
    if (transfers.isEmpty()) {
      return;
    }
    try {
      CompletableFuture.allOf(transfers.toArray(new CompletableFuture<?>[0]))
          .get(timeout.toMillis(), TimeUnit.MILLISECONDS);
      LOG.info("transferred the leadership of {} groups to other nodes", transfers.size());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      LOG.info(
          "failed to transfer the leadership of all groups; the other nodes will elect leaders");
    }
  }
}
