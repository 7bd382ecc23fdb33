package io.quorate.raftqueue.queue.leader.moves;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.ActiveConsumer;
import io.quorate.log.v1.MovePart;
import io.quorate.log.v1.MoveRecord;
import io.quorate.log.v1.OpenQueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.SealQueue;
import io.quorate.log.v1.SettleMove;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.consumers.Consumer;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.context.MoveContext;
import io.quorate.raftqueue.queue.leader.fifo.FifoLeader;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeader;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeaders;
import io.quorate.raftqueue.queue.leader.turns.Act;
import io.quorate.raftqueue.queue.storage.MessageRanges;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Takes one queue to another shard, at the leader of the source.
 *
 * <pre>
 *   rounds of copying --a short round--> commit in the catalog --a short round--> seal
 *   --> the last round, the queue's record, open --> finish in the catalog
 * </pre>
 *
 * Clients wait from the seal to the finish. A new leader begins with an empty copy, unless the
 * queue is sealed: then it sends only the bodies that the seal does not record as copied.
 *
 * <p>If the seal does not follow the commit in time, the log of the source rules it out. Only then
 * is it safe that the catalog begins the move again, as one that can be cancelled.
 */
final class Departure {

  private static final int PARTS_IN_FLIGHT = 2;

  /** A round with no more parts than this, or no longer than that, is short. */
  private static final int SHORT_ROUND_PARTS = 4;

  private static final long SHORT_ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Between short rounds while the catalog commits, and before another attempt. */
  private static final long PAUSE_MS = 100;

  private static final long HOLD_PAUSE_MS = 10;
  private static final long CATALOG_RETRY_MS = 1_000;

  /**
   * Holds that overlap would keep the seal out for ever, so new ones are turned away. Only for a
   * part of each period: two transactions can each have one queue, and wait for the other's.
   */
  private static final long CLOSED_TO_HOLDS_MS = 200;

  private static final long HOLD_PERIOD_MS = 500;

  private final LeaderContext context;
  private final MoveContext moves;
  private final QueueLeaders queues;
  private final long id;
  private final long number;
  private final int target;

  private Attempt attempt;
  private boolean isCommitted;
  private boolean isSealing;
  private boolean isStopped;

  /** Since when it would seal; null before. */
  private @Nullable Long readyNanos;

  Departure(
      LeaderContext context,
      MoveContext moves,
      QueueLeaders queues,
      long id,
      long number,
      int target) {
    this.context = context;
    this.moves = moves;
    this.queues = queues;
    this.id = id;
    this.number = number;
    this.target = target;
    this.attempt = new Attempt(isSealed() ? record().getCopiedBelow() : 0, 0);
  }

  long number() {
    return number;
  }

  private MoveRecord record() {
    return context.state().moves().of(id);
  }

  private boolean isSealed() {
    return record().getIsSealed() && record().getLeftBy() == number;
  }

  /** Begins, or goes on after a change of the catalog. */
  void proceed(boolean committed) {
    boolean isNews = committed && !isCommitted;
    isCommitted |= committed;
    if (isNews && !isSealed()) {
      context.schedule(this::giveUp, isGivenUp() ? 0 : moves.sealTimeoutMs());
    }
    if (isNews && attempt.isBetweenRounds) {
      attempt.pause(0);
    }
    attempt.run();
  }

  private boolean isGivenUp() {
    return record().getGivenUp() == number;
  }

  private void giveUp() {
    if (isStopped || isSealed()) {
      return;
    }
    if (isGivenUp()) {
      moves.request(new CatalogChange.RestartMove(id, number));
    } else {
      context.append(
          Operation.newBuilder()
              .setSettleMove(
                  SettleMove.newBuilder()
                      .setQueueId(id)
                      .setMove(number)
                      .setKind(SettleMove.Kind.GIVEN_UP)));
    }
    context.schedule(this::giveUp, PAUSE_MS);
  }

  /** The entry with the seal is applied, with or without an effect. */
  void onSealDecided() {
    if (isSealing) {
      isSealing = false;
      queues.moving.halted.remove(id);
      QueueLeader queue = queues.find(id);
      if (queue != null) {
        queue.touch();
      }
      attempt.pause(isSealed() ? 0 : HOLD_PAUSE_MS);
    }
  }

  void stop() {
    isStopped = true;
    onSealDecided();
  }

  boolean isClosedToHolds() {
    Long since = readyNanos;
    return since != null
        && TimeUnit.NANOSECONDS.toMillis(context.nanoTime() - since) % HOLD_PERIOD_MS
            < CLOSED_TO_HOLDS_MS;
  }

