package io.quorate.raftqueue.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The key that the nodes of a cluster share: it encrypts what they send to each other, and shows
 * that they belong together. A PEM file has a private key and certificates. A node presents the
 * first certificate and accepts exactly those of the file, whatever their names and dates. A
 * running node replaces its key in three steps: {@link #accept}, {@link #present} and {@link
 * #restrictTo}. Thread-safe.
 */
public final class ClusterKey {

  private record Content(PrivateKey key, List<X509Certificate> certificates) {}

  /** Null until a random key is used for the first time. */
  private final AtomicReference<@Nullable Content> content;

  /** The accepted certificates that other nodes have presented. */
  private final Set<X509Certificate> met = ConcurrentHashMap.newKeySet();

  private final List<Runnable> revocationListeners = new CopyOnWriteArrayList<>();

  private ClusterKey(@Nullable Content content) {
    this.content = new AtomicReference<>(content);
  }

  /**
   * Reads a key.
   *
   * @throws IOException also if the file has no key or no certificate
   */
  public static ClusterKey read(Path file) throws IOException {
    return new ClusterKey(check(KeyFile.read(file), file.toString()));
  }

  /**
   * The key of a node without others, which no other process has. It is made for the first
   * connection: most of these nodes never get one.
   */
  public static ClusterKey random() {
    return new ClusterKey(null);
  }

  private synchronized Content content() {
    Content known = content.get();
    if (known == null) {
      try {
        known = check(KeyFile.parse(create(), "a new key", KeyFile.Password.NONE), "a new key");
      } catch (IOException e) {
        throw new IllegalStateException(e);
      }
      content.set(known);
    }
    return known;
  }

  private static Content check(KeyFile content, String file) throws IOException {
    PrivateKey key = content.privateKey();
    List<X509Certificate> certificates = content.certificates();
    X509Certificate own =
        certificates.stream().filter(one -> PrivateKeys.isPair(key, one)).findFirst().orElse(null);
    if (own == null) {
      throw new IOException(file + ": the private key does not belong to any of the certificates");
    }
    return new Content(
        key, Stream.concat(Stream.of(own), certificates.stream()).distinct().toList());
  }

  /** Keys and trust for JDK TLS: clients and servers alike. */
  public SSLContext context() {
    try {
      SSLContext context = SSLContext.getInstance("TLSv1.3");
      context.init(
          new X509ExtendedKeyManager[] {keyManager()},
          new X509ExtendedTrustManager[] {trustManager()},
          null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no TLS 1.3", e);
    }
  }

  /** Returns the certificates that this node accepts, its own first. */
  public List<X509Certificate> certificates() {
    return content().certificates;
  }

  public X509ExtendedKeyManager keyManager() {
    Content own = content();
    KeyEntryManager.Entry entry =
        new KeyEntryManager.Entry(own.key, new X509Certificate[] {own.certificates.get(0)});
    return new KeyEntryManager(() -> entry);
  }

  /**
   * Does not ask for names: the certificate as a whole shows that a node belongs to the cluster.
   */
  public X509ExtendedTrustManager trustManager() {
    // The manager must not refer to this key, by which TLS contexts are cached weakly.
    Content first = content();
    AtomicReference<@Nullable Content> current = content;
    Set<X509Certificate> presented = met;
    return new PeerTrustManager(
        (chain, type) -> {
          List<X509Certificate> accepted =
              Objects.requireNonNullElse(current.get(), first).certificates;
          if (chain == null || chain.length == 0 || !accepted.contains(chain[0])) {
            throw new CertificateException("the other node has another cluster key");
          }
          presented.add(chain[0]);
        },
        () -> new X509Certificate[0]);
  }

  // ---- replacement

  /** Also accepts the certificates of another key from now on. */
  public synchronized void accept(ClusterKey next) {
    content.set(join(content(), next.content()));
  }

  /** Presents another key in new connections, and still accepts the earlier certificates. */
  public synchronized void present(ClusterKey next) {
    content.set(join(next.content(), content()));
  }

  private static Content join(Content own, Content other) {
    return new Content(
        own.key,
        Stream.concat(own.certificates.stream(), other.certificates.stream()).distinct().toList());
  }

  /** Becomes the same as another key. If that revokes a certificate, all connections are closed. */
  public void restrictTo(ClusterKey next) {
    boolean revokes = !next.certificates().containsAll(certificates());
    content.set(next.content());
    met.retainAll(next.certificates());
    if (revokes) {
      revocationListeners.forEach(Runnable::run);
    }
  }

  /** Returns whether another node has presented a key since this one accepts it. */
  public boolean hasMet(ClusterKey other) {
    return met.contains(other.certificates().get(0));
  }

  /** Adds what closes connections when a certificate is no longer accepted. It must not block. */
  public void onRevocation(Runnable closeConnections) {
    revocationListeners.add(closeConnections);
  }

  /** Returns a short name for each of the {@link #certificates}. The names are no secret. */
  public List<String> fingerprints() {
    return certificates().stream().map(ClusterKey::fingerprint).toList();
  }

  private static String fingerprint(X509Certificate certificate) {
    try {
      return HexFormat.of()
          .formatHex(MessageDigest.getInstance("SHA-256").digest(certificate.getEncoded()), 0, 8);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no SHA-256", e);
    }
  }

  // ---- a new key

  /** A new key as a PEM file. The JDK signs certificates but has no public class to write one. */
  public static String create() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      KeyPair pair = generator.generateKeyPair();
      return pem("PRIVATE KEY", pair.getPrivate().getEncoded())
          + pem("CERTIFICATE", selfSigned(pair));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no elliptic curves", e);
    }
  }

  private static String pem(String kind, byte[] der) {
    String text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
    return "-----BEGIN " + kind + "-----\n" + text + "\n-----END " + kind + "-----\n";
  }

  /** RFC 5280, section 4.1, version 1: without extensions. */
  private static byte[] selfSigned(KeyPair pair) throws GeneralSecurityException {
    byte[] ecdsaWithSha256 =
        sequence(
            Der.encode(0x06, new byte[] {0x2a, (byte) 0x86, 0x48, (byte) 0xce, 0x3d, 4, 3, 2}));
    byte[] commonName = Der.encode(0x06, new byte[] {0x55, 4, 3});
    byte[] name =
        sequence(
            Der.encode(
                0x31,
                sequence(
                    commonName,
                    Der.encode(0x0c, "quorate cluster".getBytes(StandardCharsets.UTF_8)))));
    byte[] validity = sequence(time("20200101000000Z"), time("99991231235959Z"));
    byte[] serial = new BigInteger(64, new java.security.SecureRandom()).toByteArray();
    byte[] content =
        sequence(
            Der.encode(0x02, serial),
            ecdsaWithSha256,
            name,
            validity,
            name,
            pair.getPublic().getEncoded());
    Signature signature = Signature.getInstance("SHA256withECDSA");
    signature.initSign(pair.getPrivate());
    signature.update(content);
    byte[] signed = signature.sign();
    byte[] bits = new byte[signed.length + 1];
    System.arraycopy(signed, 0, bits, 1, signed.length);
    return sequence(content, ecdsaWithSha256, Der.encode(0x03, bits));
  }

  private static byte[] time(String text) {
    return Der.encode(0x18, text.getBytes(StandardCharsets.US_ASCII));
  }

  private static byte[] sequence(byte[]... parts) {
    return Der.encode(Der.SEQUENCE, parts);
  }
}
