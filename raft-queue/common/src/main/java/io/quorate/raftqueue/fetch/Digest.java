package io.quorate.raftqueue.fetch;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/** The digest of one file, which a {@link Fetch} computes and compares. For one thread. */
public final class Digest {
  private final String expected;
  private final Consumer<ByteBuffer> update;
  private final Supplier<String> value;
  private final Runnable reset;

  private Digest(
      String expected, Consumer<ByteBuffer> update, Supplier<String> value, Runnable reset) {
    this.expected = expected;
    this.update = update;
    this.value = value;
    this.reset = reset;
  }

  /**
   * @param expected in lower-case hexadecimal digits
   */
  public static Digest md5(String expected) {
    try {
      MessageDigest digest = MessageDigest.getInstance("MD5");
      return new Digest(
          expected, digest::update, () -> HexFormat.of().formatHex(digest.digest()), digest::reset);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has MD5", e);
    }
  }

  public static Digest crc32c(int expected) {
    CRC32C crc = new CRC32C();
    return new Digest(
        HexFormat.of().toHexDigits(expected),
        crc::update,
        () -> HexFormat.of().toHexDigits((int) crc.getValue()),
        crc::reset);
  }

  void update(ByteBuffer data) {
    update.accept(data.duplicate());
  }

  void restart() {
    reset.run();
  }

  void verify() throws FetchTarget.WrongBytesException {
    String found = value.get();
    restart();
    if (!expected.equals(found)) {
      throw new FetchTarget.WrongBytesException(
          "wrong digest: expected %s, got %s".formatted(expected, found));
    }
  }
}
