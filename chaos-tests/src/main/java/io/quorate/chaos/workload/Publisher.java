package io.quorate.chaos.workload;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.MessageProperties;
import com.rabbitmq.client.Return;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.EventType;
import io.quorate.chaos.history.Kind;
import io.quorate.chaos.history.Message;
import io.quorate.chaos.history.Value;
import io.quorate.chaos.workload.PublishPlan.Destination;
import io.quorate.chaos.workload.PublishPlan.Timer;
import io.quorate.chaos.workload.UnconfirmedPublishes.Publish;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Publishes with confirms, open-loop: each message has a time at which it was intended, whatever
 * happens to those before. Each connection is a new publisher of the history: what was not
 * confirmed when it ended is unknown and not published again. A publisher of numbered messages
 * stays the same instead, and publishes them until they are confirmed.
 */
public final class Publisher extends AmqpClient {

  /** What is later than this is not published at all: no burst follows an outage. */
  private static final long LATEST_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final Duration CONFIRM_LIMIT = Duration.ofSeconds(30);

  private final PublishPlan plan;

  /** With any, a key takes the place of a message's number, and they publish it too. */
  private final List<Echo> echoes;

  private long intended;

  /** Of this publisher of the history. */
  private int number;

  private int nextCounter;

  /** Numbered messages of the last connection. */
  private List<Publish> unanswered = List.of();

  public Publisher(Identity identity, PublishPlan plan) {
    this(identity, plan, List.of());
  }

  Publisher(Identity identity, PublishPlan plan, List<Echo> echoes) {
    super(identity);
    this.echoes = echoes;
    this.plan = plan;
  }

  @Override
  void serve(RecordedChannel channel) throws IOException, InterruptedException {
    Event.Client client = channel.begin(Kind.PUBLISH, null).client();
    UnconfirmedPublishes unconfirmed = new UnconfirmedPublishes(history(), client, plan.window());
    channel.onEnd(plan.numbered() ? () -> unanswered = unconfirmed.takeRest() : unconfirmed::close);
    Channel raw = channel.raw();
    raw.confirmSelect();
    raw.addConfirmListener(unconfirmed::confirm, unconfirmed::refuse);
    raw.addReturnListener(returned -> recordReturn(channel, returned));
    intended = intended == 0 ? history().now() : intended;
    if (number == 0 || !plan.numbered()) {
      number = history().nextPublisher();
      nextCounter = 0;
    }
    for (Publish publish : unanswered) {
      send(channel, unconfirmed, publish);
    }
    while (!isStopping() && channel.isOpen()) {
      awaitIntended();
      while (!unconfirmed.awaitRoom(50) && !isStopping() && channel.isOpen()) {
        // the window is full, and the message becomes late
      }
      if (!isStopping() && channel.isOpen()) {
        Publish publish = next(channel);
        history().record(publish.begin());
        publish.copies().forEach(history()::record);
        echoes.forEach(echo -> echo.repeat(publish));
        send(channel, unconfirmed, publish);
      }
    }
    long deadline = System.nanoTime() + CONFIRM_LIMIT.toNanos();
    while (channel.isOpen() && !unconfirmed.isEmpty() && System.nanoTime() < deadline) {
      Await.pause(Duration.ofMillis(5));
    }
  }

  private void awaitIntended() {
    long interval = (long) (TimeUnit.SECONDS.toNanos(1) / plan.ratePerSecond());
    intended = Math.max(intended + interval, history().now() - LATEST_NANOS);
    long wait;
    while ((wait = intended - history().now()) > 0 && !isStopping()) {
      LockSupport.parkNanos(Math.min(wait, 50_000_000));
    }
  }

  private Publish next(RecordedChannel channel) {
    Message message = new Message(number, nextCounter++);
    Destination destination = choose(plan.destinations());
    byte[] body = Body.of(message, choose(plan.sizes()));
    boolean mandatory = random.nextDouble() < plan.mandatory();
    int waitMs = plan.timer() == Timer.NONE ? 0 : random.nextInt(PublishPlan.LONGEST_WAIT_MS);
    String route = destination.exchange() + " " + destination.key();
    Event event =
        channel
            .begin(Kind.PUBLISH, destination.queue().isEmpty() ? null : destination.queue())
            .value(new Value(message, Body.checksum(body)))
            .intended(intended)
            .tag(
                plan.timer() != Timer.NONE || destination.isDeadLetter() || !echoes.isEmpty()
                    ? waitMs
                    : -1)
            .detail(!destination.exchange().isEmpty() ? route : mandatory ? Event.MANDATORY : null);
    List<Event> copies =
        destination.copies().stream()
            .map(
                queue -> channel.begin(Kind.PUBLISH, queue).value(event.value()).intended(intended))
            .toList();
    return new Publish(event, copies, destination, mandatory, properties(message, waitMs), body);
  }

  private BasicProperties properties(Message message, int waitMs) {
    Map<String, Object> headers = new HashMap<>();
    if (!echoes.isEmpty()) {
      headers.put("x-deduplication-header", message.publisher() + "." + message.counter());
    } else if (plan.numbered()) {
      headers.put("x-producer", Integer.toString(message.publisher()));
      headers.put("x-sequence", message.counter() + 1L);
    }
    if (plan.grouped()) {
      headers.put("x-group", message.publisher() + "." + message.group());
      headers.put(PublishPlan.TENANT_HEADER, "t" + message.tenant());
    }
    if (plan.timer() == Timer.DELAY) {
      headers.put("x-delay", waitMs);
    }
    return MessageProperties.MINIMAL_PERSISTENT_BASIC
        .builder()
        .headers(headers.isEmpty() ? null : headers)
        .expiration(plan.timer() == Timer.TIME_TO_LIVE ? Integer.toString(waitMs) : null)
        .build();
  }

  private static void send(
      RecordedChannel channel, UnconfirmedPublishes unconfirmed, Publish publish)
      throws IOException {
    unconfirmed.add(channel.raw().getNextPublishSeqNo(), publish);
    channel
        .raw()
        .basicPublish(
            publish.destination().exchange(),
            publish.destination().key(),
            publish.mandatory(),
            publish.properties(),
            publish.body());
  }

  private <T> T choose(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  /** On the thread that handles confirms too, so a return is recorded before its confirm. */
  private static void recordReturn(RecordedChannel channel, Return returned) {
    channel
        .history()
        .record(
            channel
                .begin(Kind.RETURN, returned.getRoutingKey())
                .then(EventType.OK)
                .value(Body.parse(returned.getBody()))
                .detail(returned.getReplyCode() + " " + returned.getReplyText()));
  }
}
