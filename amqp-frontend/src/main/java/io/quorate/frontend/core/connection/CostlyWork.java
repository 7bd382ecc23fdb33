package io.quorate.frontend.core.connection;

import io.quorate.frontend.core.socket.EventQueue;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;

/**
 * Work for one client that can take long for a single message. It would not help if each connection
 * yielded after a message, since a round over a thousand of them takes minutes. So the connections
 * of a virtual host share some milliseconds between two looks of their thread at its sockets, and
 * then wait in a line. For the connection's thread.
 */
public final class CostlyWork {
  /** Each kind has its own lines, so that publishers do not wait for consumers. */
  public enum Kind {
    /** Long reads. Ordinary traffic must not use up this turn. */
    INPUT(5 * TURN_NANOS, 30_000),
    /** Changed rights, lost connections and lost sessions, which come by the thousand. */
    UPKEEP(TURN_NANOS, 30_000),
    /** Long reads of WebSockets, with all work for the frames in them. */
    FRAMES(5 * TURN_NANOS, 30_000),
    ROUTING(TURN_NANOS, 0),
    /** Selectors, filters, transformations and conversions. */
    DELIVERY(TURN_NANOS, 0);

    private final long turnNanos;

    /** Shorter work is not worth the timer of a line. */
    private final long leastNanos;

    Kind(long turnNanos, long leastNanos) {
      this.leastNanos = leastNanos;
      this.turnNanos = turnNanos;
    }
  }

  /** The lines of one thread. A line exists while it has used time or somebody waits in it. */
  public static final class Lines {
    private final Map<Key, Line> byKey = new HashMap<>();
  }

  record Key(Kind kind, String vhost) {}

  private static final class Line {
    final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
    long usedNanos;
  }

  static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** A line pauses for this part of its overrun, in which others can make several round trips. */
  private static final int OVERRUNS_IN_A_PAUSE = 4;

  private static final long MAX_PAUSE_MS = 500;

  private final Map<Key, Line> lines;
  private final Key key;
  private final ObjLongConsumer<Runnable> timer;
  private final LongSupplier nanoClock;
  private final Executor burst;
  private boolean isWaiting;

  /**
   * @param burst runs a task and then the connection's events, at once
   */
  CostlyWork(
      Lines lines,
      Key key,
      ObjLongConsumer<Runnable> timer,
      LongSupplier nanoClock,
      Executor burst) {
    this.lines = lines.byKey;
    this.key = key;
    this.timer = timer;
    this.nanoClock = nanoClock;
    this.burst = burst;
  }

  /** For one publisher or consumer of a connection that has its virtual host. */
  public static CostlyWork of(ClientEndpoint.Protocol connection, Kind kind) {
    return of(connection, kind, connection.events()::handleNow);
  }

  /** For work that ends its burst itself. Connections without a virtual host share a line. */
  static CostlyWork of(ClientEndpoint.Protocol connection, Kind kind, Executor burst) {
    FrontendContext context = connection.context();
    EventQueue events = connection.events();
    return new CostlyWork(
        context.workLines().get(),
        new Key(kind, connection.owner().vhost()),
        events::schedule,
        context.nanoClock(),
        burst);
  }

  /** Whether the line has time left before the thread has to look at its sockets. */
  public boolean hasTime() {
    Line line = lines.isEmpty() ? null : lines.get(key);
    return line == null || line.usedNanos < key.kind().turnNanos;
  }

  /**
   * Whether the caller may work on a message now.
   *
   * @param again runs once when it may, however often it has asked in vain
   */
  public boolean admits(Runnable again) {
    if (!isWaiting && !hasTime()) {
      isWaiting = true;
      awaitTurn(
          () -> {
            isWaiting = false;
            again.run();
          });
    }
    return !isWaiting;
  }

  /** Runs a task later, when the line has time. It also runs if the connection has ended. */
  public void awaitTurn(Runnable task) {
    line().waiting.add(() -> burst.execute(task));
  }

  /** Works on a message, and counts the time. */
  public <T> T call(Supplier<T> work) {
    long began = nanoClock.getAsLong();
    try {
      return work.get();
    } finally {
      charge(nanoClock.getAsLong() - began);
    }
  }

  /** As {@link #call}, without a result. */
  public void run(Runnable work) {
    call(
        () -> {
          work.run();
          return true;
        });
  }

  public void charge(long nanos) {
    if (nanos >= key.kind().leastNanos) {
      line().usedNanos += nanos;
    }
  }

  private Line line() {
    Line line = lines.get(key);
    if (line == null) {
      line = new Line();
      lines.put(key, line);
      serveAfter(0, line);
    }
    return line;
  }

  /** Unlike a task, a timer lets the thread read its sockets first. */
  private void serveAfter(long delayMs, Line line) {
    timer.accept(() -> serve(line), delayMs);
  }

  private void serve(Line line) {
    long pauseMs =
        TimeUnit.NANOSECONDS.toMillis(line.usedNanos - key.kind().turnNanos) / OVERRUNS_IN_A_PAUSE;
    if (pauseMs > 0) {
      line.usedNanos = key.kind().turnNanos;
      serveAfter(Math.min(pauseMs, MAX_PAUSE_MS), line);
    } else if (line.waiting.isEmpty()) {
      lines.remove(key);
    } else {
      serveAfter(0, line);
      line.usedNanos = 0;
      while (hasTime() && !line.waiting.isEmpty()) {
        line.waiting.remove().run();
      }
    }
  }
}
