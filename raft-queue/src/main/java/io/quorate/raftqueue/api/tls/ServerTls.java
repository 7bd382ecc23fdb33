package io.quorate.raftqueue.api.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificate that a node presents to clients, and the authority that has issued theirs. Files
 * are read again at most ten seconds after they have changed: new connections use them, if the key
 * fits the certificate. Thread-safe.
 */
public final class ServerTls {

  /** The versions that clients can choose. */
  public static final List<String> VERSIONS = List.of("TLSv1.3", "TLSv1.2");

  private static final Logger LOG = LoggerFactory.getLogger(ServerTls.class);
  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Path certificate;
  private final Path key;
  private final @Nullable Path clientAuthority;
  private volatile Content content;
  private long checkedNanos = System.nanoTime();

  /**
   * What the files have.
   *
   * @param clientTrust null if clients have no certificates
   * @param versions of the files
   */
  private record Content(
      KeyEntryManager.Entry entry, @Nullable X509TrustManager clientTrust, List<String> versions) {}

  private ServerTls(Path certificate, Path key, @Nullable Path clientAuthority)
      throws IOException, GeneralSecurityException {
    this.certificate = certificate;
    this.key = key;
    this.clientAuthority = clientAuthority;
    this.content = read(versions());
  }

  /**
   * Reads the files.
   *
   * @param certificate that of the node, then those between it and the root
   * @param key unencrypted, in the format PKCS #8
   * @param clientAuthority certificates of the authority that issues those of clients; null if
   *     clients have none
   * @throws IOException if a file cannot be used; the message names it
   */
  public static ServerTls open(Path certificate, Path key, @Nullable Path clientAuthority)
      throws IOException {
    try {
      return new ServerTls(certificate, key, clientAuthority);
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot use the certificate " + certificate + ": " + e.getMessage(), e);
    }
  }

  private Content read(List<String> versions) throws IOException, GeneralSecurityException {
    List<X509Certificate> chain = PemFile.read(certificate).certificates();
    PrivateKey secret = PemFile.read(key).key();
    if (chain.isEmpty() || secret == null) {
      throw new GeneralSecurityException("expected a certificate and a private key");
    }
    if (!PemFile.isPair(secret, chain.get(0))) {
      throw new GeneralSecurityException("the private key " + key + " belongs to another one");
    }
    return new Content(
        new KeyEntryManager.Entry(secret, chain.toArray(X509Certificate[]::new)),
        clientAuthority == null ? null : trust(clientAuthority),
        versions);
  }

  private static X509TrustManager trust(Path authority)
      throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    for (X509Certificate one : PemFile.read(authority).certificates()) {
      store.setCertificateEntry("authority-" + store.size(), one);
    }
    if (store.size() == 0) {
      throw new GeneralSecurityException("expected a certificate in " + authority);
    }
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return (X509TrustManager) factory.getTrustManagers()[0];
  }

  /** When each file was last changed, and its size. */
  private List<String> versions() throws IOException {
    List<String> versions = new ArrayList<>();
    for (Path file : new Path[] {certificate, key, clientAuthority}) {
      if (file != null) {
        versions.add(Files.getLastModifiedTime(file) + " " + Files.size(file));
      }
    }
    return versions;
  }

  private Content content() {
    synchronized (this) {
      if (System.nanoTime() - checkedNanos < CHECK_NANOS) {
        return content;
      }
      checkedNanos = System.nanoTime();
    }
    try {
      List<String> now = versions();
      if (!now.equals(content.versions())) {
        content = read(now);
        LOG.info("the certificate {} has changed: new connections use it", certificate);
      }
    } catch (IOException | GeneralSecurityException e) {
      LOG.warn("cannot use the new certificate, keeping the old one: {}", e.getMessage());
    }
    return content;
  }

  public X509ExtendedKeyManager keyManager() {
    return new KeyEntryManager(() -> content().entry());
  }

  /** For certificates of clients; null if clients have none. */
  public @Nullable TrustManager clientTrust() {
    return clientAuthority == null
        ? null
        : new PeerTrustManager(
            (chain, type) -> authority().checkClientTrusted(chain, type),
            () -> authority().getAcceptedIssuers());
  }

  private X509TrustManager authority() {
    return Objects.requireNonNull(content().clientTrust());
  }

  /** When the first of the node's certificates ends. */
  public Instant expires() {
    return Arrays.stream(content().entry().chain())
        .map(one -> one.getNotAfter().toInstant())
        .min(Comparator.naturalOrder())
        .orElseThrow();
  }

  /**
   * The user that the certificate of an encrypted connection names: its common name. Null without
   * exactly one, or if the certificate is not valid any more.
   */
  public @Nullable String user(SSLSession session) {
    X509TrustManager trusted = content().clientTrust();
    try {
      if (trusted == null || !(session.getPeerCertificates() instanceof X509Certificate[] chain)) {
        return null;
      }
      // again: TLS resumes sessions without it, and connections stay open
      trusted.checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
      return commonName(chain[0]);
    } catch (SSLPeerUnverifiedException e) {
      return null; // the client has shown none
    } catch (CertificateException e) {
      LOG.info("the certificate of a client is not valid any more: {}", e.getMessage());
      return null;
    }
  }

  private static @Nullable String commonName(X509Certificate certificate) {
    List<String> names = new ArrayList<>();
    try {
      for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
        Attribute name = part.toAttributes().get("CN");
        for (int i = 0; name != null && i < name.size(); i++) {
          names.add(String.valueOf(name.get(i)));
        }
      }
    } catch (NamingException e) {
      return null;
    }
    return names.size() == 1 ? names.get(0) : null;
  }
}