  /** The target has just confirmed all that it needs before the seal. */
  private void commitOrSeal(long copiedBelow, boolean onlyIfEmpty) {
    if (isCommitted) {
      seal(copiedBelow, onlyIfEmpty);
      return;
    }
    if (context.state().quarantines().has(id)) {
      moves.request(new CatalogChange.CancelMove(id));
    } else if (record().getGivenUp() == 0 || sealable() != null) { // else it would hang again
      moves.request(new CatalogChange.CommitMove(id, number));
    }
    attempt.pause(PAUSE_MS);
  }

  /** Null while something keeps the seal out. */
  private @Nullable FifoLeader sealable() {
    if (readyNanos == null) {
      readyNanos = context.nanoTime();
    }
    return !context.state().holds().hasAnyOf(id)
            && !isGivenUp()
            && queues.get(id) instanceof FifoLeader queue
            && queue.admits(Act.SEAL)
            && !queues.moving.awaitsConsumers(id)
        ? queue
        : null;
  }

  private void seal(long copiedBelow, boolean onlyIfEmpty) {
    FifoLeader queue = sealable();
    if (queue == null) {
      attempt.pause(context.state().holds().hasAnyOf(id) ? HOLD_PAUSE_MS : PAUSE_MS);
      return;
    }
    SealQueue.Builder seal =
        SealQueue.newBuilder()
            .setQueueId(id)
            .setMove(number)
            .setToShard(target)
            .setDeliveredUpTo(queue.watermark.deliveredUpTo())
            .setCopiedBelow(copiedBelow)
            .setOnlyIfEmpty(onlyIfEmpty);
    Consumer active =
        queue.settings().singleActiveConsumer() ? queue.consumers().activeOrLeaving() : null;
    if (active != null) {
      seal.setActive(
          ActiveConsumer.newBuilder().setNode(active.frontend().node()).setConsumer(active.id()));
    }
    isSealing = true;
    queues.moving.halted.add(id);
    context.append(Operation.newBuilder().setSealQueue(seal));
  }

  private void finish() {
    if (!isStopped) {
      moves.request(new CatalogChange.FinishMove(id, number, target));
      context.schedule(this::finish, CATALOG_RETRY_MS);
    }
  }

  /** Parts that the target takes without a gap. It ends with the first that is refused. */
  private final class Attempt {

    private final long token;
    private final QueueCopier copier;
    private MovePart.Start start;

    /** Whether the target has confirmed a whole round of this attempt. */
    private boolean hasConfirmedRound;

    /** After a refusal, until the target has denied it. */
    private boolean mayBeOpenInTarget;

    private final boolean isResumed;
    private long confirmedBelow;
    private int inFlight;
    private boolean isBetweenRounds = true;

    /** Whether the queue was sealed when the round began. */
    private boolean isLastRound;

    /** Whether all parts of the round are sent. */
    private boolean isRoundSent;

    private long roundBytes;
    private long roundNanos;

    /** What is left to send of the queue's record; null until the messages are sent. */
    private @Nullable ByteString rest;

    private long recordBytes;

    /** The number of the latest timer or read; it waits for that one. 0: for none. */
    private long awaited;

    private long waits;

    Attempt(long copiedBelow, long earlierToken) {
      // Two leaders should not choose the same. If they do, the checksum still refuses the copy.
      this.token = 31 * (31 * earlierToken + context.clusterTimeMs()) + context.nanoTime() | 1;
      this.copier = new QueueCopier(context, copiedBelow);
      this.confirmedBelow = copiedBelow;
      this.isResumed = copiedBelow > 0;
      this.start = isResumed ? MovePart.Start.RESUMES : MovePart.Start.FRESH;
    }

    void pause(long delayMs) {
      context.schedule(beginWait(), delayMs);
    }

    private Runnable beginWait() {
      long wait = ++waits;
      awaited = wait;
      return () -> {
        if (awaited == wait) {
          awaited = 0;
          run();
        }
      };
    }

    private boolean mayRun() {
      return attempt == this && !isStopped && !isSealing && awaited == 0;
    }

    void run() {
      if (mayRun() && mayBeOpenInTarget && !isSealed()) {
        askIfOpen();
      }
      while (mayRun() && !isRoundSent && inFlight < PARTS_IN_FLIGHT) {
        QueueState queue =
            isSealed() ? context.state().moves().copy(id) : context.state().queue(id);
        if (queue == null) {
          awaitQueue();
        } else if (!isSealed() && moves.bytesPerSecond(target) == 0) {
          pause(PAUSE_MS);
        } else {
          sendNext(queue);
        }
      }
      if (mayRun() && isRoundSent && inFlight == 0) {
        endRound();
      }
    }

