package io.quorate.raftqueue.simulation;

import java.util.PriorityQueue;
import java.util.SplittableRandom;

/** Virtual time in microseconds, with its events, and the only source of random numbers. */
public final class SimTime {

  private record Event(long at, long number, Runnable task) {}

  private final PriorityQueue<Event> events =
      new PriorityQueue<>(
          (a, b) ->
              a.at() != b.at()
                  ? Long.compare(a.at(), b.at())
                  : Long.compare(a.number(), b.number()));
  private final SplittableRandom random;
  private final int batchDelayUs;
  private long now;
  private long numbers;

  public SimTime(long seed, int batchDelayUs) {
    this.random = new SplittableRandom(~seed);
    this.batchDelayUs = batchDelayUs;
  }

  public long now() {
    return now;
  }

  public void after(long delayUs, Runnable task) {
    events.add(new Event(now + Math.max(0, delayUs), ++numbers, task));
  }

  /** Lets {@code us} microseconds pass. */
  public void pass(long us) {
    long end = now + us;
    while (!events.isEmpty() && events.peek().at() <= end) {
      Event event = events.remove();
      now = event.at();
      event.task().run();
    }
    now = end;
  }

  /** How long shards delay a batch, in microseconds. */
  int batchDelayUs() {
    return batchDelayUs;
  }

  /** From {@code from}, included, to {@code to}, not included. */
  public int between(int from, int to) {
    return from + random.nextInt(to - from);
  }

  boolean oneIn(int n) {
    return random.nextInt(n) == 0;
  }
}
