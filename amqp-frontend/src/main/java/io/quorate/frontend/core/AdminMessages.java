package io.quorate.frontend.core;

import com.google.protobuf.ByteString;
import io.quorate.amqp.protocol.BasicProperties;
import io.quorate.amqp.protocol.ContentHeader;
import io.quorate.amqp.protocol.ProtocolException;
import io.quorate.amqp.protocol.method.BasicPublish;
import io.quorate.frontend.message.BasicFormat;
import io.quorate.frontend.message.PropertyNames;
import io.quorate.frontend.message.PublishedMessage;
import io.quorate.frontend.transform.Transformation;
import io.quorate.frontend.transform.Transformations;
import io.quorate.frontend.wire.ByteArrayWriter;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.Commit;
import io.quorate.raftqueue.api.Completion;
import io.quorate.raftqueue.api.KeyHeaders;
import io.quorate.raftqueue.api.MessageCounts;
import io.quorate.raftqueue.api.MessageEvent;
import io.quorate.raftqueue.api.MessageSize;
import io.quorate.raftqueue.api.Messages;
import io.quorate.raftqueue.api.Outcome;
import io.quorate.raftqueue.api.PeekOptions;
import io.quorate.raftqueue.api.PeekResult;
import io.quorate.raftqueue.api.PublishOptions;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.QueueRef;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.api.RefusedException.Reason;
import io.quorate.raftqueue.api.Repair;
import io.quorate.raftqueue.api.UserDefinition;
import io.quorate.raftqueue.api.access.Access;
import io.quorate.raftqueue.api.access.ExclusiveAccess;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Publishes and gets messages without a connection, by the rules of clients. Thread-safe. */
public final class AdminMessages implements Messages {

  /** Bytes of a header frame beside the properties. */
  private static final int FRAME_OVERHEAD = 22;

  private static final int TRANSFORMATION_RUNS = 10;

  private final Broker broker;
  private final SettingValues settings;
  private final int maxBodyBytes;
  private final int maxPropertyBytes;
  private final Transformations transformations;
  private final StreamPages streamPages;

  public AdminMessages(Broker broker, SettingValues settings) {
    this.broker = broker;
    this.settings = settings;
    this.streamPages = new StreamPages(broker, ForkJoinPool.commonPool());
    this.maxBodyBytes = settings.size(AmqpSettings.MAX_MESSAGE);
    this.maxPropertyBytes = settings.size(AmqpSettings.FRAME_MAX) - FRAME_OVERHEAD;
    this.transformations = new Transformations(settings.size(AmqpSettings.TRANSFORM_MAX_BYTES));
  }

  // ---- publish

  @Override
  public CompletableFuture<List<QueueRef>> publish(
      UserDefinition user,
      String vhost,
      String exchange,
      String routingKey,
      Map<String, Object> properties,
      ByteString body,
      boolean plan) {
    return refusing(
        () -> {
          Access access = access(user, vhost);
          access.publish(exchange);
          PublishedMessage message = message(exchange, routingKey, properties, body);
          Router router = new Router(broker, settings, vhost, System::nanoTime);
          List<QueueRef> known = router.route(access, user.name(), message, false);
          if (!broker.isWritable()) {
            throw blocked();
          }
          CompletableFuture<List<QueueRef>> routed =
              known != null
                  ? CompletableFuture.completedFuture(known)
                  : broker
                      .refreshCatalog()
                      .thenApply(
                          refreshed ->
                              Objects.requireNonNull(
                                  router.route(access, user.name(), message, true)));
          return routed.thenCompose(
              queues -> {
                if (!broker.isWritable(queues)) {
                  throw blocked();
                }
                PublishOptions options = router.options(message);
                return plan
                    ? CompletableFuture.completedFuture(queues)
                    : send(vhost, message.toStored(options), options, queues);
              });
        });
  }

  private RefusedException blocked() {
    return new RefusedException(
        Reason.UNAVAILABLE, "publishers are blocked: " + broker.blockedReason());
  }

