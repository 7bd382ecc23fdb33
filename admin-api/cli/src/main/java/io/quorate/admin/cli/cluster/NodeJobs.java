package io.quorate.admin.cli.cluster;

import io.quorate.admin.cli.client.AdminClient;
import io.quorate.admin.cli.client.AdminException;
import io.quorate.admin.cli.command.RootCommand;
import io.quorate.admin.v1.ClusterServiceGrpc;
import io.quorate.admin.v1.GetStatusResponse;
import io.quorate.admin.v1.ListJobsRequest;
import io.quorate.admin.v1.ListJobsResponse;
import io.quorate.admin.v1.Node;
import io.quorate.admin.v1.QueueJobs;
import io.quorate.raftqueue.api.cluster.Release;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Says which jobs, that is unacknowledged messages, the clients of a drained node still have. */
final class NodeJobs {

  static final String OPTION = "--jobs";

  private static final int MAX_NAMES = 10;

  private NodeJobs() {}

  /** An earlier release tells no jobs, and its leaders go on delivering at a drained node. */
  static void requireSupport(GetStatusResponse status) {
    Optional<Node> earlier = findEarlierRelease(status);
    if (earlier.isPresent()) {
      throw AdminException.failed(
          "%s cannot be used yet: expected release 0.5.0 or later on all nodes, got %s on node %d"
              .formatted(OPTION, earlier.get().getVersion(), earlier.get().getId()));
    }
  }

  private static Optional<Node> findEarlierRelease(GetStatusResponse status) {
    return status.getNodesList().stream()
        .filter(node -> !node.getVersion().isEmpty() && node.getMaxLevel() < Release.LEVEL_5)
        .findFirst();
  }

  /** Returns null only if the node has replied that it has no job. */
  static @Nullable String whyNotEmpty(AdminClient client, int node) {
    return describe(ask(client, node), node);
  }

  /** For a command that does not wait for the jobs, and so must not fail because of them. */
  static void mention(RootCommand root, AdminClient client, GetStatusResponse status, int node) {
    if (findEarlierRelease(status).isPresent()) {
      return;
    }
    ListJobsResponse reply;
    try {
      reply = ask(client, node);
    } catch (AdminException e) {
      root.printNote("the jobs of node %d are unknown: %s".formatted(node, e.text()));
      return;
    }
    String jobs = describe(reply, node);
    if (jobs != null) {
      root.printNote(
          jobs
              + (reply.hasJobs()
                  ? "; a stop requeues jobs, and " + OPTION + " waits for them"
                  : ""));
    }
  }

  private static ListJobsResponse ask(AdminClient client, int node) {
    return client.call(
        ClusterServiceGrpc.getListJobsMethod(), ListJobsRequest.newBuilder().setNode(node).build());
  }

  static @Nullable String describe(ListJobsResponse reply, int node) {
    if (!reply.hasJobs()) {
      return "node %d does not reply, so its jobs are unknown".formatted(node);
    }
    if (reply.getJobs() == 0) {
      return null;
    }
    String text =
        "node %d still runs %d %s: %s"
            .formatted(
                node,
                reply.getJobs(),
                reply.getJobs() == 1 ? "job" : "jobs",
                list(
                    reply.getQueuesList(),
                    reply.getQueueCount(),
                    queue -> queue.getJobs() + " in " + name(queue)));
    List<QueueJobs> alone =
        reply.getQueuesList().stream().filter(QueueJobs::getConsumedOnlyHere).toList();
    return alone.isEmpty()
        ? text
        : "%s; it goes on getting jobs, because no other node has a consumer of %s"
            .formatted(text, list(alone, alone.size(), NodeJobs::name));
  }

  private static String list(List<QueueJobs> queues, int count, Function<QueueJobs, String> text) {
    int more = count - Math.min(queues.size(), MAX_NAMES);
    return queues.stream().limit(MAX_NAMES).map(text).collect(Collectors.joining(", "))
        + (more == 0 ? "" : " (and %d more %s)".formatted(more, more == 1 ? "queue" : "queues"));
  }

  private static String name(QueueJobs queue) {
    return "'%s'".formatted(queue.getName())
        + (queue.getVhost().equals("/") ? "" : " of vhost '%s'".formatted(queue.getVhost()));
  }
}
