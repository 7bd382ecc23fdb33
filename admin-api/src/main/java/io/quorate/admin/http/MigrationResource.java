package io.quorate.admin.http;

import io.quorate.admin.definitions.JsonItem;
import io.quorate.admin.http.DefinitionsResource.ImportReportView;
import io.quorate.admin.service.MigrationControl;
import io.quorate.admin.service.Operation;
import io.quorate.admin.v1.Migration;
import io.quorate.raftqueue.api.admin.Migrations;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The move from a running RabbitMQ. */
record MigrationResource(MigrationControl control) implements Routes.Resource {

  /**
   * @param report the migration has started if this is applied
   * @param warnings what cannot cross between the brokers
   * @param harms what would lose or reorder messages
   */
  record MigrationStartView(ImportReportView report, List<String> warnings, List<String> harms) {}

  @Override
  public void addTo(Routes routes) {
    routes
        .get("/migration", Operation.GET_MIGRATION, "the progress of the move from RabbitMQ")
        .oneLater(Migration.class, call -> control.status(call.gathering()));
    routes
        .put("/migration", Operation.START_MIGRATION, "starts the move from RabbitMQ, or plans it")
        .body(
            "url string",
            "amqp_url string?",
            "user string?",
            "password string?",
            "plan boolean?",
            "skip_refused boolean?",
            "accept_harm boolean?",
            "amqp10_queues string?")
        .oneLater(MigrationStartView.class, this::start);
    routes
        .post(
            "/migration/finish",
            Operation.END_MIGRATION,
            "pulls the rest of the messages from RabbitMQ")
        .body("force boolean?", "now boolean?")
        .oneLater(Migration.class, call -> end(call, false));
    routes
        .post("/migration/abort", Operation.END_MIGRATION, "pushes all messages back to RabbitMQ")
        .body("force boolean?", "now boolean?")
        .oneLater(Migration.class, call -> end(call, true));
  }

  private CompletableFuture<MigrationStartView> start(Call call) {
    JsonItem body = call.body();
    boolean isPlan = body.flag("plan", false);
    Migrations.Source source =
        new Migrations.Source(
            addresses(body.text("url")),
            addresses(body.text("amqp_url", "")),
            body.text("user", ""),
            body.text("password", ""),
            body.flag("accept_harm", false),
            body.text("amqp10_queues", ""));
    return control
        .start(source, isPlan, body.flag("skip_refused", false))
        .thenApply(
            started -> {
              if (!isPlan && !started.report().isApplied()) {
                List<String> reasons = new ArrayList<>(started.report().refused());
                if (!source.acceptsHarm() && !started.harms().isEmpty()) {
                  reasons.addAll(started.harms());
                  reasons.add("accept_harm starts the migration in spite of the harm");
                }
                throw HttpError.badRequest(
                    "nothing was started; refused: " + String.join("; ", reasons));
              }
              return new MigrationStartView(
                  DefinitionsResource.describe(started.report(), null),
                  started.warnings(),
                  started.harms());
            });
  }

  /** Several have spaces between them. */
  private static List<String> addresses(String text) {
    return text.isBlank() ? List.of() : List.of(text.strip().split("\\s+"));
  }

  private CompletableFuture<Migration> end(Call call, boolean isAbort) {
    JsonItem body = call.body();
    return control.end(
        isAbort, body.flag("force", false), body.flag("now", false), call.gathering());
  }
}
