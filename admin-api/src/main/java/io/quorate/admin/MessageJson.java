package io.quorate.admin;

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
import java.util.Base64;
import java.util.List;

/**
 * Protobuf messages as JSON. Fields have their names in the proto file; 64-bit numbers are numbers;
 * enum values are in lower case without their prefix. Octets that are no text are in a field with
 * the suffix {@code _base64}.
 */
public enum MessageJson {
  /** A field that is not set is null, so that a script finds the same fields in each result. */
  WITH_NULLS,
  /** A field that is not set is left out, since some clients of HTTP fail on null. */
  WITHOUT_UNSET;

  private static final Gson TABLES =
      new GsonBuilder().serializeNulls().serializeSpecialFloatingPointValues().create();

  public JsonObject toJson(Message message) {
    if (message instanceof Struct struct) {
      return TABLES.toJsonTree(Structs.toMap(struct)).getAsJsonObject();
    }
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
    if (this == WITHOUT_UNSET) {
      object.asMap().values().removeIf(JsonElement::isJsonNull);
    }
    return object;
  }

  private JsonElement field(Message message, FieldDescriptor field) {
    if (field.isMapField()) {
      JsonObject map = new JsonObject();
      FieldDescriptor values = field.getMessageType().findFieldByName("value");
      for (Object entry : (List<?>) message.getField(field)) {
        MapEntry<?, ?> one = (MapEntry<?, ?>) entry;
        map.add(String.valueOf(one.getKey()), field(one, values));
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

  private JsonElement value(FieldDescriptor field, Object value) {
    return switch (field.getJavaType()) {
      case INT, LONG, FLOAT, DOUBLE -> new JsonPrimitive((Number) value);
      case BOOLEAN -> new JsonPrimitive((Boolean) value);
      case STRING -> new JsonPrimitive((String) value);
      case ENUM -> new JsonPrimitive(EnumNames.of((EnumValueDescriptor) value));
      case MESSAGE ->
          value instanceof Value any
              ? TABLES.toJsonTree(Structs.toObject(any))
              : toJson((Message) value);
      case BYTE_STRING ->
          throw new IllegalArgumentException("no JSON format for the bytes of " + field.getName());
    };
  }
}
