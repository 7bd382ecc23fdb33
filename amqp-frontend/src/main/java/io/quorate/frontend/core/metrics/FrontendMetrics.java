package io.quorate.frontend.core.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.quorate.raftqueue.api.message.Outcome;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** The metrics of a node's AMQP frontend. Thread-safe. */
public final class FrontendMetrics {

  /** Limits of the classes of sizes, which are RabbitMQ's. */
  private static final double[] BODY_BYTES = {1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 5e7, 1e8};

  /** RabbitMQ's names for the response codes of the stream protocol, in their order. */
  private static final List<String> STREAM_ERRORS =
      List.of(
          "stream_does_not_exist",
          "subscription_id_already_exists",
          "subscription_id_does_not_exist",
          "stream_already_exists",
          "stream_not_available",
          "sasl_mechanism_not_supported",
          "authentication_failure",
          "sasl_error",
          "sasl_challenge",
          "sasl_authentication_failure_loopback",
          "vhost_access_failure",
          "unknown_frame",
          "frame_too_large",
          "internal_error",
          "access_refused",
          "precondition_failed",
          "publisher_does_not_exist");

  private static final int FIRST_STREAM_ERROR = 2;

  private final List<Counter> streamErrors;
  private final ProtocolMetrics ofStreams;
  private final ProtocolMetrics ofOthers;
  private final AtomicInteger connections = new AtomicInteger();
  private final AtomicInteger channels = new AtomicInteger();
  private final AtomicInteger consumers = new AtomicInteger();
  private final AtomicInteger publishers = new AtomicInteger();
  private final Counter connectionsOpened;
  private final Counter connectionsClosed;
  private final Counter channelsOpened;
  private final Counter channelsClosed;
  private final Counter loginsAccepted;
  private final Counter loginsRefused;
  private final Counter queuesDeclared;
  private final Counter newQueues;
  private final Counter published;
  private final DistributionSummary bodyBytes;
  private final Counter routed;
  private final Counter confirmable;
  private final Counter confirmed;
  private final Counter refused;
  private final Counter returned;
  private final Counter unroutableDropped;
  private final Counter deliveredAutoAck;
  private final Counter deliveredManualAck;
  private final Counter redelivered;
  private final Counter acked;
  private final Counter requeued;
  private final Counter gotAutoAck;
  private final Counter gotManualAck;
  private final Counter emptyGets;
  private final Counter blocked;
  private final Counter transformationsFailed;
  private final Timer confirmLatency;
  private final Map<DropReason, Counter> drops = new EnumMap<>(DropReason.class);

