package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.pattern.NamePattern;
import io.quorate.raftqueue.system.PlainText;
import java.io.IOException;
import java.io.Reader;
import java.io.Writer;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exports, imports and applies the definitions of a cluster as JSON, in the format of RabbitMQ.
 * Thread-safe.
 *
 * <p>Each file takes the same way: the {@link DefinitionsReader} reads it, the {@link Planner}
 * finds the steps, the {@link Trial} tries them on a copy of the catalog, and only then the {@link
 * StepSender} changes the cluster. An import leaves existing queues and exchanges as they are, and
 * never deletes. An apply also changes the arguments of queues, and can remove what the file lacks.
 */
public final class Definitions {

  private static final Logger LOG = LoggerFactory.getLogger(Definitions.class);

  /** Of the differences in the report of an import. */
  private static final int MAX_REPORTED_BYTES = 128 * 1024;

  private static final DeleteCondition UNUSED_AND_EMPTY = DeleteCondition.of(true, true);

  /**
   * How to import a file.
   *
   * @param vhost takes only exchanges, queues, bindings, policies and limits of this virtual host;
   *     null: everything
   * @param isPlan only reports what would happen
   * @param skipsRefused leaves out what is refused, and imports the rest, unless the rest would
   *     then mean something else
   */
  public record Options(@Nullable String vhost, boolean isPlan, boolean skipsRefused) {}

  /** How many of the changes that a file needs are made. */
  public record Progress(int done, int total) {}

  /** Learns what an import is about to change, also if it is only a plan. */
  public interface Watcher {
    Watcher NONE = changes -> CompletableFuture.completedFuture(null);

    /** The import waits for the result. */
    CompletableFuture<?> before(List<CatalogChange> changes);
  }

  private final Broker broker;
  private final Bridges bridges;
  private final CatalogChanges changes;
  private final Executor executor;

  /**
   * @param executor reads and checks files, which takes a second for some 100,000 queues
   */
  public Definitions(Broker broker, Bridges bridges, Executor executor) {
    this(broker, bridges, new CatalogChanges(broker, executor), executor);
  }

  private Definitions(Broker broker, Bridges bridges, CatalogChanges changes, Executor executor) {
    this.broker = broker;
    this.bridges = bridges;
    this.changes = changes;
    this.executor = executor;
  }

  /** For changes whose events name a user. */
  public Definitions by(UserDefinition user) {
    return new Definitions(broker, bridges, changes.by(user), executor);
  }

  /** The kinds of parameters that users set and files have. The cluster keeps others for itself. */
  public static Set<String> componentsOf(Bridges bridges) {
    Set<String> components = new TreeSet<>(bridges.components());
    components.remove("migration");
    return components;
  }

  /** For changes that are not in RabbitMQ's format. */
  public CatalogChanges changes() {
    return changes;
  }

  /**
   * Writes this node's copy of the definitions. {@link Broker#refreshCatalog} makes it current.
   *
   * @param vhost leaves out users and other virtual hosts; null: everything
   * @return warnings of what RabbitMQ would not get from the file
   * @throws RefusedException NOT_FOUND without such a virtual host
   */
  public List<String> exportTo(@Nullable String vhost, Writer out) throws IOException {
    requireVhost(vhost);
    return new DefinitionsWriter(broker.catalog(), componentsOf(bridges), vhost, true, out).write();
  }

  /**
   * Writes all definitions for strangers: without password hashes, and without those values of
   * parameters that can be secret.
   */
  public void exportWithoutSecretsTo(Writer out) throws IOException {
    new DefinitionsWriter(broker.catalog(), componentsOf(bridges), null, false, out).write();
  }

  private void requireVhost(@Nullable String vhost) {
    if (vhost != null && broker.catalog().vhost(vhost) == null) {
      throw new RefusedException(Reason.NOT_FOUND, "no vhost '" + vhost + "'");
    }
  }

  /**
   * Imports a file. The report says whether it was applied. Fails with {@link RefusedException}
   * COMMAND_INVALID if the file cannot be read, NOT_FOUND without the virtual host, and UNAVAILABLE
   * if the cluster did not answer: a part may be applied then, and the import can be repeated.
   */
  public CompletableFuture<ImportReport> importFrom(Reader file, Options options) {
    return importFrom(file, options, progress -> {});
  }

  /**
   * As {@link #importFrom(Reader, Options)}.
   *
   * @param onProgress is called once the file is checked, on any thread, and must not block
   */
  public CompletableFuture<ImportReport> importFrom(
      Reader file, Options options, Consumer<Progress> onProgress) {
    return importFrom(file, options, onProgress, Watcher.NONE);
  }

