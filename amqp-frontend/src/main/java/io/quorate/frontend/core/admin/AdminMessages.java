package io.quorate.frontend.core.admin;

import com.google.protobuf.ByteString;
import io.quorate.amqp.protocol.ContentHeader;
import io.quorate.amqp.protocol.ProtocolException;
import io.quorate.amqp.protocol.method.BasicPublish;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.core.consuming.QueueTransformation;
import io.quorate.frontend.core.consuming.Subscription;
import io.quorate.frontend.core.metrics.ClientWatch;
import io.quorate.frontend.core.routing.Intake;
import io.quorate.frontend.core.routing.Intake.Admitted;
import io.quorate.frontend.core.routing.Intake.Sender;
import io.quorate.frontend.core.routing.Purpose;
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
import io.quorate.raftqueue.api.CurrentCatalog;
import io.quorate.raftqueue.api.access.Access;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.memory.MemoryPool;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.Feedbacks;
import io.quorate.raftqueue.api.message.LargeBodies;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.Messages;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PeekOptions;
import io.quorate.raftqueue.api.message.PeekResult;
import io.quorate.raftqueue.api.message.Repair;
import io.quorate.raftqueue.api.message.Selector;
import io.quorate.raftqueue.api.stats.Client;
import io.quorate.raftqueue.api.stats.MessageEvent;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Publishes and gets messages without a connection, by the rules of clients. Thread-safe. */
public final class AdminMessages implements Messages {

  /** Bytes of a header frame beside the properties. */
  private static final int FRAME_OVERHEAD = 22;

  private static final int TRANSFORMATION_RUNS = 10;

