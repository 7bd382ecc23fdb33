package io.quorate.streams;

import io.quorate.frontend.core.connection.ConsumerRoom;
import io.quorate.raftqueue.api.access.SuperStreams;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConsumer;
import io.quorate.raftqueue.api.admin.ClientConnections.StreamSubscription;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.stream.GroupMember;
import io.quorate.raftqueue.api.stream.StreamFilter;
import io.quorate.raftqueue.api.stream.StreamStart;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A subscription, and its place at the stream's leader: as a plain reader, or as a member of a
 * group. A member reads only in its turns, and asks the client each time where to begin.
 */
final class Subscriber {

  private final StreamConnection connection;
  private final Subscriptions all;
  private final int id;
  private final QueueDefinition stream;
  private final StreamStart start;
  private final Map<String, String> properties;
  private final ChunkSender sender;
  private final ConsumerRoom.Place place;

  /** What the leader has told before the client had its response; null afterwards. */
  private @Nullable List<Runnable> early = new ArrayList<>();

  private @Nullable CompletableFuture<GroupMember> member;
  private Supplier<CompletableFuture<?>> leave = () -> CompletableFuture.completedFuture(null);
  private @Nullable CompletableFuture<?> ended;
  private Runnable reportEnd = () -> {};
  private boolean isActive;

  /** Counts the beginnings and ends of turns, so that a late answer starts nothing. */
  private int turn;

  Subscriber(
      StreamConnection connection,
      Subscriptions all,
      int id,
      QueueDefinition stream,
      StreamStart start,
      Map<String, String> properties) {
    this.connection = connection;
    this.all = all;
    this.id = id;
    this.stream = stream;
    this.start = start;
    this.properties = properties;
    this.place = connection.context().consumerRoom().placeFor(properties);
    this.sender =
        new ChunkSender(connection, all, id, stream, filter(properties), properties.get("name"));
  }

  private static StreamFilter filter(Map<String, String> properties) {
    return StreamFilter.of(
        properties.entrySet().stream()
            .filter(property -> property.getKey().startsWith("filter."))
            .map(Map.Entry::getValue)
            .toList(),
        "true".equals(properties.get("match-unfiltered")));
  }

  int id() {
    return id;
  }

  QueueDefinition stream() {
    return stream;
  }

  ChunkSender sender() {
    return sender;
  }

  boolean isAccepted() {
    return early == null;
  }

  boolean isActive() {
    return isActive;
  }

  StreamSubscription describe() {
    String activity = member == null ? "up" : isActive ? "single_active" : "waiting";
    return sender.describe(isActive, activity, properties);
  }

  // ---- the start: each future has what to run after the response

  /**
   * The place is fixed before the response, so {@code next} gets all that is published after it.
   */
  CompletableFuture<Runnable> register() {
    CompletableFuture<ConsumerHandle> handle =
        place.start(
            () ->
                connection
                    .traffic()
                    .registerReader(stream, () -> later(() -> connection.drop(stream))));
    leave = () -> handle.thenCompose(ConsumerHandle::cancel);
    return handle.thenCombine(
        connection
            .rewinds()
            .findStart(stream.ref(), properties.getOrDefault("name", ""), start)
            .thenCompose(found -> Offsets.findStart(connection.streams(), stream.ref(), found)),
        (accepted, cursor) ->
            () -> {
              isActive = true;
              sender.start(cursor);
              accept();
            });
  }

  CompletableFuture<Runnable> join(String name) {
    String superStream = properties.get("super-stream");
    int partition =
        superStream == null
            ? 0
            : SuperStreams.partitionNumber(
                connection.context().broker().catalog(), superStream, stream);
    CompletableFuture<GroupMember> joined =
        place.start(() -> connection.streams().join(stream.ref(), name, partition, new Turns()));
    member = joined;
    leave = () -> joined.thenCompose(GroupMember::leave);
    return joined.thenApply(accepted -> this::accept);
  }

  private void accept() {
    List<Runnable> told = Objects.requireNonNull(early);
    early = null;
    connection.context().metrics().addStreamConsumers(1);
    String tag = "stream.subid-" + id; // as in RabbitMQ
    ClientConsumer asked =
        new ClientConsumer(0, tag, stream.name(), true, false, 0, 0, new HashMap<>(properties));
    reportEnd = connection.endpoint().reportConsumer(0, asked);
    told.forEach(this::handle);
  }

  /** Thread-safe. */
  private void later(Runnable event) {
    connection.events().post(() -> handle(event));
  }

  private void handle(Runnable event) {
    if (early != null) {
      early.add(event);
    } else if (ended == null) {
      event.run();
    }
  }

  // ---- turns

  private final class Turns implements GroupMember.Listener {

    /** Except after a rewind, the client keeps the choice: it may have its offsets elsewhere. */
    @Override
    public void onActivated(OptionalLong storedOffset) {
      later(() -> beginTurn(storedOffset));
    }

    @Override
    public void onDeactivated() {
      later(Subscriber.this::endTurn);
    }

    @Override
    public void onPaused() {
      later(() -> sender.setPaused(true));
    }

    @Override
    public void onResumed() {
      later(() -> sender.setPaused(false));
    }

    @Override
    public void onStreamDeleted() {
      later(() -> connection.drop(stream));
    }
  }

  private void beginTurn(OptionalLong stored) {
    int thisTurn = ++turn;
    isActive = true;
    sender.setPaused(false);
    all.sendUpdate(
        this,
        true,
        wanted -> {
          if (turn == thisTurn) {
            sender.start(connection.rewinds().start(stored, wanted == null ? start : wanted));
          }
        });
  }

  /** The client stores its offset before it answers, so the next member finds it. */
  private void endTurn() {
    turn++;
    isActive = false;
    sender.stop();
    all.sendUpdate(this, false, wanted -> Objects.requireNonNull(member).join().stepDown());
  }

  // ---- the end

  void end() {
    if (isAccepted()) {
      connection.context().metrics().addStreamConsumers(-1);
      reportEnd.run();
    }
    sender.stop();
    place.leave();
    ended = leave.get();
  }

  /** After {@link #end}: completes when the leader knows of it. */
  CompletableFuture<?> ended() {
    return Objects.requireNonNull(ended);
  }
}
