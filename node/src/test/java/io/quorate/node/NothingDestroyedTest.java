package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a queue removes without its owner's rule is in the trash, and nothing else is. */
@Tag("queues")
@Timeout(180)
class NothingDestroyedTest extends ThreeNodeFixture {

  private void awaitEntry(String queue, String cause, int messages) {
    awaitAsserted(
        () ->
            assertThat(entries(queue))
                .map(NothingDestroyedTest::describe)
                .containsExactly(cause + " " + messages));
  }

  private static String describe(JsonObject entry) {
    return entry.get("cause").getAsString() + " " + entry.get("remaining").getAsLong();
  }

  private void awaitCount(String queue, long messages) {
    awaitAsserted(() -> assertThat(channel.messageCount(queue)).isEqualTo(messages));
  }

  private void rejectAll(String queue, int messages) throws Exception {
    for (int i = 0; i < messages; i++) {
      channel.basicReject(channel.basicGet(queue, false).getEnvelope().getDeliveryTag(), false);
    }
  }

  private void setPolicy(String queue, String definition) throws Exception {
    api.succeed(
        "PUT",
        "policies/%2F/" + queue,
        "{\"pattern\": \"^" + queue + "$\", \"definition\": " + definition + "}");
  }

  @Test
  void thePrefetchOfAWorkerThatKeepsCrashingReturnsWithNewAttempts() throws Exception {
    declare("crashing", Map.of("x-queue-type", "quorum"), numbers(50));
    for (int crash = 0; crash <= 20; crash++) {
      awaitCount("crashing", 50);
      try (Channel worker = connection.createChannel()) {
        for (int i = 0; i < 50; i++) {
          assertThat(worker.basicGet("crashing", false)).isNotNull();
        }
      }
    }
    awaitEntry("crashing", "delivery_limit", 50);
    assertThat(channel.messageCount("crashing")).isZero();

    quorate.succeed("trash restore crashing");
    assertThat(drain("crashing")).isEqualTo(numbers(50));
  }

  @Test
  void deadLettersThatNoQueueTakesReturnToTheirSource() throws Exception {
    channel.exchangeDeclare("unbound", "direct", true);
    channel.exchangeDeclare("full", "fanout", true);
    declare("small", Map.of("x-max-length", 0, "x-overflow", "reject-publish"), List.of());
    channel.queueBind("small", "full", "");
    for (String exchange : List.of("missing", "unbound", "full")) {
      String queue = "to." + exchange;
      declare(queue, Map.of("x-dead-letter-exchange", exchange), numbers(10));
      rejectAll(queue, 10);
      awaitEntry(
          queue, exchange.equals("full") ? "dead_letter_refused" : "dead_letter_unroutable", 10);
      quorate.succeed("trash restore " + queue);
      assertThat(drain(queue)).isEqualTo(numbers(10));
    }
  }

  @Test
  void anExpiredLetterOfACycleDoesNotExpireAgain() throws Exception {
    declare("circle", Map.of("x-dead-letter-exchange", ""), List.of());
    publish("", "circle", new BasicProperties.Builder().expiration("1"), numbers(3));
    awaitEntry("circle", "dead_letter_cycle", 3);

    quorate.succeed("trash restore circle");
    assertThat(drain("circle")).isEqualTo(numbers(3));
  }

  @Test
  void aLowerTimeToLiveIsUndoneOnlyAfterItsPolicyIsCorrected() throws Exception {
    setPolicy("aging", "{\"message-ttl\": 86400000}");
    declare("aging", null, numbers(100));
    setPolicy("aging", "{\"message-ttl\": 1}");
    awaitEntry("aging", "new_limit", 100);
    publish("", "aging", "came under the low limit");
    awaitCount("aging", 0);

    assertThat(quorate.fail("trash restore aging")).contains("message-ttl=1", "correct its policy");
    setPolicy("aging", "{\"message-ttl\": 3600000}");
    quorate.succeed("trash restore aging");
    assertThat(drain("aging")).isEqualTo(numbers(100));
  }

