package io.quorate.frontend.wire;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Input that is incomplete, or has to wait; for the decoders of all protocols.
 *
 * <p>Invariant: its memory grows with the octets received, not with the announced size. Not
 * thread-safe.
 */
public final class InputBuffer {

  private static final int FIRST_PARTIAL = 512;
  private static final byte[] NOTHING = {};

  private byte[] partial = NOTHING;
  private int partialFilled;
  private byte[] held = NOTHING;

  /**
   * Takes the next octets. They are a slice of the input, without a copy, if it has all of them.
   *
   * @param size the same until they are complete
   * @return null if some have not arrived yet
   */
  public @Nullable ByteBuffer take(ByteBuffer in, int size) {
    if (partialFilled == 0 && in.remaining() >= size) {
      ByteBuffer whole = in.slice(in.position(), size);
      in.position(in.position() + size);
      return whole;
    }
    int taken = Math.min(size - partialFilled, in.remaining());
    int needed = partialFilled + taken;
    if (partial.length < needed) {
      long grown = Math.max(FIRST_PARTIAL, 2L * needed);
      partial = Arrays.copyOf(partial, 2 * grown < size ? (int) grown : size);
    }
    in.get(partial, partialFilled, taken);
    partialFilled = needed;
    if (needed < size) {
      return null;
    }
    ByteBuffer whole = ByteBuffer.wrap(partial, 0, size).slice();
    partial = NOTHING;
    partialFilled = 0;
    return whole;
  }

  /** Keeps the rest of the input until it is resumed. */
  public void hold(ByteBuffer in) {
    held = new byte[in.remaining()];
    in.get(held);
  }

  /** The input behind what was held. */
  public ByteBuffer resume(ByteBuffer in) {
    if (held.length == 0) {
      return in;
    }
    ByteBuffer all = ByteBuffer.allocate(held.length + in.remaining()).put(held).put(in).flip();
    held = NOTHING;
    return all;
  }

  /** The octets that it holds. */
  public int size() {
    return partialFilled + held.length;
  }

  /** Drops everything. */
  public void clear() {
    partial = NOTHING;
    partialFilled = 0;
    held = NOTHING;
  }
}
