package io.quorate.raftqueue.api.access;

import java.net.InetSocketAddress;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a client is on the machine of this node, for every port and protocol. A client
 * that came through a proxy never is, whatever address the proxy names: a loopback address would be
 * that of the proxy's machine, or a lie.
 *
 * <p>Only signs that the proxy itself adds count. The header {@code Host} does not, because the
 * client of a proxy can choose it.
 *
 * @param from the address of the client; null if the transport has none
 * @param to the address that it has connected to; null if the transport has none
 * @param isProxied whether it has shown a sign of a proxy
 */
public record ClientOrigin(
    @Nullable InetSocketAddress from, @Nullable InetSocketAddress to, boolean isProxied) {

  /** Beside these, each header whose name has "forwarded", "client-ip" or "real-ip" in it. */
  private static final Set<String> PROXY_HEADERS =
      Set.of(
          "via",
          "cdn-loop",
          "cf-connecting-ip",
          "x-envoy-external-address",
          "x-envoy-internal",
          "x-envoy-expected-rq-timeout-ms",
          "x-original-uri",
          "x-original-url",
          "x-original-host",
          "x-originating-ip",
          "x-remote-addr",
          "x-remote-ip",
          "x-scheme",
          "x-varnish");

  /** Whether a header of HTTP or gRPC with this name tells of a proxy. */
  public static boolean isProxyHeader(String name) {
    String lower = name.toLowerCase(Locale.ROOT);
    return lower.contains("forwarded")
        || lower.contains("client-ip")
        || lower.contains("real-ip")
        || PROXY_HEADERS.contains(lower);
  }

  /**
   * Whether an HTTP request shows a sign of a proxy.
   *
   * <p>nginx adds no header unless it is told to, but then it speaks HTTP/1.0 with {@code Host} and
   * {@code Connection: close}. The small tools that still speak that version lack one of the two.
   */
  public static boolean showsProxy(boolean isHttp10, Iterable<Map.Entry<String, String>> headers) {
    boolean hasHost = false;
    boolean closes = false;
    for (Map.Entry<String, String> header : headers) {
      String name = header.getKey();
      if (isProxyHeader(name)) {
        return true;
      }
      hasHost |= name.equalsIgnoreCase("host");
      closes |= name.equalsIgnoreCase("connection") && header.getValue().equalsIgnoreCase("close");
    }
    return isHttp10 && hasHost && closes;
  }

  /** Whether the client is on this machine. */
  public boolean isLocal() {
    return isLoopback()
        || (!isProxied && from != null && to != null && from.getAddress().equals(to.getAddress()));
  }

  /** Whether it is local and uses a loopback address, as RabbitMQ demands of messaging clients. */
  public boolean isLoopback() {
    return !isProxied && from != null && from.getAddress().isLoopbackAddress();
  }
}
