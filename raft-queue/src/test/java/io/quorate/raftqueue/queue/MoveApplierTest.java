package io.quorate.raftqueue.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Batch;
import io.quorate.log.v1.CreateQueue;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.MovePart;
import io.quorate.log.v1.MovedRange;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Run;
import io.quorate.log.v1.SealQueue;
import io.quorate.log.v1.SettleMove;
import io.quorate.message.v1.Message;
import org.junit.jupiter.api.Test;

/** Shards that have lost the end of their log, which no simulation of moves reaches. */
class MoveApplierTest {

  private final ShardState state = new ShardState();

  private void apply(Operation.Builder operation) {
    state.apply(
        Batch.newBuilder().setLevel(2).addRuns(Run.newBuilder().addOperations(operation)).build(),
        ApplyListener.NONE);
    assertThat(state.ledger().balance()).isEqualTo(state.messageCount());
  }

  private void settle(SettleMove.Kind kind, long move) {
    apply(
        Operation.newBuilder()
            .setSettleMove(SettleMove.newBuilder().setQueueId(1).setMove(move).setKind(kind)));
  }

  private void create() {
    apply(Operation.newBuilder().setCreateQueue(CreateQueue.newBuilder().setQueueId(1)));
  }

  @Test
  void aTargetThatHasLostTheOpeningServesWhatItHas() {
    MovedRange.Builder range =
        MovedRange.newBuilder()
            .setFromPosition(1)
            .setToPosition(9)
            .addPositions(7)
            .addMessages(Message.newBuilder());
    apply(
        Operation.newBuilder()
            .setMovePart(
                MovePart.newBuilder()
                    .setQueueId(1)
                    .setMove(5)
                    .setStart(MovePart.Start.FRESH)
                    .addRanges(range)));
    assertThat(state.queue(1)).isNull();

    settle(SettleMove.Kind.ARRIVED, 5);

    assertThat(state.moves().isAway(1)).isFalse();
    assertThat(state.queue(1).messages().has(7)).isTrue();
    assertThat(state.queue(1).deliveryWatermark()).isEqualTo(7);

    settle(SettleMove.Kind.LEFT, 4); // of a leader with an old catalog
    assertThat(state.queue(1)).isNotNull();
  }

  private void seal(long move, boolean onlyIfEmpty) {
    apply(
        Operation.newBuilder()
            .setSealQueue(
                SealQueue.newBuilder().setQueueId(1).setMove(move).setOnlyIfEmpty(onlyIfEmpty)));
  }

  @Test
  void aMoveIsEitherGivenUpOrSealed() {
    create();
    settle(SettleMove.Kind.GIVEN_UP, 5);
    seal(5, false);
    assertThat(state.queue(1)).isNotNull();

    seal(6, false);
    settle(SettleMove.Kind.GIVEN_UP, 6);
    assertThat(state.moves().of(1).getIsSealed()).isTrue();
    assertThat(state.moves().of(1).getGivenUp()).isEqualTo(5);
  }

  @Test
  void aLateMessageKeepsOutTheSealOfAQueueThatIsNotCopied() {
    create();
    apply(Operation.newBuilder().setEnqueue(Enqueue.newBuilder().addQueueIds(1)));
    seal(5, true);
    assertThat(state.queue(1)).isNotNull();
  }

  @Test
  void aSourceThatHasLostTheSealDropsTheQueueForGood() {
    create();
    apply(Operation.newBuilder().setEnqueue(Enqueue.newBuilder().addQueueIds(1)));

    settle(SettleMove.Kind.LEFT, 5);
    create();

    assertThat(state.queue(1)).isNull();
    assertThat(state.moves().isAway(1)).isTrue();
    assertThat(state.store().messages()).isZero();
  }
}
