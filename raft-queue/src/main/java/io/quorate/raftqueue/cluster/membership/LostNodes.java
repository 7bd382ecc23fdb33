package io.quorate.raftqueue.cluster.membership;

import io.quorate.link.v1.RecoveryReply;
import io.quorate.raftqueue.api.Membership;
import io.quorate.raftqueue.api.Membership.State;
import io.quorate.raftqueue.api.system.DurableFiles;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.cluster.peer.NodeLinks;
import io.quorate.raftqueue.cluster.peer.NodeRpc;
import io.quorate.raftqueue.raft.Checksums;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.RaftNode;
import io.quorate.raftqueue.raft.StoredReplica;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The nodes that are gone for good, and the recovery of groups that lost their majority with them
 * (decision 0040). Thread-safe.
 *
 * <p>The setting {@code cluster.lost} starts a recovery, before the groups of this node start. The
 * nodes that it names are then stored, and have no connection to this node any more.
 */
public final class LostNodes {

  private static final Logger LOG = LoggerFactory.getLogger(LostNodes.class);

  private static final String FILE = "lost-nodes";
  private static final long POLL_MS = 200;
  private static final long REPORT_MS = 5_000;

  /** Time without a connection after which a lost node counts as stopped. */
  private static final long SILENCE_MS = 3_000;

  private static final Comparator<RecoveryReply.Replica> BY_LAST_ENTRY =
      Comparator.comparingLong(RecoveryReply.Replica::getTerm)
          .thenComparingLong(RecoveryReply.Replica::getIndex);

  private final int self;
  private final Path file;

  /** The nodes that the setting names. */
  private final List<Integer> named;

  /** All lost nodes, as stored. */
  private volatile Set<Integer> nodes;

  /** What this node had on its disk when it started; null unless it started with the setting. */
  private volatile @Nullable Map<Integer, StoredReplica> stored;

  /** The groups that this node has continued alone since it started. */
  private final Set<Integer> continued = ConcurrentHashMap.newKeySet();

  private long nextReportNanos = System.nanoTime();

  /** The groups with a replica on this node. */
  private final Map<Integer, RaftGroup> groups;

  /**
   * @param groups the groups with a replica on this node, as they start and end
   */
  public LostNodes(ClusterConfig config, Map<Integer, RaftGroup> groups) throws IOException {
    this.self = config.nodeId();
    this.groups = groups;
    this.file = config.dataDir().resolve(FILE);
    this.named = config.settings().get(ClusterSettings.LOST);
    this.nodes =
        Files.exists(file)
            ? Stream.of(Files.readString(file).split(","))
                .map(Integer::valueOf)
                .collect(Collectors.toUnmodifiableSet())
            : Set.of();
    if (named.contains(self)) {
      throw new IllegalArgumentException("cluster.lost: expected other nodes, got " + self);
    }
  }

  /** Whether this node must recover before its groups start. */
  public boolean areNamed() {
    return !named.isEmpty();
  }

  /** Whether the cluster has ever lost nodes, as far as this node knows. */
  public boolean exist() {
    return areNamed() || !nodes.isEmpty();
  }

  public boolean contains(int node) {
    return nodes.contains(node);
  }

  public Set<Integer> nodes() {
    return nodes;
  }

  // ---- recovery

