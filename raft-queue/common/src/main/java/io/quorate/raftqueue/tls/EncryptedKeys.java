package io.quorate.raftqueue.tls;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Decrypts private keys as OpenSSL writes them. An unknown method causes a {@link
 * NoSuchAlgorithmException}. A wrong password causes another exception or, by chance, gives bytes
 * that are no key.
 */
final class EncryptedKeys {

  private static final String PBES2 = "1.2.840.113549.1.5.13";
  private static final String PBKDF2 = "1.2.840.113549.1.5.12";

  private static final Map<String, String> DIGESTS =
      Map.of(
          "1.2.840.113549.2.7", "SHA1",
          "1.2.840.113549.2.8", "SHA224",
          "1.2.840.113549.2.9", "SHA256",
          "1.2.840.113549.2.10", "SHA384",
          "1.2.840.113549.2.11", "SHA512");

  private record Method(String label, String oid, String cipher, int keyBytes) {}

  private static final List<Method> METHODS =
      List.of(
          new Method("AES-128-CBC", "2.16.840.1.101.3.4.1.2", "AES", 16),
          new Method("AES-192-CBC", "2.16.840.1.101.3.4.1.22", "AES", 24),
          new Method("AES-256-CBC", "2.16.840.1.101.3.4.1.42", "AES", 32),
          new Method("DES-EDE3-CBC", "1.2.840.113549.3.7", "DESede", 24));

  private EncryptedKeys() {}

  /** PKCS #8 (RFC 8018). Java itself lacks 3DES with PBKDF2, which {@code openssl req} writes. */
  static byte[] decryptPkcs8(byte[] der, String password) throws GeneralSecurityException {
    Der info = Der.parse(der);
    if (!info.child(0).child(0).oid().equals(PBES2)) {
      return decryptByOlderScheme(der, password);
    }
    Der derivation = info.child(0).child(1).child(0);
    Der encryption = info.child(0).child(1).child(1);
    if (!derivation.child(0).oid().equals(PBKDF2)) {
      throw new NoSuchAlgorithmException();
    }
    Method method = find(known -> known.oid().equals(encryption.child(0).oid()));
    Der parameters = derivation.child(1);
    String digest =
        parameters.children().stream()
            .filter(part -> part.tag() == Der.SEQUENCE)
            .map(part -> DIGESTS.getOrDefault(part.child(0).oid(), "unknown"))
            .findFirst()
            .orElse("SHA1");
    byte[] key =
        SecretKeyFactory.getInstance("PBKDF2WithHmac" + digest)
            .generateSecret(
                new PBEKeySpec(
                    password.toCharArray(),
                    parameters.child(0).value(),
                    parameters.child(1).intValue(),
                    8 * method.keyBytes()))
            .getEncoded();
    return decrypt(method, key, encryption.child(1).value(), info.child(1).value());
  }

  private static byte[] decryptByOlderScheme(byte[] der, String password)
      throws GeneralSecurityException {
    try {
      EncryptedPrivateKeyInfo info = new EncryptedPrivateKeyInfo(der);
      return info.getKeySpec(
              SecretKeyFactory.getInstance(info.getAlgName())
                  .generateSecret(new PBEKeySpec(password.toCharArray())))
          .getEncoded();
    } catch (IOException e) {
      throw new NoSuchAlgorithmException(e);
    }
  }

  /**
   * A block with the header {@code DEK-Info} (RFC 1423).
   *
   * @param header its value: the cipher, a comma, and the initial vector
   */
  static byte[] decryptTraditional(byte[] data, String header, String password)
      throws GeneralSecurityException {
    Method method = find(known -> header.startsWith(known.label() + ","));
    byte[] vector = HexFormat.of().parseHex(header.substring(header.indexOf(',') + 1));
    MessageDigest md5 = MessageDigest.getInstance("MD5");
    ByteArrayOutputStream key = new ByteArrayOutputStream();
    byte[] round = {};
    while (key.size() < method.keyBytes()) {
      md5.update(round);
      md5.update(password.getBytes(StandardCharsets.UTF_8));
      round = md5.digest(Arrays.copyOf(vector, 8));
      key.writeBytes(round);
    }
    return decrypt(method, Arrays.copyOf(key.toByteArray(), method.keyBytes()), vector, data);
  }

  private static Method find(Predicate<Method> isMeant) throws NoSuchAlgorithmException {
    return METHODS.stream().filter(isMeant).findFirst().orElseThrow(NoSuchAlgorithmException::new);
  }

  private static byte[] decrypt(Method method, byte[] key, byte[] vector, byte[] data)
      throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance(method.cipher() + "/CBC/PKCS5Padding");
    cipher.init(
        Cipher.DECRYPT_MODE, new SecretKeySpec(key, method.cipher()), new IvParameterSpec(vector));
    return cipher.doFinal(data);
  }
}
