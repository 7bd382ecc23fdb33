package io.quorate.mqtt;

import io.quorate.frontend.core.connection.ProtocolQueues;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.QueueDeclarations.Declared;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.InternalQueues;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.message.DeliveryListener;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes every declaration, binding, deletion and takeover of the queues of one client id: its
 * session, its packet ids and its will.
 *
 * <p>Invariant: a connection that has lost the client id to the next one changes nothing of that
 * one. So each method throws once the {@link ClientClaim} is lost, unless it says otherwise.
 *
 * <p>Invariant: the packet ids last longer than their session.
 */
final class SessionStore {

  static final String EXPIRES = "x-expires";

  /** As RabbitMQ names the queues of its sessions. */
  private static final String SUFFIX = "qos1";

  /** Octets of a client id that fit into the names of queues. */
  static final int MAX_CLIENT_ID = 255 - InternalQueues.MQTT_SESSION.length() - SUFFIX.length();

  /** The connection is the only consumer of such a queue, and ends that of an earlier one. */
  private static final ConsumerOptions TAKING_OVER =
      new ConsumerOptions(false, true, 0, 0, Long.MAX_VALUE, true);

  private static final CompletableFuture<Boolean> DONE = CompletableFuture.completedFuture(true);

  private final MqttConnection connection;
  private final Broker broker;
  private final ProtocolQueues queues;
  private final ClientClaim claim;
  private final String vhost;
  private final String clientId;

  /**
   * @param clientId see {@link Session#inNames}
   */
  SessionStore(MqttConnection connection, String clientId) {
    this.connection = connection;
    this.broker = connection.context().broker();
    this.queues = connection.context().protocolQueues();
    this.claim = new ClientClaim(connection, clientId);
    this.vhost = connection.owner().vhost();
    this.clientId = clientId;
  }

  // ---- the client id

  /** See {@link ClientClaim#take}. Before that, the other methods check nothing. */
  void claim(Runnable then) {
    claim.take(then);
  }

  /** For the answer to CONNECT, which tells the client that this connection is its current one. */
  void requireClaim() {
    claim.require();
  }

  /** The check follows the lookup, or that could find a queue of the next connection. */
  private @Nullable QueueDefinition own(@Nullable QueueDefinition found) {
    claim.require();
    return found;
  }

  /** A user's queue can have the same name, and the client has no right for it. */
  private @Nullable QueueDefinition lookUp(String name, QueueRole role) {
    QueueDefinition found = broker.catalog().queue(vhost, name);
    return found != null && found.role() == role ? found : null;
  }

  private CompletableFuture<QueueDefinition> declare(
      String name, boolean isDurable, Map<String, Object> arguments) {
    claim.require();
    return connection
        .queues()
        .declareForProtocol(new NewQueue(name, isDurable, !isDurable, false, arguments))
        .thenApply(Declared::queue);
  }

  /** Consumes the queue of the packet ids or of a will, in place of an earlier connection. */
  CompletableFuture<ConsumerHandle> takeOver(QueueDefinition queue, DeliveryListener listener) {
    claim.require();
    return queues.read(queue, TAKING_OVER, listener);
  }

  // ---- the session

  /** RabbitMQ has a second queue for QoS 0, and backends give rights by its names. */
  String sessionName(int qos) {
    return InternalQueues.MQTT_SESSION + clientId + (qos == 0 ? "qos0" : SUFFIX);
  }

  @Nullable QueueDefinition findSession() {
    return own(queues.find(vhost, sessionName(1)));
  }

  CompletableFuture<QueueDefinition> declareSession(
      boolean isDurable, Map<String, Object> arguments) {
    return declare(sessionName(1), isDurable, arguments);
  }

  /** Starts the consumer of the session, which ends that of an earlier connection. */
  SessionConsumer consume(QueueDefinition session, Deliveries deliveries) {
    claim.require();
    SessionConsumer consumer = new SessionConsumer(connection, deliveries, session, null);
    consumer.start();
    return consumer;
  }

  /** Thread-safe. */
  CompletableFuture<Boolean> bind(BindingDefinition binding) {
    claim.require();
    return queues.bind(binding);
  }

  /** Thread-safe. */
  CompletableFuture<Boolean> unbind(BindingDefinition binding) {
    claim.require();
    return queues.unbind(binding);
  }

