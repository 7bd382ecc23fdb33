package io.quorate.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.Delivery;
import io.quorate.raftqueue.api.message.Outcome;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Consumers of a stream with {@code x-stream-consumer}: stored offsets, turns, transactions. */
class NamedConsumersTest extends StreamFixture {

  private static final Map<String, Object> NAMED =
      Map.of("x-stream-consumer", "billing", "x-stream-offset", "first");

  private String results = "";

  @BeforeEach
  void fill() throws Exception {
    publish("a", "b", "c");
    results =
        channel
            .queueDeclare(stream + "-results", true, false, false, Map.of("x-expires", 600_000))
            .getQueue();
  }

  private OptionalLong stored() throws Exception {
    return broker.queues().streams().storedOffset(ref(), "billing").get(60, TimeUnit.SECONDS);
  }

  private Reader readAll() throws Exception {
    Reader reader = read(10, NAMED);
    reader.expect("0 a", "1 b", "2 c");
    return reader;
  }

  @Test
  void the_next_consumer_waits_and_resumes_at_the_first_record_without_an_ack() throws Exception {
    Reader first = readAll();
    Reader second = read(10, NAMED);
    second.expectNothing();
    first.channel.basicAck(1, false);
    first.channel.basicAck(3, false);
    first.channel.close();
    assertThat(stored()).hasValue(0);
    second.expect("1 b", "2 c");
    read(10, Map.of("x-stream-consumer", "audit", "x-stream-offset", 2)).expect("2 c");
  }

  @Test
  void a_waiting_consumer_begins_where_the_stream_ended_when_it_joined() throws Exception {
    Reader first = read(10, Map.of("x-stream-consumer", "billing"));
    Reader second = read(10, Map.of("x-stream-consumer", "billing"));
    publish("d");
    first.expect("3 d");
    first.channel.close();
    second.expect("3 d");
  }

  @Test
  void a_requeued_record_comes_again_and_a_rejected_one_counts_as_done() throws Exception {
    Reader reader = readAll();
    reader.channel.basicReject(1, false);
    reader.channel.basicNack(2, false, true);
    reader.channel.basicAck(3, false);
    Delivery again = reader.next();
    assertThat(offset(again)).isEqualTo(1);
    assertThat(again.getEnvelope().isRedeliver()).isTrue();
    publish("d");
    reader.expect("3 d");
    reader.channel.basicAck(4, false);
    reader.channel.close();
    assertThat(stored()).hasValue(2);
  }

  @Test
  void acks_after_a_cancel_count_unless_the_next_consumer_has_stored() throws Exception {
    Reader first = readAll();
    first.channel.basicCancel(first.tag);
    first.channel.basicAck(1, false);
    first.channel.basicQos(1); // answered after the acks
    assertThat(stored()).hasValue(0);
    Reader second = read(10, NAMED);
    second.expect("1 b", "2 c");
    second.channel.basicAck(2, true);
    second.channel.close();
    first.channel.basicAck(2, false);
    first.channel.close();
    assertThat(stored()).hasValue(2);
  }

  private void process(Reader reader, long tag) throws Exception {
    reader.channel.txSelect();
    reader.channel.basicPublish("", results, null, "result".getBytes(UTF_8));
    reader.channel.basicAck(tag, false);
  }

  private void assertCommitIsRefused(Reader reader, String why) {
    assertThatThrownBy(reader.channel::txCommit)
        .cause()
        .hasMessageContainingAll("reply-code=406", "had no effect", why);
  }

  @Test
  void the_offset_and_the_results_are_committed_together() throws Exception {
    Reader reader = readAll();
    process(reader, 1);
    reader.channel.txRollback();
    assertThat(stored()).isEmpty();
    process(reader, 1);
    reader.channel.txCommit();
    process(reader, 2);
    reader.channel.txCommit();
    process(reader, 3);
    reader.channel.close();
    assertThat(stored()).hasValue(1);
    assertThat(channel.messageCount(results)).isEqualTo(2);
    read(10, NAMED).expect("2 c");
  }

  @Test
  void acks_with_a_gap_are_not_committed() throws Exception {
    Reader reader = readAll();
    process(reader, 2);
    assertCommitIsRefused(reader, "gap at offset 0");
    assertThat(stored()).isEmpty();
    assertThat(channel.messageCount(results)).isZero();
  }

  @Test
  void of_two_consumers_with_one_record_only_one_commits() throws Exception {
    Reader replaced = readAll();
    replaced.channel.basicCancel(replaced.tag);
    Reader successor = readAll();
    process(successor, 1);
    successor.channel.txCommit();
    process(replaced, 1);
    assertCommitIsRefused(replaced, "");
    assertThat(channel.messageCount(results)).isEqualTo(1);
  }

  @Test
  void an_offset_before_the_first_record_can_be_followed_by_a_commit() throws Exception {
    CompletableFuture<Outcome> set = new CompletableFuture<>();
    broker.queues().streams().storeOffset(ref(), "billing", -1, true, set::complete);
    assertThat(set.get(60, TimeUnit.SECONDS)).isEqualTo(Outcome.ACCEPTED);
    Reader reader = read(10, Map.of("x-stream-consumer", "billing"));
    reader.expect("0 a");
    process(reader, 1);
    reader.channel.txCommit();
    assertThat(stored()).hasValue(0);
  }

  @Test
  void acks_of_a_consumer_without_a_name_return_credit_at_the_commit() throws Exception {
    Reader reader = read(1, Map.of("x-stream-offset", 0));
    reader.expect("0 a");
    process(reader, 1);
    reader.channel.txCommit();
    reader.expect("1 b");
    assertThat(channel.messageCount(results)).isEqualTo(1);
  }
}
