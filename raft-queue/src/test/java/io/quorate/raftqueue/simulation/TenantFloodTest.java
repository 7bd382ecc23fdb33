package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.stats.QueueTenants;
import io.quorate.raftqueue.shard.KeyBudget;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A leader with more messages of one tenant or group than one search passes. */
class TenantFloodTest extends FloodFixture {
  private static final Map<String, Object> TENANTS = Map.of("x-tenant-key", "routing-key");
  private static final int FLOOD = 25_000;

  private void publish(int tenant, int count) {
    Message message = Message.newBuilder().setRoutingKey("tenant " + tenant).build();
    publish(count, () -> Enqueue.newBuilder().setGroup(tenant).setMessage(message));
  }

  @ParameterizedTest
  @ValueSource(strings = {"tenants", "groups", "tenants without acks"})
  void aFailoverFlagsWhatWasDeliveredAndLittleOfTheFlood(String kind) {
    start(kind.equals("groups") ? Map.of("x-message-groups", true) : TENANTS);
    publish(1, FLOOD);
    publish(2, 3);
    Worker lost = new Worker(false);
    assertThat(lost.take(4)).containsExactly(1L, FLOOD + 1L, 2L, FLOOD + 2L);
    publish(3, 1);
    assertThat(lost.take(1)).containsExactly(FLOOD + 4L);

    failOver();
    publish(4, 1);
    Worker next = new Worker(kind.endsWith("without acks"));

    assertThat(next.take(2 * FLOOD)).hasSize(FLOOD + 5);
    assertThat(next.received.stream().filter(Delivery::getRedelivered).map(Delivery::getPosition))
        .contains(1L, 2L, FLOOD + 1L, FLOOD + 2L, FLOOD + 4L)
        .doesNotContain(FLOOD + 5L)
        .hasSizeLessThan(FLOOD / 100);
  }

  @Test
  void aSmallTenantWaitsForNoSecondEntry() {
    start(TENANTS);
    Worker worker = new Worker(false);
    publish(1, FLOOD);
    worker.take(2);
    publish(2, 1);

    assertThat(worker.take(1)).containsExactly(FLOOD + 1L);
    assertThat(shard.committed().stream().map(Operation::getDeliveryWatermark))
        .noneMatch(marks -> marks.getMarkedPositionsList().contains(FLOOD + 1L));
  }

  @Test
  void belowLevel5TheLogHasNeitherTenantsNorMarks() {
    shard.level = 4;
    start(TENANTS);
    publish(1, 100);
    publish(2, 1);
    assertThat(new Worker(false).take(2)).containsExactly(1L, 2L);

    shard.useSettings(Simulation.MESSAGE_GROUPS);
    publish(3, 1);
    assertThat(new Worker(false).take(1)).containsExactly(3L);
    assertThat(shard.committed())
        .allMatch(one -> one.getDeliveryWatermark().getMark() == 0)
        .flatMap(one -> one.getEnqueue().getPlacementsList())
        .allMatch(placement -> placement.getTenant() == 0 && placement.getDeliveryMark() == 0);
  }

  @Test
  void aDrainAndTheListOfTenantsWaitUntilANewLeaderHasSortedTheFlood() {
    start(TENANTS);
    publish(1, FLOOD);
    publish(2, 1);
    failOver();
    Worker worker = new Worker(false);
    worker.handle.grant(2, 0);
    var drained = worker.handle.drain();
    settle();
    assertThat(drained).isCompleted();
    assertThat(worker.received).hasSize(2);

    failOver();
    CompletableFuture<QueueTenants> listed = client().requests().tenants(QUEUE, 1);
    settle();
    assertThat(listed).isCompleted();
    assertThat(listed.join().count()).isEqualTo(2);
    assertThat(listed.join().largest())
        .singleElement()
        .extracting(QueueTenants.Tenant::name, QueueTenants.Tenant::ready)
        .containsExactly("tenant 1", (long) FLOOD);
  }

  @Test
  void aFloodThatUsesUpTheMemoryForKeysLeavesRoomForSmallTenants() {
    shard.keyBudget = new KeyBudget(() -> 512 << 10, shard);
    start(TENANTS);
    publish(1, FLOOD);
    assertThat(refused).isBetween(FLOOD / 2, FLOOD - 5_000);

    refused = 0;
    publish(2, 20);
    assertThat(refused).isZero();
    for (int tenant = 3; tenant < 200; tenant++) {
      publish(tenant, 1);
    }
    assertThat(refused).as("the number of tenants is bounded too").isBetween(100, 190);
  }

  @Test
  void belowLevel5GroupsTakeNoTurnsAndAFailoverFlagsLittle() {
    shard.level = 4;
    start(Map.of("x-message-groups", true));
    publish(1, 1_000);
    publish(2, 1);
    assertThat(new Worker(false).take(2)).containsExactly(1L, 2L);

    failOver();
    Worker next = new Worker(false);
    assertThat(next.take(500)).hasSize(500);
    assertThat(next.received.stream().filter(Delivery::getRedelivered)).hasSizeLessThan(100);
    shard.level = 5;
    assertThat(next.take(1)).containsExactly(1_001L);
  }

  @Test
  void theCapOfAQueueHoldsOnlyFromLevel5On() {
    shard.level = 4;
    start(Map.of("x-max-unacked", 1));
    publish(1, 5);
    Worker worker = new Worker(false);
    assertThat(worker.take(2)).hasSize(2);
    shard.level = 5;
    assertThat(worker.take(2)).isEmpty();
  }
}
