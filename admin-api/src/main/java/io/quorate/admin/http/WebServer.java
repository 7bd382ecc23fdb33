package io.quorate.admin.http;

import io.netty.channel.ChannelFactory;
import io.netty.channel.ServerChannel;
import io.quorate.admin.BoundedServerChannel;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.tls.ServerTls;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.impl.transports.NioTransport;
import io.vertx.core.impl.transports.TransportInternal;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.TrustOptions;
import io.vertx.ext.web.Router;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Serves HTTP on ports of a node, with one thread, which must not block. Limits: 8 KiB for a path
 * and for the headers, 60 s without a request, and a maximum number of connections for each port.
 */
final class WebServer implements AutoCloseable {

  private static final int LINE_BYTES = 8192;

  /** Tokens that list the groups of their user can have more than 8 KiB. */
  private static final int HEADER_BYTES = 32 * 1024;

  private static final int IDLE_SECONDS = 60;
  private static final int CLOSE_SECONDS = 5;

  /** Vert.x itself reports a connection only after its handshake of TLS. */
  private final class BoundedTransport extends NioTransport {
    @Override
    public ChannelFactory<? extends ServerChannel> serverChannelFactory(boolean isDomainSocket) {
      return () -> new BoundedServerChannel(connectionLimit);
    }
  }

  /** Of the port that is being opened. */
  private volatile int connectionLimit;

  private final Vertx vertx =
      Vertx.builder()
          .withTransport(new TransportInternal("nio", true, null, new BoundedTransport()))
          .with(
              new VertxOptions()
                  .setEventLoopPoolSize(1)
                  .setWorkerPoolSize(1)
                  .setInternalBlockingPoolSize(1)
                  // else it reports a process that was paused, with a stack trace
                  .setMaxEventLoopExecuteTime(Long.MAX_VALUE)
                  .setMaxWorkerExecuteTime(Long.MAX_VALUE)
                  .setBlockedThreadCheckInterval(Integer.MAX_VALUE)
                  .setFileSystemOptions(
                      new FileSystemOptions()
                          .setFileCachingEnabled(false)
                          .setClassPathResolvingEnabled(false)))
          .build();

  Vertx vertx() {
    return vertx;
  }

  /**
   * Starts to listen.
   *
   * @param port 0 is any free port
   * @param tls null without encryption
   * @param maxConnections a further one closes the oldest
   * @return the port
   * @throws IOException if the port is in use or the address is not one of this machine
   */
  int listen(String host, int port, @Nullable ServerTls tls, int maxConnections, Router router)
      throws IOException {
    connectionLimit = maxConnections;
    HttpServer server = vertx.createHttpServer(options(tls)).requestHandler(router);
    try {
      return server
          .listen(port, host)
          .toCompletionStage()
          .toCompletableFuture()
          .join()
          .actualPort();
    } catch (CompletionException e) {
      Throwable cause = RefusedException.cause(e);
      throw new IOException(
          "cannot listen on %s:%d: %s".formatted(host, port, cause.getMessage()), cause);
    }
  }

  private static HttpServerOptions options(@Nullable ServerTls tls) {
    HttpServerOptions options =
        new HttpServerOptions()
            .setHttp2ClearTextEnabled(false)
            .setCompressionSupported(true)
            .setMaxInitialLineLength(LINE_BYTES)
            .setMaxHeaderSize(HEADER_BYTES)
            .setIdleTimeout(IDLE_SECONDS);
    if (tls != null) {
      options
          .setSsl(true)
          .setKeyCertOptions(KeyCertOptions.wrap(tls.keyManager()))
          .setEnabledSecureTransportProtocols(Set.copyOf(tls.versions()));
      TrustManager trust = tls.clientTrust();
      if (trust != null) {
        options.setTrustOptions(TrustOptions.wrap(trust)).setClientAuth(ClientAuth.REQUEST);
      }
    }
    return options;
  }

  @Override
  public void close() throws Exception {
    vertx.close().toCompletionStage().toCompletableFuture().get(CLOSE_SECONDS, TimeUnit.SECONDS);
  }
}
