package io.quorate.bridge.migration;

import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.migration.Lane.Direction;
import io.quorate.bridge.migration.Lane.Kind;
import io.quorate.bridge.migration.Side.Counts;
import io.quorate.raftqueue.api.Catalog;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.QueueStats;
import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.api.admin.Migrations;
import io.quorate.raftqueue.api.admin.Migrations.Phase;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The bridges of the queues that this node leads. A queue that rests has none, so it costs RabbitMQ
 * no channel. For one thread.
 */
final class Crossings implements AutoCloseable {

  /** What follows from a round. */
  record Result(List<BridgeSpec> specs, List<Migrations.Crossing> report, List<String> problems) {
    static final Result NONE = new Result(List.of(), List.of(), List.of());
  }

  /** Questions to RabbitMQ in one round. */
  private static final int MAX_PROBES = 200;

  private static final int STATS_SECONDS = 2;

  private final Context context;
  private final Rabbit rabbit;
  private final long revision;
  private final QuorateSide quorate;
  private final Probes probes;
  private final long startNanos = System.nanoTime();
  private final Map<String, String> problems = new HashMap<>();
  private Map<Long, Led> queues = new HashMap<>();

  /** A queue that this node leads. */
  private final class Led {
    final QueueDefinition queue;
    final Topology.Queue plain;
    final Lane lane = new Lane();
    final QueueSettings settings;
    Kind kind;
    long dueMs;
    @Nullable BridgeSpec spec;

    Led(QueueDefinition queue) {
      this.queue = queue;
      this.plain = Topology.Queue.of(queue);
      this.settings = catalog().settings(queue);
      Kind shared = settings.singleActiveConsumer() ? Kind.ORDERED : Kind.SHARED;
      this.kind = plain.isShared() ? shared : plain.isTemporary() ? Kind.TEMPORARY : Kind.TWIN;
    }

    String remote() {
      String original = plain.original();
      return original != null
          ? original
          : kind == Kind.TEMPORARY ? Topology.ownName(queue.name()) : queue.name();
    }

    void decide(Phase phase, @Nullable Counts there) {
      Direction before = lane.direction();
      lane.decide(kind, phase, there, nowMs());
      Direction now = lane.direction();
      if (now != before) {
        spec =
            now == Direction.REST
                ? null
                : new Crossing(rabbit, queue.vhost(), queue.name(), remote(), kind, now, lane)
                    .toSpec(settings);
      }
      if (there == null && plain.isTemporary()) {
        // At the end, an auto-delete queue without a twin may have messages under its own name.
        boolean triesName = kind == Kind.TEMPORARY && phase != Phase.RUNNING && plain.canBeCopied();
        kind = triesName ? Kind.SHARED : Kind.TEMPORARY;
      }
    }
  }

  Crossings(Context context, Migration migration) {
    this.context = context;
    this.rabbit = migration.rabbit();
    this.revision = migration.revision();
    this.quorate = new QuorateSide(context.broker());
    this.probes = new Probes(context, rabbit);
  }

  /** Each {@code migrate start} begins all bridges anew, also one that a message has stopped. */
  boolean isFor(Migration migration) {
    return migration.rabbit().equals(rabbit)
        && (migration.revision() == revision || migration.phase() != Phase.RUNNING);
  }

  @Override
  public void close() {
    probes.close();
  }

  private Catalog catalog() {
    return context.broker().catalog();
  }

  private long nowMs() {
    return (System.nanoTime() - startNanos) / 1_000_000;
  }

  Result update(Migration migration) {
    Map<Long, Led> led = new HashMap<>();
    for (QueueDefinition queue : quorate.queues(migration.vhosts())) {
      if (context.leads().test(queue.ref().shard()) && !queue.type().equals("stream")) {
        Led known = queues.get(queue.ref().id());
        led.put(queue.ref().id(), known == null ? new Led(queue) : known);
      }
    }
    queues = led;
    probes.closeIdle();
    Map<String, List<Led>> due =
        observe(migration.phase()).stream()
            .sorted(Comparator.comparingLong(one -> one.dueMs))
            .limit(MAX_PROBES)
            .collect(
                Collectors.groupingBy(
                    one -> one.queue.vhost(), LinkedHashMap::new, Collectors.toList()));
    problems.keySet().retainAll(due.keySet());
    due.forEach((vhost, some) -> decide(vhost, some, migration.phase()));
    return result();
  }

  /** Returns the queues whose direction is due. */
  private List<Led> observe(Phase phase) {
    List<Led> due = new ArrayList<>();
    Map<Integer, List<QueueDefinition>> byShard =
        queues.values().stream()
            .map(one -> one.queue)
            .collect(Collectors.groupingBy(queue -> queue.ref().shard()));
    for (List<QueueDefinition> ofShard : byShard.values()) {
      Map<Long, QueueStats> all;
      try {
        all = quorate.stats(ofShard, STATS_SECONDS);
      } catch (IOException | RefusedException withoutLeader) {
        continue; // the bridges stay as they are, until another node leads
      }
      long now = nowMs();
      all.forEach(
          (id, stats) -> {
            Led one = queues.get(id);
            if (one != null && observe(one, stats, phase, now)) {
              due.add(one);
            }
          });
    }
    return due;
  }

  private boolean observe(Led one, QueueStats stats, Phase phase, long now) {
    one.lane.observe(new Counts(stats.ready(), stats.consumers()), stats.received(), now);
    boolean expires = one.settings.expires() != QueueSettings.UNLIMITED;
    one.dueMs = one.lane.dueMs(one.kind, phase, expires, now);
    boolean cannotHaveTwin =
        one.plain.isTemporary()
            && (phase == Phase.RUNNING || !one.plain.canBeCopied())
            && one.spec == null
            && catalog().bindings(one.queue).isEmpty();
    return one.dueMs <= now && !cannotHaveTwin;
  }

  private void decide(String vhost, List<Led> due, Phase phase) {
    // RabbitMQ's exclusive queues answer no question. Their twins end with them.
    List<String> names =
        due.stream().filter(one -> one.kind != Kind.TWIN).map(Led::remote).toList();
    Map<String, Optional<Counts>> replies;
    try {
      replies = names.isEmpty() ? Map.of() : probes.ask(vhost, names);
      problems.remove(vhost);
    } catch (IOException e) {
      problems.put(vhost, String.valueOf(e.getMessage()));
      due.forEach(one -> one.decide(phase, null));
      return;
    }
    for (Led one : due) {
      Optional<Counts> reply =
          one.kind == Kind.TWIN ? Optional.of(Counts.NONE) : replies.get(one.remote());
      if (reply != null) {
        one.decide(phase, reply.orElse(null));
      }
    }
  }

  private Result result() {
    List<BridgeSpec> specs = new ArrayList<>();
    List<Migrations.Crossing> report = new ArrayList<>();
    for (Led one : queues.values()) {
      if (one.spec != null) {
        specs.add(one.spec);
      }
      if (one.spec != null || one.lane.moved.get() > 0) {
        String direction = one.lane.direction().name().toLowerCase(Locale.ROOT);
        report.add(
            new Migrations.Crossing(
                one.queue.vhost(), one.queue.name(), direction, one.lane.moved.get()));
      }
    }
    return new Result(specs, report, List.copyOf(problems.values()));
  }
}
