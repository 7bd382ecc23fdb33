package io.quorate.raftqueue.link;

import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.Hello;
import io.quorate.link.v1.Ping;
import io.quorate.link.v1.ProcessRefusal;
import io.quorate.link.v1.ToNode;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.cluster.ReleaseException;
import io.quorate.raftqueue.link.route.NodeTls;
import io.quorate.raftqueue.link.route.Route;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.thread.PeriodicTask;
import io.quorate.raftqueue.tls.ClusterKey;
import java.net.SocketAddress;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.thirdparty.io.netty.bootstrap.Bootstrap;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelFuture;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInitializer;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoop;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioSocketChannel;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's link to another node. Reconnects after a failure. Messages whose order matters must
 * be sent on the link's own thread, see {@link #execute}. Thread-safe.
 */
public final class PeerLink implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);

  /** Milliseconds between two pings. */
  public static final int PING_MS = 400;

  private static final int RECONNECT_MS = 100;
  private static final int RECONNECT_MAX_MS = 1_000;

  /** For so long a pending refusal is a usual step of a start with an empty data directory. */
  private static final long PENDING_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Numbers the connections, so that the other node can tell a late one from its successor. */
  private static final AtomicLong CONNECTIONS = new AtomicLong();

  /**
   * The answer to a ping.
   *
   * @param askedNanos when the ping was sent
   */
  record Pong(long askedNanos, Ping content) {}

  private final int node;
  private final LinkIdentity identity;
  private final LinkListener listener;
  private final SettingValues settings;
  private final String host;
  private final int port;
  private final @Nullable ClusterKey key;
  private final EventLoopGroup threads;

  /** Whether this link only tests the direct route. The listener hears nothing of it. */
  private final boolean isProbe;

  /** Sends and receives all messages. */
  private final EventLoop sender;

  // Written by the sender thread only.
  private volatile @Nullable Stream stream;
  private volatile boolean up;

  /** How the other node has introduced itself; null while the link is not up. */
  private volatile @Nullable Hello peer;

  // Sender thread only.
  private Route route;
  private int backoffMs = RECONNECT_MS;
  private boolean reconnecting;
  private long refusedNanos;
  private boolean isRefusalLogged;

  /** Why the last connection was refused, by either side. */
  private volatile @Nullable String refusal;

  private volatile boolean closed;

  public PeerLink(
      int node,
      String host,
      int port,
      @Nullable ClusterKey key,
      LinkIdentity identity,
      LinkListener listener,
      SettingValues settings) {
    this(node, host, port, key, identity, listener, settings, false);
  }

  private PeerLink(
      int node,
      String host,
      int port,
      @Nullable ClusterKey key,
      LinkIdentity identity,
      LinkListener listener,
      SettingValues settings,
      boolean isProbe) {
    this.node = node;
    this.identity = identity;
    this.listener = listener;
    this.settings = settings;
    this.host = host;
    this.port = port;
    this.route = Route.direct(host, port);
    this.key = key;
    if (key != null) {
      NodeTls.client(key); // takes long the first time, which must not count as silence
    }
    this.isProbe = isProbe;
    this.threads = new NioEventLoopGroup(1, DaemonThreads.named("quorate-link-" + node));
    this.sender = threads.next();
  }

  /** Starts a second link to the node, which stays direct and only has pings. */
  PeerLink startProbe() {
    PeerLink probe = new PeerLink(node, host, port, key, identity, listener, settings, true);
    probe.start();
    return probe;
  }

  public void start() {
    execute(this::connect);
    PeriodicTask.schedule(sender, PING_MS, "check of the link to node " + node, this::keepAlive);
  }

  /** Returns the number of the other node. */
  public int node() {
    return node;
  }

  /** Returns where the other node listens: {@code host:port}. */
  public String address() {
    return host + ":" + port;
  }

  Route directRoute() {
    return Route.direct(host, port);
  }

  /** Closes the connection, and opens one on another route at once. */
  void setRoute(Route next) {
    execute(
        () -> {
          route = next;
          replaceStream("its route has changed");
        });
  }

  /** Returns the resolved address of the other node; null unless the link is up and direct. */
  @Nullable SocketAddress directAddress() {
    Stream current = stream;
    return current == null || !current.identified || current.way.isRelayed()
        ? null
        : current.remoteAddress;
  }

  /** Returns when the other node has last sent something; null if the link is not up. */
  @Nullable Long heardNanos() {
    Stream current = stream;
    return current == null || !current.identified ? null : current.monitor.lastReceivedNanos();
  }

  /** Returns the last pong of the current connection, or null. */
  @Nullable Pong lastPong() {
    Stream current = stream;
    return current == null ? null : current.lastPong;
  }

  /** Returns how the other node has introduced itself; null if the link is not up. */
  public @Nullable Hello hello() {
    return peer;
  }

  /** Returns whether the process of that hello has answered a ping that was sent after a moment. */
  public boolean hasAnsweredSince(Hello process, long nanos) {
    Pong pong = lastPong();
    return pong != null && pong.askedNanos() - nanos > 0 && process.equals(peer);
  }

  /** Returns why the link is refused, by either side; null if it is up or nobody answers. */
  public @Nullable String refusal() {
    return refusal;
  }

  /** Ends the pause before the next attempt to connect. */
  public void connectNow() {
    execute(this::connect);
  }

  /** Closes the connection, and opens a new one at once. */
  public void reconnect(String reason) {
    execute(() -> replaceStream(reason));
  }

  private void replaceStream(String reason) {
    reconnecting = false; // a pause that has begun may be long
    backoffMs = RECONNECT_MS;
    Stream current = stream;
    if (current != null) {
      current.fail(reason);
    }
    connect();
  }

  public boolean isUp() {
    return up;
  }

  /** Returns what the other node runs; null if the link is not up. */
  public @Nullable Release release() {
    Hello hello = peer;
    return hello == null ? null : LinkIdentity.release(hello);
  }

  /** Runs a task on the link's sender thread. */
  public void execute(Runnable task) {
    try {
      sender.execute(
          () -> {
            try {
              task.run();
            } catch (RuntimeException e) {
              LOG.error("link to node {}: a task failed; this is a defect", node, e);
            }
          });
    } catch (RejectedExecutionException e) {
      LOG.debug("link to node {} is closed", node);
    }
  }

  /**
   * Sends a message if the link is up, else drops it. Never blocks. Messages that can be delayed
   * are sent only after {@link #takesMore} returned true.
   */
  public void send(ToNode message) {
    Stream current = stream;
    if (current != null && current.identified) {
      current.send(message);
    }
  }

  /**
   * Returns whether the send queue has room. If not, {@code resume} runs on the sender thread when
   * it has room again, unless the link breaks before.
   */
  public boolean takesMore(Runnable resume) {
    Stream current = stream;
    return current == null || current.queue.hasRoomOrNotify(() -> execute(resume));
  }

  /** See {@link SendQueue#isIdle}. */
  public boolean isIdle() {
    Stream current = stream;
    return current != null && current.queue.isIdle();
  }

  /** Returns the bytes of the queued outbound messages. */
  public long queuedBytes() {
    Stream current = stream;
    return current == null ? 0 : current.queue.queuedBytes();
  }

  private void connectAfterPause() {
    reconnecting = false;
    connect();
  }

  private void connect() {
    if (closed || stream != null) {
      return;
    }
    try {
      openStream();
    } catch (RuntimeException e) {
      LOG.warn("link to node {}: failed to connect, retrying: {}", node, e.toString());
      scheduleReconnect();
    }
  }

  private void openStream() {
    Stream opened = new Stream(route);
    stream = opened;
    Hello.Builder hello =
        identity.hello(listener).toBuilder()
            .setToNode(node)
            .setConnection(CONNECTIONS.incrementAndGet())
            .setIsProbe(isProbe);
    listener.guard().introduce(hello, node);
    opened.send(ToNode.newBuilder().setHello(hello).build());
    opened.connect();
  }

  private void scheduleReconnect() {
    if (!closed && !reconnecting) {
      reconnecting = true;
      sender.schedule(this::connectAfterPause, backoffMs, TimeUnit.MILLISECONDS);
      backoffMs = Math.min(backoffMs * 2, RECONNECT_MAX_MS);
    }
  }

  private void keepAlive() {
    Stream current = stream;
    if (current == null) {
      return;
    }
    Hello hello = peer;
    String otherCluster = hello == null ? null : LinkIdentity.findOtherCluster(hello, listener);
    String failure =
        otherCluster != null ? otherCluster : current.monitor.findFailure(current.queue);
    if (failure != null) {
      current.fail(failure);
    } else if (up) { // a ping overtakes queued messages, and the hello must be the first message
      current.ping();
    }
  }

  private void streamOpened(Stream current, Hello hello) {
    LinkIdentity.Mismatch found = identity.findMismatch(hello, node, listener);
    String mismatch = found == null ? null : found.reason();
    boolean isPending = false;
    if (mismatch == null) {
      ProcessRefusal refused = listener.guard().check(hello, true);
      mismatch = refused == null ? null : refused.getReason();
      isPending = refused != null && refused.getIsPending();
    }
    if (mismatch != null) {
      noteRefusal(mismatch, isPending);
      current.fail(mismatch);
    } else if (hello.getLevel() > 0 && !Release.THIS.supports(hello.getLevel())) {
      listener.releaseRefused(
          new ReleaseException(
              Release.THIS,
              hello.getLevel(),
              "release %s, which node %d runs".formatted(hello.getRelease(), node)));
    } else if (stream == current && !up) {
      current.queue.enableParts();
      current.monitor.recordReceived();
      current.identified = true;
      peer = hello;
      refusal = null;
      up = true;
      backoffMs = RECONNECT_MS;
      if (!isProbe) {
        LOG.info("link to node {} is up", node);
        current.ping(); // only pings tell the alarms and the free disk space of a node
        listener.outboundOpened(this);
      }
    }
  }

  private void noteRefusal(String reason, boolean isPending) {
    long now = System.nanoTime();
    if (!reason.equals(refusal)) {
      refusal = reason;
      refusedNanos = now;
      isRefusalLogged = false;
    }
    if (!isRefusalLogged && (!isPending || now - refusedNanos > PENDING_NANOS)) {
      isRefusalLogged = true;
      LOG.warn("link to node {} at {} closed: {}", node, address(), reason);
    }
  }

  private void streamEnded(Stream ended, String reason) {
    if (stream != ended) {
      return;
    }
    stream = null;
    if (up) {
      up = false;
      peer = null;
      if (!isProbe) {
        if (!closed) {
          LOG.warn("link to node {} is down: {}", node, reason);
        }
        listener.outboundClosed(this);
      }
    }
    scheduleReconnect();
  }

  @Override
  public void close() {
    closeSoon();
    threads.terminationFuture().awaitUninterruptibly(2, TimeUnit.SECONDS);
  }

  /** Closes the link without waiting for its thread. */
  void closeSoon() {
    closed = true;
    execute(
        () -> {
          Stream current = stream;
          if (current != null) {
            current.close();
          }
        });
    threads.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }

  /** One connection of the link. The link opens a new one after each failure. */
  private final class Stream implements LinkStream.Listener<FromNode> {
    private final SendQueue<ToNode> queue =
        new SendQueue<>(settings.get(LinkSettings.QUEUE_BYTES), LinkBudget::isPaced, () -> {});
    private final LinkMonitor monitor = new LinkMonitor(settings);
    private volatile boolean closing;

    /** Whether the intended node has answered. Until then it is sent nothing but the hello. */
    private volatile boolean identified;

    /** Set when the connection is being opened; sender thread only. */
    private @Nullable Channel channel;

    /** When those were sent that have no pong yet; bounded, since the link fails without pongs. */
    private final Queue<Long> pings = new ConcurrentLinkedQueue<>();

    private final Route way;
    private volatile @Nullable SocketAddress remoteAddress;
    private volatile @Nullable Pong lastPong;

    Stream(Route way) {
      this.way = way;
    }

    void connect() {
      SocketAddress resolved = way.resolve();
      remoteAddress = resolved;
      ChannelFuture connecting =
          new Bootstrap()
              .group(sender)
              .channel(NioSocketChannel.class)
              .handler(new Initializer(this))
              .connect(resolved);
      channel = connecting.channel();
      connecting.addListener(
          connected -> {
            if (!connected.isSuccess()) {
              refusal = null;
              streamEnded(this, String.valueOf(connected.cause().getMessage()));
            }
          });
    }

    void send(ToNode message) {
      if (!closing && !queue.send(message)) {
        execute(() -> fail("send queue overflowed"));
      }
    }

    void ping() {
      long now = System.nanoTime();
      pings.add(now);
      queue.sendFirst(
          ToNode.newBuilder().setPing(listener.ping().toBuilder().setAskedNanos(now)).build());
    }

    /** A ping or a pong that waits is replaced by the next one, so some pings get no answer. */
    private void ponged(Ping pong) {
      long sent = Objects.requireNonNull(pings.poll());
      while (sent != pong.getAskedNanos()) {
        sent = Objects.requireNonNull(pings.poll());
      }
      lastPong = new Pong(sent, pong);
      if (!isProbe) {
        listener.guard().ponged(node, pong);
        listener.pinged(node, pong);
        listener.clockRead(node, pong.getClockMs(), System.nanoTime() - sent);
      }
    }

    void fail(String reason) {
      close();
      streamEnded(this, reason);
    }

    void close() {
      closing = true;
      queue.close();
      if (channel != null) {
        channel.close();
      }
    }

    @Override
    public void progressed() {
      monitor.recordReceived();
    }

    @Override
    public void received(FromNode message) {
      if (closing) {
        return;
      }
      if (!identified && !message.hasHello()) {
        fail("expected a hello, got " + message.getKindCase());
        return;
      }
      switch (message.getKindCase()) {
        case HELLO -> streamOpened(this, message.getHello());
        case PONG -> ponged(message.getPong());
        case KIND_NOT_SET -> {
          LOG.error("link to node {} closed: message of unknown kind; this is a defect", node);
          fail("message of unknown kind");
        }
        default -> listener.received(PeerLink.this, message);
      }
    }

    @Override
    public void ended() {
      queue.close();
      streamEnded(this, "closed by the other node");
    }

    @Override
    public void failed(Throwable cause) {
      String wrongKey = NodeTls.findWrongKey(cause);
      if (wrongKey != null) {
        noteRefusal(wrongKey, false);
      }
    }
  }

  /** Prepares a connection. */
  private final class Initializer extends ChannelInitializer<Channel> {
    private final Stream stream;

    Initializer(Stream stream) {
      this.stream = stream;
    }

    @Override
    protected void initChannel(Channel channel) {
      SslContext tls = key == null ? null : NodeTls.client(key);
      stream.way.enter(channel, tls);
      if (tls != null) {
        channel.pipeline().addLast(tls.newHandler(channel.alloc()));
      }
      channel.pipeline().addLast(new LinkStream<>(true, stream.queue, FromNode.parser(), stream));
    }
  }
}
