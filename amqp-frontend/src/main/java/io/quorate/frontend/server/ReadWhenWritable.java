package io.quorate.frontend.server;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;

/**
 * Reads no more from a client that does not read. It stands before TLS, which answers some messages
 * of clients itself.
 */
final class ReadWhenWritable extends ChannelDuplexHandler {

  private boolean waiting;

  @Override
  public void read(ChannelHandlerContext context) {
    if (context.channel().isWritable()) {
      context.read();
    } else {
      waiting = true;
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (waiting && context.channel().isWritable()) {
      waiting = false;
      context.read();
    }
    context.fireChannelWritabilityChanged();
  }
}
