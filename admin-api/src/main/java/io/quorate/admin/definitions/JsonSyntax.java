package io.quorate.admin.definitions;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Tells the author of a text where and why it is no JSON. Gson's messages address programmers. */
public final class JsonSyntax {

  private static final Pattern POSITION = Pattern.compile(" at line (\\d+) column (\\d+)");

  private JsonSyntax() {}

  /** Such as {@code line 4, column 3: a comma before a closing bracket}. */
  public static String explain(String text, Exception failure) {
    Throwable cause = failure.getCause() == null ? failure : failure.getCause();
    String message = String.valueOf(cause.getMessage());
    Matcher position = POSITION.matcher(message);
    if (text.isBlank()) {
      return "line 1: the text is empty";
    } else if (!position.find()) {
      return "line %d: more text after the last bracket".formatted(text.lines().count());
    }
    int lineStart = 0;
    for (int line = Integer.parseInt(position.group(1)); line > 1; line--) {
      lineStart = text.indexOf('\n', lineStart) + 1;
    }
    int at = Math.min(text.length(), lineStart + Integer.parseInt(position.group(2)) - 1);
    String problem = message.substring(0, position.start());
    boolean isOutside = message.lines().findFirst().orElse("").endsWith(" path $");
    if (isOutside && at > 1 && text.substring(0, at - 1).stripTrailing().endsWith("}")) {
      return cause(text, at - 1, "more text after the last bracket");
    }
    return explain(text, at, problem);
  }

  /**
   * @param at where Gson has stopped: at the first wrong character, or behind it
   */
  private static String explain(String text, int at, String problem) {
    if (problem.startsWith("End of input") || problem.startsWith("Unterminated string")) {
      return cause(text, at, "the text ends before a closing quote or bracket");
    } else if (problem.contains("escape sequence") || problem.contains("Unicode escape")) {
      return cause(text, at - 2, "a single backslash in a string; write \\\\ for it");
    } else if (problem.contains("control characters")) {
      return cause(
          text, at, "a line break or a tab in a string; close the string, or write \\n or \\t");
    } else if (problem.startsWith("Nesting limit")) {
      return cause(text, at - 1, "too many brackets within each other");
    } else if (problem.startsWith("Expected BEGIN_OBJECT")) {
      return cause(text, text.length() - text.stripLeading().length(), "expected {");
    }
    boolean isBehind =
        problem.matches("Unterminated.*|Expected ':'")
            || (at > 0 && ",:[{ \t\r\n".indexOf(text.charAt(at - 1)) < 0);
    int wrong = isBehind || at == text.length() ? at - 1 : at;
    char character = text.charAt(wrong);
    String before = text.substring(0, wrong).stripTrailing();
    if ((character == ']' || character == '}') && before.endsWith(",")) {
      return cause(text, before.length() - 1, "a comma before a closing bracket");
    } else if (character == '/' || character == '#') {
      return cause(text, wrong, "a comment, which JSON does not allow");
    } else if ("'‘’“”„".indexOf(character) >= 0) {
      return cause(text, wrong, "expected a plain double quote (\"), got " + character);
    } else if (Character.isSpaceChar(character) && character != ' ') {
      return cause(text, wrong, "the special blank U+%04X".formatted((int) character));
    } else if (problem.startsWith("Unterminated")) {
      return cause(text, wrong, "expected a comma or a closing bracket");
    } else if (problem.startsWith("Expected ':'")) {
      return cause(text, wrong, "expected a colon after the name");
    }
    return cause(text, wrong, "expected a name or a value; a string needs double quotes");
  }

  /** Quotes no part of the text, which can have passwords. */
  private static String cause(String text, int at, String cause) {
    String before = text.substring(0, Math.max(0, at));
    long line = before.chars().filter(character -> character == '\n').count() + 1;
    return "line %d, column %d: %s"
        .formatted(line, before.length() - before.lastIndexOf('\n'), cause);
  }

  /** The line at which a reader is. Gson tells it in no other way. */
  static int line(JsonReader reader) {
    Matcher position = POSITION.matcher(reader.toString());
    return position.find() ? Integer.parseInt(position.group(1)) : 0;
  }

  /** A name that one object of valid JSON has twice. A parser would keep only one value. */
  public static Optional<String> findRepeatedField(String json) {
    Deque<Set<String>> open = new ArrayDeque<>();
    try (JsonReader in = new JsonReader(new StringReader(json.isBlank() ? "null" : json))) {
      in.setStrictness(Strictness.LENIENT); // as the parser of the body
      while (in.peek() != JsonToken.END_DOCUMENT) {
        switch (in.peek()) {
          case BEGIN_ARRAY -> in.beginArray();
          case END_ARRAY -> in.endArray();
          case BEGIN_OBJECT -> {
            in.beginObject();
            open.push(new HashSet<>());
          }
          case END_OBJECT -> {
            in.endObject();
            open.pop();
          }
          case NAME -> {
            String name = in.nextName();
            if (!open.getFirst().add(name)) {
              return Optional.of(name);
            }
          }
          default -> in.skipValue();
        }
      }
      return Optional.empty();
    } catch (IOException e) {
      throw new IllegalArgumentException("the body is no JSON: " + explain(json, e), e);
    }
  }
}
