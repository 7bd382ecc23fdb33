package io.quorate.streams;

import static io.quorate.testing.Polling.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.stream.ByteCapacity;
import com.rabbitmq.stream.Consumer;
import com.rabbitmq.stream.ConsumerBuilder;
import com.rabbitmq.stream.Environment;
import com.rabbitmq.stream.Message;
import com.rabbitmq.stream.NoOffsetException;
import com.rabbitmq.stream.OffsetSpecification;
import com.rabbitmq.stream.Producer;
import com.rabbitmq.stream.compression.Compression;
import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** RabbitMQ's Java client for streams, unmodified. */
@Tag("streams")
@ExtendWith(SharedBroker.class)
class RabbitMqStreamClientTest {

  private final String stream = "java-" + UUID.randomUUID();
  private final BlockingQueue<Message> received = new LinkedBlockingQueue<>();
  private TestBroker broker;
  private Environment client;

  @BeforeEach
  void connect(TestBroker shared) {
    broker = shared;
    client =
        Environment.builder()
            .host("127.0.0.1")
            .port(broker.port())
            .rpcTimeout(Duration.ofMinutes(1))
            .build();
    client
        .streamCreator()
        .name(stream)
        .maxAge(Duration.ofDays(1))
        .maxLengthBytes(ByteCapacity.GB(1))
        .maxSegmentSizeBytes(ByteCapacity.MB(100))
        .create();
  }

  @AfterEach
  void close() {
    client.deleteStream(stream);
    client.close();
  }

  private static <T> List<T> take(BlockingQueue<T> queue, int count) throws InterruptedException {
    List<T> taken = new ArrayList<>();
    while (taken.size() < count) {
      T next = queue.poll(1, TimeUnit.MINUTES);
      assertThat(next).as("number %d of %d", taken.size(), count).isNotNull();
      taken.add(next);
    }
    return taken;
  }

  private List<String> bodies(int count) throws InterruptedException {
    return take(received, count).stream().map(RabbitMqStreamClientTest::body).toList();
  }

  private static String body(Message message) {
    return new String(message.getBodyAsBinary(), UTF_8);
  }

  private static List<String> numbers(int from, int to) {
    return IntStream.range(from, to).mapToObj(Integer::toString).toList();
  }

  private static void publish(Producer producer, List<String> bodies) throws InterruptedException {
    BlockingQueue<Boolean> confirms = new LinkedBlockingQueue<>();
    for (String body : bodies) {
      producer.send(
          producer.messageBuilder().addData(body.getBytes(UTF_8)).build(),
          status -> confirms.add(status.isConfirmed()));
    }
    assertThat(take(confirms, bodies.size())).containsOnly(true);
  }

  private ConsumerBuilder reader(OffsetSpecification start) {
    return client.consumerBuilder().stream(stream)
        .offset(start)
        .messageHandler((context, message) -> received.add(message));
  }

  @ParameterizedTest
  @EnumSource(names = {"NONE", "GZIP"})
  void sub_batches_are_read_from_an_offset_inside_them(Compression compression) throws Exception {
    publish(
        client.producerBuilder().stream(stream).subEntrySize(50).compression(compression).build(),
        numbers(0, 5_000));
    reader(OffsetSpecification.offset(1_234)).build();
    assertThat(bodies(3_766)).isEqualTo(numbers(1_234, 5_000));
    assertThat(client.queryStreamStats(stream).committedOffset()).isEqualTo(4_999);
  }

  @Test
  void a_named_producer_and_a_named_consumer_resume() throws Exception {
    try (Producer producer = client.producerBuilder().stream(stream).name("writer").build()) {
      publish(producer, numbers(0, 10));
    }
    try (Consumer consumer =
        reader(OffsetSpecification.first())
            .name("reader")
            .manualTrackingStrategy()
            .builder()
            .build()) {
      assertThat(bodies(10)).isEqualTo(numbers(0, 10));
      consumer.store(6);
      assertThat(consumer.storedOffset()).isEqualTo(6);
    }
    Producer again = client.producerBuilder().stream(stream).name("writer").build();
    assertThat(again.getLastPublishingId()).isEqualTo(9);
    again.send(again.messageBuilder().publishingId(9).addData(new byte[1]).build(), any -> {});
    publish(again, numbers(10, 12));
    reader(OffsetSpecification.first()).name("reader").build();
    assertThat(bodies(5)).isEqualTo(numbers(7, 12));
  }

