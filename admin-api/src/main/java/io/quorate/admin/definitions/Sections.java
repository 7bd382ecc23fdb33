package io.quorate.admin.definitions;

import com.google.gson.JsonElement;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Walks through the JSON of a file with definitions, and reports a mistake with its place. What an
 * item means, the {@link DefinitionsReader} says. For one file.
 */
final class Sections {

  /** Sections that restrict other definitions: without one of their items the rest means more. */
  private static final Set<String> RESTRICTING =
      Set.of("vhosts", "topic_permissions", "parameters", "policies");

  private record Placed(JsonItem item, int index, int line) {}

  private final ImportReport report;
  private final KnownFields fields;
  private final BiConsumer<String, JsonItem> onItem;
  private final Consumer<String> onOrigin;

  /** The items of small sections, which refer to each other. */
  private final Map<String, List<Placed>> kept = new HashMap<>();

  /** The first field of the top level that is unknown and no near miss, as a refusal. */
  private @Nullable String unknownField;

  private String text = "";
  private String version = "";
  private String product = "";
  private int index;
  private int line;

  /**
   * @param onItem gets each item with its section, and refuses it with an {@link
   *     IllegalArgumentException}
   * @param onOrigin gets the name of the virtual host from which the file was exported
   */
  Sections(ImportReport report, BiConsumer<String, JsonItem> onItem, Consumer<String> onOrigin) {
    this.report = report;
    this.fields = new KnownFields(report);
    this.onItem = onItem;
    this.onOrigin = onOrigin;
  }

  /** Throws {@link IllegalArgumentException} if the file is no JSON object. */
  void read(Reader file) throws IOException {
    StringWriter whole = new StringWriter();
    file.transferTo(whole);
    text = whole.toString();
    JsonReader in = new JsonReader(new StringReader(text)); // it skips a byte order mark
    in.setStrictness(Strictness.STRICT);
    try {
      readSections(in);
    } catch (JsonParseException | IllegalStateException | IOException e) {
      throw new IllegalArgumentException(
          "this is no file with definitions: expected a JSON object, got an error in "
              + JsonSyntax.explain(text, e),
          e);
    }
  }

  /** Of the broker that has written the file; empty if it names none. */
  String version() {
    return version;
  }

  String product() {
    return product;
  }

  boolean isExport() {
    return !version.isEmpty();
  }

  /** Where the item begins that is being read; 0 after the kept items. */
  int line() {
    return line;
  }

  /** A merge can repeat a field, and a section that is not read would look empty to pruning. */
  void requireUnambiguous() {
    String problem =
        JsonSyntax.findRepeatedField(text)
            .map("the field '%s' is given twice: expected it once"::formatted)
            .orElse(unknownField);
    if (problem != null) {
      throw new IllegalArgumentException(problem);
    }
  }

  private void readSections(JsonReader in) throws IOException {
    in.beginObject();
    while (in.hasNext()) {
      String section = in.nextName();
      if (section.matches("rabbit(mq)?_version") && in.peek() == JsonToken.STRING) {
        version = in.nextString();
      } else if (section.equals("product_name") && in.peek() == JsonToken.STRING) {
        product = in.nextString();
      } else if (section.equals("original_vhost_name") && in.peek() == JsonToken.STRING) {
        onOrigin.accept(in.nextString());
      } else if (KnownFields.SECTIONS.contains(section) && in.peek() == JsonToken.BEGIN_ARRAY) {
        in.beginArray();
        for (index = 0; in.hasNext(); index++) {
          line = JsonSyntax.line(in);
          JsonElement element = JsonParser.parseReader(in);
          refusing(section, () -> onItem.accept(section, JsonItem.of(element)));
        }
        in.endArray();
      } else if (KnownFields.SECTIONS.contains(section) && in.peek() != JsonToken.NULL) {
        line = JsonSyntax.line(in);
        refuse(section, "'%s' is not a list: expected [ … ]".formatted(section), line);
        in.skipValue();
      } else if (KnownFields.SECTIONS.contains(section)
          || KnownFields.OF_ORIGIN.contains(section)) {
        in.skipValue();
      } else {
        line = JsonSyntax.line(in);
        readUnknown(section, JsonParser.parseReader(in));
      }
    }
    in.endObject();
    if (in.peek() != JsonToken.END_DOCUMENT) {
      throw new IllegalStateException("more after its end");
    }
  }

  private void readUnknown(String field, JsonElement value) {
    KnownFields.meantAtTop(field)
        .ifPresentOrElse(
            meant -> refuse(meant, KnownFields.explain(field, meant), line),
            () -> {
              fields.warnAtTop(field, value, line);
              if (unknownField == null) {
                unknownField = Definition.withLine(KnownFields.explainAtTop(field), line);
              }
            });
  }

  /** As {@link KnownFields#check}, for the item that is being read. */
  void checkFields(String section, JsonItem item) {
    fields.check(section, item, line);
  }

  /** Keeps the item that is being read for {@link #readKept}. */
  void keepForLater(String section, JsonItem item) {
    kept.computeIfAbsent(section, key -> new ArrayList<>()).add(new Placed(item, index, line));
  }

  void readKept(String section, Consumer<JsonItem> action) {
    for (Placed placed : kept.getOrDefault(section, List.of())) {
      index = placed.index();
      line = placed.line();
      refusing(section, () -> action.accept(placed.item()));
    }
    line = 0; // a user or a virtual host is made of several items
  }

  private void refusing(String section, Runnable reading) {
    try {
      reading.run();
    } catch (IllegalArgumentException e) {
      refuse(section, "%s[%d]: %s".formatted(section, index, e.getMessage()), line);
    }
  }

  void refuse(String section, String problem, int atLine) {
    report.addRefused(Definition.withLine(problem, atLine));
    if (RESTRICTING.contains(section)) {
      report.addNeeded(
          "a part of '%s' cannot be left out: it may restrict other definitions"
              .formatted(section));
    }
  }
}
