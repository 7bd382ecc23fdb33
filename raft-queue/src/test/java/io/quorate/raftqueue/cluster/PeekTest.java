package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.message.v1.PeekedMessage.State;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.GetResult;
import io.quorate.raftqueue.api.message.PeekOptions;
import io.quorate.raftqueue.api.message.PeekResult;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.cluster.ClusterMemberTest.Collector;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads queues that other nodes lead, without taking messages. */
@Tag("cluster")
class PeekTest {

  private static final int MESSAGES = 2_500;
  private static final int BODY_BYTES = 1_000;

  @TempDir Path directory;

  @Test
  void readsAPagedOutBacklogInPagesAndLeavesItOnDisk() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 3).pageOutBytes(200_000).steady().startAll()) {
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      List<String> sent = new ArrayList<>();
      for (int i = 0; i < MESSAGES; i++) {
        sent.add(i + " " + "x".repeat(BODY_BYTES));
      }
      publish(cluster.broker(1), queue, sent);
      TestCluster.await(
          () ->
              cluster.gauges("quorate.paging.messages").stream()
                  .allMatch(paged -> paged > MESSAGES * 0.7));
      List<Double> paged = cluster.gauges("quorate.paging.messages");

      for (int node = 1; node <= 3; node++) {
        List<PeekedMessage> all = new ArrayList<>();
        long position = PeekOptions.FRONT;
        do {
          PeekResult page =
              peek(cluster.broker(node), queue, new PeekOptions(position, false, 900, 50));
          assertThat(page.messages()).hasSizeBetween(1, 900);
          all.addAll(page.messages());
          position = page.next();
        } while (position > 0);
        assertThat(texts(all)).isEqualTo(sent.stream().map(text -> text.substring(0, 50)).toList());
        assertThat(all).allMatch(message -> message.getState() == State.READY);
        assertThat(all.get(0).getBodyBytes()).isEqualTo(sent.get(0).length());
      }
      List<Double> after = cluster.gauges("quorate.paging.messages");
      for (int i = 0; i < paged.size(); i++) {
        assertThat(after.get(i)).isGreaterThanOrEqualTo(paged.get(i)); // some are still paged out
      }

      Collector collector = new Collector();
      cluster
          .broker(2)
          .consume(queue, new ConsumerOptions(true, false, 0, 2 * MESSAGES), collector)
          .get(20, TimeUnit.SECONDS);
      TestCluster.await(() -> collector.deliveries.size() == MESSAGES);
      assertThat(collector.texts()).isEqualTo(sent);
      assertThat(collector.deliveries).noneMatch(delivery -> delivery.getRedelivered());
    }
  }

  @Test
  void readsFromBothEndsAndShowsWhoHasAMessage() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).steady().startAll()) {
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      Broker other = cluster.broker(1 + cluster.leader(1, 0) % 3);
      assertThat(peek(other, queue, new PeekOptions(PeekOptions.FRONT, false, 9, 9)))
          .isEqualTo(new PeekResult(List.of(), 0));

      publish(other, queue, List.of("a", "b", "c", "d", "e"));
      GetResult taken = cluster.broker(3).get(queue, false).get(20, TimeUnit.SECONDS);
      QueueStats before = other.stats(queue).get(20, TimeUnit.SECONDS);
      assertThat(before.details().bytes()).as("of messages without property flags").isNotNegative();

      PeekResult front = peek(other, queue, new PeekOptions(PeekOptions.FRONT, false, 2, 9));
      assertThat(texts(front.messages())).containsExactly("a", "b");
      assertThat(front.messages().get(0).getState()).isEqualTo(State.UNACKED);
      assertThat(front.messages().get(0).getConsumerNode()).isEqualTo(3);
      assertThat(front.messages().get(0).getConsumer()).isEqualTo(taken.consumer());
      assertThat(front.messages().get(1).getState()).isEqualTo(State.READY);
      assertThat(front.next()).isEqualTo(front.messages().get(1).getDelivery().getPosition() + 1);

      PeekResult end = peek(other, queue, new PeekOptions(PeekOptions.END, true, 2, 9));
      assertThat(texts(end.messages())).containsExactly("e", "d");
      PeekResult rest = peek(other, queue, new PeekOptions(end.next(), true, 9, 9));
      assertThat(texts(rest.messages())).containsExactly("c", "b", "a");
      assertThat(rest.next()).isZero();

      assertThat(other.stats(queue).get(20, TimeUnit.SECONDS))
          .usingRecursiveComparison()
          .withEqualsForType(ByteString::equals, ByteString.class)
          .ignoringFieldsMatchingRegexes(".*(quietMs|oldestMs|perSecond)")
          .isEqualTo(before);
      GetResult next = other.get(queue, true).get(20, TimeUnit.SECONDS);
      assertThat(next.delivery().getMessage().getBody().toStringUtf8()).isEqualTo("b");
      assertThat(next.delivery().getRedelivered()).isFalse();
    }
  }

  private static PeekResult peek(Broker broker, QueueRef queue, PeekOptions options)
      throws Exception {
    return broker.peek(queue, options).get(20, TimeUnit.SECONDS);
  }

  private static List<String> texts(List<PeekedMessage> messages) {
    return messages.stream()
        .map(message -> message.getDelivery().getMessage().getBody().toStringUtf8())
        .toList();
  }

  private static void publish(Broker broker, QueueRef queue, List<String> texts)
      throws InterruptedException {
    CountDownLatch confirmed = new CountDownLatch(texts.size());
    for (String text : texts) {
      broker.publish(
          ClusterMemberTest.message(text),
          PublishOptions.NONE,
          List.of(queue),
          outcome -> confirmed.countDown());
    }
    assertThat(confirmed.await(20, TimeUnit.SECONDS)).isTrue();
  }
}
