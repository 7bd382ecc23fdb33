package io.quorate.admin.cli.cluster;

import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.client.ExitCodes;
import io.quorate.admin.cli.command.RootCommand;
import io.quorate.admin.cli.text.Words;
import io.quorate.admin.v1.ClusterServiceGrpc;
import io.quorate.admin.v1.GetStatusRequest;
import io.quorate.admin.v1.GetStatusResponse;
import io.quorate.admin.v1.Health;
import io.quorate.admin.v1.Node;
import io.quorate.admin.v1.NodeState;
import io.quorate.admin.v1.SetNodeStateRequest;
import io.quorate.raftqueue.system.PlainText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Leads through the restart of one node after the other. The operator or a script restarts each,
 * because only they know how the node is run.
 */
final class RollingRestart {
  private static final long POLL_MS = 500;

  private final RootCommand root;
  private final AdminClient client;
  private final StatusWait waits;
  private final boolean awaitsJobs;

  /** The nodes that are not done yet, of which the first has its turn. */
  private final List<Integer> left = new ArrayList<>();

  /**
   * @param limit for each wait; null for none
   * @param awaitsJobs whether a node restarts only when its clients have acknowledged everything
   */
  RollingRestart(
      RootCommand root, AdminClient client, @Nullable Duration limit, boolean awaitsJobs) {
    this.root = root;
    this.client = client;
    this.waits =
        new StatusWait(
            client, GetStatusRequest.newBuilder().setUsage(true).build(), limit, this::stopped);
    this.awaitsJobs = awaitsJobs;
  }

  /**
   * Returns the last status.
   *
   * @param chosen empty for all nodes
   */
  GetStatusResponse run(List<Integer> chosen) {
    GetStatusResponse status = waits.read();
    List<Integer> all = status.getNodesList().stream().map(Node::getId).toList();
    if (!all.containsAll(chosen)) {
      throw AdminException.failed(
          "expected some of the nodes %s, got %s".formatted(Words.list(all), Words.list(chosen)));
    } else if (all.size() < 3) {
      throw AdminException.failed(
          "a cluster with fewer than three nodes stops with each restart, so just restart its nodes");
    }
    if (awaitsJobs) {
      NodeJobs.requireSupport(status);
    }
    left.addAll(chosen.isEmpty() ? all : chosen);
    for (; !left.isEmpty(); left.remove(0)) {
      status = restart(left.get(0));
    }
    return status;
  }

  private GetStatusResponse restart(int number) {
    GetStatusResponse before = await(RollingRestart::whyUnhealthy);
    Node node = nodeOf(before, number);
    boolean isStandby = node.getState() == NodeState.NODE_STATE_STANDBY;
    if (!isStandby) {
      drain(number);
    }
    long askedNanos = System.nanoTime();
    root.printNote(
        "restart node %d on %s now, as with 'systemctl restart quorate'"
            .formatted(number, PlainText.printable(node.getHost())));
    await(
        status ->
            hasStartedSince(nodeOf(status, number), askedNanos)
                ? whyUnhealthy(status)
                : "node %d has not started again".formatted(number));
    if (!isStandby) {
      setState(number, NodeState.NODE_STATE_ACTIVE);
    }
    GetStatusResponse after =
        await(
            status ->
                status.getNodesToLose() < before.getNodesToLose()
                    ? "node %d has not caught up yet".formatted(number)
                    : whyUnhealthy(status));
    root.printNote("node %d is back, and has caught up".formatted(number));
    return after;
  }

  private void drain(int number) {
    setState(number, NodeState.NODE_STATE_DRAINING);
    if (awaitsJobs) {
      await(status -> NodeCommand.whyNotIdle(client, status, number));
    } else {
      GetStatusResponse last = await(status -> NodeCommand.whyNotToStop(status, number));
      NodeJobs.mention(root, client, last, number);
    }
  }

  private static boolean hasStartedSince(Node node, long nanos) {
    return node.hasUsage()
        && node.getUsage().getUptimeMs() < Duration.ofNanos(System.nanoTime() - nanos).toMillis();
  }

  private static @Nullable String whyUnhealthy(GetStatusResponse status) {
    if (status.getProblemsCount() > 0) {
      return status.getProblems(0);
    }
    return status.getHealth() == Health.HEALTH_OK ? null : "the cluster is not healthy";
  }

  private static Node nodeOf(GetStatusResponse status, int number) {
    return status.getNodesList().stream()
        .filter(node -> node.getId() == number)
        .findFirst()
        .orElse(Node.getDefaultInstance());
  }

  private void setState(int node, NodeState state) {
    try {
      client.call(
          ClusterServiceGrpc.getSetNodeStateMethod(),
          SetNodeStateRequest.newBuilder().setNode(node).setState(state).build());
    } catch (AdminException e) {
      throw stopped(e.text());
    }
  }

  /** The node that restarts may be the only endpoint, so its silence or refusal is no failure. */
  private GetStatusResponse await(Function<GetStatusResponse, @Nullable String> obstacle) {
    Notes notes = new Notes(root);
    return waits.await(
        POLL_MS,
        () -> {
          String reason;
          try {
            reason = obstacle.apply(waits.read());
          } catch (AdminException e) {
            reason = e.exitCode() == ExitCodes.UNREACHABLE ? "no node replies" : e.text();
          }
          notes.show(reason == null ? null : "waiting: " + reason);
          return reason;
        });
  }

  private AdminException stopped(String reason) {
    return AdminException.failed(
        "%s; node %d may still be drained: go on with 'quorate cluster restart %s%s'"
            .formatted(
                reason,
                left.get(0),
                Words.list(left).replace(",", ""),
                awaitsJobs ? " " + NodeJobs.OPTION : ""));
  }
}
