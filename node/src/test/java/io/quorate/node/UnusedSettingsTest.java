package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.rabbitmq.client.Channel;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A queue shows which settings apply. Those that do nothing are shown too, and are no problem. */
@Tag("admin")
@Timeout(180)
class UnusedSettingsTest extends ThreeNodeFixture {

  /** Another node's catalog could still lack the latest change. */
  @BeforeAll
  void useTheNodeOfTheClient() {
    api = new ApiCalls(nodes.api(1), "guest:guest");
    quorate = new CommandCalls(nodes.node(1));
  }

  private List<String> unusedIn(String queue) throws Exception {
    JsonObject shown = api.get("queues/%2F/" + queue);
    assertThat(shown.get("problem").getAsString()).isEmpty();
    return shown.getAsJsonArray("settings_without_effect").asList().stream()
        .map(JsonElement::getAsJsonObject)
        .map(
            one ->
                one.get("key").getAsString()
                    + (one.has("policy") ? " of " + one.get("policy").getAsString() : "")
                    + ": "
                    + one.get("reason").getAsString())
        .toList();
  }

  private List<String> unusedOf(Map<String, Object> arguments) throws Exception {
    String queue = "declared";
    channel.queueDeclare(queue, true, false, false, arguments);
    List<String> unused = unusedIn(queue);
    channel.queueDelete(queue); // the doctor names only so many settings
    return unused;
  }

  private String setPolicy(String words) {
    return quorate.succeed("policy set " + words);
  }

  @Test
  void theKeysOfTenantsSayWhatTheyLack() throws Exception {
    assertThat(
            unusedOf(
                Map.of(
                    "x-tenant-key", "routing-key", "x-tenant-max-unacked", 2, "x-max-unacked", 9)))
        .isEmpty();
    assertThat(unusedOf(Map.of("x-tenant-max-length", 5)))
        .containsExactly("x-tenant-max-length: the queue has no valid tenant-key");
    assertThat(
            unusedOf(
                Map.of(
                    "x-tenant-key", "routing-key", "x-tenant-max-unacked", 9, "x-max-unacked", 2)))
        .containsExactly("x-tenant-max-unacked: max-unacked is lower");
    setPolicy("turns ^declared$ tenant-key=header:customer");
    try {
      assertThat(unusedOf(Map.of("x-message-groups", true)))
          .containsExactly(
              "tenant-key of turns: the queue has message groups, which take turns in place of tenants");
      assertThat(unusedOf(Map.of("x-last-value", true)))
          .containsExactly(
              "tenant-key of turns: a queue that keeps only last values has no tenants");
    } finally {
      api.succeed("DELETE", "policies/%2F/turns", "");
    }
  }

  @Test
  void settingsThatWorkTogetherAreNotListed() throws Exception {
    assertThat(
            unusedOf(
                Map.of(
                    "x-delayed-retry-type",
                    "all",
                    "x-delayed-retry-min",
                    100,
                    "x-delayed-retry-max",
                    900,
                    "x-dead-letter-exchange",
                    "",
                    "x-dead-letter-routing-key",
                    "dead",
                    "x-dead-letter-strategy",
                    "at-least-once",
                    "x-max-length",
                    5,
                    "x-overflow",
                    "reject-publish-dlx",
                    "x-consumer-timeout",
                    0,
                    "x-delivery-limit",
                    -1)))
        .isEmpty();
    assertThat(
            unusedOf(
                Map.of(
                    "x-message-deduplication",
                    true,
                    "x-cache-size",
                    5,
                    "x-deduplication-header",
                    "id",
                    "x-message-groups",
                    true,
                    "x-single-active-consumer",
                    true,
                    "x-delayed-retry-type",
                    "all",
                    "x-delayed-retry-min",
                    100,
                    "x-delayed-retry-multiplier",
                    2,
                    "x-queue-leader-locator",
                    "balanced",
                    "team",
                    "billing")))
        .isEmpty();
  }

