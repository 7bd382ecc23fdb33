package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.problems.Slip;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.rights.Permissions.TopicPermissions;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;

/** Reads the users of a file with their passwords and permissions. For one file. */
final class UsersReader {

  /** Key of a password hash that RabbitMQ cannot check. */
  static final String OWN_HASH = "quorate_password_hash";

  private final Catalog catalog;
  private final ImportReport report;
  private final String version;
  private final BiConsumer<String, List<Slip>> judge;
  private final Map<String, UserDefinition> users = new LinkedHashMap<>();

  /**
   * By user and virtual host, a definition with only the rights in that virtual host. A change of
   * the whole user would copy its rights in all the others.
   */
  private final Map<String, Map<String, UserDefinition>> rights = new HashMap<>();

  /**
   * @param version of the broker that has written the file; empty without one
   * @param judge gets the name of a definition and its slips, and throws if it is refused
   */
  UsersReader(
      Catalog catalog, ImportReport report, String version, BiConsumer<String, List<Slip>> judge) {
    this.judge = judge;
    this.catalog = catalog;
    this.report = report;
    this.version = version;
  }

  /** The users that the file creates or changes, by name. */
  Map<String, UserDefinition> changed() {
    Map<String, UserDefinition> changed = new LinkedHashMap<>(users);
    changed.replaceAll((name, user) -> withRights(user, rights.getOrDefault(name, Map.of())));
    return changed;
  }

  private static UserDefinition withRights(UserDefinition user, Map<String, UserDefinition> parts) {
    Map<String, Permissions> permissions = new HashMap<>(user.permissions());
    Map<String, Map<String, TopicPermissions>> dormant = new HashMap<>(user.dormantTopics());
    parts.forEach(
        (vhost, part) -> {
          dormant.remove(vhost);
          dormant.putAll(part.dormantTopics());
          permissions.putAll(part.permissions());
        });
    return withRights(user, Map.copyOf(permissions), Map.copyOf(dormant));
  }

  private static UserDefinition withRights(
      UserDefinition user,
      Map<String, Permissions> permissions,
      Map<String, Map<String, TopicPermissions>> dormantTopics) {
    return new UserDefinition(
        user.name(),
        user.password(),
        user.tags(),
        permissions,
        user.limits(),
        user.revision(),
        dormantTopics,
        user.id());
  }

  void readUser(JsonItem item) {
    String name = item.text("name");
    UserDefinition old = Objects.requireNonNullElse(catalog.user(name), UserItem.newUser(name));
    UserDefinition user = new UserItem(item, version, report::addWarning).applyTo(old);
    judge.accept("user '" + name + "'", Slips.of(catalog, new CatalogChange.PutUser(user)));
    users.put(name, user);
  }

  /** The user of an item, with its rights in the virtual host of that item alone. */
  private UserDefinition userOf(JsonItem item) {
    String name = item.text("user");
    UserDefinition user = users.getOrDefault(name, catalog.user(name));
    if (user == null) {
      throw new IllegalArgumentException("user '%s' does not exist".formatted(name));
    }
    String vhost = item.text("vhost");
    UserDefinition part = rights.getOrDefault(name, Map.of()).get(vhost);
    return part != null
        ? part
        : withRights(user, only(vhost, user.permissions()), only(vhost, user.dormantTopics()));
  }

  private static <T> Map<String, T> only(String vhost, Map<String, T> byVhost) {
    T value = byVhost.get(vhost);
    return value == null ? Map.of() : Map.of(vhost, value);
  }

  private void put(JsonItem item, UserDefinition part) {
    judge.accept("user '" + part.name() + "'", Slips.inRights(catalog, part));
    users.computeIfAbsent(part.name(), catalog::user);
    rights.computeIfAbsent(part.name(), name -> new HashMap<>()).put(item.text("vhost"), part);
  }

  void readPermissions(JsonItem item) {
    UserDefinition user = userOf(item);
    put(item, new PermissionItem(item, item.text("vhost")).grant(user));
  }

  void readTopicPermissions(JsonItem item) {
    UserDefinition user = userOf(item);
    put(item, new PermissionItem(item, item.text("vhost")).grantTopics(user));
  }
}
