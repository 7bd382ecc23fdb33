package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import java.net.http.HttpResponse;
import java.util.Objects;

/** Checks the fields of a JSON reply against the notation of strict-clients.txt. */
final class ReplyFields {

  private ReplyFields() {}

  /**
   * @param fields such as {@code name string, messages integer}
   */
  static void assertFields(String request, HttpResponse<String> reply, String fields) {
    JsonElement body = JsonParser.parseString(reply.body());
    for (String field : fields.split(", ")) {
      String[] name = field.split(" ");
      assertThat(problem(body, name[0], name[1])).as("%s: %s", request, field).isNull();
    }
  }

  /** What is wrong with a field; null if nothing is. */
  private static String problem(JsonElement value, String path, String type) {
    if (path.isEmpty()) {
      return value != null && isOf(type.replace("?", ""), value) ? null : "got " + value;
    } else if (path.startsWith("[]")) {
      JsonArray items = value.getAsJsonArray();
      String rest = path.substring(2).replaceFirst("^[.]", "");
      return items.isEmpty()
          ? "got no items"
          : items.asList().stream()
              .map(item -> problem(item, rest, type))
              .filter(Objects::nonNull)
              .findFirst()
              .orElse(null);
    }
    String name = path.split("[.\\[]")[0];
    JsonElement field = value.getAsJsonObject().get(name);
    if (field == null) {
      return type.endsWith("?") ? null : "it is missing in " + value;
    }
    return problem(field, path.substring(name.length()).replaceFirst("^[.]", ""), type);
  }

  private static boolean isOf(String type, JsonElement value) {
    return switch (type) {
      case "object" -> value.isJsonObject();
      case "array" -> value.isJsonArray();
      case "boolean" -> value.toString().matches("true|false");
      case "integer" -> value.toString().matches("-?\\d+");
      case "number" -> value.isJsonPrimitive() && value.getAsJsonPrimitive().isNumber();
      case "string" -> value.isJsonPrimitive() && value.getAsJsonPrimitive().isString();
      default -> type.equals("=" + value);
    };
  }
}
