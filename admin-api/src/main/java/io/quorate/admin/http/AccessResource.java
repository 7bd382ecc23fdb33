package io.quorate.admin.http;

import com.google.gson.JsonObject;
import io.quorate.admin.definitions.JsonItem;
import io.quorate.admin.http.Endpoint.Schema;
import io.quorate.raftqueue.api.CatalogChange;
import io.quorate.raftqueue.api.PasswordHash;
import io.quorate.raftqueue.api.Permissions;
import io.quorate.raftqueue.api.UserDefinition;
import io.quorate.raftqueue.api.VhostDefinition;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Virtual hosts, users, their permissions and limits. */
final class AccessResource {

  static final Schema VHOST =
      Schema.of(
          "Vhost",
          "name string",
          "description string",
          "tags array",
          "default_queue_type string",
          "metadata object",
          "tracing boolean",
          "cluster_state object");

  static final Schema USER =
      Schema.of(
          "User",
          "name string",
          "password_hash string",
          "hashing_algorithm string",
          "tags array",
          "limits object");

  static final Schema WHOAMI = Schema.of("CurrentUser", "name string", "tags array");

  static final Schema PERMISSIONS =
      Schema.of(
          "Permissions",
          "user string",
          "vhost string",
          "configure string",
          "write string",
          "read string");

  static final Schema TOPIC_PERMISSIONS =
      Schema.of(
          "TopicPermissions",
          "user string",
          "vhost string",
          "exchange string",
          "write string",
          "read string");

  static final Schema LIMITS = Schema.of("Limits", "vhost string?", "user string?", "value object");

  private final Services services;

  AccessResource(Services services) {
    this.services = services;
  }

  // ---- virtual hosts

  CompletableFuture<Reply> vhosts(Call call) {
    return Listing.of(
        call,
        call.catalog().vhosts().stream()
            .filter(vhost -> call.sees(vhost.name()))
            .map(this::describe)
            .toList());
  }

  CompletableFuture<Reply> vhost(Call call) {
    VhostDefinition vhost = call.catalog().vhost(call.vhost());
    if (vhost == null) {
      throw HttpError.notFound("vhost_not_found");
    }
    return CompletableFuture.completedFuture(Reply.ok(describe(vhost)));
  }

  private JsonObject describe(VhostDefinition vhost) {
    String type = vhost.defaultQueueType() == null ? "classic" : vhost.defaultQueueType();
    Map<String, String> states = new TreeMap<>();
    services
        .status()
        .nodes()
        .forEach(node -> states.put(node.name(), node.reachable() ? "running" : "stopped"));
    return Json.object(
        "name",
        vhost.name(),
        "description",
        vhost.description(),
        "tags",
        vhost.tags(),
        "default_queue_type",
        type,
        "metadata",
        Json.object(
            "description",
            vhost.description(),
            "tags",
            vhost.tags(),
            "default_queue_type",
            type,
            "protected_from_deletion",
            vhost.isProtected() ? true : null),
        "tracing",
        false,
        "cluster_state",
        states);
  }

  /** As in RabbitMQ, the user who creates a virtual host gets all permissions in it. */
  CompletableFuture<Reply> putVhost(Call call) {
    String name = call.path("name");
    JsonObject item = call.body().json();
    item.addProperty("name", name);
    boolean exists = call.catalog().vhost(name) != null;
    CompletableFuture<Void> put = services.definitions().put("vhosts", item);
    return (exists || call.user().name().isEmpty()
            ? put
            : put.thenCompose(
                done ->
                    services
                        .definitions()
                        .put(
                            "permissions",
                            Json.object(
                                "user",
                                call.user().name(),
                                "vhost",
                                name,
                                "configure",
                                ".*",
                                "write",
                                ".*",
                                "read",
                                ".*"))))
        .thenApply(done -> exists ? Reply.NO_CONTENT : Reply.CREATED);
  }

  CompletableFuture<Reply> deleteVhost(Call call) {
    return call.find(() -> call.catalog().vhost(call.path("name")), "vhost_not_found")
        .thenCompose(
            vhost -> services.broker().changeCatalog(new CatalogChange.DeleteVhost(vhost.name())))
        .thenApply(done -> Reply.NO_CONTENT);
  }

  CompletableFuture<Reply> vhostLimits(Call call) {
    List<JsonObject> limits = new ArrayList<>();
    for (VhostDefinition vhost : call.catalog().vhosts()) {
      if (call.sees(vhost.name())
          && !vhost.limits().isEmpty()
          && (call.vhost().isEmpty() || call.vhost().equals(vhost.name()))) {
        limits.add(Json.object("vhost", vhost.name(), "value", new TreeMap<>(vhost.limits())));
      }
    }
    return Listing.of(call, limits);
  }

  CompletableFuture<Reply> setVhostLimit(Call call) {
    return changeVhostLimit(call, call.body().require("value").integer("value", -1));
  }

