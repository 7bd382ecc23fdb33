package io.quorate.chaos.operate;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Requirements;
import io.quorate.chaos.everything.RabbitMqSource;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Migrations from a real RabbitMQ 3 with few channels, and from one without statistics. */
@Tag("migration")
class MigrationSourceIT {
  private static final Duration LIMIT = Duration.ofSeconds(120);
  private static final int CHANNELS = 16;
  private static final String VHOST = "source";

  @TempDir static Path directory;
  private static RabbitMq release3;
  private static RabbitMq withoutStatistics;
  private static Cluster cluster;
  private static ManagedBroker quorate;

  private RabbitMq source;
  private ManagedBroker rabbit;

  @BeforeAll
  static void start() throws Exception {
    release3 = start(RabbitMqSource.RELEASE_3_13, "channel_max = " + CHANNELS + "\n");
    withoutStatistics = start(RabbitMqSource.WITHOUT_STATISTICS, "");
    cluster =
        Cluster.start(
            ClusterOptions.named("sources").withNodes(1).with("bridge.allow", "127.0.0.1"));
    quorate = ManagedBroker.of(cluster);
  }

  private static RabbitMq start(RabbitMqSource kind, String lines) throws Exception {
    Requirements.check(RabbitMq.obstacle(kind));
    Path home = Files.createDirectory(directory.resolve(kind.label()));
    return RabbitMq.start(kind, home, "rabbitmq_shovel", lines, null);
  }

  @AfterEach
  void removeTheVirtualHost() throws Exception {
    if (quorate.send("POST", "migration/abort", "{'now':true}").statusCode() == 200) {
      awaitPhase("aborted");
    }
    rabbit.send("DELETE", "vhosts/" + VHOST, "");
    quorate.send("DELETE", "vhosts/" + VHOST, "");
  }

  @AfterAll
  static void stop() {
    try (RabbitMq first = release3;
        RabbitMq second = withoutStatistics;
        Cluster third = cluster) {
      if (cluster != null) {
        ClusterExtension.assertClean(cluster, "MigrationSourceIT");
      }
    }
  }

  @Test
  void aTieIsRefusedUntilThePrioritiesDiffer() throws Exception {
    use(release3);
    TiedPolicies ties = new TiedPolicies(rabbit, VHOST, 1, 12);

    assertThat(request("").statusCode()).isEqualTo(400);
    assertThat(ties.resolve(plan("harms"))).isPositive();

    startMigration("");
    finish();
    ties.assertKeptIn(quorate);
  }

  @Test
  void aPolicyOfQuorateAloneIsAHarmUnlessItIsTheOperators() throws Exception {
    use(release3);
    quorate.addVhost(VHOST);
    rabbit.call("PUT", "queues/" + VHOST + "/orders", "{'durable':true}");
    String policy = "{'pattern':'','apply-to':'queues','definition':{'max-length':5}}";
    quorate.call("PUT", "operator-policies/" + VHOST + "/cap", policy);
    assertThat(plan("harms")).isEmpty();
    assertThat(plan("warnings")).anyMatch(text -> text.matches("queue 'orders'.*'cap'.*"));

    quorate.call("PUT", "policies/" + VHOST + "/short", policy);

    assertThat(plan("harms"))
        .singleElement()
        .asString()
        .contains("queue 'orders'", "applies no policy", "'short'", "Delete");
  }

  @Test
  void theTypesComeOverAndAQueueInUseNeedsItsDeliveryLimit() throws Exception {
    use(release3);
    declare("old", Map.of());
    rabbit.call("PUT", "vhosts/" + VHOST, "{'default_queue_type':'quorum'}");
    declare("orders", Map.of());
    publish(rabbit, "orders", 1);
    await("the queue is named", () -> !plan("harms").isEmpty());
    assertThat(plan("harms")).singleElement().asString().contains("'orders'", "delivery-limit");
    rabbit.call(
        "PUT",
        "policies/" + VHOST + "/retries",
        "{'pattern':'orders','definition':{'delivery-limit':1000}}");

    startMigration("");

    try (Connection connection = quorate.connect(VHOST)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("orders", true, false, false, null);
      channel.queueDeclare("new", true, false, false, null);
    }
    assertThat(quorate.list("queues/" + VHOST))
        .extracting(
            queue -> queue.get("name").getAsString() + " " + queue.get("type").getAsString())
        .containsExactlyInAnyOrder("old classic", "orders quorum", "new quorum");
  }

  @Test
  void moreQueuesCrossThanAConnectionHasChannels() throws Exception {
    use(release3);
    int queues = 3 * CHANNELS;
    for (int i = 0; i < queues; i++) {
      declare("q" + i, Map.of());
      publish(rabbit, "q" + i, 1);
    }
    startMigration("");
    AtomicInteger received = new AtomicInteger();

    try (Connection connection = quorate.connect(VHOST)) {
      Channel channel = connection.createChannel();
      for (int i = 0; i < queues; i++) {
        channel.basicConsume("q" + i, true, (tag, one) -> received.incrementAndGet(), tag -> {});
      }
      await("all messages have come over", () -> received.get() == queues);
    }
  }

  @Test
  void anAbortReachesAQuorumQueueWithASingleActiveConsumer() throws Exception {
    use(release3);
    declare(
        "ordered",
        Map.of("x-queue-type", "quorum", "x-single-active-consumer", true, "x-expires", 600_000));
    startMigration("");
    publish(quorate, "ordered", 20);

    quorate.call("POST", "migration/abort", "{'force':true}");

    awaitPhase("aborted");
    try (Connection connection = rabbit.connect(VHOST)) {
      assertThat(connection.createChannel().messageCount("ordered")).isEqualTo(20);
    }
  }

