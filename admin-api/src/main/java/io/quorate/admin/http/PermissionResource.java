package io.quorate.admin.http;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.definitions.CatalogChanges;
import io.quorate.admin.definitions.PermissionItem;
import io.quorate.admin.definitions.PermissionItem.PermissionsView;
import io.quorate.admin.definitions.PermissionItem.TopicPermissionsView;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.catalog.DefinitionName;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.rights.Permissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The permissions and topic permissions of users in virtual hosts. */
record PermissionResource(Services services) implements Routes.Resource {

  private static final String NOT_FOUND = "permissions_not_found";

  @Override
  public void addTo(Routes routes) {
    addList(routes, "/permissions", "permissions");
    addList(routes, "/vhosts/:vhost/permissions", "permissions in a virtual host");
    addList(routes, "/users/:user/permissions", "permissions of a user");
    String one = "/permissions/:vhost/:user";
    routes
        .get(one, Operation.LIST_USERS, "permissions of a user in a virtual host")
        .oneLater(PermissionsView.class, call -> call.find(() -> granted(call), NOT_FOUND));
    routes
        .put(one, Operation.SET_PERMISSIONS, "sets permissions")
        .creates(call -> DefinitionName.ofPermissions(call.vhost(), call.path("user")))
        .body("configure string", "write string", "read string")
        .created(call -> put(call, item(call)::grant, granted(call) == null));
    routes.delete(one, Operation.DELETE_PERMISSIONS, "removes permissions").done(this::revoke);

    String topics = "/topic-permissions/:vhost/:user";
    addTopics(routes, "/topic-permissions", "topic permissions");
    addTopics(routes, "/vhosts/:vhost/topic-permissions", "topic permissions in a virtual host");
    addTopics(routes, "/users/:user/topic-permissions", "topic permissions of a user");
    routes
        .get(topics, Operation.LIST_USERS, "topic permissions of a user in a virtual host")
        .listLater(TopicPermissionsView.class, PermissionResource::findTopics);
    routes
        .put(topics, Operation.SET_PERMISSIONS, "sets topic permissions")
        .creates(
            call ->
                DefinitionName.ofTopicPermissions(
                    call.vhost(), call.path("user"), call.body().text("exchange")))
        .body("exchange string", "write string", "read string")
        .created(call -> put(call, item(call)::grantTopics, !hasTopics(call)));
    routes
        .delete(topics, Operation.DELETE_PERMISSIONS, "removes topic permissions")
        .done(this::revokeTopics);
    routes
        .get(topics + "/:exchange", Operation.LIST_USERS, "topic permissions for an exchange")
        .listLater(TopicPermissionsView.class, PermissionResource::findTopics);
    routes
        .delete(
            topics + "/:exchange",
            Operation.DELETE_PERMISSIONS,
            "removes topic permissions for an exchange")
        .done(this::revokeTopics);
  }

  private void addList(Routes routes, String path, String summary) {
    routes
        .get(path, Operation.LIST_USERS, summary)
        .listLater(PermissionsView.class, call -> users(call).thenApply(all -> list(call, all)));
  }

  private void addTopics(Routes routes, String path, String summary) {
    routes
        .get(path, Operation.LIST_USERS, summary)
        .listLater(
            TopicPermissionsView.class, call -> users(call).thenApply(all -> topics(call, all)));
  }

  /** The user in the path, who has to exist; without one, all users. */
  private static CompletableFuture<List<UserDefinition>> users(Call call) {
    return call.path().containsKey("user")
        ? UserResource.find(call).thenApply(user -> List.of(user))
        : completedFuture(call.catalog().users());
  }

  private static List<PermissionsView> list(Call call, List<UserDefinition> users) {
    return users.stream()
        .flatMap(user -> PermissionItem.permissionsOf(user).stream())
        .filter(one -> call.matches("vhost", one.vhost()))
        .toList();
  }

  private static @Nullable PermissionsView granted(Call call) {
    UserDefinition user = call.catalog().user(call.path("user"));
    return user == null ? null : list(call, List.of(user)).stream().findFirst().orElse(null);
  }

  private static List<TopicPermissionsView> topics(Call call, List<UserDefinition> users) {
    return users.stream()
        .flatMap(user -> PermissionItem.topicsOf(user).stream())
        .filter(
            one -> call.matches("vhost", one.vhost()) && call.matches("exchange", one.exchange()))
        .toList();
  }

  /** Whether the user of the path has topic permissions in its virtual host, for any exchange. */
  private static boolean hasTopics(Call call) {
    UserDefinition user = call.catalog().user(call.path("user"));
    return user != null && !user.topics(call.vhost()).isEmpty();
  }

  private static CompletableFuture<?> requireTopics(Call call) {
    return call.find(() -> hasTopics(call) ? Boolean.TRUE : null, NOT_FOUND);
  }

  private static CompletableFuture<List<TopicPermissionsView>> findTopics(Call call) {
    return requireTopics(call)
        .thenCompose(found -> users(call))
        .thenApply(one -> topics(call, one));
  }

  private static PermissionItem item(Call call) {
    return new PermissionItem(call.body(), call.vhost());
  }

  /** As in RabbitMQ, a missing user makes a bad request. */
  private CompletableFuture<Boolean> put(
      Call call, UnaryOperator<UserDefinition> grant, boolean isNew) {
    String name = call.path("user");
    if (call.catalog().user(name) == null) {
      throw HttpError.badRequest("user '%s' does not exist".formatted(name));
    }
    return call.services()
        .changes()
        .by(call.user())
        .changeUser(name, grant, false)
        .thenApply(done -> isNew);
  }

  private CompletableFuture<?> revoke(Call call) {
    CatalogChanges changes = services.changes().by(call.user());
    UnaryOperator<UserDefinition> revoke = user -> user.withPermissions(call.vhost(), null);
    return call.find(() -> granted(call), NOT_FOUND)
        .thenCompose(found -> changes.changeUser(call.path("user"), revoke, false));
  }

  /** With an exchange in the path those for it, else for all of the virtual host. */
  private CompletableFuture<?> revokeTopics(Call call) {
    UnaryOperator<UserDefinition> revoke =
        user -> {
          Map<String, Permissions.TopicPermissions> left = new HashMap<>(user.topics(call.vhost()));
          left.keySet().removeIf(exchange -> call.matches("exchange", exchange));
          return user.withTopics(call.vhost(), left);
        };
    return requireTopics(call)
        .thenCompose(
            found ->
                services.changes().by(call.user()).changeUser(call.path("user"), revoke, false));
  }
}
