package io.quorate.raftqueue.catalog.routing;

import io.quorate.raftqueue.api.catalog.FieldValues;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Matches the headers of messages with the arguments of a binding. With {@code x-match=all}, the
 * default, all arguments must match; with {@code any}, one of them. Arguments that begin with
 * {@code x-} are ignored, except with {@code all-with-x} and {@code any-with-x}. A void argument
 * matches any value. Without arguments, {@code all} matches every message and {@code any} none.
 */
public final class HeadersMatcher {

  private static final String X_MATCH = "x-match";
  private static final Set<String> MODES = Set.of("all", "any", "all-with-x", "any-with-x");

  private record Field(String name, @Nullable Object value) {}

  private final boolean all;
  private final List<Field> fields;

  private HeadersMatcher(boolean all, List<Field> fields) {
    this.all = all;
    this.fields = fields;
  }

  /** Why the arguments of a binding are invalid, or null. */
  public static @Nullable String problem(Map<String, Object> arguments) {
    if (!arguments.containsKey(X_MATCH)) {
      return null;
    }
    Object mode = arguments.get(X_MATCH);
    return mode instanceof String text && MODES.contains(text)
        ? null
        : "invalid x-match: received "
            + TableValues.describe(mode)
            + ", expected 'all', 'any', 'all-with-x' or 'any-with-x'";
  }

  /**
   * @param arguments without a {@link #problem}
   */
  static HeadersMatcher of(Map<String, Object> arguments) {
    String mode = arguments.get(X_MATCH) instanceof String text ? text : "all";
    boolean withX = mode.endsWith("-with-x");
    List<Field> fields = new ArrayList<>(arguments.size());
    arguments.forEach(
        (name, value) -> {
          if (!name.equals(X_MATCH) && (withX || !name.startsWith("x-"))) {
            fields.add(new Field(name, value));
          }
        });
    return new HeadersMatcher(mode.startsWith("all"), List.copyOf(fields));
  }

  int fieldCount() {
    return fields.size();
  }

  boolean matches(Map<String, Object> headers) {
    for (Field field : fields) {
      if (matches(field, headers) != all) {
        return !all;
      }
    }
    return all;
  }

  private static boolean matches(Field field, Map<String, Object> headers) {
    Object value = headers.get(field.name);
    if (field.value == null) {
      return value != null || headers.containsKey(field.name);
    }
    return FieldValues.same(field.value, value)
        || isEncoded(field.value, value)
        || isEncoded(value, field.value);
  }

  /** As in RabbitMQ, a string matches its bytes: some clients read string headers as bytes. */
  private static boolean isEncoded(@Nullable Object text, @Nullable Object bytes) {
    return text instanceof String string
        && bytes instanceof byte[] encoded
        && string.length() <= encoded.length // a long header is not encoded for each binding
        && Arrays.equals(string.getBytes(StandardCharsets.UTF_8), encoded);
  }
}
