package io.quorate.frontend.core.connection;

import io.quorate.frontend.core.metrics.FrontendMetrics;
import io.quorate.frontend.core.socket.ClientSocket;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.QueueDeclarations;
import io.quorate.raftqueue.api.access.QueueDeclarations.Declared;
import io.quorate.raftqueue.api.access.QueueDeclarations.NewQueue;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueRole;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The queues that a connection declares. Its exclusive queues are deleted when it ends. */
public final class ConnectionQueues {

  private static final long RETRY_MS = 5_000;

  private final Broker broker;
  private final FrontendMetrics metrics;
  private final ConnectionUser user;
  private final ClientSocket timer;
  private final String owner;
  // completes after the last declaration of an exclusive queue; null without any
  private @Nullable CompletableFuture<?> declarations;

  ConnectionQueues(FrontendContext context, ConnectionUser user, ClientSocket timer) {
    this.broker = context.broker();
    this.metrics = context.metrics();
    this.user = user;
    this.timer = timer;
    this.owner = context.names().next("connection-");
  }

  /** What the user may do now. Queues are declared by the other methods of this class. */
  public VhostOperations operations() {
    return new VhostOperations(broker, user.access(), user.vhost(), owner);
  }

  /** Declares a queue that the client has named. */
  public CompletableFuture<Declared> declare(NewQueue queue) {
    return register(queue, operations().declareQueue(queue));
  }

  /** Declares a queue for the client, with a name that the broker has chosen. */
  public CompletableFuture<Declared> declareServerNamed(NewQueue queue) {
    return register(queue, operations().declareServerNamedQueue(queue));
  }

  /** Declares one of the {@link ProtocolQueues}. Thread-safe, unless the queue is exclusive. */
  public CompletableFuture<Declared> declareForProtocol(NewQueue queue) {
    QueueDeclarations unchecked = new QueueDeclarations(broker, user.name());
    return register(queue, unchecked.declare(unchecked.place(user.vhost(), queue, owner)));
  }

  /** An exclusive queue is deleted even if the connection ends before the broker answers. */
  private CompletableFuture<Declared> register(
      NewQueue queue, CompletableFuture<Declared> declaration) {
    if (queue.exclusive()) {
      keepExclusiveUntil(declaration);
    }
    return declaration.thenApply(
        declared -> {
          if (declared.queue().has(QueueRole.Rule.IS_COUNTED)) {
            metrics.queueDeclared(declared.isNew());
          }
          return declared;
        });
  }

  /** The end of the connection deletes its exclusive queues only after a step has ended. */
  public void keepExclusiveUntil(CompletableFuture<?> step) {
    CompletableFuture<?> earlier = declarations;
    CompletableFuture<?> answered = step.handle((done, error) -> Boolean.TRUE);
    declarations =
        earlier == null || earlier.isDone() ? answered : CompletableFuture.allOf(earlier, answered);
  }

  /**
   * Deletes the exclusive queues, with retries until the broker has done it. The future completes
   * after the first attempt, successful or not.
   */
  CompletableFuture<?> deleteExclusive() {
    CompletableFuture<?> declared = declarations;
    if (declared == null) {
      return CompletableFuture.completedFuture(null);
    }
    declarations = null;
    return declared.thenCompose(done -> delete(broker, timer, owner, user.name()));
  }

  // static: a retry must not reference the connection
  private static CompletableFuture<?> delete(
      Broker broker, ClientSocket timer, String owner, String user) {
    return broker
        .changeCatalog(new CatalogChange.ConnectionClosed(owner), user)
        .handle(
            (done, error) -> {
              if (error != null) {
                timer.execute(
                    () ->
                        timer.scheduleBeyondClose(
                            RETRY_MS, () -> delete(broker, timer, owner, user)));
              }
              return null;
            });
  }
}
