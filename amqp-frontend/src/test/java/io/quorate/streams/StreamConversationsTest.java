package io.quorate.streams;

import static io.quorate.streams.Frames.entry;
import static io.quorate.streams.Frames.join;
import static io.quorate.streams.Frames.message;
import static io.quorate.streams.Frames.plainLogin;
import static io.quorate.streams.Frames.subBatch;
import static io.quorate.streams.RawStreamClient.FIRST;
import static io.quorate.streams.RawStreamClient.NEXT;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.frontend.server.SharedBroker;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * The stream protocol, frame by frame, where RabbitMQ 4.2 answers the same. To check that, name its
 * stream port as {@link SharedBroker} describes. The numbers are the protocol's keys and codes.
 */
@ExtendWith(SharedBroker.class)
class StreamConversationsTest {

  private static final byte ONE = 1;
  private static final byte TWO = 2;
  private static final Map<String, String> NONE = Map.of();

  private final String stream = "stream-" + UUID.randomUUID();
  private InetSocketAddress address;
  private RawStreamClient client;

  @BeforeEach
  void open(InetSocketAddress server) throws IOException {
    address = server;
    client = RawStreamClient.open(server);
    assertThat(client.code(13, stream, NONE)).isEqualTo(1);
  }

  @AfterEach
  void close() throws IOException {
    client.close();
    try (RawStreamClient other = RawStreamClient.open(address)) {
      other.code(14, stream);
    }
  }

  @Test
  void refused_logins_have_their_codes() throws IOException {
    try (RawStreamClient wrong = new RawStreamClient(address);
        RawStreamClient unknown = new RawStreamClient(address);
        RawStreamClient lost = new RawStreamClient(address);
        RawStreamClient hasty = new RawStreamClient(address)) {
      assertThat(wrong.logIn("PLAIN", "guest", "wrong")).isEqualTo(8);
      assertThat(wrong.isClosedByServer()).isTrue();
      assertThat(unknown.logIn("GUESS", "guest", "guest")).isEqualTo(7);
      lost.logIn("PLAIN", "guest", "guest");
      lost.tune(0);
      assertThat(lost.code(21, "no such host")).isEqualTo(12);
      hasty.code(17, NONE);
      hasty.send(14, 2, stream);
      assertThat(hasty.isClosedByServer()).isTrue();
    }
    assertThat(client.code(19, "PLAIN", plainLogin("guest", "guest"))).isEqualTo(1);
    assertThat(client.code(13, stream, NONE)).as("the stream is still there").isEqualTo(5);
    assertThat(client.code(19, "AMQPLAIN", plainLogin("guest", "guest"))).isEqualTo(20);
  }

  @Test
  void streams_are_created_and_deleted() throws IOException {
    assertThat(client.code(13, stream, Map.of("unknown", "is ignored"))).isEqualTo(5);
    assertThat(client.code(13, stream, Map.of("max-age", "1h"))).isEqualTo(17);
    assertThat(client.code(13, "", NONE)).isEqualTo(17);
    assertThat(client.code(13, "amq.stream", NONE)).isEqualTo(17);
    assertThat(client.code(13, stream + 1, Map.of("initial-cluster-size", "0"))).isEqualTo(17);
    assertThat(client.code(13, stream + 1, Map.of("stream-filter-size-bytes", "9"))).isEqualTo(17);
    assertThat(client.code(13, stream + 1, Map.of("queue-leader-locator", "x"))).isEqualTo(17);
    assertThat(client.code(14, stream)).isEqualTo(1);
    assertThat(client.code(14, stream)).isEqualTo(2);

    assertThat(client.code(1, ONE, "", stream)).isEqualTo(2);
    assertThat(client.code(7, ONE, stream, FIRST, (short) 1, NONE)).isEqualTo(2);
    assertThat(client.number(5, "name", stream)).containsExactly(2L, 0L);
    assertThat(client.number(11, "name", stream)).containsExactly(2L, 0L);
    assertThat(client.code(28, stream)).isEqualTo(2);
  }

