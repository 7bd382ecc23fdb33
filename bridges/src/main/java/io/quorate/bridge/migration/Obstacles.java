package io.quorate.bridge.migration;

import io.quorate.raftqueue.api.ExchangeDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Names what cannot cross between a RabbitMQ and this cluster. */
final class Obstacles {

  private static final int MAX_NAMES = 10;

  private final Map<String, Topology> all;
  private final List<String> texts = new ArrayList<>();

  private Obstacles(Map<String, Topology> all) {
    this.all = all;
  }

  /**
   * @param held the number of RabbitMQ's shovels and upstreams
   */
  static List<String> of(Rabbit rabbit, Map<String, Topology> all, int held) {
    Obstacles found = new Obstacles(all);
    found.texts.add(
        "replies by direct reply-to, or to an exclusive or server-named queue, stay in their broker:"
            + " move such clients together with their servers");
    found.addQueues("the messages of streams stay in RabbitMQ", Topology.Queue::isStream);
    found.addQueues(
        "each broker has its own single active consumer while both have consumers",
        queue -> Boolean.TRUE.equals(queue.arguments().get("x-single-active-consumer")));
    found.addExchanges(
        "messages that wait in a delayed exchange cross only when they are due; finish after that",
        exchange -> exchange.type().equals("x-delayed-message"));
    found.addExchanges(
        "a hash exchange may choose another queue for the same key in each broker",
        exchange -> exchange.type().endsWith("-hash"));
    if (!rabbit.mayImpersonate()) {
      found.texts.add(
          "messages that go to RabbitMQ lose their user-id, since user '%s' lacks the tag impersonator"
              .formatted(rabbit.user()));
    }
    if (held > 0) {
      found.texts.add(
          ("%d shovels and upstreams are imported paused, and start when the migration is finished;"
                  + " delete them in RabbitMQ before you finish")
              .formatted(held));
    }
    return List.copyOf(found.texts);
  }

  private void addQueues(String text, Predicate<Topology.Queue> isAffected) {
    List<String> names = new ArrayList<>();
    all.forEach(
        (vhost, topology) ->
            topology.queues().values().stream()
                .filter(isAffected)
                .forEach(queue -> names.add(name(vhost, queue.name()))));
    add(text, names);
  }

  private void addExchanges(String text, Predicate<ExchangeDefinition> isAffected) {
    add(
        text,
        all.values().stream()
            .flatMap(topology -> topology.exchanges().values().stream())
            .filter(isAffected)
            .map(exchange -> name(exchange.vhost(), exchange.name()))
            .toList());
  }

  private static String name(String vhost, String name) {
    return "'%s' in vhost '%s'".formatted(name, vhost);
  }

  private void add(String text, List<String> names) {
    if (!names.isEmpty()) {
      String first = String.join(", ", names.stream().sorted().limit(MAX_NAMES).toList());
      int more = names.size() - MAX_NAMES;
      texts.add(text + ": " + first + (more > 0 ? " and " + more + " more" : ""));
    }
  }
}
