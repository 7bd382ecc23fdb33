package io.quorate.bridge;

import io.quorate.bridge.net.BridgeUri;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Hides the secrets in the value of a parameter, of whatever component. */
final class Secrets {

  private Secrets() {}

  static Object hide(Object value) {
    return Objects.requireNonNull(hide("", value));
  }

  private static @Nullable Object hide(String key, @Nullable Object value) {
    if (value instanceof Map<?, ?> map) {
      Map<Object, @Nullable Object> hidden = new LinkedHashMap<>();
      map.forEach((name, inner) -> hidden.put(name, hide(String.valueOf(name), inner)));
      return hidden;
    } else if (value instanceof List<?> list) {
      return list.stream().map(inner -> hide(key, inner)).toList();
    } else if (key.endsWith("secrets")) {
      return BridgeUri.HIDDEN;
    } else if (value instanceof String text && (key.endsWith("uri") || key.endsWith("url"))) {
      try {
        return BridgeUri.parse(text).redacted();
      } catch (IllegalArgumentException e) {
        return BridgeUri.HIDDEN;
      }
    }
    return value;
  }

  /**
   * Puts back what {@link #hide} has removed, for tools that read, edit and write a parameter. A
   * secret returns only if all URIs are unchanged, so it cannot be led to another address.
   */
  static Object restore(Object value, Object stored) {
    if (!(value instanceof Map<?, ?> given) || !(stored instanceof Map<?, ?> before)) {
      return value;
    }
    Map<Object, @Nullable Object> restored = new LinkedHashMap<>(given);
    for (Map.Entry<?, ?> entry : given.entrySet()) {
      String key = String.valueOf(entry.getKey());
      Object old = before.get(key);
      if (Objects.equals(entry.getValue(), hide(key, old))) {
        restored.put(key, old);
      } else if (key.endsWith("uri") && !Objects.equals(entry.getValue(), old)) {
        return value;
      }
    }
    return restored;
  }

  /** The URIs of a value that send the text of a file as their password. */
  static Set<BridgeUri> withPasswordFile(Object value) {
    Set<BridgeUri> found = new HashSet<>();
    if (value instanceof Map<?, ?> map) {
      map.forEach(
          (key, inner) -> {
            if (String.valueOf(key).endsWith("uri") && inner != null) {
              List<?> texts = inner instanceof List<?> list ? list : List.of(inner);
              texts.forEach(text -> found.add(BridgeUri.parse(String.valueOf(text))));
            }
          });
    }
    found.removeIf(uri -> uri.isHttp() || !uri.options().containsKey("password_file"));
    return found;
  }

  static boolean hasPlaceholder(Object value) {
    return value.toString().contains(BridgeUri.HIDDEN);
  }
}
