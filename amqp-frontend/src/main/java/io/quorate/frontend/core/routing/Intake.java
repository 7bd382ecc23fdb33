package io.quorate.frontend.core.routing;

import io.quorate.amqp.protocol.BasicProperties;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.core.MonitoringSettings;
import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.core.metrics.ClientWatch;
import io.quorate.frontend.core.routing.Purpose.Rule;
import io.quorate.frontend.message.AddedAnnotations;
import io.quorate.frontend.message.ArrivalTimes;
import io.quorate.frontend.message.BasicFormat;
import io.quorate.frontend.message.DeathOrigin;
import io.quorate.frontend.message.MqttFormat;
import io.quorate.frontend.message.PublishHeaders;
import io.quorate.frontend.message.PublishedMessage;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.CurrentCatalog;
import io.quorate.raftqueue.api.access.Access;
import io.quorate.raftqueue.api.access.ExclusiveAccess;
import io.quorate.raftqueue.api.catalog.BoundedRouting;
import io.quorate.raftqueue.api.catalog.KeyHeaders;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.RouteProbe;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.LargeBodies;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.api.stats.Client;
import io.quorate.raftqueue.api.stats.QueueDetails;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The one way into the queues of a virtual host for messages that come without a connection. It
 * decides rights, room, quota, deduplication and counts by the {@link Purpose}.
 *
 * <p>A message is first admitted, by {@link #route}, {@link #toQueue} or {@link #asStored}. Then
 * {@link #send} or {@link #commit} stores it. It keeps the format of its protocol. Refusals are
 * thrown; those for the message itself have the reason PRECONDITION_FAILED. Not thread-safe.
 */
public final class Intake {

  /** A message that has passed the checks. Nothing else can be sent or committed. */
  public static final class Admitted {
    private final Commit.Publish publish;

    private final boolean isFromQueue;

    /** Whether it goes to a queue by its name. The exchange that it names has not routed it. */
    private final boolean isDirect;

    private Admitted(Commit.Publish publish, boolean isFromQueue, boolean isDirect) {
      this.publish = publish;
      this.isFromQueue = isFromQueue;
      this.isDirect = isDirect;
    }

    public Message message() {
      return publish.message();
    }

    public List<QueueRef> queues() {
      return publish.queues();
    }

    /** No other queue gets the message, so a commit must fail if this one is deleted. */
    private Admitted needingQueues() {
      return new Admitted(publish.needingQueues(), isFromQueue, isDirect);
    }

    private Admitted sentDirectly() {
      return new Admitted(needingQueues().publish, isFromQueue, true);
    }
  }

  /**
   * The queue of this cluster that a message leaves in the commit that stores it.
   *
   * @param bytes of its body and properties there
   */
  public record Source(QueueDefinition queue, long bytes) {}

  /**
   * The user on whose behalf a message enters a queue.
   *
   * @param catalog a proof from after the arrival of the message, or of the command
   * @param access the rights as they were read after that proof
   */
  public record Sender(CurrentCatalog catalog, Access access, String user) {}

  private final Broker broker;
  private final String vhost;
  private final Purpose purpose;
  private final ClientWatch watch;
  private final Router router;
  private final ArrivalTimes arrivals;
  private final int maxBodyBytes;

  /**
   * @param client whom the records and the traffic of the messages name
   */
  public Intake(Broker broker, SettingValues settings, Client client, Purpose purpose) {
    this.broker = broker;
    this.vhost = client.vhost();
    this.watch = ClientWatch.of(broker, client);
    this.purpose = purpose;
    this.router =
        new Router(broker, settings, vhost, System::nanoTime, purpose.has(Rule.MAY_CANCEL));
    this.arrivals = MonitoringSettings.arrivalTimes(settings);
    this.maxBodyBytes =
        purpose.has(Rule.IGNORES_MAX_SIZE)
            ? LargeBodies.MAX_BYTES
            : AmqpSettings.maxBodyBytes(settings, broker.catalog().vhost(vhost));
  }

  /** Counts and records for the client of this intake. */
  public ClientWatch watch() {
    return watch;
  }

  // ---- through an exchange

  /**
   * Admits a message as a client's. Null and {@code isRefreshed} are as in {@link Router#route}.
   */
  public @Nullable Admitted route(
      Sender sender, Message message, @Nullable Source source, boolean isRefreshed) {
    PublishedMessage published = published(message);
    List<QueueRef> queues =
        router.route(sender.catalog(), sender.access(), sender.user(), published, isRefreshed);
    if (queues == null) {
      return null;
    }
    Admitted admitted = asPublished(message, published, source, queues);
    // The commit acks the original, so the deletion of its only queue would destroy the message.
    boolean needsQueue = source != null && queues.size() == 1 && queues.get(0).replicated();
    return needsQueue ? admitted.needingQueues() : admitted;
  }

  /** Whether the bindings that this node knows lead a message to a queue. It admits nothing. */
  public boolean hasQueueFor(Message message) {
    try {
      PublishedMessage published = published(message);
      return RouteProbe.reachesQueue(
          broker.catalog(),
          vhost,
          published.routingExchange(),
          published.routingKeys(),
          new BoundedRouting(published, steps -> {}));
    } catch (RefusedException tooCostly) {
      return false;
    }
  }

  /** Admits the broker's own message for an internal exchange. */
  public Admitted routeEvent(CurrentCatalog current, Message event) {
    List<QueueRef> bound =
        current.route(vhost, event.getExchange(), List.of(event.getRoutingKey()), published(event));
    return admit(event, PublishOptions.NONE, bound == null ? List.of() : bound, false, false);
  }

  // ---- to one queue

  /** Throws unless the user may put messages into a queue of this name. */
  public void requireRight(Access access, String queue) {
    if (purpose.has(Rule.FILLS_QUEUE)) {
      access.fillQueue(queue);
    } else {
      access.publish("");
    }
  }

  /** A queue that the user may put messages into. */
  public QueueDefinition target(Access access, String name) {
    requireRight(access, name);
    QueueDefinition queue = broker.catalog().queue(vhost, name);
    if (queue == null || queue.role() == QueueRole.REMNANT) {
      throw RefusedException.noQueue(name, vhost);
    } else if (purpose.has(Rule.SPARES_MQTT) && !queue.has(QueueRole.Rule.IS_OPEN_BY_NAME)) {
      throw new RefusedException(
          Reason.ACCESS_REFUSED, "only the broker fills queue '%s'".formatted(name));
    } else if (!purpose.has(Rule.FILLS_QUEUE)) {
      return queue;
    } else if (!queue.has(QueueRole.Rule.MAY_BE_FILLED)) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED, "only the broker fills queue '%s'".formatted(name));
    }
    return ExclusiveAccess.require(queue, null);
  }

  /** Admits a message as a client's, for one queue, whatever routing keys it has. */
  public Admitted toQueue(Sender sender, Message message, @Nullable Source source, String queue) {
    QueueRef target = target(sender.access(), queue).ref();
    PublishedMessage published = published(message);
    published.validate();
    Router.requireSender(sender.access(), sender.user(), published);
    return asPublished(message, published, source, List.of(target)).sentDirectly();
  }

  /**
   * Admits a stored message. As for a dead letter, its priority and its group count again, its
   * times and its number do not.
   */
  public Admitted asStored(Sender sender, Message stored, String queue) {
    QueueRef target = target(sender.access(), queue).ref();
    requireTakers(stored, List.of(target));
    BasicProperties properties = BasicFormat.properties(BasicFormat.convert(stored));
    Map<String, @Nullable Object> headers =
        Objects.requireNonNullElse(properties.headers(), Map.of());
    // Its earlier deaths must not count as a cycle.
    boolean hasDeaths = headers.containsKey(PublishHeaders.DEATHS);
    Message copy =
        AddedAnnotations.merge(stored).toBuilder()
            .clearFailures()
            .setHasPublishedDeaths(hasDeaths)
            .setIsMovedLetter(
                hasDeaths && purpose.has(Rule.MAY_BE_MOVED) && DeathOrigin.isTrusted(stored))
            .build();
    PublishOptions options =
        new PublishOptions(
            QueueSettings.UNLIMITED,
            0,
            Objects.requireNonNullElse(properties.priority(), -1),
            null,
            PublishOptions.group(headers.get(PublishOptions.GROUP)));
    return admit(copy, options, List.of(target), false, purpose.has(Rule.MAY_BE_MOVED))
        .sentDirectly();
  }

  /** Throws unless the user may publish a message with the {@code user-id} of this one. */
  public static void requireUserId(Sender sender, Message message) {
    Router.requireSender(
        sender.access(), sender.user(), PublishedMessage.of(BasicFormat.convert(message)));
  }

  /** Admits a numbered message to a transit queue, which has no rules for it. */
  public Admitted toTransit(Message numbered, QueueRef transit) {
    return admit(numbered, PublishOptions.NONE, List.of(transit), false, true).sentDirectly();
  }

  /** Cancels the delayed messages with a key, in a queue that the user may read. */
  public void cancel(Access access, QueueRef queue, String key, Completion completion) {
    router.requireRightToCancel(access, List.of(queue));
    PublishOptions options = PublishOptions.NONE.withKeys(KeyHeaders.cancellation(key));
    broker.publish(Message.getDefaultInstance(), options, List.of(queue), completion);
  }

  private PublishedMessage published(Message message) {
    Message basic = BasicFormat.convert(message);
    int most =
        basic.hasLargeBody() ? maxBodyBytes : Math.min(maxBodyBytes, LargeBodies.MAX_INLINE_BYTES);
    if (MessageSize.body(basic) > most) {
      throw Refusals.messageTooLarge(MessageSize.body(basic), most, broker.catalog().vhost(vhost));
    }
    return PublishedMessage.of(basic);
  }

  /** The sender may let go of a large body before the broker has answered. */
  private Runnable holdBodies(List<Admitted> messages) {
    return broker.holdBodies(messages.stream().map(Admitted::message).toList());
  }

  private void requireTakers(Message message, List<QueueRef> queues) {
    if (message.hasLargeBody()) {
      broker.largeBodies().requireTakers(MessageSize.body(message), queues);
    }
  }

  private Admitted asPublished(
      Message message, PublishedMessage published, @Nullable Source source, List<QueueRef> queues) {
    requireTakers(message, queues);
    PublishOptions options = router.options(published);
    Message stored = published.toStored(options).toBuilder().setMark(message.getMark()).build();
    if (message.getFormat() != Message.Format.AMQP_0_9_1) {
      Message own = AddedAnnotations.merge(message);
      stored =
          stored.toBuilder()
              .setFormat(own.getFormat())
              .setProperties(own.getProperties())
              .setBody(own.getBody())
              .setLargeSectionStart(own.getLargeSectionStart())
              .build();
    }
    boolean isMoved = false;
    if (source != null && source.queue().vhost().equals(vhost)) {
      if (stored.getHasPublishedDeaths() && DeathOrigin.isTrusted(message)) {
        stored = stored.toBuilder().setIsMovedLetter(true).build();
      }
      // A bridge that stores more than its ack frees needs quota, or a ring of them would have no
      // bound.
      isMoved =
          queues.size() == 1
              && MessageSize.payload(stored) <= source.bytes()
              && !broker.vhostBytes().quotas().isEmpty()
              && broker.catalog().settings(source.queue()).historyStream() == null;
    }
    return admit(
        arrivals.stamp(stored),
        purpose.has(Rule.GOES_AHEAD) ? options.ahead() : options,
        queues,
        isMoved,
        source != null);
  }

  private Admitted admit(
      Message message,
      PublishOptions options,
      List<QueueRef> queues,
      boolean isMoved,
      boolean isFromQueue) {
    return new Admitted(
        new Commit.Publish(
            message.getFormat() == Message.Format.MQTT
                ? MqttFormat.forLevel(message, broker.catalog().membership().level())
                : message,
            againstDuplicates(options),
            queues,
            purpose.has(Rule.FILLS_QUEUE),
            isMoved || purpose.has(Rule.MAY_BE_MOVED)),
        isFromQueue,
        false);
  }

  private PublishOptions againstDuplicates(PublishOptions options) {
    if (!purpose.has(Rule.MAY_BE_DUPLICATE)) {
      return options.asNoDuplicate().withoutNumber();
    }
    return purpose.has(Rule.IS_FROM_PRODUCER) || PublishHeaders.isOfTransit(options)
        ? options
        : options.withoutNumber();
  }

  // ---- storing

  /** Whether an alarm holds back the messages for these queues. */
  public boolean isBlocked(List<QueueRef> queues) {
    return !purpose.has(Rule.IGNORES_ALARMS) && !broker.isWritable(queues);
  }

  public void requireUnblocked(List<QueueRef> queues) {
    if (isBlocked(queues)) {
      throw new RefusedException(
          Reason.UNAVAILABLE, "publishers are blocked: " + broker.blockedReason());
    }
  }

  /** As {@link Broker#publish}. The outcome of a message without a queue is UNROUTED. */
  public void send(Admitted admitted, Completion completion) {
    count(admitted);
    Commit.Publish sent = onRouted(admitted);
    long mark = sent.message().getMark();
    if (sent.queues().isEmpty()) {
      completion.done(Outcome.UNROUTED);
    } else {
      Runnable release = holdBodies(List.of(admitted));
      broker.publish(
          sent.message(),
          sent.options(),
          sent.queues(),
          outcome -> {
            release.run();
            watch.onAnswered(mark, outcome);
            completion.done(outcome);
          });
    }
  }

  /** As {@link Broker#commit}. Messages that need room must be for queues of one shard. */
  public CompletableFuture<Void> commit(
      List<Admitted> messages, List<Commit.Release> releases, List<Commit.Withdrawal> withdrawals) {
    List<Admitted> all = List.copyOf(messages);
    CompletableFuture<?>[] checks =
        all.stream()
            .map(one -> one.publish)
            .filter(Commit.Publish::needsRoom)
            .collect(
                Collectors.groupingBy(
                    one -> one.queues().get(0),
                    Collectors.summarizingLong(one -> MessageSize.body(one.message()))))
            .entrySet()
            .stream()
            .map(added -> askForRoom(added.getKey(), added.getValue()))
            .toArray(CompletableFuture<?>[]::new);
    Runnable release = holdBodies(all);
    return CompletableFuture.allOf(checks)
        .thenCompose(
            room -> {
              List<Commit.Publish> sent = all.stream().map(this::onRouted).toList();
              CompletableFuture<Void> committed =
                  broker.commit(new Commit(sent, releases, List.of(), withdrawals));
              watch.onCommit(sent, committed);
              return committed;
            })
        .whenComplete((done, error) -> release.run())
        .thenRun(() -> all.forEach(this::count));
  }

  /**
   * The queue's leader has the last word, in the commit. Asking first spares the source a hold, and
   * finds a queue that is closed or lost with its node. It is the only check of room for a
   * transient queue that gets messages from another shard.
   */
  private CompletableFuture<?> askForRoom(QueueRef queue, LongSummaryStatistics added) {
    return broker
        .stats(queue)
        .thenAccept(
            stats -> {
              QueueDefinition target = broker.catalog().queue(queue.id());
              if (target == null) {
                throw new RefusedException(Reason.NOT_FOUND, "the target queue is deleted");
              }
              QueueSettings limits = broker.catalog().settings(target);
              QueueDetails details = stats.details();
              long bytes =
                  details == null
                      ? stats.bytes()
                      : stats.delayed() == 0
                          ? details.readyBytes()
                          : details.bodyBytes() - details.unackedBytes();
              if (!target.isStream()
                  && limits.dropsAt(
                      stats.ready() + stats.delayed() + added.getCount(), bytes + added.getSum())) {
                throw new RefusedException(
                    Reason.PRECONDITION_FAILED, "queue '%s' is full".formatted(target.name()));
              }
            });
  }

  private Commit.Publish onRouted(Admitted admitted) {
    return purpose.has(Rule.IS_UNWATCHED)
        ? admitted.publish
        : admitted.publish.withMessage(
            watch.onRouted(
                admitted.message(),
                admitted.isDirect ? "" : admitted.message().getExchange(),
                admitted.queues(),
                admitted.isFromQueue));
  }

  private void count(Admitted sent) {
    if (purpose.has(Rule.IS_UNWATCHED)) {
      return;
    }
    if (sent.isDirect) {
      watch.countDirect(sent.queues(), purpose.has(Rule.IS_COUNTED));
    } else {
      watch.countPublished(sent.message(), sent.queues());
    }
  }
}
