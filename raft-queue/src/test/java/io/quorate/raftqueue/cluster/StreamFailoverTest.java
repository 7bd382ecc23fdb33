package io.quorate.raftqueue.cluster;

import static io.quorate.raftqueue.cluster.ClusterMemberTest.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.AppendedEntries;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.message.GetResult;
import io.quorate.raftqueue.api.message.Messages;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.GroupMember;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamFilter;
import io.quorate.raftqueue.api.stream.StreamRead;
import io.quorate.raftqueue.cluster.ClusterMemberTest.Collector;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Streams in a cluster whose leader stops in the middle of the operations. */
@Tag("cluster")
class StreamFailoverTest {
  private static final int COUNT = 600;
  private static final List<String> NUMBERS =
      IntStream.range(0, COUNT).mapToObj(String::valueOf).toList();
  private static final Map<String, Object> STREAM = Map.of("x-queue-type", "stream");

  @TempDir Path directory;

  @Test
  void takesEachRecordOnceFromPublishersDeadLettersAndTransactions() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      int leader = cluster.leader(1, 0);
      Broker broker = cluster.broker(1 + leader % 3);
      QueueRef appended = declare(broker, "appended", 0, STREAM);
      QueueRef published = declare(broker, "published", 0, STREAM);
      QueueRef committed = declare(broker, "committed", 0, STREAM);
      QueueRef dead = declare(broker, "dead", 0, STREAM);
      QueueRef other = declare(broker, "other", 1, Map.of());
      QueueRef expiring =
          declare(
              broker,
              "expiring",
              1,
              Map.of(
                  "x-message-ttl",
                  0,
                  "x-dead-letter-exchange",
                  "",
                  "x-dead-letter-routing-key",
                  "dead"));

