package io.quorate.raftqueue.cluster.membership;

import io.quorate.link.v1.Hello;
import io.quorate.link.v1.NodeRun;
import io.quorate.link.v1.Ping;
import io.quorate.link.v1.ProcessRefusal;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.peer.NodeLinks;
import io.quorate.raftqueue.link.LinkGuard;
import io.quorate.raftqueue.link.PeerLink;
import io.quorate.raftqueue.raft.RequestGuard;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which process is the node with a number, for links and for Raft: the one that answers at
 * the node's address, unless its data directory is older than this node remembers ({@link
 * RunHistory}). Also ends this process if it turns out to be the wrong one. Thread-safe.
 */
public final class ProcessGuard implements LinkGuard, RequestGuard, Problem.Source {
  private static final int MAX_RIVALS = 100;

  /** Running nodes call a missing one every second. One that returns later may be outdated. */
  private static final long STARTING_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The id of the sender's run, and the run of the receiver that the sender remembers. */
  private static final int STAMP_BYTES = 4 * Long.BYTES;

  /** Learns that this process must stop. Must not block. */
  public interface Listener {
    void onRefused(String reason);

    /** Another node runs a cluster that does not know this one. */
    void onUnknown(String reason);

    /** The cluster knows a later incarnation of this node. */
    void onOutdated(long incarnation);
  }

  private final ClusterConfig config;
  private final RunHistory history;
  private final Supplier<Membership> membership;
  private final NodeLinks links;
  private final IntPredicate isLost;
  private final Listener listener;
  private final long startNanos = System.nanoTime();

  /** By node, the id of the run whose hello was accepted last. */
  private final Map<Integer, Long> admitted = new ConcurrentHashMap<>();

  /** By the id of a run, when it first claimed the number of a connected node. */
  private final Map<Long, Long> rivalNanos = new ConcurrentHashMap<>();

  /** Why this process is about to stop. */
  private volatile @Nullable String ownRefusal;

  public ProcessGuard(
      ClusterConfig config,
      long incarnation,
      Supplier<Membership> membership,
      NodeLinks links,
      IntPredicate isLost,
      Listener listener)
      throws IOException {
    this.config = config;
    this.history =
        new RunHistory(config.dataDir(), incarnation, UUID.randomUUID().getLeastSignificantBits());
    this.membership = membership;
    this.links = links;
    this.isLost = isLost;
    this.listener = listener;
  }

  /** Returns the run of this process, for its pongs. */
  public NodeRun run() {
    return history.current();
  }

  /** Makes all copies of the data directory older ones. Only for a start that the catalog has. */
  public void tick() throws IOException {
    if (ownRefusal == null && membership.get().present().size() > 1) {
      history.tick();
    }
  }

  // ---- links

  @Override
  public void introduce(Hello.Builder hello, int receiver) {
    hello
        .addAllRuns(history.own())
        .setAddress(config.self().host() + ":" + config.self().raftPort());
    NodeRun known = history.latestOf(receiver);
    if (known != null) {
      hello.setReceiverRun(known);
    }
  }

  @Override
  public void ponged(int node, Ping pong) {
    history.remember(node, pong.getRun());
  }

  @Override
  public @Nullable ProcessRefusal check(Hello other, boolean isAtAddress) {
    if (hasDeparted(other.getNode())) {
      return null; // it needs the link to learn that, and what it remembers does not count
    }
    if (other.getRefusal().getIsFinal() && other.getRefusal().getIsNumberInUse()) {
      stop(other.getRefusal().getReason());
    } else if (other.getRefusal().getIsFinal()) {
      ownRefusal = other.getRefusal().getReason();
      listener.onUnknown(other.getRefusal().getReason());
    } else if (other.hasReceiverRun() && !other.getRefusal().getIsNumberInUse()) {
      String fork = checkOwnDirectory(other.getNode(), other.getReceiverRun());
      if (fork != null) {
        return refusal(fork).build();
      }
    }
    String own = ownRefusal;
    if (own != null) {
      return refusal(own).build();
    }
    if (other.hasRefusal()) {
      return other.getRefusal();
    }
    ProcessRefusal refusal = isAtAddress ? null : findWrongNumber(other);
    if (refusal == null) {
      refusal = findWrongDirectory(other, isAtAddress);
    }
    if (refusal == null) {
      admitted.put(other.getNode(), runId(other));
    }
    return refusal;
  }

