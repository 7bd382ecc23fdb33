package io.quorate.raftqueue.raft.ratis.stream;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOutboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelPromise;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslCompletionEvent;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.util.ReferenceCountUtil;
import org.jspecify.annotations.Nullable;

/**
 * Detects the protocol of a connection from its first bytes, and replaces itself by the handler of
 * that protocol.
 */
final class ProtocolDetector extends ChannelInboundHandlerAdapter {

  private static final int MAGIC_BYTES = 8;

  private final Function<Channel, @Nullable SslContext> tls;
  private final ChannelHandler grpc;
  private final UnknownConnections unknown;
  private final Map<String, Supplier<ChannelHandler>> streams;

  /**
   * Keeps a stream open that gRPC closes, because it takes it for a connection whose handshake
   * lasts too long: two minutes, less than a large snapshot.
   */
  private static final class CommandFilter extends ChannelOutboundHandlerAdapter {
    @Override
    public void write(ChannelHandlerContext context, Object command, ChannelPromise promise) {
      ReferenceCountUtil.release(command);
      promise.setSuccess();
    }
  }

  /** The first event of the pipeline, which gRPC's handler needs. */
  private @Nullable Object grpcEvent;

  private @Nullable ByteBuf received;

  /**
   * @param tls returns null for unencrypted connections
   * @param grpc handler of a gRPC connection
   * @param streams creates the handlers of other connections, by their first 8 bytes
   */
  ProtocolDetector(
      Function<Channel, @Nullable SslContext> tls,
      ChannelHandler grpc,
      Map<String, Supplier<ChannelHandler>> streams,
      UnknownConnections unknown) {
    this.unknown = unknown;
    this.tls = tls;
    this.grpc = grpc;
    this.streams = streams;
  }

  /** One TLS handshake serves both protocols: their first bytes are encrypted too. */
  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    unknown.add(context.channel());
    SslContext encryption = tls.apply(context.channel());
    if (encryption != null) {
      context.pipeline().addBefore(context.name(), null, encryption.newHandler(context.alloc()));
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslCompletionEvent) {
      return; // a failed handshake closes the connection
    }
    if (grpcEvent == null) {
      grpcEvent = event;
    } else {
      context.fireUserEventTriggered(event);
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    if (received == null) {
      received = bytes;
    } else {
      received = context.alloc().compositeBuffer(2).addComponents(true, received, bytes);
    }
    detect(context, received);
  }

  private void detect(ChannelHandlerContext context, ByteBuf bytes) {
    int length = Math.min(bytes.readableBytes(), MAGIC_BYTES);
    String start = bytes.toString(bytes.readerIndex(), length, StandardCharsets.ISO_8859_1);
    Supplier<ChannelHandler> stream = streams.get(start);
    if (stream != null) {
      bytes.skipBytes(length);
      context.pipeline().addLast(new CommandFilter()); // a stream writes from its own place
      replaceBy(context, stream.get());
    } else if (streams.keySet().stream().noneMatch(magic -> magic.startsWith(start))) {
      replaceBy(context, grpc);
    }
  }

  private void replaceBy(ChannelHandlerContext context, ChannelHandler handler) {
    ByteBuf bytes = received;
    received = null;
    context.pipeline().addAfter(context.name(), null, handler);
    if (handler == grpc && grpcEvent != null) {
      context.fireUserEventTriggered(grpcEvent);
    }
    if (bytes != null) {
      context.fireChannelRead(bytes);
      context.fireChannelReadComplete();
    }
    context.pipeline().remove(this);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    unknown.remove(context.channel());
    if (received != null) { // the connection closed before the protocol was known
      received.release();
      received = null;
    }
  }
}
