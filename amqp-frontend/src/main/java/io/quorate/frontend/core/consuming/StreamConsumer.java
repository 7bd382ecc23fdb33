package io.quorate.frontend.core.consuming;

import io.quorate.frontend.core.connection.CostlyWork;
import io.quorate.frontend.core.socket.EventQueue;
import io.quorate.frontend.core.socket.OutputMemory;
import io.quorate.frontend.message.StreamRecords;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.ReaderHalt;
import io.quorate.raftqueue.api.stream.StreamCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A consumer of a stream, for every protocol that has single messages. It does for a {@link
 * Subscription} what the leader of a queue does: it delivers within the credit. The position of a
 * delivery is its offset. Unlike other handles it is for the connection's thread only.
 */
final class StreamConsumer implements ConsumerHandle {

  /** After so many records, the thread's other connections have their turn. */
  private static final int RECORDS_IN_A_TURN = 1_024;

  /** What counts as one more of them. */
  private static final int UNPACKED_BYTES_OF_A_RECORD = 1 << 10;

  // A slow consumer holds what it has read, so the size of a read follows its credit.
  private static final int MIN_READ_BYTES = 64 << 10;
  private static final int MAX_READ_BYTES = 1 << 20;
  private static final int READ_BYTES_OF_A_CREDIT = 4 << 10;

  private final Broker broker;
  private final EventQueue events;
  private final QueueDefinition stream;
  private final ConsumerOptions options;
  private final StreamOptions wanted;
  private final Consumer<List<Delivery>> onDeliveries;
  private final StreamReader reader;
  private final StreamProgress progress = new StreamProgress();
  private final @Nullable NamedConsumer named;
  private final Runnable onDeleted;
  private final Runnable onMemory =
      () -> {
        this.awaitsMemory = false;
        deliver();
      };
  private final ReaderHalt halt;
  private Supplier<CompletableFuture<Void>> leave = () -> CompletableFuture.completedFuture(null);
  private @Nullable StreamCursor start;
  private @Nullable CompletableFuture<Void> drained;
  private @Nullable OutputMemory memory;
  private @Nullable CostlyWork work;
  private BooleanSupplier isCostly = () -> false;
  private boolean awaitsMemory;
  private boolean isDrainWatched;
  private boolean isDrainOverdue;
  private long id;
  private long credit;
  private long delivered;
  private long unwrittenBytes;
  private long clientRoom;
  private int readBytes = MIN_READ_BYTES;
  private boolean isTurnRequested;
  private boolean isAccepted;
  private boolean isEnded;

  StreamConsumer(
      Broker broker,
      EventQueue events,
      QueueDefinition stream,
      ConsumerOptions options,
      StreamOptions wanted,
      Consumer<List<Delivery>> onDeliveries,
      Runnable onDeleted) {
    this.broker = broker;
    this.events = events;
    this.stream = stream;
    this.options = options;
    this.wanted = wanted;
    this.onDeliveries = onDeliveries;
    this.onDeleted = onDeleted;
    this.reader =
        new StreamReader(broker.streams(), events, stream, wanted.filter(), this::deliver);
    String name = wanted.name();
    this.halt = new ReaderHalt(broker.streams(), stream, name);
    this.named = name == null ? null : new NamedConsumer(broker, events, this, progress, name);
  }

  /** Makes it wait for the memory of a connection. */
  StreamConsumer within(OutputMemory ofConnection) {
    memory = ofConnection;
    return this;
  }

  /**
   * Makes it ask for a turn before each record, whenever a condition says that these are costly.
   */
  StreamConsumer inTurns(CostlyWork ofConnection, BooleanSupplier condition) {
    work = ofConnection;
    isCostly = condition;
    return this;
  }

  /** Finds where it begins, and tells the stream's leader of it. */
  CompletableFuture<ConsumerHandle> start() {
    CompletableFuture<ConsumerHandle> accepted = new CompletableFuture<>();
    events.post(
        broker.streams().resolve(stream.ref(), wanted.start()),
        (cursor, error) -> {
          if (cursor == null) {
            accepted.completeExceptionally(error);
            return;
          }
          start = cursor;
          restart();
          events.post(register(), (done, refused) -> onRegistered(accepted, refused));
        });
    return accepted;
  }

  private CompletableFuture<Void> register() {
    if (named != null) {
      return named.join().thenAccept(member -> remember(member.id(), named::leave));
    }
    return broker
        .consume(
            stream.ref(),
            new ConsumerOptions(false, false, 0, 0),
            events.listener(none -> {}, this::onStreamDeleted))
        .thenAccept(handle -> remember(handle.id(), handle::cancel));
  }

  private void remember(long givenId, Supplier<CompletableFuture<Void>> end) {
    id = givenId;
    leave = end;
  }

  private void onRegistered(CompletableFuture<ConsumerHandle> accepted, @Nullable Throwable error) {
    if (error != null) {
      isEnded = true;
      accepted.completeExceptionally(error);
    } else {
      isAccepted = true;
      accepted.complete(this);
      grant(options.initialCredit(), 0);
    }
  }

  @Override
  public long id() {
    return id;
  }

  @Override
  public QueueRef queue() {
    return stream.ref();
  }

  /** Null if its acks only return credit. */
  @Nullable NamedConsumer named() {
    return named;
  }

  /** The next offset that it is going to deliver, or to pass over. */
  long position() {
    return reader.isAtEnd() ? Math.max(progress.next(), reader.readOffset()) : progress.next();
  }

  // ---- where it reads

  /** Begins where its client has asked. */
  void restart() {
    restartAt(Objects.requireNonNull(start));
  }

  void restartAt(StreamCursor cursor) {
    progress.restartAt(cursor.offset());
    reader.seek(cursor);
  }

