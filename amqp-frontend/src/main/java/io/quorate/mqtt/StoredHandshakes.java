package io.quorate.mqtt;

import com.google.protobuf.ByteString;
import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.core.connection.ProtocolQueues;
import io.quorate.frontend.core.socket.EventQueue;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.mqtt.protocol.MqttException;
import io.quorate.mqtt.protocol.ReasonCode;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.Messages;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the packet ids of QoS 2 of a session in a queue of its own, in one message. Each change
 * commits the next such message, together with what the change is about: a published message, the
 * ack of a delivered one. So each message is published once and delivered once, through any
 * failure.
 *
 * <p>A connection that has lost its session cannot commit: the message with the ids is no longer
 * with it.
 */
final class StoredHandshakes {

  enum Kind {
    /** The client has published a message. */
    PUBLISH,
    /** Some queues get a message that is too large for one commit: {@link PartlyPublished}. */
    PART,
    /** It has released the message. */
    RELEASE,
    /** It has received a message. */
    RECEIVE,
    /** It has completed the message. */
    COMPLETE,
    /** A message was refused: tells whether the session is still here. */
    CHECK
  }

  /** The ack of a message that the client has received. */
  record Ack(SessionConsumer consumer, long position) {}

  /**
   * A change of the ids.
   *
   * @param message that is published with it, or null
   * @param ack that takes effect with it, or null
   * @param then runs when it is committed, or a queue has refused the message
   */
  record Change(
      Kind kind,
      int packetId,
      Commit.@Nullable Publish message,
      @Nullable Ack ack,
      Consumer<Outcome> then) {

    boolean isOfDelivery() {
      return kind == Kind.RECEIVE || kind == Kind.COMPLETE;
    }

    long bytes() {
      return message == null ? 0 : MessageSize.inFlight(message.message());
    }
  }

  /**
   * As the last commit has left them.
   *
   * @param published with the checksums of their messages
   * @param received in the order of their PUBREC
   */
  private record Ids(
      Map<Integer, Integer> published, Set<Integer> received, PartlyPublished partly) {

    static final Ids NONE = new Ids(Map.of(), Set.of(), PartlyPublished.NONE);

    Ids with(List<Change> changes) {
      Map<Integer, Integer> nextPublished = new HashMap<>(published);
      Set<Integer> nextReceived = new LinkedHashSet<>(received);
      PartlyPublished nextPartly = partly;
      for (Change change : changes) {
        int id = change.packetId();
        switch (change.kind()) {
          case PUBLISH -> {
            nextPublished.put(
                id, Handshakes.checksum(Objects.requireNonNull(change.message()).message()));
            nextPartly = nextPartly.without(id);
          }
          case PART -> nextPartly = nextPartly.with(id, Objects.requireNonNull(change.message()));
          case RELEASE -> nextPublished.remove(id);
          case RECEIVE -> nextReceived.add(id);
          case COMPLETE -> nextReceived.remove(id);
          case CHECK -> nextPartly = nextPartly.without(id);
        }
      }
      return new Ids(nextPublished, nextReceived, nextPartly);
    }

    /** The number of published ones, these with their checksums, and the received ones. */
    ByteString encode() {
      ByteBuffer out = ByteBuffer.allocate(2 + 6 * published.size() + 2 * received.size());
      out.putShort((short) published.size());
      published.forEach((id, checksum) -> out.putShort(id.shortValue()).putInt(checksum));
      received.forEach(id -> out.putShort(id.shortValue()));
      return ByteString.copyFrom(out.flip());
    }

    static Ids decode(Message stored) {
      ByteBuffer in = stored.getBody().asReadOnlyByteBuffer();
      Ids ids = new Ids(new HashMap<>(), new LinkedHashSet<>(), PartlyPublished.of(stored));
      for (int left = in.getShort() & 0xffff; left > 0; left--) {
        ids.published.put(in.getShort() & 0xffff, in.getInt());
      }
      while (in.hasRemaining()) {
        ids.received.add(in.getShort() & 0xffff);
      }
      return ids;
    }
  }

  /** Bytes of published messages in one commit; a larger one goes alone. */
  private static final long MAX_COMMIT_BYTES = 1 << 20;

  private final MqttConnection connection;
  private final Broker broker;
  private final ProtocolQueues queues;
  private final EventQueue events;
  private final SessionStore store;
  private final Handshakes handshakes;
  private Ids ids = Ids.NONE;
  private boolean isDeclaring;
  private @Nullable QueueDefinition queue;
  private @Nullable ConsumerHandle handle;

  /** Completes when the ids of an earlier connection are known. */
  private final CompletableFuture<Boolean> restored = new CompletableFuture<>();