  /** Gives the session its arguments, after its packet ids have got a lifetime that covers them. */
  CompletableFuture<Boolean> setArguments(QueueDefinition session, Map<String, Object> arguments) {
    return extend(findPacketIds())
        .thenCompose(
            extended -> {
              claim.require();
              return putArguments(session, arguments);
            });
  }

  private CompletableFuture<Boolean> putArguments(
      QueueDefinition queue, Map<String, Object> arguments) {
    return arguments.equals(queue.arguments()) ? DONE : queues.setArguments(queue, arguments);
  }

  /** Deletes an earlier session, if there is one, and its packet ids. */
  CompletableFuture<Boolean> deleteSession(@Nullable QueueDefinition session) {
    return delete(session, findPacketIds());
  }

  private CompletableFuture<Boolean> delete(
      @Nullable QueueDefinition session, @Nullable QueueDefinition packetIds) {
    return delete(session).thenCombine(delete(packetIds), (one, other) -> true);
  }

  private CompletableFuture<Boolean> delete(@Nullable QueueDefinition queue) {
    return queue == null
        ? DONE
        : queues
            .delete(queue, DeleteCondition.NONE, connection.owner().name())
            .thenApply(ready -> true);
  }

  // ---- the end of the connection

  /** As {@link #setArguments}. Without the claim it does nothing, and completes with false. */
  CompletableFuture<Boolean> setArgumentsAtEnd(
      QueueDefinition session, Map<String, Object> arguments) {
    return ifStillClaimed(() -> putArguments(session, arguments));
  }

  /** As {@link #deleteSession}. Without the claim it does nothing, and completes with false. */
  CompletableFuture<Boolean> deleteSessionAtEnd(QueueDefinition session) {
    QueueDefinition packetIds = lookUpPacketIds();
    return ifStillClaimed(() -> delete(session, packetIds));
  }

  private CompletableFuture<Boolean> ifStillClaimed(Supplier<CompletableFuture<Boolean>> change) {
    return claim
        .confirm()
        .thenCompose(isHeld -> isHeld ? change.get() : CompletableFuture.completedFuture(false));
  }

  // ---- the packet ids

  private @Nullable QueueDefinition lookUpPacketIds() {
    return lookUp(InternalQueues.MQTT_PACKETS + clientId, QueueRole.PACKET_IDS);
  }

  @Nullable QueueDefinition findPacketIds() {
    return own(lookUpPacketIds());
  }

  CompletableFuture<QueueDefinition> declarePacketIds() {
    return declare(
        InternalQueues.MQTT_PACKETS + clientId,
        true,
        Map.of(MqttNode.QUEUE_TYPE, MqttNode.CLASSIC, EXPIRES, packetIdsExpiryMs()));
  }

  /**
   * Twice the longest expiry that a client of this node can choose, also with its DISCONNECT. A new
   * leader starts the time of its queues again, which may happen to the session alone.
   */
  private long packetIdsExpiryMs() {
    long longest = connection.context().settings().get(MqttSettings.MAX_SESSION_EXPIRY).toMillis();
    return Math.min(2 * longest, QueueArgument.MAX_MILLIS);
  }

  /** The node that declared the packet ids may have had a lower limit for the expiry. */
  private CompletableFuture<Boolean> extend(@Nullable QueueDefinition packetIds) {
    if (packetIds == null
        || broker.catalog().settings(packetIds).expires() >= packetIdsExpiryMs()) {
      return DONE;
    }
    Map<String, Object> arguments = new HashMap<>(packetIds.arguments());
    arguments.put(EXPIRES, packetIdsExpiryMs());
    return queues.setArguments(packetIds, arguments);
  }

  // ---- the will

  @Nullable QueueDefinition findWill(boolean hasDelay) {
    return own(lookUp(Will.queueName(clientId, hasDelay), QueueRole.WILL));
  }

  /** Thread-safe. */
  CompletableFuture<QueueDefinition> declareWill(boolean hasDelay, Map<String, Object> arguments) {
    return declare(Will.queueName(clientId, hasDelay), true, arguments);
  }

  /** Consumes the will that this connection is about to store. Thread-safe. */
  CompletableFuture<ConsumerHandle> holdWill(QueueDefinition will, DeliveryListener listener) {
    claim.require();
    return queues.read(will, new ConsumerOptions(false, true, 0, 1), listener);
  }

  /**
   * Needs no claim, because each connection has a new queue for its will. A will that stayed after
   * the loss of the claim would be published by mistake, or twice. Thread-safe.
   */
  CompletableFuture<Boolean> deleteWill(QueueDefinition will) {
    return delete(will);
  }
}
