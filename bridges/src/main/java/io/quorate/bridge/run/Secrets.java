package io.quorate.bridge.run;

import io.quorate.bridge.net.BridgeUri;
import java.util.Collections;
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

  /** Each URI of a value that gets a secret file, or what is signed with one, with that file. */
  static Set<List<Object>> usesOfFiles(Object value) {
    Set<List<Object>> found = new HashSet<>();
    if (value instanceof Map<?, ?> map) {
      Object secrets = map.get("dest-secrets-file");
      map.forEach(
          (key, inner) -> {
            if (String.valueOf(key).endsWith("uri") && inner != null) {
              for (Object text : inner instanceof List<?> list ? list : List.of(inner)) {
                BridgeUri uri = BridgeUri.parse(String.valueOf(text));
                if (uri.isHttp() ? secrets != null : hasSecretFile(uri)) {
                  found.add(List.of(uri, String.valueOf(secrets)));
                }
              }
            }
          });
    }
    return found;
  }

  private static boolean hasSecretFile(BridgeUri uri) {
    return !Collections.disjoint(uri.options().keySet(), List.of("password_file", "certfile"));
  }

  static boolean hasPlaceholder(Object value) {
    return value.toString().contains(BridgeUri.HIDDEN);
  }
}