  @Test
  void retriesNeedATypeAndAMinimum() throws Exception {
    assertThat(unusedOf(Map.of("x-delayed-retry-type", "all", "x-delayed-retry-max", 9)))
        .containsExactly(
            "x-delayed-retry-max: the queue has no delayed-retry-min",
            "x-delayed-retry-type: the queue has no delayed-retry-min");
    assertThat(unusedOf(Map.of("x-delayed-retry-min", 9)))
        .containsExactly("x-delayed-retry-min: the queue has no delayed-retry-type");
    assertThat(unusedOf(Map.of("x-delayed-retry-min", 9, "x-delayed-retry-type", "disabled")))
        .containsExactly("x-delayed-retry-min: delayed-retry-type is 'disabled'");
    assertThat(
            unusedOf(
                Map.of(
                    "x-delayed-retry-min",
                    9,
                    "x-delayed-retry-type",
                    "all",
                    "x-delivery-limit",
                    0)))
        .contains("x-delayed-retry-min: a delivery-limit of 0 allows no retry");
  }

  @Test
  void aPartOfThePausesHasNoRoom() throws Exception {
    Map<String, Object> pauses =
        Map.of(
            "x-delayed-retry-type",
            "failed",
            "x-delayed-retry-min",
            9,
            "x-delayed-retry-max",
            8,
            "x-delayed-retry-multiplier",
            2,
            "x-delayed-retry-jitter",
            0.5);

    assertThat(unusedOf(pauses))
        .containsExactly(
            "x-delayed-retry-jitter: every pause is as long as delayed-retry-max",
            "x-delayed-retry-min: delayed-retry-max is lower",
            "x-delayed-retry-multiplier: every pause is as long as delayed-retry-max",
            "x-delayed-retry-type: the virtual host counts all requeues (retry-counts), so it acts"
                + " as 'all'");
    assertThat(unusedOf(Map.of("x-delayed-retry-multiplier", 2)))
        .containsExactly("x-delayed-retry-multiplier: the queue has no delayed-retry-type");
  }

  @Test
  void aTypeOfRetriesWorksIfOnlyFailuresCount() throws Exception {
    api.succeed(
        "POST", "definitions", "{'vhosts': [{'name': 'newer', 'retry_counts': 'failures'}]}");
    String policy = "p ^q delayed-retry-type=returned delayed-retry-min=9 delivery-limit=0 --plan";

    assertThat(setPolicy(policy + " --vhost newer")).doesNotContain("no effect");
    assertThat(setPolicy(policy)).contains("allows no retry");
  }

  @Test
  void otherSettingsLackWhatTheyNeed() throws Exception {
    assertThat(
            unusedOf(Map.of("x-dead-letter-strategy", "at-least-once", "x-overflow", "drop-head")))
        .containsExactly(
            "x-dead-letter-strategy: the queue has no dead-letter-exchange",
            "x-overflow: the queue has neither max-length nor max-length-bytes");
    assertThat(unusedOf(Map.of("x-max-length", 1, "x-overflow", "reject-publish-dlx")))
        .containsExactly(
            "x-overflow: the queue has no dead-letter-exchange, so it acts as reject-publish");
    assertThat(unusedOf(Map.of("x-dead-letter-exchange", "nowhere")))
        .containsExactly("x-dead-letter-exchange: there is no exchange 'nowhere'");
    assertThat(unusedOf(Map.of("x-message-groups", true, "x-single-active-consumer", true)))
        .containsExactly(
            "x-message-groups: the single active consumer gets the messages of all groups");
    assertThat(unusedOf(Map.of("x-queue-type", "stream", "x-consumer-timeout", 5)))
        .containsExactly("x-consumer-timeout: the readers of a stream have no timeout");
    assertThat(unusedOf(Map.of("x-queue-mode", "lazy")))
        .containsExactly("x-queue-mode: it only tunes RabbitMQ");
  }

