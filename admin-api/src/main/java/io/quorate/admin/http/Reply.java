package io.quorate.admin.http;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.quorate.admin.service.Json;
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
 */
record Reply(
    int status,
    @Nullable String body,
    @Nullable Supplier<CompletableFuture<List<JsonObject>>> parts,
    Map<String, String> headers) {

  static final Reply NO_CONTENT = new Reply(204, null, null, Map.of());

  static final Reply CREATED = new Reply(201, null, null, Map.of());

  static Reply ok(Object body) {
    return new Reply(200, Json.of(body).toString(), null, Map.of());
  }

  Reply withHeader(String name, String value) {
    return new Reply(status, body, parts, Map.of(name, value));
  }

  /** An object with the fields that the caller wants. */
  Reply reducedTo(Call call) {
    String columns = call.query().getOrDefault("columns", "");
    return !columns.isEmpty()
            && body != null
            && JsonParser.parseString(body) instanceof JsonObject object
        ? new Reply(
            status, Listing.withColumns(object, columns.split(",")).toString(), null, headers)
        : this;
  }

  static Reply array(Supplier<CompletableFuture<List<JsonObject>>> parts) {
    return new Reply(200, null, parts, Map.of());
  }
}
