package io.quorate.bridge.webhook;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Signs requests as the specification Standard Webhooks says. Immutable. */
final class Signer {
  private static final String PREFIX = "whsec_";
  private static final String ALGORITHM = "HmacSHA256";
  private static final int MIN_KEY_BYTES = 16;
  private static final int MAX_SECRETS = 4;

  private final List<SecretKeySpec> keys;

  /**
   * @throws IllegalArgumentException with a text that has no part of a secret
   */
  Signer(List<String> secrets) {
    if (secrets.size() > MAX_SECRETS) {
      throw new IllegalArgumentException("expected at most " + MAX_SECRETS + " secrets");
    }
    keys = secrets.stream().map(Signer::key).toList();
  }

  private static SecretKeySpec key(String secret) {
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
    return new SecretKeySpec(bytes, ALGORITHM);
  }

  /** Returns the header {@code webhook-signature}; empty without a secret. */
  String sign(String id, long seconds, ByteString body) {
    return keys.stream()
        .map(key -> "v1," + sign(key, id + "." + seconds + ".", body))
        .collect(Collectors.joining(" "));
  }

  private static String sign(SecretKeySpec key, String head, ByteString body) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(key);
      mac.update(head.getBytes(StandardCharsets.US_ASCII));
      body.asReadOnlyByteBufferList().forEach(mac::update);
      return Base64.getEncoder().encodeToString(mac.doFinal());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java has " + ALGORITHM, e);
    }
  }
}
