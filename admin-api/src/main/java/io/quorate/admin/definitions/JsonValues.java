package io.quorate.admin.definitions;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.quorate.admin.Json;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The values of tables as files have them. JSON has fewer types than AMQP. */
final class JsonValues {

  static final JsonPrimitive HIDDEN = new JsonPrimitive("(hidden)");

  /**
   * The keys of a parameter whose texts are only names and modes. Any other can hold a password or
   * a token.
   */
  private static final Pattern OPEN_KEY =
      Pattern.compile(
          "(src-|dest-)?(queue|exchange|exchange-key|protocol|delete-after)|ack-mode|upstream");

  /** The keys whose numbers are counts and times. Any other number can be a PIN. */
  private static final Pattern NUMBER_KEY =
      Pattern.compile(
          "(src-)?(prefetch-count|delete-after(-duration)?)|reconnect-delay|max-hops|expires|message-ttl");

  private JsonValues() {}

  /** What an import would read from the export of a value. */
  static @Nullable Object asRead(@Nullable Object value) {
    return JsonItem.value(Json.of(value));
  }

  /** The keys of its tables are sorted, because their order depends on who has declared them. */
  static JsonElement sorted(@Nullable Object value) {
    JsonElement json = Json.of(value);
    if (json instanceof JsonObject table) {
      JsonObject sorted = new JsonObject();
      new TreeMap<>(table.asMap()).forEach((key, inner) -> sorted.add(key, sorted(inner)));
      return sorted;
    } else if (json instanceof JsonArray list) {
      JsonArray sorted = new JsonArray();
      list.forEach(inner -> sorted.add(sorted(inner)));
      return sorted;
    }
    return json;
  }

  /**
   * The value of a parameter, or a part of it, without what can be secret.
   *
   * @param key of the part; empty for the whole value
   */
  static JsonElement withoutSecrets(String key, JsonElement value) {
    return withoutSecrets(key, value, true);
  }

  /**
   * @param isKnown false within a part, such as headers, where users choose the keys
   */
  private static JsonElement withoutSecrets(String key, JsonElement value, boolean isKnown) {
    if (value instanceof JsonObject table) {
      JsonObject open = new JsonObject();
      table
          .asMap()
          .forEach(
              (name, inner) ->
                  open.add(name, withoutSecrets(name, inner, isKnown && key.isEmpty())));
      return open;
    }
    return value instanceof JsonPrimitive one
            && (one.isBoolean()
                || (isKnown && (one.isString() ? OPEN_KEY : NUMBER_KEY).matcher(key).matches()))
        ? value
        : HIDDEN;
  }
}
