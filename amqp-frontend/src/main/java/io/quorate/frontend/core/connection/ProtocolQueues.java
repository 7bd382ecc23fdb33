package io.quorate.frontend.core.connection;

import io.quorate.frontend.core.Refusals;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExtraRoom;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Uses the queues that a protocol keeps for itself: sessions, subscriptions, wills, packet ids. No
 * rights for these queues are checked, so their names must not be the client's free choice.
 * Thread-safe.
 */
public final class ProtocolQueues {

  private final Broker broker;

  ProtocolQueues(Broker broker) {
    this.broker = broker;
  }

  /**
   * The queue of a session or a subscription; null if there is none. Refuses a transit queue that a
   * client has declared under its name, whose reader would take the messages of another queue.
   */
  public @Nullable QueueDefinition find(String vhost, String name) {
    QueueDefinition found = broker.catalog().queue(vhost, name);
    if (found != null && found.role().rights() == QueueRole.Rights.SOURCE) {
      throw Refusals.refusal(
          RefusedException.Reason.ACCESS_REFUSED,
          "cannot use queue '%s' in vhost '%s': expected an ordinary queue, got a transit queue",
          found.name(),
          found.vhost());
    }
    return found;
  }

  /** The caller has checked the right to read from the exchange. */
  public CompletableFuture<Boolean> bind(BindingDefinition binding) {
    return broker.changeCatalog(binding.toBind()).thenApply(done -> true);
  }

  public CompletableFuture<Boolean> unbind(BindingDefinition binding) {
    return broker.changeCatalog(binding.toUnbind()).thenApply(done -> true);
  }

  /** Completes when the leader of the queue follows the new arguments. */
  public CompletableFuture<Boolean> setArguments(
      QueueDefinition queue, Map<String, Object> arguments) {
    return broker
        .changeCatalog(
            new CatalogChange.PutQueueArguments(
                queue.ref().id(), ExtraRoom.of(queue.arguments()).into(arguments)))
        .thenCompose(done -> broker.redeclare(queue.ref()))
        .thenApply(stats -> true);
  }

  public CompletableFuture<Long> delete(QueueDefinition queue, DeleteCondition condition) {
    return VhostOperations.delete(broker, queue, condition);
  }

  /** The trash and the event name the user, who has asked for the deletion. */
  public CompletableFuture<Long> delete(
      QueueDefinition queue, DeleteCondition condition, String user) {
    return VhostOperations.delete(broker, queue, condition, user);
  }

  /** Deletes a queue without asking its leader, whose node may be lost. */
  public CompletableFuture<Boolean> evict(QueueDefinition queue) {
    return broker
        .changeCatalog(new CatalogChange.DeleteQueue(queue.ref().id()))
        .thenApply(done -> true);
  }

  /** Stores a message of the protocol, or a message whose publisher's rights were checked. */
  public void store(Message message, List<QueueRef> queues, Completion completion) {
    broker.publish(message, PublishOptions.NONE, queues, completion);
  }

  public CompletableFuture<Void> commit(Commit commit) {
    return broker.commit(commit);
  }

  /** Reads what was stored. Messages for the client need a {@code Subscription}. */
  public CompletableFuture<ConsumerHandle> read(
      QueueDefinition queue, ConsumerOptions options, DeliveryListener listener) {
    return broker.consume(queue.ref(), options, listener);
  }
}
