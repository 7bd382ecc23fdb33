package io.quorate.mqtt;

import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.wire.OctetText;
import io.quorate.mqtt.protocol.Properties;
import io.quorate.mqtt.protocol.Topics;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConsumer;
import io.quorate.raftqueue.api.catalog.InternalQueues;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.PeekOptions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The session of a client: a queue with the messages for it, whose bindings are the subscriptions.
 *
 * <p>If the session outlives its connection, the queue is replicated, and expires with the session.
 * Otherwise it is an exclusive queue in this node's memory, and there is none before the client
 * subscribes.
 */
final class Session {

  /** An argument of the queue: the user that needs no right for it. */
  private static final String USER = "x-mqtt-user";

  /** An argument of the queue: the shared subscriptions of the session. */
  private static final String SHARED = "x-mqtt-shared";

  /** An argument of the queue: see {@link Deliveries#keepQos2}. */
  private static final String QOS_2_UP_TO = "x-mqtt-qos2-up-to";

  /** Well below the shortest expiry interval, which is a second. */
  private static final int RENEW_MS = 400;

  private final MqttConnection connection;
  private final Broker broker;
  private final Subscriptions subscriptions = new Subscriptions();
  private final SessionStore store;
  private final SharedSubscriptions shared;
  private final Subscriber subscriber;
  private final Handshakes handshakes;
  private final Deliveries deliveries;
  private long expirySeconds;
  private @Nullable StoredHandshakes stored;
  private @Nullable QueueDefinition queue;
  private @Nullable SessionConsumer consumer;
  private CompletableFuture<Boolean> qos2Kept = CompletableFuture.completedFuture(true);
  private boolean isStarted;
  private boolean isLost;

  /**
   * @param clientId see {@link #inNames}
   * @param expirySeconds after the end of the connection; 0 if the session ends with it
   * @param connect what the client has told of itself
   */
  Session(MqttConnection connection, String clientId, long expirySeconds, Properties connect) {
    this.connection = connection;
    this.broker = connection.context().broker();
    this.store = new SessionStore(connection, clientId);
    this.expirySeconds = expirySeconds;
    this.handshakes = new Handshakes(broker);
    this.deliveries = new Deliveries(connection, subscriptions, handshakes, connect);
    this.shared = new SharedSubscriptions(connection, deliveries);
    this.subscriber = new Subscriber(connection, this, subscriptions, shared);
  }

  /** A client id as the names of its queues have it. */
  static String inNames(String clientId) {
    return OctetText.encode(clientId).length <= SessionStore.MAX_CLIENT_ID
        ? clientId
        : Topics.hash(clientId);
  }

  /** The shared subscriptions that a queue lists, if it is that of a persistent session. */
  static List<String> sharedFilters(@Nullable QueueDefinition queue) {
    return queue == null || queue.role() != QueueRole.MQTT_SESSION
        ? List.of()
        : SharedSubscriptions.ofText(queue.arguments().get(SHARED)).stream()
            .map(Subscription::filter)
            .toList();
  }

  SessionStore store() {
    return store;
  }

  Subscriptions subscriptions() {
    return subscriptions;
  }

  Handshakes handshakes() {
    return handshakes;
  }

  Deliveries deliveries() {
    return deliveries;
  }

  Subscriber subscriber() {
    return subscriber;
  }

  @Nullable QueueDefinition queue() {
    return queue;
  }

  long expirySeconds() {
    return expirySeconds;
  }

  // ---- begin

  /**
   * Resumes the session of the client, or begins a new one. An earlier connection of the client
   * ends, and its will is published.
   *
   * @param isClean whether an earlier session ends
   * @param then receives whether the session is an earlier one
   */
  void open(boolean isClean, Consumer<Boolean> then) {
    // A client that is refused must not end another's connection.
    QueueDefinition earlier = findPermitted();
    if (earlier != null && !isClean && canExpireDuringConnect(earlier)) {
      renewLater(earlier);
    }
    Consumer<Boolean> opened =
        isResumed ->
            connection.await(
                new EarlierWills(connection, store).settle(isResumed),
                settled -> then.accept(isResumed));
    store.claim(() -> connection.endpoint().runChecked(() -> openClaimed(isClean, opened)));
  }

  private boolean canExpireDuringConnect(QueueDefinition earlier) {
    return broker.catalog().settings(earlier).expires()
        <= connection.context().settings().millis(AmqpSettings.HANDSHAKE_TIMEOUT);
  }

  /** The claim ends the earlier connection's consumers, and can take seconds in a failover. */
  private void renewLater(QueueDefinition earlier) {
    connection
        .socket()
        .schedule(
            RENEW_MS,
            () -> {
              if (!isStarted && connection.endpoint().isReceiving()) {
                broker.redeclare(earlier.ref());
                shared.renew(sharedFilters(earlier));
                renewLater(earlier);
              }
            });
  }

