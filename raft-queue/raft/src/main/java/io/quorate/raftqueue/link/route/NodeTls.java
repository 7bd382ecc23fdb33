package io.quorate.raftqueue.link.route;

import io.quorate.raftqueue.system.Platform;
import io.quorate.raftqueue.tls.ClusterKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcSslContexts;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ClientAuth;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.NotSslRecordException;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.jspecify.annotations.Nullable;

/**
 * TLS for all connections between nodes. It is BoringSSL where the library loads, and Java's own
 * otherwise. Java's ciphers are slow until the JVM has compiled them, and copy each record twice.
 * Thread-safe.
 */
public final class NodeTls {
  private static final int P256_BITS = 256;

  private static final Map<ClusterKey, Cached> CLIENTS = new WeakHashMap<>();
  private static final Map<ClusterKey, Cached> SERVERS = new WeakHashMap<>();

  private record Cached(List<X509Certificate> certificates, SslContext context) {}

  private NodeTls() {}

  /** Returns the context for connections that this node opens. */
  public static SslContext client(ClusterKey key) {
    return cached(CLIENTS, key, () -> SslContextBuilder.forClient().keyManager(key.keyManager()));
  }

  /** Returns a context for connections that this node accepts. */
  public static SslContext server(ClusterKey key) {
    return cached(
        SERVERS,
        key,
        () -> SslContextBuilder.forServer(key.keyManager()).clientAuth(ClientAuth.REQUIRE));
  }

  /** A changed key gets a new context, because a resumed session shows no certificate. */
  private static synchronized SslContext cached(
      Map<ClusterKey, Cached> cache, ClusterKey key, Supplier<SslContextBuilder> builder) {
    List<X509Certificate> certificates = key.certificates();
    Cached known = cache.get(key);
    if (known == null || !known.certificates.equals(certificates)) {
      known = new Cached(certificates, build(builder.get(), key));
      cache.put(key, known);
    }
    return known.context;
  }

  /** Returns how the keys of two nodes differ if that has ended a connection, else null. */
  public static @Nullable String findWrongKey(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      String text = String.valueOf(cause.getMessage()).toLowerCase(Locale.ROOT);
      if (cause instanceof NotSslRecordException) {
        return "wrong cluster key: the other node has none. Expected the same cluster.key on all nodes";
      }
      if (cause instanceof CertificateException || text.contains("certificate_unknown")) {
        return "wrong cluster key: the other node has another one. Expected the same cluster.key on all nodes";
      }
    }
    return null;
  }

  private static SslContext build(SslContextBuilder builder, ClusterKey key) {
    boolean isNative =
        key.certificates().stream().allMatch(NodeTls::isUsual)
            && !Platform.isMusl()
            && OpenSsl.isAvailable();
    try {
      return GrpcSslContexts.configure(
              builder.trustManager(key.trustManager()),
              isNative ? SslProvider.OPENSSL : SslProvider.JDK)
          .build();
    } catch (SSLException e) {
      throw new IllegalStateException("this Java has no TLS for gRPC", e);
    }
  }

  /** BoringSSL lacks some kinds of keys that Java accepts. This kind is the one that nodes make. */
  private static boolean isUsual(X509Certificate certificate) {
    return certificate.getPublicKey() instanceof ECPublicKey key
        && key.getParams().getOrder().bitLength() == P256_BITS;
  }
}
