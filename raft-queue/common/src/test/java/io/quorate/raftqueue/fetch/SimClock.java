package io.quorate.raftqueue.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Time that passes only while a fetch waits. */
final class SimClock implements FetchClock {
  private record Event(long nanos, long number, Runnable action) {}

  private final PriorityQueue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::nanos).thenComparingLong(Event::number));
  private long now;
  private long numbers;

  void after(long nanos, Runnable action) {
    events.add(new Event(now + nanos, numbers++, action));
  }

  @Override
  public long nanos() {
    return now;
  }

  @Override
  public void await(CompletableFuture<?> event, long nanos) {
    assertThat(now).as("the time of a fetch that never ends").isLessThan(TimeUnit.DAYS.toNanos(1));
    long end = now + nanos;
    while (!event.isDone() && !events.isEmpty() && events.element().nanos() <= end) {
      Event next = events.remove();
      now = next.nanos();
      next.action().run();
    }
    now = event.isDone() ? now : end;
  }
}
