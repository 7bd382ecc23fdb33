package io.quorate.bridge.migration;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.raftqueue.api.catalog.QueueDefinition;

/** A queue of either broker. */
record QueueName(String vhost, String name) {

  static QueueName of(QueueDefinition queue) {
    return new QueueName(queue.vhost(), queue.name());
  }

  /** For an item of RabbitMQ's management API. */
  static QueueName of(JsonNode item) {
    return new QueueName(item.path("vhost").asText(), item.path("name").asText());
  }

  @Override
  public String toString() {
    return "queue '%s' in vhost '%s'".formatted(name, vhost);
  }
}
