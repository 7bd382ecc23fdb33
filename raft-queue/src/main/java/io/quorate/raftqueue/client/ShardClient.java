package io.quorate.raftqueue.client;

import io.quorate.link.v1.FromShard;
import io.quorate.link.v1.Get;
import io.quorate.link.v1.Reply;
import io.quorate.link.v1.Request;
import io.quorate.log.v1.BodyChange;
import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Hold;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Session;
import io.quorate.log.v1.Transaction;
import io.quorate.message.v1.Feedback;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.memory.MemoryPool;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.GetResult;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.stats.LocalConsumers;
import io.quorate.raftqueue.operation.NamedQueues;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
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
 *
 * <p>A call for a queue that is in another shard by now goes to {@link MovedQueues}. A caller that
 * holds the lock has chosen this client, and is not led elsewhere.
 */
public final class ShardClient {

  /** Of all {@link ShardUpload}s. */
  final AtomicInteger partsInFlight = new AtomicInteger();

  private final int shard;
  private final AtomicLong ids;
  private final @Nullable MovedQueues moved;
  private final LongPredicate isElsewhere = this::isElsewhere;

  /** Messages that its consumers have received. */
  long receptions;

  private final LongConsumer inFlightBytes;
  private final Object inbound = new Object();
  final Object lock = new Object();

  // Guarded by lock.
  final ConsumerTable consumers = new ConsumerTable();
  final PendingOperations operations;
  final ReleaseLines lines;
  final PendingRequests requests = new PendingRequests();
  final LeaderConnection connection;
  final ClientMoves moves = new ClientMoves(this, consumers);
  private final LeaderMessages messages;

  /**
   * @param ids source of numbers for consumers, attachments and requests, unique on the node
   * @param inFlightBytes is notified of changes of the bytes without a confirm
   * @param moved null for a shard whose queues cannot move
   */
  public ShardClient(
      int shard,
      Session session,
      AtomicLong ids,
      LongConsumer inFlightBytes,
      @Nullable MovedQueues moved) {
    this.shard = shard;
    this.ids = ids;
    this.moved = moved;
    this.inFlightBytes = inFlightBytes;
    this.operations = new PendingOperations(consumers, inFlightBytes, moves::onTurnedAway);
    this.lines = new ReleaseLines(operations);
    this.connection =
        new LeaderConnection(shard, session, ids, lock, consumers, operations, requests, moves);
    this.messages = new LeaderMessages(this, consumers, operations, requests, connection);
  }

  /**
   * Makes leaders ask for memory before they deliver. To be called before the first one is found.
   */
  public void limitDeliveries(MemoryPool pool) {
    connection.grants = new DeliveryGrants(this, pool);
  }

  /**
   * Spares a leader from getting at once all that has waited for it. To be called before the first
   * one is found.
   */
  public void limitSending(LongSupplier unconfirmedBytes) {
    operations.windowBytes = unconfirmedBytes;
  }

