package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.CatalogProposal;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeclareQueue;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.stream.StreamAge;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Declarations of streams, and the policies that they get. */
class StreamDefinitionsTest {

  private static final Map<String, Object> STREAM = Map.of("x-queue-type", "stream");

  private LocalCatalog catalog = VerdictTest.at(4);

  /** The log of release 0.1.0 has refused declarations, which took no id. */
  @Test
  void streamsThatWereRefusedBeforeTheUpgradeShiftNoIdInAReplay() {
    LocalCatalog replay = new LocalCatalog(queue -> {});
    List<CatalogProposal> log =
        Stream.of(
                stream("refused", Map.of()),
                policy("streams", false, Map.of("max-length-bytes", 1L)),
                VerdictTest.queue("first", Map.of()),
                new CatalogChange.PutQueueArguments(1, STREAM),
                new CatalogChange.PutMembership(Membership.NONE.withLevel(4)),
                stream("requested before the upgrade", Map.of()),
                VerdictTest.queue("second", Map.of()))
            .map(one -> CatalogProposal.newBuilder().setOperation(CatalogCodec.encode(one)).build())
            .toList();

    replay.applyProposals(1, log);
    replay.applyProposals(2, List.of(replay.propose(stream("log", Map.of()))));

    assertThat(replay.queues())
        .extracting(queue -> queue.ref().id() + " " + queue.name() + " " + queue.type())
        .containsExactlyInAnyOrder("1 first classic", "2 second classic", "3 log stream");
    assertThat(replay.policy(replay.queue(3), false)).isNull();
  }