  CompletableFuture<Reply> clearVhostLimit(Call call) {
    return changeVhostLimit(call, -1);
  }

  private CompletableFuture<Reply> changeVhostLimit(Call call, long value) {
    return services
        .changes()
        .changeVhost(
            call.vhost(),
            vhost -> vhost.withLimits(changed(vhost.limits(), call.path("limit"), value)),
            false)
        .thenApply(done -> Reply.NO_CONTENT);
  }

  /**
   * @param value negative for no limit
   */
  private static Map<String, Long> changed(Map<String, Long> limits, String name, long value) {
    Map<String, Long> changed = new HashMap<>(limits);
    if (value < 0) {
      changed.remove(name);
    } else {
      changed.put(name, value);
    }
    return Map.copyOf(changed);
  }

  // ---- users

  CompletableFuture<Reply> whoami(Call call) {
    return CompletableFuture.completedFuture(
        Reply.ok(
            Json.object("name", call.user().name(), "tags", new TreeSet<>(call.user().tags()))));
  }

  CompletableFuture<Reply> users(Call call) {
    return users(call, user -> true);
  }

  CompletableFuture<Reply> usersWithoutPermissions(Call call) {
    return users(call, user -> user.permissions().isEmpty());
  }

  private static CompletableFuture<Reply> users(Call call, Predicate<UserDefinition> isChosen) {
    return Listing.of(
        call,
        call.catalog().users().stream().filter(isChosen).map(AccessResource::describe).toList());
  }

  CompletableFuture<Reply> user(Call call) {
    return find(call).thenApply(user -> Reply.ok(describe(user)));
  }

  private static CompletableFuture<UserDefinition> find(Call call) {
    return call.find(() -> call.catalog().user(call.path("user")), "user_not_found");
  }

  /** The hash is empty if RabbitMQ could not check passwords with it. */
  private static JsonObject describe(UserDefinition user) {
    PasswordHash password = user.password();
    boolean isShown = password != null && password.isOfRabbitMq();
    return Json.object(
        "name",
        user.name(),
        "password_hash",
        password == null || !isShown
            ? ""
            : Base64.getEncoder()
                .encodeToString(password.salt().concat(password.hash()).toByteArray()),
        "hashing_algorithm",
        password == null || !isShown
            ? "rabbit_password_hashing_sha256"
            : password.rabbitMqAlgorithm(),
        "tags",
        new TreeSet<>(user.tags()),
        "limits",
        new TreeMap<>(user.limits()));
  }

  CompletableFuture<Reply> putUser(Call call) {
    JsonItem body = call.body();
    if (body.has("password") && body.has("password_hash")) {
      throw HttpError.badRequest("expected password or password_hash, got both");
    }
    JsonObject item = body.json();
    item.addProperty("name", call.path("user"));
    UserDefinition known = call.catalog().user(call.path("user"));
    boolean exists = known != null;
    if (known != null && !known.tags().isEmpty() && !body.has("tags")) {
      throw HttpError.badRequest(
          "'tags' is missing: expected the tags of the user, or \"\" to remove them");
    }
    return services
        .definitions()
        .put("users", item)
        .thenApply(done -> exists ? Reply.NO_CONTENT : Reply.CREATED);
  }

  CompletableFuture<Reply> deleteUser(Call call) {
    return find(call)
        .thenCompose(
            user -> services.broker().changeCatalog(new CatalogChange.DeleteUser(user.name())))
        .thenApply(done -> Reply.NO_CONTENT);
  }

  CompletableFuture<Reply> deleteUsers(Call call) {
    List<CompletableFuture<?>> deleted = new ArrayList<>();
    for (String user : call.body().texts("users")) {
      deleted.add(services.broker().changeCatalog(new CatalogChange.DeleteUser(user)));
    }
    return CompletableFuture.allOf(deleted.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> Reply.NO_CONTENT);
  }

  CompletableFuture<Reply> userLimits(Call call) {
    return Listing.of(
        call,
        call.catalog().users().stream()
            .filter(user -> !user.limits().isEmpty())
            .filter(user -> call.path("user").isEmpty() || call.path("user").equals(user.name()))
            .map(user -> Json.object("user", user.name(), "value", new TreeMap<>(user.limits())))
            .toList());
  }

  CompletableFuture<Reply> setUserLimit(Call call) {
    return changeUserLimit(call, call.body().require("value").integer("value", -1));
  }

  CompletableFuture<Reply> clearUserLimit(Call call) {
    return changeUserLimit(call, -1);
  }

  private CompletableFuture<Reply> changeUserLimit(Call call, long value) {
    return changeUser(
        call, user -> user.withLimits(changed(user.limits(), call.path("limit"), value)));
  }

