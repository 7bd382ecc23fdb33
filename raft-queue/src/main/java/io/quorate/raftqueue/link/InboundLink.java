package io.quorate.raftqueue.link;

import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.FromShard;
import io.quorate.link.v1.Hello;
import io.quorate.link.v1.Ping;
import io.quorate.link.v1.ProcessRefusal;
import io.quorate.link.v1.ToNode;
import io.quorate.raftqueue.queue.leader.consumers.FrontendRoute;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A link that another node has opened. The other node's frontends send requests on it, and this
 * node's shards send replies and deliveries. Thread-safe.
 */
public final class InboundLink implements FrontendRoute, LinkStream.Listener<ToNode> {

  private static final Logger LOG = LoggerFactory.getLogger(InboundLink.class);

  private final LinkServer server;
  private final SendQueue<FromNode> queue;
  private final LinkMonitor monitor;

  /** Null until the other node has introduced itself. */
  private volatile @Nullable Hello peer;

  private volatile boolean closed;

  InboundLink(LinkServer server) {
    this.server = server;
    this.monitor = new LinkMonitor(server.settings());
    this.queue =
        new SendQueue<>(
            server.settings().get(LinkSettings.QUEUE_BYTES),
            LinkBudget::isPaced,
            () -> server.listener().inboundHasRoom(this));
  }

  /** Creates the handler of the connection. */
  LinkStream<ToNode> createStream() {
    return new LinkStream<>(false, queue, ToNode.parser(), this);
  }

  /** Returns the number of the other node; 0 until it has introduced itself. */
  public int node() {
    Hello hello = peer;
    return hello == null ? 0 : hello.getNode();
  }

  /** Returns whether the other node only tests its direct route with this link. */
  boolean isProbe() {
    Hello hello = peer;
    return hello != null && hello.getIsProbe();
  }

  /** Returns whether the same process has given up the other link and then opened this one. */
  boolean replaces(InboundLink other) {
    Hello own = peer;
    Hello earlier = other.peer;
    return own != null
        && earlier != null
        && own.getNode() == earlier.getNode()
        && own.getIncarnation() == earlier.getIncarnation()
        && own.getIsProbe() == earlier.getIsProbe()
        && own.getConnection() > earlier.getConnection();
  }

  /** Returns why the link must be closed, or null if it works. */
  @Nullable String findFailure() {
    Hello hello = peer;
    String otherCluster =
        hello == null ? null : LinkIdentity.findOtherCluster(hello, server.listener());
    if (otherCluster != null) {
      return otherCluster;
    }
    ProcessRefusal refusal = hello == null ? null : server.listener().guard().check(hello, false);
    return refusal != null ? refusal.getReason() : monitor.findFailure(queue);
  }

  /** Returns the bytes of the queued outbound messages. */
  public long queuedBytes() {
    return queue.queuedBytes();
  }

  @Override
  public boolean hasRoom(long reservedBytes) {
    return queue.hasRoom(reservedBytes);
  }

  @Override
  public void send(FromShard message) {
    send(FromNode.newBuilder().setFromShard(message).build());
  }

  public void send(FromNode message) {
    if (!queue.send(message)) {
      server.closeOverflowed(this);
    }
  }

  @Override
  public void received(ToNode message) {
    if (closed) {
      return;
    }
    if (peer == null && !message.hasHello()) {
      return;
    }
    if (!LinkProtocol.isKnown(message)) {
      LOG.error("link from node {} closed: message of unknown kind; this is a defect", node());
      close();
      return;
    }
    switch (message.getKindCase()) {
      case HELLO -> {
        if (peer == null) {
          acceptHello(message.getHello());
        }
      }
      case PING -> {
        server.listener().pinged(node(), message.getPing());
        Ping.Builder pong = server.listener().ping().toBuilder();
        pong.setAskedNanos(message.getPing().getAskedNanos());
        queue.sendFirst(FromNode.newBuilder().setPong(pong).build());
      }
      default -> server.listener().received(this, message);
    }
  }

  @Override
  public void progressed() {
    if (peer != null) { // so the link times out without an introduction
      monitor.recordReceived();
    }
  }

  private void acceptHello(Hello hello) {
    LinkIdentity.Mismatch mismatch = server.identity().findMismatch(hello, 0, server.listener());
    Hello.Builder own = server.identity().hello(server.listener()).toBuilder();
    if (mismatch == null) {
      LinkGuard guard = server.listener().guard();
      guard.introduce(own, hello.getNode());
      ProcessRefusal refusal = guard.check(hello, false);
      if (refusal != null) {
        own.setRefusal(refusal);
        mismatch = new LinkIdentity.Mismatch(refusal.getReason(), false);
      }
    } else if (mismatch.isOtherCluster()) {
      server.listener().guard().onOtherCluster(hello);
    }
    FromNode reply = FromNode.newBuilder().setHello(own).build();
    if (mismatch != null) {
      server.logRejection(hello.getNode(), mismatch.reason());
      queue.closeWith(reply);
      return;
    }
    monitor.recordReceived();
    send(reply);
    queue.enableParts();
    peer = hello;
    server.linkOpened(this);
  }

  @Override
  public void ended() {
    close();
  }

  /** Closes the link. */
  void close() {
    closed = true;
    queue.close();
    server.linkClosed(this);
  }
}
