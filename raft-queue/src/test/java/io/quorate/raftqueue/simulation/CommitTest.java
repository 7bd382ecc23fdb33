package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Session;
import io.quorate.log.v1.Transaction;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.MessageKeys;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.KeyHeaders;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.queue.Outbox;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions of two shards, on the nodes of {@link MoveSimulation} without its clients. */
class CommitTest {

  private static final int HOME = 0;
  private static final int TARGET = 1;

  private MoveSimulation sim;
  private MoveProcess node;
  private QueueRef home;

  @BeforeEach
  void start(@TempDir Path directory) {
    sim = new MoveSimulation(3, MoveMutation.NONE, directory);
    sim.isScripted = true;
    sim.found();
    home = declare("home", HOME);
    node = sim.groups.get(HOME).leader();
  }

  private QueueRef declare(String name, int shard) {
    return declare(name, shard, Map.of());
  }

  private QueueRef declare(String name, int shard, Map<String, Object> arguments) {
    sim.change(
        new CatalogChange.DeclareQueue("/", name, true, false, false, null, shard, arguments));
    sim.time.pass(1_500_000);
    return sim.catalog.queue("/", name).ref();
  }

  /** A queue that takes no message, since the catalog of its leader does not know it. */
  private QueueRef declareStalled() {
    sim.groups.get(TARGET).leader().catalogStalledUs = Long.MAX_VALUE;
    return declare("target", TARGET);
  }

  private static Commit.Publish publish(QueueRef queue, int bytes) {
    Message message = Message.newBuilder().setBody(ByteString.copyFrom(new byte[bytes])).build();
    return new Commit.Publish(message, PublishOptions.NONE, List.of(queue));
  }

  /** The shard that gets more bytes is the home. */
  private CompletableFuture<Void> commitTo(QueueRef target) {
    return node.committer.apply(
        new Commit(List.of(publish(home, 100), publish(target, 1)), List.of()));
  }

  private long ready(QueueRef queue) {
    CompletableFuture<QueueStats> stats = node.clients.get(queue.shard()).requests().stats(queue);
    sim.time.pass(1_000_000);
    assertThat(stats).isCompleted();
    return stats.join().ready();
  }

  /** Otherwise the next message could overtake it, and its floor would make the queue drop it. */
  @Test
  void aCommitWaitsForItsOtherShardLongerThanRequestsDo() {
    QueueRef target = declareStalled();

    CompletableFuture<Void> committed = commitTo(target);
    sim.time.pass(10_000_000);
    assertThat(ready(home)).isEqualTo(1);
    assertThat(committed).isNotDone();

    node.breakLink(HOME);
    sim.time.pass(1_000_000);
    assertThat(committed).isNotDone();

    sim.groups.get(TARGET).leader().catalogStalledUs = 0;
    sim.time.pass(1_000_000);
    assertThat(committed).isCompleted();
    assertThat(ready(target)).isEqualTo(1);
  }

  @Test
  void aNodeThatWasUnreachableGetsItsPartOfCommitsThatDidNotWaitForIt() {
    QueueRef target = declare("target", TARGET);
    int local = QueueRef.localShard(9);
    ShardClient unreachable =
        new ShardClient(local, Session.getDefaultInstance(), new AtomicLong(), bytes -> {}, null);
    unreachable.abandonAfter(1);
    node.clients.put(local, unreachable);
    List<Commit.Publish> messages = new ArrayList<>(List.of(publish(home, 1)));
    messages.addAll(Collections.nCopies(300, publish(new QueueRef(target.id(), local), 1)));

    for (int i = 0; i < 2; i++) {
      CompletableFuture<Void> committed = node.committer.apply(new Commit(messages, List.of()));
      sim.time.pass(3_000_000);
      assertThat(committed).isCompleted();
    }
    node.clients.put(local, node.clients.get(TARGET)); // it stands in for the local shard
    sim.time.pass(3_000_000);

    assertThat(ready(target)).isEqualTo(600);
  }

  private static PublishOptions numbered(long sequence, long floor) {
    PublishOptions.Number number = new PublishOptions.Number("producer", 0, sequence, floor);
    return new PublishOptions(PublishOptions.NONE.ttlMs(), 0, -1, number, 0);
  }

