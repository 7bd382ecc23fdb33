package io.quorate.mqtt;

import io.quorate.frontend.message.Addresses;
import io.quorate.frontend.message.MqttFormat;
import io.quorate.mqtt.protocol.Topics;
import io.quorate.raftqueue.api.BindingDefinition;
import io.quorate.raftqueue.api.Catalog;
import io.quorate.raftqueue.api.ExchangeDefinition;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.RetainedExchange;
import io.quorate.raftqueue.api.RoutedMessage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The ways of a message of {@code amq.topic} into a queue, other than a subscription to its topic.
 * The binding of a subscription can route more than its filter matches, and that surplus is
 * dropped. A queue does not record how a message came, so a message that can have come another way
 * is kept.
 */
final class OtherRoutes {

  private final Catalog catalog;
  private final String vhost;

  /** Of the bindings to {@code amq.topic} that no subscription has made. */
  private final List<String> operatorFilters = new ArrayList<>();

  /** The other exchanges that the queue is bound to. */
  private final Set<String> sources = new HashSet<>();

  /**
   * @param groupKey the binding key of a shared subscription; null for the queue of a session
   */
  OtherRoutes(Catalog catalog, QueueDefinition queue, @Nullable String groupKey) {
    this.catalog = catalog;
    this.vhost = queue.vhost();
    for (BindingDefinition binding : catalog.bindings(queue)) {
      if (!binding.source().equals(Addresses.TOPIC_EXCHANGE)) {
        sources.add(binding.source());
      } else if (!Subscription.hasOptions(binding) && !binding.routingKey().equals(groupKey)) {
        operatorFilters.add(Subscription.of(binding).filter());
      }
    }
  }

  /**
   * @param isSubscribed tells whether a filter matches a topic, for the keys of CC and BCC
   */
  boolean canBring(MqttFormat.Routing message, boolean isRetained, Predicate<String> isSubscribed) {
    return message.keys().stream()
            .map(Topics::swap)
            .anyMatch(topic -> isSubscribed.test(topic) || isBoundByOperator(topic))
        || (!sources.isEmpty() && canPassSource(message, isRetained));
  }

  private boolean isBoundByOperator(String topic) {
    return operatorFilters.stream().anyMatch(filter -> Topics.routes(filter, topic));
  }

  private boolean canPassSource(MqttFormat.Routing message, boolean isRetained) {
    String first = isRetained ? RetainedExchange.NAME : Addresses.TOPIC_EXCHANGE;
    List<ExchangeDefinition> passed = new ArrayList<>();
    catalog.route(
        vhost,
        first,
        message.keys(),
        new RoutedMessage() {
          @Override
          public Map<String, Object> headers() {
            return message.headers();
          }

          @Override
          public void onForwarded(ExchangeDefinition to) {
            passed.add(to);
          }
        });
    // An exchange of a type with "x-" can choose another destination each time.
    return sources.contains(first)
        || passed.stream()
            .anyMatch(one -> sources.contains(one.name()) || one.type().startsWith("x-"));
  }
}
