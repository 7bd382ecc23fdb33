package io.quorate.chaos.backlog;

import io.quorate.admin.v1.TrashEntry;
import io.quorate.chaos.backlog.Incident.Absence;
import io.quorate.chaos.backlog.Incident.Kind;
import io.quorate.chaos.backlog.Incident.QueuePlan;
import io.quorate.chaos.backlog.judge.Evidence;
import io.quorate.chaos.backlog.judge.QueueBook;
import io.quorate.chaos.backlog.judge.Recovery;
import io.quorate.chaos.cluster.AdminApi;
import io.quorate.chaos.cluster.AdminApi.AdminException;
import io.quorate.chaos.cluster.AdminApi.QueueStatus;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.LoopDisk;
import io.quorate.chaos.cluster.NodeSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Plays one incident as its applications and its operator. The steps follow each other, so the
 * judge knows exactly which messages a purge or a limit may remove.
 */
public final class IncidentPlayer {
  private static final long MIB = 1 << 20;
  static final long FREE_LIMIT = 48 * MIB;
  private static final Duration LIMIT = Duration.ofMinutes(2);

  /** So many batches are more than stay in memory, and a restore needs several steps for them. */
  private static final int RESTORED_BATCHES = 5;

  /** The thresholds are scaled down with the disks, and the queues stay in their drawn shards. */
  public static final Map<String, String> SETTINGS =
      Map.of(
          NodeSettings.DISK_FREE_LIMIT, "" + FREE_LIMIT,
          NodeSettings.SNAPSHOT_BYTES, "4MiB",
          NodeSettings.PAGE_OUT_BYTES, "4MiB",
          NodeSettings.BALANCE_INTERVAL, "0s");

  private final Cluster cluster;
  private final Evidence evidence;
  private final Consumer<String> log;
  private final String name;
  private final Incident incident;
  private final AdminApi admin;
  private final List<QueueBook> queues = new ArrayList<>();

  /** These messages are consumed at once, so they do not count towards the backlog. */
  private int sentForMistake;

  /** The name is also that of the incident's exchange. */
  public IncidentPlayer(
      Cluster cluster, Evidence evidence, Consumer<String> log, String name, Incident incident) {
    this.cluster = cluster;
    this.evidence = evidence;
    this.log = log;
    this.name = name;
    this.incident = incident;
    this.admin = cluster.admin(incident.clientNode());
  }

  /** Returns whether the incident was played to its end. If not, the evidence says why. */
  public boolean play() {
    log.accept(name + ": " + incident);
    return Attempt.run(evidence, name, this::playSteps);
  }

  private void playSteps()
      throws IOException, TimeoutException, InterruptedException, AdminException {
    growBacklog();
    shrinkDisks();
    if (incident.kind() != Kind.ABSENT_NODE) {
      fillDisks();
    }
    List<Integer> absent = takeNodeAway();
    if (incident.kind() == Kind.ABSENT_NODE) {
      passOtherMessages();
    }
    watchRecovery(name + " (" + incident.kind() + ")", absent, applyRemedies());
    drainCopyOfNode();
    releaseDisks();
  }

  private BookedClient connect() throws IOException, TimeoutException {
    return new BookedClient(cluster, incident.clientNode());
  }

  private QueueBook declare(BookedClient client, String exchange, int shard) throws IOException {
    QueueBook queue = evidence.addQueue(exchange + "-queue-" + evidence.queues().size());
    client.declare(exchange, queue);
    moveToShard(queue, shard);
    return queue;
  }

  private void moveToShard(QueueBook queue, int shard) {
    Await.until(
        queue.name() + " is in shard " + shard,
        LIMIT,
        () -> {
          QueueStatus status = admin.queue(queue.name());
          if (status.shard() != shard && !status.isMoving()) {
            admin.moveQueue(queue.name(), shard);
          }
          return status.shard() == shard && !status.isMoving();
        });
  }