  @Test
  void ids_are_used_once() throws IOException {
    assertThat(client.code(1, ONE, "name", stream)).isEqualTo(1);
    assertThat(client.code(1, ONE, "", stream)).isEqualTo(17);
    assertThat(client.code(1, TWO, "name", stream)).isEqualTo(17);
    assertThat(client.code(1, TWO, "n".repeat(256), stream)).isEqualTo(17);
    assertThat(client.code(6, TWO)).isEqualTo(18);
    client.send(2, TWO, List.of(entry(7, "a")));
    assertThat(client.await(4)).isEqualTo(octets(TWO, 1, 7L, (short) 18));

    assertThat(client.code(7, ONE, stream, NEXT, (short) 1)).isEqualTo(1);
    assertThat(client.code(7, ONE, stream, NEXT, (short) 1, NONE)).isEqualTo(3);
    assertThat(client.code(12, TWO)).isEqualTo(4);
    client.send(9, TWO, (short) 1);
    assertThat(client.await(0x8009)).isEqualTo(octets((short) 4, TWO));
    assertThat(client.code(12, ONE)).isEqualTo(1);
    assertThat(client.code(6, ONE)).isEqualTo(1);
    assertThat(client.code(22, (short) 1, "bye")).isEqualTo(1);
  }

  private static ByteBuffer octets(Object... fields) {
    return ByteBuffer.wrap(Frames.fields(fields));
  }

  @Test
  void an_id_that_does_not_rise_is_confirmed_and_dropped() throws IOException {
    client.code(1, ONE, "name", stream);
    assertThat(client.number(5, "name", stream)).containsExactly(1L, 0L);
    assertThat(client.publish(1, entry(0, "a"), entry(5, "b"), entry(5, "c"), entry(3, "d")))
        .containsExactlyInAnyOrder(0L, 5L, 5L, 3L);
    assertThat(client.publish(1, entry(4, "e"), subBatch(6, "f", "g"), entry(7, "h")))
        .containsExactlyInAnyOrder(4L, 6L, 7L);
    assertThat(client.number(5, "name", stream)).containsExactly(1L, 7L);

    client.code(7, ONE, stream, FIRST, (short) 1, NONE);
    assertThat(client.read(0, 5)).containsExactly("a", "b", "batch", "h");
  }

  @Test
  void a_chunk_takes_a_credit() throws IOException {
    client.code(1, ONE, "", stream);
    client.publish(1, entry(1, "a"));
    client.publish(1, entry(1, "b"));
    client.code(7, ONE, stream, FIRST, (short) 1, NONE);
    assertThat(client.chunk().entries()).containsExactly("a");
    client.publish(1, entry(1, "c"));
    assertThat(client.hasUnread(8)).isFalse();
    client.send(9, ONE, (short) 2);
    assertThat(client.read(1, 2)).containsExactly("b", "c");
  }

  @Test
  void filters_pass_whole_chunks() throws IOException {
    client.code(1, ONE, "", stream);
    for (String value : List.of("red", "blue", "red")) {
      client.write(Frames.frame(2, 2, ONE, List.of(join(1L, value, message(value)))));
      client.confirms(1);
    }
    client.write(Frames.frame(2, 2, ONE, List.of(join(1L, (short) -1, message("none")))));
    client.confirms(1);
    Map<String, String> blue = Map.of("filter.0", "blue", "match-unfiltered", "true");
    client.code(7, ONE, stream, FIRST, (short) 9, blue);
    assertThat(client.read(1, 1)).containsExactly("blue");
    assertThat(client.read(3, 1)).containsExactly("none");
  }

  @Test
  void stats_name_the_first_and_the_last_chunk() throws IOException {
    assertThat(stats())
        .containsEntry("first_chunk_id", -1L)
        .containsEntry("committed_chunk_id", -1L);
    client.code(1, ONE, "", stream);
    client.publish(1, subBatch(1, "a", "b"));
    client.publish(1, subBatch(2, "c", "d"));
    assertThat(stats()).containsEntry("first_chunk_id", 0L).containsEntry("committed_chunk_id", 2L);

    client.code(27, List.of(join((short) 8, (short) 1, (short) 2)));
    client.code(7, ONE, stream, (short) 2, (short) 1, NONE);
    ByteBuffer deliver = client.await(8);
    assertThat(deliver.getShort(2)).as("version").isEqualTo((short) 2);
    assertThat(deliver.getLong(5)).as("committed chunk").isEqualTo(2);
  }

  private Map<String, Long> stats() throws IOException {
    ByteBuffer response = client.ask(28, stream);
    assertThat(response.getShort()).isEqualTo((short) 1);
    Map<String, Long> stats = new HashMap<>();
    for (int left = response.getInt(); left > 0; left--) {
      stats.put(RawStreamClient.text(response), response.getLong());
    }
    return stats;
  }

