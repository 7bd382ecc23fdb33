package io.quorate.admin.definitions;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.quorate.raftqueue.settings.Suggestions;
import java.util.List;
import java.util.Optional;

/**
 * What a field of a request or of a file stands for, if nothing reads it.
 *
 * @param meant the known field in whose place it almost certainly stands, so that it is refused
 * @param isSet whether it asks for something, so that it needs a warning at least
 */
public record UnknownField(Optional<String> meant, boolean isSet) {

  /** A comparison of two names costs the product of their lengths. */
  private static final int MAX_COMPARED = 64;

  /** Judges a field that the object has. */
  public static UnknownField of(JsonItem object, String name, List<String> known) {
    boolean isSet = isSet(object.json().get(name));
    List<String> absent =
        isSet ? known.stream().filter(one -> !object.has(one)).toList() : List.of();
    String start = name.substring(0, Math.min(name.length(), MAX_COMPARED));
    return new UnknownField(
        Suggestions.nearMiss(start, known).or(() -> Suggestions.withWord(name, absent)), isSet);
  }

  /** Libraries send each field of their classes, also those that their user has not set. */
  public static boolean isSet(JsonElement value) {
    if (value instanceof JsonObject object) {
      return !object.isEmpty();
    } else if (value instanceof JsonArray array) {
      return !array.isEmpty();
    }
    return !value.isJsonNull() && !List.of("", "false", "0").contains(value.getAsString());
  }
}
