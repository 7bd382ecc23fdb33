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
import io.quorate.admin.BoundedServerChannel;
import io.quorate.admin.service.AdminSettings;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.tls.ServerTls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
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

  private static final long CLOSE_GRACE_MS = 2_000;

  private static final int HANDSHAKE_SECONDS = 10;

  /** Without a call. */
  private static final int IDLE_SECONDS = 60;

  /** What a call can send while it waits for memory. gRPC's default grows to 8 MiB. */
  private static final int WINDOW_BYTES = 64 << 10;

  private final Server server;
  private final int port;
  private final EventLoopGroup eventLoop;

  private AdminServer(Server server, EventLoopGroup eventLoop) {
    this.eventLoop = eventLoop;
    this.server = server;
    this.port = server.getPort();
  }

  /**
   * Starts to listen.
   *
   * @param tls null without encryption
   * @throws IOException if the address is unknown or in use; the message has the address
   */
  public static AdminServer start(String host, @Nullable ServerTls tls, Services services)
      throws IOException {
    SettingValues settings = services.settings();
    InetSocketAddress address = new InetSocketAddress(host, settings.get(AdminSettings.PORT));
    if (address.isUnresolved()) {
      throw new IOException("cannot listen for admin calls: unknown host " + host);
    }
    Replies replies = new Replies(settings, services.executor());
    EventLoopGroup eventLoop =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("admin-io", true), NioIoHandler.newFactory());
    List<ServerInterceptor> interceptors =
        List.of(
            new NodeTrailer(services.status().nodeId()),
            new Authorization(services, tls),
            new MemoryInterceptor(services, new Semaphore(settings.get(AdminSettings.MAX_CALLS))),
            new UnknownFields());
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(address)
            .executor(services.executor())
            .channelFactory(
                () -> new BoundedServerChannel(settings.get(AdminSettings.MAX_CONNECTIONS)))
            .bossEventLoopGroup(eventLoop)
            .workerEventLoopGroup(eventLoop)
            .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
            .maxConnectionIdle(IDLE_SECONDS, TimeUnit.SECONDS)
            .flowControlWindow(WINDOW_BYTES)
            .maxInboundMessageSize(settings.size(AdminSettings.REQUEST_BYTES))
            .maxConcurrentCallsPerConnection(settings.get(AdminSettings.MAX_CALLS));
    if (tls != null) {
      builder.sslContext(
          GrpcSslContexts.configure(SslContextBuilder.forServer(tls.keyManager()), SslProvider.JDK)
              .protocols(tls.versions())
              .trustManager(tls.clientTrust())
              .clientAuth(tls.clientTrust() == null ? ClientAuth.NONE : ClientAuth.OPTIONAL)
              .build());
    }
    Stream.of(
            new ClusterServiceImpl(services),
            new PolicyServiceImpl(services),
            new SettingServiceImpl(services),
            new BridgeServiceImpl(services),
            new AccessServiceImpl(services),
            new DefinitionsServiceImpl(services),
            new MigrationServiceImpl(services),
            new MessageServiceImpl(services),
            new ShardServiceImpl(services),
            new QueueServiceImpl(services),
            new StreamServiceImpl(services),
            new TrashServiceImpl(services),
            new DiagnosisServiceImpl(services),
            new ExchangeServiceImpl(services),
            new ClientServiceImpl(services))
        .map(service -> service.bind(replies).build())
        .map(service -> ServerInterceptors.interceptForward(service, interceptors))
        .forEach(builder::addService);
    try {
      Server server = builder.build().start();
      LOG.info("admin API listens on {}:{}", host, server.getPort());
      return new AdminServer(server, eventLoop);
    } catch (IOException e) {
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

  /** The thread that serves the connections. */
  public Executor loop() {
    return eventLoop;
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
    eventLoop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }
}
