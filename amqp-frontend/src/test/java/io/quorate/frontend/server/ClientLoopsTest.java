package io.quorate.frontend.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoop;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

class ClientLoopsTest {

  private final CompletableFuture<Integer> tasksBeforeLook = new CompletableFuture<>();
  private int tasks;

  /** A loop takes its timers after a look at its sockets. A slow machine only lowers the count. */
  @Test
  void endlessTasksLetALoopLookAtItsSockets() throws Exception {
    ClientLoops loops = new ClientLoops(1, "test", 0);
    try {
      EventLoop loop = loops.next();
      loop.execute(
          () -> {
            loop.schedule(() -> tasksBeforeLook.complete(tasks), 0, TimeUnit.MILLISECONDS);
            work(loop);
          });

      assertThat(tasksBeforeLook.get(1, TimeUnit.MINUTES)).isLessThan(300);
    } finally {
      loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
  }

  private void work(EventLoop loop) {
    if (!tasksBeforeLook.isDone()) {
      tasks++;
      LockSupport.parkNanos(1_000_000);
      loop.execute(() -> work(loop));
    }
  }
}