  /**
   * Decides for each group without a majority which replica continues. Blocks until all remaining
   * nodes have told what they have. Can be repeated after a crash at any moment.
   *
   * @param raft its port is open, and its groups have not started
   * @param links connected to all nodes that this one knows, also to the lost ones if they run
   * @param known the last membership that this node knew
   * @param callBack connects to a node that has connected to this one, at the address that it tells
   */
  public void recover(
      RaftNode raft, NodeLinks links, NodeRpc rpc, Membership known, IntConsumer callBack)
      throws IOException, InterruptedException {
    long beginNanos = System.nanoTime();
    Map<Integer, StoredReplica> found = new TreeMap<>();
    for (int group = RaftGroup.CATALOG; group < ClusterSettings.MAX_SHARDS; group++) {
      if (raft.isStored(group)) {
        found.put(group, raft.readStored(group));
      } else {
        raft.forgetCopy(group);
      }
    }
    boolean isFirstAttempt = !nodes.containsAll(named);
    if (isFirstAttempt) {
      awaitSilence(links);
      Set<Integer> all = new TreeSet<>(nodes);
      all.addAll(named);
      DurableFiles.write(file, text(all));
      nodes = Collections.unmodifiableSet(all);
    }
    raft.refuse(nodes);
    nodes.forEach(links::removePeer);
    for (Map.Entry<Integer, StoredReplica> group : found.entrySet()) {
      if (!group.getValue().isPartial()) {
        raft.acceptLoss(group.getKey(), group.getValue(), nodes);
      }
    }
    stored = found;

    Map<Integer, StoredReplica> affected = new TreeMap<>(found);
    // A partial replica cannot tell whether its group has a majority. But a copy that began after
    // the recovery must not compete with replicas that are running.
    affected
        .values()
        .removeIf(
            replica -> replica.hasMajorityWithout(nodes) && !(replica.isPartial() && areIn(known)));
    if (isFirstAttempt || areIn(known)) {
      Map<Integer, StoredReplica> others = new TreeMap<>(found);
      others.keySet().removeAll(affected.keySet());
      affected.putAll(findDeserted(others, known, links, rpc, callBack));
    }
    if (!affected.isEmpty()) {
      // Nodes that this one does not know need time to connect, also in a repeated recovery.
      TimeUnit.NANOSECONDS.sleep(
          beginNanos + TimeUnit.MILLISECONDS.toNanos(SILENCE_MS) - System.nanoTime());
      Map<Integer, RecoveryReply> replies =
          awaitOthers(found.values(), known, links, rpc, callBack);
      for (Map.Entry<Integer, StoredReplica> group : affected.entrySet()) {
        recover(group.getKey(), group.getValue(), replies, raft);
      }
    }
  }

  /** Waits until no lost node can be reached: their messages could contradict the recovery. */
  private void awaitSilence(NodeLinks links) throws InterruptedException {
    long silentSince = System.nanoTime();
    while (System.nanoTime() - silentSince < TimeUnit.MILLISECONDS.toNanos(SILENCE_MS)) {
      Thread.sleep(POLL_MS);
      for (int node : named) {
        if (links.isReachable(node) || links.isConnected(node)) {
          silentSince = System.nanoTime();
          report(
              "node "
                  + node
                  + " is running, but cluster.lost names it: stop it for good, or start this node"
                  + " without the setting");
        }
      }
    }
  }

  /**
   * Returns the replicas whose majority needs nodes that have deleted theirs. A replica that has
   * missed this change of the members would wait for their votes for ever.
   *
   * @param replicas each has a majority without the lost nodes, as far as it knows
   */
  private Map<Integer, StoredReplica> findDeserted(
      Map<Integer, StoredReplica> replicas,
      Membership known,
      NodeLinks links,
      NodeRpc rpc,
      IntConsumer callBack)
      throws InterruptedException {
    Map<Integer, StoredReplica> open = new TreeMap<>(replicas);
    Map<Integer, StoredReplica> deserted = new TreeMap<>();
    Set<Integer> asked = new TreeSet<>();
    known.present().forEach(node -> asked.add(node.id()));
    replicas.values().forEach(replica -> asked.addAll(replica.holders()));
    while (!open.isEmpty()) {
      asked.addAll(callBackUnknown(known, links, callBack));
      asked.removeAll(nodes);
      asked.remove(self);
      Map<Integer, RecoveryReply> replies = NodeRpc.gather(asked, rpc::storedReplicas).join();
      for (Map.Entry<Integer, StoredReplica> entry : Map.copyOf(open).entrySet()) {
        int group = entry.getKey();
        StoredReplica own = entry.getValue();
        Set<Integer> without = new TreeSet<>(nodes);
        replies.forEach(
            (node, reply) -> {
              if (reply.getReplicasList().stream().noneMatch(told -> told.getGroup() == group)) {
                without.add(node);
              }
            });
        Set<Integer> doubtful = new TreeSet<>(own.holders());
        doubtful.remove(self);
        doubtful.removeAll(replies.keySet());
        doubtful.addAll(without);
        if (own.isPartial()
            || own.hasMajorityWithout(doubtful)
            || findLast(group, own, replies).getKey() != self) {
          open.remove(group);
        } else if (!own.hasMajorityWithout(without)) {
          open.remove(group);
          deserted.put(group, own);
        } else {
          doubtful.removeAll(without);
          reportWaiting(doubtful.iterator().next());
        }
      }
      if (!open.isEmpty()) {
        Thread.sleep(POLL_MS);
      }
    }
    return deserted;
  }

