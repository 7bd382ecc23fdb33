package io.quorate.raftqueue.api.rights;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Locale;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * The stored form of a password.
 *
 * @param salt at least one byte
 * @param iterations of PBKDF2, at least one; 0 for the other algorithms
 * @param hash the derived key
 */
public record PasswordHash(Algorithm algorithm, ByteString salt, int iterations, ByteString hash) {

  /** How the hash was made. */
  public enum Algorithm {
    /** With HMAC-SHA-256, for passwords that people choose. */
    PBKDF2(""),
    /** One round, as RabbitMQ stores passwords; for random ones, which cannot be guessed. */
    SHA256("SHA-256"),
    SHA512("SHA-512"),
    MD5("MD5");

    private final String digest;

    Algorithm(String digest) {
      this.digest = digest;
    }
  }

  /**
   * About 50 ms on a small machine, once for each user, node and start: nodes remember the password
   * then. Each hash is stored with its number: a release can raise it.
   */
  private static final int ITERATIONS = 50_000;

  private static final int SALT_BYTES = 16;

  /** RabbitMQ stores the salt before the hash, without a length. Enough for random passwords. */
  private static final int RABBITMQ_SALT_BYTES = 4;

  private static final String RABBITMQ_PREFIX = "rabbit_password_hashing_";
  private static final int HASH_BITS = 256;

  public PasswordHash {
    boolean isIterated = algorithm == Algorithm.PBKDF2;
    if (salt.isEmpty() || hash.isEmpty() || iterations < (isIterated ? 1 : 0)) {
      throw new IllegalArgumentException("a password hash needs a salt, iterations and a hash");
    }
  }

  /** The hash of a password that a person has chosen. Slow. */
  public static PasswordHash ofChosen(String password) {
    return of(Algorithm.PBKDF2, password, ITERATIONS);
  }

  /** The hash of a random password of 128 bits or more, or of one that everyone knows. */
  public static PasswordHash ofRandom(String password) {
    return of(Algorithm.SHA256, password, 0);
  }

  /** Matches no password, and takes as long to say so as the hash of a chosen one. */
  public static PasswordHash ofNoPassword() {
    return new PasswordHash(
        Algorithm.PBKDF2, random(SALT_BYTES), ITERATIONS, random(HASH_BITS / Byte.SIZE));
  }

  /**
   * A hash from RabbitMQ.
   *
   * @param algorithm such as {@code rabbit_password_hashing_sha256} or {@code sha256}
   * @param value the salt, then the hash
   * @throws IllegalArgumentException if RabbitMQ has no such hash
   */
  public static PasswordHash ofRabbitMq(String algorithm, ByteString value) {
    String name = algorithm.replace(RABBITMQ_PREFIX, "");
    int bytes =
        switch (name) {
          case "md5" -> 16;
          case "sha256" -> 32;
          case "sha512" -> 64;
          default ->
              throw new IllegalArgumentException(
                  "unknown algorithm of a password hash: expected sha256, sha512 or md5, got '%s'"
                      .formatted(algorithm));
        };
    if (value.size() != RABBITMQ_SALT_BYTES + bytes) {
      throw new IllegalArgumentException(
          "invalid password hash: expected %d bytes of salt and %d of %s, got %d in all"
              .formatted(RABBITMQ_SALT_BYTES, bytes, name, value.size()));
    }
    return new PasswordHash(
        Algorithm.valueOf(name.toUpperCase(Locale.ROOT)),
        value.substring(0, RABBITMQ_SALT_BYTES),
        0,
        value.substring(RABBITMQ_SALT_BYTES));
  }

  /** Whether RabbitMQ can check passwords with this hash. */
  public boolean isOfRabbitMq() {
    return algorithm != Algorithm.PBKDF2 && salt.size() == RABBITMQ_SALT_BYTES;
  }

  /** The algorithm as RabbitMQ names it, of a hash that {@link #isOfRabbitMq}. */
  public String rabbitMqAlgorithm() {
    return RABBITMQ_PREFIX + algorithm.name().toLowerCase(Locale.ROOT);
  }

  private static PasswordHash of(Algorithm algorithm, String password, int iterations) {
    ByteString salt = random(algorithm == Algorithm.PBKDF2 ? SALT_BYTES : RABBITMQ_SALT_BYTES);
    return new PasswordHash(
        algorithm, salt, iterations, derive(algorithm, password, salt.toByteArray(), iterations));
  }

  private static ByteString random(int bytes) {
    byte[] random = new byte[bytes];
    new SecureRandom().nextBytes(random);
    return ByteString.copyFrom(random);
  }

  /** Whether this is the hash of {@code password}. Slow. False for an empty password. */
  public boolean matches(String password) {
    return !password.isEmpty()
        && MessageDigest.isEqual(
            derive(algorithm, password, salt.toByteArray(), iterations).toByteArray(),
            hash.toByteArray());
  }

  private static ByteString derive(
      Algorithm algorithm, String password, byte[] salt, int iterations) {
    try {
      if (algorithm == Algorithm.PBKDF2) {
        return ByteString.copyFrom(pbkdf2(password, salt, iterations));
      }
      MessageDigest digest = MessageDigest.getInstance(algorithm.digest);
      digest.update(salt);
      return ByteString.copyFrom(digest.digest(password.getBytes(StandardCharsets.UTF_8)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no " + algorithm, e);
    }
  }

  private static byte[] pbkdf2(String password, byte[] salt, int iterations)
      throws GeneralSecurityException {
    PBEKeySpec spec = new PBEKeySpec(password.toCharArray(), salt, iterations, HASH_BITS);
    try {
      return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256").generateSecret(spec).getEncoded();
    } finally {
      spec.clearPassword();
    }
  }

  /** Without the hash: this text may be logged. */
  @Override
  public String toString() {
    return algorithm.name();
  }
}
