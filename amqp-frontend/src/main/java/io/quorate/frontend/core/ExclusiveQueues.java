package io.quorate.frontend.core;

import io.quorate.amqp.Errors;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.CatalogChange;
import io.quorate.raftqueue.api.ExclusiveAccess;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.RefusedException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The exclusive queues of a connection: the broker deletes them when the connection ends. */
public final class ExclusiveQueues {

  private static final long RETRY_MS = 5_000;

  private final Broker broker;
  private final ClientSocket timer;
  private final String owner;
  // completes after the last declaration; null without any
  private @Nullable CompletableFuture<?> declarations;

  public ExclusiveQueues(Broker broker, ClientSocket timer, String owner) {
    this.broker = broker;
    this.timer = timer;
    this.owner = owner;
  }

  /** The name of this connection as the owner of queues. */
  public String owner() {
    return owner;
  }

  /** Refuses an exclusive queue of another connection. */
  public QueueDefinition requireAccess(QueueDefinition queue) {
    try {
      return ExclusiveAccess.require(queue, owner);
    } catch (RefusedException e) {
      throw Errors.fromBroker(e);
    }
  }

  /**
   * Registers the declaration of an exclusive queue. The queue is deleted even if the connection
   * ends before the broker answers the declaration.
   */
  public void onDeclare(CompletableFuture<?> declaration) {
    CompletableFuture<?> earlier = declarations;
    CompletableFuture<?> answered = declaration.handle((done, error) -> Boolean.TRUE);
    declarations =
        earlier == null || earlier.isDone() ? answered : CompletableFuture.allOf(earlier, answered);
  }

  /**
   * Deletes the queues, with retries until the broker has done it. The future completes after the
   * first attempt, successful or not.
   */
  public CompletableFuture<?> deleteAll() {
    CompletableFuture<?> declared = declarations;
    if (declared == null) {
      return CompletableFuture.completedFuture(null);
    }
    declarations = null;
    return declared.thenCompose(done -> delete(broker, timer, owner));
  }

  // static: a retry must not reference the connection
  private static CompletableFuture<?> delete(Broker broker, ClientSocket timer, String owner) {
    return broker
        .changeCatalog(new CatalogChange.ConnectionClosed(owner))
        .handle(
            (done, error) -> {
              if (error != null) {
                timer.execute(
                    () -> timer.scheduleBeyondClose(RETRY_MS, () -> delete(broker, timer, owner)));
              }
              return null;
            });
  }
}