  /** The message as a client would send it. */
  private PublishedMessage message(
      String exchange, String routingKey, Map<String, Object> properties, ByteString body) {
    if (body.size() > maxBodyBytes) {
      throw Refusals.messageTooLarge(body.size(), maxBodyBytes);
    }
    BasicPublish publish = new BasicPublish(exchange, routingKey, true, false);
    ContentHeader header;
    try {
      publish.write(new ByteArrayWriter(64)); // checks the length of the names
      header =
          ContentHeader.of(body.size(), ContentHeader.encode(PropertyNames.encode(properties)));
      header.properties(); // checks what only the decoder limits
    } catch (IllegalArgumentException | ProtocolException e) {
      throw new RefusedException(Reason.COMMAND_INVALID, "invalid message: " + e.getMessage());
    }
    if (header.encodedProperties().length > maxPropertyBytes) {
      throw Refusals.messageTooLarge(header.encodedProperties().length, maxPropertyBytes);
    }
    return new PublishedMessage(publish, header, body);
  }

  private CompletableFuture<List<QueueRef>> send(
      String vhost, Message message, PublishOptions options, List<QueueRef> queues) {
    MessageCounts.OfVhost counts = broker.messageCounts().of(vhost);
    counts.onPublished(message.getExchange(), queues.size());
    CompletableFuture<Outcome> answer =
        queues.isEmpty()
            ? CompletableFuture.completedFuture(Outcome.UNROUTED)
            : await(
                done ->
                    broker.publish(
                        MonitoringSettings.arrivalTimes(settings).stamp(message),
                        options,
                        queues,
                        done));
    return answer.thenApply(
        outcome -> {
          if (outcome == Outcome.REJECTED) {
            throw new RefusedException(Reason.PRECONDITION_FAILED, Outcome.WHY_REJECTED);
          } else if (outcome == Outcome.UNROUTED) {
            counts.onUnroutable(true);
          }
          counts.add(MessageEvent.CONFIRM, 1);
          return outcome == Outcome.ACCEPTED ? queues : List.<QueueRef>of();
        });
  }

  @Override
  public CompletableFuture<Transformed> transform(
      String steps,
      String exchange,
      String routingKey,
      Map<String, Object> properties,
      ByteString body) {
    return refusing(
        () -> {
          String problem = Transformation.problem(steps);
          if (problem != null) {
            throw new RefusedException(Reason.COMMAND_INVALID, "invalid steps: " + problem);
          }
          PublishedMessage published = message(exchange, routingKey, properties, body);
          Message message = published.toStored(published.options());
          try {
            Message transformed = message;
            long shortest = Long.MAX_VALUE;
            for (int i = 0; i < TRANSFORMATION_RUNS; i++) { // the first ones are slow
              long start = System.nanoTime();
              transformed = QueueTransformation.transform(transformations, steps, message);
              shortest = Math.min(shortest, System.nanoTime() - start);
            }
            return CompletableFuture.completedFuture(new Transformed(transformed, shortest));
          } catch (Transformation.FailedException | IllegalArgumentException e) {
            throw new RefusedException(
                Reason.PRECONDITION_FAILED,
                "the transformation fails, so consumers would receive the message as it is: "
                    + e.getMessage());
          }
        });
  }

  @Override
  public CompletableFuture<Boolean> cancelDelayed(
      UserDefinition user, String vhost, String queue, String key) {
    return refusing(() -> find(user, vhost, queue).thenCompose(found -> cancelDelayed(found, key)));
  }

  private CompletableFuture<Boolean> cancelDelayed(QueueDefinition queue, String key) {
    PublishOptions options =
        PublishOptions.NONE.withKeys(KeyHeaders.cancellation(broker.catalog(), key));
    // A publish waits for a leader without a limit, and would take effect long after its caller has
    // gone.
    return broker
        .stats(queue.ref())
        .thenCompose(
            hasLeader ->
                await(
                    done ->
                        broker.publish(
                            Message.getDefaultInstance(), options, List.of(queue.ref()), done)))
        .thenApply(
            outcome -> {
              if (outcome == Outcome.REJECTED) {
                throw new RefusedException(Reason.PRECONDITION_FAILED, Outcome.WHY_REJECTED);
              }
              return outcome == Outcome.ACCEPTED;
            });
  }

