package io.quorate.raftqueue.cluster.trash;

import io.quorate.link.v1.TrashQuery;
import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.StoredQueue;
import io.quorate.log.v1.TrashLabel;
import io.quorate.log.v1.TrashSummary;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.trash.Advice;
import io.quorate.raftqueue.api.trash.TrashEntry;
import io.quorate.raftqueue.api.trash.UnaskedRemoval;
import io.quorate.raftqueue.shard.ShardReplica;
import io.quorate.raftqueue.system.PlainText;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows what the broker has put into the trash of all shards. It reads the entries, and not the
 * leaders of queues, so the answer is the same after a failover, a restart or a move of the queue.
 * Thread-safe, but one thread at a time calls {@link #tick}.
 */
final class UnaskedRemovals implements Problem.Source {

  private static final Logger LOG = LoggerFactory.getLogger(UnaskedRemovals.class);

  /** The leader of a shard that this node cannot read itself is asked after so many ticks. */
  private static final int QUERY_TICKS = 3;

  private static final long QUERY_MS = 3_000;

  /** A list of queues asks once for each of them, and must not count the entries each time. */
  private static final long COUNT_LIFE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final TrashQuery QUERY =
      TrashQuery.newBuilder()
          .addAllCauses(
              Arrays.stream(TrashEntry.Cause.values())
                  .filter(UnaskedRemoval::isCause)
                  .map(cause -> Disposal.Cause.valueOf(cause.name()))
                  .toList())
          .build();

  private record Name(String vhost, String queue) {
    static Name of(TrashLabel label) {
      StoredQueue queue = label.hasSource() ? label.getSource() : label.getQueue();
      return new Name(queue.getVhost(), queue.getName());
    }
  }

  private record Key(Name name, TrashEntry.Cause cause, DropLimits newLimits) {
    UnaskedRemoval with(long messages) {
      return new UnaskedRemoval(name.vhost(), name.queue(), cause, newLimits, messages);
    }
  }

  private record Count(
      List<UnaskedRemoval> all,
      Map<Name, List<UnaskedRemoval>> byQueue,
      List<Problem> problems,
      long madeNanos) {}

  private final NodeParts node;
  private final TrashClient client;
  private final long startMs;

  /** The latest entries that this node has learned of, by shard. They outlast an election. */
  private final Map<Integer, List<TrashSummary>> known = new ConcurrentHashMap<>();

  /** By shard, the highest number of an entry that {@link #tick} has seen. */
  private final Map<Integer, Long> seen = new HashMap<>();

  private volatile Count count = new Count(List.of(), Map.of(), List.of(), System.nanoTime());
  private CompletableFuture<?> query = CompletableFuture.completedFuture(null);
  private long ticks;

  UnaskedRemovals(NodeParts node, TrashClient client) {
    this.node = node;
    this.client = client;
    this.startMs = node.clock().millis();
  }

  void tick() {
    node.replicas().forEach(this::logNewEntries);
    List<Integer> others = shards().stream().filter(shard -> readable(shard) == null).toList();
    if (ticks++ % QUERY_TICKS == 0 && query.isDone()) {
      query = client.list(others, QUERY, shard -> false, QUERY_MS).thenAccept(known::putAll);
    }
    current();
  }

  /** The one with the most messages comes first. */
  List<UnaskedRemoval> all() {
    return current().all();
  }

  List<UnaskedRemoval> of(String vhost, String queue) {
    return current().byQueue().getOrDefault(new Name(vhost, queue), List.of());
  }

  /** As of the last tick or question, because a ping must not count. */
  @Override
  public List<Problem> problems() {
    return count.problems();
  }

  private Set<Integer> shards() {
    return node.catalog().membership().shards().keySet();
  }

  /** Null unless this node has a replica that is up to date. */
  private @Nullable ShardReplica readable(int shard) {
    return node.isCaughtUp().test(shard) ? node.replicas().get(shard) : null;
  }

  private Count current() {
    Count last = count;
    if (System.nanoTime() - last.madeNanos() > COUNT_LIFE_NANOS) {
      last = countEntries();
      count = last;
    }
    return last;
  }

  private Count countEntries() {
    Set<Integer> shards = shards();
    known.keySet().retainAll(shards);
    for (int shard : shards) {
      ShardReplica replica = readable(shard);
      if (replica != null) {
        known.put(shard, replica.trash());
      }
    }
    Map<Key, Long> sums = new HashMap<>();
    for (Part part : Part.of(known)) {
      if (UnaskedRemoval.isCause(part.cause())
          && part.summary().getRemaining() > 0
          && hasItsVhost(part.label())) {
        Key key = new Key(Name.of(part.label()), part.cause(), part.newLimits());
        sums.merge(key, part.summary().getRemaining(), Long::sum);
      }
    }
    List<UnaskedRemoval> all =
        sums.entrySet().stream()
            .map(sum -> sum.getKey().with(sum.getValue()))
            .sorted(
                Comparator.comparingLong((UnaskedRemoval one) -> -one.messages())
                    .thenComparing(UnaskedRemoval::queue)
                    .thenComparing(UnaskedRemoval::cause))
            .toList();
    return new Count(
        all,
        all.stream().collect(Collectors.groupingBy(one -> new Name(one.vhost(), one.queue()))),
        all.isEmpty() ? List.of() : List.of(problemOf(all)),
        System.nanoTime());
  }

  /** Whoever deletes a virtual host no longer needs to hear of its messages. */
  private boolean hasItsVhost(TrashLabel label) {
    VhostDefinition vhost = node.catalog().vhost(Name.of(label).vhost());
    return vhost != null && vhost.id() == label.getVhostId();
  }

  /** It names no queue, because the health pages need no login. */
  private static Problem problemOf(List<UnaskedRemoval> all) {
    long messages = all.stream().mapToLong(UnaskedRemoval::messages).sum();
    return Problem.notice(
        Problem.Kind.MESSAGES_IN_TRASH,
        null,
        null,
        String.format(
            Locale.ROOT,
            "the broker has put %,d %s into the trash: see 'quorate trash list'",
            messages,
            messages == 1 ? "message" : "messages"));
  }

  /** A follower takes note of the entries too, so that it does not repeat them as a leader. */
  private void logNewEntries(ShardReplica replica) {
    long before = seen.getOrDefault(replica.shard(), 0L);
    for (TrashSummary entry : replica.trash()) {
      Part part = new Part(replica.shard(), entry);
      if (part.number() > before) {
        seen.put(part.shard(), part.number());
        if (UnaskedRemoval.isCause(part.cause())
            && part.label().getTimeMs() >= startMs
            && node.leads(part.shard())) {
          Name name = Name.of(part.label());
          LOG.warn(
              "trash: entry {} takes messages of queue {} in vhost {}, because {}",
              part.id(),
              PlainText.json(name.queue()),
              PlainText.json(name.vhost()),
              Advice.of(part.cause(), part.newLimits()).reason());
        }
      }
    }
  }
}
