package io.quorate.frontend.core;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.CatalogChange;
import io.quorate.raftqueue.api.CatalogResult;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.QueueStats;
import io.quorate.raftqueue.api.RefusedException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Declares queues, for every protocol. Thread-safe. */
public final class QueueDeclarations {

  /**
   * @param isNew whether the queue did not exist before
   */
  public record Declared(QueueDefinition queue, QueueStats stats, boolean isNew) {}

  private final Broker broker;
  private final FrontendMetrics metrics;

  public QueueDeclarations(FrontendContext context) {
    this.broker = context.broker();
    this.metrics = context.metrics();
  }

  /**
   * Declares a queue. Replaces one of the same name that was lost with its node, whatever
   * connection owned it. A client that reconnects from there finds its exclusive and transient
   * queues deleted, as in RabbitMQ, and can declare them again.
   *
   * @param owner the connection that an exclusive queue belongs to, else null
   */
  public CompletableFuture<Declared> declare(
      String vhost,
      String name,
      boolean durable,
      boolean autoDelete,
      @Nullable String owner,
      Map<String, Object> arguments) {
    boolean isBalanced = "balanced".equals(arguments.get("x-queue-leader-locator"));
    CatalogChange.DeclareQueue declaration =
        new CatalogChange.DeclareQueue(
            vhost,
            name,
            durable,
            owner != null,
            autoDelete,
            owner,
            durable && owner == null ? broker.placeQueue(isBalanced) : broker.localShard(),
            arguments);
    QueueDefinition known = broker.catalog().queue(vhost, name);
    if (known == null || known.ref().replicated() || known.ref().shard() == broker.localShard()) {
      return create(declaration);
    }
    // waits for an unreachable node until it is back or given up
    return broker
        .stats(known.ref())
        .handle((stats, error) -> error != null && broker.isLost(known.ref()))
        .thenCompose(isLost -> isLost ? replace(known, declaration) : create(declaration));
  }

  private CompletableFuture<Declared> replace(
      QueueDefinition replaced, CatalogChange.DeclareQueue declaration) {
    return broker
        .changeCatalog(new CatalogChange.DeleteReplacedQueue(replaced.ref().id()))
        .thenCompose(done -> create(declaration));
  }

  private CompletableFuture<Declared> create(CatalogChange.DeclareQueue declaration) {
    return broker
        .changeCatalog(declaration)
        .thenCompose(
            result -> {
              CatalogResult.Queue declared = (CatalogResult.Queue) result;
              metrics.queueDeclared(declared.created());
              long expires = broker.catalog().settings(declared.queue()).expires();
              return declared.created() && expires == QueueSettings.UNLIMITED
                  ? CompletableFuture.completedFuture(
                      new Declared(declared.queue(), QueueStats.EMPTY, true))
                  : declareAgain(declared, declaration);
            });
  }

  /**
   * The queue existed, or its leader has to know of it since it expires when it is unused. If it is
   * about to be deleted, this client gets a new one.
   */
  private CompletableFuture<Declared> declareAgain(
      CatalogResult.Queue declared, CatalogChange.DeclareQueue declaration) {
    QueueDefinition queue = declared.queue();
    return broker
        .redeclare(queue.ref())
        .thenApply(stats -> new Declared(queue, stats, declared.created()))
        .exceptionallyCompose(
            error ->
                RefusedException.is(error, RefusedException.Reason.NOT_FOUND)
                    ? replace(queue, declaration)
                    : CompletableFuture.failedFuture(error));
  }
}
