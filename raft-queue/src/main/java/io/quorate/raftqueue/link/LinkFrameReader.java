package io.quorate.raftqueue.link;

import java.util.List;
import java.util.function.BooleanSupplier;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.handler.codec.ByteToMessageDecoder;
import org.apache.ratis.thirdparty.io.netty.handler.codec.CorruptedFrameException;
import org.jspecify.annotations.Nullable;

/** Turns the frames of a {@link LinkStream} into one array for each message. */
final class LinkFrameReader extends ByteToMessageDecoder {

  /** Maximum size of a message in bytes. Must hold a published message of maximum size. */
  private static final int MAX_MESSAGE_BYTES = 128 << 20;

  private final BooleanSupplier acceptsParts;
  private final Runnable onBytes;

  /** The message whose parts are arriving. */
  private byte @Nullable [] partial;

  private int filled;
  private boolean failed;

  /**
   * @param acceptsParts false before the hello, since a first part reserves the whole message
   * @param onBytes called whenever bytes arrive, also within a frame
   */
  LinkFrameReader(BooleanSupplier acceptsParts, Runnable onBytes) {
    this.acceptsParts = acceptsParts;
    this.onBytes = onBytes;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) throws Exception {
    super.channelRead(context, bytes);
    onBytes.run();
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (failed) {
      in.skipBytes(in.readableBytes());
      return;
    }
    if (in.readableBytes() < LinkStream.HEADER_BYTES) {
      return;
    }
    int header = in.getInt(in.readerIndex());
    boolean isPart = (header & LinkStream.PART) != 0 && acceptsParts.getAsBoolean();
    int length = isPart ? header ^ LinkStream.PART : header;
    check("frame", length, 0, isPart ? Integer.BYTES + LinkStream.PART_BYTES : MAX_MESSAGE_BYTES);
    if (in.readableBytes() < LinkStream.HEADER_BYTES + length) {
      return;
    }
    ByteBuf content = in.skipBytes(LinkStream.HEADER_BYTES).readSlice(length);
    if (!isPart) {
      byte[] message = new byte[length];
      content.readBytes(message);
      out.add(message);
    } else if (length > 0) {
      readPart(content, out);
    }
  }

  private void readPart(ByteBuf part, List<Object> out) {
    byte[] message = partial;
    if (message == null) {
      check("first part", part.readableBytes(), Integer.BYTES, Integer.MAX_VALUE);
      int total = part.readInt();
      check("message", total, 0, MAX_MESSAGE_BYTES);
      message = new byte[total];
      partial = message;
      filled = 0;
    }
    int length = part.readableBytes();
    check("part", length, 0, message.length - filled);
    part.readBytes(message, filled, length);
    filled += length;
    if (filled == message.length) {
      partial = null;
      out.add(message);
    }
  }

  private void check(String what, int length, int min, int max) {
    if (length < min || length > max) {
      failed = true;
      throw new CorruptedFrameException(
          "invalid length of a %s: expected %d to %d bytes, got %d"
              .formatted(what, min, max, length));
    }
  }
}
