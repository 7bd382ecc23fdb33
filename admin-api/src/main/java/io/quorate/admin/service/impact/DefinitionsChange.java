package io.quorate.admin.service.impact;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.definitions.Definitions;
import io.quorate.admin.definitions.Plan;
import io.quorate.admin.service.AdminSettings;
import io.quorate.admin.service.CallMemory;
import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.QueueStatsCollector.Figures;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.trash.Deletions;
import io.quorate.admin.v1.ChangeImpact;
import io.quorate.admin.v1.DefinitionDifference;
import io.quorate.admin.v1.DefinitionsDiff;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.api.trash.TrashEntry;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One diff or apply of a file. It adds to the plan what only the queues and the trash know.
 *
 * @param vhost takes only the definitions of this virtual host; null for all
 * @param prune the pattern of what is removed if the file lacks it; null if nothing is
 * @param isForced whether a queue with messages or consumers may be removed
 * @param removalsDigest of the diff that the user has confirmed; null without one
 */
public record DefinitionsChange(
    Services services,
    UserDefinition user,
    @Nullable String vhost,
    @Nullable String prune,
    boolean isForced,
    @Nullable String removalsDigest) {

  /** Half of what the command line reads of one response. */
  private static final long MAX_DIFFERENCES_BYTES = 16 << 20;

  /** The differences take so many times their size while they become JSON. */
  private static final int COPIES = 16;

  private static final String TRASHED =
      "queue '%s' in vhost '%s' starts empty, and the trash has messages of a deleted queue of that name; to get them back: quorate trash restore --id %s";

  /**
   * A queue that is to be removed.
   *
   * @param stats null if a leader has not replied
   * @param messages with those that wait in its transit queues, which end with it
   */
  private record Load(QueueDefinition queue, @Nullable QueueStats stats, long messages) {}

  /** A plan with all that would refuse it. */
  private record Checked(Plan plan, Map<List<String>, Load> loads, Deletions deletions) {}

  /** Fails as an import does. A refused definition is no failure, and the reply names it. */
  public CompletableFuture<DefinitionsDiff> diff(String file) {
    return check(file).thenComposeAsync(this::show, services.executor());
  }

  /** Makes what the {@link #diff} shows, unless a part is refused. */
  public CompletableFuture<DefinitionsDiff> apply(
      String file, Consumer<Definitions.Progress> onProgress) {
    return check(file)
        .thenComposeAsync(
            checked -> checked.plan().isRefused() ? show(checked) : make(checked, onProgress),
            services.executor());
  }

  private CompletableFuture<Checked> check(String file) {
    CallMemory.requireFewDefinitions(file, services.broker().memory());
    return services
        .definitions()
        .by(user)
        .planApply(new StringReader(file), vhost, prune)
        .thenCompose(
            plan ->
                warnOfTrashedMessages(plan)
                    .thenCompose(warned -> figuresOf(plan.removedQueues()))
                    .thenApplyAsync(found -> check(plan, found), services.executor()));
  }

  private long waitMs() {
    return services.settings().millis(AdminSettings.STATS_TIMEOUT);
  }

  /** Whoever rolls a prune back with the former file expects the messages of its queues too. */
  private CompletableFuture<Void> warnOfTrashedMessages(Plan plan) {
    Set<List<String>> added = plan.addedQueues();
    if (added.isEmpty()) {
      return completedFuture(null);
    }
    return services
        .broker()
        .trash()
        .list(vhost, null, waitMs())
        .thenAcceptAsync(
            contents ->
                contents.entries().stream()
                    .filter(entry -> entry.cause().isDeletion())
                    .filter(entry -> entry.state() == TrashEntry.State.KEPT)
                    .filter(entry -> added.contains(List.of(entry.vhost(), entry.name())))
                    .forEach(
                        entry ->
                            plan.warn(TRASHED.formatted(entry.name(), entry.vhost(), entry.id()))),
            services.executor());
  }

  /** A silent leader shows as a queue without figures. */
  private CompletableFuture<List<Figures>> figuresOf(List<QueueDefinition> queues) {
    List<QueueDefinition> all = new ArrayList<>(queues);
    queues.forEach(queue -> all.addAll(services.catalog().transitQueuesOf(queue)));
    return services.stats().of(all, new Gathering(waitMs()));
  }

  private Checked check(Plan plan, List<Figures> figures) {
    Map<List<String>, Load> loads = loadsOf(figures);
    if (!isForced) {
      loads.values().forEach(load -> refuseIfUsed(load, plan));
    }
    if (removalsDigest != null) {
      plan.requireRemovals(removalsDigest);
    }
    List<CatalogChange> changes = plan.changes();
    Deletions deletions =
        new Deletions(
            services.broker().trash(),
            figures,
            plan.removedExchanges(),
            services
                .catalog()
                .policiesAfter(
                    changes.stream().filter(CatalogChange.PutPolicy.class::isInstance).toList()));
    return new Checked(plan, loads, deletions);
  }

  private CompletableFuture<DefinitionsDiff> show(Checked checked) {
    PolicyImpact impact = new PolicyImpact(services, user, true);
    return impact
        .before(checked.plan().changes())
        .thenCompose(counted -> impact.after())
        .thenApplyAsync(removals -> describe(checked, removals).build(), services.executor());
  }

  private CompletableFuture<DefinitionsDiff> make(
      Checked checked, Consumer<Definitions.Progress> onProgress) {
    PolicyImpact impact = new PolicyImpact(services, user, false);
    return impact
        .before(checked.plan().changes())
        .thenCompose(
            counted -> services.definitions().by(user).apply(checked.plan(), isForced, onProgress))
        .thenCompose(made -> checked.deletions().findEntries(waitMs(), services.executor()))
        .thenCompose(found -> impact.after())
        .thenApplyAsync(
            removals -> describe(checked, removals).setApplied(true).build(), services.executor());
  }

  /** The loads by virtual host and name. A source precedes its transit queues in the figures. */
  private static Map<List<String>, Load> loadsOf(List<Figures> figures) {
    Map<List<String>, Load> loads = new LinkedHashMap<>();
    for (Figures one : figures) {
      QueueStats stats = one.stats();
      loads.merge(
          List.of(one.queue().vhost(), one.queue().source()),
          new Load(one.queue(), stats, stats == null ? 0 : stats.messages()),
          (source, transit) ->
              new Load(
                  source.queue(),
                  stats == null ? null : source.stats(),
                  source.messages() + transit.messages()));
    }
    return loads;
  }

  private static void refuseIfUsed(Load load, Plan plan) {
    QueueStats stats = load.stats();
    String problem;
    if (stats == null) {
      problem = "its leader has not said whether it has messages";
    } else if (load.messages() > 0 || stats.consumers() > 0) {
      problem = load.messages() > 0 ? "it has messages" : "it has consumers";
    } else {
      return;
    }
    plan.refuse(
        "queue '%s' in vhost '%s': %s, so its removal needs --force"
            .formatted(load.queue().name(), load.queue().vhost(), problem));
  }

  private DefinitionsDiff.Builder describe(Checked checked, ChangeImpact impact) {
    Map<List<String>, Load> loads = checked.loads();
    long room = services.broker().memory().output().limitBytes() / COPIES;
    DefinitionsDiff.Builder diff = checked.plan().describe(Math.min(MAX_DIFFERENCES_BYTES, room));
    for (int i = 0; i < diff.getDifferencesCount(); i++) {
      if (diff.getDifferences(i).getAction().equals("remove")) {
        diff.setDifferences(i, withLoss(diff.getDifferences(i), loads, checked.deletions()));
      }
    }
    return diff.setImpact(impact)
        .setRemovedMessages(loads.values().stream().mapToLong(Load::messages).sum());
  }

  private static DefinitionDifference withLoss(
      DefinitionDifference removal, Map<List<String>, Load> loads, Deletions deletions) {
    DefinitionDifference.Builder one = removal.toBuilder();
    Load load = loads.get(List.of(one.getVhost(), one.getName()));
    if (one.getKind().equals("exchange")) {
      one.setUndo(deletions.ofExchange(one.getVhost(), one.getName()));
    } else if (one.getKind().equals("queue") && load != null) {
      one.setUndo(deletions.ofQueue(load.queue()));
      QueueStats stats = load.stats();
      if (stats != null) {
        one.setMessages(load.messages()).setConsumers(stats.consumers());
      }
    }
    return one.build();
  }
}
