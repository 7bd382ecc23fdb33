package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogChange.ConnectionClosed;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeclareQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange.DeleteQueue;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * 100,000 queues and 300,000 bindings: anything that costs the square of that doesn't end in time.
 */
@Tag("shards")
class LargeCatalogTest {

  private static final int QUEUES = 100_000;
  private final LocalCatalog catalog = new LocalCatalog(queue -> {});
  private long index;

  @Test
  @Timeout(value = 2, unit = TimeUnit.MINUTES)
  void queuesAreDeclaredRoutedSavedAndDeleted() throws IOException {
    for (int i = 0; i < QUEUES; i++) {
      String name = "q" + i;
      String owner = "c" + i / 2;
      apply(
          new DeclareQueue("/", name, false, true, false, owner, QueueRef.localShard(1), Map.of()));
      apply(new BindingDefinition("/", "amq.fanout", true, name, "", Map.of()).toBind());
      apply(new BindingDefinition("/", "amq.direct", true, name, "same", Map.of()).toBind());
      apply(
          new BindingDefinition("/", "amq.topic", true, name, "t." + i + ".*", Map.of()).toBind());
    }
    assertThat(routed("", "q77")).isEqualTo(1);
    assertThat(routed("amq.fanout", "")).isEqualTo(QUEUES);
    assertThat(routed("amq.direct", "same")).isEqualTo(QUEUES);
    assertThat(routed("amq.topic", "t.77.x")).isEqualTo(1);

    byte[] written = CatalogModelTest.written(catalog.capture());
    LocalCatalog restored = new LocalCatalog(queue -> {});
    restored.restore(CatalogSnapshot.readFrom(new ByteArrayInputStream(written)));
    assertThat(restored.queues()).isEqualTo(catalog.queues());

    for (int i = 0; i < QUEUES / 4; i++) {
      apply(new ConnectionClosed("c" + i));
    }
    assertThat(routed("amq.fanout", "")).isEqualTo(QUEUES / 2);
    for (QueueDefinition queue : catalog.queues()) {
      apply(new DeleteQueue(queue.ref().id()));
    }
    assertThat(routed("amq.fanout", "")).isZero();
    assertThat(catalog.capture().bindings()).isEmpty();
  }

  private int routed(String exchange, String key) {
    return catalog.route("/", exchange, key, Map::of).size();
  }

  private void apply(CatalogChange command) {
    CommandResult applied = catalog.apply(index++, List.of(command)).get(0);
    assertThat(applied instanceof CommandResult.Accepted).isTrue();
  }
}
