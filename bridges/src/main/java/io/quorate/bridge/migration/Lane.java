package io.quorate.bridge.migration;

import io.quorate.bridge.migration.Side.Counts;
import io.quorate.raftqueue.api.admin.Migrations.Phase;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Decides in which direction the bridge of one queue runs. Messages go to the broker that has the
 * consumers. If both have some, the bridge competes with them where the messages arrive, and it
 * never feeds a side that is behind. Without I/O, and for one thread.
 */
final class Lane {

  enum Direction {
    PULL,
    PUSH,
    REST
  }

  /** What a queue of this cluster is to the migration. */
  enum Kind {
    SHARED,
    /** With a single active consumer: its messages are not spread over both brokers. */
    ORDERED,
    /** It collects for a temporary queue of RabbitMQ. */
    TWIN,
    /** Its twin in RabbitMQ collects for it. */
    TEMPORARY
  }

  /** Until the consumer of the former bridge has ended, the counts include it. */
  private static final long SETTLE_MS = 300;

  private static final long ASK_MS = 300;
  private static final long ASK_IDLE_MS = 5_000;

  /** How long a side has a backlog, or a bridge no message, before that counts. */
  private static final long PATIENCE_MS = 1_000;

  private static final long BACKLOG = 1_000;

  /** From this length on a queue gives only half of its messages to the other side. */
  private static final long SHARED_BACKLOG = 100;

  /** Counted by the bridges, on their thread. */
  final AtomicLong moved = new AtomicLong();

  /** What {@link #moved} may reach. Whoever took all of a backlog would have to give it back. */
  private volatile long limit = Long.MAX_VALUE;

  private Direction direction = Direction.REST;
  private long changedMs = -SETTLE_MS;
  private long askedMs = -ASK_IDLE_MS;

  private Counts here = Counts.NONE;
  private long emptyHereMs;
  private long emptyThereMs;

  private long lastMoved;
  private long movedMs;

  /** Messages that publishers of this cluster have sent since the bridge last moved one. */
  private long arrivals;

  private long received;

  /** Whether the bridge may take more. For any thread. */
  boolean hasRoom() {
    return moved.get() < limit;
  }

  Direction direction() {
    return direction;
  }

  /**
   * Notes the figures of the local queue.
   *
   * @param counts with the consumer of the bridge
   * @param total messages that the queue has ever received
   */
  void observe(Counts counts, long total, long nowMs) {
    here = without(counts, Direction.PUSH);
    emptyHereMs = counts.ready() == 0 ? nowMs : emptyHereMs;
    arrivals += total - received;
    received = total;
    if (moved.get() != lastMoved) {
      lastMoved = moved.get();
      movedMs = nowMs;
      arrivals = 0;
    }
  }

  private Counts without(Counts counts, Direction consuming) {
    return direction == consuming
        ? new Counts(counts.ready(), Math.max(0, counts.consumers() - 1))
        : counts;
  }

  /**
   * When {@link #decide} is due; most queues need no question to RabbitMQ most of the time.
   *
   * @param expires whether the local queue expires without a consumer, such as its bridge
   */
  long dueMs(Kind kind, Phase phase, boolean expires, long nowMs) {
    long soon = Math.max(askedMs + ASK_MS, changedMs + SETTLE_MS);
    long later = askedMs + ASK_IDLE_MS;
    if (kind == Kind.TWIN || kind == Kind.TEMPORARY) {
      return direction == Direction.REST ? soon : isIdle(nowMs) ? later : Long.MAX_VALUE;
    }
    if (phase != Phase.RUNNING || direction == Direction.PUSH || limit != Long.MAX_VALUE) {
      return soon;
    }
    if (direction == Direction.REST) {
      return here.ready() > 0 || here.consumers() > 0 ? soon : expires ? later : Long.MAX_VALUE;
    }
    if (here.consumers() == 0 || isBehindHere(nowMs) || hasOwnTraffic(nowMs)) {
      return soon;
    }
    return isIdle(nowMs) ? later : Long.MAX_VALUE;
  }

  /**
   * @param counts of RabbitMQ's queue, with the consumer of the bridge; null if it cannot be used
   */
  void decide(Kind kind, Phase phase, @Nullable Counts counts, long nowMs) {
    askedMs = nowMs;
    Direction next = Direction.REST;
    if (counts != null) {
      emptyThereMs = counts.ready() == 0 ? nowMs : emptyThereMs;
      Counts there = without(counts, Direction.PULL);
      if (kind == Kind.SHARED
          && phase == Phase.RUNNING
          && here.consumers() > 0
          && there.consumers() > 0) {
        next = balance(there, nowMs);
      } else {
        next = choose(kind, phase, there, nowMs);
        limit = Long.MAX_VALUE;
      }
    }
    if (next != direction) {
      direction = next;
      limit = next == Direction.REST ? Long.MAX_VALUE : limit;
      changedMs = nowMs;
      movedMs = nowMs;
      emptyThereMs = nowMs;
      arrivals = 0;
    }
  }

  private Direction choose(Kind kind, Phase phase, Counts there, long nowMs) {
    if (kind == Kind.TWIN || kind == Kind.TEMPORARY) {
      return kind == Kind.TWIN ? Direction.PUSH : Direction.PULL;
    } else if (phase == Phase.FINISHING) {
      return there.ready() > 0 || here.consumers() > 0 || isBusy(Direction.PULL, nowMs)
          ? Direction.PULL
          : Direction.REST;
    } else if (phase == Phase.ABORTING) {
      return here.ready() > 0 || isBusy(Direction.PUSH, nowMs) ? Direction.PUSH : Direction.REST;
    } else if (here.consumers() == 0) {
      // Without any consumer nothing moves, so a retry queue expires where it is.
      return there.consumers() > 0 ? Direction.PUSH : Direction.REST;
    }
    return Direction.PULL;
  }

  /** Both brokers have consumers. */
  private Direction balance(Counts there, long nowMs) {
    if (!hasRoom()) {
      return Direction.REST;
    }
    long backlog = here.ready() + there.ready();
    if (direction == Direction.REST
        && (here.ready() == 0 || there.ready() == 0)
        && backlog >= SHARED_BACKLOG) {
      limit = moved.get() + backlog / 2;
    }
    return switch (direction) {
      case PULL ->
          isBehindHere(nowMs)
              ? Direction.REST
              : hasOwnTraffic(nowMs) && there.ready() == 0 ? Direction.PUSH : Direction.PULL;
      case PUSH ->
          isBehind(there, emptyThereMs, nowMs) || isIdle(nowMs) ? Direction.REST : Direction.PUSH;
      case REST ->
          here.ready() == 0 ? Direction.PULL : there.ready() == 0 ? Direction.PUSH : Direction.REST;
    };
  }

  private boolean isIdle(long nowMs) {
    return nowMs - movedMs >= PATIENCE_MS;
  }

  private boolean isBusy(Direction way, long nowMs) {
    return direction == way && !isIdle(nowMs);
  }

  /** Whether only this cluster gets messages, and enough for a turn of each consumer. */
  private boolean hasOwnTraffic(long nowMs) {
    return isIdle(nowMs) && arrivals > here.consumers();
  }

  private boolean isBehindHere(long nowMs) {
    return isBehind(here, emptyHereMs, nowMs);
  }

  private static boolean isBehind(Counts counts, long emptyMs, long nowMs) {
    return counts.ready() >= BACKLOG || nowMs - emptyMs >= PATIENCE_MS;
  }
}