    /**
     * After the loss of a majority both shards can have the queue, each with messages that the
     * other lacks. This one serves until it is empty, and then the target does.
     */
    private void askIfOpen() {
      Runnable resume = beginWait();
      long wait = awaited;
      MovePart.Builder question =
          MovePart.newBuilder()
              .setQueueId(id)
              .setMove(number)
              .setStart(MovePart.Start.ASKS_IF_OPEN);
      context.send(
          target,
          Operation.newBuilder().setMovePart(question).build(),
          isOpen -> {
            if (awaited != wait || isStopped) {
              return;
            }
            mayBeOpenInTarget = isOpen;
            QueueState queue = context.state().queue(id);
            if (!isOpen) {
              resume.run();
            } else if (queue != null && queue.messages().count() == 0) {
              commitOrSeal(0, true);
            } else {
              pause(PAUSE_MS);
            }
          });
    }

    /** A queue that has had no message has no state yet. */
    private void awaitQueue() {
      if (context.definitions().exists(id) && !context.state().moves().isAway(id)) {
        queues.get(id).deletion().createIfMissing();
      }
      pause(HOLD_PAUSE_MS);
    }

    private void sendNext(QueueState queue) {
      if (isBetweenRounds) {
        isBetweenRounds = false;
        isLastRound = isSealed();
        roundBytes = 0;
        roundNanos = context.nanoTime();
        copier.beginRound(queue.messages());
      }
      QueueCopier.Stop stop = copier.fill(queue.messages(), moves.partBytes(), beginWait());
      if (stop == QueueCopier.Stop.WAITING) {
        return;
      }
      awaited = 0;
      MovePart.Builder part = copier.takePart();
      if (stop == QueueCopier.Stop.ROUND_ENDED) {
        isRoundSent = !isLastRound || addRecord(part, queue);
      }
      send(part.setIsSealed(isSealed()).setIsSealedEmpty(isSealed() && queue.length() == 0));
    }

    /** True with its last bytes. */
    private boolean addRecord(MovePart.Builder part, QueueState sealed) {
      ByteString bytes = rest;
      if (bytes == null) {
        bytes = sealed.toRecord().toByteString();
        recordBytes = bytes.size();
      }
      // Beside a range, which can have the largest message, there is room for a small one only.
      int size = Math.min(bytes.size(), moves.partBytes() * (part.getRangesCount() == 0 ? 8 : 1));
      part.setRecordPart(bytes.substring(0, size));
      rest = bytes.substring(size);
      if (size < bytes.size()) {
        return false;
      }
      part.setOpen(
          OpenQueue.newBuilder()
              .setMessages(sealed.messages().count())
              .setDigest(MessageRanges.digest(sealed.messages()))
              .setRecordBytes(recordBytes)
              .setActive(record().getActive()));
      return true;
    }

    private void send(MovePart.Builder part) {
      Operation operation =
          Operation.newBuilder()
              .setMovePart(part.setQueueId(id).setMove(number).setAttempt(token).setStart(start))
              .build();
      start = MovePart.Start.CONTINUES;
      long copiedBelow = copier.copiedBelow();
      inFlight++;
      roundBytes += operation.getSerializedSize();
      context.send(target, operation, isTaken -> onAnswered(isTaken, copiedBelow));
      long delayMs =
          1_000L * operation.getSerializedSize() / Math.max(1, moves.bytesPerSecond(target));
      if (!isSealed() && !isRoundSent && delayMs > 0) {
        pause(Math.min(delayMs, TimeUnit.MINUTES.toMillis(1)));
      }
    }

    private void onAnswered(boolean isTaken, long copiedBelow) {
      inFlight--;
      if (attempt != this) {
        return;
      }
      if (isTaken) {
        confirmedBelow = copiedBelow;
        run();
        return;
      }
      // A late part of an earlier leader ends an attempt, and leaves the bodies. They may be gone.
      attempt = new Attempt(isResumed && !hasConfirmedRound ? 0 : confirmedBelow, token);
      attempt.mayBeOpenInTarget = true;
      attempt.pause(PAUSE_MS);
    }

    private void endRound() {
      if (isLastRound) {
        beginWait(); // for ever
        finish();
        return;
      }
      hasConfirmedRound = true;
      isRoundSent = false;
      isBetweenRounds = true;
      boolean isShort =
          roundBytes <= (long) SHORT_ROUND_PARTS * moves.partBytes()
              || context.nanoTime() - roundNanos <= SHORT_ROUND_NANOS;
      if (isShort) {
        commitOrSeal(confirmedBelow, false);
      } else {
        pause(0);
      }
    }
  }
}
