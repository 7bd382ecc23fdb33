package io.quorate.admin.service;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.gson.reflect.TypeToken;
import io.quorate.admin.v1.ListJobsRequest;
import io.quorate.admin.v1.ListJobsResponse;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.stats.LocalConsumers;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** The unacknowledged messages of a node's clients, which a stop of that node would requeue. */
public record RunningJobs(Services services) {

  private static final int MAX_QUEUES = 100;
  private static final String QUEUES = "queues";

  /**
   * @param isConsumed whether the node has a consumer of the queue that takes further messages
   */
  record InQueue(long id, String vhost, String name, long jobs, boolean isConsumed) {}

  /**
   * @param largest at most {@link #MAX_QUEUES}
   */
  record AtNode(long jobs, int queues, List<InQueue> largest) {}

  static final NodeReports.Kind<AtNode> JOBS =
      new NodeReports.Kind<>("jobs", TypeToken.get(AtNode.class));

  /** Those of the ids in the detail {@link #QUEUES} whose queues have a consumer at the node. */
  static final NodeReports.Kind<List<Long>> CONSUMED =
      new NodeReports.Kind<>("consumed-queues", new TypeToken<List<Long>>() {});

  // ---- the node that has the call

  public CompletableFuture<ListJobsResponse> list(ListJobsRequest request, long timeoutMs) {
    if (!request.hasNode()) {
      throw new RefusedException(Reason.COMMAND_INVALID, "missing node: expected its number");
    }
    int node = request.getNode();
    List<Integer> all = services.status().nodes().stream().map(ClusterStatus.Node::id).toList();
    if (!all.contains(node)) {
      throw new RefusedException(
          Reason.NOT_FOUND, "node %d does not exist: expected one of %s".formatted(node, all));
    }
    long stepMs = timeoutMs / 2;
    return services
        .reports()
        .of(node, JOBS, Map.of(), stepMs)
        .thenCompose(
            reply ->
                reply.isEmpty()
                    ? completedFuture(ListJobsResponse.getDefaultInstance())
                    : findConsumedOnlyAt(node, reply.get().largest(), stepMs)
                        .thenApply(alone -> toResponse(reply.get(), alone)));
  }

  /**
   * Returns the ids of the queues that go on delivering at a drained node. A reachable node that
   * does not reply may have a consumer of each.
   */
  private CompletableFuture<Set<Long>> findConsumedOnlyAt(
      int node, List<InQueue> queues, long timeoutMs) {
    Set<Long> alone = new HashSet<>();
    queues.stream().filter(InQueue::isConsumed).map(InQueue::id).forEach(alone::add);
    if (alone.isEmpty()) {
      return completedFuture(alone);
    }
    List<Long> asked = List.copyOf(alone);
    Map<String, String> details =
        Map.of(QUEUES, asked.stream().map(String::valueOf).collect(Collectors.joining(",")));
    List<Integer> others =
        services.status().nodes().stream()
            .filter(
                other -> other.id() != node && other.reachable() && !other.state().isAboutToStop())
            .map(ClusterStatus.Node::id)
            .toList();
    return services
        .reports()
        .ofEach(others, CONSUMED, details, new Gathering(timeoutMs))
        .thenApply(
            consumed -> {
              others.forEach(other -> consumed.getOrDefault(other, asked).forEach(alone::remove));
              return alone;
            });
  }

  private static ListJobsResponse toResponse(AtNode found, Set<Long> alone) {
    ListJobsResponse.Builder response =
        ListJobsResponse.newBuilder().setJobs(found.jobs()).setQueueCount(found.queues());
    for (InQueue queue : found.largest()) {
      response
          .addQueuesBuilder()
          .setVhost(queue.vhost())
          .setName(queue.name())
          .setJobs(queue.jobs())
          .setConsumedOnlyHere(alone.contains(queue.id()));
    }
    return response.build();
  }

  // ---- the node that is asked

  AtNode reportJobs() {
    List<InQueue> queues = new ArrayList<>();
    services
        .broker()
        .localConsumers()
        .forEach(
            (id, own) -> {
              QueueDefinition queue = own.unacked() == 0 ? null : services.catalog().queue(id);
              if (queue != null && !queue.isStream()) {
                queues.add(
                    new InQueue(id, queue.vhost(), queue.name(), own.unacked(), own.isAnyActive()));
              }
            });
    Comparator<InQueue> largestFirst =
        Comparator.comparingLong(InQueue::jobs)
            .reversed()
            .thenComparing(InQueue::vhost)
            .thenComparing(InQueue::name);
    return new AtNode(
        queues.stream().mapToLong(InQueue::jobs).sum(),
        queues.size(),
        queues.stream().sorted(largestFirst).limit(MAX_QUEUES).toList());
  }

  List<Long> reportConsumed(Map<String, String> details) {
    Map<Long, LocalConsumers> own = services.broker().localConsumers();
    return Arrays.stream(details.getOrDefault(QUEUES, "").split(",", -1))
        .map(Long::valueOf)
        .filter(id -> own.containsKey(id) && own.get(id).isAnyActive())
        .toList();
  }
}
