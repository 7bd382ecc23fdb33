package io.quorate.admin.definitions;

import com.google.gson.JsonElement;
import com.google.gson.JsonPrimitive;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import java.util.EnumMap;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Reads the integers among the arguments of queues and the keys of policies as templates write
 * them. Other values keep their type, because an exchange of headers compares it.
 */
final class WholeNumbers {

  private static final Pattern NUMBER = Pattern.compile("\\s*-?[0-9]+(\\.0+)?\\s*");

  private WholeNumbers() {}

  /**
   * Changes the table so that {@code 60000.0} is an integer.
   *
   * @param prefix makes the name of an argument from a key of the table
   * @return what is wrong with each number in quotes
   */
  static Map<QueueArgument, String> mend(JsonItem table, String prefix) {
    Map<QueueArgument, String> quoted = new EnumMap<>(QueueArgument.class);
    for (Map.Entry<String, JsonElement> entry : table.json().entrySet()) {
      QueueArgument row = QueueArgument.find(prefix + entry.getKey());
      if (row == null
          || row.validValues().type() != Number.class
          || !(entry.getValue() instanceof JsonPrimitive value)) {
        continue;
      }
      Long whole = JsonItem.wholeNumber(value);
      if (whole != null) {
        entry.setValue(new JsonPrimitive(whole));
      } else if (value.isString() && NUMBER.matcher(value.getAsString()).matches()) {
        quoted.put(
            row,
            "invalid '%s': expected %s, got a number in quotes"
                .formatted(entry.getKey(), value.getAsString().strip()));
      }
    }
    return quoted;
  }
}