  @Test
  void aNewLengthLimitDestroysOnlyWhatCameUnderIt() throws Exception {
    declare("capped", null, numbers(3_000));
    setPolicy("capped", "{\"max-length\": 10}");
    awaitEntry("capped", "new_limit", 2_990);
    publish("", "capped", new BasicProperties.Builder(), numbers(30));
    awaitEntry("capped", "new_limit", 3_000);
    assertThat(drain("capped")).isEqualTo(numbers(30).subList(20, 30));

    assertThat(quorate.fail("trash restore capped")).contains("max-length=10");
    quorate.succeed("trash restore capped --to uncapped");
    assertThat(drain("uncapped")).isEqualTo(numbers(3_000));
  }

  @Test
  void theDeadLettersOfANewLimitOutlastTheLimitOfTheirQueue() throws Exception {
    declare("pay.dead", Map.of("x-max-length", 10), List.of());
    declare(
        "pay",
        Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "pay.dead"),
        numbers(100));
    setPolicy("pay", "{\"max-length\": 10}");
    awaitEntry("pay.dead", "new_limit", 80);
    assertThat(drain("pay.dead")).isEqualTo(numbers(90).subList(80, 90));

    rejectAll("pay", 10);
    awaitCount("pay.dead", 10);
    publish("", "pay.dead", "pushes out an ordinary dead letter");
    awaitCount("pay.dead", 10);
    quorate.succeed("trash restore pay.dead --to paid");
    assertThat(drain("paid")).isEqualTo(numbers(80));
  }

  @Test
  void aRestoreAfterHalfACorrectionReturnsToTheTrash() throws Exception {
    setPolicy("twice", "{\"message-ttl\": 86400000}");
    declare("twice", null, numbers(100));
    declare("twice.stream", STREAM, numbers(100));
    setPolicy("twice", "{\"message-ttl\": 1}");
    setPolicy("twice.stream", "{\"max-age\": \"1s\"}");
    awaitEntry("twice", "new_limit", 100);
    awaitEntry("twice.stream", "new_limit", 100);
    setPolicy("twice", "{\"message-ttl\": 2}");
    setPolicy("twice.stream", "{\"max-age\": \"2s\"}");

    for (String queue : List.of("twice", "twice.stream")) {
      quorate.succeed("trash restore " + queue);
      awaitAsserted(
          () ->
              assertThat(
                      entries(queue).stream()
                          .mapToLong(entry -> entry.get("remaining").getAsLong())
                          .sum())
                  .isEqualTo(100));
      quorate.succeed("policy delete " + queue);
      quorate.succeed("trash restore --all " + queue);
    }
    assertThat(drain("twice")).isEqualTo(numbers(100));
    assertThat(readStream("twice.stream")).isEqualTo(numbers(100));
  }

  @Test
  void expiredLettersAreNotRestoredBeforeTheyHaveARoute() throws Exception {
    declare("waiting", Map.of("x-message-ttl", 1, "x-dead-letter-exchange", "later"), numbers(5));
    awaitEntry("waiting", "dead_letter_unroutable", 5);
    assertThat(quorate.fail("trash restore waiting"))
        .contains("'later' is missing or has no binding");

    channel.exchangeDeclare("later", "fanout", true);
    declare("due", null, List.of());
    channel.queueBind("due", "later", "");
    quorate.succeed("trash restore waiting");
    awaitCount("due", 5);
  }

  private void expireIntoTrash(String queue, String exchange, String cause) throws Exception {
    declare(queue, Map.of("x-dead-letter-exchange", exchange), List.of());
    publish("", queue, new BasicProperties.Builder().expiration("1"), numbers(5));
    awaitEntry(queue, cause, 5);
  }

  @Test
  void lettersWithTheirOwnExpirationReachTheMendedRoute() throws Exception {
    expireIntoTrash("own", "own.x", "dead_letter_unroutable");
    assertThat(quorate.fail("trash restore own")).contains("'own.x' is missing or has no binding");

    channel.exchangeDeclare("own.x", "fanout", true);
    declare("own.due", null, List.of());
    channel.queueBind("own.due", "own.x", "");
    quorate.succeed("trash restore --all --cause dead_letter_unroutable own");
    awaitCount("own.due", 5);
    assertThat(drain("own.due")).isEqualTo(numbers(5));
  }

  @Test
  void lettersWithTheirOwnExpirationReachTheQueueThatRefusedThem() throws Exception {
    channel.exchangeDeclare("tight.x", "fanout", true);
    setPolicy("tight.due", "{\"max-length\": 5, \"overflow\": \"reject-publish\"}");
    declare("tight.due", null, numbers(5));
    channel.queueBind("tight.due", "tight.x", "");
    expireIntoTrash("tight", "tight.x", "dead_letter_refused");

    channel.queuePurge("tight.due");
    quorate.succeed("trash restore tight");
    awaitCount("tight.due", 5);
  }

  @Test
  void expiredLettersStayInAQueueThatWouldNotPassThemOn() throws Exception {
    expireIntoTrash("seen", "seen.x", "dead_letter_unroutable");
    quorate.succeed("trash restore seen --to seen.copy");
    assertThat(drain("seen.copy")).isEqualTo(numbers(5));

    expireIntoTrash("changed", "changed.x", "dead_letter_unroutable");
    channel.queueDelete("changed");
    declare("changed", null, List.of());
    quorate.succeed("trash restore changed --cause dead_letter_unroutable");
    assertThat(drain("changed")).isEqualTo(numbers(5));
  }

  @Test
  void aDelayQueueLacksAConsumerOnlyForMessagesThatNeverExpire() throws Exception {
    declare("delaying", Map.of("x-dead-letter-exchange", "nowhere"), List.of());
    publish("", "delaying", new BasicProperties.Builder().expiration("3600000"), numbers(2));
    awaitCount("delaying", 2);
    assertThat(quorate.succeed("queue show delaying")).doesNotContain("No consumer");

    expireIntoTrash("stuck", "nowhere", "dead_letter_unroutable");
    publish("", "stuck", "has no expiration");
    awaitAsserted(() -> assertThat(quorate.succeed("queue show stuck")).contains("No consumer"));
  }

  @Test
  void aReusedNumberKeepsItsMessage() throws Exception {
    declare("numbered", null, List.of());
    var own = new BasicProperties.Builder().headers(Map.of("x-producer", "app", "x-sequence", 1));
    publish("", "numbered", own, List.of("monday", "tuesday"));
    awaitEntry("numbered", "number_reused", 1);
    quorate.succeed("trash restore numbered");
    assertThat(drain("numbered")).containsExactly("monday", "tuesday");

    declare("repeating", null, List.of());
    own.headers(Map.of("x-producer", "app", "x-sequence", 1, "x-producer-epoch", 1));
    publish("", "repeating", own, List.of("once", "once"));
    awaitEntry("repeating", "repeated", 1);
  }

  @Test
  void whatWasAskedForLeavesNoEntry() throws Exception {
    declare("asked", Map.of("x-max-length", 5), numbers(20));
    awaitCount("asked", 5);
    rejectAll("asked", 5);
    setPolicy("asked", "{\"message-ttl\": 1}");
    publish("", "asked", "expires");
    awaitCount("asked", 0);

    declare("unkept", null, numbers(20));
    setPolicy("unkept", "{\"max-length\": 1, \"trash\": false}");
    awaitCount("unkept", 1);

    assertThat(entries("asked")).isEmpty();
    assertThat(entries("unkept")).isEmpty();
  }

  private void fillWithWaitingLetters(String queue) throws Exception {
    declare(
        queue,
        Map.of(
            "x-dead-letter-exchange", "nowhere",
            "x-dead-letter-strategy", "at-least-once",
            "x-overflow", "reject-publish"),
        numbers(5));
    rejectAll(queue, 5);
  }

  private List<String> remnants() {
    return Pattern.compile("amq[.]deleted-[0-9]+")
        .matcher(quorate.succeed("queue list"))
        .results()
        .map(MatchResult::group)
        .toList();
  }

  @Test
  void waitingDeadLettersOutlastTheirRemnantUnlessTheyAreErased() throws Exception {
    fillWithWaitingLetters("erased");
    quorate.succeed("queue delete erased --forever");
    assertThat(remnants()).isEmpty();
    for (String queue : List.of("erased.later", "owing")) {
      fillWithWaitingLetters(queue);
      channel.queueDelete(queue);
      quorate.succeed(
          "queue delete " + remnants().get(0) + (queue.equals("owing") ? "" : " --forever"));
    }

    awaitEntry("owing", "deleted", 5);
    assertThat(entries("erased")).isEmpty();
    assertThat(entries("erased.later")).allMatch(entry -> entry.get("remaining").getAsLong() == 0);
    quorate.succeed("trash restore owing");
    assertThat(drain("owing")).isEqualTo(numbers(5));
  }
}