  /** With so many queues, the migration asks RabbitMQ only for those that are in use. */
  @Test
  void aLargeBrokerStillMirrorsAndServesItsPollers() throws Exception {
    use(release3);
    try (Connection connection = rabbit.connect(VHOST)) {
      Channel channel = connection.createChannel();
      for (int i = 0; i < 600; i++) {
        channel.queueDeclare("q" + i, true, false, false, null);
      }
      startMigration("");

      channel.queueDeclare("late", true, false, false, null);
      channel.queueBind("q1", "amq.fanout", "");
      await(
          "the new definitions have come over",
          () ->
              quorate.list("queues/" + VHOST, "name").contains("late")
                  && quorate.list("bindings/" + VHOST, "source").contains("amq.fanout"));

      publish(quorate, "q7", 1);
      await(
          "the message follows the poller",
          () -> {
            Await.pause(Duration.ofMillis(200));
            return channel.basicGet("q7", true) != null;
          });
    }
  }

  @Test
  void withoutStatisticsThePlanAsksTheQueuesAndSaysWhatItCannotSee() throws Exception {
    use(withoutStatistics);
    String policy = "{'pattern':'jobs','apply-to':'queues','definition':{'max-length':%d}}";
    rabbit.call("PUT", "operator-policies/" + VHOST + "/a", policy.formatted(1_000));
    rabbit.call("PUT", "operator-policies/" + VHOST + "/b", policy.formatted(2_000));
    try (Connection connection = rabbit.connect(VHOST)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("jobs", true, false, true, null);
      channel.basicQos(1);
      channel.basicConsume("jobs", false, (tag, one) -> {}, tag -> {});
      publish(rabbit, "jobs", 500);

      assertThat(quorate.send("PUT", "migration", "{'url':'%s'}".formatted(source.api())).body())
          .contains("collects no statistics", "--amqp");
      assertThat(plan("warnings"))
          .anyMatch(text -> text.contains("cannot see clients of AMQP 1.0"));
      assertThat(plan("harms"))
          .anyMatch(text -> text.contains("'jobs'") && text.contains("deletes the backlog"))
          .anyMatch(
              text -> text.contains("'jobs'") && text.contains("operator policies 'a' and 'b'"))
          .anyMatch(text -> text.contains("client guest@") && text.contains("no application uses"));
    }
  }

  @Test
  void withoutStatisticsTheFinishWaitsForClientsButNotForItself() throws Exception {
    use(withoutStatistics);
    rabbit.call("PUT", "users/mover", "{'password':'secret','tags':'administrator'}");
    rabbit.permit(VHOST, "mover");
    rabbit.permit("%2F", "mover");
    declare("jobs", Map.of());
    publish(rabbit, "jobs", 300);
    startMigration(",'user':'mover','password':'secret'");
    AtomicInteger received = new AtomicInteger();

    try (Connection moved = quorate.connect(VHOST)) {
      moved
          .createChannel()
          .basicConsume("jobs", true, (tag, one) -> received.incrementAndGet(), tag -> {});
      await("the backlog has come over", () -> received.get() == 300);
      try (Connection unused = rabbit.connect(VHOST)) {
        await("the client is listed", () -> rabbit.list("connections", "user").contains("guest"));
        assertThat(quorate.send("POST", "migration/finish", "{}").body()).contains("guest@");
      }
      await(
          "the finish begins",
          () -> quorate.send("POST", "migration/finish", "{}").statusCode() == 200);
      awaitPhase("finished");
    }
  }

  private void use(RabbitMq chosen) throws Exception {
    source = chosen;
    rabbit = ManagedBroker.of(chosen);
    rabbit.addVhost(VHOST);
  }

  private void declare(String queue, Map<String, Object> arguments) throws Exception {
    try (Connection connection = rabbit.connect(VHOST)) {
      connection.createChannel().queueDeclare(queue, true, false, false, arguments);
    }
  }

  private static void publish(ManagedBroker broker, String queue, int count) throws Exception {
    try (Connection connection = broker.connect(VHOST)) {
      Channel channel = connection.createChannel();
      channel.confirmSelect();
      for (int i = 0; i < count; i++) {
        channel.basicPublish("", queue, MessageProperties.PERSISTENT_BASIC, new byte[1]);
      }
      channel.waitForConfirmsOrDie(LIMIT.toMillis());
    }
  }

  private HttpResponse<String> request(String more) throws Exception {
    return quorate.send("PUT", "migration", body(more));
  }

  private String body(String more) {
    return "{'url':'%s','amqp_url':'amqp://127.0.0.1:%d'%s}"
        .formatted(source.api(), source.amqpPort, more);
  }

  private void startMigration(String more) throws Exception {
    quorate.call("PUT", "migration", body(more));
  }

  private List<String> plan(String list) throws Exception {
    JsonObject plan = quorate.call("PUT", "migration", body(",'plan':true")).getAsJsonObject();
    return plan.getAsJsonArray(list).asList().stream().map(text -> text.getAsString()).toList();
  }

  private static void finish() throws Exception {
    quorate.call("POST", "migration/finish", "{'force':true}");
    awaitPhase("finished");
  }

  private static void awaitPhase(String phase) {
    await(
        "it is " + phase,
        () ->
            quorate
                .call("GET", "migration", "")
                .getAsJsonObject()
                .get("phase")
                .getAsString()
                .equals(phase));
  }

  private static void await(String what, Callable<Boolean> condition) {
    Await.until(what, LIMIT, condition, () -> quorate.send("GET", "migration", "").body());
  }
}
