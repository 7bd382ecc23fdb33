package io.quorate.streams;

import static io.quorate.streams.Frames.entry;
import static io.quorate.streams.Frames.frame;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.login.Login;
import io.quorate.raftqueue.api.message.ReaderHalt;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.stream.GroupMember;
import io.quorate.raftqueue.pattern.NamePattern;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A member of a group in the orders of events that a cluster shows only now and then. */
class SubscriberTest {

  private static final short DELIVER = 8;
  private static final short UPDATE = 26;
  private static final byte ONE = 1;
  private static final byte[] NOTHING = {};

  private final StubbedStreamBroker broker = new StubbedStreamBroker();
  private long nanos;
  private final StubbedStreamClient client =
      new StubbedStreamClient(StubbedStreamClient.context(broker.broker, () -> nanos));
  private GroupMember.Listener leader;

  @BeforeEach
  void subscribe() {
    List<ByteBuffer> last = List.of();
    for (byte[] frame : DamagedStreamFramesTest.OPENING) {
      last = client.send(frame);
    }
    assertThat(keys(last)).as("the response comes first").containsExactly((short) 0x8007, UPDATE);
    leader = broker.members.get(0);
    // each of them fills a frame
    List<Frames.Raw> entries =
        IntStream.range(0, 4).mapToObj(i -> entry(i, "x".repeat(2_500))).toList();
    client.send(
        Frames.fields(
            entries.stream().map(one -> new Frames.Raw(frame(2, 1, ONE, List.of(one)))).toArray()));
  }

  private static List<Short> keys(List<ByteBuffer> frames) {
    return frames.stream().map(frame -> frame.getShort(0)).toList();
  }

  /** Asks for the first record. */
  private List<ByteBuffer> answer(int correlationId) {
    return client.send(frame(0x801a, 1, correlationId, (short) 1, (short) 1));
  }

  private static List<Long> offsets(List<ByteBuffer> chunks) {
    assertThat(keys(chunks)).containsOnly(DELIVER);
    return chunks.stream().map(chunk -> chunk.getLong(29)).toList();
  }

  @Test
  void a_late_answer_starts_nothing_and_the_member_steps_down_after_its_own() {
    leader.onDeactivated();
    assertThat(keys(client.send(NOTHING))).containsExactly(UPDATE);
    assertThat(answer(1)).isEmpty();
    assertThat(broker.stepsDown).isZero();
    assertThat(answer(2)).isEmpty();
    assertThat(broker.stepsDown).isOne();
  }

  @Test
  void a_paused_member_gets_nothing() {
    leader.onPaused();
    assertThat(answer(1)).isEmpty();
    leader.onResumed();
    assertThat(offsets(client.send(NOTHING))).containsExactly(0L, 1L);
  }

  @Test
  void a_reader_whose_blocks_were_dropped_goes_on_where_it_was() {
    assertThat(offsets(answer(1))).containsExactly(0L, 1L);
    for (int second = 0; second < 20; second++) {
      assertThat(client.tick()).isEmpty();
    }
    assertThat(offsets(client.send(frame(9, 1, ONE, (short) 9)))).containsExactly(2L, 3L);
  }

  @Test
  void a_new_token_without_the_right_ends_the_subscription() {
    NamePattern none = NamePattern.of("^$");
    Permissions writing = new Permissions(none, NamePattern.ALL, none, Map.of());
    broker.login =
        new Login(
            new UserDefinition("user", null, Set.of(), Map.of("/", writing), Map.of(), 1),
            Login.NEVER - 2);
    List<ByteBuffer> frames = client.send(frame(19, 1, 7, "PLAIN", Frames.plainLogin("", "new")));
    assertThat(keys(frames)).containsExactly((short) 0x8013, (short) 16);
    assertThat(frames.get(0).getShort(8)).as("accepted").isEqualTo((short) 1);
    assertThat(broker.consumers).isZero();
  }

  @Test
  void an_offset_is_stored_after_the_entries_that_came_before_it() {
    long before = broker.appends;
    client.send(
        Frames.fields(
            new Frames.Raw(frame(2, 1, ONE, List.of(entry(9, "result")))),
            new Frames.Raw(frame(10, 1, "name", "s", 1L))));
    assertThat(broker.appendsBeforeOffset).isEqualTo(before + 1);
  }

  @Test
  void the_properties_of_a_subscription_are_bounded() {
    client.tune(1 << 20, 0, 0);
    assertThat(subscribe(2, 1_025, "red")).isEqualTo((short) 17);
    assertThat(subscribe(2, 3, "x".repeat(30_000))).isEqualTo((short) 17);
    assertThat(subscribe(2, 1_024, "red")).isEqualTo((short) 1);
  }

  /** Returns the code of the response. */
  private short subscribe(int id, int filters, String value) {
    Map<String, String> properties = new HashMap<>();
    IntStream.range(0, filters).forEach(i -> properties.put("filter." + i, value));
    return client
        .send(frame(7, 1, 9, (byte) id, "s", (short) 1, (short) 0, properties))
        .get(0)
        .getShort(8);
  }

  @Test
  void a_client_that_does_not_answer_leaves_its_group() {
    nanos = TimeUnit.SECONDS.toNanos(59);
    assertThat(client.tick()).isEmpty();
    nanos = TimeUnit.SECONDS.toNanos(61);
    assertThat(client.tick()).as("a frame Close would keep the client from recovering").isEmpty();
    assertThat(client.connection.endpoint().isReceiving()).isFalse();
    assertThat(broker.consumers).isZero();
  }

  @Test
  void only_an_active_member_without_credit_is_reported_as_halted() {
    client.tick();
    assertThat(broker.haltedAt).isEqualTo(ReaderHalt.NONE);
    int sent = offsets(answer(1)).size();
    client.tick();
    assertThat(broker.haltedAt).isEqualTo(sent);
    leader.onDeactivated();
    client.tick();
    assertThat(broker.haltedAt).isEqualTo(ReaderHalt.NONE);
  }
}