  /** A producer that has lost its connection can see that the commit took effect, and goes on. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFloorDoesNotDropACommittedMessageThatIsStillForwarded(boolean hasAcks) {
    QueueRef target = declare("target", TARGET);
    QueueRef source = declare("source", TARGET);
    node.committer.apply(
        new Commit(List.of(publish(home, 1), publish(home, 1), publish(source, 1)), List.of()));
    assertThat(ready(home) + ready(source)).isEqualTo(3);
    List<Commit.Withdrawal> acks =
        hasAcks
            ? List.of(
                new Commit.Withdrawal(home, List.of(1L, 2L), new Commit.Deletion(null, 0, false)),
                new Commit.Withdrawal(source, List.of(1L), new Commit.Deletion(null, 0, false)))
            : List.of();
    Commit.Publish small = publish(target, 1);
    List<Commit.Publish> messages = new ArrayList<>(List.of(publish(home, 4 << 20)));
    messages.addAll(Collections.nCopies(5, publish(target, 600_000)));
    messages.add(new Commit.Publish(small.message(), numbered(1, 1), small.queues()));

    CompletableFuture<Void> committed =
        node.committer.apply(new Commit(messages, List.of(), List.of(), acks));
    while (readySoon(target) == 0) {
      assertThat(committed).isNotDone();
    }
    sim.groups
        .get(TARGET)
        .leader()
        .committer
        .apply(
            new Commit(
                List.of(new Commit.Publish(small.message(), numbered(2, 2), small.queues())),
                List.of()));
    sim.time.pass(5_000_000);

    assertThat(committed).isCompleted();
    assertThat(ready(target)).isEqualTo(7);
    assertThat(ready(source)).isEqualTo(hasAcks ? 0 : 1);
  }

  /** Gaps in the numbers make the queue forget ranges while the repetition is under way. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5})
  void overlappingCommitsStoreEachNumberOnce(int seed) {
    Random random = new Random(seed);
    QueueRef target = declare("target", seed % 2 == 0 ? HOME : TARGET);
    List<Long> numbers =
        new ArrayList<>(LongStream.rangeClosed(1, 1_500).map(i -> 2 * i).boxed().toList());
    for (int count : List.of(500 + random.nextInt(500), numbers.size())) {
      Collections.shuffle(numbers, random);
      commitNumbers(target, numbers.subList(0, count));
      sim.time.pass(random.nextInt(5_000));
    }
    sim.time.pass(5_000_000);
    CompletableFuture<Void> forgotten = commitNumbers(target, List.of(2L));

    assertThat(ready(target)).isEqualTo(numbers.size());
    assertThat(forgotten).as("the ranges are bounded again").isCompletedExceptionally();
  }

  private CompletableFuture<Void> commitNumbers(QueueRef target, List<Long> numbers) {
    List<Commit.Publish> messages = new ArrayList<>(List.of(publish(home, 10_000)));
    Commit.Publish small = publish(target, 1);
    for (long number : numbers) {
      messages.add(new Commit.Publish(small.message(), numbered(number, 0), small.queues()));
    }
    return node.committer.apply(new Commit(messages, List.of()));
  }

  private long readySoon(QueueRef queue) {
    CompletableFuture<QueueStats> stats =
        sim.groups.get(queue.shard()).leader().clients.get(queue.shard()).requests().stats(queue);
    for (int steps = 0; steps < 10_000 && !stats.isDone(); steps++) {
      sim.time.pass(100);
    }
    assertThat(stats).isCompleted();
    return stats.join().ready();
  }

  @Test
  void aNodeThatStopsConfirmsNoCommitThatIsStillForwarded() {
    CompletableFuture<Void> committed = commitTo(declareStalled());
    sim.time.pass(1_000_000);

    node.clients.get(HOME).close();

    assertThat(committed).isDone();
    assertThatThrownBy(committed::join)
        .matches(failure -> RefusedException.is(failure, Reason.UNAVAILABLE));
  }

  /** The other shard would refuse it for ever, and with it all later transactions of this home. */
  @Test
  void aMessageThatItsKeysCanMakeTooLargeForAnotherShardIsNotCommitted() {
    MessageKeys.Builder keys = MessageKeys.newBuilder();
    keys.addKeysBuilder().setHeader(KeyHeaders.DEDUPLICATION);
    Commit.Publish large =
        new Commit.Publish(
            publish(home, 16 << 20).message(),
            PublishOptions.NONE.withKeys(keys.build()),
            LongStream.range(100, 3_700).mapToObj(id -> new QueueRef(id, TARGET)).toList());
    Commit.Offset atHome = new Commit.Offset(home, "reader", 0, OptionalLong.empty());

    CompletableFuture<Void> committed =
        node.committer.apply(new Commit(List.of(large), List.of(), List.of(atHome)));

    assertThat(committed).isDone();
    assertThatThrownBy(committed::join)
        .matches(failure -> RefusedException.is(failure, Reason.PRECONDITION_FAILED))
        .hasMessageContaining("too large");
  }

