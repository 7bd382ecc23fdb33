package io.quorate.node.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.Problem;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/** Metrics of this node's Raft groups, the reachability of the other nodes, and the problems. */
public final class ShardMetrics {

  /** Prometheus values are doubles, which are exact up to 53 bits. */
  private static final int DIGEST_BITS = 52;

  private static final List<String> ROLES = List.of("LEADER", "FOLLOWER", "CANDIDATE", "LISTENER");

  private final ClusterStatus status;
  private final MultiGauge role;
  private final MultiGauge leader;
  private final MultiGauge term;
  private final MultiGauge commitIndex;
  private final MultiGauge appliedIndex;
  private final MultiGauge spare;
  private final MultiGauge digestIndex;
  private final MultiGauge digest;
  private final MultiGauge reachable;
  private final MultiGauge problems;

  public ShardMetrics(ClusterStatus status, MeterRegistry registry) {
    this.status = status;
    role = gauge(registry, "role", "1 for the current role of the replica, 0 for the others");
    leader = gauge(registry, "leader", "Number of the leading node, 0 if it is unknown");
    term = gauge(registry, "term", "Current Raft term");
    commitIndex =
        gauge(registry, "commit.index", "Last committed log index that the replica knows");
    appliedIndex = gauge(registry, "applied.index", "Last applied log index");
    spare =
        gauge(
            registry,
            "spare.replicas",
            "Replicas that may fail until the shard has no majority, as its leader sees it");
    digestIndex = gauge(registry, "state.digest.index", "Log index of the state digest");
    digest =
        gauge(
            registry,
            "state.digest",
            "Digest of the state, the same on all replicas at the same index");
    reachable =
        MultiGauge.builder("quorate.node.reachable")
            .description("1 if the node is reachable from this node, otherwise 0")
            .register(registry);
    problems =
        MultiGauge.builder("quorate.problems")
            .description("Problems of the cluster that this node knows, by kind")
            .register(registry);
  }

  private static MultiGauge gauge(MeterRegistry registry, String name, String description) {
    return MultiGauge.builder("quorate.shard." + name).description(description).register(registry);
  }

  /** Reads the current values without blocking. Called before each scrape, one at a time. */
  public void refresh() {
    List<ClusterStatus.Group> groups = status.groups();
    List<MultiGauge.Row<?>> roles = new ArrayList<>();
    for (ClusterStatus.Group group : groups) {
      for (String name : ROLES) {
        Tags tags = tags(group).and("role", name.toLowerCase(Locale.ROOT));
        roles.add(MultiGauge.Row.of(tags, group.role().equals(name) ? 1 : 0));
      }
    }
    role.register(roles, true);
    fill(leader, groups, group -> group.leader() == null ? 0 : group.leader());
    // A replica that is stopping has no term and no indexes; 0 would look like a lost state.
    List<ClusterStatus.Group> running =
        groups.stream().filter(group -> !group.role().equals("NONE")).toList();
    fill(term, running, ClusterStatus.Group::term);
    fill(commitIndex, running, ClusterStatus.Group::commitIndex);
    fill(appliedIndex, running, ClusterStatus.Group::appliedIndex);
    refreshDigests();
    List<Problem> known = status.problems();
    refreshProblems(known);
    List<MultiGauge.Row<?>> nodes = new ArrayList<>();
    for (ClusterStatus.Node node : status.nodes()) {
      Tags tags = Tags.of("node", Integer.toString(node.id()));
      nodes.add(MultiGauge.Row.of(tags, node.reachable() ? 1 : 0));
    }
    reachable.register(nodes, true);
    fill(
        spare,
        groups.stream()
            .filter(group -> group.role().equals("LEADER") && !group.voters().isEmpty())
            .toList(),
        group ->
            ClusterStatus.replicasToLose(
                group.voters().stream()
                    .filter(status::isReachable)
                    .filter(node -> !Problem.isReplicaOut(known, node, group.id()))
                    .filter(node -> !status.isSittingOut(node, group.id()))
                    .count(),
                group.voters().size()));
  }

  private void refreshProblems(List<Problem> known) {
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    for (Problem.Kind kind : Problem.Kind.values()) {
      long count = known.stream().filter(problem -> problem.kind() == kind).count();
      rows.add(MultiGauge.Row.of(Tags.of("kind", kind.label()), count));
    }
    problems.register(rows, true);
  }

  private void refreshDigests() {
    List<MultiGauge.Row<?>> indexes = new ArrayList<>();
    List<MultiGauge.Row<?>> values = new ArrayList<>();
    for (ClusterStatus.StateDigest last : status.digests()) {
      indexes.add(MultiGauge.Row.of(tags(last.group()), last.index()));
      values.add(
          MultiGauge.Row.of(tags(last.group()), last.digest() >>> (Long.SIZE - DIGEST_BITS)));
    }
    digestIndex.register(indexes, true);
    digest.register(values, true);
  }

  private static void fill(
      MultiGauge gauge,
      List<ClusterStatus.Group> groups,
      ToDoubleFunction<ClusterStatus.Group> value) {
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    for (ClusterStatus.Group group : groups) {
      rows.add(MultiGauge.Row.of(tags(group), value.applyAsDouble(group)));
    }
    gauge.register(rows, true);
  }

  private static Tags tags(ClusterStatus.Group group) {
    return tags(group.id());
  }

  private static Tags tags(int group) {
    return Tags.of("shard", group < 0 ? "catalog" : Integer.toString(group));
  }
}