  /**
   * The consumers take the first messages and stop. The disk tells the size, since queues may share
   * bodies.
   */
  private void growBacklog()
      throws IOException, AdminException, TimeoutException, InterruptedException {
    try (BookedClient client = connect()) {
      for (QueuePlan plan : incident.queues()) {
        queues.add(declare(client, name, plan.shard()));
      }
      client.publishBatch(name, queues);
      if (admin.hasTrash()) {
        makeAndUndoMistake(client, queues.get(0));
      }
      for (QueueBook queue : queues) {
        client.consumeDownTo(queue, 0);
      }
      long bytes = incident.backlogMib() * MIB;
      while (sentBytes() * queues.size() < bytes
          || (sentBytes() < bytes
              && DiskUse.measure(cluster, incident.node()).storedBytes() < bytes)) {
        client.publishBatch(name, queues);
      }
    }
    log.accept("each queue has got %d MiB".formatted(sentBytes() / MIB));
  }

  /** The later messages reach a deleted queue only if its binding has returned too. */
  private void makeAndUndoMistake(BookedClient client, QueueBook queue)
      throws IOException, InterruptedException, AdminException {
    // A node notices only after a moment that the last incident has released its disk.
    for (int node : cluster.nodes()) {
      Await.until(
          "node " + node + " has room for a trash",
          LIMIT,
          () -> cluster.admin(node).canUndoPurge(queue.name()));
    }
    while (queue.sent() < RESTORED_BATCHES * BookedClient.BATCH) {
      client.publishBatch(name, queues);
      sentForMistake += BookedClient.BATCH;
    }
    client.makeMistake(incident.mistake(), queue);
    if (!Await.isTrueWithin(LIMIT, () -> restore(queue).equals("restored"))) {
      throw new IOException(
          "expected the restore of %s, got %s".formatted(queue.name(), admin.listTrash()));
    }
    queue.onRestored();
    consumeAll(client, queue);
    moveToShard(queue, incident.queues().get(0).shard());
    log.accept("the trash has returned the messages of " + queue.name());
  }

  private String restore(QueueBook queue) throws AdminException {
    TrashEntry entry =
        admin.listTrash().stream()
            .filter(one -> one.getQueue().equals(queue.name()) && one.getMessages() > 0)
            .findFirst()
            .orElseThrow();
    return admin.restoreTrash(entry.getId());
  }

  private long sentBytes() {
    return (long) (queues.get(0).sent() - sentForMistake) * BookedClient.BODY_BYTES;
  }

  /**
   * The disks get their sizes only now, so that their room does not depend on the size of the logs.
   */
  private void shrinkDisks() {
    long room = incident.backlogMib() * MIB / (incident.kind() == Kind.ABSENT_NODE ? 2 : 16);
    long fullest =
        cluster.nodes().stream()
            .mapToLong(node -> cluster.disk(node).usedBytes())
            .max()
            .orElseThrow();
    for (int node : cluster.nodes()) {
      long size = fullest + room + FREE_LIMIT + incident.extraMibOf(node) * MIB;
      LoopDisk disk = cluster.disk(node);
      disk.fill(size - disk.usedBytes());
      log.accept(
          "node %d has a disk of %d MiB, with %d MiB free"
              .formatted(node, size / MIB, disk.freeBytes() / MIB));
    }
  }

  private void releaseDisks() {
    cluster.nodes().forEach(node -> cluster.disk(node).release());
  }

  /** A cluster that raises no alarm fills its small disks, and then a publish fails. */
  private void fillDisks()
      throws IOException, AdminException, TimeoutException, InterruptedException {
    try (BookedClient client = connect()) {
      if (incident.kind() == Kind.BLOCKED_PUBLISHER) {
        client.leaveAtDiskAlarm();
        while (!client.hasLeftAtAlarm()) {
          client.publishBatch(name, queues);
        }
        log.accept("a disk alarm has blocked the publisher");
        return;
      }
      while (!isSittingOut()) {
        client.publishBatch(name, queues);
      }
      long end = sentBytes() + sentBytes() / 16;
      while (sentBytes() < end) {
        client.publishBatch(name, queues);
      }
    }
    log.accept("node " + incident.node() + " is low on disk, and sits out");
  }

  /** A node sits out a moment after its alarm, unless it frees some room meanwhile. */
  private boolean isSittingOut() throws AdminException {
    return admin.namesProblem("low_disk")
        && Await.isTrueWithin(Duration.ofSeconds(3), () -> admin.namesProblem("no_spare_replica"));
  }

  private List<Integer> takeNodeAway() {
    if (incident.absence() == Absence.NONE) {
      return List.of();
    }
    if (incident.absence() == Absence.KILLED) {
      cluster.kill(incident.node());
    } else {
      cluster.stop(incident.node());
    }
    log.accept("node " + incident.node() + " is away");
    return List.of(incident.node());
  }

