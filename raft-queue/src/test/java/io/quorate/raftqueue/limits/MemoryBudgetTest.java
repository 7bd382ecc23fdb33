package io.quorate.raftqueue.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.quorate.raftqueue.api.memory.MemoryPool;
import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
  private static final long MIB = 1 << 20;

  @Test
  void followsTheHeapDirectMemoryAndTheContainer() {
    assertThat(limitMib(256, 256, 512)).isEqualTo(32);
    assertThat(limitMib(4096, 4096, 16_384)).isEqualTo(512);
    assertThat(limitMib(4096, 512, 16_384)).isEqualTo(64);
    assertThat(limitMib(4096, 4096, 4608)).isEqualTo(128);
    assertThat(limitMib(4096, 4096, 2048)).isEqualTo(16);
  }

  private static long limitMib(long heap, long direct, long machine) {
    return LimitSettings.memoryBudget(heap * MIB, direct * MIB, machine * MIB).output().limitBytes()
        / MIB;
  }

  @Test
  void nodesShareTheInputAsSoonAsItsReservationsFit() {
    MemoryBudget budget = new MemoryBudget(900, 900);
    MemoryPool.Account account = budget.input().newAccount();
    account.reserve(500, false, () -> {});
    budget.shareAmong(3, 0);
    assertThat(budget.input().limitBytes()).isEqualTo(500);
    assertThat(budget.input().isUsedUp()).isFalse();
    account.clear();
    assertThat(budget.input().limitBytes()).isEqualTo(300);
  }

  @Test
  void aStalledShardIsFullAtHalfOfTheInput() {
    MemoryBudget memory = new MemoryBudget(60 * MIB, 60 * MIB);
    PublisherFlowControl flow = new PublisherFlowControl(64 * MIB, () -> 0, memory);
    ShardBudget stalled = flow.budget(1);
    memory.shareAmong(3, 0);
    stalled.addInFlight(10 * MIB - 1);
    assertThat(stalled.isFull()).isFalse();
    stalled.addInFlight(1);
    assertThat(stalled.isFull()).isTrue();
    flow.budget(2).addInFlight(4 * MIB);
    assertThat(flow.budget(2).isFull()).isFalse();
  }

  @Test
  void messagesForAStalledShardLeaveTheShareToOthersUpToTheWholeInput() {
    MemoryBudget memory = new MemoryBudget(60 * MIB, 60 * MIB);
    PublisherFlowControl flow = new PublisherFlowControl(64 * MIB, () -> 0, memory);
    flow.shareMemoryAmong(3);
    MemoryPool.Account stalled = memory.input().newAccount();
    stalled.add(21 * MIB);
    flow.budget(1).addInFlight(21 * MIB);
    MemoryPool.Account healthy = memory.input().newAccount();
    assertThat(healthy.reserve(MIB, true, () -> {})).isFalse();

    for (int second = 0; second < 3; second++) {
      assertThat(healthy.bytes()).isZero();
      flow.shareMemoryAmong(3);
    }
    assertThat(healthy.bytes()).isEqualTo(MIB);
    assertThat(flow.budget(1).isFull()).isTrue();

    flow.budget(1).addInFlight(30 * MIB);
    flow.shareMemoryAmong(3);
    assertThat(memory.input().limitBytes()).isEqualTo(60 * MIB);

    flow.budget(1).addInFlight(-MIB);
    flow.shareMemoryAmong(3);
    stalled.clear();
    assertThat(memory.input().limitBytes()).isEqualTo(20 * MIB);
  }
}
