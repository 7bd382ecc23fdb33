package io.quorate.raftqueue.api.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Private keys (PKCS #8, unencrypted) and certificates of a PEM file.
 *
 * @param key the last one; null without any
 * @param certificates in their order
 */
record PemFile(@Nullable PrivateKey key, List<X509Certificate> certificates) {

  private static final Pattern PART =
      Pattern.compile("-----BEGIN ([A-Z ]+)-----([A-Za-z0-9+/=\\s]+)-----END \\1-----");

  /**
   * Reads a file.
   *
   * @throws IOException also if a part cannot be read; the message names the file
   */
  static PemFile read(Path file) throws IOException {
    return parse(Files.readString(file), file.toString());
  }

  /**
   * Reads the content of a file.
   *
   * @param source names it in errors
   */
  static PemFile parse(String text, String source) throws IOException {
    PrivateKey key = null;
    List<X509Certificate> certificates = new ArrayList<>();
    Matcher parts = PART.matcher(text);
    try {
      while (parts.find()) {
        byte[] der = Base64.getMimeDecoder().decode(parts.group(2));
        if (parts.group(1).equals("PRIVATE KEY")) {
          key = key(der);
        } else if (parts.group(1).equals("CERTIFICATE")) {
          certificates.add(
              (X509Certificate)
                  CertificateFactory.getInstance("X.509")
                      .generateCertificate(new ByteArrayInputStream(der)));
        }
      }
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new IOException("cannot read " + source + ": " + e.getMessage(), e);
    }
    return new PemFile(key, List.copyOf(certificates));
  }

  private static PrivateKey key(byte[] der) throws GeneralSecurityException {
    for (String algorithm : List.of("EC", "RSA")) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(der));
      } catch (InvalidKeySpecException e) {
        // a key of the other algorithm
      }
    }
    throw new GeneralSecurityException("expected an EC or RSA key in the format PKCS #8");
  }

  /** Whether a private key belongs to a certificate. */
  static boolean isPair(PrivateKey key, X509Certificate certificate)
      throws GeneralSecurityException {
    byte[] sample = {1, 2, 3};
    Signature signature =
        Signature.getInstance(
            key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : "SHA256withRSA");
    signature.initSign(key);
    signature.update(sample);
    byte[] signed = signature.sign();
    if (!certificate.getPublicKey().getAlgorithm().equals(key.getAlgorithm())) {
      return false;
    }
    signature.initVerify(certificate.getPublicKey());
    signature.update(sample);
    return signature.verify(signed);
  }
}
