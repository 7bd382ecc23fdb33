package io.quorate.frontend.core.socket;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class EventQueueTest {

  @Test
  void a_burst_costs_one_wake_up_and_keeps_its_order() {
    List<Runnable> wakeUps = new ArrayList<>();
    EventQueue queue = new EventQueue(wakeUps::add, () -> {});
    List<Integer> seen = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      int number = i;
      queue.post(() -> seen.add(number));
    }
    assertThat(wakeUps).hasSize(1);
    queue.handleAll(failure -> {});
    assertThat(seen).hasSize(100).isSorted();
    queue.post(() -> seen.add(100));
    assertThat(wakeUps).hasSize(2);
  }

  @Test
  void an_event_after_a_failing_one_is_handled() {
    EventQueue queue = new EventQueue(task -> {}, () -> {});
    List<String> seen = new ArrayList<>();
    queue.post(
        () -> {
          throw new IllegalStateException("first");
        });
    queue.post(() -> seen.add("second"));
    queue.handleAll(failure -> seen.add(String.valueOf(failure.getMessage())));
    assertThat(seen).containsExactly("first", "second");
  }

  @Test
  void nothing_is_lost_between_threads() throws InterruptedException {
    int senders = 4;
    int each = 50_000;
    ExecutorService loop = Executors.newSingleThreadExecutor();
    AtomicInteger[] last = new AtomicInteger[senders];
    CountDownLatch all = new CountDownLatch(senders * each);
    EventQueue[] queue = new EventQueue[1];
    queue[0] = new EventQueue(loop, () -> queue[0].handleAll(failure -> {}));
    List<Thread> threads = new ArrayList<>();
    for (int s = 0; s < senders; s++) {
      AtomicInteger order = new AtomicInteger(-1);
      last[s] = order;
      Thread thread =
          new Thread(
              () -> {
                for (int i = 0; i < each; i++) {
                  int number = i;
                  queue[0].post(
                      () -> {
                        if (order.compareAndSet(number - 1, number)) {
                          all.countDown();
                        }
                      });
                }
              });
      threads.add(thread);
      thread.start();
    }
    assertThat(all.await(30, TimeUnit.SECONDS)).isTrue();
    for (Thread thread : threads) {
      thread.join();
    }
    loop.shutdown();
  }
}
