package io.quorate.raftqueue.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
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

  /**
   * The settings of TLS.
   *
   * @param certificate has that of the node and those between it and the root, in any order
   * @param password of the key; empty without one
   * @param issuers has those issuers of the node's certificate that its file lacks
   * @param versions that clients can choose
   * @param clients null if they have no certificates
   */
  public record Options(
      Path certificate,
      Path key,
      String password,
      @Nullable Path issuers,
      List<String> versions,
      @Nullable Clients clients) {

    @Override
    public String toString() {
      return "TLS with " + certificate;
    }
  }

  /**
   * The certificates of clients.
   *
   * @param authority has the certificates of those who issue them
   * @param depth how many issuers may stand between a certificate and the authority
   * @param isRequired whether the ports for messages refuse a client without one
   */
  public record Clients(Path authority, int depth, boolean isRequired, CertificateNames names) {}

  private static final Logger LOG = LoggerFactory.getLogger(ServerTls.class);
  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Options options;
  private final @Nullable Clients clients;
  private volatile Content content;

  /** The versions of the files of which the log has warned last. */
  private volatile List<String> unusable = List.of();

  private long checkedNanos = System.nanoTime();

  /**
   * What the files have.
   *
   * @param clientTrust null if clients have no certificates
   * @param versions of the files
   */
  private record Content(
      KeyEntryManager.Entry entry, @Nullable X509TrustManager clientTrust, List<String> versions) {}

  private ServerTls(Options options) throws IOException {
    this.options = options;
    this.clients = options.clients();
    this.content = read(fileVersions());
  }

  /**
   * Reads the files.
   *
   * @throws IOException if a file cannot be used; the message has the file, the line and the cause
   */
  public static ServerTls open(Options options) throws IOException {
    return new ServerTls(options);
  }

  private Content read(List<String> versions) throws IOException {
    KeyEntryManager.Entry entry =
        Identity.read(
            options.certificate(),
            options.key(),
            new KeyFile.Password(options.password(), "tls.key-password"),
            options.issuers());
    Instant end = entry.chain()[0].getNotAfter().toInstant();
    if (end.isBefore(Instant.now())) {
      LOG.warn(
          "the certificate {} expired at {}: clients will refuse it", options.certificate(), end);
    }
    return new Content(
        entry, clients == null ? null : trust(clients.authority(), clients.depth()), versions);
  }

  /** Java does not limit the depth of a chain that is in order, so it gets only the start. */
  static X509TrustManager trust(Path authority, int depth) throws IOException {
    X509TrustManager all = ClientTls.trust(authority);
    return new PeerTrustManager(
        (chain, type) ->
            all.checkClientTrusted(
                chain == null ? null : Arrays.copyOf(chain, Math.min(chain.length, depth + 1)),
                type),
        all::getAcceptedIssuers);
  }

  /** When each file was last changed, and its size. */
  private List<String> fileVersions() {
    return Stream.of(
            options.certificate(),
            options.key(),
            options.issuers(),
            clients == null ? null : clients.authority())
        .filter(Objects::nonNull)
        .map(ServerTls::fileVersion)
        .toList();
  }

  private static String fileVersion(Path file) {
    try {
      return Files.getLastModifiedTime(file) + " " + Files.size(file);
    } catch (IOException e) {
      return ""; // reading it tells the cause
    }
  }

  private Content content() {
    synchronized (this) {
      if (System.nanoTime() - checkedNanos < CHECK_NANOS) {
        return content;
      }
      checkedNanos = System.nanoTime();
    }
    List<String> now = fileVersions();
    try {
      if (!now.equals(content.versions())) {
        content = read(now);
        LOG.info("the certificate {} has changed: new connections use it", options.certificate());
      }
    } catch (IOException e) {
      if (!now.equals(unusable)) {
        LOG.warn("cannot use the new certificate, keeping the old one: {}", e.getMessage());
      }
      unusable = now;
    }
    return content;
  }

  /** The versions that clients can choose. */
  public List<String> versions() {
    return options.versions();
  }

  /** Whether the ports for messages refuse a client without a certificate. */
  public boolean isClientCertificateRequired() {
    return clients != null && clients.isRequired();
  }

  public X509ExtendedKeyManager keyManager() {
    return new KeyEntryManager(() -> content().entry());
  }

  /** For certificates of clients; null if clients have none. */
  public @Nullable TrustManager clientTrust() {
    return clients == null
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
   * The user that the certificate of an encrypted connection names, who need not exist. Null
   * without a name, or if the certificate is not valid any more.
   *
   * @param isUser chooses among several names
   */
  public @Nullable String user(SSLSession session, Predicate<String> isUser) {
    X509TrustManager trusted = content().clientTrust();
    try {
      if (clients == null
          || trusted == null
          || !(session.getPeerCertificates() instanceof X509Certificate[] chain)) {
        return null;
      }
      // again: TLS resumes sessions without it, and connections stay open
      trusted.checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
      return clients.names().findUser(chain[0], isUser);
    } catch (SSLPeerUnverifiedException e) {
      return null; // the client has shown none
    } catch (CertificateException e) {
      LOG.info("the certificate of a client is not valid any more: {}", e.getMessage());
      return null;
    }
  }
}
