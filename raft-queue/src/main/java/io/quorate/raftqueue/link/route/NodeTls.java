package io.quorate.raftqueue.link.route;

import io.quorate.raftqueue.api.tls.ClusterKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.util.Map;
import java.util.WeakHashMap;
import javax.net.ssl.SSLException;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcSslContexts;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ClientAuth;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;

/**
 * TLS for all connections between nodes. It is BoringSSL where the library loads, and Java's own
 * otherwise. Java's ciphers are slow until the JVM has compiled them, and copy each record twice.
 * Thread-safe.
 */
public final class NodeTls {
  private static final int P256_BITS = 256;

  private static final Map<ClusterKey, SslContext> CLIENTS = new WeakHashMap<>();

  private NodeTls() {}

  /** Returns the context for connections that this node opens. */
  public static synchronized SslContext client(ClusterKey key) {
    return CLIENTS.computeIfAbsent(
        key, own -> build(SslContextBuilder.forClient().keyManager(own.keyManager()), own));
  }

  /** Returns a context for connections that this node accepts. */
  public static SslContext server(ClusterKey key) {
    return build(SslContextBuilder.forServer(key.keyManager()).clientAuth(ClientAuth.REQUIRE), key);
  }

  private static SslContext build(SslContextBuilder builder, ClusterKey key) {
    boolean isNative =
        key.certificates().stream().allMatch(NodeTls::isUsual) && OpenSsl.isAvailable();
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
