package io.quorate.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Delivery;
import io.quorate.raftqueue.api.catalog.QueueRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Gives each test a new stream, and consumers of AMQP 0-9-1 for it. */
public abstract class StreamFixture extends ChannelFixture {

  public final String stream = "stream-" + System.nanoTime();

  @BeforeEach
  public final void declareStream() throws IOException {
    channel.queueDeclare(stream, true, false, false, Map.of("x-queue-type", "stream"));
    channel.confirmSelect();
  }

  @AfterEach
  public final void deleteStream() throws Exception {
    try (com.rabbitmq.client.Connection other = broker.connect()) {
      other.createChannel().queueDelete(stream);
    }
  }

  QueueRef ref() {
    return Objects.requireNonNull(broker.queues().catalog().queue("/", stream)).ref();
  }

  /** Each message is a block. */
  public void publish(String... bodies) throws Exception {
    for (String body : bodies) {
      publish(body, Map.of());
    }
  }

  public void publish(String body, Map<String, Object> headers) throws Exception {
    BasicProperties properties = new BasicProperties.Builder().headers(headers).build();
    channel.basicPublish("", stream, properties, body.getBytes(UTF_8));
    channel.waitForConfirmsOrDie(60_000);
  }

  public Reader read(int prefetch, Map<String, Object> arguments) throws IOException {
    return new Reader(connection.createChannel(), prefetch, arguments);
  }

  public static long offset(Delivery delivery) {
    return (Long)
        Objects.requireNonNull(delivery.getProperties().getHeaders().get("x-stream-offset"));
  }

  /** A consumer on a channel of its own. */
  public final class Reader {
    public final Channel channel;
    final String tag;
    public final BlockingQueue<Delivery> received = new LinkedBlockingQueue<>();
    final CompletableFuture<String> cancelled = new CompletableFuture<>();

    Reader(Channel channel, int prefetch, Map<String, Object> arguments) throws IOException {
      this.channel = channel;
      channel.basicQos(prefetch);
      tag =
          channel.basicConsume(
              stream, false, arguments, (own, one) -> received.add(one), cancelled::complete);
    }

    public Delivery next() throws InterruptedException {
      return Objects.requireNonNull(received.poll(60, TimeUnit.SECONDS), "no delivery");
    }

    /** The next deliveries, each as its offset and its body. */
    public void expect(String... expected) throws InterruptedException {
      List<String> got = new ArrayList<>();
      while (got.size() < expected.length) {
        Delivery next = next();
        got.add(offset(next) + " " + new String(next.getBody(), UTF_8));
      }
      assertThat(got).containsExactly(expected);
    }

    void expectNothing() throws InterruptedException {
      assertThat(received.poll(200, TimeUnit.MILLISECONDS)).isNull();
    }
  }
}
