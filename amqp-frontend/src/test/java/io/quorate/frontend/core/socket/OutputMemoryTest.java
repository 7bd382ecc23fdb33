package io.quorate.frontend.core.socket;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.memory.MemoryPool;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which slow clients are closed while others wait for their memory. The test runs the timers. */
class OutputMemoryTest {
  private final ArrayDeque<Runnable> timers = new ArrayDeque<>();
  private long sentBytes;
  private boolean isAborted;

  @ParameterizedTest
  @CsvSource({
    "false, 100, 1000, true",
    "true, 100, 1000, false",
    "true, 100, 0, false",
    "true, 8, 0, true"
  })
  void anyProgressSavesAutoAckedMessages(
      boolean isAutoAck, int bytesPerLook, long unsentBytes, boolean isClosed) {
    InvocationHandler calls =
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "sentBytes" -> sentBytes;
              case "unsentBytes" -> unsentBytes;
              case "schedule" -> timers.add((Runnable) arguments[1]);
              case "abort" -> {
                isAborted = true;
                yield true;
              }
              default -> throw new UnsupportedOperationException(method.getName());
            };
    ClientSocket socket =
        (ClientSocket)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ClientSocket.class}, calls);
    MemoryPool pool = new MemoryPool(100_000);
    OutputMemory memory =
        new OutputMemory(pool, socket, new EventQueue(Runnable::run, () -> {}), 10_000);
    memory.hold(1_000_000);
    if (isAutoAck) {
      memory.onAutoAcked();
    }
    memory.update();
    assertThat(pool.newAccount().reserve(1, false, () -> {})).isFalse();

    for (int look = 0; look < 200; look++) {
      sentBytes += bytesPerLook;
      timers.remove().run();
    }

    assertThat(isAborted).isEqualTo(isClosed);
  }
}
