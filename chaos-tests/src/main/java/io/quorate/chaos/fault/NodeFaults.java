package io.quorate.chaos.fault;

import io.quorate.chaos.cluster.AdminApi;
import io.quorate.chaos.cluster.AdminApi.AdminException;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import java.time.Duration;
import java.util.Set;

/** Processes that freeze, die or are stopped, leaders that change, clocks that jump. */
final class NodeFaults {

  private static final int MOST_SECONDS_OFF = 2 * 3600;

  private NodeFaults() {}

  static void pause(InjectedFault fault, Integer... nodes) {
    fault.begin(nodes);
    fault.onHeal(() -> fault.cluster().resume(nodes));
    fault.cluster().pause(nodes);
    fault.hold();
  }

  static void stutter(InjectedFault fault) {
    int node = fault.leaderOrAny();
    fault.begin(node);
    fault.onHeal(() -> fault.cluster().resume(node));
    fault.repeat(
        () -> {
          fault.cluster().pause(node);
          fault.rest(50, 600);
          fault.cluster().resume(node);
          fault.rest(50, 400);
        });
  }

  static void kill(InjectedFault fault, Integer... nodes) {
    fault.begin(nodes);
    fault.onHeal(() -> fault.cluster().start(nodes));
    fault.cluster().kill(nodes);
    fault.hold();
  }

  /** Often before it is ready. */
  static void killRepeatedly(InjectedFault fault) {
    int node = fault.leaderOrAny();
    fault.begin(node);
    fault.onHeal(() -> fault.cluster().start(node));
    for (int i = fault.between(3, 6); i > 0; i--) {
      fault.cluster().kill(node);
      fault.rest(0, 500);
      fault.cluster().start(node);
      fault.rest(200, 4000);
    }
    fault.cluster().kill(node);
  }

  static void stop(InjectedFault fault, int node) {
    fault.begin(node);
    fault.onHeal(() -> fault.cluster().start(node));
    stopInOrder(fault, node);
    fault.hold();
  }

  static void restartAll(InjectedFault fault) {
    fault.begin(fault.allNodes());
    for (int node : fault.shuffledNodes()) {
      fault.onHeal(() -> fault.cluster().start(node));
      stopInOrder(fault, node);
      fault.cluster().start(node);
      fault.cluster().awaitReady();
    }
  }

  /** It has to end within a minute, with exit code 0 if it was ready. */
  static void stopInOrder(InjectedFault fault, int node) {
    Cluster cluster = fault.cluster();
    boolean ready = cluster.isReady(node);
    try {
      cluster.stop(node);
      int code = cluster.exitCode(node).orElse(0);
      if (ready && code != 0) {
        fault.reportMisbehaviour(
            "exit code of node %d after SIGTERM: expected 0, got %d".formatted(node, code));
      }
    } catch (AssertionError e) {
      fault.reportMisbehaviour("node " + node + " does not stop: " + e.getMessage());
      cluster.kill(node);
    }
  }

  /** All nodes go on with their work; a transfer may be refused. */
  static void transferLeaders(InjectedFault fault) {
    fault.begin("leaderships", Set.of());
    fault.repeat(
        () -> {
          int next = fault.anyNode();
          double choice = fault.random().nextDouble(); // drawn even if the node does not answer
          AdminApi asked = fault.cluster().admin(fault.anyNode());
          try {
            int shard =
                (int) (choice * asked.shards().stream().filter(one -> one.id() >= 0).count());
            asked.transferLeader(shard, next);
            fault.say("node " + next + " leads shard " + shard);
          } catch (AdminException e) {
            fault.say("no leadership was transferred: " + e.getMessage());
          }
          fault.rest(200, 2000);
        });
  }

  static void moveClock(InjectedFault fault) {
    int node = fault.leaderOrAny();
    fault.begin("node " + node, Set.of());
    fault.onHeal(() -> fault.cluster().setClock(node, Duration.ZERO));
    setClock(fault, node);
    fault.hold();
  }

  static void moveClocks(InjectedFault fault) {
    Cluster cluster = fault.cluster();
    fault.begin("nodes " + InjectedFault.list(cluster.nodes()), Set.of());
    fault.onHeal(() -> cluster.nodes().forEach(node -> cluster.setClock(node, Duration.ZERO)));
    fault.repeat(
        () -> {
          cluster.nodes().forEach(node -> setClock(fault, node));
          Await.pause(Duration.ofMillis(1200));
        });
  }

  private static void setClock(InjectedFault fault, int node) {
    int seconds = fault.between(-MOST_SECONDS_OFF, MOST_SECONDS_OFF);
    fault.say("clock of node " + node + ": " + seconds + " s");
    fault.cluster().setClock(node, Duration.ofSeconds(seconds));
  }
}
