package io.quorate.node.lifecycle;

import io.quorate.node.http.Page;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.HealthCheck;
import io.quorate.raftqueue.api.admin.NamelessProblems;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.raft.RaftGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The liveness and the readiness of a node, and the health of its cluster. States: STARTING →
 * SERVING → STOPPING, or STARTING → STOPPING. Thread-safe.
 */
public final class Health {

  private enum Phase {
    STARTING,
    SERVING,
    STOPPING
  }

  private record Member(
      BooleanSupplier ready,
      Supplier<List<String>> unreadyReplicas,
      ClusterStatus status,
      StopTurn stopTurn) {}

  /** With other problems a node still serves its clients, or no other node does it better. */
  private static final Set<Problem.Kind> UNFIT =
      Set.of(Problem.Kind.DISK_HANGS, Problem.Kind.EVENT_LOOP_STALLS, Problem.Kind.NODE_PAUSES);

  /** With these problems a node waits on purpose. */
  private static final Set<Problem.Kind> HELD_BACK =
      Set.of(Problem.Kind.LEVEL_TOO_LOW, Problem.Kind.NOT_FOUNDED, Problem.Kind.RECOVERY_WAITS);

  private volatile Phase phase = Phase.STARTING;
  private volatile @Nullable Member member;

  /**
   * The node has started to take part in its Raft groups.
   *
   * @param unreadyReplicas supplies one line for each of its replicas that is behind or sits out
   */
  public void memberStarted(
      BooleanSupplier ready, Supplier<List<String>> unreadyReplicas, ClusterStatus status) {
    member = new Member(ready, unreadyReplicas, status, StopTurn.start(status, System::nanoTime));
  }

  /** Clients can connect. */
  public void serving() {
    phase = Phase.SERVING;
  }

  public void stopping() {
    phase = Phase.STOPPING;
    Member current = member;
    if (current != null) {
      current.stopTurn.stopping();
    }
  }

  /**
   * Whether clients can connect, the node is fit, its replicas have caught up, and all Raft groups
   * have a leader.
   */
  public boolean isReady() {
    return problems(clusterProblems(), HealthCheck.SERVICE).isEmpty();
  }

  /** Status 200, or 503 if the node needs a restart. Takes no lock. */
  public Page livePage() {
    List<Problem> stalls = stalls(HealthCheck.LIVENESS);
    return stalls.isEmpty() ? Page.text(200, "live") : page(stalls);
  }

  /** What replaces a page that waits for a stuck thread; null if none is stuck. Takes no lock. */
  public @Nullable Page stalledPage() {
    List<Problem> stalls = stalls(HealthCheck.SERVICE);
    return stalls.stream().anyMatch(one -> one.kind() == Problem.Kind.THREAD_STUCK)
        ? page(stalls)
        : null;
  }

  private List<Problem> stalls(HealthCheck check) {
    Member current = member;
    return current == null
        ? List.of()
        : current.status.stalls(check).stream().map(NamelessProblems::of).toList();
  }

  /**
   * Status 200, or 503 with one line for each problem.
   *
   * @param query with {@code scope=node} a shard without a leader does not count, since it would
   *     take all nodes out of a load balancer at once. {@code scope=clients} also fails for a
   *     drained node
   */
  public Page readyPage(Map<String, List<String>> query) {
    List<String> scope = query.get("scope");
    boolean isForClients = List.of("clients").equals(scope);
    if (scope != null && !isForClients && !scope.equals(List.of("node"))) {
      return Page.text(
          400, "invalid scope: expected node or clients, got " + String.join(", ", scope));
    }
    Member current = member;
    if (isForClients && current != null && current.status.isAboutToStop()) {
      return Page.text(503, "not ready\nthe node is drained, or is about to leave the cluster");
    }
    List<String> problems =
        scope == null
            ? problems(clusterProblems(), HealthCheck.SERVICE)
            : problems(servingProblems(), HealthCheck.ROUTING);
    return problems.isEmpty()
        ? Page.text(200, "ready")
        : Page.text(503, "not ready\n" + String.join("\n", problems));
  }

