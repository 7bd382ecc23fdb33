package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.CatalogChange;
import org.jspecify.annotations.Nullable;

/**
 * Answers declarations of what exists, by the rules of apply. These rules only read the state if
 * the queue, the exchange or the binding is there, so a reader of the catalog may call them.
 */
public final class Redeclarations {

  private Redeclarations() {}

  /** Whether a change can only add a queue, an exchange or a binding. */
  public static boolean isDeclaration(CatalogChange change) {
    return change instanceof CatalogChange.DeclareQueue
        || change instanceof CatalogChange.DeclareExchange
        || change instanceof CatalogChange.Bind;
  }

  /** What apply would return; null for a change that declares nothing that exists. */
  static @Nullable CommandResult result(CatalogState state, CatalogChange change, Verdict verdict) {
    if (verdict.newName() != null) {
      return null; // what exists is no success for a creation
    } else if (change instanceof CatalogChange.DeclareQueue c) {
      Vhost vhost = state.vhosts().get(c.vhost());
      return vhost == null || vhost.routes().queue(c.name()) == null
          ? null
          : QueueCommands.existingOrRefused(vhost, c, verdict, state.membership().level());
    } else if (change instanceof CatalogChange.DeclareExchange c) {
      Vhost vhost = state.vhosts().get(c.exchange().vhost());
      return vhost == null || vhost.routes().exchange(c.exchange().name()) == null
          ? null
          : ExchangeCommands.declare(vhost, c.exchange(), 0, verdict, new Changes());
    } else if (change instanceof CatalogChange.Bind c) {
      Vhost vhost = state.vhosts().get(c.binding().vhost());
      return vhost == null || !vhost.has(c.binding())
          ? null
          : BindingCommands.bind(vhost, c.binding(), verdict, new Changes());
    }
    return null;
  }
}
