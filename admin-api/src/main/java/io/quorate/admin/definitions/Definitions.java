package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.ExclusiveAccess;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.system.PlainText;
import java.io.IOException;
import java.io.Reader;
import java.io.Writer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exports and imports the definitions of a cluster as JSON, in the format of RabbitMQ. Thread-safe.
 *
 * <p>An import first applies the whole file to a copy of the catalog. If something is refused
 * there, it changes nothing. It never deletes. Existing queues, exchanges and bindings stay as they
 * are, and the report names those that differ; virtual hosts, users, policies and parameters are
 * replaced.
 */
public final class Definitions {

  private static final Logger LOG = LoggerFactory.getLogger(Definitions.class);

  /** Changes that an import has in flight. They share the entries of the log. */
  private static final int MAX_IN_FLIGHT = 1_000;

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

  /** Kinds whose existing definitions are not replaced. */
  private static final Set<Definition.Kind> STAY =
      Set.of(Definition.Kind.EXCHANGES, Definition.Kind.QUEUES, Definition.Kind.BINDINGS);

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
        .thenApplyAsync(refreshed -> check(file, options), executor)
        .thenComposeAsync(
            plan ->
                options.isPlan()
                    ? plan.showTo(watcher).thenApply(seen -> plan.report)
                    : run(plan, options, onProgress, watcher),
            executor);
  }

  private CompletableFuture<ImportReport> run(
      Plan plan, Options options, Consumer<Progress> onProgress, Watcher watcher) {
    ImportReport report = plan.report;
    log(report);
    if (!report.refused().isEmpty() && !(options.skipsRefused() && report.canSkipRefused())) {
      LOG.warn("nothing was imported, since a part of the definitions is refused");
      return CompletableFuture.completedFuture(report);
    }
    return plan.showTo(watcher)
        .thenCompose(seen -> apply(plan.changes, 0, onProgress))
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
   * A checked file.
   *
   * @param changes what is to create or replace, in this order
   */
  private record Plan(ImportReport report, List<Definition> changes) {

    CompletableFuture<?> showTo(Watcher watcher) {
      return watcher.before(changes.stream().map(Definition::change).toList());
    }
  }

  private Plan check(Reader file, Options options) {
    requireVhost(options.vhost());
    ImportReport report = new ImportReport();
    DefinitionsReader reader = new DefinitionsReader(broker, bridges, options.vhost(), report);
    List<Definition> definitions;
    try {
      definitions = Demotions.putLast(reader.read(file), broker.catalog());
    } catch (IOException | IllegalArgumentException e) {
      throw new RefusedException(Reason.COMMAND_INVALID, String.valueOf(e.getMessage()));
    }
    Catalog catalog = broker.catalog();
    List<Catalog.Effect> effects =
        this.changes.findEffects(definitions.stream().map(Definition::change).toList());
    TieWarnings ties = new TieWarnings();
    Omissions omissions = new Omissions(catalog, report, reader, definitions);
    List<Definition> changes = new ArrayList<>();
    for (int i = 0; i < effects.size(); i++) {
      Definition definition = definitions.get(i);
      Catalog.Effect effect = effects.get(i);
      boolean exists = exists(catalog, definition.change());
      String difference = StoredArguments.difference(catalog, definition.change());
      ties.add(definition, effect.ties());
      if (bindsExclusiveQueue(catalog, definition.change())) {
        // no refusal: RabbitMQ exports such bindings
        report.addWarning(
            definition.name() + ": the queue is exclusive to a connection; it is left out");
      } else if (effect.refusal() != null) {
        addRefusal(report, omissions, definition, effect.refusal(), exists);
      } else if (difference != null) {
        report.addDiffering(definition, definition.name() + ": " + difference);
      } else if (!effect.isChange()
          || (definition.change() instanceof CatalogChange.PutPolicy put
              && put.policy().equals(stored(catalog, put.policy())))
          || ParametersReader.isStored(catalog, definition.change())) {
        report.addUnchanged(definition);
      } else {
        changes.add(definition);
        if (exists) {
          report.addChanged(definition);
        } else {
          report.addCreated(definition);
        }
      }
    }
    omissions.checkAgainst(changes);
    report.setTies(ties.texts());
    return new Plan(report, changes);
  }

  private static boolean bindsExclusiveQueue(Catalog catalog, CatalogChange change) {
    QueueDefinition queue =
        change instanceof CatalogChange.Bind bind && bind.binding().toQueue()
            ? catalog.queue(bind.binding().vhost(), bind.binding().destination())
            : null;
    return queue != null && ExclusiveAccess.isLocked(queue, null);
  }

  private static void addRefusal(
      ImportReport report,
      Omissions omissions,
      Definition definition,
      RefusedException refusal,
      boolean exists) {
    String text = String.valueOf(refusal.getMessage());
    if (!text.contains(definition.name())) {
      text = definition.name() + ": " + text;
    }
    if (exists && STAY.contains(definition.kind())) {
      report.addDiffering(definition, text);
    } else if (refusal.reason() == Reason.NOT_FOUND && omissions.explains(definition.change())) {
      if (omissions.lacksExchange(definition.change())) {
        report.addOmitted(text + "; it is left out");
      } else {
        report.addWarning(text + "; it is left out");
      }
    } else {
      report.addRefused(Definition.withLine(text, definition.line()));
      omissions.add(definition, exists);
    }
  }

  private static boolean exists(Catalog catalog, CatalogChange change) {
    if (change instanceof CatalogChange.DeclareQueue c) {
      return catalog.queue(c.vhost(), c.name()) != null;
    } else if (change instanceof CatalogChange.DeclareExchange c) {
      return catalog.exchange(c.exchange().vhost(), c.exchange().name()) != null;
    } else if (change instanceof CatalogChange.PutVhost c) {
      return catalog.vhost(c.vhost().name()) != null;
    } else if (change instanceof CatalogChange.PutUser c) {
      return catalog.user(c.user().name()) != null;
    } else if (change instanceof CatalogChange.PutParameter c) {
      return ParametersReader.stored(catalog, c.parameter()) != null;
    }
    return change instanceof CatalogChange.PutPolicy c && stored(catalog, c.policy()) != null;
  }

  private static @Nullable PolicyDefinition stored(Catalog catalog, PolicyDefinition policy) {
    return catalog.policyNamed(policy.vhost(), policy.name(), policy.operator());
  }

  // ---- applying

  /** Makes the changes from an index on, one part after the other. */
  private CompletableFuture<Integer> apply(
      List<Definition> changes, int from, Consumer<Progress> onProgress) {
    int next = from;
    // Parts that end at once are a loop: thousands of nested calls would overflow the stack.
    while (true) {
      onProgress.accept(new Progress(next, changes.size()));
      if (next == changes.size()) {
        return CompletableFuture.completedFuture(next);
      }
      CompletableFuture<Integer> part = applyPart(changes, next);
      if (!part.isDone() || part.isCompletedExceptionally()) {
        return part.thenCompose(end -> apply(changes, end, onProgress));
      }
      next = part.join();
    }
  }

  /**
   * Sends the changes from an index on that can be in flight together. Definitions refer to those
   * of earlier kinds.
   *
   * @return the index of the first change that is left
   */
  private CompletableFuture<Integer> applyPart(List<Definition> changes, int from) {
    List<CompletableFuture<CatalogResult>> sent = new ArrayList<>();
    Set<String> withPolicy = new HashSet<>();
    for (int i = from;
        i < changes.size()
            && sent.size() < MAX_IN_FLIGHT
            && changes.get(i).kind() == changes.get(from).kind();
        i++) {
      PolicyDefinition policy = changes.get(i).policy();
      if (policy != null && !withPolicy.add(policy.vhost())) {
        break; // a lower policy waits until the higher one is in force
      }
      if (i > from && Demotions.isDemotion(changes.get(i), broker.catalog())) {
        break; // an administrator goes only when its successors are there
      }
      sent.add(make(changes.get(i).change()));
    }
    return CompletableFuture.allOf(sent.toArray(CompletableFuture[]::new))
        .handle(
            (done, failure) -> {
              if (failure != null) {
                throw stopped(changes, from, sent);
              }
              return from + sent.size();
            });
  }

  /** Whoever has imported a shovel from an exchange may publish to it at once. */
  private CompletableFuture<CatalogResult> make(CatalogChange change) {
    CompletableFuture<CatalogResult> made = changes.makeAsItIs(change);
    if (change instanceof CatalogChange.PutParameter put) {
      ParameterDefinition one = put.parameter();
      return made.thenCompose(
          result ->
              bridges
                  .awaitStart(one.vhost(), one.component(), one.name())
                  .thenApply(started -> result));
    }
    return made;
  }

  private static RefusedException stopped(
      List<Definition> changes, int from, List<CompletableFuture<CatalogResult>> sent) {
    int failed = 0;
    while (!sent.get(failed).isCompletedExceptionally()) {
      failed++;
    }
    Throwable cause = null;
    try {
      sent.get(failed).join();
    } catch (CompletionException e) {
      cause = e.getCause();
    }
    return new RefusedException(
        cause instanceof RefusedException refused ? refused.reason() : Reason.UNAVAILABLE,
        "the import stopped after about %d of %d changes, at %s: %s; import the file again"
            .formatted(
                from + failed,
                changes.size(),
                changes.get(from + failed).name(),
                cause == null ? "" : cause.getMessage()));
  }
}
