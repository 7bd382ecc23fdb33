package org.apache.ratis.util;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/**
 * The checksum of Ratis's log, CRC-32C (RFC 3720), computed by the JDK with processor instructions.
 *
 * <p>This class replaces Ratis's class of the same name, whose table-based Java code took 10 % of
 * the CPU time per message (decision 0024). Its jar must precede Ratis's jars in the class path,
 * which {@code bin/quorate-node} ensures. A node logs a warning otherwise. Not thread-safe.
 */
public class PureJavaCrc32C implements Checksum {
  private final CRC32C crc = new CRC32C();

  @Override
  public long getValue() {
    return crc.getValue();
  }

  @Override
  public void reset() {
    crc.reset();
  }

  @Override
  public void update(byte[] bytes, int offset, int length) {
    crc.update(bytes, offset, length);
  }

  /** Adds the remaining bytes. Unlike the JDK's method, does not change the buffer's position. */
  @Override
  public void update(ByteBuffer buffer) {
    crc.update(buffer.duplicate());
  }

  @Override
  public final void update(int b) {
    crc.update(b);
  }
}