  @Test
  void users_of_a_deleted_stream_are_told() throws IOException {
    client.code(1, ONE, "", stream);
    try (RawStreamClient reader = RawStreamClient.open(address);
        RawStreamClient other = RawStreamClient.open(address)) {
      reader.code(7, ONE, stream, NEXT, (short) 0, NONE);
      other.code(14, stream);
      assertThat(client.await(16)).isEqualTo(octets((short) 6, stream));
      assertThat(reader.await(16)).isEqualTo(octets((short) 6, stream));
      assertThat(client.code(6, ONE)).isEqualTo(18);
      assertThat(reader.code(12, ONE)).isEqualTo(4);
    }
  }

  @Test
  void members_of_a_group_take_turns() throws IOException {
    Map<String, String> group = Map.of("single-active-consumer", "true", "name", "group");
    assertThat(
            client.code(7, ONE, stream, FIRST, (short) 9, Map.of("single-active-consumer", "true")))
        .isEqualTo(17);
    client.code(1, ONE, "", stream);
    client.publish(1, entry(1, "a"));
    client.publish(1, entry(2, "b"));
    try (RawStreamClient first = RawStreamClient.open(address)) {
      first.code(7, ONE, stream, FIRST, (short) 9, group);
      answerUpdate(first, 1, (short) 0);
      assertThat(first.read(0, 2)).containsExactly("a", "b");
      client.code(7, ONE, stream, FIRST, (short) 9, group);
      client.send(9, ONE, (short) 1);
      assertThat(client.await(0x8009)).isEqualTo(octets((short) 17, ONE));
    }
    answerUpdate(client, 1, RawStreamClient.OFFSET, 1L);
    assertThat(client.read(1, 1)).containsExactly("b");
  }

  private static void answerUpdate(RawStreamClient member, int active, Object... start)
      throws IOException {
    ByteBuffer update = member.await(26);
    int correlationId = update.getInt();
    assertThat(update).isEqualTo(octets(ONE, (byte) active));
    member.send(0x801a, correlationId, (short) 1, join(start));
  }

  @Test
  void a_super_stream_has_partitions_whose_members_are_balanced() throws IOException {
    String name = stream + "-super";
    List<String> partitions = List.of(name + "-z", name + "-a");
    assertThat(client.code(29, name, partitions, List.of("z"), NONE)).isEqualTo(17);
    assertThat(client.code(29, name, List.of(stream), List.of("z"), NONE)).isEqualTo(5);
    assertThat(client.code(25, name)).isEqualTo(2);
    assertThat(client.code(29, name, partitions, List.of("z", "a"), NONE)).isEqualTo(1);
    assertThat(client.code(29, name, partitions, List.of("z", "a"), NONE)).isEqualTo(5);
    assertThat(client.streams(25, name)).isEqualTo(partitions);
    assertThat(client.streams(24, "a", name)).containsExactly(name + "-a");
    assertThat(client.streams(24, "b", name)).isEmpty();

    Map<String, String> group =
        Map.of("single-active-consumer", "true", "name", "group", "super-stream", name);
    client.code(7, ONE, name + "-a", FIRST, (short) 1, group);
    answerUpdate(client, 1, (short) 0);
    try (RawStreamClient second = RawStreamClient.open(address)) {
      second.code(7, ONE, name + "-a", FIRST, (short) 1, group);
      answerUpdate(client, 0, (short) 0);
      answerUpdate(second, 1, (short) 0);
    }
    answerUpdate(client, 1, (short) 0);
    assertThat(client.code(30, name)).isEqualTo(1);
    assertThat(client.await(16)).isEqualTo(octets((short) 6, name + "-a"));
    assertThat(client.code(30, name)).isEqualTo(2);
    assertThat(client.code(14, name + "-z")).isEqualTo(2);
  }

  @Test
  void an_unknown_frame_closes_the_connection() throws IOException {
    client.send(99, 1);
    ByteBuffer close = client.await(22);
    int correlationId = close.getInt();
    assertThat(close.getShort()).isEqualTo((short) 13);
    client.send(0x8016, correlationId, (short) 1);
    assertThat(client.isClosedByServer()).isTrue();
  }
}