  @Test
  void aWindowWorksBehindADeduplicatingExchange() throws Exception {
    channel.exchangeDeclare(
        "unique", "x-message-deduplication", true, false, Map.of("x-cache-size", 9));
    channel.exchangeDeclare("unique.next", "fanout", true);
    channel.queueDeclare("window", true, false, false, Map.of("x-cache-ttl", 1_000));
    channel.queueBind("window", "unique.next", "");
    assertThat(unusedIn("window"))
        .containsExactly("x-cache-ttl: message-deduplication is not true");

    channel.exchangeBind("unique.next", "unique", "");

    assertThat(unusedIn("window")).isEmpty();
  }

  @Test
  void namesAndValuesAreMistaken() throws Exception {
    assertThat(
            unusedOf(
                Map.of(
                    "x-mesage-ttl", 5,
                    "max_length", 5,
                    "x-retries", 5,
                    "x-history-stream", "s",
                    "x-consumer-timeout", "60000")))
        .containsExactly(
            "max_length: queues have no such argument (did you mean x-max-length?)",
            "x-consumer-timeout: its value is not an integer from 0 to 315360000000 (milliseconds)",
            "x-history-stream: only a policy can set history-stream",
            "x-mesage-ttl: queues have no such argument (did you mean x-message-ttl?)",
            "x-retries: queues have no such argument");
    assertThat(unusedOf(Map.of("x-queue-type", "quorum", "x-delivery-limit", "3")))
        .containsExactly("x-delivery-limit: its value is not an integer");
    assertThat(unusedOf(Map.of("x-consumer-timeout", -1))).hasSize(1);
  }

  @Test
  void aPolicyCompletesOrOverridesArguments() throws Exception {
    channel.queueDeclare(
        "merged",
        true,
        false,
        false,
        Map.of(
            "x-delayed-retry-min",
            9,
            "x-max-length",
            50,
            "x-message-ttl",
            7,
            "x-expires",
            900_000));

    assertThat(
            setPolicy(
                "merge ^merged$ delayed-retry-type=all max-length=10 message-ttl=8 expires=900000"))
        .contains(
            "message-ttl has no effect in queue 'merged', because the argument x-message-ttl");
    assertThat(unusedIn("merged"))
        .containsExactly(
            "x-max-length: policy 'merge' has a lower limit",
            "message-ttl of merge: the argument x-message-ttl has a lower limit");

    assertThat(setPolicy("cap ^merged$ max-length=5 message-ttl=99 --operator"))
        .doesNotContain("no effect");
    assertThat(unusedIn("merged"))
        .containsExactly(
            "x-max-length: policy 'merge' has a lower limit",
            "max-length of merge: operator policy 'cap' has a lower limit",
            "message-ttl of merge: the argument x-message-ttl has a lower limit");
    assertThat(setPolicy("second ^merged$ max-length=1 --plan"))
        .contains("the policy has no effect in queue 'merged', because policy 'merge' comes first");
  }

  @Test
  void aClassicAndAQuorumQueueDoWhatTheirSettingsSay() throws Exception {
    setPolicy("full ^full max-length=10 overflow=drop-head");
    for (String type : List.of("classic", "quorum")) {
      String queue = "full." + type;
      channel.queueDeclare(
          queue,
          true,
          false,
          false,
          Map.of("x-queue-type", type, "x-max-length", 3, "x-overflow", "reject-publish"));
      try (Channel publishing = connection.createChannel()) {
        publishing.confirmSelect();
        for (byte number = 1; number <= 5; number++) {
          publishing.basicPublish("", queue, null, new byte[] {number});
          publishing.waitForConfirms();
        }
      }
      awaitAsserted(() -> assertThat(channel.messageCount(queue)).isEqualTo(3));
    }

    assertThat(channel.basicGet("full.classic", true).getBody()).containsExactly(1);
    assertThat(quorate.succeed("queue show full.classic"))
        .contains(
            "Setting: max-length=3 (argument)",
            "Unused: max-length=10 (policy 'full') is overridden, because the argument x-max-length"
                + " has a lower limit",
            "Setting: overflow=reject-publish (argument)");
    assertThat(channel.basicGet("full.quorum", true).getBody()).containsExactly(3);
    assertThat(api.get("queues/%2F/full.quorum").get("settings").toString().replace('"', '`'))
        .contains(
            "{`key`:`delivery-limit`,`value`:20,`origin`:`queue_type`,`state`:`applies`}",
            "{`key`:`overflow`,`value`:`drop-head`,`origin`:`policy`,`policy`:`full`,`state`:`applies`}",
            "`state`:`overridden`,`reason`:`policy 'full' comes first in a quorum queue`");
  }

