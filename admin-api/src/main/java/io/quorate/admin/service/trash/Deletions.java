package io.quorate.admin.service.trash;

import io.quorate.admin.service.QueueStatsCollector;
import io.quorate.admin.v1.UndoOffer;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.PolicyChoice;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.trash.DefinitionEntry;
import io.quorate.raftqueue.api.trash.Trash;
import io.quorate.raftqueue.api.trash.TrashEntry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether each of many queues and exchanges can return from the trash. It reads the trash
 * once for all of them. For one request, which makes it before the deletions.
 */
public final class Deletions {

  private final Trash trash;
  private final long lastEntry;
  private final Map<Long, UndoOffer> ofQueues = new HashMap<>();
  private final Map<List<String>, UndoOffer> ofExchanges = new HashMap<>();

  /**
   * @param policies those that hold at the time of the deletions
   */
  public Deletions(
      Trash trash,
      List<QueueStatsCollector.Figures> queues,
      List<ExchangeDefinition> exchanges,
      PolicyChoice policies) {
    this.trash = trash;
    this.lastEntry =
        trash.definitions().list(null, null).stream()
            .mapToLong(DefinitionEntry::number)
            .max()
            .orElse(-1);
    for (QueueStatsCollector.Figures one : queues) {
      QueueDefinition queue = one.queue();
      ofQueues.put(
          queue.ref().id(),
          unlessOff(
              Undo.ofPlan(trash, queue, false, one.stats()),
              policies.policy(queue, false),
              policies.policy(queue, true)));
    }
    for (ExchangeDefinition one : exchanges) {
      ofExchanges.put(
          List.of(one.vhost(), one.name()),
          unlessOff(Undo.ofExchange(trash, one, true), policies.policy(one), null));
    }
  }

  private static UndoOffer unlessOff(
      UndoOffer offer, @Nullable PolicyDefinition policy, @Nullable PolicyDefinition ofOperator) {
    Object isOn = QueueArgument.effectivePolicy(policy, ofOperator).get(PolicyDefinition.TRASH);
    return Boolean.FALSE.equals(isOn) && offer.getObstacle().isEmpty()
        ? UndoOffer.newBuilder().setObstacle("a policy turns the trash off for it").build()
        : offer;
  }

  /** After the deletions, replaces the forecasts with the entries that they have left. */
  public CompletableFuture<Void> findEntries(long waitMs, Executor executor) {
    CompletableFuture<List<TrashEntry>> withMessages =
        ofQueues.isEmpty()
            ? CompletableFuture.completedFuture(List.of())
            : trash.list(null, null, waitMs).thenApply(Trash.Contents::entries);
    return withMessages.thenAcceptAsync(
        entries -> {
          trash.definitions().list(null, null).stream()
              .filter(entry -> entry.number() > lastEntry)
              .forEach(this::note);
          for (TrashEntry entry : entries) {
            if (entry.cause().isDeletion()) {
              ofQueues.computeIfPresent(
                  entry.queue().definition().ref().id(), (id, forecast) -> Undo.of(trash, entry));
            }
          }
        },
        executor);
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