  /** Positions of the messages with the ids: one, unless two connections began at once. */
  private final List<Long> held = new ArrayList<>(1);

  private final ArrayDeque<Change> waiting = new ArrayDeque<>(1);
  private List<Change> committing = List.of();

  /** So many changes are committed one by one: one of them was refused. */
  private int suspects;

  private boolean isClosed;

  StoredHandshakes(MqttConnection connection, SessionStore store, Handshakes handshakes) {
    this.connection = connection;
    this.broker = connection.context().broker();
    this.queues = connection.context().protocolQueues();
    this.events = connection.events();
    this.store = store;
    this.handshakes = handshakes;
  }

  // ---- the queue

  /** Completes when the ids are known that an earlier connection has left. */
  CompletableFuture<Boolean> restore() {
    QueueDefinition earlier = store.findPacketIds();
    if (earlier == null) {
      return CompletableFuture.completedFuture(true);
    }
    isDeclaring = true;
    consume(earlier);
    return restored;
  }

  private void declare() {
    isDeclaring = true;
    events.post(store.declarePacketIds(), (declared, error) -> consume(require(declared, error)));
  }

  private static <T> T require(@Nullable T value, @Nullable Throwable error) {
    if (value == null) {
      throw Refusals.of(error);
    }
    return value;
  }

  private void consume(QueueDefinition found) {
    if (found.role() != QueueRole.PACKET_IDS) {
      throw new MqttException(
          ReasonCode.UNSPECIFIED_ERROR,
          "cannot keep packet ids in '%s': expected an internal queue, got an ordinary one",
          found.name());
    }
    queue = found;
    events.post(
        store.takeOver(
            found,
            events.listener(
                deliveries -> deliveries.forEach(this::onDelivery),
                () -> connection.endpoint().inTurn(this::onQueueDeleted))),
        (accepted, error) -> {
          ConsumerHandle consumer = require(accepted, error);
          handle = consumer;
          if (isClosed) {
            close();
          } else {
            consumer.grant(2, 0); // another connection may have stored a message, too
            storeFirst(found);
          }
        });
  }

  /** A queue that was never used gets its first message. */
  private void storeFirst(QueueDefinition found) {
    events.post(
        broker.stats(found.ref()),
        (stats, error) -> {
          if (require(stats, error).messages() == 0 && held.isEmpty()) {
            queues.store(
                message(ids),
                List.of(found.ref()),
                outcome -> events.post(() -> requireStored(outcome)));
          }
        });
  }

  /** Without the first message nothing is ever committed. The next connection tries again. */
  private static void requireStored(Outcome outcome) {
    if (outcome != Outcome.ACCEPTED) {
      throw new RefusedException(
          RefusedException.Reason.UNAVAILABLE, "the packet ids of QoS 2 were not stored");
    }
  }

  private Message message(Ids stored) {
    return Message.newBuilder()
        .setRoutingKey(Objects.requireNonNull(queue).name())
        .setProperties(stored.partly().toProperties())
        .setBody(stored.encode())
        .build();
  }

  private void onQueueDeleted() {
    if (!isClosed) {
      connection.onSessionLost();
    }
  }

  private void onDelivery(Delivery delivery) {
    if (isClosed) {
      requeue(List.of(delivery.getPosition()));
      return;
    }
    held.add(delivery.getPosition());
    Objects.requireNonNull(handle).grant(1, 0);
    if (!restored.isDone()) {
      ids = Ids.decode(delivery.getMessage());
      handshakes.restore(ids.published(), ids.received());
      restored.complete(true);
    }
    commit();
  }

  // ---- changes

  void add(Change change) {
    waiting.add(change);
    if (!isDeclaring) {
      declare();
    }
    commit();
  }

  private void commit() {
    if (waiting.isEmpty() || !committing.isEmpty() || held.isEmpty() || isClosed) {
      return;
    }
    List<Change> batch = takeBatch();
    committing = batch;
    List<Change> steps = batch.stream().map(one -> nextStep(one, batch.size() == 1)).toList();
    Ids next = ids.with(steps);
    List<Long> replaced = List.copyOf(held);
    held.clear();
    events.post(
        queues.commit(toCommit(steps, next, replaced)).thenApply(nothing -> true),
        (done, error) -> {
          committing = List.of();
          if (error == null) {
            ids = next;
            onCommitted(batch, steps.get(0).kind() == Kind.PART);
          } else {
            held.addAll(replaced);
            onRefused(batch, error);
          }
          commit();
        });
  }

