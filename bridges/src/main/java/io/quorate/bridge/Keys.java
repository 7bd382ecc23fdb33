package io.quorate.bridge;

import io.quorate.bridge.net.BridgeUri;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys of a parameter. Each method throws {@link RefusedException} for an invalid value,
 * and never repeats the value, which could be a secret in the wrong place.
 */
public final class Keys {

  private static final int MAX_NAME_BYTES = 255;

  private final ParameterDefinition parameter;
  private final Map<?, ?> values;
  private final Set<String> known = new TreeSet<>();

  public Keys(ParameterDefinition parameter) {
    this(parameter, parameter.value());
  }

  /**
   * @param value a part of the parameter's value
   */
  public Keys(ParameterDefinition parameter, @Nullable Object value) {
    this.parameter = parameter;
    this.values = value instanceof Map<?, ?> map ? map : Map.of();
    if (!(value instanceof Map)) {
      throw invalid("expected keys with values");
    }
  }

  public RefusedException invalid(String problem) {
    return new RefusedException(
        RefusedException.Reason.PRECONDITION_FAILED, "invalid " + parameter + ": " + problem);
  }

  public RefusedException invalid(String key, String expected) {
    return invalid(key + ": expected " + expected);
  }

  /** Null without the key. */
  public @Nullable Object get(String key) {
    known.add(key);
    return values.get(key);
  }

  /** The key, or its former name if the parameter has only that. */
  public String or(String key, String former) {
    boolean hasFormer = get(former) != null;
    return get(key) == null && hasFormer ? former : key;
  }

  /** A name or a routing key, which AMQP limits to 255 bytes. */
  public @Nullable String text(String key) {
    Object value = get(key);
    if (value == null) {
      return null;
    }
    if (value instanceof String text
        && text.getBytes(StandardCharsets.UTF_8).length <= MAX_NAME_BYTES) {
      return text;
    }
    throw invalid(key, "a text of at most " + MAX_NAME_BYTES + " bytes");
  }

  public String text(String key, String otherwise) {
    String text = text(key);
    return text == null ? otherwise : text;
  }

  /** The first choice is the default. */
  public String oneOf(String key, String... choices) {
    Object value = get(key);
    if (value != null && !List.<Object>of((Object[]) choices).contains(value)) {
      throw invalid(key, "one of " + String.join(", ", choices));
    }
    return value == null ? choices[0] : (String) value;
  }

  public boolean flag(String key) {
    Object value = get(key);
    if (value != null && !(value instanceof Boolean)) {
      throw invalid(key, "true or false");
    }
    return Boolean.TRUE.equals(value);
  }

  public double number(String key, long min, long max, double otherwise) {
    Object value = get(key);
    if (value == null) {
      return otherwise;
    }
    if (value instanceof Number number
        && number.doubleValue() >= min
        && number.doubleValue() <= max) {
      return number.doubleValue();
    }
    throw invalid(key, "a number from " + min + " to " + max);
  }

  /** Empty without the key. RabbitMQ exports an empty table as an empty list. */
  public Map<String, Object> table(String key) {
    Object value = get(key);
    Map<String, Object> table = new LinkedHashMap<>();
    if (value instanceof Map<?, ?> map) {
      map.forEach((name, inner) -> table.put(String.valueOf(name), inner));
    } else if (value != null && !List.of().equals(value)) {
      throw invalid(key, "keys with values");
    }
    return table;
  }

  /** A single value counts as a list of one. */
  public List<?> list(String key) {
    Object value = get(key);
    return value instanceof List<?> list ? list : value == null ? List.of() : List.of(value);
  }

  /** One URI or a list; all of them are of one kind. */
  public List<BridgeUri> uris(String key) {
    List<?> texts = list(key);
    if (texts.isEmpty() || !texts.stream().allMatch(String.class::isInstance)) {
      throw invalid(key, "a URI or a list of URIs");
    }
    List<BridgeUri> uris = new ArrayList<>();
    for (Object text : texts) {
      try {
        uris.add(BridgeUri.parse(String.valueOf(text)));
      } catch (IllegalArgumentException e) {
        throw invalid(key + ": " + e.getMessage());
      }
    }
    BridgeUri first = uris.get(0);
    if (uris.stream()
        .anyMatch(uri -> uri.isLocal() != first.isLocal() || uri.isHttp() != first.isHttp())) {
      throw invalid(key, "URIs of one kind: all with a host or all without one");
    }
    return List.copyOf(uris);
  }

  /** Refuses the keys that no method has asked for. */
  public void requireNoOthers() {
    for (Object key : values.keySet()) {
      if (!known.contains(key)) {
        throw invalid(
            "unknown key '%s': expected one of %s".formatted(key, String.join(", ", known)));
      }
    }
  }
}
