package io.quorate.node.http;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.timeout.ReadTimeoutHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Serves pages over HTTP/1.1. Limits: request line 4 KiB, headers 8 KiB, body 4 KiB, 30 s without a
 * request, and a maximum number of connections. One thread creates the pages, which must not block.
 */
public final class HttpServer implements AutoCloseable {

  private static final int LINE_BYTES = 4096;
  private static final int HEADER_BYTES = 8192;
  private static final int BODY_BYTES = 4096;
  private static final int IDLE_SECONDS = 30;

  private final EventLoopGroup eventLoop;
  private final Channel listener;

  private HttpServer(EventLoopGroup eventLoop, Channel listener) {
    this.eventLoop = eventLoop;
    this.listener = listener;
  }

  /**
   * Starts to listen.
   *
   * @param port 0 is any free port
   * @param tls null without encryption
   * @param bounded makes the listening socket, which bounds the open connections
   * @param pages by path
   * @throws IOException if the port is in use or the address is not an address of this machine
   */
  public static HttpServer start(
      String host,
      int port,
      @Nullable SslContext tls,
      ChannelFactory<ServerChannel> bounded,
      Map<String, Route> pages)
      throws IOException {
    EventLoopGroup eventLoop =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("http", true), NioIoHandler.newFactory());

    Map<String, Route> table = new TreeMap<>(pages);
    var bound =
        new ServerBootstrap()
            .group(eventLoop)
            .channelFactory(bounded)
            .option(ChannelOption.SO_REUSEADDR, true)
            .childHandler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel channel) {

                    if (tls != null) {
                      channel.pipeline().addLast(tls.newHandler(channel.alloc()));
                    }
                    channel
                        .pipeline()
                        .addLast(new ReadTimeoutHandler(IDLE_SECONDS))
                        .addLast(new HttpServerCodec(LINE_BYTES, HEADER_BYTES, BODY_BYTES))
                        .addLast(new HttpObjectAggregator(BODY_BYTES))
                        .addLast(new PageHandler(table));
                  }
                })
            .bind(new InetSocketAddress(host, port))
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      eventLoop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
      throw new IOException(
          "cannot listen on %s:%d: %s".formatted(host, port, bound.cause().getMessage()),
          bound.cause());
    }
    return new HttpServer(eventLoop, bound.channel());
  }

  /** The TCP port. */
  public int port() {
    return ((InetSocketAddress) listener.localAddress()).getPort();
  }

  /** Closes the port and all connections. */
  @Override
  public void close() {
    listener.close().awaitUninterruptibly();
    eventLoop.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly();
  }
}
