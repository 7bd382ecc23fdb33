package io.quorate.raftqueue.catalog.replica;

import io.quorate.link.v1.CatalogRequest;
import io.quorate.log.v1.CatalogProposal;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.catalog.CommandResult;
import io.quorate.raftqueue.catalog.ProposalFilter;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/** The requests of this node to change the catalog that are not answered yet. Thread-safe. */
final class PendingRequests {

  /**
   * A request completes when this replica has applied it and the leader has reported that all
   * reachable nodes have. A refusal completes without the leader, since it changes nothing.
   */
  private record Pending(
      CatalogRequest request,
      @Nullable String user,
      CompletableFuture<CatalogResult> future,
      CompletableFuture<Void> propagated) {

    void onApplied(CommandResult result) {
      if (result instanceof CommandResult.Refused refused) {
        future.completeExceptionally(refused.toException());
      } else if (result instanceof CommandResult.Accepted accepted) {
        propagated.thenRun(() -> future.complete(accepted.result()));
      }
    }
  }

  private final int node;
  private final long incarnation;
  private final ConcurrentSkipListMap<Long, Pending> byId = new ConcurrentSkipListMap<>();
  private long lastId;

  /** The first pending request at the last call of {@link #hasMovedOn}; 0 if there was none. */
  private long firstAtLastLook;

  PendingRequests(int node, long incarnation) {
    this.node = node;
    this.incarnation = incarnation;
  }

  /** Numbers a request. It is pending until {@code future} completes. */
  CatalogRequest add(
      CatalogProposal unnumbered, @Nullable String user, CompletableFuture<CatalogResult> future) {
    CatalogRequest request;
    synchronized (this) { // A request must be pending before a later one can report it as answered.
      long id = ++lastId;
      Map.Entry<Long, Pending> oldest = byId.firstEntry();
      CatalogProposal proposal =
          unnumbered.toBuilder()
              .setNode(node)
              .setIncarnation(incarnation)
              .setRequest(id)
              .setAnsweredBelow(oldest == null ? id : oldest.getKey())
              .build();
      request = CatalogRequest.newBuilder().setId(id).setEntry(proposal.toByteString()).build();
      byId.put(id, new Pending(request, user, future, new CompletableFuture<>()));
    }
    future.whenComplete((result, failure) -> byId.remove(request.getId()));
    return request;
  }

  boolean isEmpty() {
    return byId.isEmpty();
  }

  /** Whether the request that was the first at the last call has been answered since. */
  synchronized boolean hasMovedOn() {
    Map.Entry<Long, Pending> first = byId.firstEntry();
    long earlier = firstAtLastLook;
    firstAtLastLook = first == null ? 0 : first.getKey();
    return earlier != 0 && earlier != firstAtLastLook;
  }

  /** In order of their numbers. */
  List<CatalogRequest> requests() {
    return byId.values().stream().map(pending -> pending.request).toList();
  }

  /** Whether this run of the node has made a proposal. */
  boolean isOwn(CatalogProposal proposal) {
    return proposal.getNode() == node && proposal.getIncarnation() == incarnation;
  }

  /** Who has asked for a proposal of this node; null also after its timeout. */
  @Nullable String userOf(CatalogProposal own) {
    Pending pending = byId.get(own.getRequest());
    return pending == null ? null : pending.user;
  }

  /** This replica has applied a proposal of any node. */
  void onApplied(CatalogProposal proposal, CommandResult result) {
    if (isOwn(proposal)) {
      Pending pending = byId.get(proposal.getRequest());
      if (pending != null) {
        pending.onApplied(result);
      }
    }
  }

  /** All reachable nodes have applied a request. */
  void onPropagated(long id) {
    Pending pending = byId.get(id);
    if (pending != null) {
      pending.propagated.complete(null);
    }
  }

  /** Fails the requests that a restored snapshot contains: their results are not known here. */
  void failApplied(ProposalFilter filter) {
    byId.forEach(
        (id, pending) -> {
          if (filter.isApplied(node, incarnation, id)) {
            pending.future.completeExceptionally(
                new RefusedException(
                    RefusedException.Reason.UNAVAILABLE,
                    "this node received the change in a snapshot, without its result; try again"));
          }
        });
  }
}
