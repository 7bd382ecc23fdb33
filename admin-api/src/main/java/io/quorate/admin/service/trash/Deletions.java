package io.quorate.admin.service.trash;

import io.quorate.admin.service.QueueStatsCollector.Figures;
import io.quorate.admin.v1.UndoOffer;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.PolicyChoice;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.api.trash.DefinitionEntry;
import io.quorate.raftqueue.api.trash.Trash;
import io.quorate.raftqueue.api.trash.TrashEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Tells whether each of many queues and exchanges can return from the trash. It reads the trash
 * once for all of them. For one request, which makes it before the deletions.
 */
public final class Deletions {

  private final Trash trash;
  private final long lastEntry;
  private final Map<Long, UndoOffer> ofQueues = new HashMap<>();
  private final Map<List<String>, UndoOffer> ofExchanges = new HashMap<>();

  /** The queues that may have messages, which the trash takes as far as it has room. */
  private final List<QueueDefinition> loaded = new ArrayList<>();

  /**
   * @param queues with their transit queues, whose messages count as theirs
   * @param policies those that hold at the time of the deletions
   */
  public Deletions(
      Trash trash,
      List<Figures> queues,
      List<ExchangeDefinition> exchanges,
      PolicyChoice policies) {
    this.trash = trash;
    this.lastEntry =
        trash.definitions().list(null, null).stream()
            .mapToLong(DefinitionEntry::number)
            .max()
            .orElse(-1);
    foresee(queues, policies);
    for (ExchangeDefinition one : exchanges) {
      ofExchanges.put(
          List.of(one.vhost(), one.name()), Undo.unless(trash.whyNotKept(one, policies)));
    }
  }

  /** The queues share the room, and nobody knows which of their entries would yield. */
  private void foresee(List<Figures> queues, PolicyChoice policies) {
    Set<List<String>> withMessages = new HashSet<>();
    List<Trash.Size> sizes = new ArrayList<>();
    for (Figures one : queues) {
      QueueStats stats = one.stats();
      if (stats == null || stats.messages() > 0) {
        withMessages.add(List.of(one.queue().vhost(), one.queue().source()));
        if (stats != null && trash.whyNotKept(one.queue(), policies) == null) {
          sizes.add(Undo.sizeOf(one.queue(), stats));
        }
      }
    }
    String noRoom = trash.whyNoRoom(sizes);
    for (Figures one : queues) {
      QueueDefinition queue = one.queue();
      String obstacle = trash.whyNotKept(queue, policies);
      if (obstacle == null && withMessages.contains(List.of(queue.vhost(), queue.name()))) {
        loaded.add(queue);
        obstacle = noRoom;
      } else if (obstacle == null) {
        obstacle = trash.whyDefinitionsNotKept();
      }
      ofQueues.put(queue.ref().id(), Undo.unless(obstacle));
    }
  }

  /**
   * After the deletions, replaces the forecasts with the entries that they have left. What has no
   * entry keeps only an obstacle that follows from a rule, and else gets an empty offer.
   */
  public CompletableFuture<Void> findEntries(long waitMs, Executor executor) {
    CompletableFuture<Trash.Contents> listed =
        ofQueues.isEmpty()
            ? CompletableFuture.completedFuture(new Trash.Contents(List.of(), List.of()))
            : trash.list(null, null, waitMs);
    return listed.thenAcceptAsync(this::note, executor);
  }

  private void note(Trash.Contents contents) {
    loaded.forEach(queue -> ofQueues.put(queue.ref().id(), Undo.NEEDLESS));
    trash.definitions().list(null, null).stream()
        .filter(entry -> entry.number() > lastEntry)
        .forEach(this::note);
    // The entry of a definition says nothing of the messages.
    loaded.stream()
        .filter(queue -> contents.silentShards().contains(queue.ref().shard()))
        .forEach(queue -> ofQueues.put(queue.ref().id(), Undo.NEEDLESS));
    List<TrashEntry> entries =
        contents.entries().stream()
            .filter(entry -> entry.cause().isDeletion() && ofQueues.containsKey(queueIdOf(entry)))
            .toList();
    String noRoom =
        trash.whyNoRoom(
            entries.stream()
                .filter(entry -> entry.state() != TrashEntry.State.YIELDED)
                .map(Trash.Size::of)
                .toList());
    for (TrashEntry entry : entries) {
      UndoOffer offer = Undo.of(trash, entry);
      ofQueues.put(
          queueIdOf(entry),
          noRoom == null || offer.getEntry().isEmpty()
              ? offer
              : offer.toBuilder().setObstacle(noRoom).build());
    }
  }

  private static long queueIdOf(TrashEntry entry) {
    return entry.queue().definition().ref().id();
  }

  private void note(DefinitionEntry entry) {
    if (entry.queue() != null) {
      ofQueues.replace(entry.queue().id(), Undo.of(entry));
    } else if (entry.kind() == DefinitionEntry.Kind.EXCHANGE) {
      ofExchanges.replace(List.of(entry.vhost(), entry.name()), Undo.of(entry));
    }
  }

  public UndoOffer ofQueue(QueueDefinition queue) {
    return ofQueues.getOrDefault(queue.ref().id(), Undo.NEEDLESS);
  }

  public UndoOffer ofExchange(String vhost, String name) {
    return ofExchanges.getOrDefault(List.of(vhost, name), Undo.NEEDLESS);
  }
}
