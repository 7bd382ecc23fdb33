package io.quorate.admin.cli.client;

import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.quorate.raftqueue.tls.ClientTls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Proxy;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLException;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Decides how the command line encrypts its connection to a node. The operator works on the node's
 * machine, where the certificate has the wrong name and its authority may be unknown. So the
 * operator needs no option for TLS there.
 */
final class Encryption {

  private static final byte[] HTTP2_PREFACE =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
  private static final int TLS_ALERT = 0x15;

  private final boolean isRequested;
  private final @Nullable X509TrustManager trust;
  private final @Nullable KeyManager keys;
  private final boolean isOperator;
  private final Duration timeout;

  /**
   * Reads the files.
   *
   * @param authority a file, "system", or empty
   * @param certificate a file, or empty
   * @param timeout for finding out whether a node uses TLS
   */
  Encryption(String authority, String certificate, boolean isOperator, Duration timeout)
      throws IOException {
    this.isRequested = !authority.isEmpty();
    this.trust =
        isRequested && !authority.equals("system")
            ? ClientTls.trust(LocalPaths.of(authority))
            : null;
    this.keys = certificate.isEmpty() ? null : ClientTls.keyManager(LocalPaths.of(certificate));
    this.isOperator = isOperator;
    this.timeout = timeout;
  }

  /** Null without encryption. */
  @Nullable SslContext of(Endpoint endpoint) {
    if (isOperator && isOnThisMachine(endpoint) && (isRequested || usesTls(endpoint))) {
      return build(ClientTls.trustOnThisMachine(trust));
    }
    return isRequested ? build(trust) : null;
  }

  private SslContext build(@Nullable X509TrustManager trusted) {
    SslContextBuilder builder = SslContextBuilder.forClient().keyManager(keys);
    try {
      return GrpcSslContexts.configure(
              trusted == null ? builder : builder.trustManager(trusted), SslProvider.JDK)
          .build();
    } catch (SSLException e) {
      throw new IllegalStateException("this Java has no TLS", e);
    }
  }

  private static boolean isOnThisMachine(Endpoint endpoint) {
    try {
      for (InetAddress address : InetAddress.getAllByName(endpoint.host())) {
        if (!address.isLoopbackAddress() && NetworkInterface.getByInetAddress(address) == null) {
          return false;
        }
      }
      return true;
    } catch (IOException e) {
      return false; // the call reports the unknown host
    }
  }

  /** A port with TLS answers plain text with an alert, or closes the connection. */
  private boolean usesTls(Endpoint endpoint) {
    int timeoutMs = (int) Math.max(1, Math.min(Integer.MAX_VALUE, timeout.toMillis()));
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(new InetSocketAddress(endpoint.host(), endpoint.port()), timeoutMs);
      socket.setSoTimeout(timeoutMs);
      socket.getOutputStream().write(HTTP2_PREFACE);
      int first = socket.getInputStream().read();
      return first < 0 || first == TLS_ALERT;
    } catch (IOException e) {
      return false; // the call reports that the node does not answer
    }
  }
}
