package io.quorate.admin.service.trash;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.service.QueueStatsCollector;
import io.quorate.admin.v1.UndoOffer;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.api.trash.DefinitionEntry;
import io.quorate.raftqueue.api.trash.Trash;
import io.quorate.raftqueue.api.trash.TrashEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Tells whether a purge or a deletion can be undone. */
public final class Undo {

  /** The removal has taken nothing, or was meant to be for ever. */
  public static final UndoOffer NEEDLESS = UndoOffer.getDefaultInstance();

  private Undo() {}

  private static UndoOffer impossible(String obstacle) {
    return UndoOffer.newBuilder().setObstacle(obstacle).build();
  }

  static UndoOffer unless(@Nullable String obstacle) {
    return obstacle == null ? NEEDLESS : impossible(obstacle);
  }

  /**
   * What to expect of a purge or a deletion. The deletion of an empty queue still removes its
   * arguments and bindings.
   *
   * @param stats null if its leader has not replied, so that it may have messages
   */
  static UndoOffer ofPlan(
      Trash trash, QueueDefinition queue, boolean isPurge, @Nullable QueueStats stats) {
    if (stats != null && stats.messages() > 0) {
      return foresee(trash, queue, sizeOf(queue, stats));
    }
    boolean isEmpty = stats != null;
    if (isPurge && isEmpty) {
      return NEEDLESS;
    }
    String obstacle = trash.whyNotKept(queue);
    return unless(obstacle == null && isEmpty ? trash.whyDefinitionsNotKept() : obstacle);
  }

  private static UndoOffer foresee(Trash trash, QueueDefinition queue, Trash.Size size) {
    String obstacle = trash.whyNotKept(queue);
    return unless(obstacle == null ? trash.whyNoRoom(List.of(size)) : obstacle);
  }

  /**
   * Finds the entry of a trim that has just been answered, or tells what to expect of a plan.
   *
   * @param stream null if the trim is for ever
   */
  public static CompletableFuture<UndoOffer> ofTrim(
      Broker broker, @Nullable QueueDefinition stream, long messages, boolean isPlan, long waitMs) {
    if (stream == null || messages == 0) {
      return completedFuture(NEEDLESS);
    } else if (broker.catalog().membership().level() < Release.LEVEL_5) {
      return completedFuture(impossible("the trash keeps no trim below feature level 5"));
    } else if (!isPlan) {
      return find(broker.trash(), stream, true, messages, waitMs);
    }
    return broker
        .streams()
        .stats(stream.ref())
        .thenApply(
            all -> {
              long bytes = all.bytes() / Math.max(1, all.records()) * messages;
              return foresee(broker.trash(), stream, Trash.Size.estimate(stream, messages, bytes));
            });
  }

  static Trash.Size sizeOf(QueueDefinition queue, QueueStats stats) {
    long bytes = stats.details() == null ? stats.bytes() : stats.details().bytes();
    return Trash.Size.estimate(queue, stats.messages(), bytes);
  }

  /**
   * Finds the entry of a removal that has just been answered.
   *
   * @param queue as it was before; null if there was none, or if the removal was for ever
   * @param ready the number in the answer. A deletion also removes messages that are not ready
   */
  public static CompletableFuture<UndoOffer> find(
      Trash trash, @Nullable QueueDefinition queue, boolean isPurge, long ready, long waitMs) {
    if (queue == null || (isPurge && ready == 0)) {
      return completedFuture(NEEDLESS);
    }
    String obstacle = trash.whyNotKept(queue);
    if (obstacle != null) {
      return completedFuture(impossible(obstacle));
    }
    return trash
        .entriesOf(queue, waitMs)
        .thenApply(
            entries ->
                entries.stream()
                    .filter(
                        entry ->
                            isPurge
                                ? entry.cause() == TrashEntry.Cause.PURGED
                                : entry.cause().isDeletion())
                    .findFirst()
                    .map(entry -> of(trash, entry))
                    .orElseGet(
                        () ->
                            isPurge
                                ? NEEDLESS
                                : of(trash.definitions().ofQueue(queue.ref().id()))));
  }

