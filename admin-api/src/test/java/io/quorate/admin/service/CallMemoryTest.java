package io.quorate.admin.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.memory.MemoryBudget;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CallMemoryTest {
  @Test
  void aReceivedRequestKeepsOnlyItsRealSize() {
    MemoryBudget budget = new MemoryBudget(1_000, 1_000);
    CallMemory upload = new CallMemory(budget);
    assertThat(upload.reserve(500)).isCompleted();
    CompletableFuture<Void> other = new CallMemory(budget).reserve(20);
    assertThat(other).isNotDone();
    upload.onReceived(10);
    assertThat(other).isCompleted();
    assertThat(budget.input().usedBytes()).isEqualTo(8 * (10 + 20));
  }

  @Test
  void aReceivedRequestWaitsForNoFurtherPart() {
    MemoryBudget budget = new MemoryBudget(1_000, 1_000);
    CallMemory other = new CallMemory(budget);
    assertThat(other.reserve(500)).isCompleted();
    CallMemory upload = new CallMemory(budget);
    assertThat(upload.reserve(500)).isNotDone();
    upload.onReceived(0);
    other.end();
    assertThat(budget.input().usedBytes()).isZero();
  }

  @Test
  void aLargeImportMakesOnlyOtherImportsWait() {
    MemoryBudget budget = new MemoryBudget(1_000, 1_000);
    CallMemory first = new CallMemory(budget, true);
    assertThat(first.reserve(500)).isCompleted();
    CompletableFuture<Void> second = new CallMemory(budget, true).reserve(500);
    assertThat(second).isNotDone();
    assertThat(budget.input().usedBytes()).isZero();
    first.end();
    assertThat(second).isCompleted();
  }
}
