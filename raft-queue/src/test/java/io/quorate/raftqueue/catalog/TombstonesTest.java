package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.CatalogProposal;
import io.quorate.log.v1.TrashLabel;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.SavedQueue;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Random deletions leave the same tombstones on a replica that keeps restarting from snapshots. */
class TombstonesTest {

  private final LocalCatalog catalog = new LocalCatalog(queue -> {});
  private final LocalCatalog restarted = new LocalCatalog(queue -> {});

  private void apply(CatalogChange change) {
    List<CatalogProposal> entry =
        List.of(catalog.trashLabels().complete(catalog.propose(change), change, "alice"));
    long index = catalog.appliedIndex() + 1;
    catalog.applyProposals(index, entry);
    restarted.applyProposals(index, entry);
  }

  private void enableTrash() {
    Membership none = Membership.NONE;
    apply(
        new CatalogChange.PutMembership(
            new Membership(1, 4, none.nodes(), none.shards(), none.founding(), none.clusterId())));
    catalog.trashLabels().enable(() -> 7);
  }

  /** A reader that takes the lock twice waits for ever behind a writer that waits for it. */
  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void purgesGetTheirLabelsWhileTheCatalogChanges() {
    enableTrash();
    CatalogChange declaration =
        new CatalogChange.DeclareQueue("/", "a", true, false, false, null, 0, Map.of());
    apply(declaration);
    long id = catalog.queue("/", "a").ref().id();
    Runnable purges =
        () -> {
          for (int i = 0; i < 100_000; i++) {
            assertThat(catalog.trashLabels().ofPurge("alice").apply(id)).isNotNull();
          }
        };

    Executor ownThread = task -> DaemonThreads.named("purges").newThread(task).start();
    CompletableFuture<Void> all =
        CompletableFuture.allOf(
            Stream.generate(() -> CompletableFuture.runAsync(purges, ownThread))
                .limit(4)
                .toArray(CompletableFuture<?>[]::new));
    while (!all.isDone()) {
      apply(declaration);
    }

    assertThat(all).isCompleted();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void eachKeptQueueHasOneUntilItIsForgotten(long seed) throws IOException {
    enableTrash();
    Random random = new Random(seed);
    Map<QueueDefinition, Set<BindingDefinition>> expected = new HashMap<>();
    for (int step = 0; step < 400; step++) {
      if (catalog.vhost("shop") == null) {
        apply(new CatalogChange.PutVhost(new VhostDefinition("shop", Map.of())));
        apply(
            new CatalogChange.PutPolicy(
                new PolicyDefinition(
                    "shop",
                    "erase",
                    random.nextBoolean(),
                    "^secret",
                    "all",
                    0,
                    Map.of("trash", false))));
      }
      String name = List.of("a", "b", "secret", "transient").get(random.nextInt(4));
      apply(
          new CatalogChange.DeclareQueue(
              "shop", name, true, false, false, null, name.equals("transient") ? -2 : 0, Map.of()));
      QueueDefinition queue = catalog.queue("shop", name);
      boolean isForever = random.nextInt(4) == 0;
      CatalogChange change =
          switch (random.nextInt(20)) {
            case 0 -> new CatalogChange.DeleteVhost("shop", isForever);
            case 1, 2 -> new CatalogChange.DeleteQueue(queue.ref().id(), isForever);
            case 3 ->
                isForever
                    ? new CatalogChange.DeleteQueue(queue.ref().id(), true)
                    : new CatalogChange.LeaveRemnant(queue.ref().id());
            case 4 ->
                new CatalogChange.ForgetTombstones(List.of(1 + random.nextLong(queue.ref().id())));
            default ->
                new BindingDefinition(
                        "shop",
                        random.nextBoolean() ? "amq.direct" : "amq.topic",
                        true,
                        name,
                        "key" + random.nextInt(9),
                        Map.of())
                    .toBind();
          };
      if (change instanceof CatalogChange.ForgetTombstones forget) {
        expected.keySet().removeIf(one -> forget.ids().contains(one.ref().id()));
      } else if (change instanceof CatalogChange.Deletion && !isForever) {
        List<QueueDefinition> deleted =
            change instanceof CatalogChange.DeleteVhost ? catalog.queues("shop") : List.of(queue);
        deleted.stream()
            .filter(one -> one.name().matches("a|b"))
            .forEach(one -> expected.put(one, Set.copyOf(catalog.bindings(one))));
      }

      apply(change);

      List<TrashLabel> labels = catalog.trashLabels().tombstones();
      assertThat(
              labels.stream()
                  .map(TrashLabels::decode)
                  .collect(
                      Collectors.toMap(SavedQueue::definition, one -> Set.copyOf(one.bindings()))))
          .isEqualTo(expected);
      assertThat(restarted.trashLabels().tombstones()).isEqualTo(labels);
      restarted.restore(
          CatalogSnapshot.readFrom(
              new ByteArrayInputStream(CatalogModelTest.written(restarted.capture()))));
    }
  }
}
