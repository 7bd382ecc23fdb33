package io.quorate.admin.http;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import io.quorate.admin.definitions.JsonItem;
import io.quorate.admin.grpc.Authorization;
import io.quorate.admin.service.Right;
import io.quorate.raftqueue.api.Access;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.Catalog;
import io.quorate.raftqueue.api.UserDefinition;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A call of an endpoint.
 *
 * @param path the named parts of the path, decoded
 * @param query the parameters; of several with one name, the last
 * @param text the body
 * @param statsMs after which the reply is sent without missing statistics
 * @param isAwaited whether the client is still connected, and there is time left for a last step
 *     and the reply
 */
record Call(
    Broker broker,
    UserDefinition user,
    Map<String, String> path,
    Map<String, String> query,
    Map<String, String> headers,
    String text,
    long statsMs,
    BooleanSupplier isAwaited) {

  /** The default exchange, which has no name, in paths. */
  private static final String DEFAULT_EXCHANGE = "amq.default";

  String path(String name) {
    return path.getOrDefault(name, "");
  }

  String vhost() {
    return path("vhost");
  }

  String exchange(String name) {
    String exchange = path(name);
    return exchange.equals(DEFAULT_EXCHANGE) ? "" : exchange;
  }

  boolean flag(String name) {
    return query.getOrDefault(name, "").equals("true");
  }

  /** The body. As RabbitMQ does, {@code null} and {@code undefined} count as no fields. */
  JsonItem body() {
    JsonElement json;
    try {
      json =
          text.isBlank() || text.strip().equals("undefined")
              ? JsonNull.INSTANCE
              : JsonParser.parseString(text);
    } catch (JsonParseException e) {
      throw HttpError.badRequest("the body is no JSON: " + e.getMessage());
    }
    if (!(json instanceof JsonObject) && !json.isJsonNull() && !(json instanceof JsonArray)) {
      throw HttpError.badRequest("expected an object in the body, got " + json);
    }
    return json.isJsonNull() ? new JsonItem(new JsonObject()) : JsonItem.of(json);
  }

  Catalog catalog() {
    return broker.catalog();
  }

  /** Whether the user may see a virtual host. */
  boolean sees(String vhost) {
    return Right.canSee(user, vhost);
  }

  /** The rights that the user has in AMQP. */
  Access access() {
    Access access = Access.of(catalog(), user, vhost());
    if (access == null) {
      throw HttpError.notAuthorised(
          "access to vhost '%s' refused for user '%s'".formatted(vhost(), user.name()));
    }
    return access;
  }

  void requirePolicies(boolean isOperatorPolicy) {
    Authorization.requirePolicies(user, vhost(), isOperatorPolicy);
  }

  /** Looks again in the latest catalog before it fails with 404. */
  <T> CompletableFuture<T> find(Supplier<@Nullable T> look, String reason) {
    return broker.find(look, () -> HttpError.notFound(reason));
  }
}
