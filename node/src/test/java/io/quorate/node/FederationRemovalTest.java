package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.testing.Polling;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The removed link of a federated exchange empties its queue upstream before it deletes it. */
@Tag("shovels")
class FederationRemovalTest {

  private static final int MESSAGES = 30;

  @TempDir static Path directory;
  private static TestNodes paris;
  private static TestNodes london;
  private static int count;

  private final String name = "f" + ++count;
  private TestNodes upstream = paris;

  @BeforeAll
  static void start() throws Exception {
    paris = start("paris");
    london = start("london");
  }

  private static TestNodes start(String cluster) throws Exception {
    return TestNodes.start(
        directory.resolve(cluster),
        1,
        Map.of("cluster.display-name", cluster, "bridge.allow", "127.0.0.1"));
  }

  @AfterAll
  static void stop() {
    london.close();
    paris.close();
  }

  /** With a time to live the link has no transit queue, and it holds a small backlog itself. */
  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '"',
      value = {
        "policy; false; 'prefetch-count':2",
        "upstream; false; 'prefetch-count':100",
        "priority; false; 'prefetch-count':2,'message-ttl':86400000,'queue-type':'quorum'",
        "policy; false; 'prefetch-count':100,'message-ttl':86400000",
        "address; false; 'prefetch-count':100",
        "policy; true; 'prefetch-count':2",
        "upstream; true; 'prefetch-count':100"
      })
  void theBacklogArrivesAndNothingLater(String change, boolean isLocal, String keys)
      throws Exception {
    upstream = isLocal ? london : paris;
    federateWithBacklog(keys);

    switch (change) {
      case "policy" -> api(london).succeed("DELETE", "policies/%2F/" + name, "");
      case "upstream" -> deleteUpstream();
      case "address" -> putUpstream("amqp://", keys);
      default ->
          api(london)
              .succeed(
                  "PUT",
                  "policies/%2F/" + name + "-higher",
                  "{'pattern':'^%s$','priority':1,'apply-to':'exchanges',%s}"
                      .formatted(name, "'definition':{'alternate-exchange':'other'}"));
    }

    awaitInflow(false);
    publish(MESSAGES, 1);
    assertThat(links()).contains(name + "-up");
    assertBacklogArrives();
    deleteUpstream();
    Polling.await(() -> !links().contains(name + "-up"));
  }

  @Test
  void theBacklogArrivesAfterARestart() throws Exception {
    federateWithBacklog("'prefetch-count':2");
    deleteUpstream();
    awaitInflow(false);

    london.close();
    london = start("london");

    assertBacklogArrives();
  }

  @Test
  void aPausedUpstreamHoldsTheBacklogUntilItIsResumed() throws Exception {
    federateWithBacklog("'prefetch-count':2");
    CommandCalls commands = new CommandCalls(london.node(1));
    commands.succeed("bridge pause " + name + " --kind federation-upstream");
    api(london).succeed("DELETE", "policies/%2F/" + name, "");
    awaitInflow(false);
    assertThat(links()).contains("paused");

    commands.succeed("bridge resume " + name + " --kind federation-upstream");

    assertBacklogArrives();
  }

  @Test
  void theQueueOfADeletedExchangeStaysForALaterLink() throws Exception {
    federateWithBacklog("'prefetch-count':2");
    api(london).succeed("DELETE", "exchanges/%2F/" + name, "");
    awaitInflow(false);
    Polling.await(() -> !links().contains(name + "-up"));
    api(london).succeed("DELETE", "policies/%2F/" + name, "");

    declareExchange();
    putPolicy();
    awaitInflow(true);
    deleteUpstream();

    api(london).succeed("DELETE", "policies/%2F/full", "");
    Polling.await(() -> !hasQueueUpstream());
    try (Connection connection = london.connect(1)) {
      assertThat(ShovelFixture.receive(connection.createChannel(), name, MESSAGES))
          .containsExactlyInAnyOrderElementsOf(ShovelFixture.numbers(MESSAGES));
    }
  }

  @Test
  void theEmptyQueueOfADeletedExchangeIsDeleted() throws Exception {
    federate("'prefetch-count':2");
    api(london).succeed("DELETE", "exchanges/%2F/" + name, "");
    Polling.await(() -> !hasQueueUpstream() && !links().contains(name + "-up"));
  }

  @Test
  void withoutCleanupTheQueueGoesOnCollecting() throws Exception {
    federate("'message-ttl':86400000,'resource-cleanup-mode':'never'");
    deleteUpstream();
    Polling.await(() -> !links().contains(name + "-up"));

    publish(0, MESSAGES);

    try (Connection connection = upstream.connect(1)) {
      Channel channel = connection.createChannel();
      String queue = "federation: %s-up -> london:%s".formatted(name, name);
      Polling.await(() -> channel.messageCount(queue) > 0);
    }
  }

  private void assertBacklogArrives() throws Exception {
    api(london).succeed("DELETE", "policies/%2F/full", "");
    Polling.await(() -> !hasQueueUpstream());
    try (Connection connection = london.connect(1)) {
      Channel channel = connection.createChannel();
      assertThat(channel.messageCount(name)).isEqualTo(MESSAGES);
      assertThat(ShovelFixture.receive(channel, name, MESSAGES))
          .containsExactlyInAnyOrderElementsOf(ShovelFixture.numbers(MESSAGES));
    }
  }

  private void federateWithBacklog(String keys) throws Exception {
    api(london)
        .succeed(
            "PUT",
            "policies/%2F/full",
            "{'pattern':'^%s$','apply-to':'queues',%s}"
                .formatted(name, "'definition':{'max-length':0,'overflow':'reject-publish'}"));
    federate(keys);
    publish(0, MESSAGES);
  }

  private void federate(String keys) throws Exception {
    api(london).succeed("PUT", "queues/%2F/" + name, "{'durable':true}");
    api(upstream).succeed("PUT", "exchanges/%2F/" + name + "-up", "{'type':'fanout'}");
    declareExchange();
    putUpstream(uri(), keys);
    putPolicy();
    awaitInflow(true);
  }

  private void declareExchange() throws Exception {
    api(london).succeed("PUT", "exchanges/%2F/" + name, "{'type':'fanout','durable':true}");
    api(london).succeed("POST", "bindings/%2F/e/" + name + "/q/" + name, "{}");
  }

  private void putPolicy() throws Exception {
    api(london)
        .succeed(
            "PUT",
            "policies/%2F/" + name,
            "{'pattern':'^%s$','definition':{'federation-upstream':'%s'},'apply-to':'exchanges'}"
                .formatted(name, name));
  }

  private String uri() {
    return upstream.equals(london)
        ? "amqp://"
        : "amqp://guest:guest@127.0.0.1:" + paris.node(1).amqpPort();
  }

  private void putUpstream(String uri, String keys) throws Exception {
    api(london)
        .succeed(
            "PUT",
            "parameters/federation-upstream/%2F/" + name,
            "{'value':{'uri':'%s','exchange':'%s-up',%s}}".formatted(uri, name, keys));
  }

  private void deleteUpstream() throws Exception {
    api(london).send("DELETE", "parameters/federation-upstream/%2F/" + name, "");
  }

  private void awaitInflow(boolean isBound) throws Exception {
    String bindings = "exchanges/%2F/" + name + "-up/bindings/source";
    Polling.await(
        () -> api(upstream).succeed("GET", bindings, "").contains("federation") == isBound);
  }

  private boolean hasQueueUpstream() throws Exception {
    return api(upstream).succeed("GET", "queues?columns=name", "").contains(name + "-up");
  }

  private static String links() throws Exception {
    return api(london).succeed("GET", "federation-links", "");
  }

  private void publish(int first, int messages) throws Exception {
    try (Connection connection = upstream.connect(1)) {
      Channel channel = connection.createChannel();
      channel.confirmSelect();
      for (int i = first; i < first + messages; i++) {
        channel.basicPublish(name + "-up", "", null, Integer.toString(i).getBytes(UTF_8));
      }
      channel.waitForConfirmsOrDie(60_000);
    }
  }

  private static ApiCalls api(TestNodes nodes) {
    return new ApiCalls(nodes.api(1), "guest:guest");
  }
}
