package io.quorate.admin.grpc;

import io.grpc.Server;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.quorate.admin.OperatorKey;
import io.quorate.admin.definitions.CatalogChanges;
import io.quorate.admin.definitions.Definitions;
import io.quorate.admin.service.AdminLogin;
import io.quorate.admin.service.AdminSettings;
import io.quorate.admin.service.Clients;
import io.quorate.admin.service.GroupViews;
import io.quorate.admin.service.Maintenance;
import io.quorate.admin.service.NodeReports;
import io.quorate.admin.service.QueueStatsCollector;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.ClusterStatus;
import io.quorate.raftqueue.api.Messages;
import io.quorate.raftqueue.api.ServerTls;
import io.quorate.raftqueue.settings.SettingValues;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The gRPC server of the admin services. Every node can reply for the whole cluster. Calls do not
 * block threads while they wait for other nodes. Thread-safe.
 */
public final class AdminServer implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(AdminServer.class);

  /** Enough to compute replies: waiting calls hold no thread. */
  private static final int THREADS = 2;

  private static final long CLOSE_GRACE_MS = 2_000;

  private static final int HANDSHAKE_SECONDS = 10;

  /** Without a call. */
  private static final int IDLE_SECONDS = 60;

  private final Server server;
  private final int port;
  private final ExecutorService executor;
  private final EventLoopGroup eventLoop;

  private AdminServer(Server server, ExecutorService executor, EventLoopGroup eventLoop) {
    this.eventLoop = eventLoop;
    this.server = server;
    this.port = server.getPort();
    this.executor = executor;
  }

  /**
   * Starts to listen.
   *
   * @param tls null without encryption
   * @throws IOException if the address is unknown or in use; the message has the address
   */
  public static AdminServer start(
      String host,
      SettingValues settings,
      @Nullable ServerTls tls,
      Broker broker,
      ClusterStatus status,
      Messages messages,
      OperatorKey key)
      throws IOException {
    InetSocketAddress address = new InetSocketAddress(host, settings.get(AdminSettings.PORT));
    if (address.isUnresolved()) {
      throw new IOException("cannot listen for admin calls: unknown host " + host);
    }
    ExecutorService executor =
        Executors.newFixedThreadPool(THREADS, new DefaultThreadFactory("admin", true));
    Authorization authorization =
        new Authorization(settings, new AdminLogin(settings, broker, key), tls, executor);
    Replies replies = new Replies(settings, executor);
    GroupViews groups = new GroupViews(status, executor);
    EventLoopGroup eventLoop =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("admin-io", true), NioIoHandler.newFactory());
    List<ServerInterceptor> interceptors = List.of(new NodeTrailer(status.nodeId()), authorization);
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(address)
            .executor(executor)
            .channelFactory(
                () -> new BoundedServerChannel(settings.get(AdminSettings.MAX_CONNECTIONS)))
            .bossEventLoopGroup(eventLoop)
            .workerEventLoopGroup(eventLoop)
            .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
            .maxConnectionIdle(IDLE_SECONDS, TimeUnit.SECONDS)
            .maxInboundMessageSize(settings.size(AdminSettings.REQUEST_BYTES))
            .maxConcurrentCallsPerConnection(settings.get(AdminSettings.MAX_CALLS));
    if (tls != null) {
      builder.sslContext(
          GrpcSslContexts.configure(SslContextBuilder.forServer(tls.keyManager()), SslProvider.JDK)
              .trustManager(tls.clientTrust())
              .clientAuth(tls.clientTrust() == null ? ClientAuth.NONE : ClientAuth.OPTIONAL)
              .build());
    }
    Maintenance maintenance = new Maintenance(groups, broker, status);
    NodeReports reports = new NodeReports(status, executor);
    Definitions definitions = new Definitions(broker, executor);
    CatalogChanges changes = definitions.changes();
    QueueStatsCollector stats = new QueueStatsCollector(groups, broker, executor);
    Stream.of(
            new ClusterServiceImpl(replies, groups, broker, status, maintenance, reports, executor),
            new PolicyServiceImpl(replies, broker, changes, executor),
            new AccessServiceImpl(replies, broker, changes, stats, settings),
            new DefinitionsServiceImpl(definitions, settings, executor),
            new MessageServiceImpl(replies, broker, messages, settings),
            new ShardServiceImpl(replies, groups, status, maintenance),
            new QueueServiceImpl(
                replies, groups, broker, status, definitions, stats, settings, executor),
            new ExchangeServiceImpl(replies, broker, changes),
            new ClientServiceImpl(replies, broker, new Clients(broker, reports), executor))
        .map(service -> ServerInterceptors.interceptForward(service, interceptors))
        .forEach(builder::addService);
    try {
      Server server = builder.build().start();
      LOG.info("admin API listens on {}:{}", host, server.getPort());
      return new AdminServer(server, executor, eventLoop);
    } catch (IOException e) {
      executor.shutdownNow();
      eventLoop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
      Throwable cause = e.getCause() == null ? e : e.getCause();
      throw new IOException(
          "cannot listen for admin calls on "
              + host
              + ":"
              + settings.get(AdminSettings.PORT)
              + ": "
              + cause.getMessage(),
          e);
    }
  }

  /** The TCP port, also after the server was closed. */
  public int port() {
    return port;
  }

  /** Rejects new calls, waits up to 2 s for calls in progress, then cancels them. */
  @Override
  public void close() {
    server.shutdown();
    try {
      if (!server.awaitTermination(CLOSE_GRACE_MS, TimeUnit.MILLISECONDS)) {
        server.shutdownNow().awaitTermination(CLOSE_GRACE_MS, TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      server.shutdownNow();
      Thread.currentThread().interrupt();
    }
    executor.shutdown();
    eventLoop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }
}
