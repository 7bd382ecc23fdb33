package io.quorate.mqtt;

import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.core.connection.ProtocolQueues;
import io.quorate.mqtt.protocol.MqttException;
import io.quorate.mqtt.protocol.ReasonCode;
import io.quorate.raftqueue.api.access.QueueDeclarations.Declared;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.catalog.InternalQueues;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Makes a connection the only one with its client id, in the whole cluster. The claim is an empty
 * exclusive queue that is named after the id. The next connection removes that queue from the
 * catalog, which needs no answer from a node that is lost, and the earlier connection ends when its
 * node has applied the removal.
 */
final class ClientClaim {

  /** Each attempt is lost to another connection with the same id. */
  private static final int MAX_ATTEMPTS = 16;

  private record Attempt(@Nullable Declared declared, @Nullable Throwable error) {}

  private final MqttConnection connection;
  private final ProtocolQueues queues;
  private final String name;
  private volatile @Nullable QueueDefinition queue;

  ClientClaim(MqttConnection connection, String clientId) {
    this.connection = connection;
    this.queues = connection.context().protocolQueues();
    this.name = InternalQueues.MQTT_CLIENT + clientId;
  }

  /** When {@code then} runs, this node's catalog has all that earlier connections have left. */
  void take(Runnable then) {
    take(MAX_ATTEMPTS, then);
  }

  private void goOnWithout(Runnable then) {
    connection.await(
        connection.context().broker().refreshCatalog().thenApply(nothing -> true),
        done -> then.run());
  }

  /**
   * Fails if the next connection has taken the claim, even if this one is not notified yet. So what
   * this connection has found in the catalog before the call is not that of the next one.
   * Thread-safe.
   */
  void require() {
    if (!isHeld()) {
      throw takenOver();
    }
  }

  /**
   * Completes with whether no other connection has been given the client id. For a connection that
   * ends: its node may have been frozen, and not know of the next one yet.
   */
  CompletableFuture<Boolean> confirm() {
    CompletableFuture<Boolean> isHeld =
        connection.context().broker().awaitCurrentCatalog().thenApply(current -> isHeld());
    connection.queues().keepExclusiveUntil(isHeld);
    return isHeld;
  }

  private boolean isHeld() {
    QueueDefinition own = queue;
    return own == null || connection.context().broker().catalog().queue(own.ref().id()) != null;
  }

  /** A refusal, because any other failure of a future counts as a defect. */
  private static RefusedException takenOver() {
    return new RefusedException(Reason.RESOURCE_LOCKED, "the client has another connection");
  }

  private void take(int attempts, Runnable then) {
    if (attempts == 0) {
      throw new MqttException(
          ReasonCode.SERVER_BUSY, "too many connections with this client id begin at once");
    }
    QueueDefinition held =
        connection.context().broker().catalog().queue(connection.owner().vhost(), name);
    if (held == null) {
      declare(attempts, then);
    } else {
      connection.await(queues.evict(held), done -> declare(attempts, then));
    }
  }

  private void declare(int attempts, Runnable then) {
    NewQueue claim = new NewQueue(name, false, true, false, Map.of());
    connection.await(
        connection.queues().declareForProtocol(claim).handle(Attempt::new),
        attempt -> {
          Declared declared = attempt.declared();
          if (declared != null) {
            queue = declared.queue();
            watch(declared.queue(), then);
          } else if (RefusedException.is(attempt.error(), Reason.RESOURCE_LOCKED)) {
            take(attempts - 1, then);
          } else if (RefusedException.is(attempt.error(), Reason.PRECONDITION_FAILED)) {
            // A limit on queues must not lock out a client that only publishes.
            connection.logFailure("client id not claimed", attempt.error());
            goOnWithout(then);
          } else {
            throw Refusals.of(attempt.error());
          }
        });
  }

  /** The consumer receives nothing, and ends with the queue. */
  private void watch(QueueDefinition claim, Runnable then) {
    connection.await(
        queues
            .read(
                claim,
                new ConsumerOptions(false, true, 0, 0),
                connection
                    .events()
                    .listener(
                        none -> {}, () -> connection.endpoint().inTurn(connection::onSessionLost)))
            .thenApply(ConsumerHandle::id)
            .exceptionally(
                error -> {
                  throw RefusedException.is(error, Reason.NOT_FOUND)
                      ? takenOver()
                      : Refusals.of(error);
                }),
        watching -> then.run());
  }
}
