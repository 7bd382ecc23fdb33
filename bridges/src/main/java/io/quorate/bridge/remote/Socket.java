package io.quorate.bridge.remote;

import com.google.protobuf.ByteString;
import com.rabbitmq.client.AMQP;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandler;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * What the client does not offer: to stop reading, and the properties of a delivery as they were
 * sent. Its own decoder reorders headers, and damages a correlation id that is no UTF-8. For the
 * loop, but for {@link #close} and {@link #tlsFailure}.
 */
public final class Socket extends ChannelDuplexHandler {

  private static final int SIZE_AT = 3;

  /** Frame header, class, weight and body size. */
  private static final int PROPERTIES_AT = 19;

  private static final int FRAME_HEADER_BYTES = 7;

  private final Map<Integer, Consumer<ByteString>> readers = new HashMap<>();

  /** The sources that have more bytes than they may. */
  private final Set<Object> full = new HashSet<>();

  private volatile @Nullable Channel channel;
  private volatile @Nullable SslHandler tls;

  void attach(Channel opened, SocketAddress allowed, @Nullable SslHandler encryption) {
    channel = opened;
    tls = encryption;
    ChannelPipeline pipeline = opened.pipeline();
    pipeline.addBefore(pipeline.lastContext().name(), null, this); // it sees whole frames
    if (encryption != null) {
      pipeline.addFirst(encryption);
    }
    pipeline.addFirst(
        new ChannelOutboundHandlerAdapter() {
          @Override
          public void connect(
              ChannelHandlerContext ctx,
              SocketAddress to,
              SocketAddress from,
              ChannelPromise done) {
            ctx.connect(allowed, from, done);
          }

          /** Decoders ask for more while a frame is incomplete. */
          @Override
          public void read(ChannelHandlerContext ctx) {
            if (full.isEmpty()) {
              ctx.read();
            }
          }
        });
  }

  /** The reader gets the properties of the channel's deliveries, and the client gets none. */
  public void readProperties(int number, Consumer<ByteString> reader) {
    readers.put(number, reader);
  }

  public void stopReading(int number, Consumer<ByteString> reader) {
    readers.remove(number, reader);
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    if (message instanceof ByteBuf frame && frame.readableBytes() >= PROPERTIES_AT + 3) {
      int start = frame.readerIndex();
      Consumer<ByteString> reader =
          frame.getByte(start) == AMQP.FRAME_HEADER
              ? readers.get(frame.getUnsignedShort(start + 1))
              : null;
      if (reader != null) {
        int length = frame.readableBytes() - PROPERTIES_AT - 1;
        reader.accept(ByteString.copyFrom(frame.nioBuffer(start + PROPERTIES_AT, length)));
        frame.setInt(start + SIZE_AT, PROPERTIES_AT + 2 - FRAME_HEADER_BYTES);
        frame.writerIndex(start + PROPERTIES_AT).writeShort(0).writeByte(AMQP.FRAME_END);
      }
    }
    ctx.fireChannelRead(message);
  }

  public void setFull(Object source, boolean isFull) {
    Channel opened = channel;
    if ((isFull ? full.add(source) : full.remove(source)) && opened != null) {
      opened.config().setAutoRead(full.isEmpty());
    }
  }

  /** Whether one source holds others back. */
  public boolean isShared() {
    return readers.size() > 1;
  }

  @Nullable String tlsFailure() {
    SslHandler encryption = tls;
    Throwable cause = encryption == null ? null : encryption.handshakeFuture().cause();
    return cause instanceof SSLException ? "TLS: " + cause.getMessage() : null;
  }

  void close() {
    Channel opened = channel;
    if (opened != null) {
      opened.close();
    }
  }
}
