package io.quorate.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.memory.MemoryPool;
import org.junit.jupiter.api.Test;

class HeldMemoryTest {
  private final MemoryPool pool = new MemoryPool(100);
  private final HeldMemory first = new HeldMemory(pool, () -> {});
  private final HeldMemory second = new HeldMemory(pool, () -> {});
  private final Parcel large = new Parcel(1, Message.getDefaultInstance(), false, null);

  private void letTheSecondWaitAndClose() {
    assertThat(first.reserve(150)).isTrue();
    first.onArrived(large);
    assertThat(second.reserve(120)).isFalse();
    second.releaseAllBut(null);
    second.tick(false, 0);
    assertThat(second.isWaiting()).isTrue();
    assertThat(first.isInTheWay()).isTrue();
    first.release(large);
  }

  @Test
  void aBridgeThatHasGivenAMessageBackGetsItsMemoryNext() {
    letTheSecondWaitAndClose();

    assertThat(second.isWaiting()).isFalse();
    assertThat(first.reserve(150)).isFalse();
    assertThat(second.reserve(130)).as("also if more has come meanwhile").isTrue();
    first.close();
    second.close();
    assertThat(pool.usedBytes()).isZero();
  }

  @Test
  void aGrantEndsIfItsMessageDoesNotCome() {
    letTheSecondWaitAndClose();
    assertThat(pool.usedBytes()).isEqualTo(120);

    second.tick(false, 60_000);
    assertThat(pool.usedBytes()).isZero();
  }
}
