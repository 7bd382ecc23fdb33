package io.quorate.raftqueue.cluster.peer;

import io.quorate.link.v1.BytesOfVhosts;
import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.Ping;
import io.quorate.link.v1.UsageQuery;
import io.quorate.link.v1.UsageReply;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.memory.VhostBytes;
import io.quorate.raftqueue.link.PeerLink;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;

/**
 * What clients use on the other nodes, for the limits of users and virtual hosts. The nodes are
 * asked each time: a count that comes with the pings would let a burst of clients pass.
 * Thread-safe.
 */
public final class PeerUsage {

  private final NodeLinks links;
  private final NodeRpc rpc;
  private final Members members;
  private final VhostBytes vhostBytes = new VhostBytes();
  private volatile ToLongFunction<String> ownCounts = what -> 0;

  public PeerUsage(NodeLinks links, Members members, NodeRpc rpc) {
    this.links = links;
    this.rpc = rpc;
    this.members = members;
  }

  /** Bytes come with the pings, since no publish can wait for other nodes. */
  public VhostBytes vhostBytes() {
    return vhostBytes;
  }

  public void report(Ping.Builder ping) {
    if (vhostBytes.quotas().isEmpty()) {
      return;
    }
    vhostBytes.removeIf(
        shard ->
            shard >= 0
                ? !members.current().shards().containsKey(shard)
                : !links.isReachable(QueueRef.nodeOfLocalShard(shard)));
    vhostBytes
        .own()
        .forEach(
            (shard, bytes) ->
                ping.putVhostBytes(shard, BytesOfVhosts.newBuilder().putAllBytes(bytes).build()));
  }

  public void read(Ping ping) {
    ping.getVhostBytesMap().forEach((shard, of) -> vhostBytes.onReport(shard, of.getBytesMap()));
  }

  public void setOwnCounts(ToLongFunction<String> counts) {
    ownCounts = counts;
  }

  /** Never fails: the clients of a node that does not reply must be able to come here. */
  public CompletableFuture<Long> count(String what) {
    CompletableFuture<Long> sum = CompletableFuture.completedFuture(0L);
    for (PeerLink link : links.peers()) {
      if (!members.isStandby(link.node())) {
        sum = sum.thenCombine(rpc.usage(link.node(), what).exceptionally(failure -> 0L), Long::sum);
      }
    }
    return sum;
  }

  public FromNode reply(UsageQuery query) {
    return FromNode.newBuilder()
        .setUsage(
            UsageReply.newBuilder()
                .setId(query.getId())
                .setCount(ownCounts.applyAsLong(query.getWhat())))
        .build();
  }
}
