package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.CatalogChange;
import io.quorate.raftqueue.api.CatalogResult;
import io.quorate.raftqueue.api.Membership;
import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.api.Release;
import io.quorate.raftqueue.catalog.CommandResult;
import io.quorate.raftqueue.catalog.LocalCatalog;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The catalog of a cluster of one node, which applies each change at once. */
public final class CatalogBroker {

  public final LocalCatalog catalog = new LocalCatalog(queue -> {});

  /** Sent to the cluster. */
  int requests;

  /** After so many requests there is no majority. */
  int available = Integer.MAX_VALUE;

  public final Broker broker =
      (Broker)
          Proxy.newProxyInstance(
              Broker.class.getClassLoader(),
              new Class<?>[] {Broker.class},
              (proxy, method, arguments) ->
                  switch (method.getName()) {
                    case "catalog" -> catalog;
                    case "refreshCatalog" -> CompletableFuture.completedFuture(null);
                    case "changeCatalog" -> change((CatalogChange) arguments[0]);
                    case "defaultQueueType", "memory" ->
                        InvocationHandler.invokeDefault(proxy, method, arguments);
                    case "placeQueue" -> 0;
                    case "localShard" -> -2;
                    default -> throw new UnsupportedOperationException(method.getName());
                  });

  public CatalogBroker() {
    this(Release.THIS.maxLevel());
  }

  CatalogBroker(int level) {
    catalog.apply(0, List.of(new CatalogChange.PutMembership(Membership.NONE.withLevel(level))));
  }

  CompletableFuture<CatalogResult> change(CatalogChange change) {
    if (++requests > available) {
      return RefusedException.future(RefusedException.Reason.UNAVAILABLE, "no majority");
    }
    try {
      CommandResult result =
          catalog
              .applyProposals(catalog.appliedIndex() + 1, List.of(catalog.propose(change)))
              .get(0);
      return result instanceof CommandResult.Refused refused
          ? CompletableFuture.failedFuture(refused.toException())
          : CompletableFuture.completedFuture(((CommandResult.Accepted) result).result());
    } catch (RefusedException e) {
      return CompletableFuture.failedFuture(e);
    }
  }
}
