package io.quorate.admin.http;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.net.impl.ConnectionBase;

/**
 * Keeps the idle timeout from closing a connection whose client waits for the node. The deadline of
 * the call bounds that time. For the thread of the connection.
 */
final class BusyConnection extends ChannelInboundHandlerAdapter {

  private BusyConnection() {}

  /** Returns what ends the exemption. The connection then has a whole idle timeout again. */
  static Runnable begin(HttpConnection connection) {
    ChannelPipeline pipeline = ((ConnectionBase) connection).channel().pipeline();
    ChannelHandlerContext timer = pipeline.context(IdleStateHandler.class);
    if (timer == null) {
      return () -> {}; // a closed connection has no handlers
    }
    BusyConnection busy = new BusyConnection();
    pipeline.addAfter(timer.name(), null, busy);
    return () -> {
      if (pipeline.context(busy) != null) {
        ((IdleStateHandler) timer.handler()).resetWriteTimeout();
        pipeline.remove(busy);
      }
    };
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (!(event instanceof IdleStateEvent)) {
      context.fireUserEventTriggered(event);
    }
  }
}