  /** Connects to the nodes that have joined while this node was away, and returns them. */
  private static List<Integer> callBackUnknown(
      Membership known, NodeLinks links, IntConsumer callBack) {
    List<Integer> unknown = new ArrayList<>(links.connectedFrontends());
    unknown.removeAll(known.nodes().keySet());
    unknown.forEach(callBack::accept);
    return unknown;
  }

  /**
   * Waits for the replies of all nodes that may have replicas. They have started with the same
   * setting: so no process has deliveries or sessions from before.
   */
  private Map<Integer, RecoveryReply> awaitOthers(
      Collection<StoredReplica> found,
      Membership known,
      NodeLinks links,
      NodeRpc rpc,
      IntConsumer callBack)
      throws InterruptedException {
    Set<Integer> members = new TreeSet<>();
    // After a crash in the recovery, the replicas may no longer name the other nodes.
    known.present().forEach(node -> members.add(node.id()));
    for (StoredReplica replica : found) {
      // A partial replica can name nodes that were removed long ago.
      replica.holders().stream()
          .filter(node -> !replica.isPartial() || !known.nodes().containsKey(node))
          .forEach(members::add);
    }
    Map<Integer, RecoveryReply> replies = new HashMap<>();
    while (true) {
      members.addAll(callBackUnknown(known, links, callBack));
      Set<Integer> asked = new TreeSet<>(members);
      asked.removeAll(nodes);
      asked.remove(self);
      Map<Integer, CompletableFuture<RecoveryReply>> pending = new HashMap<>();
      asked.forEach(node -> pending.put(node, rpc.storedReplicas(node)));
      pending.forEach(
          (node, reply) -> {
            RecoveryReply told = reply.exceptionally(failure -> null).join();
            if (told != null && told.getLostList().containsAll(named)) {
              replies.put(node, told);
              told.getReplicasList().forEach(replica -> members.addAll(replica.getMembersList()));
            }
          });
      members.removeAll(nodes);
      members.remove(self);
      if (replies.keySet().containsAll(members)) {
        return replies;
      }
      members.stream()
          .filter(node -> !replies.containsKey(node))
          .findFirst()
          .ifPresent(this::reportWaiting);
      Thread.sleep(POLL_MS);
    }
  }

  private void reportWaiting(int node) {
    report(
        "waiting for node "
            + node
            + ": start it with cluster.lost = "
            + text(named)
            + " too, or add it to the setting if it is gone for good");
  }

  private void report(String problem) {
    if (System.nanoTime() - nextReportNanos >= 0) {
      LOG.warn("{}", problem);
      nextReportNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(REPORT_MS);
    }
  }

  private static String text(Collection<Integer> numbers) {
    return numbers.stream().map(String::valueOf).collect(Collectors.joining(","));
  }

  private void recover(
      int group, StoredReplica own, Map<Integer, RecoveryReply> replies, RaftNode raft)
      throws IOException {
    Map.Entry<Integer, RecoveryReply.Replica> last = findLast(group, own, replies);
    if (last.getKey() == self) {
      continued.add(group);
      raft.continueAlone(group);
      LOG.warn(
          "{}: continues with the replica of this node, written until {}. {}",
          Members.groupName(group),
          Instant.ofEpochMilli(own.writtenMs()),
          // If the members that it knows have a majority, it has missed a change of them.
          own.isInEveryMajority(nodes) && !own.hasMajorityWithout(nodes)
              ? "It has all confirmed operations"
              : "Confirmed operations that it had not received are missing");
    } else if (mayNeedVote(own, last.getValue())) {
      if (own.isPartial()) {
        raft.acceptLossAfter(group, last.getValue().getTerm(), last.getValue().getIndex());
      }
    } else {
      LOG.warn(
          "{}: node {} has the last entry. The replica of this node is replaced; its files are in"
              + " {}",
          Members.groupName(group),
          last.getKey(),
          raft.setAside(group));
    }
  }

  /**
   * Whether the group may go on with its members, of which this node is one. A replica that has
   * missed changes cannot tell that by itself, and an empty one would not vote.
   */
  private boolean mayNeedVote(StoredReplica own, RecoveryReply.Replica last) {
    return !own.namesOnly(self)
        && (own.hasMajorityWithout(nodes)
            || (last.getHasMajority() && last.getMembersList().contains(self)));
  }