  /** A get may collect so much whatever else the node sends, because the calls are few. */
  private static final long SURE_GET_BYTES = 1 << 20;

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
    this.maxBodyBytes = AmqpSettings.maxInlineBytes(settings);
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
    return sendAs(
        user,
        vhost,
        sender -> {
          sender.access().publish(exchange);
          int ofAmqp = AmqpSettings.maxBodyBytes(settings, broker.catalog().vhost(vhost));
          if (body.size() > maxBodyBytes && body.size() <= ofAmqp) {
            throw LargeBodies.tooLargeFor(
                "a publish of the administration, unlike one by AMQP", body.size());
          }
          Message message = message(exchange, routingKey, properties, body);
          Intake intake = intake(user, vhost, Purpose.PUBLISH);
          Admitted known = intake.route(sender, message, null, false);
          intake.requireUnblocked(List.of());
          CompletableFuture<Admitted> routed =
              known != null
                  ? CompletableFuture.completedFuture(known)
                  : broker
                      .refreshCatalog()
                      .thenApply(
                          refreshed ->
                              Objects.requireNonNull(intake.route(sender, message, null, true)));
          return routed.thenCompose(
              admitted -> {
                intake.requireUnblocked(admitted.queues());
                return plan
                    ? CompletableFuture.completedFuture(admitted.queues())
                    : send(intake, admitted);
              });
        });
  }

  /** The message as a client would send it. */
  private Message message(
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
    return Message.newBuilder()
        .setExchange(exchange)
        .setRoutingKey(routingKey)
        .setProperties(ByteString.copyFrom(header.encodedProperties()))
        .setBody(body)
        .build();
  }

  private CompletableFuture<List<QueueRef>> send(Intake intake, Admitted message) {
    return await(done -> intake.send(message, done))
        .thenApply(
            outcome -> {
              if (outcome == Outcome.REJECTED) {
                throw new RefusedException(Reason.PRECONDITION_FAILED, Outcome.WHY_REJECTED);
              } else if (outcome == Outcome.UNROUTED) {
                intake.watch().countUnroutable(true);
              }
              intake.watch().count(MessageEvent.CONFIRM, 1);
              return outcome == Outcome.ACCEPTED ? message.queues() : List.<QueueRef>of();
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
          PublishedMessage published =
              PublishedMessage.of(message(exchange, routingKey, properties, body));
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
                "the transformation fails, so consumers would %s: %s"
                    .formatted(
                        transformations.hidesParts(steps)
                            ? "not receive the message"
                            : "receive the message as it is",
                        e.getMessage()));
          }
        });
  }

  @Override
  public CompletableFuture<Boolean> cancelDelayed(
      UserDefinition user, String vhost, String queue, String key) {
    return refusing(
        () -> find(user, vhost, queue).thenCompose(found -> cancelDelayed(user, found, key)));
  }

  private CompletableFuture<Boolean> cancelDelayed(
      UserDefinition user, QueueDefinition queue, String key) {
    Access access = access(user, queue.vhost());
    Intake intake = intake(user, queue.vhost(), Purpose.PUBLISH);
    // A publish waits for a leader without a limit, and would take effect long after its caller has
    // gone.
    return broker
        .stats(queue.ref())
        .thenCompose(hasLeader -> await(done -> intake.cancel(access, queue.ref(), key, done)))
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
                      Got got =
                          new Got(found, ClientWatch.of(broker, client(user, vhost)), isAwaited);
                      MemoryPool.Account held = broker.memory().output().newAccount();
                      return get(got, maxMessages, maxBytes, held)
                          .handle((done, error) -> error)
                          .whenComplete((error, none) -> held.clear())
                          .thenCompose(error -> answer(got, release, error));
                    }));
  }

  private CompletableFuture<List<Delivery>> answer(
      Got got, Release release, @Nullable Throwable error) {
    CompletableFuture<?> released = release(got, error == null ? release : Release.REQUEUE);
    return broker
        .memory()
        .output()
        .countDuring(COPIES_OF_A_REPLY * MessageSize.payload(got.messages), released)
        .thenCompose(
            done ->
                error == null
                    ? CompletableFuture.completedFuture(got.messages)
                    : CompletableFuture.failedFuture(error));
  }

  /** Messages that are not released yet. */
  private static final class Got {
    final QueueDefinition queue;
    final List<Delivery> messages = new ArrayList<>();
    final Set<Long> positions = new LinkedHashSet<>();
    final ClientWatch watch;
    final BooleanSupplier isAwaited;
    long consumer;
    long bytes;

    Got(QueueDefinition queue, ClientWatch watch, BooleanSupplier isAwaited) {
      this.watch = watch;
      this.queue = queue;
      this.isAwaited = isAwaited;
    }

    long[] positions() {
      return positions.stream().mapToLong(Long::longValue).toArray();
    }
  }

  private CompletableFuture<Void> get(
      Got got, int maxMessages, long maxBytes, MemoryPool.Account held) {
    return Subscription.getOne(broker, got.queue, false)
        .thenCompose(
            result -> {
              Delivery delivery = result.delivery();
              if (delivery == null) {
                got.watch.count(got.queue.ref().id(), MessageEvent.GET_EMPTY, 1);
              } else {
                got.watch.onDelivered(got.queue, delivery, true, false);
                got.messages.add(convert(delivery));
                got.consumer = result.consumer();
                boolean isNew = got.positions.add(delivery.getPosition());
                if (delivery.getMessage().hasLargeBody()) {
                  throw LargeBodies.tooLargeFor(
                      "a get of the administration (position %d; consume or move that message)"
                          .formatted(delivery.getPosition()),
                      MessageSize.body(delivery.getMessage()));
                }
                // Going on would show the messages twice.
                if (!isNew) {
                  throw new RefusedException(
                      Reason.UNAVAILABLE,
                      "the queue has taken its messages back, as after a failover; try again");
                }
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
              got.bytes += bytes;
              boolean isLarge = got.bytes > SURE_GET_BYTES;
              if (isLarge) {
                held.add(COPIES_OF_A_REPLY * bytes);
              }
              return got.messages.size() == maxMessages
                      || got.bytes >= maxBytes
                      || (isLarge && broker.memory().output().isUsedUp())
                  ? CompletableFuture.completedFuture(null)
                  : get(got, maxMessages, maxBytes, held);
            });
  }

  private CompletableFuture<?> release(Got got, Release release) {
    if (got.messages.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    if (release == Release.ACK) {
      got.watch.count(got.queue.ref().id(), MessageEvent.ACK, got.messages.size());
    }
    long[] positions = got.positions();
    return await(
        done -> {
          switch (release) {
            case ACK -> broker.ack(got.queue.ref(), got.consumer, positions, true, done);
            case REJECT -> broker.reject(got.queue.ref(), got.consumer, positions, done);
            // A look must not bring a message closer to its delivery limit, or begin a pause.
            case REQUEUE ->
                broker.giveBack(
                    got.queue.ref(), got.consumer, positions, false, Feedbacks.UNSENT, done);
          }
        });
  }

  @Override
  public CompletableFuture<PeekResult> peek(
      UserDefinition user, String vhost, String queue, PeekOptions options, Selector selector) {
    return refusing(
        () ->
            find(user, vhost, queue)
                .thenCompose(
                    found ->
                        selector.hasCondition()
                            ? new SelectedPage(
                                    page -> peek(found, page),
                                    new Selection(selector, found),
                                    options)
                                .run()
                            : peek(found, options)));
  }

  private CompletableFuture<PeekResult> peek(QueueDefinition queue, PeekOptions options) {
    if (queue.isStream()) {
      return streamPages.peek(queue, options);
    }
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
    return sendAs(
        user,
        vhost,
        sender -> {
          Access access = sender.access();
          access.readQueue(stream.name());
          Intake intake = intake(user, vhost, Purpose.REPLAY);
          return findTarget(intake, access, vhost, queue)
              .thenCompose(
                  target -> streamPages.read(stream, from, before, StreamPages.MAX_MESSAGES))
              .thenCompose(
                  page ->
                      replay(
                          intake,
                          page,
                          page.entries().stream()
                              .map(one -> admit(intake, sender, one, queue))
                              .toList()));
        });
  }

  /** The consumers of a queue rely on the {@code user-id} of its messages. */
  private static Admitted admit(
      Intake intake, Intake.Sender sender, StreamPages.Entry entry, String queue) {
    if (entry.isUnchecked()) {
      Intake.requireUserId(sender, entry.message());
    }
    return intake.asStored(sender, entry.message(), queue);
  }

  private CompletableFuture<QueueDefinition> findTarget(
      Intake intake, Access access, String vhost, String name) {
    intake.requireRight(access, name);
    return broker
        .find(
            () -> broker.catalog().queue(vhost, name), () -> RefusedException.noQueue(name, vhost))
        .thenApply(found -> intake.target(access, name));
  }

  /**
   * Commits the first messages of a page, or fewer if the queue lacks the room. A transaction
   * leaves no doubt about where to continue.
   */
  private static CompletableFuture<Replayed> replay(
      Intake intake, StreamPages.Page page, List<Admitted> first) {
    int count = first.size();
    Replayed done =
        new Replayed(
            count,
            count < page.entries().size() ? page.entries().get(count).offset() : page.next());
    if (count == 0) {
      return CompletableFuture.completedFuture(done);
    }
    intake.requireUnblocked(first.get(0).queues());
    return intake
        .commit(first, List.of(), List.of())
        .thenApply(committed -> done)
        .exceptionallyComposeAsync(
            failure ->
                count > 1 && RefusedException.is(failure, Reason.PRECONDITION_FAILED)
                    ? replay(intake, page, first.subList(0, count / 2))
                    : CompletableFuture.failedFuture(failure));
  }

  @Override
  public CompletableFuture<Long> chooseReady(
      UserDefinition user, QueueDefinition source, String target, long limit) {
    String vhost = source.vhost();
    return refusing(
        () -> {
          Access access = access(user, vhost);
          access.readQueue(source.name());
          return findTarget(intake(user, vhost, Purpose.RESEND), access, vhost, target)
              .thenCompose(found -> broker.stats(source.ref()))
              .thenCompose(
                  stats ->
                      limit == 0 || limit >= stats.ready()
                          ? CompletableFuture.completedFuture(stats.received())
                          : findReady(source.ref(), stats, PeekOptions.FRONT, limit));
        });
  }

  /** The position of the last of so many ready messages, which begin at a position. */
  private CompletableFuture<Long> findReady(
      QueueRef queue, QueueStats stats, long from, long count) {
    return broker
        .peek(queue, new PeekOptions(from, false, Repair.MAX_POSITIONS, 0))
        .thenComposeAsync(
            page -> {
              List<Long> ready =
                  page.messages().stream()
                      .filter(one -> one.getState() == PeekedMessage.State.READY)
                      .map(one -> one.getDelivery().getPosition())
                      .toList();
              long last = stats.received();
              if (ready.size() >= count) {
                last = ready.get((int) count - 1);
              } else if (!ready.isEmpty()
                  && last - ready.get(0) + 1 == stats.ready()
                  && from == PeekOptions.FRONT) {
                last = ready.get(0) + count - 1; // a backlog without gaps need not be read
              } else if (page.next() != 0 && page.next() <= last) {
                return findReady(queue, stats, page.next(), count - ready.size());
              }
              return CompletableFuture.completedFuture(Math.min(last, stats.received()));
            });
  }

  @Override
  public CompletableFuture<Repair.Result> repair(
      UserDefinition user, QueueDefinition queue, Repair repair, BooleanSupplier hasTime) {
    return sendAs(
        user,
        queue.vhost(),
        sender -> {
          Access access = sender.access();
          access.readQueue(queue.name());
          Intake intake = intake(user, queue.vhost(), Purpose.MOVE);
          if (repair.action() == Repair.Action.MOVE) {
            intake.target(access, repair.target());
          }
          QueueRepair.Copier copier = (stored, target) -> intake.asStored(sender, stored, target);
          return new QueueRepair(broker, intake, copier, queue, repair, ForkJoinPool.commonPool())
              .run(hasTime);
        });
  }

  // ---- in general

  /** The admin APIs have read the user from a current catalog. */
  private <T> CompletableFuture<T> sendAs(
      UserDefinition user, String vhost, Function<Sender, CompletableFuture<T>> operation) {
    // The proof can come on the catalog's thread, which must not enter a shard.
    return CurrentCatalog.await(broker)
        .thenComposeAsync(
            current -> operation.apply(new Sender(current, access(user, vhost), user.name())));
  }

  private Client client(UserDefinition user, String vhost) {
    return Client.ofCaller(broker.catalog(), vhost, user);
  }

  private Intake intake(UserDefinition user, String vhost, Purpose purpose) {
    return new Intake(broker, settings, client(user, vhost), purpose);
  }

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