  static UndoOffer of(@Nullable DefinitionEntry entry) {
    return entry == null ? NEEDLESS : UndoOffer.newBuilder().setEntry(entry.id()).build();
  }

  /**
   * Finds the entry of an exchange that has just been deleted, or tells what to expect of a plan.
   *
   * @param exchange as it was before; null if there was none, or if the deletion is for ever
   */
  public static UndoOffer ofExchange(
      Trash trash, @Nullable ExchangeDefinition exchange, boolean isPlan) {
    String obstacle = exchange == null ? null : trash.whyNotKept(exchange);
    if (obstacle != null) {
      return impossible(obstacle);
    }
    return exchange == null || isPlan
        ? NEEDLESS
        : of(findLatest(trash, DefinitionEntry.Kind.EXCHANGE, exchange.vhost(), exchange.name()));
  }

  private static @Nullable DefinitionEntry findLatest(
      Trash trash, DefinitionEntry.Kind kind, String vhost, String name) {
    return trash.definitions().list(vhost, name).stream()
        .filter(entry -> entry.kind() == kind)
        .reduce((older, later) -> later)
        .filter(entry -> !entry.isRestored())
        .orElse(null);
  }

  static UndoOffer of(Trash trash, TrashEntry entry) {
    String obstacle = whyLost(trash, List.of(entry));
    return obstacle == null
        ? UndoOffer.newBuilder().setEntry(entry.id().toString()).build()
        : impossible(obstacle);
  }

  /** Why one of the entries has yielded, or is about to; null if they stay. */
  private static @Nullable String whyLost(Trash trash, List<TrashEntry> entries) {
    for (TrashEntry entry : entries) {
      if (entry.state() == TrashEntry.State.YIELDED) {
        return entry.note();
      }
    }
    return trash.whyNoRoom(entries.stream().map(Trash.Size::of).toList());
  }

  /**
   * Whether the deletion of a virtual host can be undone.
   *
   * @param entry the id of its definitions in the trash, which have to return first; else empty
   * @param entries the ids of the messages that its queues have left there
   * @param obstacle why not all of its messages can return; else empty
   */
  public record VhostUndo(String entry, List<String> entries, String obstacle) {}

  /** Why messages would be lost if a virtual host with these queues were deleted; else empty. */
  static String whyVhostIsLost(Trash trash, List<QueueStatsCollector.Figures> queues) {
    List<Trash.Size> sizes = new ArrayList<>();
    String obstacle = "";
    for (QueueStatsCollector.Figures one : queues) {
      QueueStats stats = one.stats();
      if (stats == null || stats.messages() > 0) {
        String reason = trash.whyNotKept(one.queue());
        if (reason != null) {
          obstacle = reason;
        } else if (stats != null) {
          sizes.add(sizeOf(one.queue(), stats));
        }
      }
    }
    return Objects.requireNonNullElse(trash.whyNoRoom(sizes), obstacle);
  }

  /** Finds the entries that the deletion of a virtual host has left. */
  public static CompletableFuture<VhostUndo> findOfVhost(
      Trash trash, VhostDefinition deleted, boolean isForever, long waitMs) {
    if (isForever) {
      return completedFuture(new VhostUndo("", List.of(), ""));
    }
    DefinitionEntry latest =
        findLatest(trash, DefinitionEntry.Kind.VHOST, deleted.name(), deleted.name());
    DefinitionEntry own = latest != null && latest.vhostId() == deleted.id() ? latest : null;
    return trash
        .list(deleted.name(), null, waitMs)
        .thenApply(
            contents -> {
              List<TrashEntry> left =
                  contents.entries().stream()
                      .filter(entry -> entry.vhostId() == deleted.id())
                      .filter(entry -> entry.cause() == TrashEntry.Cause.VHOST_DELETED)
                      .filter(entry -> own == null || entry.timeMs() == own.timeMs())
                      .toList();
              List<String> ids = left.stream().map(entry -> entry.id().toString()).toList();
              return new VhostUndo(
                  of(own).getEntry(), ids, Objects.requireNonNullElse(whyLost(trash, left), ""));
            });
  }
}