  public FrontendMetrics(MeterRegistry registry) {
    ofStreams = new ProtocolMetrics(registry, "stream");
    ofOthers = new ProtocolMetrics(registry, "other");
    streamErrors = STREAM_ERRORS.stream().map(error -> streamError(registry, error)).toList();
    gauge(registry, "connections", "open sockets of clients", connections);
    gauge(registry, "channels", "open channels", channels);
    gauge(registry, "consumers", "consumers of clients of this node", consumers);
    connectionsOpened = churn(registry, "connections.opened", "sockets that clients have opened");
    connectionsClosed = churn(registry, "connections.closed", "sockets of clients that are closed");
    channelsOpened = churn(registry, "channels.opened", "channels that clients have opened");
    channelsClosed = churn(registry, "channels.closed", "channels that are closed");
    loginsAccepted = churn(registry, "logins.accepted", "logins of clients that were accepted");
    loginsRefused = churn(registry, "logins.refused", "logins of clients that were refused");
    gauge(registry, "publishers", "open channels that have published", publishers);
    queuesDeclared = churn(registry, "queues.declared", "declarations of queues by clients");
    newQueues = churn(registry, "new.queues", "queues that these declarations created");
    published = counter(registry, "published", "messages received from publishers");
    bodyBytes =
        DistributionSummary.builder("quorate.amqp.body.bytes")
            .description("size of the bodies of published messages")
            .serviceLevelObjectives(BODY_BYTES)
            .register(registry);
    routed = counter(registry, "routed", "messages sent to queues, one for each queue");
    confirmable = counter(registry, "confirmable", "messages from publishers that use confirms");
    confirmed = counter(registry, "confirmed", "messages confirmed to publishers (basic.ack)");
    refused = counter(registry, "refused", "messages refused to publishers (basic.nack)");
    returned = counter(registry, "returned", "mandatory messages returned as unroutable");
    unroutableDropped = counter(registry, "dropped", "other messages that were unroutable");
    sum(registry, "unroutable", "messages without a matching binding", returned, unroutableDropped);
    for (DropReason reason : DropReason.values()) {
      drops.put(
          reason,
          Counter.builder("quorate.messages.dropped")
              .description("messages dropped on their way to or from a queue, by reason")
              .tag("reason", reason.label())
              .register(registry));
    }
    deliveredAutoAck =
        counter(registry, "delivered.auto.ack", "messages delivered to consumers with no-ack");
    deliveredManualAck =
        counter(registry, "delivered.manual.ack", "messages delivered to other consumers");
    sum(
        registry,
        "delivered",
        "messages delivered to consumers",
        deliveredAutoAck,
        deliveredManualAck);
    redelivered = counter(registry, "redelivered", "deliveries and gets flagged as redelivered");
    acked = counter(registry, "acked", "deliveries acked or rejected for good by clients");
    requeued = counter(registry, "requeued", "deliveries requeued");
    gotAutoAck = counter(registry, "got.auto.ack", "messages fetched with basic.get and no-ack");
    gotManualAck =
        counter(registry, "got.manual.ack", "messages fetched with basic.get, to be acked");
    sum(registry, "got", "messages fetched with basic.get", gotAutoAck, gotManualAck);
    emptyGets = churn(registry, "gets.empty", "basic.get that found no message");
    blocked =
        Counter.builder("quorate.amqp.publishers.blocked")
            .description("times that flow control stopped reading from a publisher's connection")
            .register(registry);
    transformationsFailed =
        counter(
            registry, "untransformed", "messages delivered unchanged: their transformation failed");
    confirmLatency =
        Timer.builder("quorate.amqp.publish.latency")
            .description("time from the last frame of a message to its confirm")
            .serviceLevelObjectives(
                Duration.ofNanos(500_000),
                Duration.ofMillis(1),
                Duration.ofMillis(2),
                Duration.ofMillis(5),
                Duration.ofMillis(10),
                Duration.ofMillis(20),
                Duration.ofMillis(50),
                Duration.ofMillis(100),
                Duration.ofMillis(500),
                Duration.ofSeconds(1),
                Duration.ofSeconds(5))
            .register(registry);
  }

  private static void gauge(
      MeterRegistry registry, String name, String description, AtomicInteger value) {
    Gauge.builder("quorate.amqp." + name, value, AtomicInteger::get)
        .description(description)
        .register(registry);
  }

  private static Counter streamError(MeterRegistry registry, String error) {
    return Counter.builder("quorate.stream.errors")
        .description("error codes sent to clients of the stream protocol")
        .tag("error", error)
        .register(registry);
  }

  private static Counter churn(MeterRegistry registry, String name, String description) {
    return Counter.builder("quorate.amqp." + name).description(description).register(registry);
  }

  private static Counter counter(MeterRegistry registry, String name, String description) {
    return Counter.builder("quorate.amqp.messages." + name)
        .description(description)
        .register(registry);
  }

  private static void sum(
      MeterRegistry registry, String name, String description, Counter first, Counter second) {
    FunctionCounter.builder(
            "quorate.amqp.messages." + name, first, any -> first.count() + second.count())
        .description(description)
        .register(registry);
  }

  public void connectionOpened() {
    connections.incrementAndGet();
    connectionsOpened.increment();
  }

  public void connectionClosed() {
    connections.decrementAndGet();
    connectionsClosed.increment();
  }

  public void channelOpened() {
    channels.incrementAndGet();
    channelsOpened.increment();
  }

  public void channelClosed() {
    channels.decrementAndGet();
    channelsClosed.increment();
  }

  public void loginAccepted() {
    loginsAccepted.increment();
  }

