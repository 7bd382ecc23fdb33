package io.quorate.amqp.channel;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.RoutedMessage;
import io.quorate.raftqueue.settings.SettingValues;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A message that waits for its turn asks the catalog's leader only if it finds no queue. */
@Timeout(30)
class RoutingTurnsTest {
  private List<QueueRef> queues = List.of(new QueueRef(1, 0));
  private int published;
  private int refreshes;
  private final StubbedConnection connection =
      new StubbedConnection(
          SettingValues.DEFAULTS,
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "isWritable" -> true;
                case "publish" -> published++;
                case "refreshCatalog" -> {
                  refreshes++;
                  queues = List.of(new QueueRef(2, 0));
                  yield CompletableFuture.completedFuture(null);
                }
                default -> throw new AssertionError(method);
              },
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "route" -> {
                  ((RoutedMessage) arguments[3]).onSteps(10_000);
                  Thread.sleep(11); // more than a turn
                  yield queues;
                }
                default -> throw new AssertionError(method);
              });

  @Test
  void aTurnAloneRefreshesNothing() throws InterruptedException {
    connection.sendInOneRead(3);
    assertThat(published).isOne();
    connection.runUntil(() -> published == 3);
    assertThat(refreshes).isZero();
  }

  @Test
  void aTurnDoesNotMakeAnEmptyRouteCertain() throws InterruptedException {
    connection.sendInOneRead(2);
    queues = List.of();
    connection.runUntil(() -> published == 2);
    assertThat(refreshes).isOne();
  }
}
