package io.quorate.amqp.channel;

import io.quorate.amqp.Errors;

/** What the names in the methods of a channel stand for. */
final class NameResolver {

  // what an empty queue name means
  private String lastDeclaredQueue = "";

  /**
   * Removes line breaks, as RabbitMQ does in methods that declare, bind and delete: programs read
   * names from files. Methods that only use a queue or an exchange take its name as it is.
   */
  static String stripNewlines(String name) {
    return name.indexOf('\n') < 0 && name.indexOf('\r') < 0
        ? name
        : name.replace("\n", "").replace("\r", "");
  }

  void setLastDeclaredQueue(String name) {
    lastDeclaredQueue = name;
  }

  /** The queue's name, or the last one declared on this channel if it is empty. */
  String queueName(String name) {
    if (!name.isEmpty()) {
      return name;
    }
    if (lastDeclaredQueue.isEmpty()) {
      throw Errors.noQueueDeclared();
    }
    return lastDeclaredQueue;
  }

  /** With both names empty, the routing key is the queue's name (specification 1.7.2.3). */
  String routingKey(String queue, String routingKey) {
    return queue.isEmpty() && routingKey.isEmpty() ? queueName(queue) : routingKey;
  }
}
