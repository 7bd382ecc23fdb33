package io.quorate.admin.definitions;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One definition in a file. A missing key and {@code null} are the same. The methods throw {@link
 * IllegalArgumentException} if a value has another type.
 */
public record JsonItem(JsonObject json) {

  private static final Pattern SECRET_KEY = Pattern.compile("password|secret|^(hash|salt)$");

  public static JsonItem of(JsonElement element) {
    if (element instanceof JsonObject object) {
      return new JsonItem(object);
    }
    if (element instanceof JsonArray array && array.isEmpty()) {
      return new JsonItem(new JsonObject()); // how Erlang writes an empty table
    }
    throw new IllegalArgumentException("expected an object, got " + shortened(element));
  }

  public boolean has(String key) {
    JsonElement value = json.get(key);
    return value != null && !value.isJsonNull();
  }

  /** Returns this item. Throws if the key is missing. */
  public JsonItem require(String key) {
    if (!has(key)) {
      throw new IllegalArgumentException("'%s' is missing".formatted(key));
    }
    return this;
  }

  public String text(String key) {
    if (!has(key)) {
      throw new IllegalArgumentException("'%s' is missing: expected a text".formatted(key));
    }
    return text(key, "");
  }

  public String text(String key, String missing) {
    if (!has(key)) {
      return missing;
    }
    JsonElement value = json.get(key);
    if (value instanceof JsonPrimitive primitive && primitive.isString()) {
      return primitive.getAsString();
    }
    throw invalid(key, "a text", value);
  }

  public boolean flag(String key, boolean missing) {
    if (!has(key)) {
      return missing;
    }
    JsonElement value = json.get(key);
    if (value instanceof JsonPrimitive primitive
        && (primitive.isBoolean() || Set.of("true", "false").contains(primitive.getAsString()))) {
      return primitive.getAsBoolean(); // rabbitmqadmin sends texts
    }
    throw invalid(key, "true or false", value);
  }

  public int integer(String key, int missing) {
    long number = longInteger(key, missing);
    if (number != (int) number) {
      throw invalid(key, "an integer of 32 bits", json.get(key));
    }
    return (int) number;
  }

  /** Whether the value is a number that is not whole. */
  boolean isFraction(String key) {
    return json.get(key) instanceof JsonPrimitive one
        && one.isNumber()
        && one.getAsDouble() != Math.rint(one.getAsDouble());
  }

  /** As {@link #integer}, but a fraction is rounded up. */
  int ceiling(String key, int missing) {
    return isFraction(key) ? (int) Math.ceil(json.get(key).getAsDouble()) : integer(key, missing);
  }

  public long longInteger(String key, long missing) {
    if (!has(key)) {
      return missing;
    }
    try {
      String text = json.get(key) instanceof JsonPrimitive one ? one.getAsString() : "";
      return Long.parseLong(text.replaceFirst("\\.0+$", "")); // as templates write whole numbers
    } catch (NumberFormatException e) {
      throw invalid(key, "an integer", json.get(key));
    }
  }

  /** Empty if it is missing. It can have line breaks, as the tool {@code base64} writes them. */
  public ByteString base64(String key) {
    String text = text(key, "").replaceAll("\\s", "");
    try {
      return ByteString.copyFrom(Base64.getDecoder().decode(text));
    } catch (IllegalArgumentException e) {
      // without the value, which can be a password
      throw new IllegalArgumentException("invalid '%s': expected base64".formatted(key), e);
    }
  }

  /** An array of texts, or one text with commas. */
  public List<String> texts(String key) {
    List<String> texts = new ArrayList<>();
    if (has(key) && json.get(key) instanceof JsonArray array) {
      for (JsonElement value : array) {
        if (!(value instanceof JsonPrimitive primitive) || !primitive.isString()) {
          throw invalid(key, "texts", value);
        }
        texts.add(value.getAsString());
      }
    } else {
      texts.addAll(Arrays.asList(text(key, "").split(",")));
    }
    texts.replaceAll(String::strip);
    texts.removeIf(String::isEmpty);
    return List.copyOf(texts);
  }

  /** An object; empty if it is missing. */
  public JsonItem item(String key) {
    try {
      return has(key) ? of(json.get(key)) : new JsonItem(new JsonObject());
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "'%s': expected an object, got %s".formatted(key, shown(key, json.get(key))));
    }
  }

  /** Numbers by name. RabbitMQ has negative ones for no limit; they are left out. */
  public Map<String, Long> limits(String key) {
    Map<String, Long> limits = new LinkedHashMap<>();
    item(key)
        .json
        .asMap()
        .forEach(
            (name, value) -> {
              Long number = wholeNumber(value);
              if (number == null) {
                throw invalid(key, "integers without quotes", value);
              }
              if (number >= 0) {
                limits.put(name, number);
              }
            });
    return Map.copyOf(limits);
  }

  /** A number such as {@code 60000}, {@code 60000.0} or {@code 6e4}; null for any other value. */
  static @Nullable Long wholeNumber(JsonElement value) {
    try {
      return value instanceof JsonPrimitive one && one.isNumber()
          ? Long.valueOf(one.getAsBigDecimal().longValueExact())
          : null;
    } catch (ArithmeticException | NumberFormatException e) {
      return null;
    }
  }

  /** The object as an AMQP table, see {@link io.quorate.raftqueue.api.catalog.CatalogChange}. */
  public Map<String, Object> table() {
    Map<String, @Nullable Object> table = new LinkedHashMap<>();
    json.asMap().forEach((name, value) -> table.put(name, value(value)));
    @SuppressWarnings({"unchecked", "NullAway"})
    Map<String, Object> typed = (Map<String, Object>) (Map<String, ?>) table;
    return typed;
  }

  static @Nullable Object value(JsonElement json) {
    if (json instanceof JsonObject object) {
      return new JsonItem(object).table();
    } else if (json instanceof JsonArray array) {
      List<@Nullable Object> values = new ArrayList<>(array.size());
      array.forEach(value -> values.add(value(value)));
      return values;
    } else if (json instanceof JsonPrimitive primitive) {
      return primitive.isBoolean()
          ? (Object) primitive.getAsBoolean()
          : primitive.isString() ? primitive.getAsString() : number(primitive.getAsString());
    }
    return null;
  }

  private static Number number(String text) {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      return Double.parseDouble(text);
    }
  }

  static IllegalArgumentException invalid(String key, String expected, JsonElement value) {
    return new IllegalArgumentException(
        "invalid '%s': expected %s, got %s".formatted(key, expected, shown(key, value)));
  }

  /** A password of the wrong type is still a password. */
  private static String shown(String key, JsonElement value) {
    if (!SECRET_KEY.matcher(key).find()) {
      return shortened(value);
    }
    return value instanceof JsonPrimitive one && one.isNumber() ? "a number" : "another type";
  }

  /** For an error, which is logged: it ends where a password could follow, as in an address. */
  public static String shortened(JsonElement value) {
    String text = value.toString().replaceFirst("(?s)(://|secret|password).*", "$1…");
    return text.length() > 100 ? text.substring(0, 100) + "…" : text;
  }
}