  /** Changes the size of the slices in which it sends releases. To be called before the first. */
  public void limitSlices(int messages) {
    lines.sliceMessages = messages;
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

  /** As {@link io.quorate.raftqueue.api.Broker#localConsumers}, for the queues of this shard. */
  public Map<Long, LocalConsumers> localConsumers() {
    synchronized (lock) {
      return consumers.countByQueue();
    }
  }

  // ---- operations

  /**
   * Appends a message to queues of this shard.
   *
   * @param bytes that count against the limits until the leader confirms
   */
  public void publish(Enqueue.Builder enqueue, long bytes, Completion completion) {
    Completion then = QueueRef.isReplicated(shard) ? completion : countLossAsDeletion(completion);
    enqueue.setIsUnawaited(!then.isAwaited());
    submit(Operation.newBuilder().setEnqueue(enqueue), bytes, then, then.isAwaited());
  }

  /**
   * A queue that is lost with its node while a message is on its way has not refused the message.
   * It counts as deleted, as it does when the next message is routed.
   */
  private Completion countLossAsDeletion(Completion completion) {
    long before = operations.restarts();
    return outcome -> {
      boolean isLoss =
          outcome == Outcome.REJECTED && (isAbandoned() || operations.restarts() != before);
      completion.done(isLoss ? Outcome.UNROUTED : outcome);
    };
  }

  /** Sends an operation that ends no delivery of this node. */
  public void send(Operation operation, Completion completion) {
    submit(operation.toBuilder(), 0, completion, true);
  }

  /**
   * As the other {@code send}.
   *
   * @param bytes as in {@link #publish}
   * @param urgent as in {@link #ack}
   */
  public void send(Operation.Builder operation, long bytes, boolean urgent, Completion completion) {
    submit(operation, bytes, completion, urgent);
  }

  /**
   * Commits a transaction that this shard decides.
   *
   * @param bytes as in {@link #publish}
   */
  public void commit(Transaction transaction, long bytes, Completion completion) {
    submit(Operation.newBuilder().setTransaction(transaction), bytes, completion, true);
  }

  /** A part counts against the limits as a message does. */
  void changeBody(BodyChange.Builder change, Completion completion) {
    submit(
        Operation.newBuilder().setBody(change),
        change.getPart().getData().size(),
        completion,
        true);
  }

  /** Takes deliveries from their consumers for a transaction that another shard decides. */
  public void hold(Hold hold, Completion completion) {
    submit(Operation.newBuilder().setHold(hold), 0, completion, true);
  }

  /** As {@link io.quorate.raftqueue.api.Broker#ack}. */
  public void ack(
      QueueRef queue, long consumer, long[] positions, boolean urgent, Completion completion) {
    release(queue, consumer, positions, urgent, completion, Operation.Builder::setAck);
  }

  /** As {@link io.quorate.raftqueue.api.Broker#hurryAcks}. */
  public void hurryAcks() {
    hurryOwnAcks();
    if (moved != null) {
      moved.successors(shard).forEach(ShardClient::hurryOwnAcks);
    }
  }

  private void hurryOwnAcks() {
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
        lines.sliceMessages,
        completion,
        (some, done) -> {
          if (some.length < lines.sliceMessages) {
            submit(releaseOf(queue, consumer, some, kind), 0, done, urgent);
          } else {
            long[] kept = some.clone();
            Supplier<Operation.Builder> slice = () -> releaseOf(queue, consumer, kept, kind);
            submit(releaseOf(queue, consumer, new long[0], kind), slice, 0, done, urgent);
          }
        });
  }

  private static Operation.Builder releaseOf(
      QueueRef queue,
      long consumer,
      long[] positions,
      BiFunction<Operation.Builder, DeliveredMessages, Operation.Builder> kind) {
    DeliveredMessages.Builder messages =
        DeliveredMessages.newBuilder().setQueueId(queue.id()).setConsumer(consumer);
    for (long position : positions) {
      messages.addPositions(position);
    }
    return kind.apply(Operation.newBuilder(), messages.build());
  }

  private boolean isElsewhere(long queueId) {
    return moved != null && moved.isElsewhere(queueId, shard);
  }

  private Completion withholdCredit(DeliveredMessages requeue, Completion completion) {
    synchronized (lock) {
      ClientConsumer consumer = consumers.find(requeue.getConsumer());
      return consumer == null ? completion : consumer.beginRequeue(completion);
    }
  }

  private void submit(Operation.Builder operation, long bytes, Completion done, boolean urgent) {
    submit(operation, null, bytes, done, urgent);
  }