  /** Release 0.2.0 has committed such messages, and later ones wait behind them. */
  @Test
  void aCommittedMessageThatIsTooLargeForAllItsQueuesReachesEachOnce() {
    List<QueueRef> targets = new ArrayList<>();
    Enqueue.Builder large =
        Enqueue.newBuilder()
            .setMessage(publish(home, MessageSize.MAX_OPERATION_BYTES - 150).message());
    for (int i = 0; i < 35; i++) {
      targets.add(declare("target" + i, TARGET, Map.of("x-message-ttl", 3_600_000)));
      large.addQueueIds(targets.get(i).id());
    }
    Operation owed = Operation.newBuilder().setEnqueue(large).build();
    Transaction unchecked =
        Transaction.newBuilder().addOutgoing(Outbox.outgoing(HOME, TARGET, owed)).build();
    node.clients.get(HOME).commit(unchecked, 0, outcome -> {});

    CompletableFuture<Void> later = commitTo(targets.get(0));
    sim.time.pass(5_000_000);

    assertThat(later).isCompleted();
    assertThat(ready(targets.get(0))).isEqualTo(2);
    assertThat(targets.stream().skip(1).map(this::ready)).containsOnly(1L);
  }

  private Commit.Publish needing(QueueRef queue) {
    Commit.Publish plain = publish(queue, 1);
    return plain.needingQueues();
  }

  /** The deletion comes before, at each step of, and after a commit. Exactly one of them wins. */
  @ParameterizedTest
  @ValueSource(ints = {HOME, TARGET})
  void aQueueThatAMessageNeedsIsNotDeletedAsEmpty(int shard) {
    long commits = 0;
    int rounds = 0;
    for (int leadUs = -6_000; leadUs <= 12_000; leadUs += 300) {
      QueueRef target = declare("target" + rounds++, shard);
      CompletableFuture<?> deleted = leadUs < 0 ? deleteIfEmpty(target) : null;
      sim.time.pass(Math.max(0, -leadUs));
      CompletableFuture<Void> committed =
          node.committer.apply(new Commit(List.of(publish(home, 100), needing(target)), List.of()));
      sim.time.pass(Math.max(0, leadUs));
      deleted = deleted == null ? deleteIfEmpty(target) : deleted;
      sim.time.pass(1_000_000);

      assertThat(committed).isDone();
      assertThat(deleted).isDone();
      assertThat(committed.isCompletedExceptionally())
          .as("the commit is %d microseconds ahead", leadUs)
          .isNotEqualTo(deleted.isCompletedExceptionally());
      commits += committed.isCompletedExceptionally() ? 0 : 1;
    }
    assertThat(ready(home)).isEqualTo(commits).isBetween(1L, rounds - 1L);
  }

  private CompletableFuture<?> deleteIfEmpty(QueueRef queue) {
    return sim.groups
        .get(TARGET)
        .leader()
        .clients
        .get(queue.shard())
        .requests()
        .delete(queue, DeleteCondition.of(false, true), null, false);
  }

  /** A subscriber that leaves must not close the channels of publishers. */
  @ParameterizedTest
  @ValueSource(ints = {HOME, TARGET})
  void aLimitedQueueThatIsDeletedFailsOnlyACommitThatNeedsIt(int shard) {
    QueueRef target =
        declare("target", shard, Map.of("x-max-length", 10, "x-overflow", "reject-publish"));
    node.catalogStalledUs = Long.MAX_VALUE;
    node.clients
        .get(shard)
        .requests()
        .delete(target, DeleteCondition.of(false, false), null, false);
    sim.time.pass(100_000);

    CompletableFuture<Void> plain = commitTo(target);
    CompletableFuture<Void> needy =
        node.committer.apply(new Commit(List.of(publish(home, 100), needing(target)), List.of()));
    node.catalogStalledUs = 0;
    sim.time.pass(2_000_000);

    assertThat(plain).isCompleted();
    assertThat(needy).isCompletedExceptionally();
    assertThat(ready(home)).isEqualTo(1);
  }

  @Test
  void aRefusedCommitLeavesItsTargetEmpty() {
    QueueRef target = declare("target", TARGET);
    Commit.Withdrawal missing = new Commit.Withdrawal(home, List.of(1L), null);

    CompletableFuture<Void> committed =
        node.committer.apply(
            new Commit(List.of(needing(target)), List.of(), List.of(), List.of(missing)));
    sim.time.pass(1_000_000);
    CompletableFuture<?> deleted = deleteIfEmpty(target);
    sim.time.pass(1_000_000);

    assertThat(committed).isCompletedExceptionally();
    assertThat(deleted).isCompleted();
  }
}
