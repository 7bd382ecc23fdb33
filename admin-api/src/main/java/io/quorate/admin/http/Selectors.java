package io.quorate.admin.http;

import io.quorate.admin.definitions.JsonItem;
import io.quorate.raftqueue.api.message.Selector;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A {@link Selector} has the same names in a URL and in a body. An empty text is a value. */
final class Selectors {

  private Selectors() {}

  /** As a route declares them, with this type. */
  static String[] declared(String type) {
    return Stream.of("header", "header_value", "routing_key", "source")
        .map(name -> name + " " + type)
        .toArray(String[]::new);
  }

  static Selector inQuery(Call call) {
    return read(call.query()::get);
  }

  static Selector inBody(JsonItem body) {
    return read(name -> body.has(name) ? body.text(name) : null);
  }

  private static Selector read(Function<String, @Nullable String> values) {
    return new Selector(
        values.apply("header"),
        values.apply("header_value"),
        values.apply("routing_key"),
        values.apply("source"));
  }
}
