package io.quorate.chaos.fault;

import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Several faults in a bad order. */
final class CompoundFaults {

  private static final Duration TRANSFER_LIMIT = Duration.ofSeconds(60);

  /** A snapshot takes some seconds then. */
  private static final int SLOW_KILOBITS = 16_000;

  private CompoundFaults() {}

  private static void beginAtAll(InjectedFault fault) {
    Cluster cluster = fault.cluster();
    fault.begin(fault.allNodes());
    fault.onHeal(
        () -> {
          cluster.network().heal();
          cluster.resume(fault.allNodes());
          cluster.start(fault.allNodes());
        });
  }

  static void swapMajority(InjectedFault fault) {
    Cluster cluster = fault.cluster();
    int leader = fault.leader();
    Integer[] followers = cluster.nodesExcept(leader).toArray(Integer[]::new);
    beginAtAll(fault);
    cluster.pause(followers);
    fault.rest(50, 800);
    DiskFaults.cutPower(fault, leader);
    cluster.resume(followers);
    fault.rest(1000, 3000);
    cluster.start(leader);
    fault.rest(1000, 3000);
    cluster.kill(followers[0]);
    fault.rest(1000, 3000);
    cluster.start(followers[0]);
    cluster.kill(followers[1]);
    fault.hold();
  }

  /**
   * Keeps a node away until the others have deleted the log that it needs, lets it come back over a
   * slow network, and strikes while it receives a snapshot. The node is frozen for that moment, so
   * the snapshot cannot arrive before.
   */
  static void interruptSnapshot(InjectedFault fault) {
    Cluster cluster = fault.cluster();
    int receiver = fault.anyNode();
    List<Integer> others = cluster.nodesExcept(receiver);
    beginAtAll(fault);
    cluster.kill(receiver);
    others.forEach(node -> LogFiller.fill(fault, node));
    Path data = cluster.data(receiver);
    List<String> before = receivedFiles(data);
    others.forEach(node -> cluster.network().limitBandwidth(node, SLOW_KILOBITS));
    cluster.start(receiver);
    if (!Await.isTrueWithin(TRANSFER_LIMIT, () -> isReceiving(data, before))) {
      throw new FaultNotApplicable("no snapshot was sent to node " + receiver);
    }
    cluster.pause(receiver);
    if (!isReceiving(data, before)) {
      throw new FaultNotApplicable("the snapshot had arrived at node " + receiver + " before");
    }
    switch (fault.between(0, 4)) {
      case 0 -> cluster.kill(receiver);
      case 1 -> DiskFaults.cutPower(fault, receiver);
      case 2 -> others.forEach(other -> cluster.network().drop(other, receiver));
      default -> cluster.kill(cluster.leaderOf(LogFiller.QUEUE));
    }
    cluster.resume(receiver);
    fault.rest(1000, 5000);
  }

  private static boolean isReceiving(Path data, List<String> before) {
    return !before.containsAll(receivedFiles(data));
  }

  /** A new copy has the same paths as one that a kill has left. */
  private static List<String> receivedFiles(Path data) {
    return NodeFiles.find(data, NodeFiles.RECEIVED).stream()
        .map(file -> file + " " + file.toFile().lastModified())
        .toList();
  }
}
