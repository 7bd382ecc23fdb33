package io.quorate.streams;

import static io.quorate.streams.Frames.entry;
import static io.quorate.streams.Frames.plainLogin;
import static io.quorate.streams.Frames.subBatch;
import static io.quorate.streams.RawStreamClient.FIRST;
import static io.quorate.streams.RawStreamClient.NEXT;
import static io.quorate.streams.RawStreamClient.OFFSET;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Connection;
import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConnection;
import io.quorate.raftqueue.api.admin.ClientConnections.StreamPublisher;
import io.quorate.raftqueue.api.admin.ClientConnections.StreamSubscription;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.pattern.NamePattern;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The stream protocol beyond {@link StreamConversationsTest}: limits, rights and lists. */
@ExtendWith(SharedBroker.class)
class StreamProtocolTest {

  private static final byte ONE = 1;
  private static final byte TWO = 2;
  private static final Map<String, String> NONE = Map.of();

  private final String stream = "stream-" + UUID.randomUUID();
  private TestBroker broker;
  private InetSocketAddress address;
  private RawStreamClient client;

  @BeforeEach
  void open(TestBroker shared) throws IOException {
    broker = shared;
    address = new InetSocketAddress("127.0.0.1", broker.port());
    client = RawStreamClient.open(address);
    client.code(13, stream, NONE);
    client.code(1, ONE, "", stream);
  }

  @AfterEach
  void close() throws IOException {
    client.close();
    try (RawStreamClient other = RawStreamClient.open(address)) {
      other.code(14, stream);
    }
  }

  private static Frames.Raw[] entries(int count, int bytes) {
    return IntStream.range(0, count)
        .mapToObj(i -> entry(i, ("%" + bytes + "d").formatted(i)))
        .toArray(Frames.Raw[]::new);
  }

  @Test
  void a_node_names_itself_at_the_address_that_was_reached() throws IOException {
    assertThat(client.properties)
        .isEqualTo(Map.of("advertised_host", "127.0.0.1", "advertised_port", "" + broker.port()));
    byte[] brokers = Frames.fields(1, (short) 0, "127.0.0.1", broker.port());
    byte[] known = Frames.fields(stream, (short) 1, (short) 0, 1, (short) 0);
    byte[] unknown = Frames.fields("none", (short) 2, (short) -1, 0);
    assertThat(client.ask(15, List.of(stream, "none")))
        .isEqualTo(
            ByteBuffer.wrap(
                Frames.fields(
                    new Frames.Raw(brokers), 2, new Frames.Raw(known), new Frames.Raw(unknown))));
  }

  @Test
  void a_queue_is_no_stream() throws Exception {
    try (Connection connection = broker.connect()) {
      connection.createChannel().queueDeclare(stream + "-queue", true, false, false, null);
      assertThat(client.code(1, TWO, "", stream + "-queue")).isEqualTo(2);
      assertThat(client.code(13, stream + "-queue", NONE)).isEqualTo(17);
      assertThat(client.code(14, stream + "-queue")).isEqualTo(2);
      connection.createChannel().queueDelete(stream + "-queue");
    }
  }

  @Test
  void blocks_are_cut_to_the_frame_size_and_at_the_offset() throws IOException {
    client.publish(1, entries(200, 100));
    client.publish(1, entry(1, "x".repeat(10_000)));
    try (RawStreamClient reader = RawStreamClient.open(address, "guest", 4096)) {
      reader.code(7, ONE, stream, OFFSET, 7L, (short) 1, NONE);
      List<String> read = reader.read(7, 194);
      assertThat(read.get(0).trim()).isEqualTo("7");
      assertThat(read.get(193)).hasSize(10_000);
    }
  }

  @Test
  void a_frame_can_have_more_entries_than_a_chunk() throws IOException {
    Frames.Raw[] empty =
        IntStream.range(0, 70_000)
            .mapToObj(i -> Frames.join((long) i, 0))
            .toArray(Frames.Raw[]::new);
    assertThat(client.publish(1, empty)).hasSize(70_000).isSorted();
    assertThat(client.number(31, stream, NEXT, NONE)).containsExactly(1L, 70_000L);
  }

