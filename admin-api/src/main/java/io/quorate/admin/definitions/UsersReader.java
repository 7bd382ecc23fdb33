package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.Catalog;
import io.quorate.raftqueue.api.Permissions;
import io.quorate.raftqueue.api.Permissions.TopicPermissions;
import io.quorate.raftqueue.api.UserDefinition;
import io.quorate.raftqueue.api.pattern.NamePattern;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/** Reads the users of a file with their passwords and permissions. For one file. */
final class UsersReader {

  /** Key of a password hash that RabbitMQ cannot check. */
  static final String OWN_HASH = "quorate_password_hash";

  private final Catalog catalog;
  private final ImportReport report;
  private final String version;
  private final Map<String, UserDefinition> users = new LinkedHashMap<>();

  /**
   * @param version of the broker that has written the file; empty without one
   */
  UsersReader(Catalog catalog, ImportReport report, String version) {
    this.catalog = catalog;
    this.report = report;
    this.version = version;
  }

  /** The users that the file creates or changes, by name. */
  Map<String, UserDefinition> changed() {
    return users;
  }

  void readUser(JsonItem item) {
    String name = item.text("name");
    UserDefinition old = Objects.requireNonNullElse(catalog.user(name), UserItem.newUser(name));
    users.put(name, new UserItem(item, version, report::addWarning).applyTo(old));
  }

  private UserDefinition userOf(JsonItem item) {
    String name = item.text("user");
    UserDefinition user = users.getOrDefault(name, catalog.user(name));
    if (user == null) {
      throw new IllegalArgumentException("user '%s' does not exist".formatted(name));
    }
    return user;
  }

  void readPermissions(JsonItem item) {
    UserDefinition user = userOf(item);
    users.put(
        user.name(),
        user.withPermissions(
            item.text("vhost"),
            new Permissions(
                NamePattern.of(item.text("configure")),
                NamePattern.of(item.text("write")),
                NamePattern.of(item.text("read")),
                Map.of())));
  }

  void readTopicPermissions(JsonItem item) {
    UserDefinition user = userOf(item);
    Map<String, TopicPermissions> topics = new HashMap<>(user.topics(item.text("vhost")));
    topics.put(item.text("exchange"), new TopicPermissions(item.text("write"), item.text("read")));
    users.put(user.name(), user.withTopics(item.text("vhost"), topics));
  }
}
