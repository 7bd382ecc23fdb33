package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.rights.Permissions.TopicPermissions;
import io.quorate.raftqueue.pattern.NamePattern;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A user's rights in a virtual host as RabbitMQ's JSON has them, in a file or in a request. */
public record PermissionItem(JsonItem item, String vhost) {

  public record PermissionsView(
      String user, String vhost, String configure, String write, String read) {}

  public record TopicPermissionsView(
      String user, String vhost, String exchange, String write, String read) {}

  /** Sorted by virtual host. */
  public static List<PermissionsView> permissionsOf(UserDefinition user) {
    List<PermissionsView> all = new ArrayList<>();
    new TreeMap<>(user.permissions())
        .forEach(
            (vhost, granted) ->
                all.add(
                    new PermissionsView(
                        user.name(),
                        vhost,
                        granted.configure().toString(),
                        granted.write().toString(),
                        granted.read().toString())));
    return all;
  }

  /** Sorted by virtual host and exchange. */
  public static List<TopicPermissionsView> topicsOf(UserDefinition user) {
    List<TopicPermissionsView> all = new ArrayList<>();
    for (String vhost : user.vhosts()) {
      new TreeMap<>(user.topics(vhost))
          .forEach(
              (exchange, topic) ->
                  all.add(
                      new TopicPermissionsView(
                          user.name(), vhost, exchange, topic.write(), topic.read())));
    }
    return all;
  }

  /** Reads the item as permissions for queues and exchanges. */
  public UserDefinition grant(UserDefinition user) {
    return user.withPermissions(
        vhost,
        new Permissions(
            NamePattern.of(item.text("configure")),
            NamePattern.of(item.text("write")),
            NamePattern.of(item.text("read")),
            Map.of()));
  }

  /** Reads the item as permissions for the topics of one exchange. */
  public UserDefinition grantTopics(UserDefinition user) {
    Map<String, TopicPermissions> topics = new HashMap<>(user.topics(vhost));
    topics.put(item.text("exchange"), new TopicPermissions(item.text("write"), item.text("read")));
    return user.withTopics(vhost, topics);
  }
}
