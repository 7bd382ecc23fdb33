package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Batch;
import io.quorate.log.v1.MovePart;
import io.quorate.log.v1.MovedRange;
import io.quorate.log.v1.OpenQueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Run;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.queue.ApplyListener;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.queue.storage.MessageRanges;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Moves that cannot go on, on the nodes of {@link MoveSimulation} without its clients. */
class StalledMoveTest {

  private static final int TARGET = 1;

  private MoveSimulation sim;
  private MoveProcess node;
  private QueueRef queue;

  @BeforeEach
  void start(@TempDir Path directory) {
    sim = new MoveSimulation(3, MoveMutation.NONE, directory);
    sim.isScripted = true;
    sim.found();
    node = sim.processes.get(1);
    queue = declare("moved", 0);
    node.publish(Message.getDefaultInstance(), PublishOptions.NONE, List.of(queue), done -> {});
    sim.time.pass(500_000);
  }

  private QueueRef declare(String name, int shard) {
    sim.change(
        new CatalogChange.DeclareQueue("/", name, true, false, false, null, shard, Map.of()));
    sim.time.pass(1_500_000);
    return sim.catalog.queue("/", name).ref();
  }

  private long move() {
    sim.change(new CatalogChange.MoveQueue(queue.id(), TARGET, ""));
    return sim.catalog.moves().get(0).number();
  }

  private int shard() {
    return sim.catalog.queue(queue.id()).ref().shard();
  }

  private CompletableFuture<QueueStats> stats(QueueRef of) {
    return node.clients.get(of.shard()).requests().stats(of);
  }

  private long ready() {
    CompletableFuture<QueueStats> stats = stats(queue);
    sim.time.pass(1_000_000);
    assertThat(stats).isCompleted();
    return stats.join().ready();
  }

  /** With two messages, as if the source had sealed and then lost the end of its log. */
  private void openInTarget(long move) {
    MovedRange.Builder range = MovedRange.newBuilder().setFromPosition(1).setToPosition(3);
    for (long position : new long[] {1, 2}) {
      range.addPositions(position).addMessages(Message.getDefaultInstance());
    }
    MovePart.Builder part =
        MovePart.newBuilder()
            .setQueueId(queue.id())
            .setMove(move)
            .setStart(MovePart.Start.FRESH)
            .addRanges(range);
    Run.Builder run = Run.newBuilder().addOperations(Operation.newBuilder().setMovePart(part));
    ShardState scratch = new ShardState();
    scratch.apply(Batch.newBuilder().setLevel(2).addRuns(run).build(), ApplyListener.NONE);
    QueueState copy = scratch.moves().copy(queue.id());
    part.setRecordPart(copy.toRecord().toByteString())
        .setOpen(
            OpenQueue.newBuilder()
                .setMessages(2)
                .setDigest(MessageRanges.digest(copy.messages()))
                .setRecordBytes(copy.toRecord().getSerializedSize()));
    node.send(TARGET, Operation.newBuilder().setMovePart(part).build(), isTaken -> {});
    sim.time.pass(500_000);
    assertThat(sim.model.openIn(TARGET)).contains(queue.id());
  }

  /** After 7 s the move has another number than the one by which the target has the queue. */
  @ParameterizedTest
  @ValueSource(ints = {2, 7})
  void aQueueThatIsOpenInBothShardsLosesTheMessagesOfNeither(int seconds) {
    openInTarget(sim.catalogLog.size() + 1);
    sim.change(new CatalogChange.CommitMove(queue.id(), move()));
    sim.time.pass(seconds * 1_000_000);
    assertThat(shard()).isZero();
    assertThat(ready()).isEqualTo(1);

    node.clients.get(0).requests().purge(queue);
    sim.time.pass(2_000_000);
    assertThat(shard()).isEqualTo(TARGET);
    assertThat(ready()).isEqualTo(2);
    assertThat(sim.model.openIn(0)).doesNotContain(queue.id());
  }

  /** The catalog has lost the move too. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLostMoveGoesOnAlthoughItIsCancelled(boolean isMovedElsewhere) {
    openInTarget(sim.catalogLog.size() + 1);
    sim.time.pass(7_000_000);
    sim.change(new CatalogChange.CancelMove(queue.id()));
    assertThat(sim.catalog.moves()).isEmpty();
    if (isMovedElsewhere) {
      sim.change(new CatalogChange.MoveQueue(queue.id(), 2, ""));
    }
    sim.time.pass(7_000_000);
    assertThat(sim.catalog.moves()).singleElement().matches(move -> move.to() == TARGET);
    assertThat(ready()).isEqualTo(1);

    node.clients.get(0).requests().purge(queue);
    sim.time.pass(2_000_000);
    assertThat(shard()).isEqualTo(TARGET);
    assertThat(ready()).isEqualTo(2);
  }

  @Test
  void aCommittedMoveThatCannotSealBeginsAgainAndEndsLater() {
    sim.bytesPerSecond = 0;
    sim.change(new CatalogChange.CommitMove(queue.id(), move()));
    sim.time.pass(7_000_000);
    assertThat(sim.catalog.moves()).singleElement().matches(move -> !move.isCommitted());

    sim.bytesPerSecond = 1 << 20;
    sim.time.pass(2_000_000);
    assertThat(shard()).isEqualTo(TARGET);
    assertThat(ready()).isEqualTo(1);
  }

  @Test
  void aQueueThatWaitsForTheConsumersOfANodeHoldsUpNoOther() {
    QueueRef other = declare("other", TARGET);
    List<MoveProcess> leaders = List.of(sim.groups.get(0).leader(), sim.groups.get(1).leader());
    MoveProcess late =
        sim.processes.values().stream().filter(one -> !leaders.contains(one)).findAny().get();
    late.catalogStalledUs = Long.MAX_VALUE;
    node = leaders.get(0);
    move();
    for (int steps = 0; shard() != TARGET && steps < 200; steps++) {
      sim.time.pass(10_000);
    }
    sim.time.pass(100_000);

    CompletableFuture<QueueStats> halted = stats(queue);
    CompletableFuture<QueueStats> passing = stats(other);
    sim.time.pass(150_000);
    assertThat(halted).isNotDone();
    assertThat(passing).isCompleted();
    sim.time.pass(1_000_000);
    assertThat(halted).isCompleted();
  }
}