  /**
   * @param slice for a full slice of a release, whose positions are missing in {@code operation}.
   *     It makes the whole operation when its turn comes, so the caller's thread does not make
   *     hundreds of them.
   */
  private void submit(
      Operation.Builder operation,
      @Nullable Supplier<Operation.Builder> slice,
      long bytes,
      Completion done,
      boolean urgent) {
    // Here, because the requeue of a queue that has moved comes from the client of its old shard.
    Completion completion =
        operation.hasRequeue() ? withholdCredit(operation.getRequeue(), done) : done;
    inFlightBytes.accept(bytes);
    boolean isNested = Thread.holdsLock(lock);
    MovedQueues routes = isNested ? null : moved;
    Outcome refusal = null;
    synchronized (lock) {
      if (!isServing()) {
        refusal = connection.isClosed() ? Outcome.UNKNOWN : Outcome.REJECTED;
      } else if (routes == null || routes.isEmpty() || !NamedQueues.any(operation, isElsewhere)) {
        add(operation, slice, bytes, completion, urgent);
        if (isNested) {
          connection.scheduleSender();
        } else {
          connection.sendOrSchedule();
        }
        return;
      }
    }
    if (refusal != null) {
      inFlightBytes.accept(-bytes);
      completion.done(refusal);
    } else if (NamedQueues.isAtomic(operation)) {
      inFlightBytes.accept(-bytes);
      CommitCompletion.reportMoved(completion);
    } else if (routes != null) { // its bytes count here while it waits, so publishers are slowed
      Completion counted =
          outcome -> {
            inFlightBytes.accept(-bytes);
            completion.done(outcome);
          };
      Operation whole = (slice == null ? operation : slice.get()).build();
      routes.divert(whole, shard, bytes == 0 ? completion : counted, urgent);
    }
  }

  private void add(
      Operation.Builder operation,
      @Nullable Supplier<Operation.Builder> slice,
      long bytes,
      Completion completion,
      boolean urgent) {
    long lastReception = receptions;
    if (slice == null && lines.admit(operation)) {
      operations.add(
          operation, bytes, completion, consumers.releases(operation, lastReception), urgent);
      return;
    }
    long attachments = operations.attachments();
    lines.add(
        operation,
        slice != null,
        () -> {
          Operation.Builder whole = slice == null ? operation : slice.get();
          List<Release> releases = consumers.releases(whole, lastReception);
          // An attachment can deliver a message again, and the operation is not about that
          // delivery.
          boolean isEarlier = operations.attachments() != attachments;
          if (isEarlier && !NamedQueues.isAtomic(whole)) {
            for (Release release : releases) {
              release.removeReceivedAgain(
                  whole.hasAck() ? whole.getAckBuilder() : whole.getRequeueBuilder());
            }
          }
          operations.add(whole, bytes, completion, releases, urgent);
          if (isEarlier) {
            operations.markLastAsEarlier();
          }
        });
  }

  boolean isServing() {
    synchronized (lock) {
      return !connection.isClosed() && !connection.isAbandoned();
    }
  }

  // ---- requests

  public CompletableFuture<ConsumerHandle> consume(
      QueueRef queue, ConsumerOptions options, DeliveryListener listener) {
    ClientConsumer consumer =
        new ClientConsumer(this, ids.incrementAndGet(), queue, options, listener);
    return request(queue, Request.newBuilder().setConsume(consumer.toState(List.of())), consumer)
        .whenComplete(
            (reply, failure) -> {
              if (failure != null) {
                consumer.withClient(owner -> owner.consumers.remove(consumer));
              }
            })
        .thenApply(reply -> consumer);
  }

  /** As {@link io.quorate.raftqueue.api.Broker#get}. */
  public CompletableFuture<GetResult> get(QueueRef queue, boolean autoAck) {
    // Always the same id for a queue: the leader remembers it.
    ConsumerOptions options = new ConsumerOptions(false, false, 0, 0);
    ClientConsumer consumer = new ClientConsumer(this, -queue.id(), queue, options, null);
    Get.Builder get = Get.newBuilder().setAutoAck(autoAck).setConsumer(consumer.id());
    PendingGet pending = new PendingGet();
    request(Request.newBuilder().setQueueId(queue.id()).setGet(get), consumer, pending);
    return pending.thenApply(
        reply ->
            new GetResult(
                reply.getGet().hasDelivery() ? reply.getGet().getDelivery() : null,
                consumer.id(),
                reply.getGet().getRemaining(),
                pending.timeout));
  }