  /**
   * Takes changes of one direction. A queue can refuse a publish, and a refused commit can requeue
   * the messages that it acks, which the client would then get twice.
   */
  private List<Change> takeBatch() {
    Change first = waiting.remove();
    List<Change> batch = new ArrayList<>(List.of(first));
    long bytes = first.bytes();
    for (Iterator<Change> rest = waiting.iterator(); suspects == 0 && rest.hasNext(); ) {
      Change next = rest.next();
      if (next.isOfDelivery() == first.isOfDelivery()) {
        bytes += next.bytes();
        if (bytes > MAX_COMMIT_BYTES) {
          break;
        }
        batch.add(next);
        rest.remove();
      }
    }
    return batch;
  }

  /**
   * What the next commit does for a change. A batch that is too large is refused and taken apart.
   */
  private Change nextStep(Change change, boolean isAlone) {
    Commit.Publish whole = change.message();
    if (whole == null) {
      return change;
    }
    Commit.Publish rest = ids.partly().rest(change.packetId(), whole);
    Commit.Publish part = isAlone ? PartlyPublished.firstPart(rest) : rest;
    Kind kind = part.queues().size() < rest.queues().size() ? Kind.PART : change.kind();
    return new Change(kind, change.packetId(), part, change.ack(), change.then());
  }

  private void onCommitted(List<Change> batch, boolean isPart) {
    if (isClosed) {
      return;
    }
    if (isPart) {
      waiting.addFirst(batch.get(0));
    } else {
      suspects = Math.max(0, suspects - batch.size());
      batch.forEach(change -> change.then().accept(Outcome.ACCEPTED));
    }
  }

  private Commit toCommit(List<Change> batch, Ids next, List<Long> replaced) {
    QueueDefinition own = Objects.requireNonNull(queue);
    List<Commit.Publish> messages = new ArrayList<>();
    Map<SessionConsumer, List<Long>> acked = new LinkedHashMap<>();
    for (Change change : batch) {
      if (change.message() != null) {
        messages.add(change.message());
      }
      Ack ack = change.ack();
      if (ack != null) {
        acked.computeIfAbsent(ack.consumer(), key -> new ArrayList<>()).add(ack.position());
      }
    }
    messages.add(new Commit.Publish(message(next), PublishOptions.NONE, List.of(own.ref())));
    List<Commit.Release> releases = new ArrayList<>();
    acked.forEach(
        (consumer, positions) ->
            releases.add(
                new Commit.Release(
                    consumer.queue().ref(),
                    consumer.handle().id(),
                    positions,
                    Messages.Release.ACK)));
    releases.add(
        new Commit.Release(
            own.ref(), Objects.requireNonNull(handle).id(), replaced, Messages.Release.ACK));
    // Between an ack and a publish that are forwarded, a resumed session would find no ids.
    return new Commit(messages, releases).withHome(own.ref());
  }

  /** A queue is full, or another connection has the session. */
  private void onRefused(List<Change> batch, Throwable error) {
    for (int i = batch.size() - 1; i >= 0; i--) {
      waiting.addFirst(batch.get(i));
    }
    if (isClosed) {
      close();
      return;
    }
    if (!RefusedException.is(error, RefusedException.Reason.PRECONDITION_FAILED)) {
      throw Refusals.of(error);
    }
    Change first = batch.get(0);
    if (batch.size() > 1) {
      suspects = batch.size();
    } else if (first.message() != null) {
      suspects = Math.max(0, suspects - 1);
      waiting.remove();
      waiting.addFirst(
          new Change(
              Kind.CHECK,
              // An older client is not told of the refusal, and repeats the message.
              connection.isVersion5() ? first.packetId() : 0,
              null,
              null,
              done -> first.then().accept(Outcome.REJECTED)));
    } else {
      connection.onSessionLost();
    }
  }

  // ---- the end

  /** Leaves the ids to the client's next connection. Repeated calls do no harm. */
  void close() {
    isClosed = true;
    waiting.forEach(this::requeue);
    waiting.clear();
    ConsumerHandle consumer = handle;
    if (consumer != null) {
      List<Long> positions = List.copyOf(held);
      held.clear();
      events.post(consumer.cancel(), (nothing, error) -> requeue(positions));
    }
  }

  /** The client has received a message, and that could not be stored. */
  private void requeue(Change change) {
    Ack ack = change.ack();
    if (ack != null) {
      broker.requeue(
          ack.consumer().queue().ref(),
          ack.consumer().handle().id(),
          new long[] {ack.position()},
          done -> {});
    }
  }

  private void requeue(List<Long> positions) {
    if (!positions.isEmpty()) {
      ConsumerHandle consumer = Objects.requireNonNull(handle);
      broker.requeue(
          consumer.queue(),
          consumer.id(),
          positions.stream().mapToLong(Long::longValue).toArray(),
          done -> {});
    }
  }
}
