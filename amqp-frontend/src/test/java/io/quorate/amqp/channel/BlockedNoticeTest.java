package io.quorate.amqp.channel;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.amqp.protocol.method.BasicPublish;
import io.quorate.amqp.protocol.method.ConfirmSelect;
import io.quorate.amqp.protocol.method.ConnectionBlocked;
import io.quorate.amqp.protocol.method.ConnectionUnblocked;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** When a paused publisher receives connection.blocked. */
class BlockedNoticeTest {

  private static final String REASON = "node 2 is low on disk";
  private static final long DELAY_MS = 500;

  private final ArrayDeque<Runnable> whenWritable = new ArrayDeque<>();
  private boolean writable;
  private int published;

  private StubbedConnection connection = client(Map.of("connection.blocked", true));

  private StubbedConnection client(Map<String, Object> capabilities) {
    return new StubbedConnection(
        SettingValues.DEFAULTS,
        capabilities,
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "isWritable" -> writable;
              case "blockedReason" -> REASON;
              case "onWritable" -> whenWritable.add((Runnable) arguments[0]);
              case "publish" -> {
                published++;
                yield null;
              }
              default -> throw new AssertionError(method);
            },
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "route" -> List.of(new QueueRef(1, 0));
              default -> throw new AssertionError(method);
            });
  }

  private void publish() {
    connection.send(1, new BasicPublish("", "q", false, false));
    connection.sendEmptyContent(1);
  }

  private void storeBecomesWritable() {
    writable = true;
    whenWritable.remove().run();
    connection.runTasks();
  }

  /** Half a second passes after the notice of that number was put off. */
  private void timePasses(int number) {
    StubbedConnection.Scheduled notice = connection.scheduled.get(number);
    assertThat(notice.delayMs()).isEqualTo(DELAY_MS);
    notice.task().run();
  }

  @Test
  void aPublisherBlockedForHalfASecondReceivesBlockedAndUnblocked() {
    publish();
    assertThat(published).as("what has come is taken").isEqualTo(1);
    assertThat(connection.reading).isFalse();
    assertThat(connection.written).isEmpty();
    timePasses(0);
    assertThat(connection.written).containsExactly(new ConnectionBlocked(REASON));
    storeBecomesWritable();
    assertThat(connection.reading).isTrue();
    assertThat(connection.written)
        .containsExactly(new ConnectionBlocked(REASON), new ConnectionUnblocked());
  }

  @Test
  void aClientThatDoesNotUnderstandIsHeldBackWithoutAWord() {
    connection = client(Map.of("basic.nack", true, "connection.blocked", false));
    publish();
    assertThat(connection.reading).isFalse();
    timePasses(0);
    storeBecomesWritable();
    assertThat(connection.reading).isTrue();
    assertThat(connection.written).isEmpty();
  }

  @Test
  void aShorterPauseIsNotMentioned() {
    publish();
    storeBecomesWritable();
    timePasses(0);
    assertThat(connection.reading).isTrue();
    assertThat(connection.written).isEmpty();
  }

  @Test
  void twoShortPausesAreNotOneLongOne() {
    publish();
    storeBecomesWritable();
    writable = false;
    publish();
    timePasses(0);
    assertThat(connection.written).isEmpty();
    timePasses(1);
    assertThat(connection.written).containsExactly(new ConnectionBlocked(REASON));
  }

  @Test
  void whoPublishesNothingIsNotHeldBack() {
    connection.send(1, new ConfirmSelect(true));
    assertThat(connection.reading).isTrue();
    assertThat(connection.scheduled).isEmpty();
  }
}