  public void loginRefused() {
    loginsRefused.increment();
  }

  public void consumerStarted() {
    consumers.incrementAndGet();
    ofOthers.consumers.incrementAndGet();
  }

  public int consumerCount() {
    return consumers.get();
  }

  public void consumerEnded() {
    consumers.decrementAndGet();
    ofOthers.consumers.decrementAndGet();
  }

  public void publisherStarted() {
    publishers.incrementAndGet();
    ofOthers.publishers.incrementAndGet();
  }

  public void publisherEnded() {
    publishers.decrementAndGet();
    ofOthers.publishers.decrementAndGet();
  }

  public void queueDeclared(boolean isCreated) {
    queuesDeclared.increment();
    if (isCreated) {
      newQueues.increment();
    }
  }

  /**
   * @param queues that the message goes to
   * @param isConfirmable whether the publisher uses confirms
   */
  public void published(int bytes, int queues, boolean isConfirmable) {
    published.increment();
    ofOthers.published.increment();
    bodyBytes.record(bytes);
    if (queues > 0) {
      routed.increment(queues);
    }
    if (isConfirmable) {
      confirmable.increment();
      ofOthers.confirmable.increment();
    }
  }

  /** A batch of the stream protocol. The sizes of its messages are unknown. */
  public void appended(int records) {
    published.increment(records);
    ofStreams.published.increment(records);
    routed.increment(records);
    confirmable.increment(records);
    ofStreams.confirmable.increment(records);
  }

  public void deliveredInChunk(int records) {
    deliveredAutoAck.increment(records);
    ofStreams.delivered.increment(records);
  }

  public void appendConfirmed(int records) {
    confirmed.increment(records);
    ofStreams.confirmed.increment(records);
  }

  public void addStreamPublishers(int change) {
    publishers.addAndGet(change);
    ofStreams.publishers.addAndGet(change);
  }

  public void addStreamConsumers(int change) {
    consumers.addAndGet(change);
    ofStreams.consumers.addAndGet(change);
  }

  /** Counts a response code of the stream protocol, if it is an error. */
  public void streamCodeSent(int code) {
    int index = code - FIRST_STREAM_ERROR;
    if (index >= 0 && index < streamErrors.size()) {
      streamErrors.get(index).increment();
    }
  }

  public void confirmed(long count) {
    confirmed.increment(count);
    ofOthers.confirmed.increment(count);
  }

  public void refused(long count) {
    refused.increment(count);
  }

  public void returned() {
    returned.increment();
  }

  public void dropped(DropReason reason) {
    dropped(reason, 1);
  }

  /** Counts a message that no queue took, or that a queue refused, when no client is told so. */
  public void publishedUnconfirmed(Outcome outcome) {
    if (outcome == Outcome.UNROUTED) {
      dropped(DropReason.UNROUTABLE);
    } else if (outcome == Outcome.REJECTED) {
      dropped(DropReason.QUEUE_REFUSED);
    }
  }

  public void dropped(DropReason reason, int count) {
    Objects.requireNonNull(drops.get(reason)).increment(count);
    if (reason == DropReason.UNROUTABLE) {
      unroutableDropped.increment(count);
    }
  }

  public void delivered(boolean isAutoAck, boolean isRedelivered) {
    (isAutoAck ? deliveredAutoAck : deliveredManualAck).increment();
    ofOthers.delivered.increment();
    if (isRedelivered) {
      redelivered.increment();
    }
  }

  public void acked(int count) {
    acked.increment(count);
  }

  public void requeued(int count) {
    requeued.increment(count);
  }

  public void got(boolean isAutoAck, boolean isRedelivered) {
    (isAutoAck ? gotAutoAck : gotManualAck).increment();
    ofOthers.delivered.increment();
    if (isRedelivered) {
      redelivered.increment();
    }
  }

  public void gotNothing() {
    emptyGets.increment();
  }

  public void transformationFailed() {
    transformationsFailed.increment();
  }

  public void blocked() {
    blocked.increment();
  }

  public void publishAnswered(long nanos) {
    confirmLatency.record(nanos, TimeUnit.NANOSECONDS);
  }
}
