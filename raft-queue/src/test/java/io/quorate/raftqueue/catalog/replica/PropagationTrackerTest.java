package io.quorate.raftqueue.catalog.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** When the leader replies to a change of the catalog. The tests run the timers themselves. */
class PropagationTrackerTest {

  private static final long TIMEOUT_MS = 700;

  private record Timer(Runnable task, long delayMs) {}

  private final ArrayDeque<Timer> timers = new ArrayDeque<>();
  private final List<Long> replies = new ArrayList<>();
  private final PropagationTracker tracker =
      new PropagationTracker(() -> Set.of(1, 2, 3), createScheduler(), TIMEOUT_MS);

  private ScheduledExecutorService createScheduler() {
    return (ScheduledExecutorService)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {ScheduledExecutorService.class},
            (proxy, method, arguments) -> {
              assertThat(method.getName()).isEqualTo("schedule");
              long delayMs = ((TimeUnit) arguments[2]).toMillis((long) arguments[1]);
              timers.add(new Timer((Runnable) arguments[0], delayMs));
              return null;
            });
  }

  private void applyWithoutNode3(long index) {
    tracker.await(index, () -> replies.add(index));
    tracker.setApplied(1, index);
    tracker.setApplied(2, index);
  }

  @Test
  void aLaggingNodeDelaysAReplyUntilTheTimeout() {
    applyWithoutNode3(1);
    assertThat(replies).isEmpty();

    Timer timer = timers.remove();
    assertThat(timer.delayMs()).isEqualTo(TIMEOUT_MS);
    timer.task().run();
    assertThat(replies).containsExactly(1L);

    applyWithoutNode3(2);
    assertThat(replies).as("no second delay").containsExactly(1L, 2L);
  }

  @Test
  void repliesWaitAgainForANodeThatHasCaughtUp() {
    applyWithoutNode3(1);
    timers.remove().task().run();
    tracker.setApplied(3, 1);

    applyWithoutNode3(2);
    assertThat(replies).containsExactly(1L);
    tracker.setApplied(3, 2);
    assertThat(replies).containsExactly(1L, 2L);
  }
}
