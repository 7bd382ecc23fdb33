package io.quorate.admin.service.impact;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.PolicyChoice;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the dead-letter routes that are sure to reach no queue after some changes. It ignores their
 * removals, because those are made last.
 */
final class LetterRoutes {

  private record Name(String vhost, String name) {}

  private final Catalog catalog;
  private final PolicyChoice policies;
  private final Map<Name, ExchangeDefinition> newExchanges = new HashMap<>();
  private final Set<Name> newQueues = new HashSet<>();
  private final Set<Name> newSources = new HashSet<>();

  /**
   * @param policies as they are after the changes
   */
  LetterRoutes(Catalog catalog, List<CatalogChange> changes, PolicyChoice policies) {
    this.catalog = catalog;
    this.policies = policies;
    for (CatalogChange change : changes) {
      if (change instanceof CatalogChange.DeclareExchange c) {
        newExchanges.put(new Name(c.exchange().vhost(), c.exchange().name()), c.exchange());
      } else if (change instanceof CatalogChange.DeclareQueue c) {
        newQueues.add(new Name(c.vhost(), c.name()));
      } else if (change instanceof CatalogChange.Bind c) {
        newSources.add(new Name(c.binding().vhost(), c.binding().source()));
      }
    }
  }

  /**
   * Why no queue takes a dead letter, as a clause; null if one may.
   *
   * @param key null if the letters keep their own keys
   */
  @Nullable String whyNoQueue(String vhost, String exchange, @Nullable String key) {
    if (exchange.isEmpty()) {
      return key == null
              || catalog.queue(vhost, key) != null
              || newQueues.contains(new Name(vhost, key))
          ? null
          : "there is no queue '" + key + "'";
    }
    Name name = new Name(vhost, exchange);
    ExchangeDefinition found = newExchanges.getOrDefault(name, catalog.exchange(vhost, exchange));
    if (found == null) {
      return "there is no exchange '" + exchange + "'";
    } else if (newSources.contains(name) || hasAlternate(found)) {
      return null;
    } else if (!catalog.hasBindings(vhost, exchange)) {
      return "exchange '" + exchange + "' has no binding";
    }
    return key != null && missesAllQueues(found, key)
        ? "exchange '%s' has no binding for the key '%s'".formatted(exchange, key)
        : null;
  }

  private boolean hasAlternate(ExchangeDefinition exchange) {
    PolicyDefinition policy = policies.policy(exchange);
    return exchange.arguments().containsKey(PolicyDefinition.ALTERNATE)
        || (policy != null && policy.settings().containsKey(PolicyDefinition.ALTERNATE));
  }

  /** Other types route by more than the key, and the changes can bind a further exchange. */
  private boolean missesAllQueues(ExchangeDefinition exchange, String key) {
    String vhost = exchange.vhost();
    return Set.of("direct", "topic").contains(exchange.type())
        && List.of().equals(catalog.route(vhost, exchange.name(), key, Map::of))
        && catalog.bindingsFrom(vhost, exchange.name()).stream().allMatch(one -> one.toQueue());
  }
}
