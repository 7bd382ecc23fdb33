package io.quorate.frontend.core.connection;

import io.quorate.frontend.message.DecodedSize;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Bounds what a connection keeps of the properties with which its client describes itself. They
 * come before the login, and most of them are only shown, so they are cut instead of refused.
 */
public final class ClientProperties {
  private static final int MAX_BYTES = 12 << 10;

  /** The node reads these itself, so they get their room first. */
  private static final Set<String> USED = Set.of("capabilities", "connection_name", "product");

  private ClientProperties() {}

  /** Leaves out the properties that do not fit. */
  public static <K, V extends @Nullable Object> Map<K, V> bounded(Map<K, V> properties) {
    if (DecodedSize.of(properties) <= MAX_BYTES) {
      return properties;
    }
    List<Map.Entry<K, V>> entries = new ArrayList<>(properties.entrySet());
    entries.sort(Comparator.comparing(entry -> !USED.contains(String.valueOf(entry.getKey()))));
    Map<K, V> kept = new LinkedHashMap<>();
    long room = MAX_BYTES;
    for (Map.Entry<K, V> entry : entries) {
      long bytes = DecodedSize.of(entry.getKey()) + DecodedSize.of(entry.getValue());
      if (bytes <= room) {
        room -= bytes;
        kept.put(entry.getKey(), entry.getValue());
      }
    }
    return kept;
  }
}