  /** The requests that involve no consumer: statistics, peek, purge and delete. */
  public QueueRequests requests() {
    return new QueueRequests((queue, request) -> request(queue, request, null));
  }

  CompletableFuture<Reply> askAboutBodies(Request.Builder request) {
    return request(new QueueRef(0, shard), request, null);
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
    CompletableFuture<Reply> future = new CompletableFuture<>();
    request(request.setQueueId(queue.id()), consumer, future);
    return future;
  }

  void request(
      Request.Builder request, @Nullable ClientConsumer consumer, CompletableFuture<Reply> future) {
    MovedQueues routes = moved == null || Thread.holdsLock(lock) ? null : moved;
    RefusedException refusal = null;
    synchronized (lock) {
      if (!isServing()) {
        refusal = connection.isClosed() ? Refusals.stopping() : Refusals.unreachable();
      } else if (routes == null || !isElsewhere(request.getQueueId())) {
        addBehindReleases(request, consumer, future);
        return;
      }
    }
    if (refusal != null) {
      future.completeExceptionally(refusal);
    } else if (routes != null) {
      routes.divert(
          request.getQueueId(), shard, new Detained.Question(request.build(), future, consumer));
    }
  }

  private void addBehindReleases(
      Request.Builder request, @Nullable ClientConsumer consumer, CompletableFuture<Reply> future) {
    if (lines.has(request.getQueueId())) {
      lines.addRequest(request, future, () -> add(request, consumer, future));
    } else {
      add(request, consumer, future);
    }
  }

  private void add(
      Request.Builder request, @Nullable ClientConsumer consumer, CompletableFuture<Reply> future) {
    ClientConsumer known = consumer;
    if (consumer != null) {
      consumer.client = this;
      if (request.hasGet()) {
        known = consumers.forGets(consumer);
      } else {
        consumers.add(consumer);
      }
    }
    long id = ids.incrementAndGet();
    if (PendingRequests.isNumbered(request)) {
      request.setFirstPending(requests.firstNumbered(id));
    }
    // An ack does not change the counts that a declaration reports, and would cost it an entry.
    long after =
        request.hasRedeclare() ? operations.lastUrgentSequence() : operations.lastSequence();
    // A part is read only after its body is held, and depends on no later operation.
    request.setAfterSequence(request.hasBodyPart() ? 0 : after);
    requests.add(request.setId(id).build(), future, known);
    connection.scheduleSender();
  }

  // ---- time

  /** To be called regularly: refuses requests without a reply after {@code limit} calls. */
  public void tick(long limit) {
    synchronized (inbound) {
      if (connection.grants != null) {
        connection.grants.tick();
      }
      List<CompletableFuture<?>> late = new ArrayList<>();
      synchronized (lock) {
        List<PendingRequests.Pending> expired = requests.expire(limit, connection.isAttached());
        if (expired.stream().anyMatch(pending -> pending.request().hasPurge())) {
          connection.scheduleSender(); // operations that waited for the purge
        }
        expired.forEach(pending -> late.add(pending.future()));
        lines.expire(limit, late);
      }
      late.forEach(reply -> reply.completeExceptionally(Refusals.noReply()));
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
            lines.endSession();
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
          consumers.onDetached(callbacks);
          connection.leaderFound(leader);
        });
  }

  public void leaderLost() {
    handle(
        callbacks -> {
          consumers.onDetached(callbacks);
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
        if (lines.advance()) {
          connection.scheduleSender();
        }
        if (moved != null) {
          moves.notifyAwaited(moved, callbacks);
        }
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
      lines.endSession();
      operations.finishAll(Outcome.UNKNOWN, callbacks);
      requests.close(callbacks);
      moves.close(callbacks);
    }
    callbacks.forEach(Runnable::run);
  }
}
