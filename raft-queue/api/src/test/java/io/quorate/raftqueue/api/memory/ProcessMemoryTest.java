package io.quorate.raftqueue.api.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ProcessMemoryTest {

  @Test
  void theSmallestHeapIsTightOnlyInTheSmallestContainer() {
    long heap = 256L << 20;
    assertThat(new ProcessMemory(heap, heap, 512L << 20).isTight()).isTrue();
    assertThat(new ProcessMemory(heap, heap, 1L << 30).isTight()).isFalse();
  }
}
