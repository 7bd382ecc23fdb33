package io.quorate.raftqueue.tls;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Decodes private keys in the formats PKCS #8, PKCS #1 and SEC 1. */
final class PrivateKeys {

  static final String KINDS =
      "an RSA key, an EC key on the named curve P-256, P-384 or P-521, or an Ed25519 or Ed448 key";

  private static final byte[] RSA = HexFormat.of().parseHex("06092a864886f70d010101");
  private static final byte[] EC = HexFormat.of().parseHex("06072a8648ce3d0201");
  private static final byte[] SAMPLE = {1, 2, 3};

  private PrivateKeys() {}

  /**
   * Null if TLS cannot use a key of this kind. The content tells the format, because people change
   * the label of a block in the hope of converting it.
   *
   * @param curve the EC PARAMETERS of the file; null without them
   * @throws IllegalArgumentException if the bytes are no key
   */
  static @Nullable PrivateKey decode(byte[] der, byte @Nullable [] curve) {
    PKCS8EncodedKeySpec spec = new PKCS8EncodedKeySpec(toPkcs8(der, curve));
    for (String algorithm : List.of("EC", "RSA", "EdDSA", "RSASSA-PSS")) {
      try {
        PrivateKey key = KeyFactory.getInstance(algorithm).generatePrivate(spec);
        if (!(key instanceof RSAKey)) {
          sign(key); // Java reads keys on more curves than it can sign with
        }
        return key;
      } catch (InvalidKeySpecException e) {
        // a key of another algorithm
      } catch (GeneralSecurityException e) {
        return null;
      }
    }
    return null;
  }

  private static byte[] toPkcs8(byte[] der, byte @Nullable [] curve) {
    Der key = Der.parse(der);
    return switch (key.child(1).tag()) {
      case Der.SEQUENCE -> der;
      case Der.INTEGER -> wrap(RSA, Der.encode(Der.NULL), der);
      case Der.OCTET_STRING ->
          wrap(
              EC,
              key.children().stream()
                  .filter(part -> part.tag() == Der.FIRST_OPTION)
                  .map(Der::value)
                  .findFirst()
                  .orElse(curve == null ? new byte[0] : curve),
              der);
      default -> throw new IllegalArgumentException("no private key");
    };
  }

  private static byte[] wrap(byte[] algorithm, byte[] parameters, byte[] key) {
    return Der.encode(
        Der.SEQUENCE,
        Der.encode(Der.INTEGER, new byte[] {0}),
        Der.encode(Der.SEQUENCE, algorithm, parameters),
        Der.encode(Der.OCTET_STRING, key));
  }

  /** Whether a private key belongs to a certificate. */
  static boolean isPair(PrivateKey key, X509Certificate certificate) {
    if (key instanceof RSAKey own) {
      return certificate.getPublicKey() instanceof RSAKey other
          && own.getModulus().equals(other.getModulus());
    }
    try {
      Signature signature = signature(key);
      signature.initVerify(certificate.getPublicKey());
      signature.update(SAMPLE);
      return signature.verify(sign(key));
    } catch (GeneralSecurityException e) {
      return false; // the certificate has another algorithm or curve
    }
  }

  private static byte[] sign(PrivateKey key) throws GeneralSecurityException {
    Signature signature = signature(key);
    signature.initSign(key);
    signature.update(SAMPLE);
    return signature.sign();
  }

  private static Signature signature(PrivateKey key) throws GeneralSecurityException {
    return Signature.getInstance(key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : "EdDSA");
  }
}
