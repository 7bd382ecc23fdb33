package io.quorate.bridge.migration;

import io.quorate.bridge.Context;
import io.quorate.bridge.migration.Mirror.View;
import io.quorate.raftqueue.api.admin.Migrations;
import io.quorate.raftqueue.api.admin.Migrations.Force;
import io.quorate.raftqueue.api.admin.Migrations.Reading;
import io.quorate.raftqueue.api.admin.Migrations.RemoteQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.MigrationParameter.Phase;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of the migration that the leader of the catalog runs: it mirrors definitions, reads
 * RabbitMQ's figures, and ends the migration when the broker that is given up is empty. All that it
 * needs is in the catalog, so another node can take over at any time. For one thread.
 */
final class Migrator implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Migrator.class);

  private static final long FIGURES_MS = 5_000;

  /** RabbitMQ needs about a fiftieth of this time for the figures of a queue. */
  private static final long FIGURES_MS_PER_QUEUE = 12;

  private static final int MAX_CLIENTS = 20;

  /** RabbitMQ renews its figures of unacknowledged messages and connections every five seconds. */
  private static final long EMPTY_NANOS = TimeUnit.SECONDS.toNanos(6);

  private static final int STATS_SECONDS = 10;
  private static final int MAX_PROBLEMS = 50;

  /** What follows from a round. */
  record Result(@Nullable Reading reading, List<String> problems) {
    static final Result NONE = new Result(null, List.of());
  }

  private final Context context;

  private final Account account;
  private final RabbitSide rabbit;
  private final QuorateSide quorate;
  private final Map<String, Mirror> mirrors = new HashMap<>();

  private @Nullable Ledger ledger;

  private @Nullable Reading reading;
  private Set<QueueName> downQueues = Set.of();
  private long clientsReadMs;

  private final MirrorPace pace = new MirrorPace();

  /** RabbitMQ's definitions as they were last listed; null if the next round must list them. */
  private @Nullable Map<String, Topology> listed;

  private List<String> mirrorProblems = List.of();

  /** The revision of the migration in which the broker was found empty, and since when. */
  private long emptyRevision = -1;

  private long emptyNanos;

  /** The revision whose finish has copied the retained messages. */
  private long retainedRevision = -1;

  Migrator(Context context, Migration migration) {
    this.context = context;

    this.rabbit = new RabbitSide(context, migration.rabbit());
    this.quorate = new QuorateSide(context.broker());
    this.account = Account.ofRabbit(context.broker(), migration);
  }

  /** Makes this cluster ready for the clients that move as soon as the start has returned. */
  void prepare(Migration migration) throws IOException {
    Map<String, Topology> there = mirror(migration);
    new RetainedTopics(context, migration).copy(there);
  }

  private Ledger ledger() throws IOException {
    if (ledger == null) {
      ledger = Ledger.load(context.broker(), Ledger.MIRRORED);
    }
    return ledger;
  }

  private Mirror mirrorOf(String vhost) throws IOException {
    Ledger known = ledger();
    return mirrors.computeIfAbsent(vhost, name -> new Mirror(name, known));
  }

  Result update(Migration migration) {
    List<String> problems = new ArrayList<>();
    try {
      if (migration.force() == Force.MESSAGES) {
        endAtOnce(migration);
      } else {
        run(migration, problems);
      }
    } catch (IOException | RefusedException e) {
      problems.add(0, String.valueOf(e.getMessage()));
      mirrors.values().forEach(Mirror::forgetBindings);
      listed = null;
      emptyRevision = -1;
    }
    return new Result(reading, problems.stream().limit(MAX_PROBLEMS).toList());
  }

  /** Returns RabbitMQ's definitions. */
  private Map<String, Topology> mirrorIfDue(Migration migration) throws IOException {
    Map<String, Topology> last = listed;
    boolean isDue =
        migration.phase() != Phase.RUNNING
            || pace.listsAlways()
            || pace.isDue(
                List.of(
                    rabbit.totals(),
                    quorate.read(migration.vhosts()).hashCode(),
                    migration.revision()),
                Crossings.nowMs());
    return last == null || isDue ? mirror(migration) : last;
  }

  private Map<String, Topology> mirror(Migration migration) throws IOException {
    List<String> problems = new ArrayList<>();
    Map<String, Topology> there = rabbit.read();
    Map<String, Topology> here = quorate.read(migration.vhosts());
    Phase phase = migration.phase();
    for (Map.Entry<String, Topology> vhost : there.entrySet()) {
      Topology local = here.get(vhost.getKey());
      if (local == null) {
        problems.add(
            "vhost '%s' is not migrated: run 'quorate migrate start' again"
                .formatted(vhost.getKey()));
        continue;
      }
      Mirror mirror = mirrorOf(vhost.getKey());
      mirror.update(
          new View(rabbit, vhost.getValue(), phase == Phase.ABORTING),
          new View(quorate, local, phase == Phase.FINISHING));
      problems.addAll(mirror.problems());
    }
    for (Map.Entry<String, Topology> vhost : here.entrySet()) {
      if (!there.containsKey(vhost.getKey())) {
        mirrorOf(vhost.getKey()).remember(vhost.getValue(), new Topology());
      }
    }
    ledger().sweep();
    ledger().save();
    listed = there;
    mirrorProblems = problems;
    pace.onListed(
        there.values().stream().mapToLong(Topology::size).sum(),
        List.of(there, here).hashCode(),
        mirrors.values().stream().anyMatch(Mirror::hasOrphans),
        Crossings.nowMs());
    return there;
  }

  /** While the migration runs, the figures of many queues are read more seldom than the clients. */
  private Reading readIfDue(Map<String, Topology> there, Phase phase) throws IOException {
    Reading last = reading;
    if (last != null && phase == Phase.RUNNING && Crossings.nowMs() - clientsReadMs < FIGURES_MS) {
      return last;
    }
    long atMs = System.currentTimeMillis();
    List<RemoteQueue> queues;
    if (last != null
        && phase == Phase.RUNNING
        && Math.abs(atMs - last.atMs()) < last.queues().size() * FIGURES_MS_PER_QUEUE) {
      atMs = last.atMs();
      queues = last.queues();
    } else {
      queues = rabbit.figures(there.keySet());
      downQueues = rabbit.downQueues(there);
    }
    List<String> clients = rabbit.clients();
    clientsReadMs = Crossings.nowMs();
    Reading next =
        new Reading(atMs, clients.size(), clients.stream().limit(MAX_CLIENTS).toList(), queues);
    reading = next;
    return next;
  }

  private void run(Migration migration, List<String> problems) throws IOException {
    Map<String, Topology> there = mirrorIfDue(migration);
    problems.addAll(mirrorProblems);
    Phase phase = migration.phase();
    Reading figures = readIfDue(there, phase);
    for (QueueName queue : downQueues) {
      problems.add(queue + " is down in RabbitMQ, so its messages cannot cross");
    }
    account.saveIfDue(left(figures.queues(), there), phase);
    if (phase != Phase.RUNNING) {
      String obstacle =
          phase == Phase.FINISHING
              ? inRabbit(migration, there, figures)
              : inQuorate(migration, figures);
      if (obstacle != null) {
        problems.add(0, "the end waits for " + obstacle);
        emptyRevision = -1;
      } else if (hasStayedEmpty(migration)) {
        if (phase == Phase.FINISHING && !completeFinish(migration, there, problems)) {
          return;
        }
        Blocking.await(account.save(left(figures.queues(), there)), STATS_SECONDS);

        tidyRabbit(there);
        end(migration);
      }
    }
  }

  /** Brings over the last things, and returns whether the account balances. */
  private boolean completeFinish(
      Migration migration, Map<String, Topology> there, List<String> problems) throws IOException {
    if (retainedRevision != migration.revision()) {
      new RetainedTopics(context, migration).copy(there);
      retainedRevision = migration.revision();
    }
    List<String> losses =
        Account.losses(
            context.broker().catalog(), migration, TimeUnit.NANOSECONDS.toMillis(EMPTY_NANOS));
    if (!losses.isEmpty()) {
      problems.addAll(0, losses);
      problems.add(
          0,
          "RabbitMQ is empty, but messages may be lost: 'quorate migrate finish --now' accepts that");
    }
    return losses.isEmpty();
  }

  private static List<Migrations.Tally> left(
      List<RemoteQueue> figures, Map<String, Topology> there) {
    List<Migrations.Tally> all = new ArrayList<>();
    for (RemoteQueue one : figures) {
      Topology.Queue queue =
          there.getOrDefault(one.vhost(), new Topology()).queues().get(one.name());
      if (one.messages() > 0 && queue != null && !queue.isTemporary()) {

        all.add(new Migrations.Tally(one.vhost(), one.name(), 0, 0, 0, one.messages(), 0));
      }
    }
    return all;
  }

  private boolean hasStayedEmpty(Migration migration) {
    if (emptyRevision != migration.revision()) {
      emptyRevision = migration.revision();
      emptyNanos = System.nanoTime();
      retainedRevision = -1;
    }
    return System.nanoTime() - emptyNanos > EMPTY_NANOS;
  }

  /** Whether its messages can cross, and so have to. */
  private static boolean counts(Topology.Queue queue) {
    return !queue.isTemporary() && !queue.isStream();
  }

  /** What RabbitMQ still has; null if nothing. */
  private @Nullable String inRabbit(
      Migration migration, Map<String, Topology> there, Reading figures) throws IOException {
    if (figures.connections() > 0 && migration.force() == Force.NONE) {
      return "the clients of RabbitMQ";
    }
    for (RemoteQueue one : figures.queues()) {
      Topology.Queue queue =
          there.getOrDefault(one.vhost(), new Topology()).queues().get(one.name());
      boolean mayHaveMessages =
          one.messages() > 0 || downQueues.contains(new QueueName(one.vhost(), one.name()));
      if (mayHaveMessages && (queue == null || counts(queue))) {
        return messagesOf(one.vhost(), one.name());
      } else if (mayHaveMessages
          && queue != null
          && queue.isStream()
          && !migration.terms().leavesStreams()) {
        return messagesOf(one.vhost(), one.name())
            + ", a stream: delete it in RabbitMQ, or start again with --accept-harm";
      }
    }
    for (Migrations.Tally tally : Account.read(context.broker().catalog(), migration)) {
      if (tally.taken() != tally.stored()) {
        return messagesOf(tally.vhost(), tally.name()) + ", which are taken and not stored";
      }
    }
    for (Map.Entry<String, Topology> vhost : there.entrySet()) {
      List<String> names =
          vhost.getValue().queues().values().stream()
              .filter(Migrator::counts)
              .map(Topology.Queue::name)
              .toList();
      for (Map.Entry<String, Optional<Side.Counts>> reply :
          rabbit.probes().askAll(vhost.getKey(), names).entrySet()) {
        // A queue that is down may have messages.
        if (reply.getValue().map(counts -> counts.ready() > 0).orElse(true)) {
          return messagesOf(vhost.getKey(), reply.getKey());
        }
      }
    }
    return null;
  }

  private @Nullable String inQuorate(Migration migration, Reading figures) throws IOException {
    List<QueueDefinition> queues =
        quorate.queues(migration.vhosts()).stream()
            .filter(queue -> counts(Topology.Queue.of(queue)))
            .filter(queue -> !quorate.broker().isLost(queue.ref()))
            .toList();
    var all = quorate.stats(queues, STATS_SECONDS);
    Set<QueueName> filled =
        figures.queues().stream()
            .filter(one -> one.messages() > 0)
            .map(one -> new QueueName(one.vhost(), one.name()))
            .collect(Collectors.toSet());
    for (QueueDefinition queue : queues) {
      var stats = all.get(queue.ref().id());
      if (stats == null
          || stats.messages() > 0
          || filled.contains(new QueueName(queue.vhost(), Topology.reserveName(queue.name())))) {
        return messagesOf(queue.vhost(), queue.name());
      }
    }
    return null;
  }

  private static String messagesOf(String vhost, String queue) {
    return "the messages of " + new QueueName(vhost, queue);
  }

  private void endAtOnce(Migration migration) throws IOException {
    end(migration);
    try {
      Map<String, Topology> there = rabbit.read();
      account.save(left(rabbit.figures(migration.vhosts()), there));
      tidyRabbit(there);
    } catch (IOException | RefusedException e) {
      LOG.info("the twins of the migration stay in RabbitMQ until they expire: {}", e.getMessage());
    }
  }

  private void end(Migration migration) throws IOException {
    removeTwins(quorate, quorate.read(migration.vhosts()));
    boolean isFinish = migration.phase() == Phase.FINISHING;
    for (List<String> name : migration.held()) {
      ParameterDefinition held =
          quorate.broker().catalog().parameter(name.get(0), name.get(1), name.get(2));
      if (held != null && held.isPaused() == isFinish) {
        quorate.change(new CatalogChange.PutParameter(held.withPaused(!isFinish)));
      }
    }
    Phase last = isFinish ? Phase.FINISHED : Phase.ABORTED;
    quorate.change(migration.with(last, Force.NONE).toChange());
    LOG.info("the migration from {} is {}", migration.rabbit(), last.label());
  }

  private void tidyRabbit(Map<String, Topology> there) throws IOException {
    for (Map.Entry<String, Topology> vhost : there.entrySet()) {
      Map<String, Topology.Queue> queues = vhost.getValue().queues();
      for (Topology.Queue queue : queues.values()) {
        String owner = queue.reserveOf();
        if (owner != null) {
          if (queues.containsKey(owner)) {
            new Rebinding(rabbit, vhost.getKey(), owner).fromReserve();
          }
          rabbit.deleteQueue(vhost.getKey(), queue.name());
        }
      }
    }
    removeTwins(rabbit, there);
    rabbit.deleteOwnExchanges();
  }

  private void removeTwins(Side side, Map<String, Topology> all) throws IOException {
    for (Map.Entry<String, Topology> vhost : all.entrySet()) {
      mirrorOf(vhost.getKey()).pruneTwins(new View(side, vhost.getValue(), false), Set.of());
    }
  }

  @Override
  public void close() {
    rabbit.close();
  }
}