  /**
   * Returns the node whose replica has the last entry, and so everything that others have. A node
   * that did not know this one may have continued already, and then stays the only one.
   */
  private Map.Entry<Integer, RecoveryReply.Replica> findLast(
      int group, StoredReplica own, Map<Integer, RecoveryReply> replies) {
    Map<Integer, RecoveryReply.Replica> replicas = new TreeMap<>();
    replicas.put(self, encode(group, own));
    replies.forEach(
        (node, reply) ->
            reply.getReplicasList().stream()
                .filter(replica -> replica.getGroup() == group)
                .forEach(replica -> replicas.put(node, replica)));
    return replicas.entrySet().stream()
        .max(
            Comparator.<Map.Entry<Integer, RecoveryReply.Replica>, Boolean>comparing(
                    replica -> replica.getValue().getIsAlone())
                .thenComparing(Map.Entry::getValue, BY_LAST_ENTRY)
                .thenComparing(
                    Map.Entry.<Integer, RecoveryReply.Replica>comparingByKey().reversed()))
        .orElseThrow();
  }

  private RecoveryReply.Replica encode(int group, StoredReplica replica) {
    return RecoveryReply.Replica.newBuilder()
        .setGroup(group)
        .setTerm(replica.term())
        .setIndex(replica.index())
        .addAllMembers(replica.isPartial() ? List.of() : replica.holders())
        .setIsAlone(continued.contains(group) || (replica.namesOnly(self) && !replica.isPartial()))
        .setHasMajority(!replica.isPartial() && replica.hasMajorityWithout(nodes))
        .build();
  }

  /** False until a recovery has read the replicas. Others would take them for lost. */
  public boolean canReply() {
    return !areNamed() || stored != null;
  }

  /** What this node tells another one that recovers. */
  public RecoveryReply reply(long id) {
    RecoveryReply.Builder reply = RecoveryReply.newBuilder().setId(id);
    Map<Integer, StoredReplica> found = stored;
    if (found == null) {
      groups
          .keySet()
          .forEach(group -> reply.addReplicas(RecoveryReply.Replica.newBuilder().setGroup(group)));
    } else {
      Map<Integer, RecoveryReply.Replica> replicas = new TreeMap<>();
      found.forEach((group, replica) -> replicas.put(group, encode(group, replica)));
      groups.forEach((group, replica) -> addProgress(replica, replicas));
      reply.addAllLost(nodes).addAllReplicas(replicas.values());
    }
    return reply.build();
  }

  /** A running replica may have grown since the start of this node, or be new. */
  private static void addProgress(RaftGroup running, Map<Integer, RecoveryReply.Replica> replicas) {
    Checksums sums = running.checksums();
    if (sums == null || sums.applied().index() < 0) {
      return;
    }
    Checksums.Position applied = sums.applied();
    RecoveryReply.Replica atStart =
        replicas.getOrDefault(running.id(), RecoveryReply.Replica.getDefaultInstance());
    RecoveryReply.Replica now =
        atStart.toBuilder()
            .setGroup(running.id())
            .setTerm(applied.term())
            .setIndex(applied.index())
            .build();
    if (BY_LAST_ENTRY.compare(now, atStart) > 0) {
      replicas.put(running.id(), now);
    }
  }

  // ---- membership

  /**
   * How many nodes are lost or removed. Each recovery raises this count, also if the catalog goes
   * back.
   */
  public int countDeparted(Membership membership) {
    Set<Integer> departed = new TreeSet<>(nodes);
    membership.nodes().values().stream()
        .filter(node -> node.state() == State.REMOVED)
        .forEach(node -> departed.add(node.id()));
    return departed.size();
  }

  /** Whether the membership still has lost nodes. */
  boolean areIn(Membership current) {
    return current.present().stream().anyMatch(node -> contains(node.id()));
  }

  /** Returns the membership without the lost nodes; null if another node has not replied. */
  CompletableFuture<@Nullable Membership> removeFrom(Membership current, NodeRpc rpc) {
    List<Integer> remaining =
        current.present().stream().map(Membership.Node::id).filter(id -> !contains(id)).toList();
    return NodeRpc.gather(
            remaining,
            node ->
                node == self
                    ? CompletableFuture.completedFuture(reply(0))
                    : rpc.storedReplicas(node))
        .thenApply(
            replies -> {
              for (int node : remaining) {
                if (!replies.containsKey(node)) {
                  report("waiting for node " + node + ", to remove nodes " + text(nodes));
                }
              }
              return replies.size() == remaining.size()
                  ? LossPlanner.without(current, nodes, self, replies)
                  : null;
            });
  }
}
