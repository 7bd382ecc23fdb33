package io.quorate.raftqueue.simulation.scale;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Enqueue;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.GetResult;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.queue.DeadLetter;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What has to happen in a queue although no client uses it, and what a queue keeps while it rests.
 */
class RestingQueuesTest {

  /** Longer than a queue stays awake, and than a follower counts it as changed. */
  private static final int REST_MS = 40_000;

  private static final int TIMER_MS = 100_000;

  private final LargeCluster cluster = new LargeCluster(3);

  private QueueRef declare(String name, Map<String, Object> arguments) {
    return cluster.await(cluster.declare(name, 0, arguments));
  }

  private QueueRef filled(String name, Map<String, Object> arguments, int messages) {
    QueueRef queue = declare(name, arguments);
    for (int i = 0; i < messages; i++) {
      assertThat(cluster.await(cluster.publish(queue))).isEqualTo(Outcome.ACCEPTED);
    }
    return queue;
  }

  private void failOverAfter(int ms) {
    cluster.pass(ms);
    cluster.kill(1);
    cluster.pass(3_000);
  }

  private QueueStats stats(QueueRef queue) {
    return cluster.await(cluster.client(0).requests().stats(queue));
  }

  private GetResult get(QueueRef queue) {
    return cluster.await(cluster.client(0).get(queue, false));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, REST_MS})
  void messagesExpire(int quietMs) {
    filled("queue", Map.of("x-message-ttl", TIMER_MS), 2);
    failOverAfter(quietMs);
    assertThat(cluster.messages(0)).isEqualTo(2);
    cluster.pass(TIMER_MS);
    assertThat(cluster.messages(0)).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, REST_MS})
  void aDelayedMessageIsNotCountedAsReady(int quietMs) {
    QueueRef queue = declare("queue", Map.of());
    cluster.await(cluster.publish(queue, Enqueue.newBuilder().setDelayMs(TIMER_MS)));
    failOverAfter(quietMs);
    assertThat(stats(new QueueRef(0, 0)).ready()).isZero();
    cluster.pass(TIMER_MS);
    assertThat(stats(new QueueRef(0, 0)).ready()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, REST_MS})
  void keysCountAndEnd(int quietMs) {
    QueueRef queue =
        declare("queue", Map.of("x-message-deduplication", true, "x-cache-ttl", TIMER_MS));
    Enqueue.Builder keyed = Enqueue.newBuilder();
    keyed.getKeysBuilder().addKeysBuilder().setHeader("x-deduplication-header");
    cluster.await(cluster.publish(queue, keyed.clone()));
    failOverAfter(quietMs);
    long withKey = cluster.residentBytes(0);
    cluster.pass(TIMER_MS + 3_000);
    assertThat(cluster.residentBytes(0)).isEqualTo(withKey - 128);
    cluster.await(cluster.publish(queue, keyed.clone()));
    cluster.await(cluster.publish(queue, keyed.clone()));
    assertThat(cluster.messages(0)).isEqualTo(2);
  }

  @Test
  void aLowRateOutlastsAFailoverAndRareGets() {
    QueueRef queue = filled("queue", Map.of("x-max-delivery-rate", "1/m"), 3);
    assertThat(cluster.await(cluster.client(0).get(queue, true)).delivery()).isNotNull();
    failOverAfter(0);
    assertThat(get(queue).delivery()).isNull();
    cluster.pass(REST_MS);
    assertThat(get(queue).delivery()).isNull();
    cluster.pass(REST_MS);
    assertThat(get(queue).delivery()).isNotNull();
    assertThat(get(queue).delivery()).isNull();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, REST_MS})
  void deadLettersAreForwarded(int quietMs) {
    cluster.letterFate = DeadLetter.Fate.UNSETTLED;
    filled("queue", Map.of("x-max-length", 1, "x-dead-letter-exchange", "letters"), 3);
    failOverAfter(quietMs);
    assertThat(cluster.messages(0)).isEqualTo(3);
    cluster.letterFate = DeadLetter.Fate.TAKEN;
    cluster.pass(3_000);
    assertThat(cluster.messages(0)).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, REST_MS})
  void queuesExpireByAnArgumentALaterArgumentOrAPolicy(int quietMs) {
    declare("stays", Map.of());
    declare("by policy", Map.of());
    QueueRef later = declare("later", Map.of());
    cluster.pass(REST_MS);
    declare("by argument", Map.of("x-expires", TIMER_MS));
    cluster.putPolicy("expiry", "policy", Map.of("expires", TIMER_MS));
    cluster.pass(quietMs);
    cluster.await(
        cluster.change(
            new CatalogChange.PutQueueArguments(later.id(), Map.of("x-expires", TIMER_MS))));
    failOverAfter(0);
    assertThat(cluster.catalog.queues()).hasSize(4);
    cluster.pass(TIMER_MS + 3_000);
    assertThat(cluster.catalog.queues()).extracting("name").containsExactly("stays");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNewLimitReachesARestingQueue(boolean isWithoutLeader) {
    filled("queue", Map.of(), 5);
    cluster.pass(REST_MS);
    if (isWithoutLeader) {
      cluster.kill(1);
    }
    cluster.putPolicy("limit", ".*", Map.of("max-length", 2));
    cluster.pass(3_000);
    assertThat(cluster.messages(0)).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "^a\\.b",
        "^a\\.b$",
        "^a\\.bc?$",
        "^a\\.?\\.b",
        "^a\\.bc*",
        "^a\\.bc{0,1}",
        "^x|b$",
        "^a.b",
        "(?i)^A\\.B",
        "^a\\.(?=b)",
        "b"
      })
  void aNewLimitReachesTheNamesThatItsPatternMatches(String pattern) {
    filled("a.b", Map.of(), 3);
    filled("a.a", Map.of(), 3);
    cluster.pass(REST_MS);
    cluster.putPolicy("limit", pattern, Map.of("max-length", 1));
    cluster.pass(100);
    assertThat(cluster.messages(0)).isEqualTo(4);
  }

  @Test
  void aLimitReachesManyQueuesWhenThePolicyThatHidItGoes() {
    int queues = 2_100; // more than two bursts look at
    for (int i = 0; i < queues; i++) {
      cluster.declare("hidden-" + i, 0, Map.of()).thenCompose(cluster::publish);
    }
    cluster.await(
        cluster.change(
            new CatalogChange.PutPolicy(
                new PolicyDefinition(
                    "/", "first", false, "^hidden-", "all", 1, Map.of("delivery-limit", 5)))));
    cluster.putPolicy("limit", ".*", Map.of("max-length", 0));
    cluster.pass(REST_MS);
    assertThat(cluster.messages(0)).isEqualTo(queues);
    cluster.await(cluster.change(new CatalogChange.DeletePolicy("/", "first", false)));
    cluster.pass(100);
    assertThat(cluster.messages(0)).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, REST_MS})
  void aStreamLosesOldRecords(int quietMs) {
    filled("stream", Map.of("x-queue-type", "stream", "x-max-age", "100s"), 2);
    failOverAfter(quietMs);
    assertThat(cluster.messages(0)).isEqualTo(2);
    cluster.pass(2 * TIMER_MS);
    assertThat(cluster.messages(0)).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRestingQueueIsDeletedWithItsDefinition(boolean isWithoutLeader) {
    QueueRef queue = filled("queue", Map.of(), 2);
    cluster.pass(REST_MS);
    if (isWithoutLeader) {
      cluster.kill(1);
    }
    cluster.await(cluster.change(new CatalogChange.DeleteQueue(queue.id())));
    cluster.pass(3_000);
    assertThat(cluster.messages(0)).isZero();
  }

  @Test
  void anAutoDeleteQueueGoesWithTheLeaderThatHadItsConsumer() {
    CatalogChange declaration =
        new CatalogChange.DeclareQueue("/", "queue", true, false, true, null, 0, Map.of());
    QueueRef queue =
        ((CatalogResult.Queue) cluster.await(cluster.change(declaration))).queue().ref();
    DeliveryListener listener =
        new DeliveryListener() {
          @Override
          public void onDeliveries(List<Delivery> deliveries) {}

          @Override
          public void onQueueDeleted() {}
        };
    cluster.await(
        cluster.client(1, 0).consume(queue, new ConsumerOptions(false, false, 0, 1), listener));
    failOverAfter(REST_MS);
    assertThat(cluster.catalog.queues()).isEmpty();
  }

  @Test
  void aQueueKeepsItsCountersAndKnowsWhatItHasNotDelivered() {
    QueueRef queue = filled("queue", Map.of(), 3);
    GetResult first = get(queue);
    cluster.client(0).ack(queue, first.consumer(), new long[] {1}, true, outcome -> {});
    cluster.pass(REST_MS);
    QueueStats rested = stats(queue);
    assertThat(rested.ready()).isEqualTo(2);
    assertThat(rested.published().total()).isEqualTo(3);
    assertThat(rested.published().perSecond()).isZero();
    assertThat(rested.ackedByClients().total()).isEqualTo(1);
    assertThat(get(queue).delivery().getRedelivered()).isFalse();
    assertThat(stats(queue).delivered().total()).isEqualTo(2);
  }

  @Test
  void anUnacknowledgedMessageKeepsItsQueueAwake() {
    QueueRef queue = filled("queue", Map.of(), 1);
    get(queue);
    cluster.pass(REST_MS);
    assertThat(get(queue).delivery()).isNull();
  }

  @Test
  void theLongestQueuesAreFoundWhileTheyRest() {
    filled("short", Map.of(), 1);
    QueueRef longest = filled("long", Map.of(), 3);
    QueueRef deleted = filled("deleted", Map.of(), 4);
    cluster.pass(REST_MS);
    cluster.await(cluster.change(new CatalogChange.DeleteQueue(deleted.id())));
    failOverAfter(0);
    Map<Long, QueueStats> found =
        cluster.await(cluster.client(0).requests().busiest(new QueueRef(0, 0), 1));
    assertThat(found).containsOnlyKeys(0L, longest.id());
    assertThat(found.get(0L).ready()).isEqualTo(4);
  }
}