  @Test
  void a_reader_that_is_behind_its_socket_loses_nothing_and_starves_no_other() throws IOException {
    for (int i = 0; i < 40; i++) {
      client.publish(1, entries(100, 5_000));
    }
    client.write(Frames.frame(7, 1, 91, ONE, stream, FIRST, (short) 1000, NONE));
    client.write(Frames.frame(7, 1, 92, TWO, stream, FIRST, (short) 1000, NONE));
    long[] next = new long[3];
    Set<Integer> servedEarly = new HashSet<>();
    while (next[1] + next[2] < 8_000) {
      RawStreamClient.Delivered chunk = client.chunk();
      assertThat(chunk.firstOffset()).isEqualTo(next[chunk.subscription()]);
      next[chunk.subscription()] += chunk.records();
      if (next[1] + next[2] < 4_000) {
        servedEarly.add(chunk.subscription());
      }
    }
    assertThat(servedEarly).containsExactlyInAnyOrder(1, 2);
  }

  @Test
  void offsets_are_stored_and_resolved() throws IOException {
    assertThat(client.number(31, stream, FIRST, NONE)).containsExactly(1L, 0L);
    client.publish(1, subBatch(1, "a", "b"));
    client.publish(1, subBatch(2, "c", "d"));
    assertThat(client.number(11, "reader", stream)).containsExactly(19L, 0L);
    client.send(10, "n".repeat(256), stream, 1L);
    client.send(10, "reader", "no such stream", 1L);
    client.send(10, "reader", stream, 3L);
    assertThat(client.number(11, "reader", stream)).containsExactly(1L, 3L);

    assertThat(client.number(31, stream, (short) 2, NONE)).containsExactly(1L, 2L);
    assertThat(client.number(31, stream, NEXT, NONE)).containsExactly(1L, 4L);
    assertThat(client.number(31, stream, OFFSET, -1L, NONE)).containsExactly(1L, 4L);
    assertThat(client.number(31, stream, (short) 5, 1L, NONE)).containsExactly(1L, 0L);
    assertThat(client.number(31, stream, (short) 5, Long.MAX_VALUE, NONE)).containsExactly(1L, 4L);
  }

  @Test
  void bad_entries_and_frames_get_errors() throws IOException {
    client.send(2, ONE, List.of(subBatch(1), entry(2, "a")));
    assertThat(client.await(4)).isEqualTo(ByteBuffer.wrap(Frames.fields(ONE, 1, 1L, (short) 17)));
    assertThat(client.confirms(1)).containsExactly(2L);
    assertThat(client.code(13, stream + 1, Map.of("max-length-bytes", "many"))).isEqualTo(17);

    try (RawStreamClient other = RawStreamClient.open(address)) {
      other.write(Frames.fields((1 << 20) + 1, (short) 13, (short) 1));
      assertThat(other.await(22).getShort(8)).isEqualTo((short) 14);
    }
    client.send(2, ONE, 1, 3L, 100, (byte) 0);
    assertThat(client.await(22).getShort(8)).isEqualTo((short) 13);
  }

  @Test
  void a_refused_super_stream_leaves_nothing_and_an_unfinished_one_is_finished() throws Exception {
    String name = stream + "-super";
    List<String> partitions = List.of(name + 0, name + 1);
    List<String> keys = List.of("0", "1");
    assertThat(client.code(29, name, partitions, keys, Map.of("max-age", "old"))).isEqualTo(17);
    assertThat(client.code(25, name)).isEqualTo(2);
    try (Connection connection = broker.connect()) {
      connection
          .createChannel()
          .exchangeDeclare(name, "direct", true, false, Map.of("x-super-stream", true));
    }
    client.code(13, name + 0, NONE);
    assertThat(client.code(29, name, partitions, keys, NONE)).isEqualTo(5);
    assertThat(client.streams(25, name)).isEqualTo(partitions);
    assertThat(client.code(30, name)).isEqualTo(1);
    assertThat(client.code(30, "amq.direct")).isEqualTo(16);
  }

  private void permit(String user, String write, String read) throws Exception {
    Permissions permissions =
        new Permissions(
            NamePattern.of("^$"), NamePattern.of(write), NamePattern.of(read), Map.of());
    broker.putUser(user, Set.of(), Map.of("/", permissions));
  }

