package io.quorate.admin;

import com.google.protobuf.NullValue;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import java.util.Base64;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts tables of AMQP to those of protobuf and back. */
public final class Structs {

  /** Beyond it a double does not have each integer. */
  private static final long MAX_EXACT = 1L << 53;

  private Structs() {}

  public static Struct of(Map<?, ?> table) {
    Struct.Builder struct = Struct.newBuilder();
    table.forEach((name, value) -> struct.putFields(String.valueOf(name), value(value)));
    return struct.build();
  }

  public static Value value(@Nullable Object value) {
    Value.Builder built = Value.newBuilder();
    if (value == null) {
      built.setNullValue(NullValue.NULL_VALUE);
    } else if (value instanceof Boolean truth) {
      built.setBoolValue(truth);
    } else if (value instanceof Long number && Math.abs(number) > MAX_EXACT) {
      built.setStringValue(number.toString());
    } else if (value instanceof Number number) {
      built.setNumberValue(number.doubleValue());
    } else if (value instanceof Date date) {
      built.setNumberValue(date.getTime() / 1_000);
    } else if (value instanceof byte[] octets) {
      built.setStringValue(Base64.getEncoder().encodeToString(octets));
    } else if (value instanceof Map<?, ?> table) {
      built.setStructValue(of(table));
    } else if (value instanceof List<?> list) {
      built.getListValueBuilder().addAllValues(list.stream().map(Structs::value).toList());
    } else {
      built.setStringValue(value.toString());
    }
    return built.build();
  }

  /** Integers become {@code long}, as most clients send them. */
  public static Map<String, Object> toMap(Struct struct) {
    Map<String, Object> table = new LinkedHashMap<>();
    struct.getFieldsMap().forEach((name, value) -> table.put(name, toObject(value)));
    return table;
  }

  public static @Nullable Object toObject(Value value) {
    return switch (value.getKindCase()) {
      case BOOL_VALUE -> value.getBoolValue();
      case NUMBER_VALUE -> {
        double number = value.getNumberValue();
        boolean isInteger = number == Math.rint(number) && Math.abs(number) <= MAX_EXACT;
        yield isInteger ? (Object) (long) number : (Object) number;
      }
      case STRING_VALUE -> value.getStringValue();
      case STRUCT_VALUE -> toMap(value.getStructValue());
      case LIST_VALUE ->
          value.getListValue().getValuesList().stream().map(Structs::toObject).toList();
      case NULL_VALUE, KIND_NOT_SET -> null;
    };
  }
}
