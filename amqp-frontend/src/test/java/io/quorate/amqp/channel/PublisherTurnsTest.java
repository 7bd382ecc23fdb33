package io.quorate.amqp.channel;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.amqp.protocol.method.ConnectionBlocked;
import io.quorate.amqp.protocol.method.ConnectionUnblocked;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.memory.PublisherBudget;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A connection that publishes to a shard whose budget demands a pause after every third message.
 */
class PublisherTurnsTest {

  private CompletableFuture<Void> turn = new CompletableFuture<>();
  private boolean isShardFull;
  private int published;
  private int endedTurns;

  private final StubbedConnection connection =
      new StubbedConnection(
          SettingValues.DEFAULTS,
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "isWritable" -> true;
                case "blockedReason" -> "full";
                case "publish" -> {
                  published++;
                  yield null;
                }
                default -> throw new AssertionError(method);
              },
          (proxy, method, arguments) -> List.of(new QueueRef(1, 0)));

  @BeforeEach
  void useBudget() {
    connection.budget =
        new PublisherBudget() {
          @Override
          public @Nullable Pause charge(Message message, List<QueueRef> queues) {
            if (published % 3 != 0) {
              return null;
            }
            turn = new CompletableFuture<>();
            return new Pause(turn, isShardFull);
          }

          @Override
          public void endTurn() {
            endedTurns++;
          }
        };
  }

  private void beginTurn() {
    turn.complete(null);
    connection.runTasks();
  }

  private void runTimers() {
    List<StubbedConnection.Scheduled> due = List.copyOf(connection.scheduled);
    connection.scheduled.clear();
    due.forEach(timer -> timer.task().run());
  }

  @Test
  void theRestOfAReadWaitsForTheNextTurn() {
    connection.sendInOneRead(7);
    assertThat(published).isEqualTo(3);
    beginTurn();
    runTimers();
    assertThat(published).isEqualTo(6);
    assertThat(connection.reading).isFalse();
    assertThat(endedTurns).as("it keeps its place in line").isZero();
    beginTurn();
    assertThat(published).isEqualTo(7);
    assertThat(connection.reading).isTrue();
    assertThat(connection.written).isEmpty();
  }

  @Test
  void aTurnEndsWhenNothingMoreArrives() {
    connection.sendInOneRead(3);
    beginTurn();
    connection.completeRead(0);
    runTimers();
    assertThat(endedTurns).isZero();
    runTimers();
    assertThat(endedTurns).isEqualTo(1);
  }

  @Test
  void aClientThatSendsSlowlyDoesNotKeepItsTurn() {
    connection.sendInOneRead(3);
    beginTurn();
    for (int i = 0; i < 100; i++) {
      connection.completeRead(0);
      runTimers();
    }
    assertThat(endedTurns).isEqualTo(1);
  }

  @Test
  void whatWasReadCountsWhenTheSocketCloses() {
    connection.sendInOneRead(7);
    connection.disconnect();
    assertThat(published).isEqualTo(7);
    assertThat(endedTurns).isPositive();
  }

  @Test
  void manyRequestsInOneReadLetOtherConnectionsGoFirst() {
    connection.completeRead(0);
    connection.requestInOneRead(200);
    assertThat(connection.written).hasSize(128);
    runTimers();
    connection.runTasks();
    assertThat(connection.written).hasSize(200);
    assertThat(connection.reading).isTrue();
  }

  @Test
  void aLongReadLetsOtherConnectionsGoFirst() {
    connection.completeRead(0); // that of the channel's opening
    connection.budget = PublisherBudget.UNLIMITED;
    connection.sendInOneRead(5_000);
    assertThat(published).isEqualTo(4_096);
    assertThat(connection.reading).isFalse();
    runTimers();
    connection.runTasks();
    assertThat(published).isEqualTo(5_000);
    assertThat(connection.reading).isTrue();
  }

  @Test
  void aFullShardIsReportedAsBlocked() {
    isShardFull = true;
    connection.sendInOneRead(3);
    runTimers();
    beginTurn();
    assertThat(connection.written)
        .containsExactly(new ConnectionBlocked("full"), new ConnectionUnblocked());
    assertThat(connection.reading).isTrue();
  }
}
