package io.quorate.raftqueue.cluster;

import static io.quorate.raftqueue.api.cluster.Release.LOWEST_SERVED_LEVEL;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.admin.Upgrade;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds a node back while its cluster is below {@link Release#LOWEST_SERVED_LEVEL}, and says what
 * it waits for.
 *
 * <p>Invariant: until the gate opens, the node serves no client, leads no shard and sends no
 * operation to a shard. So leaders, frontends and bridges need not ask for the level. The node does
 * take part in the catalog, where the level rises. The gate never closes again. Thread-safe.
 */
final class LevelGate implements Problem.Source {

  private final int self;
  private final Supplier<Membership> membership;
  private final Supplier<List<ClusterStatus.Node>> nodes;
  private final CompletableFuture<Void> opened = new CompletableFuture<>();

  LevelGate(int self, Supplier<Membership> membership, Supplier<List<ClusterStatus.Node>> nodes) {
    this.self = self;
    this.membership = membership;
    this.nodes = nodes;
    onMembershipChanged();
  }

  void onMembershipChanged() {
    if (membership.get().level() >= LOWEST_SERVED_LEVEL) {
      opened.complete(null);
    }
  }

  boolean isOpen() {
    return opened.isDone();
  }

  CompletableFuture<Void> opened() {
    return opened;
  }

  /**
   * Nodes of an older release still serve clients, and a shard that elected this node would stop. A
   * node without a link may run such a release.
   */
  boolean leavesShardsToOthers() {
    return membership.get().isLevelTooLow()
        && nodes.get().stream().anyMatch(node -> Upgrade.isMissing(node) || isOlder(node));
  }

  private static boolean isOlder(ClusterStatus.Node node) {
    Release release = node.release();
    return release != null && release.maxLevel() < Release.THIS.maxLevel();
  }

  @Override
  public List<Problem> problems() {
    Membership current = membership.get();
    if (!current.isLevelTooLow()) {
      return List.of();
    }
    String text =
        "node %d serves no clients until the feature level rises from %d to %d: %s"
            .formatted(self, current.level(), LOWEST_SERVED_LEVEL, describeWait(nodes.get()));
    return List.of(Problem.failure(Problem.Kind.LEVEL_TOO_LOW, self, null, text));
  }

  private static String describeWait(List<ClusterStatus.Node> nodes) {
    List<String> awaited = new ArrayList<>();
    for (ClusterStatus.Node node : nodes) {
      if (Upgrade.isMissing(node)) {
        awaited.add("node " + node.id() + " is unreachable or runs a release that is too old");
      } else if (isOlder(node)) {
        awaited.add("node " + node.id() + " runs " + node.release());
      }
    }
    if (awaited.isEmpty()) {
      return "all nodes run this release, so the leader of the catalog is about to raise it";
    }
    String remedy =
        nodes.stream().anyMatch(Upgrade::isMissing)
            ? "Start release %s on all nodes, and run 'quorate node remove' for a node that is gone for good"
                .formatted(Release.THIS.version())
            : "Run 'quorate cluster upgrade'";
    return String.join(", ", awaited) + ". " + remedy;
  }

  /**
   * Returns null if a node would not wait.
   *
   * @param level of its data directory; 0 if that has none
   */
  static @Nullable String adviseBeforeStart(int level) {
    if (level == 0 || level >= LOWEST_SERVED_LEVEL) {
      return null;
    }
    return ("the cluster has feature level %d, and this release serves clients only from level %d on."
            + " For a rolling upgrade, run 'quorate cluster upgrade' while all nodes run release"
            + " 0.4.0, before the first restart. Otherwise this node waits until all nodes run"
            + " this release, and the level then rises by itself")
        .formatted(level, LOWEST_SERVED_LEVEL);
  }
}
