package io.quorate.raftqueue.simulation.scale;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Enqueue;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.Outcome;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;

/**
 * The {@link Steps} that events take in a cluster of 30 nodes, by their names. Whatever the number
 * of idle queues, each with a message, each shard has ten queues with a consumer and ten with a
 * timer.
 */
public final class ScaleRun implements IntFunction<Map<String, Long>> {

  static final int NODES = 30;
  static final String SEARCH = "a policy that limits the length of some queues";
  static final String WALK = "a policy that limits the length of all queues";

  private static final int BUSY_QUEUES = 10 * NODES;
  private static final int PART = 5_000;

  private final LargeCluster cluster = new LargeCluster(NODES);
  private final Map<String, Long> steps = new LinkedHashMap<>();
  private final List<QueueRef> consumed = new ArrayList<>();
  private int deliveries;

  @Override
  public Map<String, Long> apply(int idleQueues) {
    addBusyQueues();
    addIdleQueues(idleQueues);
    restAll();
    count("a minute without clients", () -> cluster.pass(60_000));
    count("the figures of all shards", () -> readFigures(idleQueues));
    count("a declaration", () -> cluster.await(cluster.declare("new", 5, Map.of())));
    count("a deletion", () -> delete("idle-5"));
    count("a virtual host comes and goes", this::addAndDeleteVhost);
    count(
        "a policy for the messages of all queues",
        () -> cluster.putPolicy("all", ".*", Map.of("message-ttl", 86_400_000)));
    count(SEARCH, () -> cluster.putPolicy("some", "^timed-", Map.of("max-length", 1_000)));
    count("a failover", () -> failOver(1));
    count(WALK, () -> cluster.putPolicy("all", ".*", Map.of("max-length", 1_000)));
    restAll();
    count("a failover under that policy", () -> failOver(11));
    return steps;
  }

  /** Until a full minute, so that each size has the same periodic tasks in its counts. */
  private void restAll() {
    cluster.time.pass(60_000_000 - cluster.time.now() % 60_000_000 + 60_000_000);
  }

  /** With all that follows within seconds. */
  private void count(String name, Runnable event) {
    steps.put(
        name,
        Steps.during(
            () -> {
              event.run();
              cluster.pass(6_000);
            }));
  }

  private void addBusyQueues() {
    DeliveryListener listener =
        new DeliveryListener() {
          @Override
          public void onDeliveries(List<Delivery> some) {
            deliveries += some.size();
          }

          @Override
          public void onQueueDeleted() {
            throw new AssertionError("a consumer has ended");
          }
        };
    for (int i = 0; i < BUSY_QUEUES; i++) {
      int shard = i % NODES;
      QueueRef queue = cluster.await(cluster.declare("consumed-" + i, shard, Map.of()));
      consumed.add(queue);
      ConsumerOptions options = new ConsumerOptions(false, false, 0, 10);
      cluster.await(cluster.client(20 + i / NODES, shard).consume(queue, options, listener));
      QueueRef timed = cluster.await(cluster.declare("timed-" + i, shard, Map.of()));
      cluster.await(cluster.publish(timed, Enqueue.newBuilder().setTtlMs(86_400_000)));
    }
  }

  private void addIdleQueues(int count) {
    for (int from = 0; from < count; from += PART) {
      List<CompletableFuture<Outcome>> confirms = new ArrayList<>();
      for (int i = from; i < Math.min(count, from + PART); i++) {
        confirms.add(
            cluster.declare("idle-" + i, i % NODES, Map.of()).thenCompose(cluster::publish));
      }
      confirms.forEach(confirm -> assertThat(cluster.await(confirm)).isEqualTo(Outcome.ACCEPTED));
      cluster.pass(5_000); // so that not all are awake at once
    }
  }

  private void readFigures(int idleQueues) {
    long ready = 0;
    for (int shard = 0; shard < NODES; shard++) {
      QueueRef all = new QueueRef(0, shard);
      ready += cluster.await(cluster.client(shard).requests().busiest(all, 5)).get(0L).ready();
    }
    assertThat(ready).isEqualTo(idleQueues + BUSY_QUEUES);
    assertThat(cluster.catalog.countQueues(shard -> true)).isEqualTo(idleQueues + 2 * BUSY_QUEUES);
  }

  private void delete(String name) {
    QueueRef queue = cluster.catalog.queue("/", name).ref();
    long before = cluster.messages(queue.shard());
    cluster.await(cluster.change(new CatalogChange.DeleteQueue(queue.id())));
    cluster.pass(100);
    assertThat(cluster.messages(queue.shard())).isEqualTo(before - 1);
  }

  private void addAndDeleteVhost() {
    cluster.await(cluster.change(new CatalogChange.PutVhost(new VhostDefinition("v", Map.of()))));
    cluster.await(cluster.change(new CatalogChange.DeleteVhost("v")));
  }

  /** Afterwards a consumer and an idle queue of the node's shard work. */
  private void failOver(int node) {
    int shard = node - 1;
    int before = deliveries;
    cluster.kill(node);
    assertThat(cluster.await(cluster.publish(consumed.get(shard)))).isEqualTo(Outcome.ACCEPTED);
    QueueRef idle = cluster.catalog.queue("/", "idle-" + shard).ref();
    assertThat(cluster.await(cluster.client(shard).get(idle, true)).delivery()).isNotNull();
    cluster.pass(100);
    assertThat(deliveries).isEqualTo(before + 1);
  }
}