  @Override
  public void onOtherCluster(Hello other) {
    checkSecondCluster(other.getNode(), other.getReceiverRun());
  }

  /**
   * The settings of the first node of a grown cluster name no other node. With an empty disk it
   * founds a second cluster, and only the calls of the others show that. It must not take their
   * entries even before it has a cluster id: its own ones have the same terms and indexes.
   */
  private @Nullable String checkSecondCluster(int witness, NodeRun known) {
    if (known.getTicks() == 0
        || !RunHistory.isNew(history.own())
        || config.joins()
        || membership.get().nodes().size() > 1) {
      return null;
    }
    String reason =
        "node %d has founded a second cluster: node %d runs one of the same name, and expects a member at this address. Start this node with its former data directory, or replace it by a node with cluster.join. If the other cluster is given up, stop its nodes first"
            .formatted(config.nodeId(), witness);
    if (config.settings().get(ClusterSettings.RESTORE).isEmpty()
        && System.nanoTime() - startNanos < STARTING_NANOS) {
      stop(reason);
    }
    return reason;
  }

  private @Nullable ProcessRefusal findWrongNumber(Hello other) {
    int node = other.getNode();
    Membership current = membership.get();
    if (!current.clusterId().isEmpty()
        && other.getClusterId().isEmpty()
        && !current.nodes().containsKey(node)) {
      return refusal(
              "node %d wants to found a cluster, but node %d runs one without it. To let node %d join, start it with an empty data directory"
                  .formatted(node, config.nodeId(), node))
          .setIsFinal(true)
          .build();
    }
    PeerLink link = links.peer(node);
    Hello holder = link == null ? null : link.hello();
    if (link == null
        || holder == null
        || (runId(holder) == runId(other) && holder.getIncarnation() == other.getIncarnation())) {
      return null;
    }
    if (rivalNanos.size() >= MAX_RIVALS) {
      rivalNanos.clear();
    }
    // A link outlives a process that lost its power. Only a later pong proves that both run.
    long since = rivalNanos.computeIfAbsent(runId(other), id -> System.nanoTime());
    boolean runsTwice = link.hasAnsweredSince(holder, since);
    String reason =
        runsTwice
            ? "node.id %d is in use: that node already runs at %s. Each node needs its own node.id and its own data directory, not a copy"
                .formatted(node, link.address())
            : "another process of node %d is still connected at %s".formatted(node, link.address());
    return refusal(reason).setIsNumberInUse(true).setIsFinal(runsTwice).build();
  }

  private @Nullable ProcessRefusal findWrongDirectory(Hello other, boolean isAtAddress) {
    int node = other.getNode();
    NodeRun known = history.latestOf(node);
    // Within one run, a hello may be older than a pong. Its sender compares the ticks itself.
    if (known == null || runId(other) == known.getId()) {
      return null;
    }
    if (!RunHistory.covers(other.getRunsList(), known)) {
      return refusal(
              "node %d has an older copy of its data directory, or an empty one and an earlier clock"
                  .formatted(node))
          .build();
    }
    if (isAtAddress
        || !RunHistory.isNew(other.getRunsList())
        || admitted.getOrDefault(node, 0L) == runId(other)) {
      return null;
    }
    // The real node may only be cut off. A node with a new disk answers at its address.
    PeerLink link = links.peer(node);
    if (link != null) {
      if (!link.address().equals(other.getAddress())) {
        return null;
      }
      link.connectNow();
    }
    return refusal(
            "node %d has a new data directory, and has not answered at %s yet. If this lasts, check its node.id and bind.host"
                .formatted(node, other.getAddress()))
        .setIsPending(true)
        .build();
  }

  private static ProcessRefusal.Builder refusal(String reason) {
    return ProcessRefusal.newBuilder().setReason(reason);
  }

  private static long runId(Hello hello) {
    return hello.getRunsCount() == 0 ? 0 : hello.getRuns(hello.getRunsCount() - 1).getId();
  }

  private boolean hasDeparted(int node) {
    Membership.Node known = membership.get().nodes().get(node);
    return isLost.test(node) || (known != null && known.state() == Membership.State.REMOVED);
  }

