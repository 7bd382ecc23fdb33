package io.quorate.raftqueue.client;

import io.quorate.link.v1.FromShard;
import io.quorate.link.v1.Get;
import io.quorate.link.v1.Reply;
import io.quorate.link.v1.Request;
import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Hold;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Session;
import io.quorate.log.v1.Transaction;
import io.quorate.message.v1.Feedback;
import io.quorate.raftqueue.api.Completion;
import io.quorate.raftqueue.api.ConsumerHandle;
import io.quorate.raftqueue.api.ConsumerOptions;
import io.quorate.raftqueue.api.DeliveryListener;
import io.quorate.raftqueue.api.GetResult;
import io.quorate.raftqueue.api.Outcome;
import io.quorate.raftqueue.api.QueueRef;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A node's requests to one shard, whichever node leads it.
 *
 * <p>Operations get numbers and are kept until the leader confirms them. A new leader reports the
 * last operation applied, and the rest is sent again; so each is applied once.
 *
 * <pre>
 *   calls  ---> PendingOperations, PendingRequests, ConsumerTable ---LeaderConnection---> leader
 *   callbacks <--------------------- LeaderMessages <----------------------------------- leader
 * </pre>
 *
 * <p>Thread-safe. {@link #lock} guards all parts; callbacks run, and messages are sent, without it.
 * {@link #inbound}, taken first, serializes the leader's messages and expiring requests with their
 * callbacks.
 */
public final class ShardClient {

  private final AtomicLong ids;

  /** Messages that its consumers have received. */
  private long receptions;

  private final LongConsumer inFlightBytes;
  private final Object inbound = new Object();
  private final Object lock = new Object();

  // Guarded by lock.
  private final ConsumerTable consumers = new ConsumerTable();
  private final PendingOperations operations;
  private final PendingRequests requests = new PendingRequests();
  private final LeaderConnection connection;
  private final LeaderMessages messages;

  /**
   * @param ids source of numbers for consumers, attachments and requests, unique on the node
   * @param inFlightBytes is notified of changes of the bytes without a confirm
   */
  public ShardClient(int shard, Session session, AtomicLong ids, LongConsumer inFlightBytes) {
    this.ids = ids;
    this.inFlightBytes = inFlightBytes;
    this.operations = new PendingOperations(consumers, inFlightBytes);
    this.connection =
        new LeaderConnection(shard, session, ids, lock, consumers, operations, requests);
    this.messages = new LeaderMessages(this, consumers, operations, requests, connection);
  }

  /** Numbers a message that a consumer receives. The caller holds the lock. */
  long nextReception() {
    return ++receptions;
  }

  /** How many messages for consumers without acks came when nothing waited for them any more. */
  public long undelivered() {
    synchronized (lock) {
      return messages.undelivered();
    }
  }

  // ---- operations

  /**
   * Appends a message to queues of this shard.
   *
   * @param bytes that count against the limits until the leader confirms
   */
  public void publish(Enqueue.Builder enqueue, long bytes, Completion completion) {
    submit(Operation.newBuilder().setEnqueue(enqueue), bytes, completion, List.of(), true);
  }

  /** Sends an operation that ends no delivery of this node. */
  public void send(Operation operation, Completion completion) {
    submit(operation.toBuilder(), 0, completion, List.of(), true);
  }

  /**
   * As the other {@code send}.
   *
   * @param bytes as in {@link #publish}
   * @param urgent as in {@link #ack}
   */
  public void send(Operation.Builder operation, long bytes, boolean urgent, Completion completion) {
    submit(operation, bytes, completion, List.of(), urgent);
  }

  /**
   * Commits a transaction that this shard decides.
   *
   * @param bytes as in {@link #publish}
   */
  public void commit(Transaction transaction, long bytes, Completion completion) {
    submit(
        Operation.newBuilder().setTransaction(transaction),
        bytes,
        completion,
        releases(transaction.getOperationsList()),
        true);
  }

  /** Takes deliveries from their consumers for a transaction that another shard decides. */
  public void hold(Hold hold, Completion completion) {
    submit(
        Operation.newBuilder().setHold(hold),
        0,
        completion,
        releases(hold.getOperationsList()),
        true);
  }

  private List<Release> releases(List<Operation> operations) {
    List<Release> releases = new ArrayList<>();
    for (Operation operation : operations) {
      if (operation.hasAck() || operation.hasRequeue()) {
        DeliveredMessages messages =
            operation.hasAck() ? operation.getAck() : operation.getRequeue();
        releases.addAll(
            release(
                messages.getConsumer(),
                messages.getPositionsList().stream().mapToLong(Long::longValue).toArray()));
      }
    }
    return releases;
  }

  /** As {@link io.quorate.raftqueue.api.Broker#ack}. */
  public void ack(
      QueueRef queue, long consumer, long[] positions, boolean urgent, Completion completion) {
    release(queue, consumer, positions, urgent, completion, Operation.Builder::setAck);
  }

  /** As {@link io.quorate.raftqueue.api.Broker#hurryAcks}. */
  public void hurryAcks() {
    synchronized (lock) {
      if (operations.hurry()) {
        connection.scheduleSender();
      }
    }
  }

  /** As {@link io.quorate.raftqueue.api.Broker#reject}. */
  public void reject(QueueRef queue, long consumer, long[] positions, Completion completion) {
    release(
        queue,
        consumer,
        positions,
        true,
        completion,
        (operation, messages) -> operation.setAck(messages.toBuilder().setRejected(true)));
  }

  /** As {@link io.quorate.raftqueue.api.Broker#requeue}. */
  public void requeue(QueueRef queue, long consumer, long[] positions, Completion completion) {
    release(queue, consumer, positions, true, completion, Operation.Builder::setRequeue);
  }

  /** As {@link io.quorate.raftqueue.api.Broker#giveBack}. */
  public void giveBack(
      QueueRef queue,
      long consumer,
      long[] positions,
      boolean isRejected,
      Feedback feedback,
      Completion completion) {
    release(
        queue,
        consumer,
        positions,
        true,
        completion,
        (operation, messages) -> {
          DeliveredMessages.Builder described = messages.toBuilder().setFeedback(feedback);
          return isRejected
              ? operation.setAck(described.setRejected(true))
              : operation.setRequeue(described);
        });
  }

  private void release(
      QueueRef queue,
      long consumer,
      long[] positions,
      boolean urgent,
      Completion completion,
      BiFunction<Operation.Builder, DeliveredMessages, Operation.Builder> kind) {
    JoinedCompletion.split(
        positions,
        completion,
        (some, done) -> {
          DeliveredMessages.Builder messages =
              DeliveredMessages.newBuilder().setQueueId(queue.id()).setConsumer(consumer);
          for (long position : some) {
            messages.addPositions(position);
          }
          Operation.Builder operation = kind.apply(Operation.newBuilder(), messages.build());
          submit(operation, 0, done, release(consumer, some), urgent);
        });
  }

  private List<Release> release(long consumer, long[] positions) {
    synchronized (lock) {
      Release release = consumers.release(consumer, positions);
      return release == null ? List.of() : List.of(release);
    }
  }

  private void submit(
      Operation.Builder operation,
      long bytes,
      Completion completion,
      List<Release> releases,
      boolean urgent) {
    inFlightBytes.accept(bytes);
    Outcome refusal;
    synchronized (lock) {
      if (!connection.isClosed() && !connection.isAbandoned()) {
        operations.add(operation, bytes, completion, releases, urgent);
        connection.scheduleSender();
        return;
      }
      refusal = connection.isClosed() ? Outcome.UNKNOWN : Outcome.REJECTED;
    }
    inFlightBytes.accept(-bytes);
    completion.done(refusal);
  }

  // ---- requests

  public CompletableFuture<ConsumerHandle> consume(
      QueueRef queue, ConsumerOptions options, DeliveryListener listener) {
    ClientConsumer consumer =
        new ClientConsumer(this, ids.incrementAndGet(), queue, options, listener);
    synchronized (lock) {
      consumers.add(consumer);
    }
    return request(queue, Request.newBuilder().setConsume(consumer.toState(List.of())), consumer)
        .whenComplete(
            (reply, failure) -> {
              if (failure != null) {
                synchronized (lock) {
                  consumers.remove(consumer);
                }
              }
            })
        .thenApply(reply -> consumer);
  }

  /** As {@link io.quorate.raftqueue.api.Broker#get}. */
  public CompletableFuture<GetResult> get(QueueRef queue, boolean autoAck) {
    ClientConsumer consumer = consumerForGets(queue);
    Get.Builder get = Get.newBuilder().setAutoAck(autoAck).setConsumer(consumer.id());
    return request(queue, Request.newBuilder().setGet(get), consumer)
        .thenApply(
            reply ->
                new GetResult(
                    reply.getGet().hasDelivery() ? reply.getGet().getDelivery() : null,
                    consumer.id(),
                    reply.getGet().getRemaining()));
  }

  private ClientConsumer consumerForGets(QueueRef queue) {
    // Always the same id for a queue: the leader remembers it.
    ConsumerOptions options = new ConsumerOptions(false, false, 0, 0);
    synchronized (lock) {
      return consumers.forGets(
          queue, () -> new ClientConsumer(this, -queue.id(), queue, options, null));
    }
  }

  /** The requests that involve no consumer: statistics, peek, purge and delete. */
  public QueueRequests requests() {
    return new QueueRequests((queue, request) -> request(queue, request, null));
  }

  public StreamRequests streams() {
    return new StreamRequests(this, lock);
  }

  /**
   * Sends a request that runs after all operations before it.
   *
   * @param consumer that is active once the leader accepts it, or receives what a get brings
   */
  CompletableFuture<Reply> request(
      QueueRef queue, Request.Builder request, @Nullable ClientConsumer consumer) {
    synchronized (lock) {
      if (connection.isClosed()) {
        return CompletableFuture.failedFuture(Refusals.stopping());
      }
      if (connection.isAbandoned()) {
        return CompletableFuture.failedFuture(Refusals.unreachable());
      }
      CompletableFuture<Reply> future = new CompletableFuture<>();
      long id = ids.incrementAndGet();
      if (PendingRequests.isNumbered(request)) {
        request.setFirstPending(requests.firstNumbered(id));
      }
      // An ack does not change the counts that a declaration reports, and would cost it an entry.
      long after =
          request.hasRedeclare() ? operations.lastUrgentSequence() : operations.lastSequence();
      requests.add(
          request.setId(id).setAfterSequence(after).setQueueId(queue.id()).build(),
          future,
          consumer);
      connection.scheduleSender();
      return future;
    }
  }

  // ---- for consumers

  CompletableFuture<Void> cancel(ClientConsumer consumer) {
    synchronized (lock) {
      consumer.cancelling = true;
    }
    return request(consumer.queue(), Request.newBuilder().setCancel(consumer.id()), null)
        .thenAccept(
            reply -> {
              synchronized (lock) {
                consumers.cancelled(consumer);
              }
            })
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                cancelAgain(consumer);
              }
            });
  }

  /**
   * The caller was refused after the timeout. The consumer must not remain at the queue: further
   * deliveries to it are requeued, and the cancel is repeated until the leader confirms it.
   */
  private void cancelAgain(ClientConsumer consumer) {
    synchronized (lock) {
      if (connection.isClosed() || connection.isAbandoned()) {
        return;
      }
      consumer.orphaned = true;
    }
    cancel(consumer);
  }

  CompletableFuture<Void> drain(ClientConsumer consumer) {
    return request(consumer.queue(), Request.newBuilder().setDrain(consumer.id()), null)
        .thenAccept(
            reply -> {
              synchronized (lock) {
                consumer.credit = consumer.unsentCredit;
              }
            });
  }

  void grant(ClientConsumer consumer, int credits, long bytes) {
    synchronized (lock) {
      consumers.grant(consumer, credits, bytes);
      connection.scheduleSender();
    }
  }

  // ---- time

  /** To be called regularly: refuses requests without a reply after {@code limit} calls. */
  public void tick(long limit) {
    synchronized (inbound) {
      List<PendingRequests.Pending> expired;
      synchronized (lock) {
        expired = requests.expire(limit, connection.isAttached());
        if (expired.stream().anyMatch(pending -> pending.request().hasPurge())) {
          connection.scheduleSender(); // operations that waited for the purge
        }
      }
      expired.forEach(pending -> pending.future().completeExceptionally(Refusals.noReply()));
    }
  }

  /**
   * Gives up a shard without a leader for {@code ticks} calls in a row: refuses what is pending and
   * ends its consumers and the session. Only for the local shard of another node: what is refused
   * may have been applied.
   */
  public void abandonAfter(int ticks) {
    synchronized (lock) {
      if (!connection.isWithoutLeaderFor(ticks)) {
        return;
      }
    }
    handle(
        callbacks -> {
          if (connection.abandon()) {
            operations.restart(0, callbacks);
            requests.restart(Refusals.unreachable(), callbacks);
            consumers.endAll(callbacks);
          }
        });
  }

  /** True from {@link #abandonAfter} until the shard has a leader again. */
  public boolean isAbandoned() {
    synchronized (lock) {
      return connection.isAbandoned();
    }
  }

  // ---- the leader

  public void leaderFound(LeaderRoute leader) {
    handle(
        callbacks -> {
          consumers.pauseMembers(callbacks);
          connection.leaderFound(leader);
        });
  }

  public void leaderLost() {
    handle(
        callbacks -> {
          consumers.pauseMembers(callbacks);
          connection.leaderLost();
        });
  }

  /** Handles a message of the leader, unless it belongs to an earlier attachment. */
  public void receive(FromShard message) {
    handle(callbacks -> messages.receive(message, callbacks));
  }

  private void handle(Consumer<List<Runnable>> event) {
    synchronized (inbound) {
      List<Runnable> callbacks = new ArrayList<>();
      synchronized (lock) {
        event.accept(callbacks);
      }
      callbacks.forEach(Runnable::run);
    }
  }

  /**
   * Detaches, so that unacknowledged messages are requeued at once. Pending operations end with
   * {@link Outcome#UNKNOWN}.
   */
  public void close() {
    List<Runnable> callbacks = new ArrayList<>();
    synchronized (lock) {
      if (!connection.close()) {
        return;
      }
      operations.finishAll(Outcome.UNKNOWN, callbacks);
      requests.close(callbacks);
    }
    callbacks.forEach(Runnable::run);
  }
}