  // ---- get and peek

  @Override
  public CompletableFuture<List<Delivery>> get(
      UserDefinition user,
      String vhost,
      String queue,
      int maxMessages,
      long maxBytes,
      Release release,
      BooleanSupplier isAwaited) {
    return refusing(
        () ->
            find(user, vhost, queue)
                .thenCompose(
                    found -> {
                      Got got = new Got(found, isAwaited);
                      return get(got, maxMessages, maxBytes)
                          .handle((done, error) -> error)
                          .thenCompose(
                              error ->
                                  release(got, error == null ? release : Release.REQUEUE)
                                      .thenCompose(
                                          released ->
                                              error == null
                                                  ? CompletableFuture.completedFuture(got.messages)
                                                  : CompletableFuture.failedFuture(error)));
                    }));
  }

  /** Messages that are not released yet. */
  private static final class Got {
    final QueueDefinition queue;
    final List<Delivery> messages = new ArrayList<>();
    final BooleanSupplier isAwaited;
    long consumer;

    Got(QueueDefinition queue, BooleanSupplier isAwaited) {
      this.queue = queue;
      this.isAwaited = isAwaited;
    }
  }

  private CompletableFuture<Void> get(Got got, int maxMessages, long maxBytes) {
    return Subscription.getOne(broker, got.queue, false)
        .thenCompose(
            result -> {
              Delivery delivery = result.delivery();
              if (delivery != null) {
                got.messages.add(convert(delivery));
                got.consumer = result.consumer();
              }
              if (!got.isAwaited.getAsBoolean()) {
                throw new RefusedException(
                    Reason.UNAVAILABLE,
                    "the messages were not read in time and stay in the queue; ask for fewer");
              }
              if (delivery == null) {
                return CompletableFuture.completedFuture(null);
              }
              long bytes = MessageSize.inFlight(delivery.getMessage());
              return maxMessages == 1 || bytes >= maxBytes
                  ? CompletableFuture.completedFuture(null)
                  : get(got, maxMessages - 1, maxBytes - bytes);
            });
  }

