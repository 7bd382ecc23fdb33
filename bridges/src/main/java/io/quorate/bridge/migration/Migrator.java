package io.quorate.bridge.migration;

import io.quorate.bridge.Context;
import io.quorate.bridge.migration.Mirror.View;
import io.quorate.raftqueue.api.CatalogChange;
import io.quorate.raftqueue.api.ParameterDefinition;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.api.admin.Migrations.Force;
import io.quorate.raftqueue.api.admin.Migrations.Phase;
import io.quorate.raftqueue.api.admin.Migrations.Reading;
import io.quorate.raftqueue.api.admin.Migrations.RemoteQueue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of the migration that the leader of the catalog runs: it mirrors definitions, reads
 * RabbitMQ's figures, and ends the migration when the broker that is given up is empty. It stores
 * nothing else, so another node can take over at any time. For one thread.
 */
final class Migrator implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Migrator.class);

  private static final long FIGURES_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** RabbitMQ renews its figures of unacknowledged messages and connections every five seconds. */
  private static final long EMPTY_NANOS = TimeUnit.SECONDS.toNanos(6);

  private static final int STATS_SECONDS = 10;
  private static final int MAX_PROBLEMS = 50;

  /** What follows from a round. */
  record Result(@Nullable Reading reading, List<String> problems) {
    static final Result NONE = new Result(null, List.of());
  }

  private final Rabbit address;
  private final RabbitSide rabbit;
  private final QuorateSide quorate;
  private final Map<String, Mirror> mirrors = new HashMap<>();

  private @Nullable Reading reading;
  private Set<List<String>> downQueues = Set.of();
  private long readNanos;

  /** The revision of the migration in which the broker was found empty, and since when. */
  private long emptyRevision = -1;

  private long emptyNanos;

  Migrator(Context context, Rabbit address) {
    this.address = address;
    this.rabbit = new RabbitSide(context, address);
    this.quorate = new QuorateSide(context.broker());
  }

  Rabbit rabbit() {
    return address;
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
      emptyRevision = -1;
    }
    return new Result(reading, problems.stream().limit(MAX_PROBLEMS).toList());
  }

  private void run(Migration migration, List<String> problems) throws IOException {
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
      Mirror mirror = mirrors.computeIfAbsent(vhost.getKey(), Mirror::new);
      mirror.update(
          new View(rabbit, vhost.getValue(), phase == Phase.ABORTING),
          new View(quorate, local, phase == Phase.FINISHING));
      problems.addAll(mirror.problems());
    }
    Reading figures = reading;
    if (figures == null
        || phase != Phase.RUNNING
        || System.nanoTime() - readNanos > FIGURES_NANOS) {
      figures = rabbit.figures(List.copyOf(there.keySet()));
      reading = figures;
      downQueues = rabbit.downQueues(there);
      readNanos = System.nanoTime();
    }
    for (List<String> queue : downQueues) {
      problems.add(
          "queue '%s' in vhost '%s' is down in RabbitMQ, so its messages cannot cross"
              .formatted(queue.get(1), queue.get(0)));
    }
    if (phase != Phase.RUNNING) {
      String obstacle =
          phase == Phase.FINISHING ? inRabbit(migration, there, figures) : inQuorate(migration);
      if (obstacle != null) {
        problems.add(0, "the end waits for " + obstacle);
        emptyRevision = -1;
      } else if (hasStayedEmpty(migration)) {
        removeTwins(rabbit, there);
        rabbit.deleteOwnExchanges();
        end(migration);
      }
    }
  }

  private boolean hasStayedEmpty(Migration migration) {
    if (emptyRevision != migration.revision()) {
      emptyRevision = migration.revision();
      emptyNanos = System.nanoTime();
    }
    return System.nanoTime() - emptyNanos > EMPTY_NANOS;
  }

  /** Whether its messages can cross, and so have to. */
  private static boolean counts(Topology.Queue queue) {
    return queue.canBeCopied() && !queue.isStream();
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
          one.messages() > 0 || downQueues.contains(List.of(one.vhost(), one.name()));
      if (mayHaveMessages && (queue == null || counts(queue))) {
        return messagesOf(one.vhost(), one.name());
      }
    }
    for (Map.Entry<String, Topology> vhost : there.entrySet()) {
      List<String> names =
          vhost.getValue().queues().values().stream()
              .filter(Migrator::counts)
              .map(Topology.Queue::name)
              .toList();
      while (!names.isEmpty()) {
        Map<String, Optional<Side.Counts>> replies = rabbit.probes().ask(vhost.getKey(), names);
        for (Map.Entry<String, Optional<Side.Counts>> reply : replies.entrySet()) {
          // A queue that is down may have messages.
          if (reply.getValue().map(counts -> counts.ready() > 0).orElse(true)) {
            return messagesOf(vhost.getKey(), reply.getKey());
          }
        }
        names = names.subList(replies.size(), names.size());
      }
    }
    return null;
  }

  private @Nullable String inQuorate(Migration migration) throws IOException {
    List<QueueDefinition> queues =
        quorate.queues(migration.vhosts()).stream()
            .filter(queue -> counts(Topology.Queue.of(queue)))
            .filter(queue -> !quorate.broker().isLost(queue.ref()))
            .toList();
    var all = quorate.stats(queues, STATS_SECONDS);
    for (QueueDefinition queue : queues) {
      var stats = all.get(queue.ref().id());
      if (stats == null || stats.messages() > 0) {
        return messagesOf(queue.vhost(), queue.name());
      }
    }
    return null;
  }

  private static String messagesOf(String vhost, String queue) {
    return "the messages of queue '%s' in vhost '%s'".formatted(queue, vhost);
  }

  private void endAtOnce(Migration migration) throws IOException {
    end(migration);
    try {
      removeTwins(rabbit, rabbit.read());
      rabbit.deleteOwnExchanges();
    } catch (IOException | RefusedException e) {
      LOG.info("the twins of the migration stay in RabbitMQ until they expire: {}", e.getMessage());
    }
  }

  private void end(Migration migration) throws IOException {
    removeTwins(quorate, quorate.read(migration.vhosts()));
    boolean isFinish = migration.phase() == Phase.FINISHING;
    if (isFinish) {
      for (List<String> name : migration.held()) {
        ParameterDefinition held =
            quorate.broker().catalog().parameter(name.get(0), name.get(1), name.get(2));
        if (held != null && held.isPaused()) {
          quorate.change(new CatalogChange.PutParameter(held.withPaused(false)));
        }
      }
    }
    Phase last = isFinish ? Phase.FINISHED : Phase.ABORTED;
    quorate.change(migration.with(last, Force.NONE).toChange());
    LOG.info("the migration from {} is {}", address, last.label());
  }

  private static void removeTwins(Side side, Map<String, Topology> all) throws IOException {
    for (Map.Entry<String, Topology> vhost : all.entrySet()) {
      new Mirror(vhost.getKey()).pruneTwins(new View(side, vhost.getValue(), false), Set.of());
    }
  }

  @Override
  public void close() {
    rabbit.close();
  }
}
