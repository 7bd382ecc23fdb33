package io.quorate.raftqueue.cluster.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.catalog.LocalCatalog;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class MovedStatisticsTest {

  @Test
  void aQueueThatDoesNotAnswerIsLeftOut() throws Exception {
    LocalCatalog catalog = new LocalCatalog(queue -> {});
    catalog.apply(
        1,
        List.of(
            new CatalogChange.DeclareQueue("/", "sealed", true, false, false, null, 0, Map.of())));
    assertThat(catalog.queue(1)).isNotNull();
    Broker silent =
        (Broker)
            Proxy.newProxyInstance(
                Broker.class.getClassLoader(),
                new Class<?>[] {Broker.class},
                (proxy, method, arguments) ->
                    method.getName().equals("catalog") ? catalog : new CompletableFuture<>());
    Map<Long, QueueStats> found = Map.of(2L, QueueStats.EMPTY);

    assertThat(MovedStatistics.addTo(found, 0, List.of(1L, 2L), silent).get(60, TimeUnit.SECONDS))
        .isEqualTo(found);
  }
}
