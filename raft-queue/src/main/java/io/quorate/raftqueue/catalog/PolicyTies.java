package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.Catalog.Tie;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.catalog.routing.ExchangeNode;
import io.quorate.raftqueue.catalog.routing.QueueDestination;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the ties of policies for the declarations of one check. Each name has to be searched with
 * each pattern that has no literal prefix, so the searches are bounded by the number of changes.
 */
final class PolicyTies {

  private static final long FREE_SEARCHES = 1_000_000;
  private static final long SEARCHES_FOR_EACH_CHANGE = 100;

  private final CatalogState state;
  private long searchesLeft;

  PolicyTies(CatalogState state, int changes) {
    this.state = state;
    this.searchesLeft = FREE_SEARCHES + SEARCHES_FOR_EACH_CHANGE * changes;
  }

  /** For a change that was just applied. Null if too few searches are left. */
  @Nullable List<Tie> of(CatalogChange change) {
    Policies policies = state.policies();
    if (change instanceof CatalogChange.DeclareQueue c) {
      Vhost vhost = state.vhosts().get(c.vhost());
      QueueDestination queue = vhost == null ? null : vhost.routes().queue(c.name());
      if (queue != null) {
        return maySearch(c.vhost(), c.name()) ? policies.ties(queue.definition()) : null;
      }
    } else if (change instanceof CatalogChange.DeclareExchange c) {
      Vhost vhost = state.vhosts().get(c.exchange().vhost());
      ExchangeNode exchange = vhost == null ? null : vhost.routes().exchange(c.exchange().name());
      if (exchange != null) {
        return maySearch(c.exchange().vhost(), exchange.name())
            ? policies.ties(exchange.definition())
            : null;
      }
    }
    return List.of();
  }

  private boolean maySearch(String vhost, String name) {
    int searches = state.policies().candidates(vhost, name);
    if (searches > searchesLeft) {
      return false;
    }
    searchesLeft -= searches;
    return true;
  }
}