  private void openClaimed(boolean isClean, Consumer<Boolean> then) {
    QueueDefinition earlier = findPermitted();
    if (earlier == null || !earlier.durable() || isClean) {
      replace(earlier, then);
      return;
    }
    // Its leader may be deleting the queue: the session has expired, or the client has ended it.
    connection.await(
        broker
            .redeclare(earlier.ref())
            .thenCombine(lastPosition(earlier), (stats, last) -> last)
            .exceptionallyCompose(
                error ->
                    RefusedException.is(error, RefusedException.Reason.NOT_FOUND)
                        ? CompletableFuture.completedFuture(-1L)
                        : CompletableFuture.failedFuture(error)),
        last -> {
          if (last < 0) {
            replace(earlier, then);
          } else {
            deliveries.onLeftUpTo(earlier.ref(), last);
            resume(earlier, then);
          }
        });
  }

  private void replace(@Nullable QueueDefinition earlier, Consumer<Boolean> then) {
    connection.await(
        store.deleteSession(earlier).thenCompose(done -> shared.onLeft(sharedFilters(earlier))),
        deleted -> begin(then));
  }

  /** Of the newest message in a queue; 0 if it is empty. */
  CompletableFuture<Long> lastPosition(QueueDefinition of) {
    return broker
        .peek(of.ref(), new PeekOptions(PeekOptions.END, true, 1, 0))
        .thenApply(
            page ->
                page.messages().isEmpty()
                    ? 0L
                    : page.messages().get(0).getDelivery().getPosition());
  }

  private @Nullable QueueDefinition findPermitted() {
    QueueDefinition earlier = store.findSession();
    if (earlier != null) {
      requireRight(earlier);
    }
    return earlier;
  }

  /** Fails if the client may not read the queue or one of its topics any more. */
  void requireRights() {
    QueueDefinition own = queue;
    if (own != null) {
      requireRight(own);
    }
    subscriber.requireRights();
  }

  /** Its own user needs no right. */
  private void requireRight(QueueDefinition earlier) {
    if (!connection.owner().name().equals(earlier.arguments().get(USER))) {
      connection.owner().access().readQueue(earlier.name());
    }
  }

  private void begin(Consumer<Boolean> then) {
    if (expirySeconds == 0) {
      then.accept(false);
      return;
    }
    connection.await(
        store.declareSession(true, arguments()),
        declared -> {
          consume(declared);
          keep(declared);
          then.accept(false);
        });
  }

  private Map<String, Object> arguments() {
    return Map.of(
        MqttNode.QUEUE_TYPE,
        MqttNode.CLASSIC,
        USER,
        connection.owner().name(),
        SessionStore.EXPIRES,
        expirySeconds * 1_000);
  }

  /** The session outlives its connection. */
  private StoredHandshakes keep(QueueDefinition durable) {
    queue = durable;
    StoredHandshakes packetIds = new StoredHandshakes(connection, store, handshakes);
    stored = packetIds;
    handshakes.keepIn(packetIds);
    return packetIds;
  }

  private void resume(QueueDefinition earlier, Consumer<Boolean> then) {
    if (earlier.arguments().get(QOS_2_UP_TO) instanceof Number position) {
      deliveries.keepQos2(position.longValue());
    }
    if (earlier.arguments().containsKey(InternalQueues.MQTT_RESTORED)) {
      deliveries.onRestored(
          new StaleIds(connection, () -> setArgument(InternalQueues.MQTT_RESTORED, null)));
    }
    consume(earlier);
    subscriber.resume(
        earlier,
        SharedSubscriptions.ofText(earlier.arguments().get(SHARED)),
        () -> restore(earlier, then));
  }

  private void restore(QueueDefinition earlier, Consumer<Boolean> then) {
    CompletableFuture<Boolean> restored = keep(earlier).restore();
    shared.open(
        SharedSubscriptions.ofText(earlier.arguments().get(SHARED)),
        expirySeconds,
        () ->
            connection.await(
                restored,
                known -> connection.await(updateArguments(), updated -> then.accept(true))));
  }

  /** The queue expires as the client wants it now, and knows its shared subscriptions. */
  CompletableFuture<Boolean> updateArguments() {
    return updateArguments(store::setArguments);
  }

