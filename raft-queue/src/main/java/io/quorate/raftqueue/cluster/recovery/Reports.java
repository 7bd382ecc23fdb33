package io.quorate.raftqueue.cluster.recovery;

import io.quorate.link.v1.NodeReport;
import io.quorate.link.v1.RecoveryPlan;
import io.quorate.link.v1.RecoveryQuery;
import io.quorate.link.v1.RecoveryReply;
import io.quorate.link.v1.ReplicaReport;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.cluster.peer.NodeLinks;
import io.quorate.raftqueue.cluster.peer.NodeRpc;
import io.quorate.raftqueue.link.PeerLink;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.RaftNode;
import io.quorate.raftqueue.raft.ReplicaSummary;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** Makes the report of this node, and asks the other nodes for theirs. Thread-safe. */
public final class Reports {

  private final int self;
  private final RecoveryRecord record;
  private final RaftNode raft;
  private final Members members;
  private final NodeLinks links;
  private final NodeRpc rpc;
  private final IntConsumer callBack;

  /** Whether the groups run, or will start without a recovery. */
  private volatile boolean isRunning;

  /** What the replicas had before the plan; null until a recovery has read them. */
  private volatile @Nullable NodeReport atRest;

  /**
   * @param callBack connects to a node that has connected to this one, at the address that it tells
   */
  public Reports(
      int self,
      RecoveryRecord record,
      RaftNode raft,
      Members members,
      NodeLinks links,
      NodeRpc rpc,
      IntConsumer callBack) {
    this.self = self;
    this.record = record;
    this.raft = raft;
    this.members = members;
    this.links = links;
    this.rpc = rpc;
    this.callBack = callBack;
    this.isRunning = !record.isDue();
  }

  /** Reads the replicas, which have not started. */
  void readAtRest() throws IOException {
    atRest = read().addAllOrder(record.order()).build();
  }

  public void onGroupsStarted() {
    isRunning = true;
  }

  private NodeReport.Builder read() throws IOException {
    Membership known = members.current();
    NodeReport.Builder report =
        NodeReport.newBuilder()
            .setNode(self)
            .addAllPresent(known.present().stream().map(Membership.Node::id).toList())
            .addAllDeparted(record.findDeparted(known));
    if (known.version() > 0) { // The settings of a node without data may be outdated.
      report.addAllShards(known.shards().keySet());
    }
    for (int group = RaftGroup.CATALOG; group < ClusterSettings.MAX_SHARDS; group++) {
      ReplicaSummary replica = raft.summarize(group);
      if (replica != null) {
        report.addReplicas(
            encode(replica).setGroup(group).setIsLeading(links.ledGroups().contains(group)));
      }
    }
    return report;
  }

  static ReplicaReport.Builder encode(ReplicaSummary replica) {
    ReplicaReport.Builder report =
        ReplicaReport.newBuilder()
            .setTerm(replica.term())
            .setIndex(replica.index())
            .addAllListeners(replica.listeners())
            .setWrittenMs(replica.writtenMs())
            .setIsPartial(replica.isPartial())
            .setIsCut(replica.isCut());
    replica.voters().forEach(voters -> report.addVotersBuilder().addAllNodes(voters));
    return report;
  }

  /**
   * Returns this node's reply to another one. Blocks.
   *
   * @return none until a recovery has read the replicas, because the asker would take them for lost
   */
  Optional<RecoveryReply> reply(int asker, RecoveryQuery query) throws IOException {
    NodeReport report = isRunning ? read().build() : atRest;
    if (report == null) {
      return Optional.empty();
    }
    if (query.getIsForPlan() && report.getOrderCount() > 0) {
      record.addAsker(asker);
    }
    RecoveryReply.Builder reply = RecoveryReply.newBuilder().setId(query.getId()).setReport(report);
    RecoveryPlan plan =
        record.sharedPlan(); // If it is null, this node makes none without the asker.
    return Optional.of((plan == null ? reply : reply.setPlan(plan)).build());
  }

  /**
   * Asks all nodes that this one knows or that have called it. Blocks while it reads this node.
   *
   * @param isForPlan see {@link RecoveryQuery}
   */
  CompletableFuture<Survey> survey(boolean isForPlan) throws IOException {
    Set<Integer> expected = new TreeSet<>(links.connectedFrontends());
    expected.removeIf(record::isRefused);
    expected.stream().filter(node -> !links.isReachable(node)).forEach(callBack::accept);
    expected.addAll(record.askers());
    Optional<RecoveryReply> own = reply(self, RecoveryQuery.getDefaultInstance());
    RecoveryQuery query = RecoveryQuery.newBuilder().setIsForPlan(isForPlan).build();
    return NodeRpc.gather(
            links.peers().stream().map(PeerLink::node).toList(), node -> rpc.recovery(node, query))
        .thenApply(
            replies -> {
              Map<Integer, RecoveryReply> all = new TreeMap<>(replies);
              own.ifPresent(reply -> all.put(self, reply));
              return new Survey(self, all, expected);
            });
  }

  /** Returns whether a process of a node is connected with this one, in either direction. */
  boolean isConnected(int node) {
    return links.isReachable(node) || links.isConnected(node);
  }
}
