package io.quorate.raftqueue.tls;

import io.quorate.raftqueue.system.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.RSAPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A file with keys and certificates, as people save it: PEM, DER, PKCS #12 or JKS. The message of
 * each {@link IOException} has the file, the line and the cause.
 */
public final class KeyFile {

  /**
   * The password of a file.
   *
   * @param setting where the user gives it; null if the file cannot have one
   */
  record Password(String text, @Nullable String setting) {

    static final Password NONE = new Password("", null);

    /**
     * @param command that prints the file without a password
     */
    String describeFailure(String command) {
      if (!text.isEmpty()) {
        return "cannot be opened with the password in " + setting;
      }
      return "is protected by a password: %suse the output of '%s'"
          .formatted(setting == null ? "" : "set " + setting + ", or ", command);
    }

    @Override
    public String toString() {
      return String.valueOf(setting);
    }
  }

  private static final int MAX_BYTES = 16 << 20;

  /** The start of a BEGIN line in base64. */
  private static final String ENCODED_BEGIN = "LS0tLS1CRUdJT";

  private final String source;
  private final List<PemBlock> blocks;
  private final Password password;

  private KeyFile(String source, List<PemBlock> blocks, Password password) {
    this.source = source;
    this.blocks = blocks;
    this.password = password;
  }

  /** Reads a file without a password. */
  public static KeyFile read(Path file) throws IOException {
    return read(file, Password.NONE);
  }

  static KeyFile read(Path file, Password password) throws IOException {
    byte[] bytes = TextFile.readBytes(file, MAX_BYTES);
    String source = file.toString();
    if (BinaryKeyFile.isBinary(bytes)) {
      return new KeyFile(source, BinaryKeyFile.read(bytes, source, password), password);
    }
    // Blocks are ASCII, so replaced bytes in the comments between them do no harm.
    return parse(new String(bytes, StandardCharsets.UTF_8).replace("\uFEFF", ""), source, password);
  }

  /**
   * Reads PEM text.
   *
   * @param source names it in errors
   */
  static KeyFile parse(String text, String source, Password password) throws IOException {
    List<PemBlock> blocks = PemBlock.findAll(text, source);
    if (!blocks.isEmpty()) {
      return new KeyFile(source, blocks, password);
    }
    if (text.isBlank()) {
      throw new IOException(source + ": the file is empty");
    }
    if (text.indexOf(0) >= 0) {
      throw new IOException(
          source + ": expected a PEM file in UTF-8, got zero bytes as in UTF-16. Save it as UTF-8");
    }
    throw new IOException(
        source
            + (text.strip().startsWith(ENCODED_BEGIN)
                ? ": the file is encoded in base64 once more; decode it with 'base64 -d'"
                : ": expected a PEM file, but no line is like -----BEGIN CERTIFICATE----- or"
                    + " -----BEGIN PRIVATE KEY-----"));
  }

  /** At least one, in their order. */
  public List<X509Certificate> certificates() throws IOException {
    List<X509Certificate> all = new ArrayList<>();
    for (PemBlock block : require("a certificate", KeyFile::isCertificate)) {
      all.addAll(certificatesOf(block));
    }
    return List.copyOf(all);
  }

  private static boolean isCertificate(String label) {
    return label.equals("CERTIFICATE") || label.equals("PKCS7");
  }

  private static List<X509Certificate> certificatesOf(PemBlock block) throws IOException {
    try {
      List<X509Certificate> all =
          CertificateFactory.getInstance("X.509")
              .generateCertificates(new ByteArrayInputStream(block.decode()))
              .stream()
              .map(X509Certificate.class::cast)
              .toList();
      if (all.isEmpty()) {
        throw block.damaged();
      }
      return all;
    } catch (CertificateException e) {
      throw block.damaged();
    }
  }

  /** The last one. */
  PrivateKey privateKey() throws IOException {
    List<PemBlock> all = require("a private key", label -> label.endsWith("PRIVATE KEY"));
    PemBlock block = all.get(all.size() - 1);
    if (block.label().startsWith("OPENSSH")) {
      throw block.problem("expected the private key of a certificate, got a key for SSH");
    }
    List<PemBlock> curves = find("EC PARAMETERS"::equals);
    byte[] curve = curves.isEmpty() ? null : curves.get(0).decode();
    boolean isEncrypted = block.label().startsWith("ENCRYPTED") || block.encryption() != null;
    String command = "openssl pkey -in " + source;
    PrivateKey key;
    try {
      key = PrivateKeys.decode(isEncrypted ? decrypt(block) : block.decode(), curve);
    } catch (NoSuchAlgorithmException e) {
      throw block.problem(
          "the private key is encrypted by an unknown method: use the output of '%s'"
              .formatted(command));
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw isEncrypted
          ? block.problem("the encrypted private key " + password.describeFailure(command))
          : block.damaged();
    }
    if (key == null) {
      throw block.problem("this kind of private key cannot be used: expected " + PrivateKeys.KINDS);
    }
    return key;
  }

  private byte[] decrypt(PemBlock block) throws IOException, GeneralSecurityException {
    String header = block.encryption();
    return header == null
        ? EncryptedKeys.decryptPkcs8(block.decode(), password.text())
        : EncryptedKeys.decryptTraditional(block.decode(), header, password.text());
  }

  /** At least one: those that stand alone, and those of certificates. */
  public List<PublicKey> publicKeys() throws IOException {
    List<PublicKey> all = new ArrayList<>();
    for (PemBlock block :
        require(
            "a public key or a certificate",
            label -> label.endsWith("PUBLIC KEY") || isCertificate(label))) {
      if (isCertificate(block.label())) {
        certificatesOf(block).forEach(certificate -> all.add(certificate.getPublicKey()));
      } else {
        all.add(publicKeyOf(block));
      }
    }
    return all;
  }

  private static PublicKey publicKeyOf(PemBlock block) throws IOException {
    byte[] der = block.decode();
    for (String algorithm : List.of("RSA", "EC", "EdDSA")) {
      try {
        Der key = Der.parse(der);
        return KeyFactory.getInstance(algorithm)
            .generatePublic(
                key.child(0).tag() == Der.INTEGER // PKCS #1
                    ? new RSAPublicKeySpec(
                        new BigInteger(key.child(0).value()), new BigInteger(key.child(1).value()))
                    : new X509EncodedKeySpec(der));
      } catch (GeneralSecurityException | IllegalArgumentException e) {
        // a key of another algorithm
      }
    }
    throw block.damaged();
  }

  private List<PemBlock> find(Predicate<String> isMeant) {
    return blocks.stream().filter(block -> isMeant.test(block.label())).toList();
  }

  private List<PemBlock> require(String what, Predicate<String> isMeant) throws IOException {
    List<PemBlock> found = find(isMeant);
    if (found.isEmpty()) {
      PemBlock first = blocks.get(0);
      throw first.problem("expected %s, got a block of the kind %s".formatted(what, first.label()));
    }
    return found;
  }
}
