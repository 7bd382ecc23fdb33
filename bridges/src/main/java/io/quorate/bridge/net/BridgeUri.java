package io.quorate.bridge.net;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The address of an end. {@link java.net.URI} refuses {@code amqp://} and host names with an
 * underscore, and its errors repeat the password.
 *
 * @param scheme {@code amqp}, {@code amqps}, {@code http} or {@code https}
 * @param host empty for this cluster; an IPv6 address has no brackets
 * @param port -1 if the URI has none
 * @param path as it was written
 * @param query as it was written, without the question mark
 */
public record BridgeUri(
    String scheme,
    @Nullable String user,
    @Nullable String password,
    String host,
    int port,
    String path,
    String query) {

  /** Stands for a secret in what is shown. */
  public static final String HIDDEN = "[redacted]";

  private static final Map<String, Integer> PORTS =
      Map.of("amqp", 5672, "amqps", 5671, "http", 80, "https", 443);

  private static final Pattern FORM =
      Pattern.compile(
          "([A-Za-z]+)://(?:([^:@/?#]*)(?::([^/?#]*))?@)?"
              + "(?:\\[([0-9A-Fa-f:.]+)]|([A-Za-z0-9._-]*))(?::([0-9]{1,5}))?"
              + "(/[!-~&&[^?#]]*)?(?:\\?([!-~&&[^#]]*))?");

  private static final Pattern INCOMPLETE_ESCAPE = Pattern.compile("%(?!\\p{XDigit}{2})");

  /** Values of a query that are no secrets. */
  private static final List<String> PLAIN_OPTIONS =
      List.of(
          "auth_mechanism",
          "cacertfile",
          "certfile",
          "channel_max",
          "connection_timeout",
          "container_id",
          "depth",
          "fail_if_no_peer_cert",
          "frame_max",
          "heartbeat",
          "hostname",
          "idle_time_out",
          "keyfile",
          "max_frame_size",
          "password_file",
          "sasl",
          "server_name_indication",
          "verify");

  /** A virtual host of this cluster. */
  public static BridgeUri local(String vhost) {
    String path = URLEncoder.encode(vhost, StandardCharsets.UTF_8).replace("+", "%20");
    return new BridgeUri("amqp", null, null, "", -1, "/" + path, "");
  }

  /**
   * @throws IllegalArgumentException with a text that has no part of the URI
   */
  public static BridgeUri parse(String text) {
    Matcher parts = FORM.matcher(text);
    if (!parts.matches() || !PORTS.containsKey(parts.group(1).toLowerCase(Locale.ROOT))) {
      throw new IllegalArgumentException(
          "expected a URI such as amqp://user:password@host:5672/vhost, with special characters"
              + " written as %2F is for a slash");
    }
    BridgeUri uri =
        new BridgeUri(
            parts.group(1).toLowerCase(Locale.ROOT),
            parts.group(2) == null || parts.group(2).isEmpty() ? null : decode(parts.group(2)),
            parts.group(3) == null ? null : decode(parts.group(3)),
            (parts.group(4) == null ? parts.group(5) : parts.group(4)).toLowerCase(Locale.ROOT),
            parts.group(6) == null ? -1 : Integer.parseInt(parts.group(6)),
            parts.group(7) == null ? "" : parts.group(7),
            parts.group(8) == null ? "" : parts.group(8));
    uri.requireValid();
    return uri;
  }

  private void requireValid() {
    if (port == 0 || port > 65_535) {
      throw new IllegalArgumentException("expected a port from 1 to 65535");
    } else if (host.isEmpty() && (isHttp() || port > 0)) {
      throw new IllegalArgumentException("expected a host");
    } else if (!isHttp() && (path.lastIndexOf('/') > 0 || (path + query).contains("@"))) {
      // An @ here is what a slash or a question mark in a password leaves behind.
      throw new IllegalArgumentException(
          "expected one virtual host as the path; write / as %2F and @ as %40");
    } else if (!isHttp()) {
      vhost();
      if (options().keySet().stream()
          .anyMatch(key -> !PLAIN_OPTIONS.contains(key) && !key.equals("password"))) {
        throw new IllegalArgumentException(
            "unknown option in the query: expected password, " + String.join(", ", PLAIN_OPTIONS));
      }
    }
  }

  /** Unlike in a form, a plus stands for itself. */
  private static String decode(String text) {
    if (INCOMPLETE_ESCAPE.matcher(text).find()) {
      throw new IllegalArgumentException("expected two hexadecimal digits after each %");
    }
    return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
  }

  public static BridgeUri anyOf(List<BridgeUri> uris) {
    return uris.get(ThreadLocalRandom.current().nextInt(uris.size()));
  }

  /** The same user and virtual host in this cluster. */
  public BridgeUri asLocal() {
    return new BridgeUri(scheme, user, password, "", -1, path, query);
  }

  public boolean isLocal() {
    return host.isEmpty();
  }

  public boolean isHttp() {
    return scheme.startsWith("http");
  }

  public boolean isEncrypted() {
    return scheme.endsWith("s");
  }

  public int portOrDefault() {
    return port > 0 ? port : PORTS.getOrDefault(scheme, port);
  }

  /** As in RabbitMQ, a URI without a path names {@code /}. */
  public String vhost() {
    return path.length() <= 1 ? "/" : decode(path.substring(1));
  }

  /** The query, decoded. */
  public Map<String, String> options() {
    Map<String, String> options = new TreeMap<>();
    for (String option : query.split("&", -1)) {
      String[] parts = option.split("=", 2);
      if (!option.isEmpty()) {
        options.put(decode(parts[0]), parts.length == 1 ? "" : decode(parts[1]));
      }
    }
    return options;
  }

  private boolean hasSamePort(BridgeUri other) {
    return isLocal() || portOrDefault() == other.portOrDefault();
  }

  public boolean isSamePlace(BridgeUri other) {
    return host.equals(other.host) && hasSamePort(other) && vhost().equals(other.vhost());
  }

  /** The URI with {@link #HIDDEN} in the place of each secret. */
  public String redacted() {
    String login = user == null ? "" : user + (password == null ? "" : ":" + HIDDEN) + "@";
    String options =
        isHttp()
            ? HIDDEN
            : Stream.of(query.split("&", -1))
                .map(
                    one ->
                        PLAIN_OPTIONS.contains(one.split("=", 2)[0]) ? one : "password=" + HIDDEN)
                .collect(Collectors.joining("&"));
    return scheme
        + "://"
        + login
        + address()
        + shownPath()
        + (query.isEmpty() ? "" : "?" + options);
  }

  private String address() {
    return (host.contains(":") ? "[" + host + "]" : host) + (port > 0 ? ":" + port : "");
  }

  /** The path of a webhook is often its secret. */
  private String shownPath() {
    return isHttp() && path.length() > 1 ? "/" + HIDDEN : path;
  }

  /** Without credentials and options: for the status, logs and headers. */
  @Override
  public String toString() {
    return scheme + "://" + address() + (isHttp() ? "" : path);
  }
}