  // ---- Raft

  @Override
  public byte[] stamp(int receiver) {
    NodeRun known =
        Objects.requireNonNullElse(history.latestOf(receiver), NodeRun.getDefaultInstance());
    return ByteBuffer.allocate(STAMP_BYTES)
        .putLong(history.current().getId())
        .putLong(known.getIncarnation())
        .putLong(known.getId())
        .putLong(known.getTicks())
        .array();
  }

  @Override
  public @Nullable String findRefusal(int sender, byte[] stamp) {
    if (stamp.length < STAMP_BYTES) {
      return "node " + sender + " runs a release that is too old: upgrade it";
    }
    ByteBuffer fields = ByteBuffer.wrap(stamp);
    long id = fields.getLong();
    NodeRun known =
        NodeRun.newBuilder()
            .setIncarnation(fields.getLong())
            .setId(fields.getLong())
            .setTicks(fields.getLong())
            .build();
    if (sender > 0 && !hasDeparted(sender)) {
      String fork = checkOwnDirectory(sender, known);
      if (fork != null) {
        return fork;
      }
    }
    return isAdmitted(sender, id)
        ? ownRefusal
        : "this process of node " + sender + " is not admitted: it needs a link first";
  }

  private boolean isAdmitted(int node, long id) {
    PeerLink link = links.peer(node);
    Hello holder = link == null ? null : link.hello();
    if (holder != null) {
      return runId(holder) == id;
    }
    if (hasDeparted(node)) {
      return true; // Until its groups have removed it, their majorities may need it.
    }
    if (membership.get().level() < Release.LOWEST_SERVED_LEVEL) {
      // The cluster may have nodes of a release that is too old, and only a hello tells that.
      return Long.valueOf(id).equals(admitted.get(node));
    }
    NodeRun known = history.latestOf(node);
    return known == null || id == admitted.getOrDefault(node, known.getId());
  }

  // ---- this process

  /**
   * Ends this process if its data is outdated. Returns a reason if the witness is refused instead.
   */
  private @Nullable String checkOwnDirectory(int witness, NodeRun known) {
    String secondCluster = checkSecondCluster(witness, known);
    if (secondCluster != null) {
      return secondCluster;
    }
    List<NodeRun> runs = history.own();
    if (ownRefusal != null || RunHistory.covers(runs, known)) {
      return null;
    }
    if (RunHistory.hasServedSince(runs, known)) {
      return "the cluster has gone on with older data of node %d than node %d remembers, so their messages differ. Keep the files of node %d, and replace that node"
          .formatted(config.nodeId(), witness, witness);
    }
    if (RunHistory.isNew(runs)) {
      ownRefusal = "node " + config.nodeId() + " starts again with a later incarnation";
      listener.onOutdated(known.getIncarnation());
    } else {
      stop(
          "the data directory of node %d is an older copy: node %d has seen later data of it. With this copy the cluster could lose confirmed messages. Start the node with its latest data directory, or replace it by a node with an empty one. If several nodes say this, empty none of them, and delete the file cluster/runs on all nodes"
              .formatted(config.nodeId(), witness));
    }
    return null;
  }

  private void stop(String reason) {
    ownRefusal = reason;
    listener.onRefused(reason);
  }

  @Override
  public List<Problem> problems() {
    List<Problem> problems = new ArrayList<>();
    for (PeerLink link : links.peers()) {
      String reason = link.refusal();
      if (reason != null) {
        problems.add(
            Problem.notice(
                Problem.Kind.NODE_REFUSED,
                link.node(),
                null,
                "node %d has no link to node %d: %s"
                    .formatted(config.nodeId(), link.node(), reason)));
      }
    }
    Membership current = membership.get();
    for (ClusterConfig.Node node : config.nodes()) {
      if (!current.nodes().containsKey(node.id())
          && NodeAdmission.findOtherAt(current, node.id(), node.host(), node.raftPort()) == null) {
        problems.add(
            Problem.notice(
                Problem.Kind.NODE_MISSING,
                node.id(),
                null,
                "node %d of cluster.nodes has not joined: start it with an empty data directory"
                    .formatted(node.id())));
      }
    }
    return problems;
  }
}
