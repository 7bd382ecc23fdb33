package io.quorate.admin.http;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.quorate.admin.Incomplete;
import io.quorate.admin.Json;
import io.quorate.admin.service.Gathering;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The reply to a call.
 *
 * @param body JSON; null without one
 * @param parts of a long array, one after the other, in place of {@code body}; the last one is
 *     empty
 * @param heldBytes the heap that {@code parts} keeps until the last one is sent
 */
record Reply(
    int status,
    @Nullable String body,
    @Nullable Supplier<CompletableFuture<List<JsonObject>>> parts,
    long heldBytes,
    Map<String, String> headers) {

  static final Reply NO_CONTENT = new Reply(204, null, Map.of());

  static final Reply CREATED = new Reply(201, null, Map.of());

  Reply(int status, @Nullable String body, Map<String, String> headers) {
    this(status, body, null, 0, headers);
  }

  static Reply ok(Object body) {
    return new Reply(200, Json.of(body).toString(), Map.of());
  }

  Reply withHeader(String name, String value) {
    Map<String, String> all = new HashMap<>(headers);
    all.put(name, value);
    return new Reply(status, body, parts, heldBytes, all);
  }

  /** Names what is missing in a header, because RabbitMQ's arrays have no place for it. */
  Reply marked(Gathering gathering) {
    List<String> missing = gathering.missing();
    return missing.isEmpty() ? this : withHeader(Incomplete.HEADER, String.join(", ", missing));
  }

  /** An object with the fields that the caller wants. */
  Reply reducedTo(Call call) {
    String columns = call.query("columns");
    return !columns.isEmpty()
            && body != null
            && JsonParser.parseString(body) instanceof JsonObject object
        ? new Reply(status, Json.select(object, columns.split(",")).toString(), headers)
        : this;
  }

  static Reply array(Supplier<CompletableFuture<List<JsonObject>>> parts) {
    return new Reply(200, null, parts, 0, Map.of());
  }

  Reply holding(long bytes) {
    return new Reply(status, body, parts, bytes, headers);
  }
}
