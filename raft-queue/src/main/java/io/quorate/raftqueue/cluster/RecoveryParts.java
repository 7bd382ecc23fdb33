package io.quorate.raftqueue.cluster;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.cluster.recovery.LateNodes;
import io.quorate.raftqueue.cluster.recovery.Recovery;
import io.quorate.raftqueue.cluster.recovery.RecoveryOrders;
import io.quorate.raftqueue.cluster.recovery.RecoveryRecord;
import io.quorate.raftqueue.cluster.recovery.Reports;
import io.quorate.raftqueue.raft.ratis.RatisNode;
import java.util.function.IntConsumer;
import java.util.function.Supplier;

/** The parts with which a node continues after the loss of a majority. */
record RecoveryParts(Reports reports, Recovery steps, RecoveryOrders orders, LateNodes lateNodes) {

  /**
   * @param callBack connects to a node that has called this one
   */
  static RecoveryParts create(
      NodeBasics self,
      PeerParts peers,
      RatisNode raft,
      IntConsumer callBack,
      Supplier<Broker> broker) {
    RecoveryRecord losses = self.losses();
    Reports reports =
        new Reports(self.id(), losses, raft, peers.members(), peers.links(), peers.rpc(), callBack);
    Recovery steps = new Recovery(self.id(), losses, reports, raft, peers.links());
    RecoveryOrders orders =
        new RecoveryOrders(
            self.id(), losses, reports, peers.rpc(), self.background(), self.lifecycle()::fail);
    LateNodes lateNodes =
        new LateNodes(
            losses,
            peers.members(),
            peers.links(),
            raft,
            () -> broker.get().refreshCatalog(),
            self.background());
    self.problems().add(steps);
    self.problems().add(lateNodes);
    return new RecoveryParts(reports, steps, orders, lateNodes);
  }
}
