package io.quorate.amqp10.protocol;

import io.quorate.frontend.wire.WireWriter;

/** Writes protocol headers and frames (specification 2.2, 2.3). */
public final class Frames {

  /** A frame of the protocol itself. */
  public static final int TYPE_AMQP = 0;

  /** A frame of a login. */
  public static final int TYPE_SASL = 1;

  /** {@code AMQP 0 1 0 0}: the protocol itself. */
  public static final long AMQP_HEADER = 0x414d_5150_0001_0000L;

  /** {@code AMQP 3 1 0 0}: a login comes first. */
  public static final long SASL_HEADER = 0x414d_5150_0301_0000L;

  /** The largest frame that every peer accepts. */
  public static final int MIN_MAX_FRAME_SIZE = 512;

  private Frames() {}

  /**
   * Begins a frame; {@link #end} completes it.
   *
   * @return its start, for {@link #end}
   */
  public static int begin(WireWriter out, int type, int channel) {
    int start = out.position();
    out.putInt(0);
    out.putByte(2);
    out.putByte(type);
    out.putShort(channel);
    return start;
  }

  public static void end(WireWriter out, int start) {
    out.setInt(start, out.position() - start);
  }
}
