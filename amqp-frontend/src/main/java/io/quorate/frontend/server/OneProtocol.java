package io.quorate.frontend.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a port for MQTT from being a way around the rules for AMQP clients. */
final class OneProtocol extends ChannelInboundHandlerAdapter {

  private static final Logger log = LoggerFactory.getLogger(OneProtocol.class);

  private static final byte CONNECT = 0x10;

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    if (message instanceof ByteBuf octets && octets.isReadable()) {
      if (octets.getByte(octets.readerIndex()) != CONNECT) {
        octets.release();
        log.warn(
            "connection {} closed: this port is for MQTT clients only",
            ClientAddress.of(ctx.channel()));
        ctx.close();
        return;
      }
      ctx.pipeline().remove(this);
    }
    ctx.fireChannelRead(message);
  }
}