  /** As {@code quorate stream set-offset STREAM reader first}. */
  private QueueRef rewind() {
    QueueRef ref = Objects.requireNonNull(broker.queues().catalog().queue("/", stream)).ref();
    CompletableFuture<Outcome> stored = new CompletableFuture<>();
    broker.queues().streams().storeOffset(ref, "reader", -1, true, stored::complete);
    assertThat(stored.join()).isEqualTo(Outcome.ACCEPTED);
    return ref;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_rewound_consumer_reads_all_and_tracks_its_offset(boolean isInGroup) throws Exception {
    publish(client.producerBuilder().stream(stream).build(), numbers(0, 10));
    QueueRef ref = rewind();
    ConsumerBuilder builder = reader(OffsetSpecification.next()).name("reader");

    Consumer consumer = (isInGroup ? builder.singleActiveConsumer() : builder).build();
    assertThat(bodies(10)).isEqualTo(numbers(0, 10));
    consumer.close();

    // The client may close before it has noted the last message.
    await(() -> broker.queues().streams().storedOffset(ref, "reader").get().orElseThrow() >= 8);
  }

  @Test
  void manual_tracking_does_not_end_a_rewind_before_it_has_an_offset() throws Exception {
    publish(client.producerBuilder().stream(stream).build(), numbers(0, 3));
    rewind();
    ConsumerBuilder builder =
        reader(OffsetSpecification.next()).name("reader").manualTrackingStrategy().builder();
    try (Consumer consumer = builder.build()) {
      assertThat(bodies(3)).isEqualTo(numbers(0, 3));

      consumer.store(0); // as the client does by itself after its check interval

      assertThatThrownBy(consumer::storedOffset).isInstanceOf(NoOffsetException.class);
    }
    builder.build();
    assertThat(bodies(3)).isEqualTo(numbers(0, 3));
  }

  @Test
  void a_filter_gets_its_messages() throws Exception {
    Producer producer =
        client.producerBuilder().stream(stream).filterValue(RabbitMqStreamClientTest::body).build();
    for (String colour : List.of("red", "blue", "green", "blue")) {
      publish(producer, List.of(colour));
    }
    reader(OffsetSpecification.first())
        .filter()
        .values("blue")
        .postFilter(any -> true)
        .builder()
        .build();
    assertThat(bodies(2)).containsExactly("blue", "blue");
  }

  @Test
  void messages_cross_between_the_protocols() throws Exception {
    reader(OffsetSpecification.next()).build();
    try (Connection connection = broker.connect()) {
      Channel channel = connection.createChannel();
      AMQP.BasicProperties properties =
          new AMQP.BasicProperties.Builder().messageId("id").headers(Map.of("size", 7)).build();
      for (String body : numbers(0, 5)) {
        channel.basicPublish("", stream, properties, body.repeat(400_000).getBytes(UTF_8));
      }
      for (Message message : take(received, 5)) {
        assertThat(message.getBodyAsBinary()).hasSize(400_000);
        assertThat(message.getProperties().getMessageIdAsString()).isEqualTo("id");
        assertThat(message.getApplicationProperties()).containsEntry("size", 7);
        assertThat(message.getMessageAnnotations()).containsEntry("x-routing-key", stream);
      }

      publish(client.producerBuilder().stream(stream).build(), List.of("native"));
      BlockingQueue<String> delivered = new LinkedBlockingQueue<>();
      channel.basicQos(10);
      channel.basicConsume(
          stream,
          false,
          Map.of("x-stream-offset", 5),
          (tag, delivery) -> delivered.add(new String(delivery.getBody(), UTF_8)),
          tag -> {});
      assertThat(take(delivered, 1)).containsExactly("native");
    }
  }

  @Test
  void consumers_get_the_transformation_of_a_policy() throws Exception {
    Map<String, Object> steps = Map.of("transform", "remove body.a");
    broker.changeCatalog(
        new CatalogChange.PutPolicy(
            new PolicyDefinition("/", stream, false, "^" + stream + "$", "streams", 0, steps)));
    publish(
        client.producerBuilder().stream(stream).subEntrySize(2).build(),
        List.of("{\"a\":1,\"b\":2}", "{\"a\":3,\"b\":4}", "{\"a\":5,}", "{\"a\":6}"));
    reader(OffsetSpecification.offset(1)).build();
    assertThat(bodies(3)).containsExactly("{\"b\":4}", "", "{}");
  }
}
