package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogChange.CancelMove;
import io.quorate.raftqueue.api.catalog.CatalogChange.CommitMove;
import io.quorate.raftqueue.api.catalog.CatalogChange.FinishMove;
import io.quorate.raftqueue.api.catalog.CatalogChange.MoveQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange.ResumeMove;
import io.quorate.raftqueue.api.catalog.QueueMove;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.TransitQueue;
import io.quorate.raftqueue.api.cluster.Membership;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MoveTableTest {

  private final LocalCatalog catalog = new LocalCatalog(queue -> {});
  private long index;

  private void found(int level) {
    Membership shards = Membership.NONE.with(0, List.of(1)).with(1, List.of(1));
    apply(
        new CatalogChange.PutMembership(
            new Membership(1, level, shards.nodes(), shards.shards(), Set.of(), "")));
    apply(new CatalogChange.DeclareQueue("/", "q", true, false, false, null, 0, Map.of()));
  }

  private CommandResult apply(CatalogChange change) {
    return catalog
        .applyProposals(++index, List.of(VerdictTest.proposeAtItsLevel(catalog, change)))
        .get(0);
  }

  private long start() {
    assertThat(apply(new MoveQueue(1, 1, "why"))).isEqualTo(CommandResult.DONE);
    return catalog.moves().get(0).number();
  }

  @Test
  void noMoveIsProposedAtLevel1() {
    found(1);
    assertThatThrownBy(() -> catalog.propose(new MoveQueue(1, 1, "why")))
        .hasMessageContaining("feature level");
  }

  @Test
  void aLateCommitDoesNotReviveACancelledMoveOrCommitTheNext() {
    found(2);
    long cancelled = start();
    apply(new CancelMove(1));
    apply(new CommitMove(1, cancelled));
    assertThat(catalog.moves()).isEmpty();

    long next = start();
    apply(new CommitMove(1, cancelled));
    assertThat(catalog.moves()).containsExactly(new QueueMove(1, next, 0, 1, false, "why"));
  }

  @Test
  void aRepeatedRequestSucceedsAtEachStepOfTheMove() {
    found(2);
    long number = start();
    for (CatalogChange step : List.of(new CommitMove(1, number), new FinishMove(1, number, 1))) {
      apply(step);
      List<QueueMove> before = catalog.moves();

      assertThat(apply(new MoveQueue(1, 1, "again"))).isEqualTo(CommandResult.DONE);
      assertThat(catalog.moves()).isEqualTo(before);
    }
    assertThat(catalog.moves()).isEmpty();
  }

  @Test
  void aCommittedMoveSurvivesASnapshotAndCannotBeCancelled() throws IOException {
    found(2);
    long number = start();
    apply(new CommitMove(1, number));
    byte[] snapshot = CatalogModelTest.written(catalog.capture());
    catalog.restore(CatalogSnapshot.readFrom(new ByteArrayInputStream(snapshot)));

    assertThat(apply(new CancelMove(1)).toString()).contains("too late to cancel");
    assertThat(catalog.moves()).containsExactly(new QueueMove(1, number, 0, 1, true, "why"));
  }

  @Test
  void aRestartedMoveIgnoresWhatComesLateAndCanBeCancelled() {
    found(2);
    long first = start();
    apply(new CommitMove(1, first));
    apply(new CatalogChange.RestartMove(1, first));
    QueueMove restarted = catalog.moves().get(0);
    apply(new CommitMove(1, first));
    apply(new CatalogChange.RestartMove(1, first));

    assertThat(catalog.moves()).containsExactly(restarted);
    assertThat(apply(new CancelMove(1))).isEqualTo(CommandResult.DONE);
  }

  @Test
  void remembersFromLevel3OnThatAnOperatorHasMovedAQueue() throws IOException {
    for (int seed = 0; seed < 40; seed++) {
      new MoveTableTest().moveAtRandom(seed, 2 + seed % 2);
    }
  }

  private void moveAtRandom(int seed, int level) throws IOException {
    Random random = new Random(seed);
    found(level);
    boolean expected = false;
    for (int step = 0; step < 10; step++) {
      boolean isByHand = random.nextInt(3) == 0;
      int to = 1 - catalog.queue(1).ref().shard();
      apply(new MoveQueue(1, to, "why", isByHand));
      if (random.nextBoolean()) {
        long number = catalog.moves().get(0).number();
        apply(new CommitMove(1, number));
        apply(new CatalogChange.RestartMove(1, number));
      }
      assertThat(catalog.moves().get(0).isByOperator()).isEqualTo(isByHand && level == 3);
      if (random.nextBoolean()) {
        byte[] snapshot = CatalogModelTest.written(catalog.capture());
        catalog.restore(CatalogSnapshot.readFrom(new ByteArrayInputStream(snapshot)));
      }
      boolean arrives = random.nextBoolean();
      apply(arrives ? new FinishMove(1, catalog.moves().get(0).number(), to) : new CancelMove(1));
      expected |= arrives && isByHand && level == 3;
      assertThat(catalog.wasMovedByOperator(1)).as("seed %d", seed).isEqualTo(expected);
    }
  }

  private CommandResult declareTransit(int shard) {
    return apply(
        new CatalogChange.DeclareQueue(
            "/", "t", true, false, false, null, shard, TransitQueue.arguments("q")));
  }

  @Test
  void aTransitQueueCancelsTheMoveOfItsSourceAndKeepsOutOneThatWasProposedBefore() {
    found(2);
    start();
    var late = VerdictTest.proposeAtItsLevel(catalog, new MoveQueue(1, 1, ""));
    assertThat(declareTransit(0)).isInstanceOf(CommandResult.Accepted.class);
    assertThat(catalog.moves()).isEmpty();

    assertThat(catalog.applyProposals(++index, List.of(late)).toString()).contains("a bridge");
    assertThat(catalog.moves()).isEmpty();
  }

  @Test
  void aTransitQueueWaitsForACommittedMoveAndFollowsItsSource() {
    found(2);
    long number = start();
    apply(new CommitMove(1, number));
    assertThat(declareTransit(0).toString()).contains("RESOURCE_LOCKED", "try again");

    apply(new FinishMove(1, number, 1));
    declareTransit(0);
    assertThat(catalog.queue("/", "t").ref()).isEqualTo(new QueueRef(2, 1));
  }

  @Test
  void aLogOfLevel1KeepsTheShardOfWhatLooksLikeATransitQueue() {
    found(1);
    declareTransit(1);
    assertThat(catalog.queue("/", "t").ref()).isEqualTo(new QueueRef(2, 1));
  }

  @Test
  void aSourceThatIsDeclaredAgainReturnsToItsTransitQueue() {
    found(2);
    declareTransit(0);
    apply(new CatalogChange.DeleteQueue(1));
    apply(new CatalogChange.DeclareQueue("/", "q", true, false, false, null, 1, Map.of()));
    assertThat(catalog.queue("/", "q").ref()).isEqualTo(new QueueRef(3, 0));
  }

  @Test
  void aReferenceFromBeforeAMoveIsAmongTheRoutes() {
    found(2);
    QueueRef before = catalog.queue("/", "q").ref();
    apply(new FinishMove(1, start(), 1));

    List<QueueRef> routed = catalog.route("/", "", "q", Map::of);
    assertThat(before.isAmong(routed)).isTrue();
    assertThat(new QueueRef(2, 1).isAmong(routed)).isFalse();
  }

  @Test
  void exchangesRouteToTheNewShard() {
    found(2);
    List<String> exchanges = List.of("", "amq.direct", "amq.fanout", "amq.topic", "amq.headers");
    exchanges
        .subList(1, 5)
        .forEach(one -> apply(new BindingDefinition("/", one, true, "q", "q", Map.of()).toBind()));
    exchanges.forEach(
        one ->
            assertThat(catalog.route("/", one, "q", Map::of)).containsExactly(new QueueRef(1, 0)));

    apply(new FinishMove(1, start(), 1));

    exchanges.forEach(
        one ->
            assertThat(catalog.route("/", one, "q", Map::of)).containsExactly(new QueueRef(1, 1)));
    assertThat(catalog.queuesOf(0, 0, 10)).isEmpty();
    assertThat(catalog.queuesOf(1, 0, 10)).hasSize(1);
  }

  /**
   * After the loss of a majority, a source can have sealed a queue for a move that is forgotten.
   */
  @Test
  void aForgottenMoveIsResumedOnce() {
    found(2);
    apply(new ResumeMove(1, 70, 1));
    assertThat(catalog.moves())
        .singleElement()
        .matches(move -> move.isCommitted() && move.number() == 70);
    apply(new FinishMove(1, 70, 1));
    apply(new ResumeMove(1, 70, 1));
    assertThat(catalog.moves()).isEmpty();

    apply(new MoveQueue(1, 0, ""));
    assertThat(catalog.moves().get(0).number()).isGreaterThan(70);
  }
}