  private CompletableFuture<Reply> changeUser(Call call, UnaryOperator<UserDefinition> change) {
    return services
        .changes()
        .changeUser(call.path("user"), change, false)
        .thenApply(done -> Reply.NO_CONTENT);
  }

  // ---- permissions

  CompletableFuture<Reply> permissions(Call call) {
    return permissions(call, user -> true, vhost -> true);
  }

  CompletableFuture<Reply> permissionsOfVhost(Call call) {
    return permissions(call, user -> true, vhost -> vhost.equals(call.vhost()));
  }

  CompletableFuture<Reply> permissionsOfUser(Call call) {
    return find(call)
        .thenCompose(found -> permissions(call, user -> user.equals(found), vhost -> true));
  }

  private static CompletableFuture<Reply> permissions(
      Call call, Predicate<UserDefinition> isUser, Predicate<String> isVhost) {
    List<JsonObject> all = new ArrayList<>();
    for (UserDefinition user : call.catalog().users()) {
      if (isUser.test(user)) {
        new TreeMap<>(user.permissions())
            .forEach(
                (vhost, granted) -> {
                  if (isVhost.test(vhost)) {
                    all.add(describe(user.name(), vhost, granted));
                  }
                });
      }
    }
    return Listing.of(call, all);
  }

  private static JsonObject describe(String user, String vhost, Permissions granted) {
    return Json.object(
        "user",
        user,
        "vhost",
        vhost,
        "configure",
        granted.configure(),
        "write",
        granted.write(),
        "read",
        granted.read());
  }

  CompletableFuture<Reply> permission(Call call) {
    return call.find(() -> granted(call), "permissions_not_found")
        .thenApply(granted -> Reply.ok(describe(call.path("user"), call.vhost(), granted)));
  }

  private static @Nullable Permissions granted(Call call) {
    UserDefinition user = call.catalog().user(call.path("user"));
    return user == null ? null : user.permissions().get(call.vhost());
  }

  CompletableFuture<Reply> putPermission(Call call) {
    boolean exists = granted(call) != null;
    return put(call, "permissions").thenApply(done -> exists ? Reply.NO_CONTENT : Reply.CREATED);
  }

  private CompletableFuture<Void> put(Call call, String section) {
    JsonObject item = call.body().json();
    item.addProperty("user", call.path("user"));
    item.addProperty("vhost", call.vhost());
    return services.definitions().put(section, item);
  }

  CompletableFuture<Reply> deletePermission(Call call) {
    return changeUser(call, user -> services.changes().revoke(user, call.vhost()));
  }

  CompletableFuture<Reply> topicPermissions(Call call) {
    return topicPermissions(call, user -> true, vhost -> true);
  }

  CompletableFuture<Reply> topicPermissionsOfVhost(Call call) {
    return topicPermissions(call, user -> true, vhost -> vhost.equals(call.vhost()));
  }

  CompletableFuture<Reply> topicPermissionsOfUser(Call call) {
    return find(call)
        .thenCompose(found -> topicPermissions(call, user -> user.equals(found), vhost -> true));
  }

  /** With an exchange in the path those for it, else for all of the virtual host. */
  CompletableFuture<Reply> topicPermission(Call call) {
    return find(call)
        .thenCompose(
            found ->
                topicPermissions(
                    call, user -> user.equals(found), vhost -> vhost.equals(call.vhost())));
  }

  private static boolean isMeant(Call call, String exchange) {
    return call.path("exchange").isEmpty() || call.path("exchange").equals(exchange);
  }

  private static CompletableFuture<Reply> topicPermissions(
      Call call, Predicate<UserDefinition> isUser, Predicate<String> isVhost) {
    List<JsonObject> all = new ArrayList<>();
    for (UserDefinition user : call.catalog().users()) {
      if (isUser.test(user)) {
        for (String vhost : user.vhosts()) {
          new TreeMap<>(user.topics(vhost))
              .forEach(
                  (exchange, topic) -> {
                    if (isVhost.test(vhost) && isMeant(call, exchange)) {
                      all.add(describe(user.name(), vhost, exchange, topic));
                    }
                  });
        }
      }
    }
    return Listing.of(call, all);
  }

  private static JsonObject describe(
      String user, String vhost, String exchange, Permissions.TopicPermissions granted) {
    return Json.object(
        "user",
        user,
        "vhost",
        vhost,
        "exchange",
        exchange,
        "write",
        granted.write(),
        "read",
        granted.read());
  }

  CompletableFuture<Reply> putTopicPermission(Call call) {
    return put(call, "topic_permissions").thenApply(done -> Reply.CREATED);
  }

  CompletableFuture<Reply> deleteTopicPermission(Call call) {
    return changeUser(
        call,
        user -> {
          Map<String, Permissions.TopicPermissions> left = new HashMap<>(user.topics(call.vhost()));
          left.keySet().removeIf(exchange -> isMeant(call, exchange));
          return user.withTopics(call.vhost(), left);
        });
  }
}
