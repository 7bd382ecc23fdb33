package io.quorate.raftqueue.simulation.liveness;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.memory.PublisherBudget;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.cluster.ClusterParts;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * A connection to one node that uses one shard. An ordinary one publishes a small message, waits
 * for the confirm and then for a delivery, and rests. A greedy one publishes whatever it may.
 */
final class Client {
  private static final int GREEDY_WINDOW = 1_000;
  private static final int FANOUT_QUEUES = 2_000;
  private static final int SMALL_WORK_US = 20;
  private static final int GREEDY_WORK_US = 10_000;

  private static final Message SMALL = message(100);
  private static final Message LARGE = message(1 << 20);

  /** Costs in one queue what a small message costs in all of them, and is charged much faster. */
  private static final Message FANOUT = message((int) MessageSize.cost(SMALL, FANOUT_QUEUES));

  /**
   * @param bytes on the network
   * @param workUs of the leader's event loop
   * @param isDelivery whether it needs the lease instead of the log
   */
  record Operation(long cost, long bytes, int workUs, boolean isDelivery, Runnable onDone) {}

  private final Node node;
  private final Cluster cluster;
  private final int shard;
  private final boolean isGreedy;
  private final boolean isCovered;
  private final String name;
  private final Message charged;
  private final long bytes;
  private final List<QueueRef> queues;
  private final PublisherBudget budget;

  /** By number; they are sent again to each new leader. */
  private final Map<Long, Operation> open = new LinkedHashMap<>();

  private long numbers;
  private int unpublished;
  private boolean isPaused;
  private String awaited = "confirm";
  private long sinceMs = Long.MAX_VALUE;

  Client(Node node, int shard, Plan.Greed greed) {
    this.node = node;
    this.cluster = node.cluster;
    this.shard = shard;
    this.isGreedy = greed != Plan.Greed.NOTHING;
    this.isCovered = cluster.checks.covers(node.id, shard);
    this.name =
        "%s client of node %d and shard %d"
            .formatted(isGreedy ? "the greedy" : "a", node.id, shard);
    Message sent = greed == Plan.Greed.LARGE_BODIES ? LARGE : SMALL;
    this.bytes = MessageSize.inFlight(sent);
    this.charged =
        greed == Plan.Greed.WIDE_FANOUT && cluster.mutation != Mutation.COST_IGNORES_QUEUES
            ? FANOUT
            : sent;
    this.queues = List.of(new QueueRef(1, shard));
    this.budget =
        cluster.mutation == Mutation.NO_BUDGET
            ? PublisherBudget.UNLIMITED
            : ClusterParts.connectionBudget(node.flowControl);
    node.leaders.addListener(
        (group, leader) -> {
          if (group == shard) {
            open.values().forEach(this::send);
          }
        });
    node.host.after(Plan.STARTED_MS, () -> publish(isGreedy ? GREEDY_WINDOW : 1));
  }

  private static Message message(int bytes) {
    return Message.newBuilder().setBody(ByteString.copyFrom(new byte[bytes])).build();
  }

  private void publish(int more) {
    if (more > 0) {
      unpublished += more;
      await("confirm");
    }
    while (unpublished > 0 && !isPaused && node.flowControl.isOpen()) {
      unpublished--;
      long cost = MessageSize.cost(charged, 1);
      node.flowControl.budget(shard).addInFlight(cost);
      start(cost, false, () -> onConfirm(cost));
      PublisherBudget.Pause pause = budget.charge(charged, queues);
      if (pause != null) {
        pauseUntil(pause.turn()::thenRun);
      }
    }
    if (!isPaused) {
      budget.endTurn();
      if (unpublished > 0) {
        pauseUntil(node.flowControl::whenOpen);
      }
    }
  }

  private void pauseUntil(Executor event) {
    isPaused = true;
    event.execute(
        () ->
            node.host.after(
                0,
                () -> {
                  isPaused = false;
                  publish(0);
                }));
  }

  private void onConfirm(long cost) {
    node.flowControl.budget(shard).addInFlight(-cost);
    if (isGreedy) {
      publish(1);
    } else {
      await("delivery");
      start(0, true, () -> node.host.after(cluster.time.between(100, 600), () -> publish(1)));
    }
  }

  private void start(long cost, boolean isDelivery, Runnable then) {
    long number = ++numbers;
    Operation operation =
        new Operation(
            cost,
            isDelivery ? 0 : bytes,
            isGreedy ? GREEDY_WORK_US : SMALL_WORK_US,
            isDelivery,
            () -> {
              if (open.remove(number) != null) {
                checkWait();
                sinceMs = Long.MAX_VALUE;
                node.host.after(0, then);
              }
            });
    open.put(number, operation);
    send(operation);
  }

  private void send(Operation operation) {
    LeaderDirectory.Leader known = node.leaders.leader(shard);
    if (known == null) {
      return;
    }
    Replica replica = cluster.node(known.node()).replicas.get(shard);
    Consumer<Executor> receive =
        replies -> {
          if (replica.leader != null) {
            replica.leader.receive(operation, replies);
          }
        };
    if (known.node() == node.id) {
      receive.accept(Runnable::run);
    } else {
      node.links.link(known.node()).send(operation.bytes(), receive);
    }
  }

  /** A greedy client waits from one confirm to the next. */
  private void await(String operation) {
    awaited = operation;
    sinceMs = Math.min(sinceMs, cluster.nowMs());
  }

  void checkWait() {
    if (isCovered && sinceMs != Long.MAX_VALUE) {
      cluster.checks.onWait(name, shard, awaited, sinceMs);
    }
  }
}
