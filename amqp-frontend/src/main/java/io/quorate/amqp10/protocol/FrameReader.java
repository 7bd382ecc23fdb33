package io.quorate.amqp10.protocol;

import io.quorate.frontend.wire.Decoder;
import io.quorate.frontend.wire.InputBuffer;
import java.nio.ByteBuffer;

/**
 * Splits the octets of a client into protocol headers and frames (specification 2.2, 2.3). The
 * input may be cut anywhere. A header and the size of a frame cannot be confused: read as a size,
 * {@code AMQP} is over a gigabyte.
 *
 * <p>A frame that is complete in the input is passed on as a slice, without a copy. Not
 * thread-safe.
 */
public final class FrameReader implements Decoder {

  /** Receives what was read, in order, on the thread that feeds the reader. */
  public interface Handler {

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

    /** Whether later input has to wait; {@link FrameReader#resume} continues. */
    boolean isWaiting();
  }

  private static final int HEADER_SIZE = 8;
  private static final int AMQP = 'A' << 24 | 'M' << 16 | 'Q' << 8 | 'P';

  private int maxFrameSize;
  private final ByteBuffer header = ByteBuffer.allocate(HEADER_SIZE);
  // of a frame whose header is read; 0 before it
  private int frameSize;
  private final InputBuffer buffer = new InputBuffer();
  private boolean failed;

  public FrameReader(int maxFrameSize) {
    this.maxFrameSize = maxFrameSize;
  }

  /** Sets the maximum size of later frames, in octets with their header. */
  @Override
  public void setMaxSize(int maxFrameSize) {
    this.maxFrameSize = maxFrameSize;
  }

  /** Drops all further input. */
  @Override
  public void fail() {
    failed = true;
    buffer.clear();
  }

  /**
   * Consumes the input.
   *
   * @throws EndpointException framing-error; all further input is dropped
   */
  public void feed(ByteBuffer in, Handler handler) {
    ByteBuffer all = buffer.resume(in);
    while (all.hasRemaining()) {
      if (failed) {
        all.position(all.limit());
      } else if (handler.isWaiting()) {
        buffer.hold(all);
      } else if (frameSize == 0) {
        header(all, handler);
      } else {
        body(all, handler);
      }
    }
  }

  /** The handler waits no more: reads the input that had to wait. */
  public void resume(Handler handler) {
    feed(ByteBuffer.allocate(0), handler);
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
    if (announced < HEADER_SIZE || announced > maxFrameSize) {
      throw malformed(
          "a frame of %d octets: expected %d to %d", announced, HEADER_SIZE, maxFrameSize);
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

  /** The octets that it has read and not passed on. */
  public int undecodedBytes() {
    return buffer.size();
  }
}
