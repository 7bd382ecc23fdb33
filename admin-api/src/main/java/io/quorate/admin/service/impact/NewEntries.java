package io.quorate.admin.service.impact;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.trash.TrashOperations;
import io.quorate.admin.service.trash.TrashOperations.TrashEntryView;
import io.quorate.admin.v1.ChangeImpact;
import io.quorate.admin.v1.QueueRemoval;
import io.quorate.admin.v1.QueueRemovalOrBuilder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Finds the entries of the trash that a change has filled. Queues follow a change a moment after
 * its answer, and an entry can be older than the change, so it compares lists until each has grown.
 */
final class NewEntries {

  private static final long PAUSE_MS = 50;

  private record Key(String vhost, String queue, String cause) {}

  private final Impacts impacts;
  private final ChangeImpact impact;

  /** How many messages each entry had before the change, by its id. */
  private Map<String, Long> before = Map.of();

  private NewEntries(Impacts impacts, ChangeImpact impact) {
    this.impacts = impacts;
    this.impact = impact;
  }

  /** Reads the trash before the change, if the change is going to fill it. */
  static CompletableFuture<NewEntries> watch(Impacts impacts, ChangeImpact impact) {
    NewEntries entries = new NewEntries(impacts, impact);
    if (impact.getRemovalsList().stream().noneMatch(NewEntries::isAwaited)) {
      return completedFuture(entries);
    }
    return entries
        .list()
        .thenApply(
            all -> {
              entries.before =
                  all.stream()
                      .collect(Collectors.toMap(TrashEntryView::id, TrashEntryView::messages));
              return entries;
            });
  }

  /** A message beyond the delivery limit stays until its next delivery. */
  private static boolean isAwaited(QueueRemovalOrBuilder removal) {
    return removal.getFate().equals(Impacts.TRASH)
        && removal.hasMessages()
        && removal.getWithinMs() == 0
        && !removal.getRule().equals("delivery_limit");
  }

  private CompletableFuture<List<TrashEntryView>> list() {
    return new TrashOperations(impacts.services(), impacts.user())
        .list("", "", new Gathering(impacts.replyMs()))
        .thenApply(TrashOperations.TrashView::entries);
  }

  /** After the change: the impact with the entries that appear in time. */
  CompletableFuture<ChangeImpact> await() {
    return impact.getRemovalsList().stream().anyMatch(NewEntries::isAwaited)
        ? poll(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(impacts.replyMs()))
        : completedFuture(impact);
  }

  private CompletableFuture<ChangeImpact> poll(long endNanos) {
    Executor later =
        CompletableFuture.delayedExecutor(
            PAUSE_MS, TimeUnit.MILLISECONDS, impacts.services().executor());
    return CompletableFuture.runAsync(() -> {}, later)
        .thenCompose(paused -> list())
        .thenApply(this::withEntries)
        .thenCompose(
            found ->
                System.nanoTime() - endNanos < 0 && lacksEntry(found)
                    ? poll(endNanos)
                    : completedFuture(found));
  }

  private static boolean lacksEntry(ChangeImpact found) {
    return found.getRemovalsList().stream()
        .anyMatch(one -> isAwaited(one) && one.getEntry().isEmpty());
  }

  private ChangeImpact withEntries(List<TrashEntryView> latestFirst) {
    Map<Key, TrashEntryView> grown = new HashMap<>();
    latestFirst.stream()
        .filter(entry -> growthOf(entry) > 0)
        .forEach(one -> grown.putIfAbsent(new Key(one.vhost(), one.queue(), one.cause()), one));
    ChangeImpact.Builder found = impact.toBuilder();
    for (QueueRemoval.Builder one : found.getRemovalsBuilderList()) {
      TrashEntryView entry = grown.get(new Key(one.getVhost(), one.getQueue(), one.getCause()));
      // Dead letters go on arriving after an undo, and a restore would leave the later ones behind.
      if (entry != null
          && one.getFate().equals(Impacts.TRASH)
          && (one.getNoRoute().isEmpty() || growthOf(entry) >= one.getMessages())) {
        one.setEntry(entry.id());
      }
    }
    return found.build();
  }

  private long growthOf(TrashEntryView entry) {
    return entry.messages() - before.getOrDefault(entry.id(), 0L);
  }
}
