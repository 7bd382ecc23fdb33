package io.quorate.raftqueue.cluster.trash;

import io.quorate.link.v1.TrashQuery;
import io.quorate.log.v1.TrashChange;
import io.quorate.log.v1.TrashSummary;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.RestoreHold;
import io.quorate.raftqueue.system.PlainText;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the trash within the room of this node, whether it leads a shard or not. Its own replicas
 * tell when to act. They can be behind, so it chooses among the entries that the leaders list. One
 * thread at a time calls {@link #tick}.
 */
final class TrashKeeper {

  private static final Logger LOG = LoggerFactory.getLogger(TrashKeeper.class);

  private static final int NAMED_ENTRIES = 3;

  /** A shard without a majority must not keep the others from making room. */
  private static final long LIST_MS = 3_000;

  /** An unchanged trash is searched for expired entries after so many ticks. */
  private static final int EXPIRY_TICKS = 10;

  /** What a choice depends on, beside the time. */
  private record Situation(
      Map<Integer, List<TrashSummary>> own, TrashRoom.Limit disk, TrashRoom.Limit heap) {}

  private final NodeParts node;
  private final TrashClient client;
  private final TrashRoom room;
  private final AtomicLong yieldedMessages = new AtomicLong();
  private CompletableFuture<?> round = CompletableFuture.completedFuture(null);
  private long ticks;
  private volatile long distinctBytes;

  /** The last one in which nothing had to leave. */
  private @Nullable Situation calm;

  TrashKeeper(NodeParts node, TrashClient client, TrashRoom room) {
    this.node = node;
    this.client = client;
    this.room = room;
  }

  long yieldedMessages() {
    return yieldedMessages.get();
  }

  /** Adds up a figure of the entries on this node. */
  long sum(ToLongFunction<TrashSummary> figure) {
    return entries().stream().mapToLong(figure).sum();
  }

  /**
   * What can yield on this node, without counting a message twice. The entries of a shard can share
   * their messages, so only its largest one counts.
   */
  long distinctBytes() {
    return distinctBytes;
  }

  private static long largestOf(List<TrashSummary> entries) {
    return entries.stream()
        .filter(entry -> !Part.isRestoring(entry))
        .mapToLong(TrashSummary::getDiskBytes)
        .max()
        .orElse(0);
  }

  /** The entries on this node. */
  List<TrashSummary> entries() {
    return ownEntries().values().stream().flatMap(List::stream).toList();
  }

  /** The shards whose entries must fit into the room of this node. */
  Set<Integer> shards() {
    return ownEntries().keySet();
  }

  private Map<Integer, List<TrashSummary>> ownEntries() {
    Map<Integer, List<TrashSummary>> own = new HashMap<>();
    node.replicas().forEach(replica -> own.put(replica.shard(), replica.trash()));
    own.remove(QueueRef.localShard(node.config().nodeId()));
    return own;
  }

  void tick() {
    room.onTick(sum(TrashSummary::getDiskBytes));
    Situation now = new Situation(ownEntries(), room.disk(), room.heap());
    distinctBytes = now.own().values().stream().mapToLong(TrashKeeper::largestOf).sum();
    // A replica that sits out on a low disk does not learn of the entries that keep it there.
    if (round.isDone() && (room.isDiskLow() || !isCalm(now))) {
      round =
          client
              .list(now.own().keySet(), TrashQuery.getDefaultInstance(), shard -> false, LIST_MS)
              .thenComposeAsync(lists -> remove(choose(lists, now)), node.background());
    }
  }

  private boolean isCalm(Situation now) {
    boolean isKnown = ++ticks % EXPIRY_TICKS != 0 && now.equals(calm);
    calm = isKnown || choose(now.own(), now).isEmpty() ? now : null;
    return calm != null;
  }

  private Map<Eviction.Exit, List<Part>> choose(
      Map<Integer, List<TrashSummary>> lists, Situation now) {
    return Eviction.choose(
        Part.of(lists),
        node.clock().millis(),
        node.retentionMs(),
        RestoreHold.ofTrash(node.catalog()),
        now.disk(),
        now.heap());
  }

  private CompletableFuture<Void> remove(Map<Eviction.Exit, List<Part>> leaving) {
    List<CompletableFuture<?>> changes = new ArrayList<>();
    leaving.forEach(
        (exit, all) ->
            all.stream()
                .collect(Collectors.groupingBy(Part::shard))
                .forEach((shard, entries) -> changes.add(remove(shard, exit, entries))));
    return CompletableFuture.allOf(changes.toArray(CompletableFuture<?>[]::new));
  }

  private CompletableFuture<?> remove(int shard, Eviction.Exit exit, List<Part> entries) {
    TrashChange.Builder change =
        TrashChange.newBuilder().addAllNumbers(entries.stream().map(Part::number).toList());
    return client
        .change(
            shard,
            exit.keepsAccount()
                ? change.setYield(exit.reason())
                : change.setDrop(true).setIsEviction(true))
        .thenRun(() -> report(exit, entries));
  }

  private void report(Eviction.Exit exit, List<Part> entries) {
    long messages = entries.stream().mapToLong(one -> one.summary().getRemaining()).sum();
    if (exit.equals(Eviction.Exit.NEEDLESS)) {
      return;
    }
    yieldedMessages.addAndGet(messages);
    // Temporary queues leave all day, and would fill the log.
    if (messages > 0 && !exit.equals(Eviction.Exit.TEMPORARY)) {
      String names =
          entries.stream()
              .limit(NAMED_ENTRIES)
              .map(one -> PlainText.json(one.label().getQueue().getName()))
              .collect(Collectors.joining(", "));
      String more =
          entries.size() > NAMED_ENTRIES
              ? " and " + (entries.size() - NAMED_ENTRIES) + " more"
              : "";
      LOG.warn(
          "trash: {} messages of queue {}{} can no longer be restored, because {}",
          messages,
          names,
          more,
          exit.reason());
    }
  }
}