  @Test
  void rights_are_those_of_the_queue_and_end_what_they_allowed() throws Exception {
    permit("streamer", "^$", "^$");
    try (RawStreamClient limited = RawStreamClient.open(address, "streamer", 1 << 20)) {
      assertThat(limited.code(1, ONE, "", stream)).isEqualTo(16);
      assertThat(limited.code(7, ONE, stream, FIRST, (short) 1, NONE)).isEqualTo(16);
      assertThat(limited.code(13, stream + 1, NONE)).isEqualTo(16);
      assertThat(limited.code(14, stream)).isEqualTo(16);
      assertThat(limited.code(28, stream)).isEqualTo(16);
      assertThat(limited.code(29, stream, List.of(stream + 1), List.of("1"), NONE)).isEqualTo(16);
      assertThat(limited.code(31, stream, FIRST, NONE)).isEqualTo(16);
      assertThat(limited.code(5, "name", stream)).isEqualTo(16);
      limited.send(10, "reader", stream, 1L);
      assertThat(limited.code(11, "reader", stream)).isEqualTo(16);
      assertThat(client.code(11, "reader", stream)).isEqualTo(19);

      permit("streamer", stream, stream);
      assertThat(limited.code(1, ONE, "", stream)).isEqualTo(1);
      permit("streamer", "^$", stream);
      limited.await(16);
      assertThat(limited.code(7, ONE, stream, FIRST, (short) 1, NONE)).isEqualTo(1);
      permit("streamer", "^$", "^$");
      limited.await(16);
      assertThat(limited.code(19, "PLAIN", plainLogin("guest", "guest"))).isEqualTo(21);
    }
  }

  @Test
  void administrators_see_publishers_and_subscriptions_and_can_close() throws Exception {
    client.publish(1, entries(3, 1));
    client.code(7, TWO, stream, FIRST, (short) 5, Map.of("name", "reader"));
    client.chunk();
    ClientConnection listed =
        broker.server.list().get().stream()
            .filter(one -> one.stream() != null && one.toString().contains(stream))
            .findFirst()
            .orElseThrow();

    assertThat(listed.protocol()).isEqualTo("stream");
    assertThat(listed.stream().publishers())
        .containsExactly(new StreamPublisher(1, stream, "", 3, 3, 0));
    assertThat(listed.stream().subscriptions())
        .containsExactly(
            new StreamSubscription(2, stream, 2, 0, 4, 3, true, "up", Map.of("name", "reader")));
    broker.server.close(listed.name(), "enough").get();
    assertThat(client.isClosedByServer()).isTrue();
    assertThat(client.hasUnread(22))
        .as("a frame Close, from which clients do not recover")
        .isFalse();
  }

  @Test
  void a_batch_beyond_the_frame_size_is_stored_as_it_arrives_and_confirmed_at_its_end()
      throws IOException {
    byte[] frame = Frames.frame(2, 1, ONE, List.of(entries(300, 5_000)));
    client.code(7, ONE, stream, FIRST, (short) 1_000, NONE);
    client.write(Arrays.copyOf(frame, frame.length - 1));
    for (int read = 0; read < 299; ) {
      read += client.chunk().records();
    }
    assertThat(client.hasUnread(3)).as("an early confirm").isFalse();
    client.write(new byte[] {frame[frame.length - 1]});
    assertThat(client.confirms(300)).hasSize(300).isSorted().doesNotHaveDuplicates();
    assertThat(client.read(299, 1).get(0).trim()).isEqualTo("299");
  }

  @Test
  void a_reader_beyond_the_end_begins_with_the_next_message() throws IOException {
    client.publish(1, entry(1, "old"));
    client.code(7, ONE, stream, OFFSET, 1_000L, (short) 1, NONE);
    client.publish(1, entry(2, "new"));
    assertThat(client.read(1, 1)).containsExactly("new");
  }

  @Test
  void a_user_id_has_the_short_form_that_the_javascript_client_expects() throws Exception {
    try (Connection connection = broker.connect()) {
      BasicProperties properties = new BasicProperties.Builder().userId("guest").build();
      connection.createChannel().basicPublish("", stream, properties, new byte[0]);
      client.code(7, ONE, stream, FIRST, (short) 1, NONE);
      assertThat(client.await(8).array()).containsSequence(0xa0, 5, 'g', 'u', 'e', 's', 't');
    }
  }
}