      List<CompletableFuture<?>> results = new ArrayList<>();
      CompletableFuture<?> stopped = CompletableFuture.completedFuture(null);
      for (int i = 0; i < COUNT; i++) {
        String text = NUMBERS.get(i);
        CompletableFuture<Outcome> confirm = new CompletableFuture<>();
        broker.streams().append(appended, entry(text), confirm::complete);
        results.add(confirm.thenAccept(outcome -> assertThat(outcome).isEqualTo(Outcome.ACCEPTED)));
        broker.publish(
            message(text), PublishOptions.NONE, List.of(published, expiring), done -> {});
        broker.streams().storeOffset(appended, "c", i, false, done -> {});
        // The second message makes the other shard the home.
        results.add(
            broker.commit(
                new Commit(List.of(to(committed, text), to(other, text + ".")), List.of())));
        if (i % 50 == 0) {
          await(confirm);
        }
        if (i == COUNT / 2 + 25) {
          stopped = CompletableFuture.runAsync(() -> cluster.stop(leader));
        }
      }
      await(CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new)));
      await(stopped);
      assertThat(await(broker.streams().storedOffset(appended, "c"))).hasValue(COUNT - 1);
      cluster.start(leader);
      cluster.awaitReady();

      for (QueueRef stream : List.of(appended, published, committed, dead)) {
        for (int node = 1; node <= 3; node++) {
          assertThat(read(cluster.broker(node), stream, 0, COUNT)).isEqualTo(NUMBERS);
        }
        assertThat(await(broker.streams().stats(stream)).nextOffset()).isEqualTo(COUNT);
      }
    }
  }

  @Test
  void aGroupProcessesEachRecordOnceThroughTheLossOfItsActiveNode() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      int leader = cluster.leader(1, 0);
      Broker first = cluster.broker(leader);
      Broker second = cluster.broker(1 + leader % 3);
      QueueRef input = declare(second, "input", 0, STREAM);
      QueueRef output = declare(second, "output", 1, STREAM);
      NUMBERS.forEach(text -> second.streams().append(input, entry(text), done -> {}));
      Turns firstTurns = new Turns();
      Turns secondTurns = new Turns();
      await(first.streams().join(input, "g", 0, firstTurns));
      await(second.streams().join(input, "g", 0, secondTurns));

      assertThat(await(firstTurns.activated)).isEmpty();
      await(process(first, input, output, 0, 100));
      process(first, input, output, 100, 200); // it may commit or not
      cluster.stop(leader);
      long next = await(secondTurns.activated).orElseThrow() + 1;

      assertThat(next).isIn(100L, 200L);
      assertThatThrownBy(() -> await(process(second, input, output, next - 100, COUNT)))
          .hasMessageContaining("another offset was stored");
      await(process(second, input, output, next, COUNT));
      assertThat(read(second, output, 0, COUNT)).isEqualTo(NUMBERS);
      assertThat(await(second.streams().stats(output)).nextOffset()).isEqualTo(COUNT);

      List<Commit.Offset> twoShards =
          List.of(
              new Commit.Offset(input, "other", 1, OptionalLong.empty()),
              new Commit.Offset(output, "other", 1, OptionalLong.empty()));
      assertThatThrownBy(() -> await(second.commit(new Commit(List.of(), List.of(), twoShards))))
          .hasMessageContaining("expected offsets of streams in one shard");
    }
  }

  @Test
  void aHistoryHasEachAckedMessageOnce() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      int leader = cluster.leader(1, 0);
      Broker broker = cluster.broker(1 + leader % 3);
      QueueRef queue = declare(broker, "q", 0, Map.of());
      QueueRef history = declare(broker, "history", 1, STREAM);
      keepHistory(broker, "history");
      NUMBERS.forEach(
          text -> broker.publish(message(text), PublishOptions.NONE, List.of(queue), done -> {}));
      Collector collector = new Collector();
      ConsumerHandle consumer =
          await(broker.consume(queue, new ConsumerOptions(false, false, 0, COUNT), collector));
      TestCluster.await(() -> collector.deliveries.size() == COUNT);

      for (Delivery delivery : List.copyOf(collector.deliveries)) {
        broker.ack(queue, consumer.id(), new long[] {delivery.getPosition()}, true, done -> {});
        if (delivery.getPosition() == COUNT / 2) {
          await(broker.stats(queue));
          cluster.stop(leader);
        }
      }
      await(broker.purge(queue));
      await(consumer.cancel());
      assertThat(read(broker, history, 0, COUNT)).isEqualTo(NUMBERS);

      for (String text : List.of("rejected", "without ack", "in a transaction")) {
        broker.publish(message(text), PublishOptions.NONE, List.of(queue), done -> {});
      }
      GetResult rejected = await(broker.get(queue, false));
      broker.reject(
          queue, rejected.consumer(), new long[] {rejected.delivery().getPosition()}, done -> {});
      assertThat(await(broker.get(queue, true)).delivery().getMessage().getBody().toStringUtf8())
          .isEqualTo("without ack");
      GetResult last = await(broker.get(queue, false));
      Commit.Release ack =
          new Commit.Release(
              queue, last.consumer(), List.of(last.delivery().getPosition()), Messages.Release.ACK);
      await(broker.commit(new Commit(List.of(), List.of(ack))));
      assertThat(read(broker, history, COUNT, 2))
          .containsExactly("without ack", "in a transaction");

      keepHistory(broker, "q"); // no stream: it must not feed itself
      broker.publish(message("dropped"), PublishOptions.NONE, List.of(queue), done -> {});
      await(broker.get(queue, true));
      TestCluster.await(() -> broker.stats(queue).join().messages() == 0);
      assertThat(await(broker.stats(queue)).dropped().deadLettered()).isZero();
      assertThat(await(broker.delete(queue, DeleteCondition.of(false, true)))).isZero();
      assertThat(await(broker.streams().stats(history)).nextOffset()).isEqualTo(COUNT + 2);
    }
  }

  private static void keepHistory(Broker broker, String stream) throws Exception {
    Map<String, Object> keys = Map.of(PolicyDefinition.HISTORY_STREAM, stream);
    await(
        broker.changeCatalog(
            new CatalogChange.PutPolicy(
                new PolicyDefinition("/", "p", false, ".*", "all", 0, keys))));
  }

  /** Copies records to the output, and stores the offset of the last, in one transaction. */
  private static CompletableFuture<Void> process(
      Broker broker, QueueRef input, QueueRef output, long from, long to) throws Exception {
    List<Commit.Publish> results =
        read(broker, input, from, (int) (to - from)).stream()
            .map(text -> to(output, text))
            .toList();
    OptionalLong expected = from == 0 ? OptionalLong.empty() : OptionalLong.of(from - 1);
    return broker.commit(
        new Commit(results, List.of(), List.of(new Commit.Offset(input, "g", to - 1, expected))));
  }

  private static List<String> read(Broker broker, QueueRef stream, long from, int count)
      throws Exception {
    List<String> texts = new ArrayList<>();
    StreamCursor cursor = StreamCursor.atOffset(from);
    while (texts.size() < count) {
      StreamRead read =
          await(
              broker
                  .streams()
                  .read(stream, cursor, new StreamRead.Options(1 << 20, StreamFilter.ALL, true)));
      for (Block block : read.blocks()) {
        List<String> all = texts(block);
        texts.addAll(all.subList((int) Math.max(0, from - block.firstOffset()), all.size()));
      }
      cursor = read.next();
    }
    return texts.subList(0, count);
  }

  private static List<String> texts(Block block) {
    if (block.hasMessages()) {
      return block.messages().stream().map(message -> message.getBody().toStringUtf8()).toList();
    }
    List<String> texts = new ArrayList<>();
    for (ByteBuffer data = block.data().asReadOnlyByteBuffer(); data.hasRemaining(); ) {
      byte[] text = new byte[data.getInt()];
      data.get(text);
      texts.add(new String(text, StandardCharsets.UTF_8));
    }
    return texts;
  }

  private static AppendedEntries entry(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    ByteBuffer data = ByteBuffer.allocate(4 + bytes.length).putInt(bytes.length).put(bytes);
    return new AppendedEntries(
        ByteString.copyFrom(data.flip()),
        1,
        1,
        List.of(),
        "",
        new long[0],
        OptionalLong.empty(),
        false);
  }

  private static Commit.Publish to(QueueRef queue, String text) {
    return new Commit.Publish(message(text), PublishOptions.NONE, List.of(queue));
  }

  private static QueueRef declare(
      Broker broker, String name, int shard, Map<String, Object> arguments) throws Exception {
    CatalogChange change =
        new CatalogChange.DeclareQueue("/", name, true, false, false, null, shard, arguments);
    return ((CatalogResult.Queue) await(broker.changeCatalog(change))).queue().ref();
  }

  private static <T> T await(CompletableFuture<T> future) throws Exception {
    return future.get(60, TimeUnit.SECONDS);
  }

  private static final class Turns implements GroupMember.Listener {
    final CompletableFuture<OptionalLong> activated = new CompletableFuture<>();

    @Override
    public void onActivated(OptionalLong storedOffset) {
      activated.complete(storedOffset);
    }

    @Override
    public void onDeactivated() {}

    @Override
    public void onPaused() {}

    @Override
    public void onResumed() {}

    @Override
    public void onStreamDeleted() {}
  }
}
