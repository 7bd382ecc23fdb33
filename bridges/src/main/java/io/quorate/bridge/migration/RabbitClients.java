package io.quorate.bridge.migration;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * The clients of RabbitMQ that a migration could harm. RabbitMQ does not show who uses direct
 * reply-to.
 *
 * @param connections all but those that say that they are the migration's
 * @param consumers of clients
 * @param uses of all queues
 */
record RabbitClients(
    List<RabbitSide.Client> connections,
    Map<QueueName, Integer> consumers,
    Map<QueueName, RabbitSide.Use> uses) {

  /** RabbitMQ 3 writes the version with a dot, and RabbitMQ 4 with a dash. */
  private static final Pattern AMQP_10 = Pattern.compile("AMQP 1[-.]0");

  /** Blocks. */
  static RabbitClients of(RabbitSide rabbit, Export export, boolean hasStatistics)
      throws IOException {
    RabbitClients listed =
        new RabbitClients(rabbit.connections(), rabbit.consumers(), rabbit.uses());
    if (!hasStatistics) {
      for (Map.Entry<String, Topology> vhost : export.all().entrySet()) {
        listed.askAutoDeleteQueues(rabbit.probes(), vhost.getKey(), vhost.getValue());
      }
    }
    return listed;
  }

  /** A question would renew the lease of a queue that expires, so such a queue gets none. */
  private void askAutoDeleteQueues(Probes probes, String vhost, Topology topology)
      throws IOException {
    List<String> names =
        topology.queues().values().stream()
            .filter(queue -> queue.autoDelete() && !queue.exclusive() && !queue.expires())
            .map(Topology.Queue::name)
            .toList();
    probes
        .askAll(vhost, names)
        .forEach(
            (name, reply) -> {
              Side.Counts counts = reply.orElse(Side.Counts.NONE);
              QueueName queue = new QueueName(vhost, name);
              consumers.put(queue, counts.consumers());
              uses.put(queue, new RabbitSide.Use(counts.consumers(), 0, counts.ready(), -1));
            });
  }

  List<String> amqp10() {
    return labels(client -> AMQP_10.matcher(client.protocol()).find());
  }

  List<String> mqtt() {
    return labels(client -> client.protocol().contains("MQTT"));
  }

  List<String> ofUser(String user) {
    return labels(client -> client.user().equals(user));
  }

  private List<String> labels(Predicate<RabbitSide.Client> isChosen) {
    return connections.stream().filter(isChosen).map(RabbitSide.Client::label).toList();
  }
}
