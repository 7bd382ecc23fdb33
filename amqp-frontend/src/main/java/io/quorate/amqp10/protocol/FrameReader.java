package io.quorate.amqp10.protocol;

import io.quorate.frontend.wire.Decoder;
import java.nio.ByteBuffer;

/**
 * Splits the octets of a client into protocol headers and frames (specification 2.2, 2.3). A header
 * and the size of a frame cannot be confused: read as a size, {@code AMQP} is over a gigabyte.
 */
public final class FrameReader extends Decoder<FrameReader.Handler> {

  public interface Handler extends Receiver {

    /**
     * The client asks for a protocol.
     *
     * @param header {@code AMQP}, the number of the protocol, and three numbers of its version
     */
    void onProtocolHeader(long header);

    /**
     * A frame; an empty one only keeps the connection alive.
     *
     * @param type see {@link Frames}
     * @param body valid during this call only
     */
    void onFrame(int type, int channel, ByteBuffer body);
  }

  private static final int HEADER_SIZE = 8;
  private static final int AMQP = 'A' << 24 | 'M' << 16 | 'Q' << 8 | 'P';

  private final ByteBuffer header = ByteBuffer.allocate(HEADER_SIZE);
  // of a frame whose header is read; 0 before it
  private int frameSize;

  /**
   * @param maxFrameSize the largest frame, with its header
   */
  public FrameReader(int maxFrameSize) {
    super(maxFrameSize);
  }

  @Override
  protected void decode(ByteBuffer in, Handler handler) {
    if (frameSize == 0) {
      header(in, handler);
    } else {
      body(in, handler);
    }
  }

  private void header(ByteBuffer in, Handler handler) {
    while (header.hasRemaining() && in.hasRemaining()) {
      header.put(in.get());
    }
    if (header.hasRemaining()) {
      return;
    }
    header.flip();
    if (header.getInt(0) == AMQP) {
      long received = header.getLong(0);
      header.clear();
      handler.onProtocolHeader(received);
      return;
    }
    long announced = header.getInt(0) & 0xffff_ffffL;
    int bodyOffset = 4 * (header.get(4) & 0xff);
    if (announced < HEADER_SIZE || announced > maxSize) {
      throw malformed("a frame of %d octets: expected %d to %d", announced, HEADER_SIZE, maxSize);
    }
    if (bodyOffset < HEADER_SIZE || bodyOffset > announced) {
      throw malformed(
          "a frame of %d octets with its body at %d: expected %d to %d",
          announced, bodyOffset, HEADER_SIZE, announced);
    }
    frameSize = (int) announced;
    if (frameSize == HEADER_SIZE) {
      onFrame(ByteBuffer.allocate(0), handler);
    }
  }

  private void body(ByteBuffer in, Handler handler) {
    ByteBuffer body = buffer.take(in, frameSize - HEADER_SIZE);
    if (body != null) {
      onFrame(body, handler);
    }
  }

  /**
   * @param rest of the frame, behind the eight octets that every header has
   */
  private void onFrame(ByteBuffer rest, Handler handler) {
    int type = header.get(5) & 0xff;
    int channel = header.getShort(6) & 0xffff;
    rest.position(4 * (header.get(4) & 0xff) - HEADER_SIZE);
    header.clear();
    frameSize = 0;
    handler.onFrame(type, channel, rest);
  }

  private EndpointException malformed(String text, Object... values) {
    fail();
    return EndpointException.connection(Condition.FRAMING_ERROR, text, values);
  }
}
