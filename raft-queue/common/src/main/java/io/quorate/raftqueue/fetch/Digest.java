package io.quorate.raftqueue.fetch;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** The digest of one file, which a {@link Fetch} computes and compares. For one thread. */
public final class Digest {
  private final @Nullable String expected;
  private final Consumer<ByteBuffer> update;

  /** Returns the value, and begins anew. */
  private final Supplier<String> take;

  private @Nullable String value;

  private Digest(@Nullable String expected, Consumer<ByteBuffer> update, Supplier<String> take) {
    this.expected = expected;
    this.update = update;
    this.take = take;
  }

  /**
   * @param expected in lower-case hexadecimal digits; null if the fetch is to find it out
   */
  public static Digest sha256(@Nullable String expected) {
    return of("SHA-256", expected);
  }

  public static Digest md5(String expected) {
    return of("MD5", expected);
  }

  public static Digest crc32c(int expected) {
    CRC32C crc = new CRC32C();
    return new Digest(
        HexFormat.of().toHexDigits(expected),
        crc::update,
        () -> {
          String hex = HexFormat.of().toHexDigits((int) crc.getValue());
          crc.reset();
          return hex;
        });
  }

  private static Digest of(String algorithm, @Nullable String expected) {
    try {
      MessageDigest digest = MessageDigest.getInstance(algorithm);
      return new Digest(expected, digest::update, () -> HexFormat.of().formatHex(digest.digest()));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has " + algorithm, e);
    }
  }

  /** The value, from the call of {@link FetchTarget#finish} on. */
  public String hex() {
    if (value == null) {
      throw new IllegalStateException("the file is not fetched yet");
    }
    return value;
  }

  void update(ByteBuffer data) {
    update.accept(data.duplicate());
  }

  void restart() {
    take.get();
    value = null;
  }

  void verify() throws FetchTarget.WrongBytesException {
    String found = take.get();
    if (expected != null && !expected.equals(found)) {
      throw new FetchTarget.WrongBytesException(
          "wrong digest: expected %s, got %s".formatted(expected, found));
    }
    value = found;
  }
}
