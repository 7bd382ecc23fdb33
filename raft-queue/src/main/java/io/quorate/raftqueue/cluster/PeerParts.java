package io.quorate.raftqueue.cluster;

import io.quorate.raftqueue.cluster.health.StandbyLag;
import io.quorate.raftqueue.cluster.peer.DiskSpace;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.cluster.peer.NodeLinks;
import io.quorate.raftqueue.cluster.peer.NodeRpc;
import io.quorate.raftqueue.cluster.peer.PeerUsage;
import io.quorate.raftqueue.cluster.peer.Standings;
import java.io.IOException;

/** What a node knows about the other nodes, and its means to ask them. */
record PeerParts(
    Members members,
    LeaderDirectory leaders,
    NodeLinks links,
    Standings standings,
    NodeRpc rpc,
    PeerUsage usage,
    StandbyLag standbyLag,
    DiskSpace diskSpace) {

  static PeerParts create(NodeBasics self) throws IOException {
    Members members = new Members(self.config(), self.catalog());
    LeaderDirectory leaders = new LeaderDirectory();
    NodeLinks links = new NodeLinks(self.id(), leaders);
    Standings standings = new Standings(self.id(), self.groups());
    NodeRpc rpc = new NodeRpc(links, standings);
    return new PeerParts(
        members,
        leaders,
        links,
        standings,
        rpc,
        new PeerUsage(links, members, rpc),
        new StandbyLag(self.id(), members, self.groups(), leaders, rpc),
        new DiskSpace());
  }
}
