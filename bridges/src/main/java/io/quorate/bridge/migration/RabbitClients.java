package io.quorate.bridge.migration;

import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * The clients of RabbitMQ that a migration could harm. RabbitMQ does not show who uses direct
 * reply-to.
 *
 * @param consumers of clients
 * @param uses of all queues
 */
record RabbitClients(
    List<String> amqp10,
    List<String> mqtt,
    Map<QueueName, Integer> consumers,
    Map<QueueName, RabbitSide.Use> uses) {

  /** Blocks. */
  static RabbitClients of(RabbitSide rabbit) throws IOException {
    return new RabbitClients(
        rabbit.clients("1-0"), rabbit.clients("MQTT"), rabbit.consumers(), rabbit.uses());
  }
}
