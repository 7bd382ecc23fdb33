package io.quorate.frontend.message;

import com.google.protobuf.ByteString;
import io.quorate.amqp.protocol.FieldWriter;
import io.quorate.amqp10.protocol.ArrayValue;
import io.quorate.amqp10.protocol.Described;
import io.quorate.amqp10.protocol.Opaque;
import io.quorate.amqp10.protocol.Symbol;
import io.quorate.amqp10.protocol.Unsigned;
import io.quorate.frontend.wire.ByteArrayWriter;
import io.quorate.frontend.wire.OctetText;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Values of field tables (AMQP 0-9-1) and of AMQP 1.0, both ways. Decimals are lost. */
public final class HeaderValues {

  private static final String UUID_PREFIX = "urn:uuid:";

  private HeaderValues() {}

  /** Tells tables apart; the same in every release, since clients keep it. */
  public static String hash(Map<String, Object> table) {
    if (table.isEmpty()) {
      return "";
    }
    ByteArrayWriter out = new ByteArrayWriter();
    FieldWriter.table(out, new TreeMap<>(table));
    return Integer.toHexString(Arrays.hashCode(out.toByteArray()));
  }

  /** Whether the other protocol has no such value. */
  static boolean isLost(@Nullable Object value) {
    return value instanceof Described described
        ? isLost(described.value())
        : value instanceof Opaque || value instanceof BigDecimal;
  }

  /** How deep tables and lists are nested in a value; 0 for other values. */
  static int depth(@Nullable Object value) {
    Collection<?> inner =
        value instanceof Map<?, ?> table
            ? table.values()
            : value instanceof List<?> list ? list : null;
    return inner == null ? 0 : 1 + inner.stream().mapToInt(HeaderValues::depth).max().orElse(0);
  }

  /** The fields that have a value. */
  public static Map<String, Object> present(Map<?, ? extends @Nullable Object> fields) {
    Map<String, Object> present = new LinkedHashMap<>();
    fields.forEach(
        (name, value) -> {
          if (value != null) {
            present.put(String.valueOf(name), value);
          }
        });
    return present;
  }

  // ---- to a field table

  public static @Nullable Object toBasic(@Nullable Object value) {
    if (value instanceof Symbol symbol) {
      return symbol.name();
    } else if (value instanceof Unsigned number) {
      return switch (number.bits()) {
        case 8 -> (Object) (short) number.value();
        case 16 -> (int) number.value();
        default -> number.value();
      };
    } else if (value instanceof ByteString octets) {
      return text(octets);
    } else if (value instanceof UUID id) {
      return UUID_PREFIX + id;
    } else if (value instanceof Described described) {
      return toBasic(described.value());
    } else if (value instanceof ArrayValue array) {
      return toBasic(array.elements());
    } else if (value instanceof List<?> list) {
      List<@Nullable Object> elements = new ArrayList<>();
      list.stream().filter(one -> !isLost(one)).forEach(one -> elements.add(toBasic(one)));
      return elements;
    } else if (value instanceof Map<?, ?> map) {
      return toTable(map);
    }
    return value;
  }

  /** A field table with the keys as strings. A key that is too long for it is left out. */
  public static Map<String, @Nullable Object> toTable(Map<?, ?> map) {
    Map<String, @Nullable Object> table = new LinkedHashMap<>();
    map.forEach(
        (key, value) -> {
          String name = BasicFormat.shortText(String.valueOf(toBasic(key)));
          if (name != null && !isLost(value)) {
            table.put(name, toBasic(value));
          }
        });
    return table;
  }

  static String text(ByteString octets) {
    return OctetText.decode(octets.toByteArray(), 0, octets.size());
  }

  // ---- from a field table

  public static @Nullable Object toAmqp10(@Nullable Object value) {
    if (value instanceof String text) {
      return OctetText.mayHaveStrays(text) ? octets(text) : text;
    } else if (value instanceof byte[] octets) {
      return ByteString.copyFrom(octets);
    } else if (value instanceof List<?> list) {
      List<@Nullable Object> elements = new ArrayList<>();
      list.stream().filter(one -> !isLost(one)).forEach(one -> elements.add(toAmqp10(one)));
      return elements;
    } else if (value instanceof Map<?, ?> table) {
      Map<Object, @Nullable Object> map = new LinkedHashMap<>();
      table.forEach(
          (key, one) -> {
            if (!isLost(one)) {
              map.put(new Symbol(String.valueOf(key)), toAmqp10(one));
            }
          });
      return map;
    }
    return value;
  }

  static ByteString octets(String text) {
    return ByteString.copyFrom(OctetText.encode(text));
  }

  /** A message id or a correlation id: UUIDs have a type of their own in AMQP 1.0. */
  static @Nullable Object toId(@Nullable String text) {
    if (text != null && text.startsWith(UUID_PREFIX)) {
      try {
        UUID id = UUID.fromString(text.substring(UUID_PREFIX.length()));
        return text.equals(UUID_PREFIX + id) ? id : text;
      } catch (IllegalArgumentException e) {
        return text;
      }
    }
    return toAmqp10(text);
  }
}
