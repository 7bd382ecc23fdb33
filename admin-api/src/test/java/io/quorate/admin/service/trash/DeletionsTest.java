package io.quorate.admin.service.trash;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.definitions.CatalogBroker;
import io.quorate.admin.service.QueueStatsCollector.Figures;
import io.quorate.admin.v1.UndoOffer;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.SavedQueue;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.api.trash.Trash;
import io.quorate.raftqueue.api.trash.TrashEntry;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DeletionsTest {

  private static final String FULL = "node 1 is low on disk space";
  private static final QueueDefinition FIRST = queue(1);
  private static final QueueDefinition SECOND = queue(2);
  private static final QueueDefinition EMPTY = queue(3);

  private final List<TrashEntry> entries = new ArrayList<>();

  /** How many entries with messages the trash can keep. */
  private int room = 1;

  private final Trash trash =
      (Trash)
          Proxy.newProxyInstance(
              Trash.class.getClassLoader(),
              new Class<?>[] {Trash.class},
              (proxy, method, arguments) ->
                  switch (method.getName()) {
                    case "whyNoRoom" -> ((List<?>) arguments[0]).size() > room ? FULL : null;
                    case "list" -> completedFuture(new Trash.Contents(entries, List.of()));
                    default -> method.invoke(CatalogBroker.emptyTrash(), arguments);
                  });

  private static QueueDefinition queue(long id) {
    return new QueueDefinition(
        new QueueRef(id, 0), "/", "q" + id, true, false, false, null, Map.of());
  }

  private Deletions of(QueueDefinition... queues) {
    return new Deletions(
        trash,
        Stream.of(queues).map(DeletionsTest::figuresOf).toList(),
        List.of(),
        new CatalogBroker().catalog.policiesAfter(List.of()));
  }

  private static Figures figuresOf(QueueDefinition queue) {
    long ready = queue.equals(EMPTY) ? 0 : 1;
    return new Figures(
        queue, 1, new QueueStats(ready, 0, 0, 0, 0, 0, 0, QueueStats.Dropped.NONE), "");
  }

  private void leave(QueueDefinition queue) {
    TrashEntry.Id id = new TrashEntry.Id(0, queue.ref().id());
    entries.add(
        new TrashEntry(
            id,
            List.of(id),
            new SavedQueue(queue, List.of(), 0),
            0,
            TrashEntry.Cause.DELETED,
            null,
            DropLimits.NONE,
            false,
            0,
            0,
            0,
            1,
            0,
            1,
            1,
            1,
            TrashEntry.State.KEPT,
            "",
            ""));
  }

  @Test
  void theQueuesShareTheRoom() {
    Deletions all = of(FIRST, SECOND, EMPTY);

    assertThat(of(FIRST, EMPTY).ofQueue(FIRST).getObstacle()).isEmpty();
    assertThat(Stream.of(FIRST, SECOND, EMPTY).map(all::ofQueue))
        .extracting(UndoOffer::getObstacle)
        .containsExactly(FULL, FULL, "");
  }

  @Test
  void noForecastOutlastsTheDeletions() {
    room = 0;
    Deletions all = of(FIRST, SECOND);
    room = 1;
    leave(FIRST);

    all.findEntries(0, Runnable::run).join();

    assertThat(all.ofQueue(FIRST)).isEqualTo(UndoOffer.newBuilder().setEntry("0-1").build());
    assertThat(all.ofQueue(SECOND)).isEqualTo(UndoOffer.getDefaultInstance());
  }

  @Test
  void entriesThatDoNotFitTogetherAreOfferedWithThatObstacle() {
    Deletions all = of(FIRST, SECOND);
    leave(FIRST);
    leave(SECOND);

    all.findEntries(0, Runnable::run).join();

    assertThat(all.ofQueue(SECOND))
        .isEqualTo(UndoOffer.newBuilder().setEntry("0-2").setObstacle(FULL).build());
  }
}
