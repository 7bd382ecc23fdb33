package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.thread.Activity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Declarations of what exists, in a real cluster. */
@Tag("cluster")
class RedeclarationTest {

  private static final CatalogChange QUEUE =
      new CatalogChange.DeclareQueue("/", "q", true, false, false, null, 0, Map.of());
  private static final List<CatalogChange> DECLARATIONS =
      List.of(
          QUEUE,
          new CatalogChange.DeclareExchange(
              new ExchangeDefinition("/", "e", "topic", true, false, false, Map.of())),
          new BindingDefinition("/", "e", true, "q", "a.#", Map.of()).toBind(),
          new BindingDefinition("/", "amq.topic", false, "e", "#", Map.of()).toBind());

  @TempDir Path directory;

  @Test
  void oneThatWakesTheCatalogWritesNoEntry() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).steady().startAll()) {
      cluster.broker(1).changeCatalog(QUEUE).join();
      Thread.sleep(Activity.IDLE_MS + 4_000); // two naps, which outlast any lease
      long before = cluster.member(1).catalog().appliedIndex();

      cluster.broker(2).changeCatalog(QUEUE).join();

      assertThat(cluster.member(1).catalog().appliedIndex()).isEqualTo(before);
    }
  }

  @Test
  void theyWriteNoEntryAndNeedAMajority() throws IOException {
    try (TestCluster cluster = new TestCluster(directory, 3).steady().startAll()) {
      // A round has entries if it is the first, or if a stall of the machine has ended the lease.
      TestCluster.await(
          () -> {
            long before = cluster.member(1).catalog().appliedIndex();
            for (int node = 1; node <= 3; node++) {
              for (CatalogChange declaration : DECLARATIONS) {
                cluster.broker(node).changeCatalog(declaration).join();
              }
            }
            return cluster.member(1).catalog().appliedIndex() == before;
          });

      for (int node = 1; node <= 3; node++) {
        QueueRef deleted = cluster.broker(node).catalog().queue("/", "q").ref();
        cluster.broker(node).changeCatalog(new CatalogChange.DeleteQueue(deleted.id())).join();
        CatalogResult.Queue again =
            (CatalogResult.Queue) cluster.broker(node % 3 + 1).changeCatalog(QUEUE).join();
        assertThat(again.created()).isTrue();
      }

      int leader = cluster.leader(1, RaftGroup.CATALOG);
      List.of(1, 2, 3).stream().filter(node -> node != leader).forEach(cluster::stop);
      TestCluster.await(
          () ->
              cluster.member(leader).self().groups().values().stream()
                  .noneMatch(group -> group.id() == RaftGroup.CATALOG && group.leaseValid()));
      assertThat(cluster.broker(leader).changeCatalog(QUEUE)).failsWithin(Duration.ofMillis(300));
    }
  }
}
