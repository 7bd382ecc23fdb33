package io.quorate.admin.cli;

import com.google.gson.JsonElement;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Arguments of queues, exchanges and bindings, and headers of messages: {@code NAME=VALUE}. */
final class Arguments {

  static final String HELP = "An integer, true, false or a text. Can be repeated.";

  private Arguments() {}

  static Struct parse(@Nullable Map<String, String> arguments) {
    Struct.Builder table = Struct.newBuilder();
    if (arguments != null) {
      arguments.forEach((name, value) -> table.putFields(name, value(value)));
    }
    return table.build();
  }

  static Value value(String value) {
    if (value.matches("-?\\d{1,15}")) {
      return Value.newBuilder().setNumberValue(Long.parseLong(value)).build();
    }
    return value.equals("true") || value.equals("false")
        ? Value.newBuilder().setBoolValue(value.equals("true")).build()
        : Value.newBuilder().setStringValue(value).build();
  }

  /** For a cell of a table. */
  static String text(Struct arguments) {
    return ProtoJson.toJson(arguments).entrySet().stream()
        .map(one -> one.getKey() + "=" + text(one.getValue()))
        .sorted()
        .collect(Collectors.joining(" "));
  }

  static String text(JsonElement value) {
    return value.isJsonPrimitive() ? value.getAsString() : value.toString();
  }
}
