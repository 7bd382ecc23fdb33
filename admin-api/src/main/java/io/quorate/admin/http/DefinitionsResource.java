package io.quorate.admin.http;

import io.quorate.admin.definitions.Definitions;
import io.quorate.admin.definitions.ImportReport;
import io.quorate.admin.http.Endpoint.Schema;
import io.quorate.admin.service.CallMemory;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.impact.DefinitionsChange;
import io.quorate.admin.service.impact.PolicyImpact;
import io.quorate.admin.v1.ChangeImpact;
import io.quorate.admin.v1.DefinitionDifference;
import io.quorate.admin.v1.DefinitionsDiff;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Export, import, diff and apply of definitions, in RabbitMQ's format. */
record DefinitionsResource(Services services) implements Routes.Resource {

  /** A file is written as a stream, so it has no record. */
  private static final List<String> FIELDS =
      List.of(
          "rabbit_version string",
          "rabbitmq_version string",
          "product_name string",
          "product_version string",
          "rabbitmq_definition_format string",
          "original_cluster_name string?",
          "original_vhost_name string?",
          "explanation string?",
          "users array?",
          "vhosts array?",
          "permissions array?",
          "topic_permissions array?",
          "parameters array",
          "global_parameters array?",
          "policies array",
          "queues array",
          "exchanges array",
          "bindings array",
          "description string?",
          "tags array?",
          "default_queue_type string?",
          "metadata object?",
          "limits array?");

  /**
   * @param canSkipRefused whether skip_refused imports the rest; true also if nothing is refused
   */
  record ImportReportView(
      boolean applied,
      Map<String, ImportReport.Counts> counts,
      List<String> changed,
      List<String> refused,
      boolean canSkipRefused,
      List<String> warnings,
      List<String> omitted,
      @Nullable ChangeImpact impact,
      List<DefinitionDifference> differences,
      int omittedDifferences) {}

  /** Older scripts use it, and RabbitMQ still serves it. */
  private static final String FORMER_PATH = "/all-configuration";

  @Override
  public void addTo(Routes routes) {
    Schema file = new Schema("Definitions", false, null, FIELDS);
    String one = "/definitions/:vhost";
    routes
        .get("/definitions", Operation.EXPORT_DEFINITIONS, "exports definitions")
        .query("download string")
        .object(file, this::export);
    routes
        .get(one, Operation.EXPORT_DEFINITIONS, "exports a virtual host")
        .query("download string")
        .object(file, this::export);
    addImport(routes, "/definitions", "imports definitions");
    routes
        .get(FORMER_PATH, Operation.EXPORT_DEFINITIONS, "exports definitions")
        .object(file, this::export);
    addImport(routes, FORMER_PATH, "imports definitions");
    addImport(routes, one, "imports into a virtual host");
    withFile(routes, "diff", Operation.DIFF_DEFINITIONS, "what an apply of the file would do")
        .oneLater(DefinitionsDiff.class, call -> changeOf(call).diff(call.text()));
    withFile(routes, "apply", Operation.APPLY_DEFINITIONS, "makes the cluster equal to the file")
        .oneLater(
            DefinitionsDiff.class,
            call ->
                changeOf(call)
                    .apply(call.text(), progress -> {})
                    .thenApply(DefinitionsResource::requireApplied));
  }

  private static Routes.Route withFile(
      Routes routes, String verb, Operation operation, String summary) {
    return routes
        .post(
            "/quorate/v1/definitions/" + verb,
            operation,
            summary + "; prune removes what it lacks, with a pattern only where that is found")
        .query(
            "vhost string",
            "prune boolean",
            "pattern string",
            "force boolean",
            "removals_digest string")
        .body(optionalFields());
  }

  private static String[] optionalFields() {
    return FIELDS.stream().map(field -> field.replace("?", "") + "?").toArray(String[]::new);
  }

  private DefinitionsChange changeOf(Call call) {
    if (call.query().containsKey("pattern") && !call.flag("prune")) {
      throw HttpError.badRequest("the parameter 'pattern' has no effect: expected prune=true too");
    }
    String prune = call.flag("prune") ? call.query().getOrDefault("pattern", ".*") : null;
    return new DefinitionsChange(
        services,
        call.user(),
        call.query().get("vhost"),
        prune,
        call.flag("force"),
        call.query().get("removals_digest"));
  }

  private static DefinitionsDiff requireApplied(DefinitionsDiff diff) {
    if (!diff.getApplied()) {
      throw HttpError.badRequest(
          "nothing has changed; refused: " + String.join("; ", diff.getRefusedList()));
    }
    return diff;
  }

  private void addImport(Routes routes, String path, String summary) {
    routes
        .post(
            path,
            Operation.IMPORT_DEFINITIONS,
            summary + "; with dry_run only says what would happen")
        .query("dry_run boolean", "skip_refused boolean", TrashResource.OFFER_UNDO)
        .body(optionalFields())
        .reply(Map.of(204, Schema.NONE, 200, Schema.of(ImportReportView.class)), this::put);
  }

  private CompletableFuture<Reply> export(Call call) {
    String vhost = call.path().get("vhost");
    return services
        .broker()
        .refreshCatalog()
        .thenApplyAsync(
            refreshed -> {
              StringWriter file = new StringWriter();
              try {
                services.definitions().exportTo(vhost, file).forEach(call::warn);
              } catch (IOException e) {
                throw new UncheckedIOException(e); // memory is always writable
              }
              String name = call.query("download");
              return new Reply(
                  200,
                  file.toString(),
                  name.isEmpty() ? Map.of() : Map.of("Content-Disposition", attachment(name)));
            },
            services.executor());
  }

  /** Without the characters that end a name in a header. */
  private static String attachment(String name) {
    return "attachment; filename=\"" + name.replaceAll("[^\\w .-]", "_") + "\"";
  }

  private CompletableFuture<Reply> put(Call call) {
    String vhost = call.path().get("vhost");
    boolean isPlan = call.flag("dry_run");
    boolean wantsReport = isPlan || call.flag("offer-undo");
    PolicyImpact impact = new PolicyImpact(services, call.user(), isPlan);
    return services
        .definitions()
        .by(call.user())
        .importFrom(
            new StringReader(
                CallMemory.requireFewDefinitions(call.text(), services.broker().memory())),
            new Definitions.Options(vhost, isPlan, call.flag("skip_refused")),
            progress -> {},
            wantsReport ? impact : Definitions.Watcher.NONE)
        .thenCompose(
            report ->
                wantsReport && (isPlan || report.isApplied())
                    ? impact.after().thenApply(found -> Reply.ok(describe(report, found)))
                    : CompletableFuture.completedFuture(applied(call, report)));
  }

  static ImportReportView describe(ImportReport report, @Nullable ChangeImpact impact) {

    return new ImportReportView(
        report.isApplied(),
        report.counts(),
        report.changed(),
        report.refused(),
        report.canSkipRefused(),
        report.warnings(),
        report.omitted(),
        impact,
        report.differences(),
        report.omittedDifferences());
  }

  private static Reply applied(Call call, ImportReport report) {
    if (!report.isApplied()) {
      throw HttpError.badRequest(
          "nothing was imported; refused: " + String.join("; ", report.refused()));
    }
    report.refused().forEach(call::warn);
    report.warnings().forEach(call::warn);
    // As in RabbitMQ, it is no error if a queue exists with other arguments.
    return report.omitted().isEmpty() ? Reply.NO_CONTENT : Reply.ok(describe(report, null));
  }
}
