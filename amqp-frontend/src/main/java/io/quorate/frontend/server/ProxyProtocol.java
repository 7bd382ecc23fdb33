package io.quorate.frontend.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.ProtocolDetectionState;
import io.netty.handler.codec.haproxy.HAProxyMessage;
import io.netty.handler.codec.haproxy.HAProxyMessageDecoder;
import io.netty.handler.codec.haproxy.HAProxyProxiedProtocol.AddressFamily;
import io.netty.util.NetUtil;
import io.netty.util.ReferenceCountUtil;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.raftqueue.settings.SettingValues;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The PROXY protocol on one port: a proxy tells the address of its client, before TLS and all else.
 */
final class ProxyProtocol {

  private static final Logger log = LoggerFactory.getLogger(ProxyProtocol.class);

  private static final String NO_HEADER =
      "expected a header of the PROXY protocol, because this address is among amqp.proxies";

  private final List<ProxySettings.Network> proxies;
  private final int timeoutMs;
  private final PendingLogins pendingLogins;

  /**
   * @param port a value of {@link ProxySettings#PORTS}
   */
  ProxyProtocol(
      SettingValues settings, String port, boolean isForWebSockets, PendingLogins pendingLogins) {
    this.proxies =
        settings.get(ProxySettings.PORTS).contains(port)
                || settings
                    .get(ProxySettings.PORTS)
                    .contains(port + (isForWebSockets ? "-websocket" : "-tcp"))
            ? settings.get(ProxySettings.PROXIES)
            : List.of();
    this.timeoutMs = settings.millis(AmqpSettings.HANDSHAKE_TIMEOUT);
    this.pendingLogins = pendingLogins;
  }

  /**
   * Begins the pipeline of a new connection.
   *
   * @param serve adds the other handlers; it runs when the client's address is known
   */
  void start(Channel channel, Runnable serve) {
    InetAddress from = ClientAddress.of(channel).remote().getAddress();
    boolean isProxy = proxies.stream().anyMatch(network -> network.contains(from));
    channel.pipeline().addLast(new FirstOctets(isProxy));
    if (isProxy) {
      channel.pipeline().addLast(new HAProxyMessageDecoder(), new Header(serve));
    } else {
      serve.run();
    }
  }

  private static void close(ChannelHandlerContext ctx, String problem) {
    log.warn("connection {} closed: {}", ClientAddress.of(ctx.channel()), problem);
    ctx.close();
  }

  /** The decoder would wait for more octets than the first ones of an AMQP client. */
  private static final class FirstOctets extends ChannelInboundHandlerAdapter {

    private final boolean isProxy;

    FirstOctets(boolean isProxy) {
      this.isProxy = isProxy;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      String problem = findProblem((ByteBuf) message);
      if (problem == null) {
        ctx.pipeline().remove(this);
        ctx.fireChannelRead(message);
      } else {
        ReferenceCountUtil.release(message);
        close(ctx, problem);
      }
    }

    private @Nullable String findProblem(ByteBuf octets) {
      if (isProxy) {
        byte first = octets.getByte(octets.readerIndex());
        return first == 'P' || first == '\r' ? null : NO_HEADER;
      }
      return HAProxyMessageDecoder.detectProtocol(octets).state() == ProtocolDetectionState.DETECTED
          ? "a header of the PROXY protocol is accepted only from amqp.proxies"
          : null;
    }
  }

  /** Waits for the header, within the bounds of a connection that has not logged in. */
  private final class Header extends SimpleChannelInboundHandler<HAProxyMessage> {

    private final Runnable serve;
    private @Nullable Future<?> timeout;
    private String network = "";

    Header(Runnable serve) {
      this.serve = serve;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
      timeout =
          ctx.executor().schedule(() -> close(ctx, NO_HEADER), timeoutMs, TimeUnit.MILLISECONDS);
      network = ClientAddress.of(ctx.channel()).network();
      pendingLogins.add(ctx.channel(), network);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, HAProxyMessage header) {
      if (!ctx.channel().isActive()) {
        return;
      }
      toAddress(header, ClientAddress.of(ctx.channel())).attachTo(ctx.channel());
      serve.run();
      ctx.pipeline().remove(this);
      ctx.fireChannelActive();
    }

    /** Also when the connection ends without a header, as a health check may. */
    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
      if (timeout != null) {
        timeout.cancel(false);
      }
      pendingLogins.remove(ctx.channel(), network);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable error) {
      if (error instanceof IOException) {
        ctx.close();
      } else {
        close(ctx, "its header of the PROXY protocol is malformed");
      }
    }
  }

  /** A header of a health check, or for a client on a Unix socket, has no addresses. */
  private static ClientAddress toAddress(HAProxyMessage header, ClientAddress socket) {
    AddressFamily family = header.proxiedProtocol().addressFamily();
    if (family != AddressFamily.AF_IPv4 && family != AddressFamily.AF_IPv6) {
      return socket.behindProxy();
    }
    return new ClientAddress(
        toAddress(header.sourceAddress(), header.sourcePort()),
        toAddress(header.destinationAddress(), header.destinationPort()),
        true);
  }

  private static InetSocketAddress toAddress(String host, int port) {
    return new InetSocketAddress(NetUtil.createInetAddressFromIpAddressString(host), port);
  }
}
