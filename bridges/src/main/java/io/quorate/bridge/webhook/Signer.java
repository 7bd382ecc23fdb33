package io.quorate.bridge.webhook;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;

/** Signs requests as the specification Standard Webhooks says. Immutable. */
final class Signer {
  private static final String PREFIX = "whsec_";
  private static final int MIN_KEY_BYTES = 16;
  private static final int MAX_SECRETS = 4;

  private final List<HashFunction> keys;

  /**
   * @throws IllegalArgumentException with a text that has no part of a secret
   */
  Signer(List<String> secrets) {
    if (secrets.size() > MAX_SECRETS) {
      throw new IllegalArgumentException("expected at most " + MAX_SECRETS + " secrets");
    }
    keys = secrets.stream().map(Signer::key).toList();
  }

  private static HashFunction key(String secret) {
    byte[] bytes;
    try {
      bytes = Base64.getDecoder().decode(secret.replaceFirst("^" + PREFIX, ""));
    } catch (IllegalArgumentException e) {
      bytes = new byte[0]; // its text names a character of the secret
    }
    if (bytes.length < MIN_KEY_BYTES) {
      throw new IllegalArgumentException(
          "expected %s and at least %d bytes in Base64".formatted(PREFIX, MIN_KEY_BYTES));
    }
    return Hashing.hmacSha256(bytes);
  }

  /** Returns the header {@code webhook-signature}; empty without a secret. */
  String sign(String id, long seconds, ByteString body) {
    return keys.stream()
        .map(key -> "v1," + sign(key, id + "." + seconds + ".", body))
        .collect(Collectors.joining(" "));
  }

  private static String sign(HashFunction key, String head, ByteString body) {
    Hasher mac = key.newHasher().putString(head, StandardCharsets.US_ASCII);
    body.asReadOnlyByteBufferList().forEach(mac::putBytes);
    return Base64.getEncoder().encodeToString(mac.hash().asBytes());
  }
}