  /**
   * Status 200, or 503 if a problem is a failure; with one line for each problem.
   *
   * @param view what the reader may know of a problem
   */
  public Page clusterPage(UnaryOperator<Problem> view) {
    Member current = member;
    return current == null
        ? Page.text(503, "failed\nthe node is starting")
        : page(current.status.problems().stream().map(view).toList());
  }

  /** Null until the node takes part in its Raft groups. */
  @Nullable StopTurn stopTurn() {
    Member current = member;
    return current == null ? null : current.stopTurn;
  }

  static Page page(List<Problem> problems) {
    boolean hasFailure = problems.stream().anyMatch(Problem::isFailure);
    StringBuilder text = new StringBuilder(hasFailure ? "failed" : "ok");
    for (Problem problem : problems) {
      text.append('\n').append(problem.kind().label()).append(": ").append(problem.text());
    }
    return Page.text(hasFailure ? 503 : 200, text.toString());
  }

  /** Why the clients of a node had better use another one. */
  static List<String> unfitness(int node, List<Problem> problems) {
    return problems.stream()
        .filter(problem -> problem.isFailure() && UNFIT.contains(problem.kind()))
        .filter(problem -> Integer.valueOf(node).equals(problem.node()))
        .map(problem -> NamelessProblems.of(problem).text())
        .toList();
  }

  /** A node that is cut off from the majority knows no leader of the catalog. */
  private List<String> servingProblems() {
    Member current = member;
    if (current != null
        && current.status.nodes().stream()
            .anyMatch(
                node ->
                    node.id() == current.status.nodeId()
                        && node.state() == Membership.State.STANDBY)) {
      return List.of("the node is a standby, and serves no clients");
    }
    boolean hasLeader =
        current != null
            && current.status.groups().stream()
                .anyMatch(group -> group.id() == RaftGroup.CATALOG && group.leader() != null);
    return hasLeader && phase != Phase.STARTING ? List.of() : clusterProblems();
  }

  private List<String> problems(List<String> ofCluster, HealthCheck check) {
    if (phase == Phase.STOPPING) {
      return List.of("the node is stopping");
    }
    List<String> problems = new ArrayList<>(ofCluster);
    stalls(check).forEach(stall -> problems.add(stall.text()));
    Member current = member;
    if (current != null) {
      problems.addAll(unfitness(current.status.nodeId(), current.status.problems()));
      if (problems.isEmpty()) { // else these follow from them
        problems.addAll(current.unreadyReplicas.get());
      }
    }
    return problems.isEmpty() && phase == Phase.STARTING
        ? List.of("the node is starting: the AMQP port is not open yet")
        : problems;
  }

  /** One line for each Raft group that is not ready and for each unreachable node. */
  public List<String> clusterProblems() {
    Member current = member;
    if (current == null) {
      return List.of("the node is starting");
    }
    if (current.ready.getAsBoolean()) {
      return List.of();
    }
    for (Problem problem : current.status.problems()) {
      if (HELD_BACK.contains(problem.kind())
          && Integer.valueOf(current.status.nodeId()).equals(problem.node())) {
        // Shards without a leader only follow from it.
        return List.of(NamelessProblems.of(problem).text());
      }
    }
    List<String> problems = new ArrayList<>();
    for (ClusterStatus.Group group : current.status.groups()) {
      if (group.leader() == null) {
        problems.add(
            "%s has no leader; its replicas are on nodes %s"
                .formatted(group.name(), group.members()));
      } else if (group.appliedIndex() < group.commitIndex()) {
        problems.add(
            "%s is catching up: %d of %d entries applied"
                .formatted(group.name(), group.appliedIndex(), group.commitIndex()));
      }
    }
    if (problems.isEmpty()) {
      return List.of("the node is joining the cluster");
    }
    for (ClusterStatus.Node node : current.status.nodes()) {
      if (!node.reachable()) {
        problems.add(
            "node %d at %s:%d is unreachable".formatted(node.id(), node.host(), node.raftPort()));
      }
    }
    return problems;
  }
}
