package io.quorate.streams;

import io.quorate.raftqueue.api.admin.ClientConnections.StreamSubscription;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.stream.StreamStart;
import io.quorate.streams.protocol.Code;
import io.quorate.streams.protocol.Command;
import io.quorate.streams.protocol.FieldReader;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions of a connection, by the ids that the client has chosen, and what they share:
 * the socket, the memory for reads, and the questions to the client.
 */
final class Subscriptions {

  /** A group waits for a client that does not answer ConsumerUpdate, but not for longer. */
  private static final int ANSWER_SECONDS = 60;

  /** What the subscriptions of a connection read ahead together, and each of them. */
  private static final int READ_BYTES = 4 << 20;

  private static final int MAX_READ_BYTES = 1 << 20;

  // A subscription keeps its properties, and sends its filter to other nodes with each read.
  private static final int MAX_PROPERTIES = 1_024;
  private static final int MAX_PROPERTY_BYTES = 64 << 10;

  /** The type of an offset specification that leaves the choice to the subscription. */
  private static final int NO_START = 0;

  /** A ConsumerUpdate that is not answered yet. */
  private record Question(
      Subscriber subscriber, long askedNanos, Consumer<@Nullable StreamStart> then) {}

  private final StreamConnection connection;
  private final Map<Integer, Subscriber> byId = new TreeMap<>();
  private final Map<Integer, Question> questions = new HashMap<>();

  /** Wait for room in the socket, and get it in turn. */
  private final Set<ChunkSender> waiting = new LinkedHashSet<>();

  private int lastCorrelationId;

  Subscriptions(StreamConnection connection) {
    this.connection = connection;
  }

  void subscribe(Request request, FieldReader in) {
    int id = in.uint8();
    String streamName = in.text();
    StreamStart start = Offsets.readStart(in);
    int credit = in.uint16();
    Map<String, String> properties = readProperties(in);
    CompletableFuture<QueueDefinition> found = connection.readableStream(streamName);
    String name = StreamConnection.requireName(properties.getOrDefault("name", ""));
    boolean isInGroup = "true".equals(properties.get("single-active-consumer"));
    if (isInGroup && name.isEmpty()) {
      throw new RefusedException(
          RefusedException.Reason.PRECONDITION_FAILED, "a single active consumer needs a name");
    }
    request.await(
        found,
        stream -> {
          if (byId.containsKey(id)) {
            request.answer(Code.SUBSCRIPTION_ID_ALREADY_EXISTS);
            return;
          }
          Subscriber subscriber = new Subscriber(connection, this, id, stream, start, properties);
          byId.put(id, subscriber);
          subscriber.sender().addCredit(credit);
          request.await(
              isInGroup ? subscriber.join(name) : subscriber.register(),
              begin -> {
                request.answer(Code.OK);
                connection.startTicking();
                begin.run();
                connection.onAccessChanged(); // it may have happened meanwhile
              },
              () -> remove(subscriber));
        });
  }

  private static Map<String, String> readProperties(FieldReader in) {
    if (in.remaining() <= MAX_PROPERTY_BYTES) {
      Map<String, String> properties = in.properties();
      if (properties.size() <= MAX_PROPERTIES) {
        return properties;
      }
    }
    throw new RefusedException(
        RefusedException.Reason.PRECONDITION_FAILED,
        "too many properties and filter values: expected at most %d, in %d bytes"
            .formatted(MAX_PROPERTIES, MAX_PROPERTY_BYTES));
  }

  void unsubscribe(Request request, int id) {
    Subscriber subscriber = byId.get(id);
    if (subscriber != null) {
      remove(subscriber);
    }
    request.answer(subscriber == null ? Code.SUBSCRIPTION_ID_DOES_NOT_EXIST : Code.OK);
  }

  /** As in RabbitMQ, a member that waits for its turn keeps the credit, despite the error. */
  void onCredit(int id, int credit) {
    Subscriber subscriber = byId.get(id);
    if (subscriber != null) {
      subscriber.sender().addCredit(credit);
    }
    if (subscriber == null || !subscriber.isActive()) {
      connection
          .frame(Command.CREDIT.key() | Command.RESPONSE)
          .code(subscriber == null ? Code.SUBSCRIPTION_ID_DOES_NOT_EXIST : Code.PRECONDITION_FAILED)
          .uint8(id)
          .end();
    }
  }

  // ---- groups

  /**
   * Tells the client that the turn of a subscription begins or ends.
   *
   * @param then receives where the client wants to begin, if it says so
   */
  void sendUpdate(Subscriber subscriber, boolean isActive, Consumer<@Nullable StreamStart> then) {
    questions.put(++lastCorrelationId, new Question(subscriber, now(), then));
    connection
        .frame(Command.CONSUMER_UPDATE.key())
        .int32(lastCorrelationId)
        .uint8(subscriber.id())
        .uint8(isActive ? 1 : 0)
        .end();
  }

  void onUpdateAnswered(FieldReader in) {
    Question question = questions.remove(in.int32());
    in.uint16(); // RabbitMQ goes on whatever the code
    int type = in.uint16();
    StreamStart start = type == NO_START ? null : Offsets.readStart(type, in);
    if (question != null) {
      question.then().accept(start);
    }
  }

  private long now() {
    return connection.context().nanoClock().getAsLong();
  }

  void tick() {
    long tooEarly = now() - TimeUnit.SECONDS.toNanos(ANSWER_SECONDS);
    if (questions.values().stream().anyMatch(one -> one.askedNanos() - tooEarly < 0)) {
      connection.disconnect("no answer to ConsumerUpdate in " + ANSWER_SECONDS + " s");
    }
    byId.values().forEach(subscriber -> subscriber.sender().tick());
  }

  // ---- sending

  int maxReadBytes() {
    return Math.min(MAX_READ_BYTES, READ_BYTES / Math.max(1, byId.size()));
  }

  void awaitSocket(ChunkSender sender) {
    waiting.add(sender);
  }

  void onWritable() {
    while (!waiting.isEmpty() && connection.socket().isWritable()) {
      ChunkSender first = waiting.iterator().next();
      waiting.remove(first);
      first.send();
    }
  }

  // ---- all of them

  /** Of those that the client knows of. */
  List<QueueDefinition> streams() {
    return accepted().stream().map(Subscriber::stream).toList();
  }

  List<StreamSubscription> describe() {
    return accepted().stream().map(Subscriber::describe).toList();
  }

  private List<Subscriber> accepted() {
    return byId.values().stream().filter(Subscriber::isAccepted).toList();
  }

  /** Returns whether the stream had any. */
  boolean removeAll(String streamName) {
    List<Subscriber> removed =
        accepted().stream().filter(one -> one.stream().name().equals(streamName)).toList();
    removed.forEach(this::remove);
    return !removed.isEmpty();
  }

  private void remove(Subscriber subscriber) {
    byId.remove(subscriber.id());
    waiting.remove(subscriber.sender());
    questions.values().removeIf(question -> question.subscriber().equals(subscriber));
    subscriber.end();
  }

  /** Completes when the streams know of the end. */
  CompletableFuture<?> close() {
    List<Subscriber> all = List.copyOf(byId.values());
    all.forEach(this::remove);
    return CompletableFuture.allOf(
        all.stream().map(Subscriber::ended).toArray(CompletableFuture<?>[]::new));
  }
}
