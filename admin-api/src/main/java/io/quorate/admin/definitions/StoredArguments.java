package io.quorate.admin.definitions;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.quorate.admin.Json;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.ExtraRoom;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Compares the arguments of a file with those of an existing queue or exchange. The catalog accepts
 * a declaration that differs in some of them, as RabbitMQ does, and keeps the old values.
 */
final class StoredArguments {

  private StoredArguments() {}

  /** The first difference; null without one, or if the change declares nothing that exists. */
  static @Nullable String difference(Catalog catalog, CatalogChange change) {
    if (change instanceof CatalogChange.DeclareQueue c) {
      QueueDefinition stored = catalog.queue(c.vhost(), c.name());
      return stored == null
          ? null
          : difference(ExtraRoom.NONE.into(c.arguments()), ExtraRoom.NONE.into(stored.arguments()));
    } else if (change instanceof CatalogChange.DeclareExchange c) {
      ExchangeDefinition stored = catalog.exchange(c.exchange().vhost(), c.exchange().name());
      return stored == null ? null : difference(c.exchange().arguments(), stored.arguments());
    }
    return null;
  }

  private static @Nullable String difference(Map<String, Object> file, Map<String, Object> stored) {
    Set<String> names = new TreeSet<>(file.keySet());
    names.addAll(stored.keySet());
    for (String name : names) {
      if (isCompared(name, file) && !exported(file.get(name)).equals(exported(stored.get(name)))) {
        return "its argument '%s' is %s, but the file has %s"
            .formatted(name, describe(stored.get(name)), describe(file.get(name)));
      }
    }
    return null;
  }

  /**
   * What only places a queue does not count, and neither does a note that the file lacks. The
   * catalog has compared the fractions, which have several forms.
   */
  private static boolean isCompared(String name, Map<String, Object> file) {
    QueueArgument row = QueueArgument.find(name);
    return row == null
        ? file.containsKey(name)
        : row.isSetting() && row.validValues().type() != Double.class;
  }

  /** JSON has fewer types than AMQP, so a value is compared as an export has it. */
  private static JsonElement exported(@Nullable Object value) {
    return JsonParser.parseString(Json.of(value).toString());
  }

  private static String describe(@Nullable Object value) {
    return value == null ? "none" : JsonItem.shortened(Json.of(value));
  }
}