  private CompletableFuture<?> release(Got got, Release release) {
    if (got.messages.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    if (release == Release.ACK) {
      broker.messageCounts().of(got.queue.vhost()).add(MessageEvent.ACK, got.messages.size());
    }
    long[] positions = got.messages.stream().mapToLong(Delivery::getPosition).toArray();
    return await(
        done -> {
          switch (release) {
            case ACK -> broker.ack(got.queue.ref(), got.consumer, positions, true, done);
            case REJECT -> broker.reject(got.queue.ref(), got.consumer, positions, done);
            case REQUEUE -> broker.requeue(got.queue.ref(), got.consumer, positions, done);
          }
        });
  }

  @Override
  public CompletableFuture<PeekResult> peek(
      UserDefinition user, String vhost, String queue, PeekOptions options) {
    return refusing(
        () ->
            find(user, vhost, queue)
                .thenCompose(
                    found ->
                        found.isStream()
                            ? streamPages.peek(found, options)
                            : peek(found, options)));
  }

  private CompletableFuture<PeekResult> peek(QueueDefinition queue, PeekOptions options) {
    return broker
        .peek(queue.ref(), options)
        .thenApply(
            page ->
                new PeekResult(
                    page.messages().stream().map(AdminMessages::convert).toList(), page.next()));
  }

  private static PeekedMessage convert(PeekedMessage message) {
    return message.toBuilder().setDelivery(convert(message.getDelivery())).build();
  }

  /** Administration sees messages as consumers of AMQP 0-9-1 do. */
  private static Delivery convert(Delivery delivery) {
    return delivery.toBuilder().setMessage(BasicFormat.convert(delivery.getMessage())).build();
  }

  /** A queue that the user may read. */
  private CompletableFuture<QueueDefinition> find(UserDefinition user, String vhost, String name) {
    return new VhostOperations(broker, access(user, vhost), vhost, null).readableQueue(name);
  }

  @Override
  public Map<String, Object> properties(Message message) {
    return PropertyNames.decode(BasicFormat.properties(message));
  }

  // ---- replay and repair

  @Override
  public CompletableFuture<Replayed> replay(
      UserDefinition user, QueueDefinition stream, long from, long before, String queue) {
    String vhost = stream.vhost();
    return refusing(
        () -> {
          Access access = access(user, vhost);
          access.readQueue(stream.name());
          access.publish(""); // as a client sends to a queue
          return broker
              .find(
                  () -> broker.catalog().queue(vhost, queue),
                  () -> RefusedException.noQueue(queue, vhost))
              .thenCompose(
                  target ->
                      streamPages
                          .read(stream, from, before, StreamPages.MAX_MESSAGES)
                          .thenCompose(
                              page -> commit(page, ExclusiveAccess.require(target, null))));
        });
  }

  /** A transaction, so that a full queue leaves no doubt about where to continue. */
  private CompletableFuture<Replayed> commit(StreamPages.Page page, QueueDefinition queue) {
    List<QueueRef> queues = List.of(queue.ref());
    Replayed done = new Replayed(page.entries().size(), page.next());
    if (page.entries().isEmpty()) {
      return CompletableFuture.completedFuture(done);
    } else if (!broker.isWritable(queues)) {
      throw blocked();
    }
    List<Commit.Publish> messages =
        page.entries().stream()
            .map(one -> new Commit.Publish(one.message(), replayOptions(one.message()), queues))
            .toList();
    return broker.commit(new Commit(messages, List.of())).thenApply(committed -> done);
  }

  /** As for a dead letter: its priority and its group count again, its times and its number not. */
  static PublishOptions replayOptions(Message stored) {
    BasicProperties properties = BasicFormat.properties(BasicFormat.convert(stored));
    Map<String, @Nullable Object> headers = properties.headers();
    return new PublishOptions(
        QueueSettings.UNLIMITED,
        0,
        Objects.requireNonNullElse(properties.priority(), -1),
        null,
        PublishOptions.group(headers == null ? null : headers.get(PublishOptions.GROUP)));
  }

  @Override
  public CompletableFuture<Repair.Result> repair(
      UserDefinition user, QueueDefinition queue, Repair repair, BooleanSupplier hasTime) {
    return refusing(
        () -> {
          Access access = access(user, queue.vhost());
          access.readQueue(queue.name());
          return new QueueRepair(broker, access, queue, repair, hasTime, ForkJoinPool.commonPool())
              .run();
        });
  }

  // ---- in general

  private Access access(UserDefinition user, String vhost) {
    if (broker.catalog().vhost(vhost) == null) {
      throw Refusals.noVhost(vhost);
    }
    Access access = Access.of(broker.catalog(), user, vhost);
    if (access == null) {
      throw Refusals.vhostRefused(vhost, user.name());
    }
    return access;
  }

  private interface Operation {
    void start(Completion done);
  }

  private static CompletableFuture<Outcome> await(Operation operation) {
    CompletableFuture<Outcome> future = new CompletableFuture<>();
    operation.start(
        outcome -> {
          if (outcome == Outcome.UNKNOWN) {
            future.completeExceptionally(
                new RefusedException(Reason.UNAVAILABLE, "the node is shutting down"));
          } else {
            future.complete(outcome);
          }
        });
    return future;
  }

  /** A refusal that is thrown at once fails the future too. */
  private static <T> CompletableFuture<T> refusing(Supplier<CompletableFuture<T>> operation) {
    try {
      return operation.get();
    } catch (RefusedException e) {
      return CompletableFuture.failedFuture(e);
    }
  }
}
