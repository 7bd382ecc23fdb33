package io.quorate.mqtt;

import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.core.ProtocolQueues;
import io.quorate.frontend.wire.OctetText;
import io.quorate.mqtt.protocol.Properties;
import io.quorate.mqtt.protocol.Topics;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.DeleteCondition;
import io.quorate.raftqueue.api.InternalQueues;
import io.quorate.raftqueue.api.PeekOptions;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.api.access.QueueDeclarations.Declared;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConsumer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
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

  /** As RabbitMQ names the queues of its sessions. */
  private static final String PREFIX = InternalQueues.MQTT_SESSION;

  private static final String SUFFIX = "qos1";

  /** Octets of a client id that fit into the names of queues. */
  private static final int MAX_CLIENT_ID = 255 - PREFIX.length() - SUFFIX.length();

  /** An argument of the queue: the user that needs no right for it. */
  private static final String USER = "x-mqtt-user";

  /** An argument of the queue: the shared subscriptions of the session. */
  private static final String SHARED = "x-mqtt-shared";

  /** An argument of the queue: see {@link Deliveries#keepQos2}. */
  private static final String QOS_2_UP_TO = "x-mqtt-qos2-up-to";

  private static final String EXPIRES = "x-expires";

  /** Well below the shortest expiry interval, which is a second. */
  private static final int RENEW_MS = 400;

  private final MqttConnection connection;
  private final Broker broker;
  private final ProtocolQueues queues;
  private final String clientId;
  private final Subscriptions subscriptions = new Subscriptions();
  private final ClientClaim claim;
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
    this.queues = connection.context().protocolQueues();
    this.clientId = clientId;
    this.claim = new ClientClaim(connection, clientId);
    this.expirySeconds = expirySeconds;
    this.handshakes = new Handshakes(broker);
    this.deliveries = new Deliveries(connection, subscriptions, handshakes, connect);
    this.shared = new SharedSubscriptions(connection, deliveries);
    this.subscriber = new Subscriber(connection, this, subscriptions, shared);
  }

  /** A client id as the names of its queues have it. */
  static String inNames(String clientId) {
    return OctetText.encode(clientId).length <= MAX_CLIENT_ID ? clientId : Topics.hash(clientId);
  }

  /** The shared subscriptions that a queue lists, if it is that of a persistent session. */
  static List<String> sharedFilters(@Nullable QueueDefinition queue) {
    return queue == null || !queue.name().startsWith(PREFIX)
        ? List.of()
        : SharedSubscriptions.ofText(queue.arguments().get(SHARED)).stream()
            .map(Subscription::filter)
            .toList();
  }

  ClientClaim claim() {
    return claim;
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

  private String vhost() {
    return connection.owner().vhost();
  }

  /** RabbitMQ has a second queue for QoS 0, and backends give rights by its names. */
  String queueNameInRabbitMq(int qos) {
    return qos == 0 ? PREFIX + clientId + "qos0" : queueName();
  }

  private String queueName() {
    return PREFIX + clientId + SUFFIX;
  }

  private @Nullable QueueDefinition find() {
    return broker.catalog().queue(vhost(), queueName());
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
                new EarlierWills(connection).settle(clientId, isResumed),
                settled -> then.accept(isResumed));
    claim.take(() -> connection.endpoint().runChecked(() -> openClaimed(isClean, opened)));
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
    claim.require();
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
    QueueDefinition packetIds = StoredHandshakes.queueOf(connection, clientId);
    claim.require(); // after the lookup, or that could find the queue of the next connection
    connection.await(
        delete(earlier)
            .thenCombine(delete(packetIds), (one, other) -> true)
            .thenCompose(done -> shared.onLeft(sharedFilters(earlier))),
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
    QueueDefinition earlier = find();
    if (earlier != null) {
      requireRight(ProtocolQueues.requireNoTransit(earlier));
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

  private CompletableFuture<Boolean> delete(@Nullable QueueDefinition deleted) {
    return deleted == null
        ? CompletableFuture.completedFuture(true)
        : queues.delete(deleted, DeleteCondition.NONE).thenApply(ready -> true);
  }

  private void begin(Consumer<Boolean> then) {
    if (expirySeconds == 0) {
      then.accept(false);
      return;
    }
    connection.await(
        declare(true, arguments()),
        declared -> {
          claim.require();
          consume(declared.queue());
          keep(declared.queue());
          then.accept(false);
        });
  }

  private Map<String, Object> arguments() {
    return Map.of(
        MqttNode.QUEUE_TYPE,
        MqttNode.CLASSIC,
        USER,
        connection.owner().name(),
        EXPIRES,
        expirySeconds * 1_000);
  }

  private CompletableFuture<Declared> declare(boolean durable, Map<String, Object> arguments) {
    NewQueue own = new NewQueue(queueName(), durable, !durable, false, arguments);
    return connection.queues().declareForProtocol(own);
  }

  /** The session outlives its connection. */
  private StoredHandshakes keep(QueueDefinition durable) {
    queue = durable;
    StoredHandshakes store = new StoredHandshakes(connection, clientId, handshakes);
    stored = store;
    handshakes.keepIn(store);
    return store;
  }

  private void resume(QueueDefinition earlier, Consumer<Boolean> then) {
    claim.require();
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
    claim.require();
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
    QueueDefinition current = queue;
    if (current == null || !current.durable() || expirySeconds == 0) {
      return CompletableFuture.completedFuture(true);
    }
    Map<String, Object> arguments = new HashMap<>(current.arguments()); // also those of others
    arguments.putAll(arguments());
    // Another user who resumes the session must go on needing the right for it.
    arguments.put(USER, current.arguments().getOrDefault(USER, connection.owner().name()));
    arguments.put(SHARED, shared.toText());
    if (isSame(EXPIRES, arguments, current) && isSame(SHARED, arguments, current)) {
      return CompletableFuture.completedFuture(true);
    }
    queue = current.withArguments(arguments);
    return queues.setArguments(current, arguments);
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
    claim.require();
    Map<String, Object> arguments = new HashMap<>(current.arguments());
    arguments.compute(name, (key, before) -> value);
    queue = current.withArguments(arguments);
    return queues.setArguments(current, arguments);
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
    SessionConsumer started = new SessionConsumer(connection, deliveries, own, null);
    consumer = started;
    started.start();
  }

  /** A session that ends with its connection has a queue when the client has subscribed. */
  void awaitQueue(Consumer<QueueDefinition> then) {
    QueueDefinition own = queue;
    if (own != null) {
      then.accept(own);
      return;
    }
    connection.await(
        declare(false, Map.of(USER, connection.owner().name())),
        declared -> {
          queue = declared.queue();
          consume(declared.queue());
          then.accept(declared.queue());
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
              claim
                  .confirm()
                  .thenComposeAsync(
                      isHeld ->
                          isHeld ? updateArguments() : CompletableFuture.completedFuture(false),
                      connection.events()::post),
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
    StoredHandshakes store = stored;
    if (store != null) {
      store.close();
    }
    SessionConsumer running = consumer;
    if (running != null) {
      running.close();
    }
    CompletableFuture<List<String>> left = shared.close(expirySeconds);
    QueueDefinition own = queue;
    // A client that has got no CONNACK tries again to resume its session.
    if (expirySeconds == 0 && isStarted && own != null && own.durable() && !isLost) {
      QueueDefinition packetIds = StoredHandshakes.queueOf(connection, clientId);
      left =
          left.thenCombine(
              claim.confirm().thenCompose(isHeld -> deleteIf(isHeld, own, packetIds)),
              (open, deleted) ->
                  Stream.concat(open.stream(), sharedFilters(own).stream()).distinct().toList());
    }
    if (expirySeconds == 0 && !isExpectedBack) {
      left.thenAccept(shared::onLeft);
    }
  }

  /** Without the claim, the next connection may have resumed the session. Thread-safe. */
  private CompletableFuture<Boolean> deleteIf(
      boolean isClaimHeld, QueueDefinition own, @Nullable QueueDefinition packetIds) {
    if (!isClaimHeld) {
      return CompletableFuture.completedFuture(false);
    }
    CompletableFuture<Boolean> deleted = delete(own);
    delete(packetIds);
    return deleted;
  }
}
