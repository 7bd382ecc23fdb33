package io.quorate.admin.cli.command;

import com.google.gson.JsonElement;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import io.quorate.admin.Structs;
import io.quorate.admin.cli.text.ProtoJson;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;

/** Arguments of queues, exchanges and bindings, and headers of messages: {@code NAME=VALUE}. */
public final class Arguments {

  public static final String HELP =
      "An integer such as 42, true, false or a text such as 007. Can be repeated.";

  public static final String TEXT_HELP =
      "A text, even if it looks like an integer. Can be repeated.";

  @Option(names = "--argument", paramLabel = "NAME=VALUE", description = HELP)
  private List<Pair> values = List.of();

  @Option(names = "--text-argument", paramLabel = "NAME=VALUE", description = TEXT_HELP)
  private List<Pair> texts = List.of();

  /**
   * @param type makes a value from a name and a text, as {@link TypedValues} does
   */
  public Struct table(BiFunction<String, String, Value> type) {
    return table(values, texts, type);
  }

  public static Struct table(
      List<Pair> values, List<Pair> texts, BiFunction<String, String, Value> type) {
    Struct.Builder table = Struct.newBuilder();
    values.forEach(one -> table.putFields(one.name(), type.apply(one.name(), one.value())));
    texts.forEach(one -> table.putFields(one.name(), Structs.value(one.value())));
    return table.build();
  }

  /** For a cell of a table. */
  public static String text(Struct arguments) {
    return ProtoJson.toJson(arguments).entrySet().stream()
        .map(one -> one.getKey() + "=" + text(one.getValue()))
        .sorted()
        .collect(Collectors.joining(" "));
  }

  public static String text(JsonElement value) {
    return value.isJsonPrimitive() ? value.getAsString() : value.toString();
  }
}
