package io.quorate.bridge.migration;

import io.quorate.bridge.Context;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.Migrations;
import io.quorate.raftqueue.api.admin.Migrations.Force;
import io.quorate.raftqueue.api.catalog.MigrationParameter.Phase;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What the administration asks of the migration. */
record MigrationRequests(
    Broker broker, Supplier<Context> context, Executor threads, Supplier<Report> reporter)
    implements Migrations {

  interface Request<T> {
    T run() throws IOException;
  }

  <T> CompletableFuture<T> run(Request<T> request) {
    try {
      return CompletableFuture.supplyAsync(
          () -> {
            try {
              return request.run();
            } catch (IOException e) {
              throw refuse(String.valueOf(e.getMessage()));
            }
          },
          threads);
    } catch (RejectedExecutionException e) {
      return RefusedException.future(
          Reason.UNAVAILABLE, "this node is waiting for RabbitMQ for other requests; try again");
    }
  }

  static RefusedException refuse(String text) {
    return new RefusedException(Reason.PRECONDITION_FAILED, text);
  }

  @Override
  public CompletableFuture<Survey> survey(Source source) {
    return run(() -> RabbitSurvey.of(this, source));
  }

  @Override
  public @Nullable State state() {
    Migration stored = Migration.in(broker.catalog());
    return stored == null
        ? null
        : new State(
            stored.rabbit().toString(),
            stored.phase(),
            stored.startedAtMs(),
            stored.vhosts(),
            Account.read(broker.catalog(), stored),
            Account.losses(broker.catalog(), stored));
  }

  @Override
  public CompletableFuture<Void> end(Phase phase, Force force) {
    return broker
        .refreshCatalog()
        .thenCompose(refreshed -> run(() -> ending(phase, force)))
        .thenCompose(
            ending ->
                ending.phase().isOver()
                    ? CompletableFuture.completedFuture(null)
                    : broker.changeCatalog(ending.toChange()).thenAccept(changed -> {}));
  }

  private Migration ending(Phase phase, Force force) throws IOException {
    Migration stored = Migration.in(broker.catalog());
    if (stored == null) {
      throw new RefusedException(Reason.NOT_FOUND, "this cluster has no migration");
    }
    if (stored.phase().isOver()) {
      if ((stored.phase() == Phase.FINISHED) != (phase == Phase.FINISHING)) {
        throw refuse(
            "the migration is %s: expected one that runs; 'quorate migrate start' begins another"
                .formatted(stored.phase().label()));
      }
      return stored;
    }
    if (phase == Phase.FINISHING && force == Force.NONE) {
      requireNoClients(stored.rabbit());
    }
    return stored.with(phase, force);
  }

  private void requireNoClients(Rabbit address) throws IOException {
    List<String> clients;
    try (RabbitSide rabbit = new RabbitSide(context.get(), address)) {
      clients = rabbit.clients();
    } catch (RefusedException e) {
      throw refuse("RabbitMQ does not list its connections: " + e.getMessage());
    }
    if (!clients.isEmpty()) {
      throw refuse(
          ("RabbitMQ still has clients: expected no connection, got %d, such as %s; point them at"
                  + " Quorate, or add --force")
              .formatted(clients.size(), clients.get(0)));
    }
  }

  @Override
  public Report report() {
    return reporter.get();
  }
}
