package io.quorate.bridge.migration;

import io.quorate.bridge.migration.Side.Counts;
import io.quorate.raftqueue.api.catalog.MigrationParameter.Phase;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import org.jspecify.annotations.Nullable;

/**
 * Decides in which direction the bridge of one queue runs. Messages go to the broker whose clients
 * take them, as consumers or by polling. If both have consumers, the bridge competes with them
 * where the messages arrive, and it never feeds a side that is behind. Without I/O, and for one
 * thread.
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
    /** As {@link #ORDERED}, and its clients here wait until RabbitMQ has handed the queue over. */
    GATED,
    /** RabbitMQ deletes its copy when the bridge that pulls is the last consumer, and ends. */
    AUTO_DELETE,
    /** A shovel forwards it with the exchange of each message, which a pushed message loses. */
    SHOVELLED,
    /** It collects for a temporary queue of RabbitMQ. */
    TWIN,
    /** Its twin in RabbitMQ collects for it. */
    TEMPORARY;

    /** Whether RabbitMQ's queue has the same name, and outlives a bridge. */
    boolean isLasting() {
      return this != AUTO_DELETE && this != TWIN && this != TEMPORARY;
    }
  }

  /** Messages with a shorter time to live must not wait for the migration. */
  static final long SHORT_LIFE_MS = 10_000;

  /** Until the consumer of the former bridge has ended, the counts include it. */
  private static final long SETTLE_MS = 300;

  private static final long ASK_MS = 300;
  private static final long ASK_IDLE_MS = 5_000;

  /** How long a side has a backlog, or a bridge no message, before that counts. */
  private static final long PATIENCE_MS = 1_000;

  private static final long BACKLOG = 1_000;

  /** From this length on a queue gives only half of its messages to the other side. */
  private static final long SHARED_BACKLOG = 100;

  /** A time to live begins again in the other broker, so the end waits for delays up to this. */
  private static final long SHORT_DELAY_MS = 25_000;

  /** Celery ends its reply queue after each result, and declares it again for the next call. */
  private static final long LINGER_MS = 10_000;

  /** The end of that time, in which a bridge that polls can become a consumer. */
  private static final long LAST_MS = 2_000;

  /** A gate opens if its bridge moves nothing for so long. */
  private static final long STALLED_MS = 10_000;

  final Traffic traffic = new Traffic();
  private final Polls polls = new Polls();

  private Kind kind = Kind.SHARED;
  private QueueSettings settings = QueueSettings.NONE;
  private Phase phase = Phase.RUNNING;
  private long phaseMs;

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

  /** When a client of either broker was last seen to use the queue. */
  private long usedMs;

  /** For a while after this time, RabbitMQ lists the bridge as a consumer. */
  private long pulledMs = -Polls.LAG_MS;

  /** For a while after this time, RabbitMQ's count of gets grows by those of the bridge. */
  private long polledMs = -Polls.LAG_MS;

  /** Whether RabbitMQ's queue may be about to expire, however recently it was asked. */
  private boolean isLeaseUnknown;

  /** Whether the local queue belongs to a client, and is not only a copy; and when it last did. */
  private boolean isOwned = true;

  private long ownedMs;

  private boolean isGateOpen;
  private boolean wasDrained;

  /** When the bridge has moved so many, the backlog of the handover is here. */
  private long handoverMark = Long.MAX_VALUE;

  /** How often a bridge has begun in this phase. */
  private int bridges;

  /** The most messages that the bridge should have on their way. */
  private long portion = Long.MAX_VALUE;

  private boolean needsReserve;
  private boolean hadConsumerThere;

  /** Whether the bindings of RabbitMQ's queue belong at its {@link Reserve}. */
  boolean needsReserve() {
    return needsReserve;
  }

  Direction direction() {
    return direction;
  }

  /** The local queue, without the consumers of the migration. */
  Counts here() {
    return here;
  }

  Phase phase() {
    return phase;
  }

  Kind kind() {
    return kind;
  }

  long portion() {
    return portion;
  }

  /** Whether the consumers of this cluster have to wait. */
  boolean isGateClosed(long nowMs) {
    return kind == Kind.GATED && !isGateOpen && !isAbandoned(nowMs);
  }

  /** The local queue is new, or gone. */
  void onReplaced(boolean isOfClient, long nowMs) {
    isOwned = isOfClient;
    usedMs = nowMs;
    received = 0;
  }

  void follow(Kind nextKind, QueueSettings nextSettings, Phase nextPhase, long nowMs) {
    kind = nextKind;
    settings = nextSettings;
    if (nextPhase != phase) {
      phase = nextPhase;
      phaseMs = nowMs;
      bridges = 0;
    }
  }

  /**
   * Notes the figures of the local queue.
   *
   * @param counts with the consumer of the bridge
   * @param total messages that the queue has ever received
   */
  void observe(Counts counts, long total, long gets, long nowMs) {
    if (traffic.running.stream().anyMatch(way -> way != direction)) {
      changedMs = nowMs;
    }
    if (nowMs - changedMs >= SETTLE_MS) {
      here = without(counts, Direction.PUSH);
      polls.observeHere(gets, here.consumers() > 0, nowMs);
      if (here.consumers() > 0 || polls.hasAskedHereSince(usedMs)) {
        usedMs = nowMs;
        isOwned = true;
      }
    }
    ownedMs = isOwned ? nowMs : ownedMs;
    emptyHereMs = counts.ready() == 0 ? nowMs : emptyHereMs;
    arrivals += total - received;
    received = total;
    if (traffic.moved.get() != lastMoved) {
      lastMoved = traffic.moved.get();
      movedMs = nowMs;
      arrivals = 0;
    }
  }

  /** Notes what RabbitMQ's management API says, which is seconds old. */
  void observeListed(int consumers, long gets, long nowMs) {
    polledMs = isPolling() ? nowMs : polledMs;
    if (nowMs - polledMs < Polls.LAG_MS) {
      polls.skipThere(gets);
    } else {
      polls.observeThere(gets, nowMs);
    }
    pulledMs = direction == Direction.PULL ? nowMs : pulledMs;
    if (polls.hasAskedThereSince(usedMs) || (consumers > 0 && nowMs - pulledMs >= Polls.LAG_MS)) {
      usedMs = nowMs;
    }
  }

  private boolean isPolling() {
    return kind == Kind.AUTO_DELETE && direction == Direction.PULL && traffic.isPolling;
  }

  /**
   * The {@link Mirror} deletes only copies. An original whose clients have come and gone in this
   * cluster ends by having the bridge as its last consumer.
   */
  void endUnusedOriginal(long nowMs) {
    if (isPolling()
        && phase == Phase.RUNNING
        && !isOwned
        && nowMs - ownedMs >= LINGER_MS - LAST_MS) {
      traffic.isPolling = false;
    }
  }

  /** For a quorum queue, whose {@code x-expires} only a consumer or a get is sure to renew. */
  void distrustLease() {
    isLeaseUnknown = true;
  }

  private Counts without(Counts counts, Direction consuming) {
    return direction == consuming && !isPolling()
        ? new Counts(counts.ready(), Math.max(0, counts.consumers() - 1))
        : counts;
  }

  private boolean takesHere(long nowMs) {
    return here.consumers() > 0 || polls.areHere(nowMs);
  }

  /** A question to RabbitMQ, like a consumer, would keep such a queue from expiring. */
  private boolean isAbandoned(long nowMs) {
    return phase == Phase.RUNNING && nowMs - usedMs > settings.expires();
  }

  /** Whether the end of the migration waits for messages for which no bridge runs yet. */
  boolean hasWaitingBacklog() {
    return direction == Direction.REST
        && ((phase == Phase.FINISHING && traffic.listed.ready() > 0)
            || (phase == Phase.ABORTING && here.ready() > 0));
  }

  /** Whether no decision depends on what RabbitMQ's management API says of the queue. */
  boolean isDormant(long nowMs) {
    return phase == Phase.RUNNING
        && direction == Direction.REST
        && kind.isLasting()
        && settings.expires() == QueueSettings.UNLIMITED
        && here.ready() == 0
        && !takesHere(nowMs)
        && !polls.wereHere();
  }

  /** When {@link #decide} is due; most queues need no question to RabbitMQ most of the time. */
  long dueMs(long nowMs) {
    long soon = Math.max(askedMs + ASK_MS, changedMs + SETTLE_MS);
    long later = Math.max(soon, askedMs + Math.min(ASK_IDLE_MS, settings.expires() / 3));
    if (kind == Kind.TWIN || kind == Kind.TEMPORARY) {
      return direction == Direction.REST ? soon : isIdle(nowMs) ? later : Long.MAX_VALUE;
    } else if (phase != Phase.RUNNING || traffic.limit != Long.MAX_VALUE) {
      return soon;
    } else if (direction == Direction.REST) {
      if (isAbandoned(nowMs)) {
        return Long.MAX_VALUE;
      }
      boolean isWatched =
          settings.expires() != QueueSettings.UNLIMITED || polls.wereHere() || isGateOpen;
      return here.ready() > 0 || takesHere(nowMs) ? soon : isWatched ? later : Long.MAX_VALUE;
    } else if (direction != Direction.PULL
        || kind == Kind.AUTO_DELETE
        || here.consumers() == 0
        || isGateClosed(nowMs)
        || polls.areThere(nowMs)
        || isBehindHere(nowMs)
        || hasOwnTraffic(nowMs)) {
      return soon;
    }
    return isIdle(nowMs) || kind == Kind.SHOVELLED ? later : Long.MAX_VALUE;
  }

  /**
   * @param counts of RabbitMQ's queue, with the consumer of the bridge; null if it cannot be used
   */
  void decide(@Nullable Counts counts, long nowMs) {
    askedMs = nowMs;
    Direction next = Direction.REST;
    if (counts == null) {
      isGateOpen = kind == Kind.GATED;
      needsReserve = false;
    } else {
      emptyThereMs = counts.ready() == 0 ? nowMs : emptyThereMs;
      Counts there = without(counts, Direction.PULL);
      usedMs = there.consumers() > 0 ? nowMs : usedMs;
      isLeaseUnknown &= counts.consumers() == 0;
      if (isPolling() && (there.consumers() > 0 || outrunsPolls(there, nowMs))) {
        // Only a consumer gets a share, and keeps the queue when a client leaves.
        traffic.isPolling = false;
      }
      next = choose(there, nowMs);
      // The queue has ended with its last consumer, also if the mirror has declared it again since.
      needsReserve &= !hadConsumerThere || counts.consumers() > 0;
      hadConsumerThere = counts.consumers() > 0;
      needsReserve =
          next == Direction.PULL
              && isAloneThere(there, nowMs)
              && (needsReserve
                  || (takesHere(nowMs) && (counts.consumers() > 0 || there.ready() >= BACKLOG)));
      if (kind == Kind.GATED) {
        isGateOpen = takesHere(nowMs) && (isGateOpen || isHandedOver(next, there, nowMs));
      }
    }
    if (next != direction) {
      direction = next;

      if (next == Direction.REST) {
        liftLimit();
      } else {
        bridges++;
      }
      changedMs = nowMs;
      movedMs = nowMs;
      emptyThereMs = nowMs;
      arrivals = 0;
      wasDrained = false;
      handoverMark = Long.MAX_VALUE;
    }
  }

  private boolean isAloneThere(Counts there, long nowMs) {
    return kind == Kind.AUTO_DELETE && there.consumers() == 0 && !polls.areThere(nowMs);
  }

  /** Polls are slow, and a backlog must not meet the limits of its queue. */
  private boolean outrunsPolls(Counts there, long nowMs) {
    boolean mayDrop = settings.limitsLength() || settings.messageTtl() != QueueSettings.UNLIMITED;
    return mayDrop && isBehind(there, emptyThereMs, nowMs);
  }

  private void liftLimit() {
    traffic.limit = Long.MAX_VALUE;
    portion = Long.MAX_VALUE;
  }

  private Direction choose(Counts there, long nowMs) {
    boolean takesHere = takesHere(nowMs);
    boolean takesThere = there.consumers() > 0 || polls.areThere(nowMs);
    if (kind == Kind.SHARED && phase == Phase.RUNNING && takesHere && takesThere) {
      return here.consumers() > 0 && there.consumers() > 0
          ? balance(there, nowMs)
          : relieve(there, nowMs);
    }
    liftLimit();
    if (kind == Kind.TWIN || kind == Kind.TEMPORARY) {
      return kind == Kind.TWIN ? Direction.PUSH : Direction.PULL;
    } else if (kind == Kind.SHOVELLED && there.consumers() > 0) {
      return Direction.REST;
    } else if (phase == Phase.ABORTING) {
      return awaitsDelay(nowMs) && !takesThere
          ? Direction.REST
          : whileAny(Direction.PUSH, here, nowMs);
    } else if (keepsCopyAlive(there, nowMs)) {
      return Direction.PULL;
    } else if (phase == Phase.FINISHING) {
      return takesHere
          ? Direction.PULL
          : awaitsDelay(nowMs) ? Direction.REST : whileAny(Direction.PULL, there, nowMs);
    } else if (takesHere) {
      return isGateClosed(nowMs) && there.consumers() > 0 ? Direction.PUSH : Direction.PULL;
    } else if (kind == Kind.SHOVELLED) {
      return Direction.REST;
    }
    return takesThere ? Direction.PUSH : withoutClients(there, nowMs);
  }

  /**
   * Messages wait where a client will look for them. Those of a delay queue expire where they are.
   */
  private Direction withoutClients(Counts there, long nowMs) {
    if (isAbandoned(nowMs)) {
      return Direction.REST;
    } else if (polls.wereHere() || mayExpireThere(nowMs)) {
      return whileAny(Direction.PULL, there, nowMs);
    }
    return polls.wereThere() || !isOwned ? whileAny(Direction.PUSH, here, nowMs) : Direction.REST;
  }

  /** A bridge holds a message that cannot cross. Each new bridge would have it delivered again. */
  private Direction whileAny(Direction way, Counts source, long nowMs) {
    boolean mayHoldOne =
        direction == way && (traffic.hasInvalid || (phase != Phase.RUNNING && bridges > 1));
    return source.ready() > 0 || isBusy(way, nowMs) || mayHoldOne ? way : Direction.REST;
  }

  /** A client may keep the queue by declaring it here, which RabbitMQ's copy does not notice. */
  private boolean mayExpireThere(long nowMs) {
    return kind.isLasting()
        && !polls.wereThere()
        && (settings.deadLetterExchange() == null
            || settings.messageTtl() == QueueSettings.UNLIMITED)
        && settings.expires() != QueueSettings.UNLIMITED
        && (isLeaseUnknown || nowMs - usedMs > settings.expires() / 2);
  }

  private boolean awaitsDelay(long nowMs) {
    return settings.deadLetterExchange() != null
        && settings.messageTtl() <= SHORT_DELAY_MS
        && nowMs - phaseMs <= settings.messageTtl();
  }

  private boolean keepsCopyAlive(Counts there, long nowMs) {
    // The gets of the bridge hide those of clients, so it does not poll for an unused queue.
    long neededMs = isPolling() ? Math.min(ownedMs, usedMs) : ownedMs;
    return direction == Direction.PULL
        && isAloneThere(there, nowMs)
        && !isAbandoned(nowMs)
        && (phase == Phase.FINISHING || nowMs - neededMs < LINGER_MS);
  }

  /** Whether this cluster has all that RabbitMQ had when its last consumer left. */
  private boolean isHandedOver(Direction next, Counts there, long nowMs) {
    if (next != Direction.PULL || direction != Direction.PULL) {
      return next == Direction.REST;
    }
    // Messages in the socket are in no count, so one look proves nothing.
    boolean isDrained = there.ready() == 0 && traffic.unanswered.get() == 0;
    boolean staysDrained = isDrained && wasDrained;
    wasDrained = isDrained;
    handoverMark =
        Math.min(handoverMark, traffic.moved.get() + there.ready() + 2L * Crossing.PREFETCH);
    return staysDrained || traffic.moved.get() >= handoverMark || nowMs - movedMs > STALLED_MS;
  }

  /**
   * Both brokers have clients, and those of one only poll. A bridge would take every message away
   * from them, so it only brings half of a backlog to a side that has run empty.
   */
  private Direction relieve(Counts there, long nowMs) {
    if (direction != Direction.REST) {
      return portion != Long.MAX_VALUE && traffic.hasRoom() && !isIdle(nowMs)
          ? direction
          : Direction.REST;
    }
    boolean pulls =
        here.ready() == 0
            && isBehind(there, emptyThereMs, nowMs)
            && (here.consumers() > 0 || polls.hasAskedHereSince(changedMs));
    boolean pushes =
        there.ready() == 0
            && isBehindHere(nowMs)
            && (there.consumers() > 0 || polls.hasAskedThereSince(changedMs));
    if (!pulls && !pushes) {
      return Direction.REST;
    }
    long half = (here.ready() + there.ready() + 1) / 2;
    traffic.limit = traffic.moved.get() + half;
    portion = Math.max(1, half / 4);
    return pulls ? Direction.PULL : Direction.PUSH;
  }

  /** Both brokers have consumers. */
  private Direction balance(Counts there, long nowMs) {
    if (!traffic.hasRoom()) {
      return Direction.REST;
    }
    long backlog = here.ready() + there.ready();
    if (direction == Direction.REST
        && (here.ready() == 0 || there.ready() == 0)
        && backlog >= SHARED_BACKLOG) {
      traffic.limit = traffic.moved.get() + backlog / 2;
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