  @Test
  void level1NamesTheUpgrade() {
    catalog = VerdictTest.at(1);
    assertThat(
            List.of(
                stream("log", Map.of("x-max-age", "1D")),
                policy("queues", false, Map.of("history-stream", "log")),
                policy("queues", false, Map.of("max-age", "1D"))))
        .allSatisfy(change -> assertThat(refusal(change)).contains("needs feature level 2"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "x-message-ttl",
        "x-expires",
        "x-max-length",
        "x-overflow",
        "x-dead-letter-exchange",
        "x-max-priority",
        "x-single-active-consumer",
        "x-delivery-limit",
        "x-queue-mode",
        "x-quorum-initial-group-size",
        "x-message-groups",
        "x-last-value"
      })
  void aStreamHasNoArgumentOfQueues(String name) {
    assertThat(refusal(stream("s", Map.of(name, 1))))
        .startsWith(
            "invalid arg '%s' for queue 's' in vhost '/' of queue type rabbit_stream_queue"
                .formatted(name));
  }

  @ParameterizedTest
  @CsvSource({
    "x-max-age, 7, invalid_max_age",
    "x-max-length-bytes, -1, invalid arg 'x-max-length-bytes'",
    "x-initial-cluster-size, 0, invalid arg 'x-initial-cluster-size'",
    "x-stream-max-segment-size-bytes, 3000000001, Exceeded max value for",
    "x-stream-filter-size-bytes, 15, Invalid value for  x-stream-filter-size-bytes",
    "x-stream-filter-size-bytes, 256, Invalid value for  x-stream-filter-size-bytes"
  })
  void invalidValuesAreRefused(String name, long value, String text) {
    assertThat(refusal(stream("s", Map.of(name, value)))).contains(text);
  }

  @ParameterizedTest
  @CsvSource({
    "s, false, false, false, 'non-durable'",
    "s, true, true, false, 'exclusive-owner'",
    "s, true, false, true, 'auto-delete'",
    "amq.gen-s, true, false, false, server-named"
  })
  void aStreamIsNotTemporary(
      String name, boolean durable, boolean exclusive, boolean autoDelete, String text) {
    assertThat(refusal(new DeclareQueue("/", name, durable, exclusive, autoDelete, "c", 0, STREAM)))
        .contains(text);
  }

  @ParameterizedTest
  @CsvSource({
    "1s, 1000",
    "010m, 600000",
    "2h, 7200000",
    "1D, 86400000",
    "1M, 2592000000",
    "1Y, 31536000000",
    "99999999999999999999999Y, 2305843009213693951",
    "0s, -1",
    "-1s, -1",
    "1d, -1",
    "1.5h, -1",
    "h, -1",
    "5, -1"
  })
  void ages(String text, long ms) {
    assertThat(StreamAge.parseMs(text)).isEqualTo(ms);
  }

  @Test
  void aRedeclarationRepeatsTheRetentionAndAQueueStaysAQueue() {
    accept(stream("s", Map.of("x-max-age", "1D")), VerdictTest.queue("q", Map.of()));

    accept(stream("s", Map.of("x-max-age", "1D", "x-stream-filter-size-bytes", 32)));
    assertThat(refusal(stream("s", Map.of()))).startsWith("inequivalent arg 'x-max-age'");
    assertThat(refusal(stream("q", Map.of()))).startsWith("inequivalent arg 'x-queue-type'");
    assertThat(refusal(new CatalogChange.PutQueueArguments(1, Map.of()))).contains("cannot change");
    assertThat(refusal(new CatalogChange.PutQueueArguments(2, STREAM))).contains("cannot change");
    assertThat(
            refusal(
                new CatalogChange.PutVhost(
                    new VhostDefinition("v", Map.of(), "", List.of(), "stream", 0))))
        .contains("expected classic or quorum");
  }

  @ParameterizedTest
  @ValueSource(strings = {"streams", "queues", "all"})
  void aPolicyWinsOverTheArgumentAndAnOperatorPolicyCapsBoth(String target) {
    accept(stream("s", Map.of("x-max-age", "2s", "x-max-length-bytes", 20)));
    assertThat(retention()).containsExactly(2_000L, 20L);

    accept(policy(target, false, Map.of("max-age", "1m", "max-length-bytes", 60L)));
    assertThat(retention()).containsExactly(60_000L, 60L);

    accept(policy(target, true, Map.of("max-age", "59s", "max-length-bytes", 61L)));
    assertThat(retention()).containsExactly(59_000L, 60L);

    accept(policy(target, true, Map.of("max-age", "1h", "max-length-bytes", 59L)));
    assertThat(retention()).containsExactly(60_000L, 59L);
  }

  @Test
  void aPolicyWithAKeyOfQueuesPassesOverStreams() {
    accept(stream("s", Map.of()), VerdictTest.queue("q", Map.of()));
    for (Map.Entry<String, ?> key :
        Map.of("message-ttl", 5L, "ha-mode", "all", "history-stream", "s").entrySet()) {
      accept(policy("all", false, Map.of(key.getKey(), key.getValue(), "max-length-bytes", 9L)));

      assertThat(catalog.settings(catalog.queue("/", "s")))
          .isEqualTo(QueueSettings.NONE.atLevel(catalog.membership().level()));
      assertThat(catalog.settings(catalog.queue("/", "q")).maxBytes()).isEqualTo(9);
    }
  }

  @Test
  void onlyAnOrdinaryPolicyGivesAQueueAHistory() {
    accept(VerdictTest.queue("q", Map.of("x-history-stream", "secret", "x-max-length", 1)));
    assertThat(catalog.settings(catalog.queue("/", "q")).historyStream()).isNull();

    accept(policy("queues", false, Map.of("history-stream", "s")));

    assertThat(catalog.settings(catalog.queue("/", "q")).historyStream()).isEqualTo("s");
    assertThat(refusal(policy("queues", true, Map.of("history-stream", "s"))))
        .contains("not a limit");
    assertThat(refusal(policy("queues", false, Map.of("history-stream", ""))))
        .contains("name of a");
    assertThat(refusal(policy("streams", false, Map.of("max-age", "soon")))).contains("such as 7D");
  }

  private List<Long> retention() {
    QueueSettings settings = catalog.settings(catalog.queue("/", "s"));
    return List.of(settings.maxAgeMs(), settings.maxBytes());
  }

  private String refusal(CatalogChange change) {
    RefusedException refusal = catalog.check(List.of(change)).get(0).refusal();
    return refusal == null ? "accepted" : refusal.getMessage();
  }

  private void accept(CatalogChange... changes) {
    assertThat(
            catalog.applyProposals(
                catalog.appliedIndex() + 1, Stream.of(changes).map(catalog::propose).toList()))
        .allMatch(CommandResult.Accepted.class::isInstance);
  }

  private static CatalogChange stream(String name, Map<String, Object> more) {
    Map<String, Object> arguments = new HashMap<>(STREAM);
    arguments.putAll(more);
    return VerdictTest.queue(name, arguments);
  }

  private static CatalogChange policy(String target, boolean isOperator, Map<String, Object> keys) {
    return new CatalogChange.PutPolicy(
        new PolicyDefinition("/", "p", isOperator, ".*", target, 0, keys));
  }
}
