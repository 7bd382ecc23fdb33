package io.quorate.raftqueue.link;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.quorate.raftqueue.link.route.NodeTls;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.apache.ratis.thirdparty.io.netty.buffer.Unpooled;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOption;
import org.apache.ratis.thirdparty.io.netty.channel.SimpleChannelInboundHandler;
import org.apache.ratis.thirdparty.io.netty.channel.WriteBufferWaterMark;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslHandshakeCompletionEvent;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One TCP connection of a link. The node that opens it sends {@link #MAGIC}. Then both nodes send
 * frames: {@code length:4 message}. The length is big-endian and counts the message, in protobuf.
 *
 * <p>After the hellos, a large message is sent in several frames with the bit {@link #PART} in
 * their length. The first begins with the length of the message in 4 bytes. Only pings and pongs
 * pass between the parts. An empty part belongs to no message: it tells that bytes arrive, while
 * the pings still wait behind them in the network.
 *
 * <p>Runs on the event loop of the connection.
 */
final class LinkStream<R extends MessageLite> extends SimpleChannelInboundHandler<byte[]> {

  /** The first bytes of a connection; see the streams of the log on the same port. */
  static final String MAGIC = "quorate\2";

  static final int HEADER_BYTES = 4;

  static final int PART = 1 << 30;

  /** Bytes of a message in one part. */
  static final int PART_BYTES = 64 << 10;

  /** Bytes that wait for the network before the connection is no longer writable. */
  static final int UNWRITABLE_BYTES = 256 << 10;

  private static final Logger LOG = LoggerFactory.getLogger(LinkStream.class);

  /** Receives the messages in their order. */
  interface Listener<R> {
    void received(R message);

    /** Bytes have arrived, which may be a small piece of a message. */
    void progressed();

    /** The connection is about to end because of an error. */
    default void failed(Throwable cause) {}

    /** The connection has ended. Called once. */
    void ended();
  }

  private final boolean opens;
  private final SendQueue<?> queue;
  private final Parser<R> parser;
  private final Listener<R> listener;

  /**
   * @param opens whether this node opens the connection
   * @param queue of the outbound messages; opened and drained by this stream
   */
  LinkStream(boolean opens, SendQueue<?> queue, Parser<R> parser, Listener<R> listener) {
    this.opens = opens;
    this.queue = queue;
    this.parser = parser;
    this.listener = listener;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    context.channel().config().setOption(ChannelOption.TCP_NODELAY, true);
    context
        .channel()
        .config()
        .setWriteBufferWaterMark(new WriteBufferWaterMark(UNWRITABLE_BYTES / 2, UNWRITABLE_BYTES));
    context
        .pipeline()
        .addBefore(
            context.name(), null, new LinkFrameReader(queue::hasParts, () -> progressed(context)));
    if (!opens) {
      queue.open(context);
    }
  }

  private void progressed(ChannelHandlerContext context) {
    listener.progressed();
    queue.showProgress(context);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    queue.releaseParts();
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    if (opens) {
      context.write(Unpooled.copiedBuffer(MAGIC, StandardCharsets.ISO_8859_1));
      queue.open(context);
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (context.channel().isWritable()) {
      queue.drain(context);
    }
  }

  /** The message refers to pieces of the array, without a further copy. */
  @Override
  protected void channelRead0(ChannelHandlerContext context, byte[] frame) throws IOException {
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(frame).newCodedInput();
    in.enableAliasing(true);
    listener.received(parser.parseFrom(in));
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    listener.ended();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    listener.failed(cause);
    if (!(cause instanceof IOException) && NodeTls.findWrongKey(cause) == null) {
      LOG.warn("link with {} failed: {}", context.channel().remoteAddress(), cause.toString());
    }
    context.close();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslHandshakeCompletionEvent handshake && !handshake.isSuccess()) {
      listener.failed(handshake.cause());
    }
    context.fireUserEventTriggered(event);
  }
}
