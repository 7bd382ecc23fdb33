package io.quorate.raftqueue.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;

/** Turns a file in the format DER, PKCS #12 or JKS into the blocks of a PEM file. */
final class BinaryKeyFile {

  private BinaryKeyFile() {}

  static boolean isBinary(byte[] bytes) {
    return isJks(bytes)
        || (bytes.length > 2
            && bytes[0] == Der.SEQUENCE
            && (bytes[1] < 0 || bytes[1] == bytes.length - 2));
  }

  private static boolean isJks(byte[] bytes) {
    return bytes.length > 4 && HexFormat.of().formatHex(bytes, 0, 4).equals("feedfeed");
  }

  static List<PemBlock> read(byte[] bytes, String source, KeyFile.Password password)
      throws IOException {
    // only stores leave their length open
    if (isJks(bytes) || bytes[1] == (byte) 0x80) {
      return readStore(bytes, source, password);
    }
    try {
      List<Der> parts = Der.parse(bytes).children();
      if (parts.size() >= 2 && parts.get(0).tag() == Der.INTEGER && parts.get(0).intValue() == 3) {
        return readStore(bytes, source, password);
      }
      return List.of(PemBlock.of(source, findLabel(Der.parse(bytes)), bytes));
    } catch (IllegalArgumentException e) {
      throw new IOException(
          source + ": the file is binary (DER or PKCS #12), and it is incomplete or damaged", e);
    }
  }

  private static String findLabel(Der content) {
    if (content.child(0).tag() == Der.INTEGER) {
      return "PRIVATE KEY";
    } else if (content.child(0).tag() == Der.OID) {
      return "PKCS7";
    } else if (content.child(1).tag() == Der.OCTET_STRING) {
      return "ENCRYPTED PRIVATE KEY";
    }
    return content.children().size() == 2 ? "PUBLIC KEY" : "CERTIFICATE";
  }

  private static List<PemBlock> readStore(byte[] bytes, String source, KeyFile.Password password)
      throws IOException {
    String format = isJks(bytes) ? "Java key store" : "PKCS #12 file";
    char[] secret = password.text().toCharArray();
    List<PemBlock> blocks = new ArrayList<>();
    try {
      KeyStore store = KeyStore.getInstance(isJks(bytes) ? "JKS" : "PKCS12");
      store.load(new ByteArrayInputStream(bytes), secret);
      for (String alias : Collections.list(store.aliases())) {
        if (store.getKey(alias, secret) instanceof PrivateKey key) {
          blocks.add(PemBlock.of(source, "PRIVATE KEY", key.getEncoded()));
        }
        Certificate[] chain = store.getCertificateChain(alias);
        for (Certificate one :
            chain == null ? new Certificate[] {store.getCertificate(alias)} : chain) {
          if (one != null) {
            blocks.add(PemBlock.of(source, "CERTIFICATE", one.getEncoded()));
          }
        }
      }
    } catch (IOException | GeneralSecurityException e) {
      boolean isLocked =
          e instanceof UnrecoverableKeyException
              || e.getCause() instanceof UnrecoverableKeyException;
      throw new IOException(
          "%s: the %s %s"
              .formatted(
                  source,
                  format,
                  isLocked
                      ? password.describeFailure("openssl pkcs12 -nodes -in " + source)
                      : "is damaged, or encrypted by an unknown method"),
          e);
    }
    if (blocks.isEmpty()) {
      throw new IOException(
          "%s: the %s has no key and no trusted certificate; expected a PEM file"
              .formatted(source, format));
    }
    return blocks;
  }
}
