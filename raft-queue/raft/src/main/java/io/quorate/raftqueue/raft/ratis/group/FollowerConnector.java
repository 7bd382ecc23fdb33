package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.raft.ratis.peers.PeerAddresses;
import io.quorate.raftqueue.raft.ratis.peers.RaftIdentity;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.raftqueue.raft.ratis.stream.LeaderStream;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens a leader's streams to one follower, with growing pauses after failures. */
final class FollowerConnector {
  private static final Logger LOG = LoggerFactory.getLogger(StreamLogAppender.class);

  private static final int RECONNECT_MS = 5;
  private static final int RECONNECT_MAX_MS = 250;

  private final String name;
  private final RaftPeerId follower;
  private final PeerAddresses addresses;
  private final RatisConfig config;

  private volatile boolean failureLogged;

  // The appender's own thread only.
  private int backoffMs = RECONNECT_MS;
  private long reconnectNanos = System.nanoTime();

  FollowerConnector(String name, RaftPeerId follower, PeerAddresses addresses, RatisConfig config) {
    this.name = name;
    this.follower = follower;
    this.addresses = addresses;
    this.config = config;
  }

  /** Opens the stream for appends. Returns null if that fails or must wait. */
  @Nullable LeaderStream connect(LeaderStream.Listener listener) {
    if (reconnectNanos - System.nanoTime() > 0) {
      return null;
    }
    reconnectNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(backoffMs);
    backoffMs = Math.min(RECONNECT_MAX_MS, 2 * backoffMs);
    try {
      return open(name + "-replies", listener);
    } catch (IOException e) {
      logFailure(e);
      return null;
    }
  }

  /** Returns the time until {@link #connect} tries again. */
  long waitMs() {
    return Math.max(1, TimeUnit.NANOSECONDS.toMillis(reconnectNanos - System.nanoTime()));
  }

  /** The follower has replied on the current stream. */
  void onWorking() {
    backoffMs = RECONNECT_MS;
    if (failureLogged) {
      failureLogged = false;
      LOG.info("{}: the follower replies again", name);
    }
  }

  /** Any thread. */
  LeaderStream open(String thread, LeaderStream.Listener listener) throws IOException {
    return LeaderStream.open(addresses.route(follower), config.key(), thread, listener);
  }

  /** Returns whether another node than the follower has replied. Any thread. */
  boolean isOtherNode(RaftRpcReplyProto header) {
    String wrongReplier = RaftIdentity.findWrongReplier(follower, header);
    if (wrongReplier != null) {
      logFailure(new IOException(wrongReplier));
    }
    return wrongReplier != null;
  }

  /** Logs the first of several consecutive failures. Any thread. */
  void logFailure(IOException cause) {
    if (!failureLogged) {
      failureLogged = true;
      LOG.info("{}: connection failed, retrying: {}", name, cause.toString());
    }
  }
}