  /** Goes back to the first requeued record. */
  void rewind() {
    reader.seek(StreamCursor.atOffset(progress.wanted()));
    requestTurn();
  }

  // ---- deliveries

  @Override
  public void grant(int credits, long bytes) {
    credit += credits;
    unwrittenBytes -= bytes;
    long fitting = Math.min(MAX_READ_BYTES, credit * READ_BYTES_OF_A_CREDIT);
    readBytes = (int) Math.max(readBytes, fitting);
    requestTurn();
  }

  @Override
  public CompletableFuture<Void> drain() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    drained = done;
    isDrainWatched = false;
    isDrainOverdue = false;
    reader.cancelRead(); // it may be waiting at the end
    requestTurn();
    return done;
  }

  /** Delivers later: the caller may be in the middle of its own work. */
  void requestTurn() {
    if (!isTurnRequested) {
      isTurnRequested = true;
      events.post(this::onTurn);
    }
  }

  private void yieldTurn() {
    if (!isTurnRequested) {
      isTurnRequested = true;
      events.postAfterInput(this::onTurn);
    }
  }

  private void onTurn() {
    isTurnRequested = false;
    deliver();
  }

  private boolean hasRoom() {
    boolean isShort = memory != null && memory.isShort();
    return credit > 0
        && !awaitsMemory
        && unwrittenBytes < (isShort ? MemoryBudget.SMALL_BYTES : options.windowBytes());
  }

  /** If not, the record is read again when there is memory for it. */
  private boolean hasMemoryFor(long offset, Message message) {
    if (memory == null || memory.admits(MessageSize.payload(message), onMemory)) {
      return true;
    }
    awaitsMemory = true;
    reader.seek(StreamCursor.atOffset(offset));
    return false;
  }

  /** Whether only memory is missing. The end of a drain says that the stream has nothing more. */
  private boolean delaysDrain(CompletableFuture<Void> draining) {
    if (memory == null || credit <= 0 || !awaitsMemory) {
      return false;
    }
    if (!isDrainWatched) {
      isDrainWatched = true;
      memory.schedule(
          MemoryBudget.DRAIN_WAIT_MS,
          () -> {
            if (!draining.isDone()) {
              isDrainOverdue = true;
              requestTurn();
            }
          });
    }
    return !isDrainOverdue;
  }

  private boolean mayRead() {
    return isAccepted && !isEnded && (named == null || named.mayRead());
  }

  private void deliver() {
    boolean mayRead = mayRead();
    if (mayRead) {
      long before = delivered;
      passRecords();
      if (delivered > before && named != null && options.autoAck()) {
        named.store(false, outcome -> {});
      }
    }
    CompletableFuture<Void> draining = drained;
    if (draining != null
        && (!mayRead || reader.isAtEnd() || (!hasRoom() && !delaysDrain(draining)))) {
      drained = null;
      credit = 0;
      draining.complete(null);
    }
    if (mayRead && !isEnded && hasRoom()) {
      reader.read(progress.wanted(), readBytes, drained == null);
    }
    reportHalt();
  }

  /** Credit comes in large steps, so only the room shows that a slow client still acks. */
  void onClientRoom(long room) {
    if (named == null && room > clientRoom) {
      halt.set(ReaderHalt.NONE);
    }
    clientRoom = room;
    reportHalt();
  }

  void reportHalt() {
    halt.set(
        mayRead()
            ? progress.firstUnackedOr(hasRoom() ? ReaderHalt.NONE : position())
            : ReaderHalt.NONE);
  }

  private void passRecords() {
    CostlyWork turns = work;
    if (turns != null && isCostly.getAsBoolean()) {
      boolean mayHaveMore = true;
      while (mayHaveMore && mayRead() && turns.admits(this::deliver)) {
        mayHaveMore = turns.call(() -> pass(1));
      }
    } else if (pass(RECORDS_IN_A_TURN)) {
      yieldTurn();
    }
  }

  /** Returns whether it has stopped because it has passed so many records. */
  private boolean pass(long records) {
    List<Delivery> deliveries = new ArrayList<>();
    StreamRecords record;
    long left = records;
    while (left > 0 && hasRoom() && (record = reader.next(progress.wanted())) != null) {
      Message message = record.message();
      if (!hasMemoryFor(record.offset(), message)) {
        break;
      }
      boolean isRedelivered = record.offset() < progress.next();
      if (progress.reach(record.offset())) {
        offer(record.offset(), message, isRedelivered, deliveries);
      }
      left -= 1 + record.unpackedBytes() / UNPACKED_BYTES_OF_A_RECORD;
    }
    if (!deliveries.isEmpty()) {
      delivered += deliveries.size();
      onDeliveries.accept(deliveries);
    }
    return left <= 0;
  }

  private void offer(
      long offset, Message message, boolean isRedelivered, List<Delivery> deliveries) {
    Delivery delivery =
        Delivery.newBuilder()
            .setPosition(offset)
            .setRedelivered(isRedelivered)
            .setMessage(message)
            .build();
    if (isRedelivered || wanted.selector().test(delivery)) {
      credit--;
      unwrittenBytes += MessageSize.payload(delivery.getMessage());
      deliveries.add(delivery);
      if (named != null && !options.autoAck()) {
        progress.onDelivered(delivery.getPosition());
      }
    }
  }

  // ---- the end

  @Override
  public CompletableFuture<Void> cancel() {
    end();
    return leave.get();
  }

  void onStreamDeleted() {
    end();
    onDeleted.run();
  }

  private void end() {
    isEnded = true;
    reportHalt();
    reader.seek(StreamCursor.atOffset(progress.next()));
    requestTurn(); // answers a drain
  }
}
