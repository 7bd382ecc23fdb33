package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.rabbitmq.client.AMQP.BasicProperties;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The trash keeps the records that a living stream loses by a trim, or by a later retention. */
@Tag("queues")
@Timeout(180)
class StreamTrashTest extends ThreeNodeFixture {

  private void setPolicy(String stream, String keys) throws Exception {
    api.succeed(
        "PUT",
        "policies/%2F/" + stream,
        "{'pattern':'^%s$','apply-to':'all','definition':{%s}}".formatted(stream, keys));
  }

  private void awaitEmpty(String stream) {
    awaitAsserted(() -> assertThat(channel.messageCount(stream)).isZero());
  }

  private static long remaining(JsonObject entry) {
    return entry.get("remaining").getAsLong();
  }

  /** Ten records of each of two protocols, which are distinct only in AMQP. */
  private List<String> fill(String stream) throws Exception {
    declare(stream, STREAM, numbers(10));
    for (long id = 1; id <= 10; id++) {
      publishWithId(stream, id);
    }
    return readStream(stream);
  }

  private void publishWithId(String stream, long id) throws Exception {
    try (Socket socket = new Socket("127.0.0.1", nodes.node(1).amqpPort())) {
      new SampleStreamPublisher(socket).publish(stream, id);
    }
  }

  @Test
  void aMistypedAgeIsUndoneOnceThePolicyIsCorrected() throws Exception {
    List<String> records = fill("events");
    publish("", "events", new BasicProperties.Builder().messageId("event-17"), List.of("last"));

    setPolicy("events", "'max-age':'1s'");
    awaitEmpty("events");
    publish("", "events", "under the new limit");
    publishWithId("events", 11);
    awaitEmpty("events");

    assertThat(entries("events")).map(StreamTrashTest::remaining).containsExactly(21L);
    assertThat(entries("events").get(0).get("cause").getAsString()).isEqualTo("new_limit");
    awaitAsserted(
        () ->
            assertThat(quorate.succeed("message find --id event-17"))
                .contains("a retention that did not hold when it came", "went to the trash"));
    assertThat(quorate.fail("trash restore events")).contains("has the limit that has removed");
    setPolicy("events", "'max-age':'1D'");
    awaitAsserted(() -> assertThat(quorate.succeed("trash restore events")).contains("21 of 21"));
    assertThat(readStream("events"))
        .isEqualTo(Stream.concat(records.stream(), Stream.of("last")).toList());
  }

  @Test
  void whatALoweredSizeCutsFromASegmentGoesToAnotherStream() throws Exception {
    List<String> records = numbers(60).stream().map(one -> one + "x".repeat(1_000)).toList();
    declare("sized", STREAM, List.of());
    for (String record : records) {
      publish("", "sized", record);
    }

    setPolicy("sized", "'max-length-bytes':20000");
    awaitAsserted(() -> assertThat(channel.messageCount("sized")).isLessThan(25));
    int removed = records.size() - (int) channel.messageCount("sized");

    assertThat(readStream("sized")).isEqualTo(records.subList(removed, records.size()));
    quorate.succeed("trash restore sized --to sized.lost");
    assertThat(readStream("sized.lost")).isEqualTo(records.subList(0, removed));
    assertThat(readStream("sized")).isEqualTo(records.subList(removed, records.size()));
  }

  @Test
  void aRetentionThatHeldOrThatTurnsTheTrashOffLeavesNothing() throws Exception {
    declare("own", Map.of("x-queue-type", "stream", "x-max-age", "1s"), numbers(3));
    declare("erased", STREAM, numbers(3));
    setPolicy("erased", "'max-age':'1s','trash':false");
    setPolicy("governed", "'max-age':'1s'");
    declare("governed", STREAM, List.of());
    publishWithId("governed", 1);
    publishWithId("governed", 1);

    for (String stream : List.of("own", "erased", "governed")) {
      awaitEmpty(stream);
      assertThat(entries(stream)).as(stream).isEmpty();
    }
  }

  @Test
  void aPlanKnowsWhichRecordsCameUnderTheSameLimit() throws Exception {
    setPolicy("planned", "'max-length-bytes':100000");
    declare("planned", STREAM, List.of("x".repeat(50_000)));
    setPolicy("planned", "'max-age':'1D'");
    publish("", "planned", "x".repeat(50_000));
    publish("", "planned", "x".repeat(150_000));

    assertThat(quorate.succeed("policy set planned ^planned$ max-length-bytes=100000 --plan"))
        .contains("2 waiting messages", "1 of them for ever");
  }

  @Test
  void thePrintedCommandUndoesATrimAlsoAfterTheStreamIsGone() throws Exception {
    List<String> records = fill("trimmed");

    assertThat(quorate.succeed("stream trim trimmed --before 2 --forever --plan"))
        .contains("for ever");
    quorate.succeed("stream trim trimmed --before 2 --forever");
    assertThat(entries("trimmed")).isEmpty();
    assertThat(quorate.succeed("stream trim trimmed --before 14 --plan"))
        .doesNotContain("for ever");
    String trimmed = quorate.succeed("stream trim trimmed --before 14");
    assertThat(readStream("trimmed")).isEqualTo(records.subList(14, 20));
    assertThat(quorate.succeed("trash list")).contains("trimmed 12 purged");
    quorate.succeed("queue delete trimmed --forever");

    assertThat(quorate.succeed(trimmed.substring(trimmed.indexOf("trash restore")).strip()))
        .contains("12 of 12");
    assertThat(readStream("trimmed")).isEqualTo(records.subList(2, 14));
  }

  @Test
  void aTrimSaysWhenItCannotBeUndone() throws Exception {
    setPolicy("secret", "'trash':false");
    declare("secret", STREAM, numbers(3));

    assertThat(quorate.succeed("stream trim secret --before next --plan"))
        .contains("for ever, because a policy");
    assertThat(quorate.succeed("stream trim secret --before next")).contains("cannot be undone");
    assertThat(entries("secret")).isEmpty();
  }

  @Test
  void aMessageWithAReusedNumberReturnsIntoItsStream() throws Exception {
    declare("numbered", STREAM, List.of());
    BasicProperties.Builder first =
        new BasicProperties.Builder().headers(Map.of("x-producer", "till", "x-sequence", 1));
    publish("", "numbered", first, List.of("before the restart", "after the restart"));
    assertThat(readStream("numbered")).containsExactly("before the restart");

    assertThat(entries("numbered").get(0).get("cause").getAsString()).isEqualTo("number_reused");
    quorate.succeed("trash restore numbered");

    assertThat(readStream("numbered")).containsExactly("before the restart", "after the restart");
  }
}