  private CompletableFuture<Boolean> updateArguments(
      BiFunction<QueueDefinition, Map<String, Object>, CompletableFuture<Boolean>> change) {
    QueueDefinition current = queue;
    if (current == null || !current.durable() || expirySeconds == 0) {
      return CompletableFuture.completedFuture(true);
    }
    Map<String, Object> arguments = new HashMap<>(current.arguments()); // also those of others
    arguments.putAll(arguments());
    // Another user who resumes the session must go on needing the right for it.
    arguments.put(USER, current.arguments().getOrDefault(USER, connection.owner().name()));
    arguments.put(SHARED, shared.toText());
    boolean isSame =
        isSame(SessionStore.EXPIRES, arguments, current) && isSame(SHARED, arguments, current);
    QueueDefinition next = isSame ? current : current.withArguments(arguments);
    queue = next;
    return change.apply(current, next.arguments());
  }

  /**
   * A subscription with QoS 2 is about to end or to get a lower QoS. Completes when the client's
   * next connection would still repeat its begun messages with QoS 2.
   */
  CompletableFuture<Boolean> keepQos2() {
    long last = deliveries.lastBegunWithQos2();
    if (deliveries.keepQos2(last)) {
      qos2Kept = setArgument(QOS_2_UP_TO, last);
    }
    return qos2Kept;
  }

  /** Null removes the argument. */
  private CompletableFuture<Boolean> setArgument(String name, @Nullable Object value) {
    QueueDefinition current = queue;
    if (current == null || !current.durable()) {
      return CompletableFuture.completedFuture(true);
    }
    Map<String, Object> arguments = new HashMap<>(current.arguments());
    arguments.compute(name, (key, before) -> value);
    queue = current.withArguments(arguments);
    return store.setArguments(current, arguments);
  }

  private static boolean isSame(
      String name, Map<String, Object> arguments, QueueDefinition current) {
    Object before = current.arguments().getOrDefault(name, "");
    return String.valueOf(arguments.get(name)).equals(String.valueOf(before));
  }

  /** The connection is open: messages for the client can come. */
  void start() {
    isStarted = true;
    deliveries.resume();
  }

  /** The consumer keeps the queue from expiring, and gets no credit before {@link #start}. */
  private void consume(QueueDefinition own) {
    consumer = store.consume(own, deliveries);
  }

  /** A session that ends with its connection has a queue when the client has subscribed. */
  void awaitQueue(Consumer<QueueDefinition> then) {
    QueueDefinition own = queue;
    if (own != null) {
      then.accept(own);
      return;
    }
    connection.await(
        store.declareSession(false, Map.of(USER, connection.owner().name())),
        declared -> {
          queue = declared;
          consume(declared);
          then.accept(declared);
        });
  }

  // ---- bursts

  void flush() {
    deliveries.flush();
    if (!isStarted) {
      return; // a message must not come before the answer to CONNECT
    }
    SessionConsumer running = consumer;
    if (running != null) {
      running.requestCredit();
    }
    for (SessionConsumer member : shared.consumers()) {
      member.requestCredit();
    }
  }

  List<ClientConsumer> describe() {
    SessionConsumer running = consumer;
    return running == null
        ? List.of()
        : List.of(running.describe(deliveries.maxUnacked(), deliveries.unackedCount()));
  }

  // ---- the end

  /**
   * The client disconnects, and wants the session to be kept for another time.
   *
   * @return false if the session ends with the connection: it was begun so
   */
  boolean setExpiry(long seconds) {
    boolean isPossible = seconds == 0 || expirySeconds > 0;
    if (isPossible && seconds != expirySeconds) {
      expirySeconds = seconds;
      connection
          .events()
          .post(
              updateArguments(store::setArgumentsAtEnd),
              (done, error) -> connection.logFailure("session expiry not changed", error));
    }
    return isPossible;
  }

  /** Another connection of the client has the session, or an administrator has deleted it. */
  void lose() {
    isLost = true;
  }

  /**
   * The connection has ended. The broker deletes exclusive queues.
   *
   * @param isExpectedBack whether the node has sent the client away, whose groups then keep their
   *     messages
   */
  void close(boolean isExpectedBack) {
    if (stored != null) {
      stored.close();
    }
    SessionConsumer running = consumer;
    if (running != null) {
      running.close();
    }
    CompletableFuture<List<String>> left = shared.close(expirySeconds);
    QueueDefinition own = queue;
    // A client that has got no CONNACK tries again to resume its session.
    if (expirySeconds == 0 && isStarted && own != null && own.durable() && !isLost) {
      left =
          left.thenCombine(
              store.deleteSessionAtEnd(own),
              (open, deleted) ->
                  Stream.concat(open.stream(), sharedFilters(own).stream()).distinct().toList());
    }
    if (expirySeconds == 0 && !isExpectedBack) {
      left.thenAccept(shared::onLeft);
    }
  }
}
