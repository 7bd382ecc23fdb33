package io.quorate.amqp.channel;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** After a read that has used up the turn of a thread, long reads wait and nothing is lost. */
@Timeout(30)
class InputTurnsTest {
  private int published;
  private final StubbedConnection connection =
      new StubbedConnection(
          SettingValues.DEFAULTS,
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "isWritable" -> true;
                case "publish" -> {
                  Thread.sleep(published == 0 ? 51 : 0);
                  yield published++;
                }
                default -> throw new AssertionError(method);
              },
          (proxy, method, arguments) -> List.of(new QueueRef(1, 0)));

  @Test
  void aShortReadPassesAndALongOneWaits() throws InterruptedException {
    connection.sendInTurn(20);
    connection.sendInTurn(1);
    connection.sendInTurn(20);
    assertThat(published).isEqualTo(21);
    assertThat(connection.reading).isFalse();
    connection.runUntil(() -> published == 41);
    assertThat(connection.reading).isTrue();
  }

  @Test
  void aLongReadOfTinyFramesWaitsToo() throws InterruptedException {
    connection.sendInTinyFrames(20);
    connection.sendInTinyFrames(1);
    connection.sendInTinyFrames(20);
    assertThat(published).isEqualTo(21);
    assertThat(connection.reading).isFalse();
    connection.runUntil(() -> published == 41);
    assertThat(connection.reading).isTrue();
  }

  @Test
  void aLongReadDoesNotWaitForTheEndsOfOtherConnections() throws InterruptedException {
    AtomicBoolean hasSecondEnded = new AtomicBoolean();
    connection.keepUp(
        () -> new CompletableFuture<>().completeOnTimeout(true, 51, MILLISECONDS).join());
    connection.keepUp(() -> hasSecondEnded.set(true));
    connection.sendInTurn(20);
    assertThat(published).isEqualTo(20);
    assertThat(hasSecondEnded).isFalse();
    connection.runUntil(hasSecondEnded::get);
  }

  @Test
  void theEndOfTheConnectionDoesNotOvertakeItsInput() throws InterruptedException {
    connection.sendInTurn(20);
    connection.sendInTurn(20);
    connection.disconnect();
    connection.runUntil(connection::isClosed);
    assertThat(published).isEqualTo(40);
  }
}
