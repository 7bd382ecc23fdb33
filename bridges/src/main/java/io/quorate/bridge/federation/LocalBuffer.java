package io.quorate.bridge.federation;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.bridge.Context;
import io.quorate.bridge.federation.ExchangeLink.Route;
import io.quorate.bridge.local.LocalEnd;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.TransitQueue;
import io.quorate.raftqueue.api.message.DeleteCondition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * As {@link Buffer}, for an upstream in this cluster. Its bindings can be read here, so only the
 * difference is made. For the bridges' thread.
 */
final class LocalBuffer implements Backlog {

  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Changes in flight. Each causes another round. */
  private static final int MAX_CHANGES = 500;

  private final Context context;
  private final ExchangeLink link;
  private final String vhost;
  private final String through;
  private long version = -1;
  private boolean isBusy;
  private String problem = "";
  private long failedNanos;

  LocalBuffer(Context context, ExchangeLink link) {
    this.context = context;
    this.link = link;
    this.vhost = link.upstream().vhost();
    this.through = link.bufferName() + " B";
  }

  /** Empty without one. */
  String problem() {
    return problem;
  }

  private VhostOperations operations() {
    return LocalEnd.operations(
        context.broker(), link.upstream().uris().get(0), link.upstream().user());
  }

  /** Takes the next step if the catalog has changed. */
  void follow() {
    long latest = link.federation().bindings.version();
    boolean isDue =
        problem.isEmpty() ? latest != version : System.nanoTime() - failedNanos > RETRY_NANOS;
    if (isDue && !isBusy) {
      isBusy = true;
      version = latest;
      context.then(
          LinkNote.write(context.broker(), link).thenComposeAsync(noted -> step(), context::post),
          done -> end(""),
          this::end);
    }
  }

  private void end(String reason) {
    isBusy = false;
    problem = reason;
    failedNanos = System.nanoTime();
  }

  private CompletableFuture<?> step() {
    Catalog catalog = context.broker().catalog();
    LocalBindings bindings = link.federation().bindings;
    List<BindingDefinition> local =
        bindings.of(catalog, link.exchange().vhost(), link.exchange().name());
    VhostOperations upstream = operations();
    if (catalog.exchange(vhost, link.upstreamName()) == null) {
      return upstream.declareExchange(link.upstreamExchange());
    } else if (catalog.exchange(vhost, through) == null) {
      return upstream.declareExchange(
          new ExchangeDefinition(vhost, through, "fanout", true, true, true, Buffer.OF_LINK));
    } else if (bindings.of(catalog, vhost, through).isEmpty()) {
      return upstream.bind(
          new BindingDefinition(vhost, through, true, link.bufferName(), "", Map.of()));
    }
    Map<Route, BindingDefinition> missing = link.passOn(local, link.cluster(), through);
    List<CompletableFuture<?>> changes = new ArrayList<>();
    for (BindingDefinition one : bindings.of(catalog, vhost, link.upstreamName())) {
      boolean isOwn = !one.toQueue() && one.destination().equals(through);
      if (isOwn && missing.remove(Route.of(one)) == null && changes.size() < MAX_CHANGES) {
        changes.add(upstream.unbind(one));
      }
    }
    missing.values().stream().limit(MAX_CHANGES).forEach(one -> changes.add(upstream.bind(one)));
    return CompletableFuture.allOf(changes.toArray(CompletableFuture<?>[]::new));
  }

  @Override
  public CompletableFuture<?> stopInflow() {
    return context.broker().catalog().exchange(vhost, through) == null
        ? completedFuture(true)
        : operations().deleteExchange(through, false);
  }

  @Override
  public CompletableFuture<State> state() {
    QueueDefinition queue = context.broker().catalog().queue(vhost, link.bufferName());
    return queue == null
        ? completedFuture(State.GONE)
        : context
            .broker()
            .stats(queue.ref())
            .thenApply(stats -> stats.ready() > 0 ? State.FILLED : State.EMPTY);
  }

  @Override
  public CompletableFuture<State> deleteIfEmpty() {
    Catalog catalog = context.broker().catalog();
    QueueDefinition queue = catalog.queue(vhost, link.bufferName());
    if (queue == null) {
      return completedFuture(State.GONE);
    } else if (TransitQueue.of(queue, catalog.transitQueues()) != null) {
      return completedFuture(State.EMPTY); // the upstream has had an address until just now
    }
    return context
        .broker()
        .stats(queue.ref())
        .thenCompose(
            stats ->
                stats.messages() > 0
                    ? completedFuture(State.FILLED)
                    : operations()
                        .deleteQueue(queue.name(), DeleteCondition.of(true, true))
                        .thenApply(none -> State.GONE));
  }
}
