package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.gson.JsonObject;
import com.rabbitmq.client.AMQP.BasicProperties;
import io.quorate.raftqueue.api.trash.TrashEntry;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** How an operator hears of the messages that the broker has put into the trash. */
@Tag("queues")
@Timeout(180)
class UnaskedRemovalsTest extends ThreeNodeFixture {

  private static final Map<String, Object> ONE_DELIVERY =
      Map.of("x-queue-type", "quorum", "x-delivery-limit", 0);

  /** Publishes a message with its body as its id, and rejects it. */
  private void fail(String queue, String id, boolean requeues) throws Exception {
    publish("", queue, new BasicProperties.Builder().messageId(id), List.of(id));
    channel.basicReject(channel.basicGet(queue, false).getEnvelope().getDeliveryTag(), requeues);
  }

  private String problemOf(String queue) throws Exception {
    return api.get("queues/%2F/" + queue).get("problem").getAsString();
  }

  private void awaitProblem(String queue, String text) {
    awaitAsserted(() -> assertThat(problemOf(queue)).contains(text));
  }

  private String runNamedCommand(String text) {
    int start = text.indexOf("trash restore");
    return quorate.succeed(text.substring(start, text.indexOf('"', start)));
  }

  private String page(int node, String path) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + nodes.node(node).httpPort() + path);
    try (var in = uri.toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private void awaitMetric(String cause, int messages) {
    for (int node : List.of(1, 2, 3)) {
      awaitAsserted(
          () ->
              assertThat(page(node, "/metrics"))
                  .contains(
                      "quorate_trash_unasked_messages{cause=\"%s\"} %d.0"
                          .formatted(cause, messages)));
    }
  }

  @Test
  void aDeliveryLimitShowsEverywhereUntilTheNamedCommandHasRun() throws Exception {
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    Logger logger = (Logger) LoggerFactory.getLogger("io.quorate.raftqueue.cluster.trash");
    logger.addAppender(log);
    declare("jobs", ONE_DELIVERY, List.of());
    fail("jobs", "job-1", true);
    awaitProblem("jobs", "1 message of the queue is in the trash");
    fail("jobs", "job-2", true);
    awaitProblem("jobs", "2 messages of the queue are in the trash, because deliveries failed");

    JsonObject entry = entries("jobs").get(0);
    String id = entry.get("id").getAsString();
    assertThat(entry.get("last_ms").getAsLong()).isGreaterThan(entry.get("time_ms").getAsLong());
    awaitMetric("delivery_limit", 2);
    for (String command : List.of("queue show jobs", "cluster status", "trash show jobs")) {
      assertThat(quorate.succeed(command))
          .contains("until the delivery limit", "Repair the consumers", "quorate trash restore");
    }
    assertThat(api.succeed("GET", "quorate/v1/findings", "")).contains("messages_in_trash", "jobs");
    assertThat(quorate.succeed("trash list"))
        .contains("jobs 2 delivery_limit (broker)", "delivery_limit: deliveries failed");
    assertThat(page(1, "/health/cluster")).contains("messages_in_trash").doesNotContain("jobs");
    awaitAsserted(
        () ->
            assertThat(log.list)
                .filteredOn(line -> line.getFormattedMessage().contains("\"jobs\""))
                .singleElement()
                .asString()
                .contains("entry " + id, "delivery limit"));
    logger.detachAppender(log);

    int shard = TrashEntry.Id.parse(id).shard();
    int other = (shard + 1) % 3;
    api.succeed(
        "PUT", "quorate/v1/groups/%d/leader".formatted(shard), "{\"node\":" + (other + 1) + "}");
    quorate.succeed("queue move jobs " + other);
    fail("jobs", "job-3", true);
    awaitProblem("jobs", "3 messages");
    assertThat(entries("jobs")).hasSize(2);
    awaitAsserted(
        () ->
            assertThat(quorate.succeed("message find --id job-1"))
                .contains("entry " + id + " of the trash", "trash restore --id " + id)
                .doesNotContain("dropped", "no record says"));

    runNamedCommand(problemOf("jobs"));
    assertThat(drain("jobs")).containsExactly("job-1", "job-2", "job-3");
    awaitMetric("delivery_limit", 0);
    assertThat(problemOf("jobs")).doesNotContain("trash");
    assertThat(quorate.succeed("cluster status")).doesNotContain("queue 'jobs'");
    awaitAsserted(
        () ->
            assertThat(quorate.succeed("message find --id job-1"))
                .containsSubsequence(
                    "of the trash", "restored from the trash to queue 'jobs'", "acknowledged"));
  }

  @Test
  void aMissingDeadLetterExchangeShowsUntilItsEntryIsDropped() throws Exception {
    declare("letters", Map.of("x-dead-letter-exchange", "nowhere"), List.of("purged"));
    channel.queuePurge("letters");
    fail("letters", "letter-1", false);

    awaitProblem("letters", "1 message of the queue is in the trash");
    assertThat(problemOf("letters")).contains("was missing", "Declare the dead-letter exchange");
    awaitMetric("dead_letter_unroutable", 1);
    awaitAsserted(
        () ->
            assertThat(quorate.succeed("message find --id letter-1"))
                .containsSubsequence("dead letter", "has no queue", "(dead_letter_unroutable)")
                .doesNotContain("dropped"));

    quorate.succeed("trash drop letters --all --cause dead_letter_unroutable");
    awaitMetric("dead_letter_unroutable", 0);
    assertThat(problemOf("letters")).doesNotContain("trash");
    assertThat(entries("letters")).as("the purge").hasSize(1);
  }

  @Test
  void aReusedNumberEndsItsStoryInTheTrashAndARepetitionRaisesNoAlarm() throws Exception {
    declare("numbered", null, List.of());
    for (String id : List.of("first", "reused")) {
      Map<String, Object> own = Map.of("x-producer", "own", "x-sequence", 1);
      publish(
          "", "numbered", new BasicProperties.Builder().messageId(id).headers(own), List.of(id));
      Map<String, Object> meant =
          Map.of("x-producer", "meant", "x-sequence", 1, "x-producer-epoch", 1);
      publish("", "numbered", new BasicProperties.Builder().headers(meant), List.of("again"));
    }

    awaitProblem("numbered", "--cause number_reused");
    assertThat(entries("numbered")).hasSize(2);
    assertThat(problemOf("numbered")).doesNotContain("repeated");
    awaitAsserted(() -> assertThat(quorate.succeed("message find --id reused")).contains("trash"));
    runNamedCommand(quorate.succeed("message find --id reused"));
    assertThat(drain("numbered")).containsExactly("first", "again", "reused");
  }

  @Test
  void aLowerLimitIsNamedAndItsCommandWorksOnceThePolicyIsGone() throws Exception {
    declare("capped", null, numbers(10));
    api.succeed(
        "PUT", "policies/%2F/cap", "{\"pattern\":\"^capped$\",\"definition\":{\"max-length\":1}}");
    awaitProblem("capped", "9 messages of the queue are in the trash, because a limit (max-length");

    quorate.succeed("policy delete cap");
    runNamedCommand(problemOf("capped"));
    assertThat(drain("capped")).containsExactlyInAnyOrderElementsOf(numbers(10));
  }

  @Test
  void theUndoOfADeletionIsNoEntryOfTheBroker() throws Exception {
    declare("undone", Map.of("x-dead-letter-exchange", "nowhere"), List.of());
    fail("undone", "undone-1", false);
    awaitProblem("undone", "in the trash");
    String ofBroker = entries("undone").get(0).get("id").getAsString();

    assertThat(quorate.succeed("queue purge undone")).doesNotContain("--id " + ofBroker + "\n");
    assertThat(quorate.succeed("queue delete undone")).doesNotContain("--id " + ofBroker + "\n");

    awaitAsserted(
        () -> assertThat(quorate.succeed("cluster status")).contains("of queue 'undone' in vhost"));
    quorate.succeed("trash drop undone --all");
  }
}
