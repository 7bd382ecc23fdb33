package io.quorate.bridge.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.quorate.raftqueue.api.memory.MemoryPool;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SentMemoryTest {
  private static final int LARGE = 100 << 10;

  private final MemoryPool pool = new MemoryPool(1 << 20);
  private boolean isStillWanted;
  private final SentMemory memory = new SentMemory(pool, Runnable::run, this::onRoom);

  private void onRoom() {
    if (isStillWanted) {
      assertThat(memory.reserve(LARGE)).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyALargeMessageWaitsAndItsGrantIsGivenBack(boolean isSent) {
    isStillWanted = isSent;
    MemoryPool.Account others = pool.newAccount();
    others.add(pool.limitBytes() + 1);
    assertThat(memory.reserve(100)).isTrue();
    assertThat(memory.reserve(LARGE)).isFalse();
    memory.release(100);

    others.clear();
    if (isSent) {
      assertThat(pool.usedBytes()).isEqualTo(LARGE - MemoryBudget.SMALL_BYTES);
      memory.release(LARGE);
    }
    assertThat(pool.usedBytes()).isZero();
  }
}
