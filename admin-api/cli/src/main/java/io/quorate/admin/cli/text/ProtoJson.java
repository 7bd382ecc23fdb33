package io.quorate.admin.cli.text;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.MapEntry;
import com.google.protobuf.Message;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import io.quorate.admin.Structs;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;

/**
 * Protobuf messages as JSON for scripts. Fields have their names in the proto file; a field that is
 * not set is null; 64-bit numbers are numbers; enum values are in lower case without their prefix.
 * Octets that are no text are in a field with the suffix {@code _base64}.
 */
public final class ProtoJson {

  private static final Gson GSON =
      new GsonBuilder()
          .serializeNulls()
          .serializeSpecialFloatingPointValues()
          .setPrettyPrinting()
          .disableHtmlEscaping()
          .create();

  private ProtoJson() {}

  public static String print(JsonElement json) {
    return GSON.toJson(json);
  }

  public static JsonObject toJson(Message message) {
    JsonObject object = new JsonObject();
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (field.getJavaType() == FieldDescriptor.JavaType.BYTE_STRING) {
        ByteString octets = (ByteString) message.getField(field);
        boolean isText = octets.isValidUtf8();
        object.addProperty(field.getName(), isText ? octets.toStringUtf8() : null);
        object.addProperty(
            field.getName() + "_base64",
            isText ? null : Base64.getEncoder().encodeToString(octets.toByteArray()));
      } else {
        object.add(field.getName(), field(message, field));
      }
    }
    return object;
  }

  public static JsonObject toJson(Struct struct) {
    return GSON.toJsonTree(Structs.toMap(struct)).getAsJsonObject();
  }

  private static JsonElement field(Message message, FieldDescriptor field) {
    if (field.isMapField()) {
      JsonObject map = new JsonObject();
      for (Object entry : (List<?>) message.getField(field)) {
        MapEntry<?, ?> one = (MapEntry<?, ?>) entry;
        map.add(String.valueOf(one.getKey()), new JsonPrimitive((Number) one.getValue()));
      }
      return map;
    }
    if (field.isRepeated()) {
      JsonArray array = new JsonArray();
      ((List<?>) message.getField(field)).forEach(item -> array.add(value(field, item)));
      return array;
    }
    if (field.hasPresence() && !message.hasField(field)) {
      return JsonNull.INSTANCE;
    }
    return value(field, message.getField(field));
  }

  private static JsonElement ofMessage(Message message) {
    if (message instanceof Value value) {
      return GSON.toJsonTree(Structs.toObject(value));
    }
    return message instanceof Struct struct ? toJson(struct) : toJson(message);
  }

  private static JsonElement value(FieldDescriptor field, Object value) {
    return switch (field.getJavaType()) {
      case INT, LONG, FLOAT, DOUBLE -> new JsonPrimitive((Number) value);
      case BOOLEAN -> new JsonPrimitive((Boolean) value);
      case STRING -> new JsonPrimitive((String) value);
      case ENUM -> new JsonPrimitive(EnumNames.of((EnumValueDescriptor) value));
      case MESSAGE -> ofMessage((Message) value);
      case BYTE_STRING ->
          throw new IllegalArgumentException("no JSON format for the bytes of " + field.getName());
    };
  }

  /** An object whose only field is an array. */
  public static JsonObject listOf(String field, Stream<? extends JsonElement> items) {
    JsonArray array = new JsonArray();
    items.forEach(array::add);
    JsonObject object = new JsonObject();
    object.add(field, array);
    return object;
  }
}