  @Test
  void aUserWhoMayNotListPoliciesLearnsOnlyWhatAQueueGetsFromThem() throws Exception {
    api.succeed(
        "PUT",
        "users/clerk",
        "{'password_hash':'%s','tags':'monitoring'}".formatted(ApiCalls.quickHash("x")));
    api.succeed("PUT", "permissions/%2F/clerk", "{'configure':'','write':'','read':''}");
    ApiCalls clerk = new ApiCalls(nodes.api(1), "clerk:x");
    channel.queueDeclare("veiled.jobs", true, false, false, Map.of());
    channel.exchangeDeclare("veiled.in", "direct", true);
    setPolicy("own ^veiled max-length=777 message-ttl=60000 --apply-to all");
    setPolicy("misfit ^veiled.jobs max-age=7D --priority 9");
    api.succeed(
        "PUT",
        "operator-policies/%2F/cap",
        "{'pattern':'^veiled','apply-to':'queues','definition':{'max-length':555}}");
    String settings = "queues/%2F/veiled.jobs?columns=settings,settings_without_effect";
    String matches = "quorate/v1/policies/%2F/matches?name=trial&pattern=%5Eveiled";

    assertThat(api.get(settings).toString()).contains("555", "60000", "777", "misfit");
    assertThat(clerk.get(settings).toString())
        .contains("555", "60000")
        .doesNotContain("777", "misfit");
    assertThat(api.get(matches).toString()).contains("'own'", "\"queue_count\":0");
    assertThat(clerk.get(matches).toString())
        .contains(
            "\"queues\":[\"veiled.jobs\"]",
            "\"passed_over\":[]",
            "\"ties\":[]",
            "\"displaced\":[]");
    assertThat(api.get("exchanges/%2F/veiled.in").has("policy")).isTrue();
    assertThat(clerk.get("exchanges/%2F/veiled.in").has("policy")).isFalse();
    channel.queueDelete("veiled.jobs"); // the doctor names only so many settings
  }

  @Test
  void aPolicySaysWhereItWillApply() throws Exception {
    for (String queue : List.of("reach.free", "reach.held", "reach.tied")) {
      channel.queueDeclare(queue, true, false, false, Map.of());
    }
    channel.queueDeclare("reach.stream", true, false, false, Map.of("x-queue-type", "stream"));
    channel.exchangeDeclare("reach.in", "direct", true);
    setPolicy("holder ^reach.held max-length=9 --priority 5");
    setPolicy("twin ^reach.tied max-length=9 --priority 1");
    String held =
        "the policy has no effect in queue 'reach.held', because policy 'holder' comes first";
    String skipped = "max-length has no effect in queue 'reach.stream', because streams lack it";
    String tie =
        "policy 'twin' has the same priority and also matches queue 'reach.tied', so 'new' applies"
            + " only because its name sorts first";

    JsonObject reach =
        api.get(
            "quorate/v1/policies/%2F/matches?name=new&pattern=%5Ereach&priority=1&keys=max-length");

    assertThat(reach.get("queues")).hasToString("[\"reach.free\",\"reach.tied\"]");
    assertThat(reach.get("exchanges")).hasToString("[\"reach.in\"]");
    assertThat(reach.get("passed_over").toString()).contains(held, skipped);
    assertThat(reach.get("ties").toString()).contains(tie);
    String words = "new ^reach max-length=9 --priority 1 --apply-to all";
    assertThat(setPolicy(words + " --plan"))
        .contains(
            "applies to 2 queues and 1 exchange",
            "queues: reach.free, reach.tied",
            held,
            skipped,
            tie);
    setPolicy(words);
    assertThat(api.get("exchanges/%2F/reach.in").get("policy").getAsString()).isEqualTo("new");
    assertThat(quorate.succeed("exchange list")).contains("reach.in direct durable new");
    assertThat(quorate.succeed("policy delete new --plan"))
        .contains("which applies to 2 queues and 1 exchange", "exchanges: reach.in");
  }

