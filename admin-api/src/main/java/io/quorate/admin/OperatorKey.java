package io.quorate.admin;

import com.google.common.hash.Hashing;
import io.quorate.raftqueue.system.DurableFiles;
import io.quorate.raftqueue.system.Platform;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;

/**
 * A secret file of a node. A person who can read it can read the node's data, and administers the
 * cluster without a password: the first user is created so, and a forgotten password replaced.
 */
public final class OperatorKey {

  private static final int BYTES = 32;

  /** How long a token is valid: the clocks of both sides may differ by that. */
  private static final long VALID_MS = 60_000;

  private final byte[] secret;

  private OperatorKey(byte[] secret) {
    this.secret = secret;
  }

  /**
   * Reads a key.
   *
   * @throws IOException also if the file is empty
   */
  public static OperatorKey read(Path file) throws IOException {
    byte[] secret = Files.readAllBytes(file);
    if (secret.length == 0) {
      throw new IOException(file + " is empty");
    }
    return new OperatorKey(secret);
  }

  /**
   * Reads the key of a node, or creates it. Only the owner of the file can read it. A file without
   * content is replaced.
   */
  public static OperatorKey readOrCreate(Path file) throws IOException {
    if (!Files.exists(file) || Files.size(file) == 0) {
      byte[] random = new byte[BYTES];
      new SecureRandom().nextBytes(random);
      String text = HexFormat.of().formatHex(random) + "\n";
      if (Platform.isPosix(file)) {
        DurableFiles.write(
            file,
            text,
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
      } else {
        DurableFiles.write(file, text); // it inherits the rights of its directory
      }
    }
    return read(file);
  }

  /** Proves the knowledge of the key for a minute. */
  public String token(long nowMs) {
    long expiry = nowMs + VALID_MS;
    return expiry + "." + signature(expiry);
  }

  /** Whether a token was made with this key, and is still valid. */
  public boolean accepts(String token, long nowMs) {
    int dot = token.indexOf('.');
    long expiry;
    try {
      expiry = Long.parseLong(token.substring(0, Math.max(0, dot)));
    } catch (NumberFormatException e) {
      return false;
    }
    return MessageDigest.isEqual(
            signature(expiry).getBytes(StandardCharsets.UTF_8),
            token.substring(dot + 1).getBytes(StandardCharsets.UTF_8))
        && expiry >= nowMs
        && expiry <= nowMs + 2 * VALID_MS;
  }

  private String signature(long expiry) {
    return Hashing.hmacSha256(secret)
        .hashString("operator " + expiry, StandardCharsets.UTF_8)
        .toString();
  }
}
