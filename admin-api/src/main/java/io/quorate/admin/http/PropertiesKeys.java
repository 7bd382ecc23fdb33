package io.quorate.admin.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.admin.Json;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Names the bindings between one source and one destination.
 *
 * <p>The usual key is the form-encoded routing key, as in RabbitMQ. Some clients escape that key
 * again for a URL and others do not, so {@code a%2Bb} can mean both "a b" and "a+b". A binding
 * whose usual key could mean another binding is listed with a unique key instead. So a listed key
 * deletes no other binding, even if the request is repeated.
 */
final class PropertiesKeys {

  private static final String TILDE = "~";

  private final List<BindingDefinition> bindings;
  private final Map<String, List<BindingDefinition>> byUsualKey;

  PropertiesKeys(List<BindingDefinition> bindings) {
    this.bindings = bindings;
    this.byUsualKey = bindings.stream().collect(Collectors.groupingBy(PropertiesKeys::usualKey));
  }

  /** Returns the key with which one of the bindings is listed. */
  String keyOf(BindingDefinition binding) {
    String key = usualKey(binding);
    boolean isDroppedFromPaths = key.equals(".") || key.equals("..");
    return isDroppedFromPaths || isAmbiguous(key) ? uniqueKey(binding) : key;
  }

  private boolean isAmbiguous(String key) {
    return bindings.size() > 1
        && Stream.of(key, encode(key))
                .flatMap(PropertiesKeys::readings)
                .distinct()
                .mapToInt(reading -> withUsualKey(reading).size())
                .sum()
            > 1;
  }

  /** Finds a binding by the last part of its URL, which is not decoded yet. */
  @Nullable BindingDefinition find(String sent) {
    String given = decodeKeepingPlus(sent);
    return Stream.concat(
            readings(sent).flatMap(reading -> withUsualKey(reading).stream()),
            bindings.stream()
                .filter(one -> given.startsWith(TILDE) && uniqueKey(one).equals(given)))
        .findFirst()
        .orElse(null);
  }

  private List<BindingDefinition> withUsualKey(String key) {
    return byUsualKey.getOrDefault(key, List.of());
  }

  /**
   * Returns the usual keys that a part of a URL can mean, with RabbitMQ's readings first. A plus
   * that the client has not escaped is a space in all of them.
   */
  private static Stream<String> readings(String sent) {
    if (sent.equals(TILDE)) {
      return Stream.of(TILDE);
    }
    String escapedKey = decodeKeepingPlus(sent);
    String plain = decode(sent);
    int hashStart = plain.contains(TILDE) ? plain.lastIndexOf(TILDE) : plain.length();
    return Stream.of(
        escapedKey,
        encode(decode(escapedKey)),
        encode(plain.substring(0, hashStart)) + plain.substring(hashStart),
        encode(plain),
        encode(decodeKeepingPlus(plain)));
  }

  private static String usualKey(BindingDefinition binding) {
    String key = encode(binding.routingKey());
    if (binding.arguments().isEmpty()) {
      return key.isEmpty() ? TILDE : key;
    }
    CRC32 hash = new CRC32();
    hash.update(Json.of(new TreeMap<>(binding.arguments())).toString().getBytes(UTF_8));
    return key + TILDE + Long.toHexString(hash.getValue());
  }

  /** This key needs no escaping, and stays valid whichever other bindings come and go. */
  private static String uniqueKey(BindingDefinition binding) {
    String identity = withTypes(List.of(binding.routingKey(), binding.arguments()));
    return TILDE + UUID.nameUUIDFromBytes(identity.getBytes(UTF_8));
  }

  /** JSON alone would not tell a timestamp from a number, or bytes from a text. */
  private static String withTypes(@Nullable Object value) {
    if (value instanceof Map<?, ?> table) {
      return table.entrySet().stream()
          .map(field -> Json.of(field.getKey()) + withTypes(field.getValue()))
          .sorted()
          .collect(Collectors.joining(",", "{", "}"));
    } else if (value instanceof List<?> items) {
      return items.stream().map(PropertiesKeys::withTypes).toList().toString();
    } else if (value instanceof byte[] bytes) {
      return "bytes" + Arrays.toString(bytes);
    }
    return value == null ? "null" : value.getClass().getSimpleName() + Json.of(value);
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("*", "%2A");
  }

  private static String decodeKeepingPlus(String text) {
    return decodeOr(text.replace("+", "%2B"), text);
  }

  private static String decode(String text) {
    return decodeOr(text, text);
  }

  private static String decodeOr(String text, String ifMalformed) {
    try {
      return URLDecoder.decode(text, UTF_8);
    } catch (IllegalArgumentException e) {
      return ifMalformed;
    }
  }
}
