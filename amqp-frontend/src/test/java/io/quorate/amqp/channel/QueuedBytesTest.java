package io.quorate.amqp.channel;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.amqp.protocol.method.ChannelOpen;
import io.quorate.amqp.protocol.method.QueueDelete;
import io.quorate.amqp.protocol.method.QueueUnbind;
import io.quorate.amqp.protocol.method.QueueUnbindOk;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.raftqueue.api.memory.MemoryPool;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Methods that wait for the broker are bounded in number and in bytes, as is unread output. */
class QueuedBytesTest {

  private static final int BYTES = 10_000;
  private static final int METHODS = 100;
  private static final long UNSENT_BYTES = 1 << 20;

  /** Far below {@link #BYTES} on the wire, and far above when decoded. */
  private static final Map<String, Object> MANY_VALUES =
      Map.of("a", Collections.nCopies(500, List.of()));

  private final CompletableFuture<Void> answer = new CompletableFuture<>();
  private final StubbedConnection connection =
      new StubbedConnection(
          SettingValues.DEFAULTS
              .with(AmqpSettings.QUEUED_BYTES, (long) (BYTES))
              .with(AmqpSettings.UNSENT_BYTES, UNSENT_BYTES)
              .with(AmqpSettings.QUEUED_METHODS, METHODS),
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "refreshCatalog" -> answer;
                default -> throw new AssertionError(method);
              },
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "queue" -> null;
                default -> throw new AssertionError(method);
              });

  QueuedBytesTest() {
    connection.send(1, new QueueDelete("waits for the broker", false, false, false));
    assertThat(connection.reading).isTrue();
  }

  private QueueUnbind unbind(int argumentBytes) {
    return new QueueUnbind("q", "x", "k", Map.of("a", new byte[argumentBytes]));
  }

  @Test
  void manyBytesInFewMethodsStopTheReading() {
    connection.send(1, unbind(BYTES / 2));
    assertThat(connection.reading).isTrue();
    connection.send(1, unbind(BYTES / 2));
    assertThat(connection.reading).isFalse();

    answer.complete(null);
    connection.runTasks();
    assertThat(connection.reading).isTrue();
    assertThat(connection.written).filteredOn(QueueUnbindOk.class::isInstance).hasSize(2);
  }

  @Test
  void aQueuedMethodCountsWithItsDecodedArguments() {
    connection.send(1, new QueueUnbind("q", "x", "k", MANY_VALUES));
    assertThat(connection.reading).isFalse();

    answer.complete(null);
    connection.runTasks();
    assertThat(connection.reading).isTrue();
  }

  @Test
  void theMethodThatWaitsForTheBrokerCountsWithItsDecodedArguments() {
    connection.send(2, new ChannelOpen());
    connection.send(2, new QueueUnbind("q", "x", "k", MANY_VALUES));
    assertThat(connection.reading).isFalse();

    answer.complete(null);
    connection.runTasks();
    assertThat(connection.reading).isTrue();
    assertThat(connection.memory.input().usedBytes()).isZero();
  }

  @Test
  void manySmallMethodsStopTheReading() {
    for (int i = 0; i < METHODS; i++) {
      connection.send(1, unbind(1));
    }
    assertThat(connection.reading).isTrue();
    connection.send(1, unbind(1));
    assertThat(connection.reading).isFalse();
  }

  @Test
  void outputThatTheClientHasNotReadStopsTheReading() {
    connection.completeRead(UNSENT_BYTES);
    assertThat(connection.reading).isTrue();
    connection.completeRead(UNSENT_BYTES + 1);
    assertThat(connection.reading).isFalse();

    connection.drainOutput();
    assertThat(connection.reading).isTrue();
  }

  @Test
  void unreadAnswersOfManyClientsStopTheReadingOfThoseThatAreBehind() {
    MemoryPool output = connection.memory.output();
    MemoryPool.Account others = output.newAccount();
    others.add(2 * output.limitBytes());
    connection.isWritable = false;
    connection.completeRead(UNSENT_BYTES / 2);
    assertThat(connection.reading).as("beside what deliveries can take").isTrue();

    others.add(output.limitBytes());
    connection.completeRead(UNSENT_BYTES / 2);
    assertThat(connection.reading).isFalse();

    connection.drainOutput();
    connection.completeRead(0);
    assertThat(connection.reading).isTrue();
  }

  @Test
  void returnedMessagesCountUntilTheyAreSentAlthoughTheSocketTakesMore() {
    connection.onReturned(200_000);
    connection.completeRead(200_000);
    assertThat(connection.memory.input().usedBytes()).isGreaterThan(780_000);

    connection.unsentBytes = 0;
    List.copyOf(connection.scheduled).forEach(timer -> timer.task().run());
    connection.runTasks();
    assertThat(connection.memory.input().usedBytes()).isZero();
  }
}
