package io.quorate.admin.service;

import io.quorate.admin.Protos;
import io.quorate.admin.service.QueueStatsCollector.Figures;
import io.quorate.admin.v1.MigratedQueue;
import io.quorate.admin.v1.Migration;
import io.quorate.admin.v1.MigrationSide;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.admin.Migrations;
import io.quorate.raftqueue.api.admin.Migrations.Crossing;
import io.quorate.raftqueue.api.admin.Migrations.Reading;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Sums up the progress of a migration. Figures leave out its own connections and consumers. */
final class MigrationProgress {

  private static final int MAX_QUEUES = 1_000;

  private static final Comparator<MigratedQueue> ORDER =
      Comparator.comparing((MigratedQueue queue) -> !queue.hasProblem())
          .thenComparingLong(
              queue -> -queue.getRabbitmq().getMessages() - queue.getQuorate().getMessages())
          .thenComparingInt(
              queue -> -queue.getRabbitmq().getConsumers() - queue.getQuorate().getConsumers())
          .thenComparing(MigratedQueue::getVhost)
          .thenComparing(MigratedQueue::getName);

  private static final MigrationSide UNKNOWN = MigrationSide.getDefaultInstance();

  private record Name(String vhost, String queue) {}

  private MigrationProgress() {}

  static Migration of(
      Migrations.State state,
      List<Migrations.Report> reports,
      List<Bridges.Status> bridges,
      List<Figures> figures,
      int connections) {
    Reading reading = new Reading(0, 0, List.of(), List.of());
    List<String> problems = new ArrayList<>(state.losses());
    Map<Name, Crossing> crossings = new HashMap<>();
    for (Migrations.Report report : reports) {
      if (report.reading() != null && report.reading().atMs() > reading.atMs()) {
        reading = report.reading();
      }
      problems.addAll(report.problems());
      report.crossings().forEach(one -> crossings.put(new Name(one.vhost(), one.name()), one));
    }
    Map<Name, String> reasons = new HashMap<>();
    for (Bridges.Status bridge : bridges) {
      if (bridge.kind().equals(Migrations.COMPONENT) && !bridge.reason().isEmpty()) {
        reasons.put(new Name(bridge.vhost(), bridge.name()), bridge.reason());
      }
    }
    Map<Name, MigrationSide> there = new HashMap<>();
    for (Migrations.RemoteQueue queue : reading.queues()) {
      MigrationSide side = side(queue.consumers(), queue.messages());
      there.put(
          new Name(queue.vhost(), queue.name()),
          queue.isUncounted() ? side.toBuilder().clearMessages().build() : side);
    }
    Map<Name, MigrationSide> here = new HashMap<>();
    for (Figures one : figures) {
      Name name = new Name(one.queue().vhost(), one.queue().name());
      QueueStats stats = one.stats();
      if (stats == null) {
        here.put(name, UNKNOWN);
        problems.add("the figures of Quorate are incomplete: " + one.problem());
      } else {
        int consumers = Math.max(0, stats.consumers() - ownConsumers(crossings.get(name)));
        here.put(name, side(consumers, stats.messages()));
      }
    }
    boolean isRead = reading.atMs() != 0;
    Migration.Builder migration = Migration.newBuilder();
    state.account().forEach(tally -> Protos.fill(tally, migration.addAccountBuilder()));
    return migration
        .setSource(state.source())
        .setPhase(state.phase().label())
        .setStartedAt(state.startedAtMs())
        .setReadAt(reading.atMs())
        .addAllProblems(problems.stream().distinct().toList())
        .setRabbitmq(isRead ? sum(reading.connections(), there.values()) : UNKNOWN)
        .setQuorate(state.phase().isOver() ? UNKNOWN : sum(connections, here.values()))
        .addAllQueues(queues(isRead, there, here, crossings, reasons))
        .addAllClients(reading.clients())
        .build();
  }

  private static int ownConsumers(@Nullable Crossing crossing) {
    return crossing == null
        ? 0
        : (crossing.direction().equals("push") ? 1 : 0) + (crossing.hasGate() ? 1 : 0);
  }

  private static MigrationSide side(int consumers, long messages) {
    return MigrationSide.newBuilder()
        .setConnections(0)
        .setConsumers(consumers)
        .setMessages(messages)
        .build();
  }

  private static MigrationSide sum(int connections, Collection<MigrationSide> queues) {
    MigrationSide.Builder sum = MigrationSide.newBuilder().setConnections(connections);
    if (queues.stream().allMatch(MigrationSide::hasConsumers)) {
      sum.setConsumers(queues.stream().mapToInt(MigrationSide::getConsumers).sum());
    }
    if (queues.stream().allMatch(MigrationSide::hasMessages)) {
      sum.setMessages(queues.stream().mapToLong(MigrationSide::getMessages).sum());
    }
    return sum.build();
  }

  private static List<MigratedQueue> queues(
      boolean isRead,
      Map<Name, MigrationSide> there,
      Map<Name, MigrationSide> here,
      Map<Name, Crossing> crossings,
      Map<Name, String> reasons) {
    Set<Name> names = new HashSet<>(there.keySet());
    names.addAll(here.keySet());
    List<MigratedQueue> queues = new ArrayList<>();
    for (Name name : names) {
      Crossing crossing =
          crossings.getOrDefault(name, new Crossing(name.vhost(), name.queue(), "rest", 0, false));
      MigratedQueue.Builder queue =
          MigratedQueue.newBuilder()
              .setVhost(name.vhost())
              .setName(name.queue())
              .setDirection(crossing.direction())
              .setRabbitmq(there.getOrDefault(name, isRead ? side(0, 0) : UNKNOWN))
              .setQuorate(here.getOrDefault(name, side(0, 0)));
      if (!queue.getQuorate().equals(UNKNOWN)) {
        queue.setMoved(crossing.moved());
      }
      Optional.ofNullable(reasons.get(name)).ifPresent(queue::setProblem);
      queues.add(queue.build());
    }
    return queues.stream().sorted(ORDER).limit(MAX_QUEUES).toList();
  }
}
