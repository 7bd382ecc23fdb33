package io.quorate.frontend.core.consuming;

import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.core.socket.EventQueue;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.stream.GroupMember;
import io.quorate.raftqueue.api.stream.StreamCursor;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * What a name adds to a {@link StreamConsumer}: it takes turns with the others of that name, begins
 * after the stored offset, and stores the offset up to which its client has acked all. A record
 * that its client requeues comes again. For the connection's thread.
 *
 * <p>Invariant: outside of its turn, and in a transaction, it stores only on the condition that
 * nobody else has stored meanwhile.
 */
public final class NamedConsumer {

  /** Of offsets on their way to the leader. Reading needs no leader, so it has to wait for them. */
  private static final int MAX_PENDING = 1_024;

  private enum Turn {
    WAITING,
    ACTIVE,
    PAUSED,
    LEFT
  }

  private final Broker broker;
  private final EventQueue events;
  private final StreamConsumer consumer;
  private final StreamProgress progress;
  private final String name;
  private @Nullable CompletableFuture<GroupMember> member;
  private Turn turn = Turn.WAITING;

  /** When all pending offsets have arrived. */
  private OptionalLong stored = OptionalLong.empty();

  private int pending;
  private boolean isCommitting;

  NamedConsumer(
      Broker broker,
      EventQueue events,
      StreamConsumer consumer,
      StreamProgress progress,
      String name) {
    this.broker = broker;
    this.events = events;
    this.consumer = consumer;
    this.progress = progress;
    this.name = name;
  }

  // ---- turns

  CompletableFuture<GroupMember> join() {
    CompletableFuture<GroupMember> joined =
        broker.streams().join(consumer.queue(), name, 0, new Turns());
    member = joined;
    return joined;
  }

  CompletableFuture<Void> leave() {
    turn = Turn.LEFT;
    return Objects.requireNonNull(member).thenCompose(GroupMember::leave);
  }

  boolean mayRead() {
    return turn == Turn.ACTIVE && pending < MAX_PENDING;
  }

  private final class Turns implements GroupMember.Listener {
    @Override
    public void onActivated(OptionalLong storedOffset) {
      change(Turn.ACTIVE, () -> follow(storedOffset));
    }

    @Override
    public void onDeactivated() {
      change(Turn.WAITING, () -> Objects.requireNonNull(member).thenAccept(GroupMember::stepDown));
    }

    @Override
    public void onPaused() {
      change(Turn.PAUSED, () -> {});
    }

    @Override
    public void onResumed() {
      change(Turn.ACTIVE, () -> {});
    }

    @Override
    public void onStreamDeleted() {
      change(Turn.LEFT, consumer::onStreamDeleted);
    }

    private void change(Turn next, Runnable then) {
      events.post(
          () -> {
            if (turn != Turn.LEFT) {
              turn = next;
              then.run();
              consumer.requestTurn();
            }
          });
    }
  }

  /** Goes on after the stream's offset if another consumer, or an operator, has stored it. */
  private void follow(OptionalLong actual) {
    if (!actual.equals(stored)) {
      stored = actual;
      actual.ifPresentOrElse(
          offset -> consumer.restartAt(StreamCursor.atOffset(after(offset))), consumer::restart);
      consumer.requestTurn();
    }
  }

  /** Clients of the stream protocol can store any number. */
  private static long after(long offset) {
    return Math.max(0, Math.min(offset, Long.MAX_VALUE - 1) + 1);
  }

  // ---- acks

  /** A reject counts as an ack: a stream has no dead letters. {@link #store} follows. */
  public void release(AckBatch.Kind kind, long offset) {
    if (kind != AckBatch.Kind.REQUEUE) {
      progress.ack(offset);
    } else if (progress.requeue(offset)) {
      consumer.rewind();
    }
  }

  /** Stores the offset up to which all is acked, if it has risen. */
  void store(boolean isUrgent, Completion completion) {
    consumer.reportHalt();
    long acked = progress.ackedWith(Set.of());
    if (isCommitting || acked <= stored.orElse(-1)) {
      completion.done(Outcome.ACCEPTED);
      return;
    }
    Commit.Offset conditional = new Commit.Offset(consumer.queue(), name, acked, stored);
    stored = OptionalLong.of(acked);
    pending++;
    Completion counted =
        outcome -> {
          events.post(this::onStored);
          completion.done(outcome);
        };
    if (turn == Turn.ACTIVE) {
      broker.streams().storeOffset(consumer.queue(), name, acked, isUrgent, counted);
    } else {
      broker
          .commit(new Commit(List.of(), List.of(), List.of(conditional)))
          .whenComplete(
              (done, error) -> counted.done(error == null ? Outcome.ACCEPTED : Outcome.REJECTED));
    }
  }

  private void onStored() {
    if (pending-- == MAX_PENDING) {
      consumer.requestTurn();
    }
  }

  // ---- transactions

  /**
   * The offset that a transaction with these acks commits.
   *
   * @throws RefusedException if an offset cannot stand for just these acks
   */
  public Commit.Offset offsetOf(Set<Long> acks) {
    if (turn == Turn.WAITING || !progress.areUnacked(acks)) {
      throw refusal("another consumer of that name has taken its place");
    }
    long acked = progress.ackedWith(acks);
    if (acked < Collections.max(acks)) {
      throw refusal("its acks have a gap at offset " + (acked + 1));
    }
    return new Commit.Offset(consumer.queue(), name, acked, stored);
  }

  public RefusedException refusal(String why) {
    return Refusals.refusal(
        Reason.PRECONDITION_FAILED,
        "the transaction had no effect: stream consumer '%s': %s",
        name,
        why);
  }

  public void onCommitting() {
    isCommitting = true;
  }

  public void onCommitted(Commit.Offset committed, Set<Long> acks) {
    isCommitting = false;
    if (stored.equals(committed.expected())) { // else it has followed a later offset
      stored = OptionalLong.of(committed.offset());
      acks.forEach(progress::ack);
      consumer.reportHalt();
    }
  }

  /** A client of AMQP 1.0 goes on, and must not be refused for ever. */
  public void onRefused() {
    isCommitting = false;
    OptionalLong before = stored;
    events.post(
        broker.streams().storedOffset(consumer.queue(), name),
        (actual, error) -> {
          if (actual != null && !isCommitting && stored.equals(before)) {
            follow(actual);
          }
        });
  }

  /** Gives a name that has no offset yet that of another name, if that one has any. */
  public static CompletableFuture<Void> copyOffset(
      Broker broker, QueueRef stream, String from, String to) {
    return broker
        .streams()
        .storedOffset(stream, from)
        .thenCompose(
            earlier -> {
              if (earlier.isEmpty()) {
                return CompletableFuture.completedFuture(null);
              }
              var copy = new Commit.Offset(stream, to, earlier.getAsLong(), OptionalLong.empty());
              return broker.commit(new Commit(List.of(), List.of(), List.of(copy)));
            });
  }
}
