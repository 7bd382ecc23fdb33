package io.quorate.chaos.backlog;

import io.quorate.admin.v1.GetStatusResponse;
import io.quorate.admin.v1.Health;
import io.quorate.chaos.backlog.judge.Recovery;
import io.quorate.chaos.backlog.judge.Recovery.Look;
import io.quorate.chaos.cluster.AdminApi;
import io.quorate.chaos.cluster.AdminApi.AdminException;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Looks at the health and the disk of each node once a second. */
final class RecoveryWatch {

  private RecoveryWatch() {}

  /** Watches until each node has recovered or is overdue. The returning nodes were just started. */
  static List<Recovery> watch(
      Cluster cluster,
      AdminApi admin,
      String after,
      List<Integer> returning,
      List<Long> waitingBytes) {
    long began = System.nanoTime();
    List<Recovery> recoveries =
        cluster.nodes().stream()
            .map(
                node ->
                    new Recovery(
                        after, node, returning.contains(node), waitingBytes, new ArrayList<>()))
            .toList();
    do {
      Await.pause(Duration.ofSeconds(1));
      List<Long> trash = measureTrash(admin);
      for (Recovery recovery : recoveries) {
        long millis = (System.nanoTime() - began) / 1_000_000;
        DiskUse use = DiskUse.measure(cluster, recovery.node());
        String trouble = findTrouble(cluster, recovery.node());
        long room = cluster.disk(recovery.node()).freeBytes() - IncidentPlayer.FREE_LIMIT;
        recovery
            .looks()
            .add(new Look(millis, trouble, use.storedBytes(), use.logBytes(), room, trash));
      }
    } while (!recoveries.stream().allMatch(Recovery::isDecided));
    return recoveries;
  }

  private static List<Long> measureTrash(AdminApi admin) {
    try {
      return admin.listTrash().stream()
          .map(entry -> entry.getRemaining() * BookedClient.BODY_BYTES)
          .filter(bytes -> bytes > 0)
          .toList();
    } catch (AdminException e) {
      return List.of(); // A trash that is not listed excuses no space.
    }
  }

  private static String findTrouble(Cluster cluster, int node) {
    if (!cluster.isRunning(node)) {
      return "it has ended with the code " + cluster.exitCode(node).orElseThrow();
    }
    try {
      GetStatusResponse status = cluster.admin(node).status();
      if (status.getHealth() != Health.HEALTH_OK || status.getNodesToLose() < 1) {
        return "%s, %d spare nodes, %s"
            .formatted(status.getHealth(), status.getNodesToLose(), status.getProblemsList());
      }
      return cluster.isReady(node) ? "" : "it is not ready";
    } catch (AdminException e) {
      return "it gives no status: " + e.getMessage();
    }
  }
}