  /** As {@link #importFrom(Reader, Options, Consumer)}. */
  public CompletableFuture<ImportReport> importFrom(
      Reader file, Options options, Consumer<Progress> onProgress, Watcher watcher) {
    return broker
        .refreshCatalog()
        .thenApplyAsync(refreshed -> plan(file, options.vhost(), Planner.Goal.IMPORT), executor)
        .thenComposeAsync(plan -> runImport(plan, options, onProgress, watcher), executor);
  }

  private CompletableFuture<ImportReport> runImport(
      Plan plan, Options options, Consumer<Progress> onProgress, Watcher watcher) {
    ImportReport report = plan.report();
    report.setDifferences(Differences.of(plan.steps(), MAX_REPORTED_BYTES));
    if (options.isPlan()) {
      return watcher.before(plan.changes()).thenApply(seen -> report);
    }
    log(report);
    if (!report.refused().isEmpty() && !(options.skipsRefused() && report.canSkipRefused())) {
      LOG.warn("nothing was imported, since a part of the definitions is refused");
      return CompletableFuture.completedFuture(report);
    }
    StepSender sender = new StepSender(changes, bridges, "import", UNUSED_AND_EMPTY, onProgress);
    return watcher
        .before(plan.changes())
        .thenCompose(seen -> sender.send(plan))
        .thenApply(
            done -> {
              report.setApplied();
              return report;
            });
  }

  /** Not every client shows a report, and nobody keeps one. */
  private static void log(ImportReport report) {
    log("definitions", report.warnings());
    log("definitions, refused", report.refused());
  }

  private static void log(String title, List<String> texts) {
    texts.forEach(text -> LOG.warn("{}: {}", title, PlainText.printable(text)));
  }

  /**
   * Finds and checks the steps that make the cluster equal to a file. Fails as {@link #importFrom}.
   *
   * @param vhost as in {@link Options}
   * @param prune is found in the names of what is removed if the file lacks it; null if nothing is
   */
  public CompletableFuture<Plan> planApply(
      Reader file, @Nullable String vhost, @Nullable String prune) {
    return broker
        .refreshCatalog()
        .thenApplyAsync(
            refreshed ->
                plan(file, vhost, Planner.Goal.apply(prune == null ? null : scopeOf(prune))),
            executor);
  }

  /**
   * Makes the steps of a plan that is not refused. After a failure a part may be made, and a new
   * plan has the rest.
   *
   * @param isForced whether a queue is removed that has messages or consumers by then
   */
  public CompletableFuture<?> apply(Plan plan, boolean isForced, Consumer<Progress> onProgress) {
    log(plan.report());
    DeleteCondition condition = isForced ? DeleteCondition.NONE : UNUSED_AND_EMPTY;
    return new StepSender(changes, bridges, "apply", condition, onProgress).send(plan);
  }

  private Pruning.Scope scopeOf(String prune) {
    String problem =
        prune.isEmpty()
            ? "expected a regular expression, got an empty text"
            : NamePattern.problem(prune);
    if (problem != null) {
      throw new RefusedException(Reason.COMMAND_INVALID, "invalid pattern to prune: " + problem);
    }
    return new Pruning.Scope(NamePattern.of(prune), bridges::localEnds);
  }

  private Plan plan(Reader file, @Nullable String vhost, Planner.Goal asked) {
    requireVhost(vhost);
    ImportReport report = new ImportReport();
    DefinitionsReader reader = new DefinitionsReader(broker, bridges, vhost, report);
    List<Definition> wanted;
    try {
      wanted = reader.read(file, asked.isApply());
    } catch (IOException | IllegalArgumentException e) {
      throw new RefusedException(Reason.COMMAND_INVALID, String.valueOf(e.getMessage()));
    }
    Set<String> vhosts = new TreeSet<>();
    wanted.stream()
        .filter(one -> one.kind() != Definition.Kind.USERS && !one.key().vhost().isEmpty())
        .forEach(one -> vhosts.add(one.key().vhost()));
    if (vhost != null) {
      vhosts.add(vhost);
    }
    // What the reader has refused would look as if the file lacked it.
    Planner.Goal goal =
        report.refused().isEmpty() ? asked : new Planner.Goal(asked.isApply(), null);
    Catalog catalog = broker.catalog();
    List<Definition> present = Definition.allOf(catalog, vhosts);
    List<Step> steps = Planner.plan(present, wanted, goal);
    Omissions omissions = new Omissions(catalog, report, reader, wanted);
    List<Step> passed = new Trial(catalog, report, omissions, goal).run(steps, changes);
    return new Plan(
        report, MovedSettings.putAfterQueues(FallbackRoutes.putFirst(passed, present, goal)));
  }
}
