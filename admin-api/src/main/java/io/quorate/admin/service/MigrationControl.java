package io.quorate.admin.service;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.gson.Gson;
import com.google.gson.reflect.TypeToken;
import io.quorate.admin.definitions.Definitions;
import io.quorate.admin.definitions.ImportReport;
import io.quorate.admin.v1.Migration;
import io.quorate.raftqueue.api.admin.Migrations;
import io.quorate.raftqueue.api.admin.Migrations.Force;
import io.quorate.raftqueue.api.catalog.MigrationParameter.Phase;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import java.io.StringReader;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Starts, shows and ends the move from a running RabbitMQ. Thread-safe. */
public record MigrationControl(Services services) {

  /** A {@link Migrations.Report} as JSON. */
  static final NodeReports.Kind<String> REPORT =
      new NodeReports.Kind<>("migration", TypeToken.get(String.class));

  private static final Gson GSON = new Gson();

  /**
   * The outcome of a start or of its plan.
   *
   * @param report the migration has started if this is applied
   * @param warnings what cannot cross between the brokers
   * @param harms what would lose or reorder messages
   */
  public record Started(ImportReport report, List<String> warnings, List<String> harms) {}

  private Migrations migrations() {
    return services.bridges().migrations();
  }

  /** Imports RabbitMQ's definitions, and starts the migration if that succeeds. */
  public CompletableFuture<Started> start(
      Migrations.Source source, boolean isPlan, boolean skipsRefused) {

    return services
        .broker()
        .refreshCatalog()
        .thenCompose(refreshed -> migrations().survey(source))
        .thenCompose(
            survey -> {
              boolean isRefused = !survey.harms().isEmpty() && !source.acceptsHarm();
              Definitions.Options options =
                  new Definitions.Options(null, isPlan || isRefused, skipsRefused);
              return services
                  .definitions()
                  .importFrom(new StringReader(survey.definitions()), options)
                  .thenCompose(report -> begin(survey, report));
            });
  }

  private static CompletableFuture<Started> begin(Migrations.Survey survey, ImportReport report) {
    Started started = new Started(report, survey.warnings(), survey.harms());
    return report.isApplied()
        ? survey.begin().thenApply(begun -> started)
        : completedFuture(started);
  }

  /** Begins to end the migration, and completes with its status. */
  public CompletableFuture<Migration> end(
      boolean isAbort, boolean isForced, boolean isNow, Gathering gathering) {
    Force force = isNow ? Force.MESSAGES : isForced ? Force.CLIENTS : Force.NONE;
    return state()
        .thenCompose(
            state ->
                isAbort && force == Force.NONE && !state.phase().isOver()
                    ? connections(state, gathering)
                        .thenAccept(found -> requireNone(found, gathering))
                    : CompletableFuture.<Void>completedFuture(null))
        .thenCompose(checked -> migrations().end(isAbort ? Phase.ABORTING : Phase.FINISHING, force))
        .thenCompose(begun -> status(gathering));
  }

  private static void requireNone(List<ConnectionView> clients, Gathering gathering) {
    if (!clients.isEmpty()) {
      ConnectionView first = clients.get(0);
      throw new RefusedException(
          Reason.PRECONDITION_FAILED,
          ("Quorate still has clients: expected no connection, got %d, such as %s@%s:%d; point them"
                  + " at RabbitMQ, or add --force")
              .formatted(clients.size(), first.user(), first.peerHost(), first.peerPort()));
    }
    gathering.requireAll("Quorate may still have clients there, which --force would ignore");
  }

  /** Fails with NOT_FOUND if the cluster has never had a migration. */
  public CompletableFuture<Migration> status(Gathering gathering) {
    return state().thenCompose(state -> status(state, gathering));
  }

  private CompletableFuture<Migration> status(Migrations.State state, Gathering gathering) {
    if (state.phase().isOver()) {
      return completedFuture(MigrationProgress.of(state, List.of(), List.of(), List.of(), 0));
    }
    List<QueueDefinition> queues =
        services.catalog().queues().stream()
            .filter(
                queue ->
                    queue.has(QueueRole.Rule.IS_MIGRATED) && state.vhosts().contains(queue.vhost()))
            .toList();
    var reports = services.reports().all(REPORT, gathering).thenApply(MigrationControl::decode);
    var bridges = services.bridges().statusOfAll(gathering);
    var figures = services.stats().of(queues, gathering);
    var clients = connections(state, gathering);
    return CompletableFuture.allOf(reports, bridges, figures, clients)
        .thenApplyAsync(
            all ->
                MigrationProgress.of(
                    state, reports.join(), bridges.join(), figures.join(), clients.join().size()),
            services.executor());
  }

  private CompletableFuture<Migrations.State> state() {
    return services
        .broker()
        .find(
            migrations()::state,
            () ->
                new RefusedException(
                    Reason.NOT_FOUND,
                    "this cluster has no migration: begin one with 'quorate migrate start'"));
  }

  private CompletableFuture<List<ConnectionView>> connections(
      Migrations.State state, Gathering gathering) {
    return services
        .reports()
        .items(
            NodeReports.CONNECTIONS,
            Map.of(),
            connection -> state.vhosts().contains(connection.vhost()),
            gathering);
  }

  /** The reply of this node to {@link #REPORT}. */
  CompletableFuture<String> report() {
    return completedFuture(GSON.toJson(migrations().report()));
  }

  private static List<Migrations.Report> decode(Map<Integer, String> byNode) {
    return byNode.values().stream()
        .map(json -> GSON.fromJson(json, Migrations.Report.class))
        .toList();
  }
}
