package io.quorate.admin.service;

import io.quorate.admin.service.QueueStatsCollector.Figures;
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
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a migration. Figures leave out its own connections and consumers.
 *
 * @param readAt when the figures of RabbitMQ were read; 0 without any
 * @param queues first those with problems, then those with the most messages and consumers
 * @param clients some of those that RabbitMQ still has
 * @param account first the queues that do not balance
 */
public record MigrationView(
    String source,
    String phase,
    long startedAt,
    long readAt,
    List<String> problems,
    MigrationSide rabbitmq,
    MigrationSide quorate,
    List<MigratedQueue> queues,
    List<String> clients,
    List<MigrationTally> account) {

  private static final int MAX_QUEUES = 1_000;

  private static final Comparator<MigratedQueue> ORDER =
      Comparator.comparing((MigratedQueue queue) -> queue.problem() == null)
          .thenComparingLong(queue -> -queue.rabbitmq().messages() - queue.quorate().messages())
          .thenComparingInt(queue -> -queue.rabbitmq().consumers() - queue.quorate().consumers())
          .thenComparing(MigratedQueue::vhost)
          .thenComparing(MigratedQueue::name);

  /** One of the brokers, or a queue in it, which has no connections. */
  public record MigrationSide(int connections, int consumers, long messages) {

    private static final MigrationSide NONE = new MigrationSide(0, 0, 0);

    private static MigrationSide sum(int connections, Collection<MigrationSide> queues) {
      return new MigrationSide(
          connections,
          queues.stream().mapToInt(MigrationSide::consumers).sum(),
          queues.stream().mapToLong(MigrationSide::messages).sum());
    }
  }

  public record MigratedQueue(
      String vhost,
      String name,
      String direction,
      long moved,
      MigrationSide rabbitmq,
      MigrationSide quorate,
      @Nullable String problem) {}

  /** As {@link Migrations.Tally}. */
  public record MigrationTally(
      String vhost, String name, long taken, long stored, long returned, long left, long dropped) {
    private static MigrationTally of(Migrations.Tally one) {
      return new MigrationTally(
          one.vhost(),
          one.name(),
          one.taken(),
          one.stored(),
          one.returned(),
          one.left(),
          one.dropped());
    }
  }

  private record Name(String vhost, String queue) {}

  static MigrationView of(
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
      there.put(
          new Name(queue.vhost(), queue.name()),
          new MigrationSide(0, queue.consumers(), queue.messages()));
    }
    Map<Name, MigrationSide> here = new HashMap<>();
    for (Figures one : figures) {
      Name name = new Name(one.queue().vhost(), one.queue().name());
      here.put(name, side(one.stats(), ownConsumers(crossings.get(name))));
      if (one.stats() == null) {
        problems.add("the figures of Quorate are incomplete: " + one.problem());
      }
    }
    return new MigrationView(
        state.source(),
        state.phase().label(),
        state.startedAtMs(),
        reading.atMs(),
        problems.stream().distinct().toList(),
        MigrationSide.sum(reading.connections(), there.values()),
        MigrationSide.sum(connections, here.values()),
        queues(there, here, crossings, reasons),
        reading.clients(),
        state.account().stream().map(MigrationTally::of).toList());
  }

  private static int ownConsumers(@Nullable Crossing crossing) {
    return crossing == null
        ? 0
        : (crossing.direction().equals("push") ? 1 : 0) + (crossing.hasGate() ? 1 : 0);
  }

  private static MigrationSide side(@Nullable QueueStats stats, int ownConsumers) {
    return stats == null
        ? MigrationSide.NONE
        : new MigrationSide(0, Math.max(0, stats.consumers() - ownConsumers), stats.messages());
  }

  private static List<MigratedQueue> queues(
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
      queues.add(
          new MigratedQueue(
              name.vhost(),
              name.queue(),
              crossing.direction(),
              crossing.moved(),
              there.getOrDefault(name, MigrationSide.NONE),
              here.getOrDefault(name, MigrationSide.NONE),
              reasons.get(name)));
    }
    return queues.stream().sorted(ORDER).limit(MAX_QUEUES).toList();
  }
}
