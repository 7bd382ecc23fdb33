package io.quorate.frontend.message;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.quorate.amqp.protocol.BasicProperties;
import io.quorate.amqp.protocol.ContentHeader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Encodes properties that the broker changes; all others pass through as octets. */
public final class PropertyEncoder {

  // property flags, in their first octet: content-type, content-encoding and headers
  private static final int HAS_TYPE = 0x80;
  private static final int HAS_ENCODING = 0x40;
  private static final int HAS_HEADERS = 0x20;

  /** The field of the offset in a table, up to its value. */
  private static final byte[] OFFSET_FIELD =
      ((char) StreamEntries.OFFSET.length() + StreamEntries.OFFSET + "l")
          .getBytes(StandardCharsets.US_ASCII);

  private PropertyEncoder() {}

  /** As {@link #withHeader}, but decodes nothing: each reader of a stream needs it each time. */
  public static ByteString withStreamOffset(ByteString encoded, long offset) {
    ByteBuffer in = ByteBuffer.wrap(encoded.toByteArray());
    int flags = in.get(0);
    int table = Short.BYTES;
    for (int texts = Integer.bitCount(flags & (HAS_TYPE | HAS_ENCODING)); texts > 0; texts--) {
      table += 1 + (in.get(table) & 0xff);
    }
    boolean hasTable = (flags & HAS_HEADERS) != 0;
    int fields = hasTable ? table + Integer.BYTES : table;
    int length = hasTable ? in.getInt(table) : 0;
    if (mayHaveOffset(in.array(), fields, fields + length)) {
      return withHeader(encoded, StreamEntries.OFFSET, offset);
    }
    int added = OFFSET_FIELD.length + Long.BYTES;
    int rest = encoded.size() - fields;
    return UnsafeByteOperations.unsafeWrap(
        ByteBuffer.allocate(table + Integer.BYTES + added + rest)
            .put(in.array(), 0, table)
            .put(0, (byte) (flags | HAS_HEADERS))
            .putInt(added + length)
            .put(OFFSET_FIELD)
            .putLong(offset)
            .put(in.array(), fields, rest)
            .array());
  }

  /** A message that was read from a stream and published again has the header already. */
  private static boolean mayHaveOffset(byte[] table, int from, int to) {
    int name = OFFSET_FIELD.length - 1;
    for (int at = from; at + name <= to; at++) {
      if (table[at] == OFFSET_FIELD[0]
          && Arrays.equals(table, at, at + name, OFFSET_FIELD, 0, name)) {
        return true;
      }
    }
    return false;
  }

  /** Adds a header, or replaces one of the same name. */
  public static ByteString withHeader(ByteString encoded, String name, Object value) {
    return withAddedHeaders(encoded, Map.of(name, value));
  }

  /** Adds headers, or replaces those of the same names. */
  public static ByteString withAddedHeaders(ByteString encoded, Map<String, Object> added) {
    BasicProperties properties = decode(encoded);
    Map<String, @Nullable Object> headers = copyHeaders(properties);
    headers.putAll(added);
    return encode(toBuilder(properties).headers(headers).build());
  }

  static BasicProperties decode(ByteString encoded) {
    return ContentHeader.of(0, encoded.toByteArray()).properties();
  }

  public static ByteString encode(BasicProperties properties) {
    return UnsafeByteOperations.unsafeWrap(ContentHeader.encode(properties));
  }

  /** Returns the headers in a map that may be changed, which is empty if there is no table. */
  static Map<String, @Nullable Object> copyHeaders(BasicProperties properties) {
    return properties.headers() == null
        ? new LinkedHashMap<>()
        : new LinkedHashMap<>(properties.headers());
  }

  public static BasicProperties.Builder toBuilder(BasicProperties properties) {
    return BasicProperties.builder()
        .contentType(properties.contentType())
        .contentEncoding(properties.contentEncoding())
        .headers(properties.headers())
        .deliveryMode(properties.deliveryMode())
        .priority(properties.priority())
        .correlationId(properties.correlationId())
        .replyTo(properties.replyTo())
        .expiration(properties.expiration())
        .messageId(properties.messageId())
        .timestamp(properties.timestamp())
        .type(properties.type())
        .userId(properties.userId())
        .appId(properties.appId())
        .clusterId(properties.clusterId());
  }
}
