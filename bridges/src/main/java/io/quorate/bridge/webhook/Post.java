package io.quorate.bridge.webhook;

import com.google.protobuf.ByteString;
import io.quorate.amqp.protocol.BasicProperties;
import io.quorate.bridge.Parcel;
import io.quorate.frontend.message.BasicFormat;
import io.quorate.frontend.wire.OctetText;
import io.quorate.raftqueue.api.cluster.Membership;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A message as an HTTP request.
 *
 * @param id the same in each attempt
 * @param headers with values of printable ASCII
 */
record Post(String id, Map<String, String> headers, ByteString body) {

  /** Servers refuse requests with more than some 8 KiB of headers. */
  private static final int MAX_VALUE_BYTES = 2_048;

  private static final Set<String> HTTP_CODINGS =
      Set.of("gzip", "x-gzip", "deflate", "br", "zstd", "compress", "x-compress");

  static Post of(Parcel parcel, Webhook webhook, String bridge, Membership cluster) {
    BasicProperties properties = parcel.properties();
    Map<String, String> headers = new LinkedHashMap<>();
    headers.put("Content-Type", "application/octet-stream");
    put(headers, "Content-Type", properties.contentType());
    putEncoding(headers, properties.contentEncoding());
    put(headers, "X-Message-Type", properties.type());
    put(headers, "X-Message-Id", properties.messageId());
    put(headers, "X-Shovel", bridge);
    Map<String, @Nullable Object> own = properties.headers();
    if (own != null) {
      webhook.headers().forEach(name -> put(headers, name, own.get(name)));
    }
    ByteString body = BasicFormat.convert(parcel.message()).getBody();
    return new Post(id(parcel, cluster, body), headers, body);
  }

  /**
   * A position returns with another message after a restore, which renews the id of the cluster,
   * and after {@code cluster.lost}, which removes nodes a moment later.
   */
  private static String id(Parcel parcel, Membership cluster, ByteString body) {
    int removed = cluster.nodes().size() - cluster.present().size();
    String origin =
        "%s %d %d %d %d"
            .formatted(
                cluster.clusterId(), removed, parcel.queueId(), parcel.tag(), body.hashCode());
    return "msg_" + UUID.nameUUIDFromBytes(origin.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Clients also write character sets into the property, as in "utf-8" or "gzip:UTF-8". Servers
   * refuse a request that has one in its Content-Encoding.
   */
  private static void putEncoding(Map<String, String> headers, @Nullable String encoding) {
    if (encoding == null) {
      return;
    }
    put(headers, "X-Content-Encoding", encoding);
    for (String part : encoding.toLowerCase(Locale.ROOT).split("[,: ]+", -1)) {
      String type = headers.getOrDefault("Content-Type", "");
      if (HTTP_CODINGS.contains(part)) {
        headers.merge("Content-Encoding", part, (first, next) -> first + ", " + next);
      } else if (part.matches("[a-z0-9][a-z0-9_.-]*")
          && Charset.isSupported(part)
          && !type.toLowerCase(Locale.ROOT).contains("charset=")
          && (type.startsWith("text/") || !Charset.forName(part).equals(StandardCharsets.UTF_8))) {
        headers.put("Content-Type", type + "; charset=" + part);
      }
    }
  }

  private static void put(Map<String, String> headers, String name, @Nullable Object value) {
    if (value instanceof String || value instanceof Number || value instanceof Boolean) {
      String text = escape(value.toString());
      if (!text.isEmpty() && text.length() <= MAX_VALUE_BYTES) {
        headers.put(name, text);
      }
    }
  }

  /**
   * A line break in a value would begin a header of the publisher's choice. Two texts never get the
   * same result, so the percent sign is escaped too, and a space at an end, which HTTP drops.
   */
  private static String escape(String text) {
    StringBuilder escaped = new StringBuilder();
    byte[] bytes = OctetText.encode(text);
    for (int i = 0; i < bytes.length; i++) {
      byte one = bytes[i];
      boolean isInside = i > 0 && i < bytes.length - 1;
      if (one == ' ' ? isInside : one > ' ' && one <= '~' && one != '%') {
        escaped.append((char) one);
      } else {
        escaped.append('%').append(HexFormat.of().withUpperCase().toHexDigits(one));
      }
    }
    return escaped.toString();
  }
}
