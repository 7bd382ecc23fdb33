package io.quorate.raftqueue.link;

import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.JoinReply;
import io.quorate.link.v1.JoinRequest;
import io.quorate.link.v1.Ping;
import io.quorate.link.v1.ToNode;
import io.quorate.raftqueue.api.cluster.ReleaseException;
import java.util.concurrent.CompletableFuture;

/**
 * Receives the events of all links. Calls for one link come one at a time. Implementations must not
 * block.
 */
public interface LinkListener {

  /** Another node has opened a link to this node. */
  void inboundOpened(InboundLink link);

  void received(InboundLink link, ToNode message);

  /** An inbound link that was full has room for deliveries again. Called on a network thread. */
  void inboundHasRoom(InboundLink link);

  void inboundClosed(InboundLink link);

  /**
   * A node asks to become a member. The reply fails with a {@link
   * io.quorate.raftqueue.api.failure.RefusedException}: PRECONDITION_FAILED if it cannot, else it
   * may ask again.
   */
  CompletableFuture<JoinReply> join(JoinRequest request);

  /** This node's link to another node is up. */
  void outboundOpened(PeerLink link);

  void received(PeerLink link, FromNode message);

  void outboundClosed(PeerLink link);

  /** Returns the level of the cluster; 0 if this node does not know it yet. */
  int level();

  /**
   * Returns the {@link io.quorate.raftqueue.api.cluster.ClusterId}; empty if this node knows none
   * yet.
   */
  String clusterId();

  /**
   * Another node says that the cluster has a level which this release does not support. This node
   * must stop.
   */
  void releaseRefused(ReleaseException reason);

  /** Returns the alarms and the clock of this node, which every ping and pong carries. */
  Ping ping();

  /** Another node has sent a ping or a pong. */
  void pinged(int node, Ping ping);

  /**
   * Another node has sent the time of its clock.
   *
   * @param clockMs milliseconds since 1970
   * @param ageNanos how long ago it read its clock, at most
   */
  void clockRead(int node, long clockMs, long ageNanos);

  default LinkGuard guard() {
    return LinkGuard.NONE;
  }
}
