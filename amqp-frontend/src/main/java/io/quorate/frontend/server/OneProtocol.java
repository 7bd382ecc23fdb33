package io.quorate.frontend.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a port for another protocol from being a way around the rules for AMQP clients. */
final class OneProtocol extends ChannelInboundHandlerAdapter {

  private static final Logger log = LoggerFactory.getLogger(OneProtocol.class);

  private final String name;
  private final int firstOctet;

  private OneProtocol(String name, int firstOctet) {
    this.name = name;
    this.firstOctet = firstOctet;
  }

  /** Begins with CONNECT. */
  static OneProtocol mqtt() {
    return new OneProtocol("MQTT", Protocol.MQTT_CONNECT);
  }

  /** Begins with the size of a small frame. */
  static OneProtocol streams() {
    return new OneProtocol("stream", 0);
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    if (message instanceof ByteBuf octets && octets.isReadable()) {
      if (octets.getByte(octets.readerIndex()) != firstOctet) {
        octets.release();
        log.warn(
            "connection {} closed: this port is for {} clients only",
            ClientAddress.of(ctx.channel()),
            name);
        ctx.close();
        return;
      }
      ctx.pipeline().remove(this);
    }
    ctx.fireChannelRead(message);
  }
}
