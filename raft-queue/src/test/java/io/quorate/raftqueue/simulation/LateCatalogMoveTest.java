package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Moves of which one node learns late. The seeds of {@link MoveSimulation} seldom reach these
 * situations, so each test arranges one and asserts that it has occurred.
 */
class LateCatalogMoveTest {

  private static final int SOURCE = 0;
  private static final int TARGET = 1;

  private MoveSimulation sim;
  private MoveProcess punctual;
  private MoveProcess late;
  private QueueRef queue;

  @BeforeEach
  void start(@TempDir Path directory) {
    sim = new MoveSimulation(3, MoveMutation.NONE, directory);
    sim.isScripted = true;
    sim.found();
    punctual = sim.processes.get(1);
    late = sim.processes.get(2);
    queue = declare("moved");
    elect(SOURCE, punctual);
    elect(TARGET, punctual);
    late.catalogStalledUs = Long.MAX_VALUE;
  }

  /** A node follows a queue out of a shard and back, after the shard has it again. */
  @Test
  void deliveriesReturnThatALateNodeHasDropped() {
    List<Delivery> received = consume(late);
    move(TARGET);
    move(SOURCE);
    late.breakLink(SOURCE); // its next attachment gives the leader the consumer
    sim.time.pass(500_000);
    learnUntil(() -> late.catalog.queue(queue.id()).ref().shard() == TARGET);
    publish();
    assertThat(stats(SOURCE)).isCompletedWithValueMatching(stats -> stats.unacked() == 1);
    assertThat(received).as("the node has dropped the delivery").isEmpty();

    learnUntil(() -> late.catalog.queue(queue.id()).ref().shard() == SOURCE);

    assertThat(received).hasSize(1);
  }

  /** The catalog of the target's leader learns of the move and the deletion by one snapshot. */
  @Test
  void theCopyOfADeletedQueueIsDropped() {
    String copy = "a copy of queue %d stays".formatted(queue.id());
    elect(TARGET, late);
    publish();
    sim.change(new CatalogChange.MoveQueue(queue.id(), TARGET, ""));
    passUntil(() -> sim.model.leftovers().contains(copy));
    sim.change(new CatalogChange.DeleteQueue(queue.id()));
    sim.time.pass(1_000_000);
    assertThat(sim.model.leftovers()).contains(copy);

    late.restoreCatalog();
    sim.time.pass(1_000_000);

    assertThat(sim.model.leftovers()).isEmpty();
  }

  /** A new leader waits for the consumers of a queue, and the queue is deleted meanwhile. */
  @Test
  void requestsEndWhenAQueueIsDeletedAsItArrives() {
    publish();
    move(TARGET);
    sim.processes.values().forEach(node -> node.catalogStalledUs = Long.MAX_VALUE);
    sim.change(new CatalogChange.DeleteQueue(queue.id()));
    declare("later"); // the new leader reviews no move while its catalog lacks an entry
    elect(TARGET, late);
    CompletableFuture<QueueStats> waiting = stats(TARGET);
    assertThat(waiting).isNotDone();
    assertThat(sim.model.openIn(TARGET)).contains(queue.id());

    learnUntil(() -> late.catalog.isDeleted(queue.id()));

    assertThat(sim.model.openIn(TARGET)).doesNotContain(queue.id());
    assertThat(waiting).isCompletedExceptionally();
  }

  private QueueRef declare(String name) {
    sim.change(
        new CatalogChange.DeclareQueue("/", name, true, false, false, null, SOURCE, Map.of()));
    return sim.catalog.queue("/", name).ref();
  }

  private void elect(int shard, MoveProcess node) {
    MoveGroup group = sim.groups.get(shard);
    while (group.leader() != node) {
      group.depose();
      passUntil(() -> group.leader() != null);
    }
    sim.time.pass(1_000_000);
  }

  /** It also waits until the new shard has given up on the consumers of the late node. */
  private void move(int shard) {
    sim.change(new CatalogChange.MoveQueue(queue.id(), shard, ""));
    passUntil(() -> sim.catalog.queue(queue.id()).ref().shard() == shard);
    sim.time.pass(10_000_000);
  }

  private void publish() {
    punctual.publish(Message.getDefaultInstance(), PublishOptions.NONE, List.of(queue), done -> {});
    sim.time.pass(500_000);
  }

  private List<Delivery> consume(MoveProcess node) {
    List<Delivery> received = new ArrayList<>();
    DeliveryListener listener =
        new DeliveryListener() {
          @Override
          public void onDeliveries(List<Delivery> deliveries) {
            received.addAll(deliveries);
          }

          @Override
          public void onQueueDeleted() {
            throw new AssertionError("the consumer has ended");
          }
        };
    passUntil(
        node.clients.get(SOURCE).consume(queue, new ConsumerOptions(false, false, 0, 10), listener)
            ::isDone);
    return received;
  }

  private CompletableFuture<QueueStats> stats(int shard) {
    CompletableFuture<QueueStats> stats =
        punctual.clients.get(shard).requests().stats(new QueueRef(queue.id(), shard));
    sim.time.pass(200_000);
    return stats;
  }

  private void learnUntil(BooleanSupplier isKnown) {
    while (!isKnown.getAsBoolean()) {
      late.applyCatalogEntry();
    }
    sim.time.pass(300_000); // the timeout of a handover is longer, and so ends no wait
  }

  private void passUntil(BooleanSupplier isReached) {
    for (int steps = 0; !isReached.getAsBoolean(); steps++) {
      assertThat(steps).as("steps of the wait").isLessThan(100_000);
      sim.time.pass(100);
    }
  }
}
