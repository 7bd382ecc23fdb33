package io.quorate.admin.http;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Internal;
import com.google.protobuf.Message;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import io.quorate.admin.EnumNames;
import io.quorate.admin.Json;
import io.quorate.admin.service.Rate;
import io.quorate.admin.service.Traffic;
import io.quorate.raftqueue.api.stats.MessageEvent;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The schemas of what {@link Json} writes for records and messages, down to the last field, because
 * the console takes its types from them.
 */
final class Schemas {

  private record Field(JsonObject schema, boolean isOptional) {}

  /** The counts in fields of these names. Each has its rate in a field that ends with _details. */
  private static final Map<String, String> COUNTS =
      Map.of(
          "message_stats", "MessageStats",
          "stats", "MessageStats",
          "queue_totals", "QueueTotals");

  private Schemas() {}

  /** The schemas that no route names. */
  static Map<String, JsonObject> shared() {
    Stream<String> events = Stream.of(MessageEvent.values()).map(MessageEvent::label);
    return new TreeMap<>(
        Map.of(
            "Rate", of(Rate.class),
            "Page", of(Listing.Page.class),
            "MessageStats", counts(Stream.concat(events, Stream.of(Traffic.DELIVER_GET))),
            "QueueTotals",
                counts(
                    Stream.of(
                        "messages",
                        "messages_ready",
                        "messages_unacknowledged",
                        QueueTotals.BACKLOG))));
  }

  static JsonObject of(Endpoint.Schema reply) {
    if (reply.equals(Endpoint.Schema.TEXT)) {
      return type("string");
    }
    return reply.type() == null
        ? declared(reply.fields())
        : object(only(fields(reply.type()), reply.fields()));
  }

  /**
   * @param fields as a route declares them, such as {@code "durable boolean?"}
   */
  static JsonObject declared(List<String> fields) {
    Map<String, Field> all = new LinkedHashMap<>();
    for (String field : fields) {
      String[] parts = field.split(" ");
      String type = parts[1].replace("?", "");
      all.put(parts[0], new Field(open(type.split("\\|")), parts[1].endsWith("?")));
    }
    return object(all);
  }

  private static JsonObject counts(Stream<String> names) {
    Map<String, Field> fields = new LinkedHashMap<>();
    names.forEach(
        name -> {
          fields.put(name, new Field(type("integer"), true));
          fields.put(name + "_details", new Field(reference("Rate"), true));
        });
    return object(fields);
  }

  private static Map<String, Field> fields(Class<?> type) {
    if (Message.class.isAssignableFrom(type)) {
      return fields(
          Internal.getDefaultInstance(type.asSubclass(Message.class)).getDescriptorForType());
    }
    Map<String, Field> fields = new LinkedHashMap<>();
    for (RecordComponent component : type.getRecordComponents()) {
      boolean isOptional = component.getAnnotatedType().isAnnotationPresent(Nullable.class);
      if (component.isAnnotationPresent(Json.Inline.class)) {
        fields(component.getType())
            .forEach(
                (name, one) ->
                    fields.put(name, new Field(one.schema(), isOptional || one.isOptional())));
      } else {
        fields.put(Json.name(component), new Field(of(component), isOptional));
      }
    }
    return fields;
  }

  private static JsonObject of(RecordComponent component) {
    String counts = COUNTS.get(Json.name(component));
    if (counts != null && component.getType() == Map.class) {
      return reference(counts);
    }
    Json.Only only = component.getAnnotation(Json.Only.class);
    return of(component.getGenericType(), only == null ? List.of() : List.of(only.value()));
  }

  private static JsonObject of(Class<?> type) {
    return of(type, List.of());
  }

  /**
   * @param shown the only fields of an object, or of the objects in a list; none for all
   */
  private static JsonObject of(Type type, List<String> shown) {
    if (type instanceof ParameterizedType generic) {
      Type[] arguments = generic.getActualTypeArguments();
      Type inner = arguments[arguments.length - 1];
      JsonObject items = inner == Object.class ? new JsonObject() : of(inner, shown);
      return generic.getRawType() == Map.class ? map(items) : array(items);
    }
    if (!(type instanceof Class<?> plain)) {
      return new JsonObject();
    } else if (plain.isRecord() || Message.class.isAssignableFrom(plain)) {
      return plain == Struct.class ? open("object") : object(only(fields(plain), shown));
    } else if (plain == JsonPrimitive.class) {
      return open("integer", "string");
    } else if (plain == JsonElement.class || plain == Object.class) {
      return open("string", "number", "boolean", "object", "array");
    }
    return switch (plain.getSimpleName()) {
      case "int", "Integer", "long", "Long" -> type("integer");
      case "double", "Double" -> type("number");
      case "boolean", "Boolean" -> type("boolean");
      case "JsonObject" -> open("object");

      default -> type("string");
    };
  }

  private static Map<String, Field> fields(Descriptor message) {
    Map<String, Field> fields = new LinkedHashMap<>();
    for (FieldDescriptor field : message.getFields()) {
      if (field.getJavaType() == FieldDescriptor.JavaType.BYTE_STRING) {
        fields.put(field.getName(), new Field(type("string"), true));
        fields.put(field.getName() + "_base64", new Field(type("string"), true));
      } else {
        // The keyword optional puts a field into a oneof of its own.
        fields.put(field.getName(), new Field(of(field), field.getContainingOneof() != null));
      }
    }
    return fields;
  }

  private static JsonObject of(FieldDescriptor field) {
    if (field.isMapField()) {
      return map(of(field.getMessageType().findFieldByName("value")));
    }
    JsonObject one =
        switch (field.getJavaType()) {
          case STRING, BYTE_STRING -> type("string");
          case INT, LONG -> type("integer");
          case FLOAT, DOUBLE -> type("number");
          case BOOLEAN -> type("boolean");
          case ENUM ->
              Json.object(
                  "type",
                  "string",
                  "enum",
                  field.getEnumType().getValues().stream().map(EnumNames::of).toList());
          case MESSAGE -> of(field.getMessageType());
        };
    return field.isRepeated() ? array(one) : one;
  }

  private static JsonObject of(Descriptor message) {
    if (message.equals(Value.getDescriptor())) {
      return new JsonObject();
    }
    return message.equals(Struct.getDescriptor()) ? open("object") : object(fields(message));
  }

  private static Map<String, Field> only(Map<String, Field> all, List<String> shown) {
    Map<String, Field> some = new LinkedHashMap<>();
    shown.forEach(name -> some.put(name, Objects.requireNonNull(all.get(name), name)));
    return shown.isEmpty() ? all : some;
  }

  private static JsonObject object(Map<String, Field> fields) {
    JsonObject properties = new JsonObject();
    JsonArray required = new JsonArray();
    fields.forEach(
        (name, field) -> {
          properties.add(name, field.schema());
          if (!field.isOptional()) {
            required.add(name);
          }
        });
    return Json.object("type", "object", "properties", properties, "required", required);
  }

  /** A value of one of these types. An object can have any fields. */
  private static JsonObject open(String... types) {
    return Json.object(
        "type",
        types.length == 1 ? types[0] : List.of(types),
        "additionalProperties",
        List.of(types).contains("object") ? true : null);
  }

  private static JsonObject map(JsonObject values) {
    return Json.object("type", "object", "additionalProperties", values.isEmpty() ? true : values);
  }

  private static JsonObject array(JsonObject items) {
    return Json.object("type", "array", "items", items);
  }

  private static JsonObject reference(String name) {
    return Json.object("type", "object", "$ref", "#/components/schemas/" + name);
  }

  private static JsonObject type(String name) {
    return Json.object("type", name);
  }
}
