package io.quorate.frontend.wire;

import java.nio.ByteBuffer;

/**
 * Splits the octets of a connection into the frames of a protocol. The input may be cut anywhere. A
 * frame that is complete in the input is passed on as a slice, without a copy; see {@link
 * InputBuffer} for others. Not thread-safe.
 */
public abstract class Decoder<R extends Decoder.Receiver> {

  /** Receives the frames, in order, on the thread that feeds the decoder. */
  public interface Receiver {
    /** Whether later input has to wait; {@link Decoder#resume} continues. */
    default boolean isWaiting() {
      return false;
    }
  }

  protected final InputBuffer buffer = new InputBuffer();
  protected int maxSize;
  private boolean hasFailed;

  protected Decoder(int maxSize) {
    this.maxSize = maxSize;
  }

  /** Sets the maximum size of later frames, in octets. A receiver may call it. */
  public void setMaxSize(int octets) {
    maxSize = octets;
  }

  /** Drops incomplete frames and all further input. */
  public void fail() {
    hasFailed = true;
    buffer.clear();
  }

  /**
   * Consumes the input and passes each complete frame to the receiver. Malformed input makes the
   * decoder {@link #fail} and throw the protocol's exception. An exception of the receiver leaves
   * the input after the frame that caused it; the rest may be fed again.
   *
   * @param in the next octets; the receiver sees slices of it during this call only
   */
  public final void feed(ByteBuffer in, R receiver) {
    ByteBuffer all = buffer.resume(in);
    while (all.hasRemaining()) {
      if (hasFailed) {
        drop(all, receiver);
      } else if (receiver.isWaiting()) {
        buffer.hold(all);
      } else {
        decode(all, receiver);
      }
    }
  }

  /** The receiver waits no more: decodes the input that had to wait. */
  public final void resume(R receiver) {
    feed(ByteBuffer.allocate(0), receiver);
  }

  /** The octets that it has read and not passed on. */
  public int undecodedBytes() {
    return buffer.size();
  }

  /** Consumes at least one octet, and passes on at most one frame. */
  protected abstract void decode(ByteBuffer in, R receiver);

  /** Consumes all of the input that comes after a failure. */
  protected void drop(ByteBuffer in, R receiver) {
    in.position(in.limit());
  }
}
