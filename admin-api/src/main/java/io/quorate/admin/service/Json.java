package io.quorate.admin.service;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.nio.charset.StandardCharsets;
import java.util.Date;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Makes JSON of Java values, AMQP tables included. */
public final class Json {

  private Json() {}

  /**
   * An object.
   *
   * @param fields names and values in turn; a field without a value is left out, since some clients
   *     fail on {@code null}
   */
  public static JsonObject object(@Nullable Object... fields) {
    JsonObject object = new JsonObject();
    for (int i = 0; i < fields.length; i += 2) {
      Object value = fields[i + 1];
      if (value != null) {
        object.add(String.valueOf(fields[i]), of(value));
      }
    }
    return object;
  }

  public static JsonElement of(@Nullable Object value) {
    if (value instanceof JsonElement json) {
      return json;
    } else if (value instanceof Map<?, ?> map) {
      JsonObject object = new JsonObject();
      map.forEach((key, field) -> object.add(String.valueOf(key), of(field)));
      return object;
    } else if (value instanceof Iterable<?> items) {
      JsonArray array = new JsonArray();
      items.forEach(item -> array.add(of(item)));
      return array;
    } else if (value instanceof Boolean flag) {
      return new JsonPrimitive(flag);
    } else if (value instanceof Number number) {
      // JSON has no NaN and no infinity: a client could not parse the reply
      return Double.isFinite(number.doubleValue())
          ? new JsonPrimitive(number)
          : new JsonPrimitive(number.toString());
    } else if (value instanceof Date date) {
      return new JsonPrimitive(date.getTime() / 1000);
    } else if (value instanceof byte[] bytes) {
      return new JsonPrimitive(new String(bytes, StandardCharsets.UTF_8));
    }
    return value == null ? JsonNull.INSTANCE : new JsonPrimitive(value.toString());
  }

  /** How RabbitMQ shows a rate, in a field that ends with {@code _details}. */
  public static JsonObject rate(double perSecond) {
    return object("rate", perSecond);
  }

  /** The value at a path such as {@code message_stats.publish_details.rate}; null without one. */
  public static @Nullable JsonElement at(JsonObject object, String path) {
    JsonElement value = object;
    for (String name : path.split("\\.", -1)) {
      value = value instanceof JsonObject parent ? parent.get(name) : null;
    }
    return value;
  }
}