  /**
   * A quarter of the backlog passes each shard. Its log does not keep that much on a small disk.
   */
  private void passOtherMessages()
      throws IOException, TimeoutException, InterruptedException, AdminException {
    for (int shard : shards()) {
      try (BookedClient client = connect()) {
        String exchange = name + "-live-" + shard;
        QueueBook live = declare(client, exchange, shard);
        while ((long) live.sent() * BookedClient.BODY_BYTES < incident.backlogMib() * MIB / 4) {
          client.publishBatch(exchange, List.of(live));
          client.consumeDownTo(live, 0);
        }
        drain(client, live);
      }
    }
  }

  private List<Integer> shards() {
    return incident.queues().stream().map(QueuePlan::shard).distinct().toList();
  }

  /** Returns the bytes that may remain in each queue. */
  private List<Long> applyRemedies() throws IOException, TimeoutException, AdminException {
    List<Long> waitingBytes = new ArrayList<>();
    try (BookedClient client = connect()) {
      for (int i = 0; i < queues.size(); i++) {
        QueuePlan plan = incident.queues().get(i);
        QueueBook queue = queues.get(i);
        int kept = (queue.sent() - sentForMistake) * plan.keptPercent() / 100;
        switch (plan.remedy()) {
          case NONE -> {}
          case PURGE -> client.purge(queue);
          case CONSUMER -> client.consumeDownTo(queue, kept);
          case LIMIT -> {
            admin.limitQueue(queue.name(), kept, "drop-head");
            queue.onLimited(kept);
          }
        }
        waitingBytes.add((long) kept * BookedClient.BODY_BYTES);
      }
    }
    return waitingBytes;
  }

  private void watchRecovery(String after, List<Integer> absent, List<Long> waitingBytes) {
    absent.forEach(cluster::start);
    log.accept("waits for health and space after " + after);
    List<Recovery> recoveries = RecoveryWatch.watch(cluster, admin, after, absent, waitingBytes);
    evidence.recoveries().addAll(recoveries);
    recoveries.forEach(recovery -> log.accept("node " + recovery.node() + ": " + recovery.last()));
    if (!recoveries.stream().allMatch(Recovery::isHealthy)) {
      log.accept("the run has failed, and enlarges the disks so that it can still look for losses");
      cluster.heal();
    }
  }

  /**
   * The node leads, so the messages come from its copy. After an absence it also stands in for
   * another node.
   */
  private void drainCopyOfNode()
      throws IOException, TimeoutException, InterruptedException, AdminException {
    List<Integer> absent =
        incident.kind() == Kind.ABSENT_NODE ? List.of(incident.thirdNode()) : List.of();
    emptyTrash();
    absent.forEach(cluster::stop);
    try (BookedClient client = connect()) {
      client.publishBatch(name, queues);
      for (QueueBook queue : queues) {
        cluster.replicas().makeLeader(admin.queue(queue.name()).shard(), incident.node(), LIMIT);
        drain(client, queue);
      }
    }
    // The last batch can have pushed out messages that were older than their queue's limit.
    emptyTrash();
    watchRecovery("the drain of " + name, absent, List.of());
  }

  /** All space has to return after the drain, also that which the trash had room for. */
  private void emptyTrash() throws AdminException {
    for (TrashEntry entry : admin.listTrash()) {
      if (entry.getRemaining() > 0) {
        admin.dropTrash(entry.getId());
      }
    }
  }

  private void drain(BookedClient client, QueueBook queue) throws IOException, AdminException {
    consumeAll(client, queue);
    queue.onDrained();
  }

  /** A message that was on its way to a cancelled consumer returns to the queue. */
  private void consumeAll(BookedClient client, QueueBook queue) throws IOException, AdminException {
    client.consumeDownTo(queue, 0);
    long deadline = System.nanoTime() + LIMIT.toNanos();
    while (!admin.queue(queue.name()).isEmpty()) {
      if (System.nanoTime() > deadline) {
        throw new IOException("expected an empty queue, got " + admin.queue(queue.name()));
      }
      Await.pause(Duration.ofMillis(200));
      client.consumeDownTo(queue, 0);
    }
  }
}
