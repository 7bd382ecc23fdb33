package io.quorate.chaos.workload;

import com.rabbitmq.client.Delivery;
import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.EventType;
import io.quorate.chaos.history.Kind;
import io.quorate.chaos.history.Message;
import io.quorate.chaos.history.Value;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A consumer of a stream over AMQP 0-9-1. All that it gets is in the history. */
final class StreamSubscription {

  /** The argument that gives a consumer a stored offset, and makes it take turns. */
  static final String NAME = "x-stream-consumer";

  private static final String OFFSET = "x-stream-offset";
  private static final int PREFETCH = 200;
  private static final long POLL_MS = 50;

  record Read(long tag, long offset, Message message) {}

  /** The prefetch count bounds it. */
  private final BlockingQueue<Read> arrived = new LinkedBlockingQueue<>();

  private StreamSubscription() {}

  /**
   * Subscribes.
   *
   * @param from an offset, or {@link Event#NEXT_OFFSET}
   */
  static StreamSubscription open(
      RecordedChannel channel, String stream, long from, Map<String, Object> more)
      throws IOException {
    StreamSubscription subscription = new StreamSubscription();
    Map<String, Object> arguments = new HashMap<>(more);
    arguments.put(OFFSET, from == Event.NEXT_OFFSET ? "next" : from);
    channel.raw().basicQos(PREFETCH);
    channel.call(
        channel
            .begin(Kind.SUBSCRIBE, stream)
            .count(from)
            .detail(more.containsKey(NAME) ? Event.NAMED : null),
        () ->
            channel
                .raw()
                .basicConsume(
                    stream,
                    false,
                    arguments,
                    (tag, delivery) -> subscription.add(channel, stream, delivery),
                    tag -> {}));
    return subscription;
  }

  private void add(RecordedChannel channel, String stream, Delivery delivery) {
    Map<String, Object> headers = delivery.getProperties().getHeaders();
    long offset = headers != null && headers.get(OFFSET) instanceof Long given ? given : -1;
    Value value = Body.parse(delivery.getBody());
    channel
        .history()
        .record(channel.begin(Kind.READ, stream).then(EventType.OK).value(value).count(offset));
    arrived.add(new Read(delivery.getEnvelope().getDeliveryTag(), offset, value.message()));
  }

  /** Waits a moment; null if nothing has arrived. */
  @Nullable Read poll() throws InterruptedException {
    return arrived.poll(POLL_MS, TimeUnit.MILLISECONDS);
  }

  BlockingQueue<Read> arrived() {
    return arrived;
  }
}
