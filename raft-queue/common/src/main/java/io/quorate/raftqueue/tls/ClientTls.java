package io.quorate.raftqueue.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** The keys and authorities of a client. Errors name the file, the line and the cause. */
public final class ClientTls {

  private ClientTls() {}

  /** Shows the certificate in a file that also has its private key. */
  public static KeyManager keyManager(Path file) throws IOException {
    return keyManager(file, file);
  }

  /** Shows a certificate whose key is not encrypted. */
  public static KeyManager keyManager(Path certificate, Path key) throws IOException {
    return keyManager(Identity.read(certificate, key, KeyFile.Password.NONE, null));
  }

  /** For a bridge, whose URI can have the password of the key; empty without one. */
  public static KeyManager keyManager(Path certificate, Path key, String password)
      throws IOException {
    var given = new KeyFile.Password(password, "the URI's option password");
    return keyManager(Identity.read(certificate, key, given, null));
  }

  private static KeyManager keyManager(KeyEntryManager.Entry entry) throws IOException {
    try {
      char[] password = "in memory".toCharArray();
      KeyStore store = KeyStore.getInstance("JKS"); // PKCS #12 would derive keys, which is slow
      store.load(null, null);
      store.setKeyEntry("own", entry.key(), password, entry.chain());
      KeyManagerFactory factory =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      factory.init(store, password);
      return factory.getKeyManagers()[0];
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java cannot keep keys", e);
    }
  }

  /** Accepts what the authorities in a file have issued. */
  public static X509TrustManager trust(Path authorities) throws IOException {
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (X509Certificate one : KeyFile.read(authorities).certificates()) {
        store.setCertificateEntry("authority-" + store.size(), one);
      }
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(store);
      return (X509TrustManager) factory.getTrustManagers()[0];
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java cannot check certificates", e);
    }
  }

  /**
   * Does not check the server's name. Only for connections that do not leave the machine, where
   * encryption is not needed.
   *
   * @param authorities null to accept every certificate
   */
  public static X509TrustManager trustOnThisMachine(@Nullable X509TrustManager authorities) {
    return new PeerTrustManager(
        (chain, type) -> {
          if (authorities != null) {
            authorities.checkServerTrusted(chain, type);
          }
        },
        () -> new X509Certificate[0]);
  }
}
