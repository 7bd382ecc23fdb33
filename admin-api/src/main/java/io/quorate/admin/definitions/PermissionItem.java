package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.rights.Permissions.TopicPermissions;
import io.quorate.raftqueue.pattern.NamePattern;
import java.util.HashMap;
import java.util.Map;

/** A user's rights in a virtual host as RabbitMQ's JSON has them, in a file or in a request. */
public record PermissionItem(JsonItem item, String vhost) {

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