  @Test
  void aPolicyNamesThePoliciesThatItDisplaces() throws Exception {
    channel.queueDeclare("ousted.new", true, false, false, Map.of());
    setPolicy("dl ^ousted. dead-letter-exchange=amq.fanout max-length=5");
    String words = "big ^ousted max-length=9 --priority 5";
    String loss =
        "it displaces policy 'dl' in queue 'ousted.new', which turns off dead-letter-exchange"
            + " there";

    assertThat(setPolicy(words + " --plan")).contains(loss);
    assertThat(setPolicy(words)).contains(loss);

    assertThat(setPolicy(words)).doesNotContain("displaces");
    assertThat(quorate.succeed("queue show ousted.new"))
        .contains(
            "dead-letter-exchange=amq.fanout (policy 'dl') is overridden, because policy 'big'"
                + " comes first");
  }

  @Test
  void aKeyThatTheTypeLacksRulesThePolicyOut() throws Exception {
    channel.queueDeclare("mixed.queue", true, false, false, Map.of());
    channel.queueDeclare("mixed.stream", true, false, false, Map.of("x-queue-type", "stream"));

    assertThat(setPolicy("mixed ^mixed max-age=1D message-ttl=5 max-length-bytes=99"))
        .contains(
            "max-age has no effect in queue 'mixed.queue', because only streams have it",
            "message-ttl has no effect in queue 'mixed.stream', because streams lack it");
    assertThat(unusedIn("mixed.stream"))
        .containsExactly(
            "message-ttl of mixed: streams lack it, so the whole policy passes over them");
    assertThat(quorate.succeed("queue show mixed.queue"))
        .contains("max-age=1D (policy 'mixed') has no effect, because only streams have it");

    setPolicy("first ^mixed.queue max-length=9 --priority 1");
    assertThat(unusedIn("mixed.queue")).isEmpty();
  }

  @Test
  void aPolicyWithoutQueuesIsJudgedByItself() {
    assertThat(
            setPolicy("early ^none ha-mode=all dead-letter-routing-key=k history-stream=h --plan"))
        .contains(
            "dead-letter-routing-key has no effect in a queue without arguments, because the queue"
                + " has no dead-letter-exchange",
            "because it only tunes RabbitMQ",
            "because there is no stream 'h'");
    assertThat(
            setPolicy("early ^none alternate-exchange=a max-length=1 --apply-to exchanges --plan"))
        .contains("max-length has no effect, because the policy applies only to exchanges")
        .doesNotContain("alternate-exchange");
  }

  @Test
  void theDoctorNamesThemAsInformation() throws Exception {
    channel.queueDeclare("doctor.typo", true, false, false, Map.of("x-max-lenght", 5));
    channel.queueDeclare("doctor.right", true, false, false, Map.of());
    try (Channel consuming = connection.createChannel()) {
      consuming.basicConsume(
          "doctor.typo", false, Map.of("x-consumer-timeout", "5m"), (tag, one) -> {}, tag -> {});
      consuming.basicConsume(
          "doctor.right", false, Map.of("x-consumer-timeout", 5_000), (tag, one) -> {}, tag -> {});

      awaitAsserted(
          () ->
              assertThat(new CommandCalls(nodes.node(3)).fail("doctor"))
                  .contains(
                      "info: x-max-lenght has no effect in these queues, because queues have no"
                          + " such argument (did you mean x-max-length?): 'doctor.typo' in '/'",
                      "or because they read a stream: 'doctor.typo' in '/'")
                  .doesNotContain("doctor.right"));
      assertThat(new ApiCalls(nodes.api(3), "guest:guest").succeed("GET", "consumers", ""))
          .as("another node knows the timeout that has an effect")
          .contains("\"consumer_timeout\":5000");
    }
  }
}
