package io.quorate.chaos.fault;

import io.quorate.chaos.cluster.AdminApi;
import io.quorate.chaos.cluster.AdminApi.AdminException;
import io.quorate.chaos.cluster.AdminApi.QueueStatus;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Moves the queues of a workload between shards, beside all other faults. The history does not name
 * a move as a fault, so it is no excuse for a duplicate, a wrong flag or a wait.
 */
public final class QueueMover implements AutoCloseable {

  /** Longer than any faults keep a cluster from working. */
  private static final Duration STUCK_AFTER = Duration.ofMinutes(3);

  private static final Duration END_LIMIT = Duration.ofSeconds(60);

  private final Cluster cluster;
  private final FaultLog log;
  private final Random random;
  private final int wanted;
  private final Thread thread = new Thread(this::run, "mover");

  /** The target of each move that was asked for and not seen to end. */
  private final Map<String, Integer> targets = new HashMap<>();

  private volatile int arrived;
  private volatile long lastArrivalNanos = System.nanoTime();
  private volatile boolean isClosed;

  private QueueMover(Cluster cluster, FaultLog log, long seed, int wanted) {
    this.cluster = cluster;
    this.log = log;
    this.random = new Random(seed);
    this.wanted = wanted;
  }

  /**
   * @param wanted 0 to move nothing
   */
  public static QueueMover start(Cluster cluster, FaultLog log, long seed, int wanted) {
    QueueMover mover = new QueueMover(cluster, log, seed, wanted);
    if (wanted > 0) {
      mover.thread.start();
    }
    return mover;
  }

  public boolean needsMoreTime() {
    return arrived < wanted && System.nanoTime() - lastArrivalNanos < STUCK_AFTER.toNanos();
  }

  private void run() {
    while (!isClosed) {
      List<Integer> nodes = cluster.nodes();
      try {
        moveOne(cluster.admin(nodes.get(random.nextInt(nodes.size()))));
      } catch (AdminException e) {
        log.say("no queue moves: " + e.getMessage());
      }
      Await.pause(Duration.ofMillis(100 + random.nextInt(400)));
    }
  }

  private void moveOne(AdminApi node) throws AdminException {
    List<QueueStatus> queues = node.queues().stream().filter(one -> one.shard() >= 0).toList();
    for (QueueStatus queue : queues) {
      if (!queue.isMoving() && targets.remove(queue.name(), queue.shard())) {
        lastArrivalNanos = System.nanoTime();
        arrived = arrived + 1;
        log.say("queue %s has moved to shard %d".formatted(queue.name(), queue.shard()));
      }
    }
    if (queues.isEmpty()) {
      return;
    }
    QueueStatus queue = queues.get(random.nextInt(queues.size()));
    List<Integer> others =
        node.shards().stream()
            .map(AdminApi.Shard::id)
            .filter(shard -> shard >= 0 && shard != queue.shard())
            .toList();
    if (!queue.isMoving() && !others.isEmpty()) {
      int target = others.get(random.nextInt(others.size()));
      node.moveQueue(queue.name(), target);
      targets.put(queue.name(), target);
    }
    if (random.nextInt(10) == 0) {
      node.moveQueue(queue.name(), null);
    }
  }

  /** After the faults are healed: every move has to end. */
  @Override
  public void close() {
    if (wanted == 0) {
      return;
    }
    isClosed = true;
    boolean haveEnded =
        Await.isTrueWithin(
            END_LIMIT,
            () ->
                !thread.isAlive()
                    && AdminApi.askAny(cluster, cluster.nodes(), AdminApi::queues).stream()
                        .noneMatch(QueueStatus::isMoving));
    log.say(arrived + " queues have moved");
    if (!haveEnded) {
      log.reportMisbehaviour("a move has not ended after everything was healed");
    } else if (arrived < wanted) {
      log.reportMisbehaviour("expected %d moves of queues, got %d".formatted(wanted, arrived));
    }
  }
}
