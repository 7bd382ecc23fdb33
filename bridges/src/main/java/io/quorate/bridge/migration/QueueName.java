package io.quorate.bridge.migration;

import io.quorate.raftqueue.api.QueueDefinition;

/** A queue of either broker. */
record QueueName(String vhost, String name) {

  static QueueName of(QueueDefinition queue) {
    return new QueueName(queue.vhost(), queue.name());
  }

  @Override
  public String toString() {
    return "queue '%s' in vhost '%s'".formatted(name, vhost);
  }
}
